/* Conversion between the groups of a lineage and those of a restore plan. */
#include "base/alloc.h"
#include "base/assert.h"
#include "proto/bytes.h"
#include "scrub/lineage/lineage_private.h"

/* ---- lineage to plan */

static void describe_objects(const struct archive_manifest *a, Tercet__Pb__PlanGroup *out) {
    if (a->snapshot_count > 0) {
        out->snapshot = tc_calloc(1, sizeof *out->snapshot);
        tercet__pb__plan_snapshot__init(out->snapshot);
        out->snapshot->index = a->snapshots[0].index;
        out->snapshot->chain = a->snapshots[0].chain;
        out->snapshot->crc = a->snapshots[0].crc;
    }
    out->segments = tc_calloc(a->segment_count, sizeof(Tercet__Pb__PlanSegment *));
    for (size_t i = 0; i < a->segment_count; i++) {
        Tercet__Pb__PlanSegment *s = tc_calloc(1, sizeof *s);
        tercet__pb__plan_segment__init(s);
        s->first = a->segments[i].first;
        s->last = a->segments[i].last;
        s->chain_before = a->segments[i].chain_before;
        s->chain_after = a->segments[i].chain_after;
        s->crc = a->segments[i].crc;
        out->segments[out->n_segments++] = s;
    }
    out->tail = scrub__dup_bytes(tc_buf_slice(&a->tail));
}

static Tercet__Pb__PlanGroup *describe_group(const struct lineage__group *g) {
    Tercet__Pb__PlanGroup *out = tc_calloc(1, sizeof *out);
    tercet__pb__plan_group__init(out);
    out->group_id = g->m.group_id;
    out->holds = g->holds;
    out->start = scrub__dup_bytes(tc_buf_slice(&g->m.start));
    out->end = scrub__dup_bytes(tc_buf_slice(&g->m.end));
    out->parent_group_id = g->m.parent_group_id;
    out->right_group_id = g->m.right_group_id;
    out->base_index = g->m.base_index;
    out->base_chain = g->m.base_chain;
    out->last = g->end;
    out->next = tc_calloc(2, sizeof *out->next);
    for (size_t i = 0; i < 2 && g->next[i] != 0; i++)
        out->next[out->n_next++] = g->next[i];
    describe_objects(&g->m, out);
    return out;
}

void lineage_describe(const struct lineage *m, Tercet__Pb__RestorePlan *plan) {
    TC_ASSERT(plan->groups == NULL);
    plan->groups = tc_calloc(m->count, sizeof(Tercet__Pb__PlanGroup *));
    for (size_t i = 0; i < m->count; i++)
        if (m->groups[i]->was_read)
            plan->groups[plan->n_groups++] = describe_group(m->groups[i]);
}

/* ---- plan to lineage */

static void load_objects(const Tercet__Pb__PlanGroup *in, struct archive_manifest *a) {
    if (in->snapshot) {
        a->snapshots = tc_calloc(1, sizeof *a->snapshots);
        a->snapshots[0] = (struct archive_snapshot_ref){
            .index = in->snapshot->index, .chain = in->snapshot->chain, .crc = in->snapshot->crc};
        a->snapshot_count = a->snapshot_cap = 1;
    }
    a->segments = tc_calloc(in->n_segments, sizeof *a->segments);
    a->segment_count = a->segment_cap = in->n_segments;
    for (size_t i = 0; i < in->n_segments; i++) {
        const Tercet__Pb__PlanSegment *s = in->segments[i];
        a->segments[i] = (struct archive_segment_ref){.first = s->first,
                                                      .last = s->last,
                                                      .chain_before = s->chain_before,
                                                      .chain_after = s->chain_after,
                                                      .crc = s->crc};
    }
    tc_buf_append_slice(&a->tail, proto_slice(in->tail));
}

/* Segments are verified when they are decoded. A tail is not decoded, so it is verified here. */
static tc_err check_tail(const struct archive_manifest *a) {
    if (a->tail.len == 0)
        return TC_OK;
    if (a->segment_count == 0)
        return TC_ECORRUPT;
    const struct archive_segment_ref *ref = &a->segments[a->segment_count - 1];
    const struct archive_segment s = {.group_id = a->group_id,
                                      .first = ref->first,
                                      .last = ref->last,
                                      .chain_before = ref->chain_before,
                                      .chain_after = ref->chain_after,
                                      .entries = tc_buf_slice(&a->tail)};
    return archive_entries_check(&s, NULL);
}

static tc_err load_group(const Tercet__Pb__PlanGroup *in, struct lineage__group *g) {
    if (in->group_id == 0 || in->n_next > 2)
        return TC_ECORRUPT;
    g->m = (struct archive_manifest){.group_id = in->group_id,
                                     .parent_group_id = in->parent_group_id,
                                     .right_group_id = in->right_group_id,
                                     .base_index = in->base_index,
                                     .base_chain = in->base_chain};
    tc_buf_append_slice(&g->m.start, proto_slice(in->start));
    tc_buf_append_slice(&g->m.end, proto_slice(in->end));
    g->holds = in->holds;
    g->end = g->log_end = in->last;
    g->snapshots_below = UINT64_MAX;
    for (size_t i = 0; i < in->n_next; i++)
        g->next[i] = in->next[i];
    load_objects(in, &g->m);
    return check_tail(&g->m);
}

tc_err lineage_open_plan(const struct scrub_env *env, const Tercet__Pb__RestorePlan *plan,
                         struct lineage **ret_lineage) {
    if (plan->n_groups == 0 || plan->n_groups > LINEAGE_GROUPS_MAX)
        return TC_ECORRUPT;
    struct lineage *m = lineage__new(env, plan->groups[0]->group_id, plan->at_ms);
    tc_err err = TC_OK;
    m->planned = true;
    for (size_t i = 0; i < plan->n_groups && err == TC_OK; i++) {
        struct lineage__group g = {.end = 0};
        bool is_duplicate = lineage__find_group(m, plan->groups[i]->group_id) != NULL;
        err = is_duplicate ? TC_ECORRUPT : load_group(plan->groups[i], &g);
        (void)lineage__add_group(m, &g);
    }
    if (err != TC_OK) {
        lineage_free(m);
        return err;
    }
    *ret_lineage = m;
    return TC_OK;
}
