#include "replicator/global/hold.h"

#include "proto/arena.h"

/* A clock that was set back must not extend the hold. */
static uint64_t age_ms(const Tercet__Pb__GlobalProgress *p, uint64_t wall_ms) {
    if (p->held_since_ms == 0)
        return 0;
    return wall_ms > p->held_since_ms ? wall_ms - p->held_since_ms : p->held_since_ms - wall_ms;
}

bool global_hold_apply(Tercet__Pb__GlobalProgress *p, const Tercet__Pb__RegionHold *request,
                       uint64_t wall_ms, uint64_t random, struct tc_arena *arena) {
    size_t at = 0;
    while (at < p->n_holders && p->holders[at] != request->holder)
        at++;
    const bool is_new = at == p->n_holders;
    if (request->release) {
        if (!is_new)
            p->holders[at] = p->holders[--p->n_holders];
        if (p->n_holders == 0)
            p->hold = 0;
        return true;
    }
    if (age_ms(p, wall_ms) >= (is_new ? GLOBAL_HOLD_ADMITS_MS : GLOBAL_HOLD_RENEWS_MS) ||
        at >= GLOBAL_HOLDERS_MAX)
        return false;
    if (is_new) {
        p->holders = proto_arena_grow(arena, p->holders, p->n_holders, sizeof *p->holders);
        p->holders[p->n_holders++] = request->holder;
    }
    p->held_since_ms = p->held_since_ms != 0 ? p->held_since_ms : wall_ms;
    p->hold = random | 1;
    return true;
}

void global_hold_clear(Tercet__Pb__GlobalProgress *p) {
    p->hold = 0;
    p->n_holders = 0;
    p->held_since_ms = 0;
}
