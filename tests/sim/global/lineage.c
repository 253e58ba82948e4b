/* How logs begin and end. A log's ancestors count as archived. */
#include "sim/global/world.h"

static void begin_log(struct group *g) {
    g->base = g->trimmed = g->archived = g->now.index;
    tc_buf_clear(&g->log);
    tc_buf_append(&g->log, &g->now, sizeof g->now);
}

static void begin_group(struct group *g) {
    g->id = world.next_id++;
    begin_log(g);
}

static void end_group(struct group *g) {
    tc_buf_deinit(&g->log);
    *g = (struct group){0};
}

void groups_create(struct region *r, uint64_t table_id) {
    r->now.table_id = table_id;
    r->now.groups[0].end = KEYS;
    begin_group(&r->now.groups[0]);
    for (uint64_t splits = draw(0, 2); splits > 0; splits--)
        group_split(r, any_key());
}

void groups_delete(struct region *r) {
    r->now.table_id = 0;
    for (unsigned k = 0; k < KEYS; k++)
        end_group(&r->now.groups[k]);
}

void group_split(struct region *r, unsigned key) {
    struct group *left = group_of(r, key), *right = &r->now.groups[key];
    if (left == right || !group_is_writable(left))
        return;
    TC_PROBE("sim: splits");
    *right = *left;
    right->log = (struct tc_buf){0};
    left->end = right->first = key;
    begin_group(left);
    begin_group(right);
    group_log(r, left, "split", 0);
}

void group_merge(struct region *r, struct group *right) {
    struct group *left = group_of(r, right->first - 1);
    if (!group_is_writable(left))
        return;
    TC_PROBE("sim: merges");
    if (left->now.row.epoch != right->now.row.epoch || left->now.row.phase != right->now.row.phase)
        TC_PROBE("sim: merges of unequal rows");
    left->now.row = global_group_merge(left->now.row, right->now.row);
    left->now.index = max_u64(left->now.index, right->now.index);
    left->now.time_ns = max_u64(left->now.time_ns, right->now.time_ns);
    for (; left->end < right->end; left->end++)
        left->now.cells[left->end] = right->now.cells[left->end];
    end_group(right);
    begin_group(left);
    group_log(r, left, "merge", 0);
}

/* The transactions that were in progress abort. */
void group_recover(struct region *r, struct group *g, struct entry survivor) {
    g->now = survivor;
    g->generation = world.next_id++;
    if (g->now.row.phase != GLOBAL_REGIONAL)
        global_group_recover(&g->now.row, g->generation, g->now.time_ns);
    for (unsigned k = g->first; k < g->end; k++)
        g->now.cells[k].locked_until_ms = 0;
    begin_log(g);
    trace_entry(r, g, "recovery", 0);
}
