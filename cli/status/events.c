/* `tercet events`: the history of elections, healing, splits, restarts and upgrades. */
#include "daemon/events/events.h"
#include "cli/commands.h"
#include "cli/common/printable.h"
#include "cluster/admin/cluster.h"
#include "cluster/emit/emit.h"
#include "cluster/status/timeline.h"
#include "env/posix/posix.h"
#include "status.h"

enum {
    MINUTES_MAX = 10 * 366 * 24 * 60,
    LIMIT_MAX = 1000000,
};

static struct {
    const char *kind;
    uint64_t minutes, limit;
} options;

static void print_text(struct timeline *t, struct timeline_filter filter) {
    int width = (int)strlen("NODE");
    timeline_select(t, &(struct timeline_filter){.kind = filter.kind, .since_ms = filter.since_ms});
    const size_t matching = t->count;
    timeline_select(t, &filter);
    for (size_t i = 0; i < t->count; i++)
        if ((int)strlen(t->events[i]->node) > width)
            width = (int)strlen(t->events[i]->node);
    printf("%-20s  %-8s  %-*s  %s\n", "TIME", "KIND", width, "NODE", "EVENT");
    for (size_t i = 0; i < t->count; i++) {
        const Tercet__Pb__ClusterEvent *e = t->events[i];
        printable_fprintf(stdout, "%s  %-8s  %-*s  %s\n", timeline_time(e->time_ms).text, e->kind,
                          width, e->node[0] ? e->node : "-", e->text);
    }
    if (matching > t->count)
        printf("These are the newest %zu of %zu events. Use --limit 0 to list them all.\n",
               t->count, matching);
}

static int print_events(struct timeline *t, bool json) {
    const uint64_t now_ms = posix_wall_ms(), age_ms = options.minutes * 60000;
    const struct timeline_filter filter = {.kind = options.kind,
                                           .since_ms =
                                               age_ms > 0 && age_ms < now_ms ? now_ms - age_ms : 0,
                                           .count_max = options.limit};
    if (t->source_count == 0) {
        fprintf(stderr, "tercet events: no daemon sent a history, because all are down or run an "
                        "older release. Start any storage node, or run `tercet status`.\n");
        return 1;
    }
    if (json) {
        emit_object(NULL);
        timeline_emit(t, &filter);
        emit_end();
    } else {
        print_text(t, filter);
    }
    return 0;
}

static int run_events(const struct command_call *call) {
    if (options.kind && event_kind_find(options.kind) == EVENT_KIND_COUNT)
        return command_usage_error(call, "'%s' is not a kind of event; --help lists them",
                                   options.kind);
    struct status s = {0};
    struct timeline t = {0};
    int code = 1;
    if (status_gather(call->cluster, &s)) {
        timeline_request(&t, call->cluster->rpc, status_responding(&s), s.daemon_count,
                         CLUSTER_DEADLINE_MS);
        code = print_events(&t, call->json);
    }
    timeline_deinit(&t);
    status_deinit(&s);
    return code;
}

static const struct command_option events_option_table[] = {
    {"--kind", .value = "KIND", .text = &options.kind, .help = "List only events of this kind."},
    {"--minutes", .value = "N", .number = &options.minutes, .min = 1, .max = MINUTES_MAX,
     .help = "List only the events of the last N minutes."},
    {"--limit", .value = "N", .number = &options.limit, .max = LIMIT_MAX, .fallback = "100",
     .help = "List only the newest N events, or all if N is 0."},
    {0},
};

const struct command events_command = {
    .name = "events",
    .summary = "List recent elections, healing, splits, merges, restarts and upgrades.",
    .usage = "events [--kind KIND] [--minutes N] [--limit N] [options]",
    .description =
        "List the cluster's events, oldest first. Every daemon has a copy of the history, "
        "so this needs no quorum. The history keeps the newest 256 events of each kind.\n\n"
        "  election\tA node became the leader of groups.\n"
        "  quorum\tGroups have no leader, or have one again.\n"
        "  node\tA storage node joined, left or changed its state.\n"
        "  healing\tReplicas were replaced or moved.\n"
        "  split\tA partition was split.\n"
        "  merge\tTwo partitions were merged.\n"
        "  restart\tA daemon started or stopped.\n"
        "  version\tA daemon started for the first time, or with another version.\n"
        "  upgrade\tAn upgrade was finalized.",
    .exit_status = "  0\tThe events were listed.\n"
                   "  1\tNo daemon sent a history.",
    .options = events_option_table,
    .access = COMMAND_READS_CLUSTER,
    .run = run_events,
};
