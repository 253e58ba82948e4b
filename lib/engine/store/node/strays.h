/* The last step of a key change: deletes the tree files that no tree owns.
 *
 * A compaction, a load or a start continues if it cannot delete an obsolete file. Such a file may
 * be plain or use any key, and only the directory shows that it exists.
 */
#ifndef TC_ENGINE_STORE_NODE_STRAYS_H
#define TC_ENGINE_STORE_NODE_STRAYS_H

#include "engine/store/store_private.h"

/* Starts zeroed. */
struct store_strays {
    uint32_t generation; /* the newest one when the directory was listed */
    struct tc_buf names; /* of the files that may be stray; each ends in a NUL */
};

/* Delete the strays that are not in use, and count the others. Call this only when all trees use
 * the newest key, so that no further outdated stray can appear. */
uint64_t store__strays_sweep(struct store *s, struct store_strays *strays);
void store__strays_deinit(struct store_strays *strays);

#endif
