#include "replicator/global/round/round.h"

#include "base/mutant.h"
#include "replicator/global/member/tally.h"
#include "replicator/global/round/epoch.h"
#include "replicator/global/round/floor.h"
#include "replicator/global/shares.h"

enum {
    PATIENCE_MS = 10000, /* a problem is published only if it lasts this long */
};

/* ---- leaving */

static tc_err begin_dissolving(struct global_replica *r) {
    global_state_dissolve(r->state);
    TC_TRY(global__replica_save(r));
    return TC_EPENDING;
}

/* The replica may be the last copy, so it is deleted only if it has never held items. */
static tc_err continue_alone(struct global_replica *r) {
    const Tercet__Pb__GlobalState *g = r->state;
    if (g->incomplete)
        return GLOBAL_FAIL(r->task, TC_ENOTFOUND,
                           "the replica lost the other regions before it had all items; delete the "
                           "table, or run `tercet region detach %s --force` to keep what it has",
                           r->name);
    return g->stage == GLOBAL_STAGE(FILLING) && !g->has_served ? global__replica_delete(r)
                                                               : begin_dissolving(r);
}

/* The departure has started an epoch, so a member that reports in it has all earlier writes. */
static tc_err depart(struct global_replica *r, Tercet__Pb__GlobalDeparture departure) {
    if (global_tally(&r->view).report_ns == 0)
        return TC_EPENDING;
    return departure == GLOBAL_DEPARTURE(DELETE) ? global__replica_delete(r) : begin_dissolving(r);
}

/* ---- the steps */

static tc_err start_serving(struct global_replica *r) {
    if (!r->applied)
        return GLOBAL_FAIL(r->task, TC_EPENDING,
                           "the table's stream is not enabled yet; check tercet-streams");
    r->state->stage = GLOBAL_STAGE(SERVING);
    TC_TRY(global__replica_save(r));
    global__replica_log(r, "the replica is active");
    return TC_OK;
}

static tc_err advance_in_epoch(struct global_replica *r, struct global_table *table) {
    const Tercet__Pb__GlobalState *g = r->state;
    const Tercet__Pb__GlobalDeparture departure = schema_member(g, g->self)->departure;
    if (g->fenced_epoch != g->config->epoch)
        TC_TRY(global__fence(r));
    TC_TRY(global__update_shares(r->task, table, r->descriptor));
    if (g->stage == GLOBAL_STAGE(FILLING))
        TC_TRY(global__fill(r));
    if (g->stage == GLOBAL_STAGE(STARTING))
        TC_TRY(start_serving(r));
    TC_TRY(global__advance_floor(r, table));
    if (departure != GLOBAL_DEPARTURE(NONE))
        return depart(r, departure);
    bool settled = r->applied && r->progress->report_ns != 0 && !global_view_needs_epoch(&r->view);
    for (size_t i = 0; i < g->n_peers; i++)
        settled = settled && g->peers[i]->stage == GLOBAL_STAGE(SERVING) &&
                  g->peers[i]->applied_number == g->config->number;
    return settled ? TC_OK : TC_EPENDING;
}

static tc_err advance(struct global_replica *r, struct global_table *table) {
    struct global_task *t = r->task;
    const Tercet__Pb__GlobalState *g = r->state;
    if (g->stage == GLOBAL_STAGE(DISSOLVING))
        return global__dissolve(r);
    if (global_state_is_alone(g))
        return continue_alone(r);
    if (schema_member(g, g->self)->departure == GLOBAL_DEPARTURE(DELETE) && !g->has_served &&
        g->stage == GLOBAL_STAGE(FILLING))
        return global__replica_delete(r);
    if (global_state_sequencer(g)->number == g->self && global_view_needs_epoch(&r->view) &&
        global_view_is_agreed(&r->view)) {
        TC_TRY(global__replica_configure(r, global_view_next_config(&r->view, /* new_epoch= */ true,
                                                                    global__random(t->service),
                                                                    &t->arena)));
        return TC_EPENDING; /* the next round tells the members before it waits for the fence */
    }
    if (r->descriptor->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING)
        return GLOBAL_FAIL(t, TC_EPENDING,
                           "the table's partitions are not placed yet; check autoadmin");
    if (global_state_is_in_epoch(g))
        return advance_in_epoch(r, table);
    if (TC_MUTANT("global-reports-late-after-lost-tail"))
        r->progress->report_ns = global_tally(&r->view).watermark_ns;
    return GLOBAL_FAIL(
        t, TC_EPENDING,
        "region %s has not started an epoch for this replica; it must reach all members",
        global_state_sequencer(g)->region);
}

/* ---- problems */

/* A member that is behind learns of this region only from the members that it knows. */
static void explain_if_forgotten(struct global_replica *r) {
    if (global_view_first(&r->view, GLOBAL_BEHIND) &&
        !global_view_first(&r->view, GLOBAL_ANSWERED) &&
        !TC_MUTANT("global-forgotten-replica-is-silent"))
        global__set_problem(r->task,
                            "no other region lists this replica; if they were recovered to a time "
                            "before it joined, run `tercet region detach %s` here",
                            r->name);
}

static void explain_members(struct global_replica *r) {
    const struct global_seen *unreachable = global_view_first(&r->view, GLOBAL_UNREACHABLE);
    const struct global_seen *seen =
        unreachable ? unreachable : global_view_first(&r->view, GLOBAL_REFUSES);
    if (seen)
        global__set_problem(
            r->task, "region %s %s: %s", schema_member(r->state, seen->member)->region,
            unreachable ? "is unreachable" : "cannot create its replica", seen->problem);
    else
        explain_if_forgotten(r);
}

static void note_problem(struct global_replica *r, struct global_table *table) {
    const uint64_t now_ms = global__mono_ms(table->service);
    const char *problem = r->task->problem;
    if (problem[0] == 0)
        table->troubled_ms = 0;
    else if (table->troubled_ms == 0)
        table->troubled_ms = now_ms;
    if (problem[0] && now_ms < table->troubled_ms + PATIENCE_MS)
        return;
    if (strcmp(problem, r->progress->problem) != 0)
        global__replica_log(r, problem[0] ? problem : "replication continues");
    r->progress->problem = proto_arena_text(&r->task->arena, tc_slice_str(problem));
}

tc_err global__run_round(struct global_replica *r, struct global_table *table, bool announce) {
    TC_TRY(global__replica_sync(r, announce));
    const tc_err err = advance(r, table);
    if (r->state == NULL || err == TC_ESTALE || table->service->stopping)
        return err;
    if (err == TC_OK || err == TC_EPENDING)
        explain_members(r);
    note_problem(r, table);
    TC_TRY(global__replica_save_progress(r));
    return err == TC_OK ? TC_OK : TC_EPENDING;
}
