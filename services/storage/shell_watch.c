/* Logs elections and groups without a leader. Thousands of groups can change at once, so each line
 * has a count and some examples, and each kind of line is rate-limited. */
#include "shell.h"

enum {
    LOG_INTERVAL_MS = 10000,
};

static void log_leadership_change(struct shell *s, enum shell_leader_event kind,
                                  struct store_change *c, uint64_t now_ns) {
    struct daemon_log *log = s->daemon->log;
    const struct store_watch *w = &s->watch;
    if (c->count == 0 ||
        (s->reported_ns[kind] && now_ns < s->reported_ns[kind] + LOG_INTERVAL_MS * SHELL_MS_NS))
        return;
    s->reported_ns[kind] = now_ns;
    int len = (int)c->examples.len;
    const char *groups = (const char *)c->examples.data;
    switch (kind) {
    case SHELL_LEADER_LOST:
        DAEMON_ERROR(log,
                     "groups have no leader: groups=%zu all=%zu examples=\"%.*s\" hint=\"a group "
                     "needs two of its three replicas: `tercet nodes` shows which nodes are "
                     "unreachable, and docs/runbooks/lost-quorum.md explains what to do\"",
                     c->count, w->leaderless, len, groups);
        break;
    case SHELL_LEADER_FOUND:
        DAEMON_INFO(log, "groups have a leader again: groups=%zu without_one=%zu examples=\"%.*s\"",
                    c->count, w->leaderless, len, groups);
        break;
    case SHELL_LEADERSHIP_WON:
        DAEMON_INFO(log,
                    "this node was elected leader of more groups: groups=%zu examples=\"%.*s\"",
                    c->count, len, groups);
        break;
    case SHELL_LEADERSHIP_ENDED:
        DAEMON_INFO(
            log, "this node is no longer the leader of some groups: groups=%zu examples=\"%.*s\"",
            c->count, len, groups);
        break;
    case SHELL_LEADER_EVENT_COUNT:
        break;
    }
    store_change_clear(c);
}

void shell_watch(struct shell *s, uint64_t now_ns) {
    struct store_watch *w = &s->watch;
    bool was_behind = w->behind_archive > 0;
    store_watch(s->store, w);
    if (w->behind_archive > 0 && !was_behind)
        DAEMON_ERROR(s->daemon->log,
                     "some groups lack log entries that are in the archive, so a storage node may "
                     "be running on an old copy of its data directory: replicas=%zu hint=\"start "
                     "the storage nodes that are down; see docs/runbooks/rolled-back.md\"",
                     w->behind_archive);
    daemon_metric_set(s->metrics->replicas_rolled_back, (int64_t)w->rolled_back);
    daemon_metric_set(s->metrics->replicas_diverged, (int64_t)w->diverged);
    daemon_metric_set(s->metrics->replicas_behind_archive, (int64_t)w->behind_archive);
    daemon_metric_set(s->metrics->replicas_with_archive_gap, (int64_t)w->archive_gaps);
    daemon_metric_set(s->metrics->replicas_leaderless, (int64_t)w->leaderless);
    daemon_metric_set(s->metrics->leaderless_seconds, (int64_t)(w->leaderless_ms * 1000000));
    log_leadership_change(s, SHELL_LEADER_LOST, &w->lost, now_ns);
    log_leadership_change(s, SHELL_LEADER_FOUND, &w->found, now_ns);
    log_leadership_change(s, SHELL_LEADERSHIP_WON, &w->taken, now_ns);
    log_leadership_change(s, SHELL_LEADERSHIP_ENDED, &w->ended, now_ns);
}
