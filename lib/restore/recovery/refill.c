#include "restore/recovery/refill.h"

#include "base/assert.h"
#include "restore/recovery/restore_captures.h"

bool refill_applies_to(const Tercet__Pb__TableDescriptor *d) {
    return d->global && d->global->stage != TERCET__PB__GLOBAL_STAGE__STAGE_DISSOLVING &&
           d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING;
}

/* Defer the captures from number `first` on, so that consumers see neither the purge nor the fill.
 */
static tc_err defer_captures(Tercet__Pb__TableDescriptor *d, size_t first, struct tc_arena *arena) {
    Tercet__Pb__GlobalState *g = d->global;
    if (first == d->n_captures)
        return TC_OK;
    Tercet__Pb__Capture **list =
        tc_arena_calloc(arena, g->n_deferred_captures + d->n_captures - first, sizeof(void *));
    if (list == NULL)
        return TC_ENOMEM;
    for (size_t i = 0; i < g->n_deferred_captures; i++)
        list[i] = g->deferred_captures[i];
    for (size_t i = first; i < d->n_captures; i++)
        list[g->n_deferred_captures++] = d->captures[i];
    g->deferred_captures = list;
    d->n_captures = first;
    return TC_OK;
}

tc_err refill_mark(Tercet__Pb__TableDescriptor *d, uint64_t random, uint64_t used_capture_id,
                   struct tc_arena *arena) {
    TC_ASSERT(refill_applies_to(d));
    const size_t old_count = d->n_captures;
    Tercet__Pb__GlobalState *g = tc_arena_alloc(arena, sizeof *g);
    if (g == NULL)
        return TC_ENOMEM;
    *g = *d->global;
    g->incarnation = random | 1;
    g->stage = TERCET__PB__GLOBAL_STAGE__STAGE_FILLING;
    g->accepts_epoch = 0;
    g->donor = 0;
    g->cut_ns = 0;
    d->global = g;
    TC_TRY(restore_captures_replace(d, used_capture_id, arena));
    return defer_captures(d, old_count, arena);
}

void refill_report(const struct recovery_reporter *r, const char *table) {
    recovery_note(r,
                  "%s is a global table. It is CREATING until another region has filled it with "
                  "the current items, so no write that reached another region is undone. It then "
                  "gets a new stream: resynchronize its consumers, and those of its Kinesis "
                  "destination.\nIf no other region can fill it, `tercet region detach %s` makes "
                  "it a regional table with the items that it has.",
                  table, table);
}
