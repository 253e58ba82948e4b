/* The DynamoDB limits that several modules need and that no single module owns.
 *
 * Each of the other limits is defined by the module that enforces it:
 *   core/item/item.h      item size, nesting depth and attribute name length
 *   core/key/key.h        key sizes and scan segments
 *   core/expr/expr.h      expression length and complexity
 *   core/index/index.h    number of indexes and of projected attributes
 *   core/txn/txn.h        actions and bytes per transaction
 *   core/plan/plan.h      throughput per partition
 *   router/api            limits that only request validation needs
 */
#ifndef TC_CORE_API_LIMITS_H
#define TC_CORE_API_LIMITS_H

enum {
    API_NAME_BYTES_MIN = 3,      /* of the name of a new table, index or backup */
    API_NAME_BYTES_MAX = 255,    /* of those names, and of key and TTL attribute names */
    API_INDEX_KEY_ATTRS_MAX = 4, /* in an index's partition key, and in its sort key */
    API_BATCH_WRITE_MAX = 25,    /* writes in one BatchWriteItem */
    API_RESPONSE_PAGE_BYTES_MAX = 1024 * 1024, /* of the items that one Query or Scan evaluates */
    API_RECOVERY_DAYS_MAX = 35, /* the longest point-in-time recovery period, and the default */
    API_CSV_COLUMNS_MAX = 255,  /* in the HeaderList of an import */
};

#endif
