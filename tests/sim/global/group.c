/* What the leader of a group does by itself and for clients. An entry is applied at once. */
#include "sim/global/world.h"

struct group *group_of(struct region *r, unsigned key) {
    TC_ASSERT(r->now.table_id != 0);
    while (key > 0 && r->now.groups[key].id == 0)
        key--;
    return &r->now.groups[key];
}

const struct entry *group_entry(const struct group *g, uint64_t index) {
    TC_ASSERT(index >= g->base && index <= g->now.index);
    return (const struct entry *)(const void *)g->log.data + (index - g->base);
}

bool group_is_writable(const struct group *g) {
    return g->sealed_until_ms == 0 && !lasts(g->down_until_ms);
}

/* A coarse clock makes equal times in different regions likely. */
static uint64_t next_time_ns(const struct region *r, const struct group *g) {
    return max_u64(g->now.time_ns + 1, (wall_ms(r) - wall_ms(r) % world.clock_step_ms) * NS_PER_MS);
}

void group_log(struct region *r, struct group *g, const char *cause, unsigned keys) {
    g->now.index++;
    g->now.time_ns = next_time_ns(r, g);
    g->now.written = keys;
    for (unsigned k = g->first; g->now.row.phase == GLOBAL_REGIONAL && k < g->end; k++)
        g->now.cells[k].newest = g->now.cells[k].stored;
    world.highest_ns = max_u64(world.highest_ns, g->now.time_ns);
    tc_buf_append(&g->log, &g->now, sizeof g->now);
    trace_entry(r, g, cause, keys);
    check_floors(r);
    struct task **tails = (void *)r->tails.data;
    for (size_t i = 0; keys != 0 && i < r->tails.len / sizeof(struct task *); i++)
        task_wake(tails[i]);
}

void group_store(struct region *r, unsigned key, struct global_item row) {
    struct cell *c = &group_of(r, key)->now.cells[key];
    check_store(r, key, row);
    c->stored = c->newest = row;
}

/* ---- local writes */

void group_write(struct region *r, unsigned key, struct tc_slice item, const char *cause) {
    struct group *g = group_of(r, key);
    struct cell *c = &g->now.cells[key];
    struct write *w = tc_arena_alloc(&world.arena, sizeof *w);
    TC_ASSERT(w != NULL);
    *w = (struct write){.previous = world.writes[key], .row.item = item, .epoch = g->now.row.epoch};
    if (g->now.row.phase != GLOBAL_REGIONAL) {
        w->row.version = global_write_version(&g->now.row, next_time_ns(r, g), c->stored.version);
        w->global_id = state_of(r) != NULL ? state_of(r)->config->id : 0;
    }
    c->own = world.writes[key] = w;
    if (global_write_is_versioned(&g->now.row, c->stored.item, item))
        group_store(r, key, w->row);
    else
        c->stored.item = item;
    TC_PROBE("sim: writes");
    group_log(r, g, cause, 1u << key);
}

void group_client_write(struct region *r, unsigned key) {
    if (r->now.table_id == 0 || schema_replica_is_creating(r->table))
        return;
    struct group *g = group_of(r, key);
    struct cell *c = &g->now.cells[key];
    if (!group_is_writable(g) || g->now.row.closed || global_group_is_incomplete(&g->now.row) ||
        c->locked_until_ms != 0)
        return;
    if (one_in(12))
        c->locked_until_ms = task_now_ms() + draw(1, one_in(4) ? 2000 : 100);
    else if (one_in(4))
        group_write(r, key, TC_SLICE_EMPTY, "delete");
    else if (one_in(6))
        group_write(r, key, c->stored.item, "unchanged put");
    else
        group_write(r, key, item_new(key, one_in(5) ? (wall_ms(r) + draw(0, 4000)) * NS_PER_MS : 0),
                    "put");
}

/* ---- background work */

static void commit_or_expire(struct region *r, struct group *g, unsigned key) {
    struct cell *c = &g->now.cells[key];
    if (c->locked_until_ms != 0 && c->locked_until_ms <= task_now_ms()) {
        c->locked_until_ms = 0;
        group_write(r, key, item_new(key, 0), "commit");
    } else if (c->locked_until_ms == 0 &&
               item_expires_ns(c->stored.item) <=
                   global_expiry_limit_ns(&g->now.row, wall_ms(r) * NS_PER_MS)) {
        check_expiry(r, key);
        TC_PROBE("sim: expired items");
        group_write(r, key, TC_SLICE_EMPTY, "expiry");
    }
}

static void sweep(struct region *r, struct group *g) {
    const bool purges = g->now.row.phase == GLOBAL_PURGING;
    bool changed = purges;
    for (unsigned k = g->first; k < g->end; k++) {
        struct cell *c = &g->now.cells[k];
        if (purges && global_purge_deletes(&g->now.row, c->stored.version))
            c->stored = c->newest = (struct global_item){0};
        if (c->stored.version.time_ns == 0 ||
            !global_version_is_obsolete(&g->now.row, c->stored.version))
            continue;
        TC_PROBE("sim: collected version rows");
        c->stored.version = (struct global_version){0};
        changed = true;
    }
    if (purges)
        g->now.row.phase = GLOBAL_FILLING;
    if (changed)
        group_log(r, g, purges ? "purge" : "sweep", 0);
}

void groups_work(struct region *r) {
    for (struct group *g = r->now.groups; g < r->now.groups + KEYS; g++) {
        if (g->id == 0 || lasts(g->down_until_ms))
            continue;
        if (!lasts(r->archive_down_until_ms) && (g->hurries || one_in(40))) {
            g->archived = g->now.index;
            g->hurries = false;
        }
        if (g->sealed_until_ms != 0) {
            if (!lasts(g->sealed_until_ms))
                group_merge(r, g);
        } else if (one_in(2)) {
            for (unsigned k = g->first; k < g->end; k++)
                commit_or_expire(r, g, k);
            sweep(r, g);
        }
    }
}
