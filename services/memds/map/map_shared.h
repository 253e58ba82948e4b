/* A table of byte strings that many records share, such as the description of a storage node.
 *
 * Each distinct string is stored once and has a small number. Strings are reference-counted, and
 * the numbers of freed ones are reused. A zeroed struct is an empty table.
 */
#ifndef TC_SERVICES_MEMDS_MAP_SHARED_H
#define TC_SERVICES_MEMDS_MAP_SHARED_H

#include "base/buf.h"
#include "base/map.h"

struct map_shared {
    struct tc_map by_bytes;
    struct tc_buf by_number; /* pointers to the strings; NULL for an unused number */
    struct tc_buf unused;    /* uint32_t numbers */
};

/* Every reference must have been dropped. */
void map__shared_deinit(struct map_shared *s);
/* Take a reference to the string with these bytes, adding it if necessary. Return its number. */
uint32_t map__shared_hold(struct map_shared *s, struct tc_slice bytes);
void map__shared_drop(struct map_shared *s, uint32_t number);
struct tc_slice map__shared_get(const struct map_shared *s, uint32_t number);

#endif
