/* The actions that scan and follow: `tercet migrate copy`, `reverse` and `verify`. */
#include "run.h"

#include <string.h>

static bool has_rejected_items(const struct run *r) {
    if (r->status.rejected == 0)
        return false;
    run_error(r,
              "the target rejects %s of the source's items, which blocks the cutover. Correct or "
              "delete each of them in the source.",
              progress_count(r->status.rejected).text);
    return true;
}

static bool announce_state(const struct run *r) {
    if (has_rejected_items(r))
        return false;
    run_say(r, "%s is verified and current, and ready for the cutover%s.",
            r->state.is_reversed ? "The old side" : "The target",
            r->state.is_reversed ? " if you ever need to move back" : "");
    return true;
}

/* Run the remaining passes while following the streams. With `stays`, go on following. */
static int follow(struct run *r, bool stays) {
    const struct migrate_config config = {.follows = true, .scans = true, .repairs = true};
    r->state.phase = MIGRATE_FOLLOWING;
    bool ok = run_start(r, config, /* has_patience= */ !stays);
    while (ok && !r->is_caught_up)
        ok = run_recheck_targets(r) && run_step(r);
    bool is_ready = ok && announce_state(r);
    if (is_ready && stays)
        run_say(r,
                "Following the changes. To move the application %sto %s, press Ctrl-C and run "
                "`tercet migrate cutover`.",
                r->state.is_reversed ? "back " : "", side_url(r->sides[MIGRATE_TARGET]));
    while (ok && stays) {
        ok = run_recheck_targets(r) && run_step(r);
        if (!r->status.is_verified || r->status.rejected > 0)
            is_ready = false;
        else if (ok && !is_ready && r->is_caught_up && r->status.pending == 0)
            is_ready = announce_state(r);
    }
    ok = run_stop(r) && ok;
    if (*r->interrupted)
        run_say(r, "Stopped. Continue within 23 hours, or the tables must be verified again.");
    return run_exit_status(r, ok && is_ready);
}

static bool refuse_switching(const struct run *r) {
    return run_error(r, "a cutover was interrupted after the application may have moved to the "
                        "target. Run `tercet migrate cutover` to finish it.");
}

/* ---- copy */

static bool has_table(const struct migrate_state *s, const struct migrate_table *t) {
    for (size_t i = 0; i < s->table_count; i++)
        if (strcmp(s->tables[i].sides[MIGRATE_SOURCE].name, t->sides[MIGRATE_SOURCE].name) == 0)
            return strcmp(s->tables[i].sides[MIGRATE_TARGET].name, t->sides[MIGRATE_TARGET].name) ==
                   0;
    return false;
}

static bool check_resumption(const struct run *r) {
    const struct migrate_state *given = &r->options->given;
    bool is_same = given->table_count == 0 || given->table_count == r->state.table_count;
    for (size_t i = 0; i < given->table_count; i++)
        is_same &= has_table(&r->state, &given->tables[i]);
    if (r->state.phase == MIGRATE_SWITCHING)
        return refuse_switching(r);
    if (!is_same)
        return run_error(r,
                         "%s holds a migration of other tables; give a new directory with --state",
                         r->options->directory);
    if (r->state.is_reversed)
        return run_error(r,
                         "the application was cut over to %s, and a copy would overwrite its "
                         "writes. `tercet migrate reverse` keeps the other side current.",
                         r->state.endpoints[MIGRATE_SOURCE].url);
    return !r->options->no_copy || r->state.tables[0].pass != MIGRATE_COPY ||
           run_error(r, "this migration has begun to copy; remove --no-copy");
}

/* Until an item has been written, a command line with tables replaces the migration. */
static bool begin_migration(struct run *r, bool has_state) {
    const struct migrate_state *given = &r->options->given;
    if (has_state && given->table_count == 0) {
        r->options->no_copy |= r->state.tables[0].pass != MIGRATE_COPY;
        return run_connect(r) && run_prepare(r);
    }
    migrate_state_deinit(&r->state);
    if (given->table_count == 0 || !given->endpoints[MIGRATE_SOURCE].url[0] ||
        !given->endpoints[MIGRATE_TARGET].url[0])
        return run_error(r, "there is no migration in %s. A new one needs tables, --from and --to.",
                         r->options->directory);
    return run_connect(r) && run_take_tables(r) && run_prepare(r);
}

int run_copy(struct run *r) {
    const bool may_begin = r->options->given.table_count > 0;
    const tc_err err = run_load(r, /* lock= */ true, /* create= */ may_begin);
    bool ok = err == TC_OK || (err == TC_ENOTFOUND && may_begin);
    if (ok && r->state.phase == MIGRATE_PREPARING)
        ok = begin_migration(r, err == TC_OK);
    else if (ok)
        ok = check_resumption(r) && run_connect(r);
    return ok && run_attach(r) ? follow(r, !r->options->no_follow) : run_exit_status(r, false);
}

/* ---- reverse */

int run_reverse(struct run *r) {
    bool ok = run_load(r, /* lock= */ true, /* create= */ false) == TC_OK;
    if (ok && r->state.phase == MIGRATE_SWITCHING)
        ok = refuse_switching(r);
    if (ok && !r->state.is_reversed)
        ok = run_error(r,
                       "the application still uses %s, and both directions at once would lose "
                       "writes. Run `tercet migrate cutover` first.",
                       r->state.endpoints[MIGRATE_SOURCE].url);
    if (!ok || !run_connect(r) || !run_attach(r))
        return run_exit_status(r, false);
    run_say(r, "Copying the changes of %s to %s.", side_url(r->sides[MIGRATE_SOURCE]),
            side_url(r->sides[MIGRATE_TARGET]));
    return follow(r, !r->options->no_follow);
}

/* ---- verify */

int run_verify(struct run *r) {
    bool ok = run_load(r, /* lock= */ true, /* create= */ false) == TC_OK;
    if (ok && r->state.phase == MIGRATE_SWITCHING)
        ok = refuse_switching(r);
    if (ok && r->state.phase != MIGRATE_FOLLOWING)
        ok = run_error(r,
                       "nothing keeps the target current. Run `tercet migrate %s` first, or give "
                       "--from and --to to compare the tables without changing them.",
                       r->state.is_reversed ? "reverse" : "copy");
    if (!ok || !run_connect(r) || !run_attach(r))
        return run_exit_status(r, false);
    for (size_t i = 0; i < r->state.table_count; i++)
        if (r->state.tables[i].pass == MIGRATE_VERIFIED)
            migrate_table_set_pass(&r->state.tables[i], MIGRATE_VERIFY_SOURCE);
    return follow(r, /* stays= */ false);
}

static bool read_pair(struct run *r, size_t index) {
    r->state.tables[index].pass = MIGRATE_VERIFY_SOURCE;
    if (!run_read_table(r, index, MIGRATE_SOURCE) || !run_read_table(r, index, MIGRATE_TARGET))
        return false;
    const struct table_facts *facts = r->tables[index].facts;
    if (!tables_check_keys(&facts[MIGRATE_SOURCE], &facts[MIGRATE_TARGET]))
        return false;
    /* What only the target's TTL deletes is a lasting difference. */
    if (!tc_slice_eq(facts[MIGRATE_SOURCE].ttl_attribute, facts[MIGRATE_TARGET].ttl_attribute))
        tc_buf_clear(&r->state.tables[index].sides[MIGRATE_TARGET].ttl_attribute);
    if (strcmp(facts[MIGRATE_SOURCE].id, facts[MIGRATE_TARGET].id) != 0 && !r->options->repair)
        return true;
    if (!run_check_direction(r, index) || !run_check_ttl(r, index))
        return false;
    return facts[MIGRATE_TARGET].mark[0] == '\0' ||
           run_error(r,
                     "%s is the target of a migration, whose writes a repair could overwrite. Run "
                     "`tercet migrate verify` with that migration's --state instead.",
                     facts[MIGRATE_TARGET].name);
}

/* From a cutover until `reverse`, neither side has a mark, and only the state shows which is in
 * use. */
static bool check_targets_are_unused(const struct run *r) {
    struct migrate_state s;
    bool ok = run_peek(r->options, &s);
    const enum migrate_side used = s.phase == MIGRATE_SWITCHING ? MIGRATE_TARGET : MIGRATE_SOURCE;
    for (size_t i = 0; ok && i < r->state.table_count; i++) {
        const struct table_facts *target = &r->tables[i].facts[MIGRATE_TARGET];
        for (size_t j = 0; ok && j < s.table_count; j++)
            if (strcmp(s.tables[j].sides[used].id, target->id) == 0)
                ok = run_error(r,
                               "according to the state in %s, the application uses %s in the "
                               "target, and a repair would undo its writes. Check --from and --to, "
                               "or remove that directory if its migration was abandoned.",
                               r->options->directory, target->name);
    }
    migrate_state_deinit(&s);
    return ok;
}

static bool announce_comparison(const struct run *r) {
    const uint64_t *findings = r->status.findings, unsettled = findings[MIGRATE_UNSETTLED],
                   differences = findings[MIGRATE_CHANGED] + findings[MIGRATE_MISSING] +
                                 findings[MIGRATE_EXTRA];
    if (has_rejected_items(r))
        return false;
    if (unsettled > 0)
        run_error(r, "%s of the items changed during every comparison, so they are not verified.",
                  progress_count(unsettled).text);
    if (differences == 0 && unsettled == 0)
        run_say(r, "The tables are equal.");
    else if (differences > 0 && r->options->repair)
        run_say(r, "The differences are repaired.");
    else if (differences > 0)
        return run_error(r, "the tables differ. --repair makes the target equal to the source, so "
                            "use it only if no application writes to the target.");
    return unsettled == 0;
}

int run_verify_alone(struct run *r) {
    const struct migrate_config config = {.scans = true, .repairs = r->options->repair};
    bool ok = run_connect(r) && run_take_tables(r);
    for (size_t i = 0; ok && i < r->state.table_count; i++)
        ok = read_pair(r, i);
    ok = ok && (!r->options->repair || check_targets_are_unused(r));
    ok = ok && run_start(r, config, /* has_patience= */ true);
    while (ok && (!r->is_caught_up || r->status.pending > 0))
        ok = run_step(r);
    ok = run_stop(r) && ok;
    return run_exit_status(r, ok && announce_comparison(r));
}
