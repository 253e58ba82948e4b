/* Record keys, and access to the few fields that are read without unpacking a record. */
#ifndef TC_SERVICES_MEMDS_MAP_PRIVATE_H
#define TC_SERVICES_MEMDS_MAP_PRIVATE_H

#include "memds/map/map.h"

/* Set key to the tree key of a table record or a partition record. */
void map__table_key(struct tc_buf *key, const char *name);
void map__partition_key(struct tc_buf *key, uint64_t table_id, struct tc_slice start);

/* Return the last varint or bytes field with this number in a packed message, or zero or an empty
 * slice if it is absent. The message was validated when it entered the map. */
uint64_t map__varint_field(struct tc_slice packed, uint32_t number);
struct tc_slice map__bytes_field(struct tc_slice packed, uint32_t number);

enum {
    MAP__PARTITION_GID = 1,
    MAP__PARTITION_END = 4,
    MAP__TABLE_ID = 2,
};

#endif
