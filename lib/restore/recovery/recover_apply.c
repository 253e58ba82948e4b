#include "restore/recovery/recover_apply.h"

#include "engine/system/system.h"
#include "env/posix/millis.h"
#include "restore/recovery/recover_pending.h"
#include "restore/recovery/reporter.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ROUND_MS = 100,
    PATIENCE_MS = 60000, /* give up after this long without progress */
};

enum outcome {
    PENDING,
    RECOVERED,
    FAILED,
};

/* Once the system group serves again, autoadmin deletes the replicas of tables that are DELETING.
 */
static bool was_deleted(struct recovery *r, const struct recover_group *g) {
    Tercet__Pb__RecoverReply *reply = NULL;
    tc_err err = recover_call(r->cluster, g, g->node, /* apply= */ NULL, &reply);
    if (reply)
        tercet__pb__recover_reply__free_unpacked(reply, NULL);
    return err == TC_ENOTFOUND;
}

/* Send one recovery request. It is idempotent, and is repeated until the group has recovered. */
static enum outcome advance_group(struct recovery *r, struct recover_group *g) {
    Tercet__Pb__RecoverReply *reply = NULL;
    tc_err err = recover_call(r->cluster, g, g->node, &r->options, &reply);
    bool done = reply ? reply->state == TERCET__PB__RECOVER_STATE__RECOVER_DONE
                      : err == TC_ENOTFOUND && was_deleted(r, g);
    snprintf(g->why_not, sizeof g->why_not, "%s",
             done                       ? ""
             : reply && reply->waits[0] ? reply->waits
             : reply                    ? "it has no leader yet"
                                        : tc_err_text(err));
    if (reply)
        tercet__pb__recover_reply__free_unpacked(reply, NULL);
    bool is_transient =
        err == TC_OK || err == TC_ETIMEOUT || err == TC_EUNAVAILABLE || err == TC_EBUSY;
    return done ? RECOVERED : is_transient ? PENDING : FAILED;
}

/* Recover groups [from, to) of the plan, until each has recovered or failed, or progress stops.
 * Returns the number that recovered. */
static size_t recover_range(struct recovery *r, size_t from, size_t to) {
    uint64_t since_ms = posix_mono_ms();
    size_t done = 0, pending = to - from;
    enum outcome *all = calloc(pending + 1, sizeof *all);
    while (all && pending > 0 && posix_mono_ms() < since_ms + PATIENCE_MS) {
        size_t before = done;
        for (size_t i = 0; i < to - from; i++) {
            if (all[i] != PENDING)
                continue;
            all[i] = advance_group(r, &r->plan.at[from + i]);
            pending -= all[i] != PENDING;
            done += all[i] == RECOVERED;
        }
        if (done > before) {
            since_ms = posix_mono_ms();
            recovery_note(r->options.reporter, "%zu of %zu groups recovered", from + done,
                          r->plan.count);
        }
        if (pending > 0)
            posix_sleep_ms(ROUND_MS);
    }
    free(all);
    return done;
}

/* Move the recoverable groups to the front of the plan, and return their number. */
static size_t sort_possible(struct recover_plan *p) {
    size_t possible = 0;
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0] == 0) {
            struct recover_group g = p->at[possible];
            p->at[possible++] = p->at[i];
            p->at[i] = g;
        }
    return possible;
}

static void report_failures(const struct recovery *r) {
    const struct recover_plan *p = &r->plan;
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0])
            recovery_note(r->options.reporter, "group %" PRIu64 " was not recovered: %s",
                          p->at[i].group->group_id, p->at[i].why_not);
}

static void add_recovered(const struct recover_plan *p, struct tc_buf *recovered) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0] == 0)
            tc_buf_append(recovered, &p->at[i].group->group_id, sizeof(uint64_t));
}

/* Recover the groups that splits and merges in the recovered logs have created, and their
 * children in turn. A new group can be recovered only once its B-tree has been built. Returns
 * false if any is left. */
static bool recover_children(struct recovery *r) {
    struct tc_buf recovered = {0};
    uint64_t since_ms = posix_mono_ms();
    bool responds = true;
    r->options.checked = true;
    while (responds && r->plan.count > 0 && posix_mono_ms() < since_ms + PATIENCE_MS) {
        add_recovered(&r->plan, &recovered);
        recover_plan_free(&r->plan);
        groups_free(&r->groups);
        posix_sleep_ms(ROUND_MS);
        responds = cluster_request_reports(r->cluster) > 0;
        groups_of(r->cluster, &r->groups);
        recover_keep_children(r->cluster, &recovered, &r->groups);
        (void)recover_plan_make(r->cluster, &r->groups, &r->options, &r->plan);
        size_t possible = sort_possible(&r->plan);
        if (possible > 0)
            r->on_children(r);
        if (recover_range(r, 0, possible) > 0)
            since_ms = posix_mono_ms();
    }
    tc_buf_deinit(&recovered);
    report_failures(r);
    if (!responds)
        recovery_error(r->options.reporter,
                       "all storage nodes have stopped responding; run the command again");
    return responds && r->plan.count == 0;
}

bool recover_apply(struct recovery *r, bool *ret_complete) {
    size_t possible = sort_possible(&r->plan);
    /* The system group comes first, because no other group can heal without it. */
    size_t first = possible > 0 && r->plan.at[0].group->group_id == SYSTEM_GID;
    const bool marks_all = first && r->options.without_archive;
    if (marks_all)
        recovery_note(r->options.reporter,
                      "WARNING: if this command ends before it prints \"" RECOVER_REFILL_DONE
                      "\", run `tercet recover --refill` once the system group has a leader");
    size_t done = recover_range(r, 0, first);
    /* An interrupted run may have recovered the system group, and not yet skipped its ids. */
    bool ids_are_safe = possible == 0 || done < first ||
                        recover_skip_ids(r->cluster, &r->groups, r->options.reporter) != 0;
    *ret_complete = false;
    /* A global table must be marked before its groups serve without their archived entries. */
    if (r->options.without_archive && possible > 0 &&
        (done < first || !recover_refill(r->cluster, &r->groups, &r->plan, r->options.reporter,
                                         /* ret_count= */ NULL))) {
        report_failures(r);
        return false;
    }
    if (marks_all)
        recovery_note(r->options.reporter, RECOVER_REFILL_DONE);
    bool is_recorded = true;
    if (done == first) {
        if (possible > first && recover_has_archive(&r->plan))
            is_recorded =
                recover_pending_add(r->cluster, r->options.reporter, recover_oldest_ms(&r->plan));
        recover_report_jobs(r->cluster, &r->groups, r->options.reporter);
        done += recover_range(r, first, possible);
    }
    report_failures(r);
    *ret_complete = done == r->plan.count && ids_are_safe && is_recorded;
    return recover_children(r);
}
