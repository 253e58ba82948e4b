/* The simple settings of a table, with one row for each:
 *
 *   SETTING(name, kind, values, field, options...)
 *
 *   name     the member in CreateTable, UpdateTable and the table's description
 *   kind     BOOL or ENUM
 *   values   "A, B, C" for an ENUM, and NULL for a BOOL
 *   field    the bool or string in TableDescriptor (proto/table.proto) that stores it
 *   options  initializers for struct schema_setting: the default, the scope, and so on
 *
 * The order of the rows is that of responses and validation errors, so add new rows at the end.
 * Define SETTING and include this file, which undefines it again. */
SETTING(TableClass, ENUM, SCHEMA_TABLE_CLASSES, table_class, .default_value = "STANDARD",
        .scope = SCHEMA_ALL_REGIONS, .is_restored = false, .label = "TableClass modification",
        .summary = "TableClassSummary", .sets_updating = true,
        .limit = {.changes = 2, .days = 30, TIMES_IN(class_changes_ms)})
SETTING(DeletionProtectionEnabled, BOOL, NULL, deletion_protection,
        .scope = SCHEMA_ONE_REGION, .is_restored = false,
        .label = "DeletionProtection modification")

#undef SETTING
