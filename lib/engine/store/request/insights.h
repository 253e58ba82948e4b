/* Contributor Insights: samples the most accessed and most throttled keys of tables and global
 * indexes. Each request says whether insights are enabled.
 *
 * Every replica, leader or not, samples the requests that it serves or throttles. Routers report
 * the requests that they throttle themselves. core/heat/heat_watch.h describes the sampling.
 *
 * Sampling costs a few nanoseconds per request, and nothing when disabled. A replica uses a 36
 * KB ring for served requests and another for throttled ones. A store has at most
 * STORE_INSIGHT_RINGS_MAX rings (18 MB). At that limit, a replica without a ring reports nothing
 * until a ring is freed, which happens after the ring has been idle for HEAT_WATCH_AGE_S.
 */
#ifndef TC_ENGINE_STORE_REQUEST_INSIGHTS_H
#define TC_ENGINE_STORE_REQUEST_INSIGHTS_H

#include "engine/store/store_private.h"

enum {
    STORE_INSIGHT_RINGS_MAX = 512,
};

/* Sample a request that was admitted (TC_OK) or throttled (TC_ETHROTTLED); other errors are
 * ignored. `mode` is the request's InsightsMode, where 0 means disabled. `key` is an item's
 * storage key or its partition key prefix, and may be empty. */
void store__insights_sample(struct replica *r, uint32_t mode, struct tc_slice key, tc_err admitted);
static inline void store__insights_note(struct replica *r, uint32_t mode, struct tc_slice key,
                                        tc_err admitted) {
    if (mode)
        store__insights_sample(r, mode, key, admitted);
}
/* Record requests that a router has throttled. NULL is a no-op. */
void store__insights_add_throttled(struct replica *r, const Tercet__Pb__RefusedKey *refused);
/* Free the rings whose samples are too old to report. */
void store__insights_expire(struct replica *r);
void store__insights_free(struct replica *r);

/* Backing memory for the ReplicaInfo fields. Zero it before use, and free it with
 * store__insights_info_free. */
struct store_insight_info {
    Tercet__Pb__KeysInfo keys[2]; /* served, throttled */
    struct store_insight_lists *lists;
};
void store__insights_fill(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                          struct store_insight_info *parts);
void store__insights_info_free(struct store_insight_info *parts);

#endif
