#include "replicator/global/round/epoch.h"

#include "base/minmax.h"
#include "base/mutant.h"
#include "replicator/global/member/tally.h"

tc_err global__command_groups(struct global_replica *r, struct global_command command,
                              enum global_durability durability, struct global_sweep *ret_sweep) {
    Tercet__Pb__GlobalState *g = r->state;
    const struct global_sweep *s = ret_sweep;
    command.epoch = g->config->epoch;
    TC_TRY(global__sweep(r->task, r->descriptor->table_id, &command, durability, ret_sweep));
    if (command.kind == GLOBAL_FENCE && s->unfinished)
        return GLOBAL_FAIL(r->task, TC_EPENDING,
                           "a partition is waiting for transactions to finish; if this lasts, run "
                           "`tercet status` to find partitions of any table that have no quorum");
    const bool lost_fence = s->lowest_epoch < command.epoch;
    const bool needs_fill = g->stage != GLOBAL_STAGE(FILLING) &&
                            (s->incomplete || (lost_fence && command.kind != GLOBAL_FENCE));
    const bool suspect = s->suspect && !TC_MUTANT("global-reports-after-lost-tail");
    if (!needs_fill && !suspect && !lost_fence && s->highest_epoch == command.epoch &&
        s->lowest_phase != GLOBAL_REGIONAL)
        return TC_OK;
    g->incarnation = global__random(r->task->service);
    g->highest_epoch = max_u64(g->highest_epoch, s->highest_epoch);
    if (needs_fill) {
        g->stage = GLOBAL_STAGE(FILLING);
        g->accepts_epoch = 0;
        g->incomplete = g->incomplete || s->incomplete;
    }
    TC_TRY(global__replica_save(r));
    global__replica_log(r, "a partition was recovered or has another epoch, so the regions will "
                           "exchange their recent writes again");
    return TC_EPENDING;
}

/* If a recovery made the table's record regional again, nothing would ever raise its groups' floor.
 * If it brought back a removed member, that member would have missed deletions below the floor. The
 * record is therefore archived before the fence. */
tc_err global__fence(struct global_replica *r) {
    Tercet__Pb__GlobalState *g = r->state;
    const struct global_command fence = {
        .kind = GLOBAL_FENCE,
        .member = g->self,
        .filling = g->stage == GLOBAL_STAGE(FILLING),
        .closed = schema_member(g, g->self)->departure == GLOBAL_DEPARTURE(DELETE),
    };
    struct global_sweep sweep;
    if (g->fenced_epoch == 0 || !TC_MUTANT("global-fences-unarchived-config"))
        TC_TRY(global__archive_records(r->task));
    TC_TRY(global__command_groups(r, fence, GLOBAL_ARCHIVED, &sweep));
    g->fenced_epoch = g->config->epoch;
    g->fence_floor_ns = sweep.highest_floor_ns;
    g->accepts_epoch = fence.filling ? 0 : g->config->epoch;
    g->donor = 0;
    g->cut_ns = 0;
    return global__replica_save(r);
}

/* ---- filling */

/* A stream that is still being disabled would record the purge as deletions. */
static tc_err choose_donor(struct global_replica *r) {
    const struct global_tally tally = global_tally(&r->view);
    for (size_t i = 0; i < r->descriptor->n_captures; i++)
        if (r->descriptor->captures[i]->state == TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLING)
            return GLOBAL_FAIL(r->task, TC_EPENDING,
                               "the table's previous stream has not ended; check tercet-streams");
    if (!tally.complete)
        return GLOBAL_FAIL(r->task, TC_EPENDING, "another region has not started the new epoch");
    if (tally.first_serving == 0)
        return GLOBAL_FAIL(r->task, TC_EPENDING,
                           "no region has an active replica to copy; run `tercet region detach %s` "
                           "in the region with the best data",
                           r->name);
    r->state->donor = tally.first_serving;
    r->state->cut_ns = tally.cut_ns;
    r->state->incomplete = true;
    return global__replica_save(r);
}

tc_err global__fill(struct global_replica *r) {
    Tercet__Pb__GlobalState *g = r->state;
    struct global_sweep sweep;
    if (g->donor == 0)
        TC_TRY(choose_donor(r));
    if (g->accepts_epoch != g->config->epoch)
        TC_TRY(global__archive_records(r->task)); /* `incomplete` must survive a recovery */
    TC_TRY(global__command_groups(
        r, (struct global_command){.kind = GLOBAL_FILL, .floor_ns = g->cut_ns}, GLOBAL_APPLIED,
        &sweep));
    if (sweep.unfinished || sweep.lowest_phase < GLOBAL_FILLING)
        return TC_EPENDING;
    g->accepts_epoch = g->config->epoch;
    TC_TRY(global__replica_save(r));

    const struct global_tally tally = global_tally(&r->view);
    if (tally.watermark_ns == 0 || !tally.filled)
        return TC_EPENDING;
    TC_TRY(global__command_groups(r, (struct global_command){.kind = GLOBAL_SERVE}, GLOBAL_ARCHIVED,
                                  &sweep));
    if (sweep.unfinished || sweep.incomplete)
        return TC_EPENDING;
    g->stage = GLOBAL_STAGE(STARTING);
    g->incomplete = false;
    /* From here on, the replica may be the last complete copy, even if it must be filled again. */
    g->has_served = !TC_MUTANT("global-deletes-filled-replica");
    return global__replica_configure(r, g->config);
}

/* ---- dissolving */

tc_err global__dissolve(struct global_replica *r) {
    const struct global_command dissolve = {.kind = GLOBAL_DISSOLVE,
                                            .epoch = r->state->highest_epoch};
    struct global_sweep sweep;
    TC_TRY(global__archive_records(r->task)); /* a recovery must not bring the replica back */
    TC_TRY(global__sweep(r->task, r->descriptor->table_id, &dissolve, GLOBAL_ARCHIVED, &sweep));
    if (sweep.highest_phase != GLOBAL_REGIONAL) {
        r->state->highest_epoch = max_u64(dissolve.epoch, sweep.highest_epoch + 1);
        TC_TRY(global__replica_save(r));
        return TC_EPENDING;
    }
    if (sweep.unfinished || !r->applied)
        return TC_EPENDING;
    r->state = NULL;
    TC_TRY(global__replica_save(r));
    global__replica_log(r, "the table is regional again");
    return TC_OK;
}
