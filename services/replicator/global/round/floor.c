#include "replicator/global/round/floor.h"

#include "base/minmax.h"
#include "base/mutant.h"
#include "core/global/version.h"
#include "replicator/global/hold.h"
#include "replicator/global/member/tally.h"
#include "replicator/global/round/epoch.h"
#include "replicator/global/table.h"

enum {
    STALL_MS = 300000,
    STALL_ROUNDS = 20, /* so that a pause of this process is not taken for a stall */
};

static void expire_hold(struct global_table *table, Tercet__Pb__GlobalProgress *p) {
    const uint64_t now_ms = global__mono_ms(table->service);
    if (p->hold != table->hold) {
        table->hold = p->hold;
        table->hold_until_ms = now_ms + GLOBAL_HOLD_MS;
    }
    if (p->hold == 0 || now_ms >= table->hold_until_ms)
        global_hold_clear(p);
}

static uint64_t confirmed_floor_ns(const struct global_replica *r,
                                   const struct global_tally *tally) {
    if (TC_MUTANT("global-floor-by-age")) {
        const struct global_service *s = r->task->service;
        return (global__wall_ms(s) - s->options.floor_interval_ms) * 1000000;
    }
    if (TC_MUTANT("global-floor-from-one-report"))
        return r->progress->report_ns;
    return min_u64(r->progress->report_ns, tally->report_ns);
}

/* The floor is saved before any group gets it, so that a concurrent hold either sees or stops it.
 */
static tc_err raise_floor(struct global_replica *r, const struct global_tally *tally) {
    const uint64_t floor_ns = confirmed_floor_ns(r, tally);
    if (floor_ns <= r->progress->floor_ns || r->progress->hold != 0)
        return TC_OK;
    r->progress->floor_ns = floor_ns;
    r->progress->waiting_since_ms =
        r->progress->needs_floor ? global__wall_ms(r->task->service) : 0;
    return global__replica_save_progress(r);
}

/* Return true if the links to this region have made no progress for long. The horizons must then be
 * given up, because they hold back the watermarks of the links that work. */
static bool note_stall(struct global_table *table, uint64_t received_ns, bool needs_floor) {
    const uint64_t now_ms = global__mono_ms(table->service);
    if (table->stall.rounds == 0 || received_ns != table->stall.received_ns || !needs_floor)
        table->stall = (struct global_stall){.received_ns = received_ns, .since_ms = now_ms};
    return ++table->stall.rounds > STALL_ROUNDS && now_ms >= table->stall.since_ms + STALL_MS;
}

static tc_err query_groups(struct global_replica *r, bool stalled, struct global_sweep *ret_sweep) {
    const struct global_command query = {.kind = GLOBAL_QUERY}, release = {.kind = GLOBAL_MARK};
    TC_TRY(global__command_groups(r, query, GLOBAL_APPLIED, ret_sweep));
    if (!stalled || !ret_sweep->has_horizon || TC_MUTANT("global-keeps-stalled-horizon"))
        return TC_OK;
    return global__command_groups(r, release, GLOBAL_APPLIED, ret_sweep);
}

/* The watermarks were read before the marks are logged, so the archive has the rows behind them. */
static tc_err mark_groups(struct global_replica *r, const struct global_tally *tally, bool stalled,
                          struct global_sweep *ret_sweep) {
    Tercet__Pb__GlobalProgress *p = r->progress;
    const bool is_first = tally->first_serving == 0 || r->state->self < tally->first_serving;
    const struct global_command mark = {.kind = GLOBAL_MARK,
                                        .floor_ns = p->floor_ns,
                                        .received_ns = tally->watermark_ns,
                                        .expires = is_first && !stalled};
    TC_TRY(global__command_groups(
        r, mark, TC_MUTANT("global-reports-unarchived") ? GLOBAL_APPLIED : GLOBAL_ARCHIVED,
        ret_sweep));
    if (ret_sweep->unfinished)
        return TC_EPENDING;
    const uint64_t own_ns =
        TC_MUTANT("global-report-without-own-time") ? UINT64_MAX : ret_sweep->lowest_time_ns;
    p->report_ns = max_u64(p->report_ns, min_u64(tally->watermark_ns, own_ns));
    return TC_OK;
}

tc_err global__advance_floor(struct global_replica *r, struct global_table *table) {
    const struct global_service *s = table->service;
    const struct global_tally tally = global_tally(&r->view);
    Tercet__Pb__GlobalProgress *p = r->progress;
    const bool first = p->report_ns == 0;
    const bool needs_floor = p->needs_floor || tally.needs_floor;
    const bool due = needs_floor && global__mono_ms(s) >= table->next_mark_ms;
    const bool stalled = note_stall(table, tally.watermark_ns, needs_floor);
    struct global_sweep sweep;
    expire_hold(table, p);
    TC_TRY(raise_floor(r, &tally));
    /* Only a successful sweep shows that no floor is needed. */
    if (p->waiting_since_ms == 0)
        p->waiting_since_ms = global__wall_ms(s);
    if (tally.watermark_ns != 0 && (first || due)) {
        TC_TRY(mark_groups(r, &tally, stalled, &sweep));
        table->next_mark_ms = global__mono_ms(s) + s->options.floor_interval_ms / 2;
    } else {
        TC_TRY(query_groups(r, stalled, &sweep));
    }
    if (first && p->report_ns != 0)
        global__table_announce(table);
    /* If a recovery has lowered the recorded floor, the groups reject comparisons at that floor. */
    p->floor_ns = max_u64(p->floor_ns, sweep.highest_floor_ns);
    p->needs_floor = sweep.needs_floor;
    if (!p->needs_floor)
        p->waiting_since_ms = 0;
    return TC_OK;
}
