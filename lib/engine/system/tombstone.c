#include "engine/system/tombstone.h"

#include "engine/system/system.h"

#include <inttypes.h>
#include <stdio.h>

/* No client can create a table whose name has a colon. */
#define TOMBSTONE_PREFIX SYSTEM_TABLE_PREFIX "deleted:"

struct system_tombstone_name system_tombstone_name(uint64_t table_id) {
    struct system_tombstone_name name;
    (void)snprintf(name.text, sizeof name.text, TOMBSTONE_PREFIX "%" PRIu64, table_id);
    return name;
}

bool system_is_tombstone(struct tc_slice name) {
    return tc_slice_has_prefix(name, TC_SLICE_LIT(TOMBSTONE_PREFIX));
}
