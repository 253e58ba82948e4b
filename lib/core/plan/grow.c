/* Adjusting the number of partitions of a table or global index. If its throughput needs more, the
 * widest groups are split at the middle of their hash range, a few at a time. Beyond that, load and
 * size decide which groups are split or merged. */
#include "core/plan/plan_private.h"

static uint64_t hash_range_width(const struct plan_partition *p) {
    return p->last_hash - p->first_hash;
}

/* Return true if p sorts after `before`, by descending width and then by position in the table. */
static bool is_behind(const struct plan_partition *p, uint32_t at,
                      const struct plan_partition *before, uint32_t before_at) {
    if (before == NULL)
        return true;
    return hash_range_width(p) < hash_range_width(before) ||
           (hash_range_width(p) == hash_range_width(before) && at > before_at);
}

/* Return the next widest group after `before`. A group that is being split stays in the list until
 * its children replace it, so it is counted once. Groups that rejected a split are skipped. */
static const struct plan_partition *next_widest(const struct plan_snapshot *s,
                                                const struct plan_growth *g,
                                                const struct plan_partition *before, uint32_t *at) {
    const struct plan_partition *widest = NULL;
    uint32_t best = 0;
    for (uint32_t i = 0; i < g->group_id_count; i++) {
        const struct plan_partition *p = plan__record(s, g->group_ids[i]);
        if (p == NULL || hash_range_width(p) == 0 ||
            plan__is_among(s->refused, s->refused_count, p->group_id) ||
            !is_behind(p, i, before, *at) ||
            (widest && hash_range_width(widest) >= hash_range_width(p)))
            continue;
        widest = p;
        best = i;
    }
    *at = best;
    return widest;
}

static uint32_t splits_at_once(const struct plan_growth *g) {
    return PLAN_SPLITS_AT_ONCE + g->group_id_count / PLAN_SPLITS_SHARE;
}

/* Return why a group that needs a split cannot get one, or NULL. */
static const char *split_obstacle(const struct plan_snapshot *s, const struct plan_growth *g,
                                  const struct plan_replica *d) {
    if (g->group_id_count >= plan_partitions_max(s))
        return s->small ? "it needs a split, but a table has at most 64 partitions at this "
                          "format level: run tercet upgrade finalize"
                        : "it needs a split, but a table has at most 4096 partitions: merge "
                          "idle partitions, or move items to another table";
    if (d->large && d->indivisible)
        return "it exceeds --partition-bytes, but no key divides its items, as with one item "
               "collection: delete items, raise that option, or finalize a pending upgrade";
    return NULL;
}

static void report_limit(const struct plan_snapshot *s, uint32_t table, uint64_t group_id,
                         const char *why, struct plan_out *out) {
    if (out->limited.why)
        return;
    out->limited.table_id = s->tables[table].table_id;
    out->limited.group_id = group_id;
    out->limited.why = why;
}

void plan__grow(const struct plan_snapshot *s, const struct plan_growth *g, struct plan_out *out) {
    uint32_t wanted = plan_partitions_allowed(s, g->wanted);
    uint32_t missing = wanted > g->group_id_count ? wanted - g->group_id_count : 0;
    const struct plan_partition *p = NULL;
    uint32_t at = 0;
    for (uint32_t i = 0; i < missing && i < splits_at_once(g); i++) {
        p = next_widest(s, g, p, &at);
        if (p == NULL)
            return;
        bool ordered = plan__is_among(s->reshaped, s->reshaped_count, p->group_id);
        struct plan_action *a = ordered ? NULL : plan__add(out, PLAN_SPLIT);
        if (a == NULL)
            continue;
        a->table_index = g->table_index;
        a->group_id = p->group_id;
        a->table_id = g->table_id;
        a->hash = p->first_hash + hash_range_width(p) / 2 + 1;
    }
}

/* Request a split before key, unless the group already has a split or merge in progress. The key is
 * empty while a large group searches for its median. */
static void split_one(const struct plan_snapshot *s, const struct plan_growth *g, uint64_t group_id,
                      struct tc_slice key, struct plan_out *out) {
    const struct plan_partition *p = plan__record(s, group_id);
    if (p == NULL || key.len == 0 || plan__is_among(s->refused, s->refused_count, group_id) ||
        plan__is_among(s->reshaped, s->reshaped_count, group_id))
        return;
    struct plan_action *a = plan__add(out, PLAN_SPLIT);
    if (a == NULL)
        return;
    a->table_index = g->table_index;
    a->table_id = g->table_id;
    a->group_id = group_id;
    a->key = key;
}

static bool is_reshaped(const struct plan_snapshot *s, const struct plan_growth *g) {
    for (uint32_t i = 0; i < g->group_id_count; i++)
        if (plan__is_among(s->reshaped, s->reshaped_count, g->group_ids[i]))
            return true;
    return false;
}

/* Keep headroom for twice the peak load: split a group that has used more than half of its
 * capacity. Two groups are merged only if together they stay below that. Return false if no group
 * needs a split. */
static bool split_for_headroom(const struct plan_snapshot *s, const struct plan_growth *g,
                               struct plan_out *out) {
    struct plan_replica d;
    uint32_t most = plan_partitions_max(s) / 8 * 7; /* the rest is for hot and large groups */
    for (uint32_t i = 0; i < g->group_id_count && g->group_id_count < most; i++) {
        if (!plan__demand(s, g->group_ids[i], &d) || d.room_key.len == 0 ||
            plan__is_among(s->refused, s->refused_count, d.group_id))
            continue;
        split_one(s, g, d.group_id, d.room_key, out);
        return true;
    }
    return false;
}

static bool is_cold(const struct plan_snapshot *s, uint64_t group_id) {
    struct plan_replica d;
    return plan__demand(s, group_id, &d) && d.cold &&
           !plan__is_among(s->refused, s->refused_count, group_id);
}

/* Merge the first pair of adjacent cold groups. group_ids is in key order. */
static void merge_cold_pair(const struct plan_snapshot *s, const struct plan_growth *g,
                            struct plan_out *out) {
    const struct plan_table *t = &s->tables[g->table_index];
    for (uint32_t i = 0; i + 1 < g->group_id_count; i++) {
        if (!is_cold(s, g->group_ids[i]) || !is_cold(s, g->group_ids[i + 1]) ||
            plan__is_among(t->unmergeable, t->unmergeable_count, g->group_ids[i]))
            continue;
        struct plan_action *a = plan__add(out, PLAN_MERGE);
        if (a == NULL)
            return;
        a->table_index = g->table_index;
        a->table_id = g->table_id;
        a->group_id = g->group_ids[i];
        a->right_group_id = g->group_ids[i + 1];
        return;
    }
}

/* React to the load that the replicas report. Split hot or large groups, and add one partition at a
 * time to an on-demand table that is using burst capacity. Load that a split would not divide is
 * ignored. Less urgent changes wait until the table has no split or merge in progress. */
static void adapt_to_load(const struct plan_snapshot *s, struct plan_growth g, bool on_demand,
                          struct plan_out *out) {
    uint32_t splits = 0;
    bool over_rate = false, judged = false;
    for (uint32_t i = 0; i < g.group_id_count; i++) {
        struct plan_replica d;
        bool led = plan__demand(s, g.group_ids[i], &d);
        over_rate = over_rate || d.over_rate;
        judged = judged || d.unsplit || d.split_key.len > 0;
        if (!led || (!d.large && d.split_key.len == 0))
            continue;
        const char *obstacle = split_obstacle(s, &g, &d);
        if (obstacle)
            report_limit(s, g.table_index, d.group_id, obstacle, out);
        if (!obstacle && splits < splits_at_once(&g) &&
            g.group_id_count + splits < plan_partitions_max(s)) {
            split_one(s, &g, d.group_id, d.large && d.median_key.len ? d.median_key : d.split_key,
                      out);
            splits++;
        }
    }
    bool at_rest = splits == 0 && !is_reshaped(s, &g);
    if (at_rest && on_demand && split_for_headroom(s, &g, out))
        return;
    if (at_rest && !over_rate && g.group_id_count > (g.wanted > 1 ? g.wanted : 1))
        merge_cold_pair(s, &g, out);
    if (!on_demand || !over_rate || judged || g.group_id_count >= PLAN_ON_DEMAND_PARTITIONS)
        return;
    g.wanted = g.group_id_count + 1;
    plan__grow(s, &g, out);
}

void plan__grow_busy(const struct plan_snapshot *s, uint32_t table, struct plan_out *out) {
    const struct plan_table *t = &s->tables[table];
    adapt_to_load(s,
                  (struct plan_growth){table, t->table_id, t->group_ids, t->group_id_count,
                                       t->partitions_wanted},
                  t->on_demand, out);
    for (uint32_t i = 0; i < t->index_count; i++) {
        const struct plan_index *x = &t->indexes[i];
        if (x->global && x->status == PLAN_ACTIVE)
            adapt_to_load(s,
                          (struct plan_growth){table, x->table_id, x->group_ids, x->group_id_count,
                                               plan_index_partition_count(x)},
                          t->on_demand, out);
    }
}
