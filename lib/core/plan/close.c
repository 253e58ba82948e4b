#include "core/plan/close.h"

#include "base/assert.h"
#include "core/plan/plan_private.h"

enum close_wait {
    WAIT_NONE,
    WAIT_LIMITED,
    WAIT_UNLIMITED,
};

bool plan__has_successors(const struct plan_snapshot *s, uint64_t group_id) {
    uint64_t half_id = 0;
    for (uint32_t i = 0; i < s->replica_count; i++) {
        const struct plan_replica *r = &s->replicas[i];
        if (r->parent_group_id != group_id && r->right_group_id != group_id)
            continue;
        if (r->right_group_id != 0 || (half_id != 0 && half_id != r->group_id))
            return true;
        half_id = r->group_id;
    }
    return false;
}

/* Return true for a new group that has not replaced its parent in the table's record yet. */
static bool is_new(const struct plan_snapshot *s, const struct plan_table *t, uint64_t group_id) {
    for (uint32_t i = 0; i < s->replica_count; i++)
        if (s->replicas[i].group_id == group_id &&
            plan__is_among(t->group_ids, t->group_id_count, s->replicas[i].parent_group_id))
            return true;
    return false;
}

static enum close_wait wait_for_group(const struct plan_snapshot *s, const struct plan_table *t,
                                      uint64_t group_id, bool has_hidden_replicas) {
    const struct plan_group *g = plan__find_group(s, group_id);
    if (g && !g->retired) {
        if (g->txn_unfinished)
            return WAIT_UNLIMITED;
        return !plan__has_current_schema(t, g) || g->txn_unarchived ? WAIT_LIMITED : WAIT_NONE;
    }
    const bool listed = plan__is_among(t->group_ids, t->group_id_count, group_id);
    if (plan__has_successors(s, group_id) || (!listed && !is_new(s, t, group_id)) ||
        plan__any_lost(s, &group_id, 1))
        return WAIT_NONE;
    if (has_hidden_replicas)
        return WAIT_UNLIMITED;
    return !listed || plan__may_elect(s, group_id) ? WAIT_LIMITED : WAIT_NONE;
}

/* Examine the listed groups, which no node may report, and the reported ones. */
static enum close_wait longest_wait(const struct plan_snapshot *s, const struct plan_table *t,
                                    uint64_t *ret_group_id) {
    const bool hidden = plan__hidden_replicas(s, t->table_id);
    enum close_wait longest = WAIT_NONE;
    for (uint32_t i = 0; i < s->replica_count + t->group_id_count && longest != WAIT_UNLIMITED;
         i++) {
        const bool reported = i < s->replica_count;
        if (reported && s->replicas[i].table_id != t->table_id)
            continue;
        uint64_t group_id = reported ? s->replicas[i].group_id : t->group_ids[i - s->replica_count];
        enum close_wait wait = wait_for_group(s, t, group_id, hidden);
        if (wait > longest) {
            longest = wait;
            *ret_group_id = group_id;
        }
    }
    return longest;
}

uint64_t plan_close_step(struct plan_close *c, const struct plan_snapshot *s, struct plan_table *t,
                         uint64_t now_ns) {
    TC_ASSERT(t->status == PLAN_DELETING && !t->partial);
    const uint64_t later_ns = now_ns + PLAN_CLOSE_PATIENCE_MS * UINT64_C(1000000);
    const bool exempt = t->archived || t->schema.len == 0 || t->source == PLAN_SOURCE_FAILED;
    uint64_t group_id = 0;
    const enum close_wait wait = c->done || exempt ? WAIT_NONE : longest_wait(s, t, &group_id);
    if (c->report_ns == 0)
        c->report_ns = c->give_up_ns = later_ns;
    if (wait == WAIT_UNLIMITED)
        c->give_up_ns = later_ns;
    c->done = wait == WAIT_NONE || now_ns >= c->give_up_ns;
    t->closing = !c->done;
    t->may_hide = c->done && now_ns >= c->report_ns;
    t->stuck_group_id = t->closing && now_ns >= c->report_ns ? group_id : 0;
    return c->done ? group_id : 0;
}
