/* The invariants of the intake's state between two calls. */
#include "engine/intake/intake_private.h"

static const char *manifest_violation(const struct intake_group *g) {
    const struct archive_manifest *m = &g->manifest;
    if (!g->loaded && m->version != 0)
        return "a group that is not loaded holds a manifest";
    if (m->version == 0 && m->segment_count != 0)
        return "a manifest that was never stored has segments";
    if (m->version != 0 && m->group_id != g->group_id)
        return "a group holds another group's manifest";
    if (m->tail.len != 0)
        return "a cached manifest lists a segment that has no object";
    return archive_manifest_violation(m);
}

static const char *pending_violation(const struct intake_group *g) {
    const struct archive_segment *run = &g->pending;
    if (run->last == 0)
        return g->pending_entries.len == 0 ? NULL : "a group has pending entries but no range";
    if (run->group_id != g->group_id)
        return "a group holds another group's pending entries";
    if (run->first == 0 || run->last < run->first || run->entries.len == 0)
        return "a pending range is empty";
    if (run->entries.data != g->pending_entries.data || run->entries.len != g->pending_entries.len)
        return "a pending range does not refer to the group's copy of its entries";
    return NULL;
}

static const char *replicas_violation(const struct intake_group *g) {
    for (size_t i = 0; i < INTAKE_REPLICAS_MAX; i++) {
        const struct intake_replica *r = &g->replicas[i];
        if (r->last_seen > g->offer_count)
            return "a replica was last seen in the future";
        for (size_t k = 0; k < i && r->replica_id != 0; k++)
            if (g->replicas[k].replica_id == r->replica_id)
                return "a replica is tracked twice";
    }
    return NULL;
}

static const char *group_violation(const struct intake_group *g) {
    const char *violation = manifest_violation(g);
    if (violation == NULL)
        violation = pending_violation(g);
    return violation != NULL ? violation : replicas_violation(g);
}

/* A restore is detected by comparing the timeline object with the one seen before. State that was
 * cached before the first comparison could therefore belong to a discarded timeline. */
static const char *timeline_violation(const struct intake *in) {
    if (in->timeline.seen)
        return NULL;
    if (in->tails_known || in->pending_count > 0)
        return "log entries are cached although the timeline was never read";
    return in->timeline_is_fresh ? "the timeline counts as checked but was never read" : NULL;
}

const char *intake_violation(const struct intake *in) {
    size_t count = 0;
    uint64_t bytes = 0;
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(&in->groups, &at, &key, &value);) {
        const struct intake_group *g = value;
        const char *violation = group_violation(g);
        if (violation != NULL)
            return violation;
        count += g->pending.last != 0;
        bytes += g->pending.entries.len;
    }
    if (count != in->pending_count || bytes != in->pending_bytes)
        return "the pending totals differ from the sum over all groups";
    if (in->owner.cluster_id != 0 && !in->owner.proven)
        return "an owner's identity is cached but not proven";
    const char *violation = timeline_violation(in);
    return violation != NULL ? violation : archive_tails_violation(in->tails);
}
