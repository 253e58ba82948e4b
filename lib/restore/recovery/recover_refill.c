/* Marks the replicas of global tables for a fill, in a running cluster (refill.h). */
#include "base/minmax.h"
#include "cluster/admin/records.h"
#include "env/posix/millis.h"
#include "proto/arena.h"
#include "restore/recovery/offline_node.h"
#include "restore/recovery/recover_plan.h"
#include "restore/recovery/refill.h"

enum {
    MARK_PATIENCE_MS = 30000, /* without progress */
    MARK_PAUSE_MS = 100,
};

struct marking {
    const struct recover_plan *plan;
    const struct recovery_reporter *reporter;
    uint64_t incarnation; /* the same for all tables, so that a retry finds the marked ones */
    uint64_t until_ms;
    bool has_damaged;
    size_t count;
};

/* The system group holds the membership of every global table. */
static bool is_affected(const struct recover_plan *plan, const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; plan && i < plan->count; i++) {
        const struct group *g = plan->at[i].group;
        if (plan->at[i].why_not[0] == 0 &&
            (g->group_id == SYSTEM_GID || g->table_id == d->table_id))
            return true;
    }
    return plan == NULL;
}

static tc_err mark_table(struct marking *m, struct catalog *catalog,
                         const struct system_record *old, struct tc_arena *arena) {
    Tercet__Pb__TableDescriptor *d;
    if (catalog_decode_table(old, arena, &d) != TC_OK) /* must not hold up the other tables */
        recovery_error(m->reporter,
                       "cannot check whether %.*s needs a refill: its record is damaged",
                       TC_SLICE_ARGS(old->name));
    m->has_damaged |= d == NULL;
    if (d == NULL || !refill_applies_to(d) || !is_affected(m->plan, d) ||
        d->global->incarnation == m->incarnation)
        return TC_OK;
    TC_TRY(refill_mark(d, m->incarnation, posix_wall_ms(), arena));
    /* Versions count up from the table's creation time, and routers may have cached lost ones. */
    d->version = max_u64(old->version + 1, posix_wall_ms());
    const struct system_record marked = {old->kind, old->name, d->version,
                                         proto_arena_pack(arena, &d->base)};
    TC_TRY(catalog_write(catalog, &marked, old->version));
    refill_report(m->reporter, d->name);
    m->until_ms = posix_mono_ms() + MARK_PATIENCE_MS;
    m->count++;
    return TC_OK;
}

static tc_err mark_tables(struct marking *m, struct cluster *c, const struct groups *g) {
    struct records r;
    tc_err err = records_open(&r, c, g);
    for (size_t i = 0; err == TC_OK && i < r.tables.count; i++) {
        struct tc_arena arena = {0};
        err = mark_table(m, &r.catalog, &r.tables.at[i], &arena);
        tc_arena_deinit(&arena);
    }
    records_close(&r);
    return err;
}

bool recover_refill(struct cluster *c, const struct groups *g, const struct recover_plan *plan,
                    const struct recovery_reporter *reporter, size_t *ret_count) {
    struct marking m = {.plan = plan,
                        .reporter = reporter,
                        .incarnation = offline_node_random(NULL) | 1,
                        .until_ms = posix_mono_ms() + MARK_PATIENCE_MS};
    tc_err err;
    while ((err = mark_tables(&m, c, g)) != TC_OK && posix_mono_ms() < m.until_ms)
        posix_sleep_ms(MARK_PAUSE_MS);
    if (err != TC_OK)
        recovery_error(reporter,
                       "could not check for global tables, which other regions must fill again "
                       "(%s). Once the system group has a leader, run `tercet recover --refill`, "
                       "and then recover any remaining groups",
                       tc_err_text(err));
    if (ret_count)
        *ret_count = m.count;
    return err == TC_OK && (plan != NULL || !m.has_damaged); /* a plan must still be applied */
}

void recover_refill_remind(const struct recovery_reporter *reporter) {
    recovery_note(reporter,
                  "WARNING: if an earlier --without-archive --apply included the system group and "
                  "did not print \"" RECOVER_REFILL_DONE
                  "\", run `tercet recover --refill` now. Otherwise the regions of a global table "
                  "may keep different items. Repeating the recovery does not do this");
}
