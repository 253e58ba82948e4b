/* The members of a global table while one group is compared with them, and the holds of their
 * floors (docs/internals/protocols/global.md#comparing-regions).
 *
 * A hold only lets a comparison finish. If it is lost, the member rejects further requests, so the
 * result is never wrong. A member whose request fails takes no further part in the session. All I/O
 * goes through struct regions_env. */
#ifndef TC_SCRUB_REGIONS_SESSION_H
#define TC_SCRUB_REGIONS_SESSION_H

#include "base/arena.h"
#include "base/err.h"
#include "core/item/item.h"
#include "proto/region.pb-c.h"

enum {
    REGIONS_MEMBERS_MAX = 16,
    REGIONS_RENEW_MS = 20000,
};

struct regions_env {
    /* Call a replicator of this cluster. *ret_reply is allocated in the arena and is always set. */
    tc_err (*call)(void *user, const Tercet__Pb__RegionRequest *request, struct tc_arena *arena,
                   Tercet__Pb__RegionReply **ret_reply);
    /* Sleep for at least `ms`. Return false if the daemon is stopping. */
    bool (*pause)(void *user, uint32_t ms);
    uint64_t (*mono_ms)(void *user);
    void *user;
};

struct regions_member {
    char *region;
    bool is_held;
    char problem[256]; /* why it is not compared; empty: it is */
    uint64_t compared; /* items of this region that were compared with the member */
    uint64_t skipped;  /* keys with a version above the floor, here or there */
};

/* The caller sets the fields up to `holder` and each member's region, and zeroes the rest. The
 * strings are borrowed. */
struct regions_session {
    struct regions_env env;
    char *table;
    uint64_t id; /* GlobalConfig.id */
    enum item_type sort_type;
    struct regions_member members[REGIONS_MEMBERS_MAX]; /* the first one is this region */
    size_t member_count;
    uint64_t holder; /* random */

    uint64_t epoch;
    uint64_t floor_ns; /* the highest one of the members */
    uint64_t renewed_ms;
};

/* Hold the floors. Only a replica that is built after this call may be compared. Return false if a
 * member still admits no hold after wait_ms, because its floor must rise first. */
bool regions_hold(struct regions_session *s, uint32_t wait_ms);
/* Renew the holds if that is due. This is cheap enough to call in a loop. */
void regions_renew(struct regions_session *s);
void regions_release(struct regions_session *s);

static inline bool regions_takes_part(const struct regions_member *m) {
    return m->problem[0] == '\0';
}
/* Return true if this region and at least one other take part. */
bool regions_can_compare(const struct regions_session *s);
/* Exclude the member. The first reason is kept. */
void regions_exclude(struct regions_member *m, const char *why);

/* Send a scan or sum to the member. The response covers the keys from request->key up to
 * *ret_covered_end, which is above that key; empty means unbounded. Its rows ascend within that
 * range. Return NULL if the member or this region is excluded, possibly by this call. */
const Tercet__Pb__GroupReply *regions_read(struct regions_session *s, struct regions_member *m,
                                           Tercet__Pb__GroupRequest *request,
                                           struct tc_arena *arena,
                                           struct tc_slice *ret_covered_end);

#endif
