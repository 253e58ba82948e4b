#include "recover_print.h"

#include "cluster/emit/emit.h"
#include "engine/system/system.h"
#include "restore/recovery/restore_time.h"

#include <inttypes.h>
#include <stdio.h>

const char *recover_plan_id_text(const struct recover_plan *p, char text[RECOVER_PLAN_ID_BYTES]) {
    snprintf(text, RECOVER_PLAN_ID_BYTES, "%08" PRIx64, p->id);
    return text;
}

static const char *table_of(const struct recover_group *g) {
    return g->group->group_id == SYSTEM_GID ? "system"
           : g->reply && g->reply->table[0] ? g->reply->table
                                            : "?";
}

static uint64_t from_archive(const struct recover_group *g) {
    const Tercet__Pb__RecoverReply *r = g->reply;
    return r->archive_ahead && r->archived > r->commit ? r->archived - r->commit : 0;
}

void recover_print_groups(const struct recovery *r) {
    char text[RESTORE_TIME_BYTES];
    printf("%6s %-20s %-14s %10s %12s  %s\n", "GROUP", "TABLE", "RECOVER FROM", "ENTRY",
           "FROM ARCHIVE", "COMPLETE UNTIL");
    for (size_t i = 0; i < r->plan.count; i++) {
        const struct recover_group *g = &r->plan.at[i];
        printf("%6" PRIu64 " %-20s ", g->group->group_id, table_of(g));
        if (g->reply == NULL) {
            printf("%s\n", g->why_not);
            continue;
        }
        printf("%-14s %10" PRIu64 " %12" PRIu64 "  %s", r->cluster->reports[g->node]->node,
               g->reply->last, from_archive(g), restore_time_text(g->reply->complete_ms, text));
        for (size_t k = 0; k < g->absent_count; k++)
            printf("; without %s, which has no replica", g->absent[k]);
        printf("%s%s\n", g->why_not[0] ? "; " : "", g->why_not);
    }
}

static bool has_recoverable_group(const struct recover_plan *p) {
    for (size_t i = 0; i < p->count; i++)
        if (p->at[i].why_not[0] == 0)
            return true;
    return false;
}

void recover_print_gone(const struct recover_job *j) {
    if (j->gone_count == 0)
        return;
    printf("%zu groups are in the catalog, but no responding storage node has a replica of them. "
           "Their nodes may only be unreachable. If all replicas are lost, stop one node and "
           "restore the groups from the archive:\n\n"
           "    tercet recover --into NODE",
           j->gone_count);
    for (size_t i = 0; i < j->gone_count; i++)
        printf(" --group %" PRIu64, j->gone[i]);
    printf("\n\n");
}

static void print_restore_command(const struct recover_plan *p) {
    size_t count = 0;
    for (size_t i = 0; i < p->count; i++) {
        if (!p->at[i].needs_restore)
            continue;
        if (count++ == 0)
            printf("\nSome groups must be restored from the archive. Stop a node that has no "
                   "replica of them, and run:\n\n"
                   "    tercet recover --into NODE");
        printf(" --group %" PRIu64, p->at[i].group->group_id);
    }
    if (count > 0)
        printf("\n");
}

void recover_print_text(const struct recover_job *j) {
    char text[RESTORE_TIME_BYTES];
    recover_print_gone(j);
    if (j->recovery.plan.count == 0 && j->gone_count > 0)
        return;
    if (j->recovery.plan.count == 0) {
        printf("All %zu groups have a quorum: there is nothing to recover\n",
               j->recovery.groups.count);
        return;
    }
    printf("%zu of %zu groups have lost their quorum\n", j->recovery.plan.count,
           j->recovery.groups.count);
    recover_print_groups(&j->recovery);
    print_restore_command(&j->recovery.plan);
    uint64_t oldest = recover_oldest_ms(&j->recovery.plan);
    printf("\n"
           "Writes that were acknowledged up to COMPLETE UNTIL are preserved. Later writes may be "
           "lost");
    if (oldest)
        printf(": in the worst case, all writes after %s.\n", restore_time_text(oldest, text));
    else
        printf(". Where that time is unknown, any write may be lost.\n");
    if (j->recovery.options.without_archive)
        printf("Any global table that is affected will be unavailable here until another region "
               "has filled it again.\n");
    printf("Nothing was changed. ");
    if (!recover_plan_possible(&j->recovery.plan)) {
        printf("The plan cannot be applied in full, for the reasons given above.\n");
        if (!has_recoverable_group(&j->recovery.plan))
            return;
        printf("To recover the other groups, run:");
    } else {
        printf("To continue permanently without the lost replicas, run:");
    }
    printf("\n\n    tercet recover");
    for (size_t i = 0; i < j->recovery.options.lost_count; i++)
        printf(" --lost %s", j->recovery.options.lost[i]);
    printf("%s --apply %08" PRIx64 "\n\n",
           j->recovery.options.without_archive ? " --without-archive" : "", j->recovery.plan.id);
    if (j->recovery.options.lost_count > 0)
        printf("Never start a node on one of the lost disks again.\n");
}

void recover_print_json(const struct recover_job *j) {
    char id[RECOVER_PLAN_ID_BYTES];
    emit_object(NULL);
    emit_text("plan", recover_plan_id_text(&j->recovery.plan, id));
    emit_bool("possible", recover_plan_possible(&j->recovery.plan));
    emit_array("groups");
    for (size_t i = 0; i < j->recovery.plan.count; i++) {
        const struct recover_group *g = &j->recovery.plan.at[i];
        emit_object(NULL);
        emit_uint("gid", g->group->group_id);
        emit_text("table", table_of(g));
        emit_text("why_not", g->why_not);
        emit_array("absent");
        for (size_t k = 0; k < g->absent_count; k++)
            emit_text(NULL, g->absent[k]);
        emit_end();
        if (g->reply) {
            emit_text("node", j->recovery.cluster->reports[g->node]->node);
            emit_uint("last", g->reply->last);
            emit_uint("commit", g->reply->commit);
            emit_uint("archived", g->reply->archived);
            emit_uint("from_archive", from_archive(g));
            emit_uint("complete_ms", g->reply->complete_ms);
        }
        emit_end();
    }
    emit_end();
    emit_uint_array("gone", j->gone, j->gone_count);
    emit_end();
}
