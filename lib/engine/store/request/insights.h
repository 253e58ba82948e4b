/* store__insight: the keys that are served and refused most, of tables and global indexes whose
 * Contributor Insights are on (the request says so).
 *
 * Every replica samples what it serves itself, leader or not; a refusal is sampled where it
 * happens, or where the router that refused tells of it. See core/heat/heat_watch.h for what a
 * sample stands for.
 *
 * Cost: nothing while insights are off, else a few nanoseconds a request. Memory: 36 KB for each
 * replica with such traffic, and as much for its refusals; STORE_INSIGHT_RINGS_MAX of them in a
 * store, 18 MB. Beyond, further replicas tell nothing until others have been idle for
 * HEAT_WATCH_AGE_S.
 */
#ifndef TC_ENGINE_STORE_REQUEST_INSIGHTS_H
#define TC_ENGINE_STORE_REQUEST_INSIGHTS_H

#include "engine/store/store_private.h"

enum {
    STORE_INSIGHT_RINGS_MAX = 512,
};

/* A request for key was admitted (TC_OK) or refused (TC_ETHROTTLED; other errors say nothing).
 *   mode   what came with it, enum InsightsMode; 0 is a no-op
 *   key    storage key of an item, or its partition key's part of it; empty: of no key */
void store__insights_sample(struct replica *r, uint32_t mode, struct tc_slice key, tc_err admitted);
static inline void store__insights_note(struct replica *r, uint32_t mode, struct tc_slice key,
                                        tc_err admitted) {
    if (mode)
        store__insights_sample(r, mode, key, admitted);
}
/* What a router refused; NULL is a no-op. */
void store__insights_add_throttled(struct replica *r, const Tercet__Pb__RefusedKey *refused);
/* Forget what is too old to be told. */
void store__insights_expire(struct replica *r);
void store__insights_free(struct replica *r);

/* What ReplicaInfo points to; to be zeroed, and freed with store__insights_info_free. */
struct store_insight_info {
    Tercet__Pb__KeysInfo keys[2]; /* served, refused */
    struct store_insight_lists *lists;
};
void store__insights_fill(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                          struct store_insight_info *parts);
void store__insights_info_free(struct store_insight_info *parts);

#endif
