/* Reads the members of a JSON object into variables, in one pass and with type checks.
 *
 * Unknown members are skipped, and the last of duplicate keys wins. A variable is left unchanged if
 * its member is absent, or if a string or number is expected and the member is null. */
#ifndef TC_CORE_JSON_FIELDS_H
#define TC_CORE_JSON_FIELDS_H

#include "core/json/json.h"

struct json_field {
    const char *name;
    struct tc_slice *text; /* the content of a string */
    uint64_t *number;      /* an integer from 0 to INT64_MAX */
    struct tc_slice *raw;  /* any value as written; only an object if `text` is also set */
    bool *present;         /* optional; set to true when `number` is stored */
};

/* `fields` ends with a zeroed element. Slices point into `object`; `text` may point into the arena.
 * The errors are those of json.h, and may leave some variables set. */
TC_MUST_USE tc_err json_fields_read(struct tc_slice object, struct tc_arena *arena,
                                    const struct json_field *fields);

#endif
