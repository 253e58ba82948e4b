/* Checks the invariants of docs/internals/protocols/global.md. It reads the records and the groups
 * directly, and uses none of the rules in lib/core/global or services/replicator/global. */
#include "sim/global/world.h"

static bool is_newer(struct global_item a, struct global_item b) {
    if (a.version.time_ns != b.version.time_ns)
        return a.version.time_ns > b.version.time_ns;
    if (a.version.member != b.version.member)
        return a.version.member > b.version.member;
    return tc_slice_cmp(a.item, b.item) > 0;
}

static struct cell *cell_of(struct region *r, unsigned key) {
    return &group_of(r, key)->now.cells[key];
}

bool region_serves(const struct region *r) {
    return state_of(r) != NULL && state_of(r)->stage == GLOBAL_STAGE(SERVING);
}

static bool lists(const Tercet__Pb__GlobalState *g, const char *region,
                  const Tercet__Pb__GlobalState *other) {
    const Tercet__Pb__GlobalMember *m = schema_member_in(g, region);
    return m != NULL && other != NULL && m->number == other->self &&
           g->config->id == other->config->id && !schema_member_is_removed(g, g->self);
}

/* After forced removals, there can be several sets of regions that owe each other nothing. */
static bool are_peers(const struct region *a, const struct region *b) {
    return a != b && lists(state_of(a), b->name, state_of(b)) &&
           lists(state_of(b), a->name, state_of(a));
}

static bool both_serve(const struct region *a, const struct region *b) {
    return region_serves(a) && region_serves(b) && are_peers(a, b);
}

static bool serves_key(struct region *r, unsigned key) {
    return group_of(r, key)->now.row.phase == GLOBAL_SERVING;
}

/* ---- after each step */

void check_store(struct region *r, unsigned key, struct global_item row) {
    if (serves_key(r, key) && (row.version.time_ns == 0 || is_newer(cell_of(r, key)->newest, row)))
        fail("invariant 1: the version of key %u fell in %s", key, r->name);
}

static uint64_t highest_floor_ns(const struct region *r) {
    uint64_t floor_ns = 0;
    for (unsigned k = 0; k < KEYS; k = r->now.groups[k].end)
        floor_ns = max_u64(floor_ns, r->now.groups[k].now.row.floor_ns);
    return floor_ns;
}

static void compare_at_floor(struct region *a, struct region *b) {
    const uint64_t floor_ns = max_u64(highest_floor_ns(a), highest_floor_ns(b));
    for (unsigned k = 0; k < KEYS; k++) {
        const struct global_item *x = &cell_of(a, k)->stored, *y = &cell_of(b, k)->stored;
        if (x->version.time_ns <= floor_ns && y->version.time_ns <= floor_ns &&
            !tc_slice_eq(x->item, y->item) && serves_key(a, k) && serves_key(b, k))
            fail("invariant 2: key %u differs below the floor in %s and %s", k, a->name, b->name);
    }
}

void check_floors(struct region *r) {
    for (unsigned k = 0; k < KEYS; k++) {
        struct entry *e = &group_of(r, k)->now;
        if (e->row.phase == GLOBAL_SERVING && e->row.floor_ns < e->cells[k].floor_ns)
            fail("the floor of key %u fell in %s", k, r->name);
        e->cells[k].floor_ns = e->row.floor_ns;
    }
    for (EACH_REGION(other))
        if (both_serve(r, other))
            compare_at_floor(r, other);
}

void check_expiry(struct region *r, unsigned key) {
    const struct global_item expired = cell_of(r, key)->newest;
    for (EACH_REGION(other)) {
        if (!both_serve(r, other) || !serves_key(r, key) || !serves_key(other, key))
            continue;
        const struct global_item theirs = cell_of(other, key)->stored;
        if (is_newer(theirs, expired) && item_id(theirs.item) > item_id(expired.item) &&
            theirs.version.time_ns <= item_expires_ns(expired.item))
            fail("TTL: %s deleted key %u, which %s had renewed in time", r->name, key, other->name);
    }
}

void check_delayed(struct region *r, unsigned key, struct global_item old, uint64_t decided_ns) {
    const struct cell *c = cell_of(r, key);
    const uint64_t after_ns = max_u64(max_u64(decided_ns, old.version.time_ns), c->floor_ns);
    for (EACH_REGION(other)) {
        if (world.disasters > 0 || !both_serve(r, other))
            continue;
        const uint64_t theirs_ns = cell_of(other, key)->stored.version.time_ns;
        if (theirs_ns > after_ns && theirs_ns < c->stored.version.time_ns)
            fail("invariant 6: a delayed write of key %u in %s beats a later one in %s", key,
                 r->name, other->name);
    }
}

/* ---- membership */

/* A disassociating region keeps accepting writes, and owes only those from before its request. */
static void check_departure(struct region *r, struct region *other, bool deletes) {
    for (unsigned k = 0; k < KEYS; k++) {
        const struct write *w = cell_of(r, k)->own;
        const struct cell *theirs = cell_of(other, k);
        if (w != NULL && w->global_id == state_of(r)->config->id &&
            (deletes || w->epoch < state_of(r)->config->epoch) &&
            w->row.version.time_ns > theirs->floor_ns && is_newer(w->row, theirs->newest))
            fail("invariant 4: %s left before %s had its write of key %u", r->name, other->name, k);
    }
}

/* Only a region that lost its records may issue a number twice. */
static void check_agreement(const struct region *r, const Tercet__Pb__GlobalState *g) {
    for (EACH_REGION(other))
        if (other->records_generation != 0)
            return;
    for (EACH_REGION(other)) {
        const Tercet__Pb__GlobalState *theirs = state_of(other);
        if (theirs != NULL && lists(g, other->name, theirs) && lists(theirs, r->name, g) &&
            g->config->number == theirs->config->number &&
            g->config->nonce != theirs->config->nonce)
            fail("%s and %s have different configurations with one number", r->name, other->name);
    }
}

void check_transition(struct region *r, const Tercet__Pb__GlobalState *next) {
    const bool leaves = next == NULL || next->stage == GLOBAL_STAGE(DISSOLVING);
    if (next != NULL && next->stage == GLOBAL_STAGE(SERVING) && state_of(r) != NULL &&
        !region_serves(r))
        TC_PROBE("sim: filled replicas");
    if (next != NULL)
        check_agreement(r, next);
    if (world.disasters > 0 || !region_serves(r))
        return;
    const Tercet__Pb__GlobalMember *self = schema_member(state_of(r), state_of(r)->self);
    if (self == NULL)
        fail("%s was removed without a request", r->name);
    for (EACH_REGION(other)) {
        if (!leaves || !both_serve(r, other))
            continue;
        if (self->departure == GLOBAL_DEPARTURE(NONE))
            fail("%s left without a request", r->name);
        check_departure(r, other, self->departure == GLOBAL_DEPARTURE(DELETE));
    }
}

/* ---- at the end */

static const char *check_groups_rest(struct region *r) {
    const Tercet__Pb__GlobalState *g = state_of(r);
    for (unsigned k = 0; r->now.table_id != 0 && k < KEYS; k++) {
        const struct global_group *row = &group_of(r, k)->now.row;
        const struct cell *c = cell_of(r, k);
        if (row->phase != (g != NULL ? GLOBAL_SERVING : GLOBAL_REGIONAL) || row->closed ||
            (g != NULL && (row->suspect || row->epoch != g->config->epoch)))
            return "a group does not match the table's record";
        if (c->stored.version.time_ns != 0 || c->locked_until_ms != 0)
            return "a version row or a lock remains";
        if (item_expires_ns(c->stored.item) != UINT64_MAX)
            return "an item has not expired";
    }
    return NULL;
}

const char *check_rest(struct region *r) {
    const Tercet__Pb__GlobalState *g = state_of(r);
    if (g != NULL && (!region_serves(r) || g->config->n_members < 2))
        return "the replica is neither active nor gone";
    size_t members = 1;
    for (EACH_REGION(other)) {
        if (g == NULL || !both_serve(r, other))
            continue;
        members++;
        if (g->config->nonce != state_of(other)->config->nonce ||
            r->table->wcu != other->table->wcu)
            return "the configurations or the settings differ";
        for (unsigned k = 0; k < KEYS; k++)
            if (!tc_slice_eq(cell_of(r, k)->stored.item, cell_of(other, k)->stored.item))
                return "the items differ";
    }
    if (g != NULL && (members != g->config->n_members ||
                      schema_member(g, g->self)->departure != GLOBAL_DEPARTURE(NONE)))
        return "a membership change has not finished";
    if (g != NULL && records_progress(r)->floor_ns < highest_floor_ns(r))
        return "the recorded floor is below that of a group";
    return check_groups_rest(r);
}

/* A recovery rewinds `own` too, so the writes that the region itself has lost are exempt. */
void check_history(struct region *r) {
    const Tercet__Pb__GlobalState *g = state_of(r);
    if (g == NULL)
        return;
    TC_PROBE("sim: converged replicas");
    if (world.disasters == 0 && g->config->id == world.updated_id &&
        r->table->wcu < world.updated_wcu)
        fail("%s lacks an acknowledged change of the settings", r->name);
    for (unsigned k = 0; k < KEYS; k++) {
        const struct cell *c = cell_of(r, k);
        bool explained = c->own == NULL || c->own->global_id != g->config->id;
        for (const struct write *w = world.writes[k]; w != NULL && !explained; w = w->previous)
            explained = tc_slice_eq(w->row.item, c->stored.item) && !is_newer(c->own->row, w->row);
        if (!explained)
            fail("invariant 4: a write of key %u in %s was lost to a lower version", k, r->name);
    }
}
