/* A simple setting of a table is a Boolean or a choice of names that depends on no other setting.
 * Its row in simple_settings.inc drives decoding, CreateTable, UpdateTable, the table's
 * description, restores and replication. UpdateTable accepts it only as a request's sole change.
 *
 * These functions are pure and allocate nothing. */
#ifndef TC_SCHEMA_SIMPLE_SETTINGS_H
#define TC_SCHEMA_SIMPLE_SETTINGS_H

#include "base/slice.h"
#include "proto/table.pb-c.h"

#define SCHEMA_TABLE_CLASSES "STANDARD, STANDARD_INFREQUENT_ACCESS"

enum schema_setting_id {
#define SETTING(name, ...) SCHEMA_SETTING_##name,
#include "schema/simple_settings.inc"
    SCHEMA_SETTING_COUNT,
};

enum {
    SCHEMA_CHANGE_TIMES_MAX = 16, /* in a list of change times that another region sends */
};

enum schema_setting_scope {
    SCHEMA_ONE_REGION,  /* each replica of a global table has its own value */
    SCHEMA_ALL_REGIONS, /* a change in one region reaches the others */
};

struct schema_setting {
    const char *name;
    const char *values; /* "A, B, C"; NULL for a Boolean */
    size_t offset;      /* in the table's record */
    const char *label;  /* as in "LABEL must be the only operation in the request" */
    /* What a choice means until it is set; descriptions omit it until then. A Boolean always
     * defaults to false, because that is what older records contain. */
    const char *default_value;
    enum schema_setting_scope scope;
    bool is_restored; /* a restored table gets the value of its source instead of the default */

    /* The remaining members are optional. */
    bool sets_updating;  /* a change requires an ACTIVE table, and makes it UPDATING */
    const char *summary; /* descriptions put the value and its last change in this object */
    struct {
        unsigned changes, days;
        size_t times_offset, count_offset; /* of the record's list of change times */
    } limit;
};

extern const struct schema_setting schema_simple_settings[SCHEMA_SETTING_COUNT];

struct schema_setting_value {
    bool enabled;         /* of a Boolean */
    struct tc_slice text; /* of a choice; empty if it was never set */
    uint64_t changed_ms;  /* wall clock; 0 if it never changed or has no limit */
};

/* Return the stored value. Its text points into `d`. */
struct schema_setting_value schema_setting_get(const struct schema_setting *s,
                                               const Tercet__Pb__TableDescriptor *d);
/* Return the name at a position in s->values, counted from 1, or an empty slice if none. */
struct tc_slice schema_setting_choice(const struct schema_setting *s, unsigned position);
/* Return true if `text` is empty or one of s->values. */
bool schema_setting_allows(const struct schema_setting *s, struct tc_slice text);

/* Return the address of a field, given one of the offsets in a schema_setting. */
static inline void *schema_setting_field(Tercet__Pb__TableDescriptor *d, size_t offset) {
    return (char *)d + offset;
}

/* Copy the settings of SCHEMA_ALL_REGIONS and their change times. `to` borrows from `from`. */
void schema_share_simple_settings(Tercet__Pb__TableDescriptor *to,
                                  const Tercet__Pb__TableDescriptor *from);
/* Validate the settings that another region sent. */
bool schema_simple_settings_are_valid(const Tercet__Pb__TableDescriptor *d);

#endif
