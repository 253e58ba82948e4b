/* A tombstone is the DELETING record of a table under an internal name. It keeps the table's groups
 * until they are archived, while clients may already use the table's name again. */
#ifndef TC_ENGINE_SYSTEM_TOMBSTONE_H
#define TC_ENGINE_SYSTEM_TOMBSTONE_H

#include "base/slice.h"

struct system_tombstone_name {
    char text[48];
};

struct system_tombstone_name system_tombstone_name(uint64_t table_id);
bool system_is_tombstone(struct tc_slice name);

#endif
