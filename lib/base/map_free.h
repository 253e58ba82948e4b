/* Cleanup of a tc_map that owns its values. */
#ifndef TC_BASE_MAP_FREE_H
#define TC_BASE_MAP_FREE_H

#include "base/map.h"

#include <stdlib.h>

/* Pass each value to free(), and then deinitialize the map, which leaves it empty and usable. */
static inline void tc_map_free_all(struct tc_map *m) {
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(m, &at, &key, &value);)
        free(value);
    tc_map_deinit(m);
}

#endif
