/* Tracks which groups are not being archived, for how long and why. /readyz, metrics and alerts
 * report this.
 *
 * A group is late from its first failed offer until the archive contains the offered entries. A
 * successful query by another replica does not end that, because it archives nothing. A group whose
 * log was rejected is late until the end of its archive changes. Storage nodes retry within
 * seconds, so a group that stops sending offers has been deleted or uses another archiver.
 */
#include "archiver/shell_offers_private.h"
#include "base/alloc.h"
#include "base/map_free.h"
#include "daemon/daemon.h"

#include <inttypes.h>
#include <stdio.h>

#define FORGET_AFTER_NS (UINT64_C(120) * 1000000000)
#define LOG_INTERVAL_NS (UINT64_C(60) * 1000000000)
#define NS_PER_S        UINT64_C(1000000000)

struct late {
    uint64_t last; /* highest index of a failed upload; 0 if only queries failed */
    uint64_t since_ns;
    uint64_t seen_ns;
    bool rejected; /* the log does not continue the archive, which ends in end_chain */
    uint64_t end_chain;
};

static struct late *mark_late(struct offers *o, uint64_t group_id, const char *why) {
    struct late *l = tc_map_get(&o->late.groups, tc_map_u64_key(&group_id));
    uint64_t now_ns = daemon_now_ns();
    if (l == NULL) {
        l = tc_calloc(1, sizeof *l);
        l->since_ns = now_ns;
        (void)tc_map_put(&o->late.groups, tc_map_u64_key(&group_id), l);
    }
    l->seen_ns = now_ns;
    (void)snprintf(o->late.why, sizeof o->late.why, "%s", why);
    return l;
}

void offers__mark_late(struct offers *o, uint64_t group_id, uint64_t last, tc_err err) {
    struct late *l = mark_late(o, group_id, intake_error_text(o->intake, err));
    if (last > l->last)
        l->last = last;
}

void offers__mark_rejected(struct offers *o, uint64_t group_id, const struct intake_reply *r) {
    struct late *l = mark_late(o, group_id, r->rejection);
    l->rejected = true;
    l->end_chain = r->archived_chain;
}

void offers__note_success(struct offers *o, uint64_t group_id, const struct intake_reply *r) {
    const struct late *l = tc_map_get(&o->late.groups, tc_map_u64_key(&group_id));
    if (l != NULL && r->archived >= l->last && (!l->rejected || r->archived_chain != l->end_chain))
        free(tc_map_del(&o->late.groups, tc_map_u64_key(&group_id)));
}

void offers__forget_late(struct offers *o) {
    tc_map_free_all(&o->late.groups);
}

/* Log when the failure begins, changes and ends, and once a minute, rather than for every offer. */
static void log_late(struct offers *o, const struct offers_late_sum *sum, uint64_t now_ns) {
    struct offers_late *l = &o->late;
    if (sum->groups == 0) {
        if (l->reported[0])
            DAEMON_INFO(o->log, "archiving has recovered for all groups: groups=%u", 0U);
        l->reported[0] = 0;
        return;
    }
    if (strcmp(l->reported, l->why) == 0 && now_ns - l->reported_ns < LOG_INTERVAL_NS)
        return;
    memcpy(l->reported, l->why, sizeof l->reported);
    l->reported_ns = now_ns;
    DAEMON_ERROR(o->log,
                 "some groups' logs are not archived: groups=%zu seconds=%" PRIu64
                 " why=\"%s\" help=docs/runbooks/archive-down.md",
                 sum->groups, sum->ns / NS_PER_S, l->why);
}

/* Indexes whose upload failed before a restore may never exist on the new timeline. */
static void follow_restore(struct offers *o) {
    uint64_t restores = intake_counters(o->intake)->restores_seen;
    if (restores != o->late.restores_seen)
        offers__forget_late(o);
    o->late.restores_seen = restores;
}

struct offers_late_sum offers__sum_late(struct offers *o) {
    follow_restore(o);
    struct offers_late_sum sum = {0};
    uint64_t now_ns = daemon_now_ns();
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&o->late.groups, &at, &key, &value)) {
        const struct late *l = value;
        if (now_ns - l->seen_ns > FORGET_AFTER_NS) {
            free(tc_map_del(&o->late.groups, key));
            continue;
        }
        sum.groups++;
        if (now_ns - l->since_ns > sum.ns)
            sum.ns = now_ns - l->since_ns;
    }
    log_late(o, &sum, now_ns);
    return sum;
}
