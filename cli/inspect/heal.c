/* `tercet heal`: groups with fewer than three storage replicas, and the progress of their
 * repair. */
#include "cli/commands.h"
#include "cluster/admin/groups.h"
#include "cluster/admin/records.h"
#include "cluster/admin/repair.h"
#include "cluster/emit/emit.h"
#include "env/posix/millis.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ROUND_MS = 1000,
    SAMPLES_MAX = 1024, /* groups whose copy rate is tracked */
};

static struct {
    bool watch;
    bool json;
} options;

/* The progress of a copy at the previous check. */
struct sample {
    uint64_t group_id;
    uint64_t done;
    uint64_t at_ms;
};

struct watch {
    struct sample samples[SAMPLES_MAX];
    size_t count;
};

/* Record this sample and estimate the remaining time. Returns UINT64_MAX for the first sample,
 * or if there was no progress. */
static uint64_t estimate_remaining_s(struct watch *w, uint64_t group_id, uint64_t done,
                                     uint64_t total) {
    uint64_t now_ms = posix_mono_ms(), eta_s = UINT64_MAX;
    struct sample *s = NULL;
    for (size_t i = 0; i < w->count && s == NULL; i++)
        if (w->samples[i].group_id == group_id)
            s = &w->samples[i];
    if (s == NULL && w->count < SAMPLES_MAX)
        s = &w->samples[w->count++];
    if (s == NULL)
        return eta_s;
    if (s->group_id == group_id && done > s->done && total >= done)
        eta_s = ((total - done) * (now_ms - s->at_ms) / (done - s->done) + 999) / 1000;
    *s = (struct sample){group_id, done, now_ms};
    return eta_s;
}

static bool is_fully_replicated(const struct group *g) {
    return g->leader && g->storage_count >= GROUPS_REPLICAS;
}

static void print_text(const struct repair *l, uint64_t eta_s, const struct records *r) {
    char eta[32] = "";
    if (eta_s != UINT64_MAX)
        snprintf(eta, sizeof eta, "%" PRIu64 " s", eta_s);
    printf("%10" PRIu64 " %-20s %-11s %4" PRIu32 " %-14s %10" PRIu64 " %10" PRIu64
           " %6s  %u of %d\n",
           l->group->group_id, records_table_name(r, l->group->table_id), l->state, l->replica_id,
           l->node, l->done, l->total, eta, l->group->storage_count, GROUPS_REPLICAS);
}

static void print_json(const struct repair *l, uint64_t eta_s, const struct records *r) {
    const struct group *g = l->group;
    emit_object(NULL);
    emit_uint("gid", g->group_id);
    emit_uint("table_id", g->table_id);
    emit_text("table", records_table_name(r, g->table_id));
    emit_text("state", l->state);
    emit_uint("rid", l->replica_id);
    emit_text("node", l->node);
    emit_uint("done", l->done);
    emit_uint("total", l->total);
    emit_uint_or_null("eta_s", eta_s);
    emit_uint("storage_replicas", g->storage_count);
    emit_array("members");
    for (size_t i = 0; i < g->members->n_members; i++) {
        const Tercet__Pb__Member *m = g->members->members[i];
        emit_object(NULL);
        emit_uint("rid", m->replica_id);
        emit_text("node", m->node);
        emit_text("kind", m->role == TERCET__PB__MEMBER_ROLE__MEMBER_LOG ? "log" : "storage");
        emit_uint_or_null("silent_ms", group_last_contact_ms(g, m->replica_id));
        emit_end();
    }
    emit_end();
    emit_end();
}

static void print_lines(const struct cluster *c, struct watch *w, const struct groups *g,
                        const struct records *r, size_t degraded) {
    if (options.json)
        emit_array(NULL);
    else if (g->count > 0)
        printf("%zu of %zu groups have three storage replicas that respond\n", g->count - degraded,
               g->count);
    if (!options.json && degraded)
        printf("%10s %-20s %-11s %4s %-14s %10s %10s %6s  %s\n", "GROUP", "TABLE", "STATE", "RID",
               "NODE", "DONE", "TOTAL", "ETA", "STORAGE");

    for (size_t i = 0; i < g->count; i++) {
        if (is_fully_replicated(&g->at[i]))
            continue;
        struct repair l = repair_describe(c, &g->at[i]);
        uint64_t eta_s = repair_is_running(l.group)
                             ? estimate_remaining_s(w, l.group->group_id, l.done, l.total)
                             : UINT64_MAX;
        if (options.json)
            print_json(&l, eta_s, r);
        else
            print_text(&l, eta_s, r);
    }
    if (options.json)
        emit_end();
    fflush(stdout);
}

static void print_drained_nodes(const struct cluster *c, const struct records *r) {
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] && records_draining(r, c->reports[i]->node))
            printf("%s accepts no replicas because it is being drained; `tercet drain %s --cancel` "
                   "stops the drain\n",
                   c->reports[i]->node, c->reports[i]->node);
    fflush(stdout);
}

/* Sample the copies in progress, so that a second check can measure their rate. Returns false if
 * there is none. */
static bool remember_copies(struct watch *w, const struct groups *g) {
    bool any = false;
    for (size_t i = 0; i < g->count; i++) {
        const Tercet__Pb__ReplicaInfo *leader = g->at[i].leader;
        if (!repair_is_running(&g->at[i]))
            continue;
        (void)estimate_remaining_s(w, g->at[i].group_id, leader->change->done,
                                   leader->change->total);
        any = true;
    }
    return any;
}

/* Print the state once. Returns true if every group is fully replicated. */
static bool check_groups(struct cluster *c, struct watch *w, bool measure_rate) {
    struct groups g;
    struct records r;
    cluster_request_reports(c);
    groups_of(c, &g);
    if (measure_rate && remember_copies(w, &g)) {
        posix_sleep_ms(ROUND_MS);
        groups_free(&g);
        cluster_request_reports(c);
        groups_of(c, &g);
    }
    size_t degraded = 0;
    for (size_t i = 0; i < g.count; i++)
        degraded += !is_fully_replicated(&g.at[i]);
    TC_IGNORE(records_open(&r, c, &g)); /* the records only supply names and drain marks */
    print_lines(c, w, &g, &r, degraded);
    if (degraded > 0 && !options.json)
        print_drained_nodes(c, &r);
    records_close(&r);
    bool all = degraded == 0 && g.count > 0;
    if (g.count == 0)
        fprintf(stderr, "tercet: no storage node reports a group, so the cluster serves nothing; "
                        "`tercet status` shows why\n");
    groups_free(&g);
    return all;
}

static int run_heal(const struct command_call *call) {
    static struct watch w;
    options.json = call->json;
    bool is_healed = check_groups(call->cluster, &w, /* measure_rate= */ !options.watch);
    while (options.watch && !is_healed) {
        posix_sleep_ms(ROUND_MS);
        cluster_discover(call->cluster); /* a replica may be on a node that has just joined */
        is_healed = check_groups(call->cluster, &w, /* measure_rate= */ false);
    }
    return is_healed ? 0 : 1;
}

static const struct command_option heal_option_table[] = {
    {"--watch", .flag = &options.watch,
     .help = "Repeat every second until every group has three storage replicas."},
    {0},
};

const struct command heal_command = {
    .name = "heal",
    .summary = "List groups with fewer than three storage replicas, and show repair progress.",
    .usage = "heal [--watch] [options]",
    .description =
        "List the groups that have fewer than three storage replicas. This command only reports: a "
        "group's leader replaces an unreachable member automatically. A log replica joins within "
        "seconds, which gives the group three durable logs again. It becomes a storage replica "
        "once it has a copy of the data.\n"
        "\n"
        "STATE is one of:\n"
        "  learning\tThe most recent log entries are being copied to a new replica.\n"
        "  joining\tThe new replica is becoming a member.\n"
        "  log\tThe new replica is a member and has the log, but has not started to copy the "
        "data.\n"
        "  copying\tItems are being copied; DONE and TOTAL show the progress.\n"
        "  silent\tA member is unreachable. It is replaced after a few seconds if another node can "
        "take the replica.\n"
        "  leaderless\tFewer than two members respond. Start their nodes.",
    .exit_status = "  0\tEvery group has three storage replicas.\n"
                   "  1\tSome groups have fewer.",
    .options = heal_option_table,
    .access = COMMAND_READS_CLUSTER,
    .run = run_heal,
};
