/* Elections and groups without a leader as log lines: thousands may change in one moment, so that a
 * line has a count and some examples, and the next one of its kind waits. */
#include "shell.h"

enum {
    NEWS_MS = 10000,
};

static void log_news(struct shell *s, enum shell_news kind, struct store_change *c,
                     uint64_t now_ns) {
    struct daemon_log *log = s->daemon->log;
    const struct store_watch *w = &s->watch;
    if (c->count == 0 ||
        (s->reported_ns[kind] && now_ns < s->reported_ns[kind] + NEWS_MS * SHELL_MS_NS))
        return;
    s->reported_ns[kind] = now_ns;
    int len = (int)c->examples.len;
    const char *groups = (const char *)c->examples.data;
    switch (kind) {
    case SHELL_NEWS_LOST:
        DAEMON_ERROR(log,
                     "groups have no leader: groups=%zu all=%zu "
                     "examples=\"%.*s\" hint=\"a group needs two of its three replicas: `tercet "
                     "nodes` shows who is silent, docs/runbooks/lost-quorum.md what to do\"",
                     c->count, w->leaderless, len, groups);
        break;
    case SHELL_NEWS_FOUND:
        DAEMON_INFO(log, "groups have a leader again: groups=%zu without_one=%zu examples=\"%.*s\"",
                    c->count, w->leaderless, len, groups);
        break;
    case SHELL_NEWS_TAKEN:
        DAEMON_INFO(log, "elected, this node leads more groups: groups=%zu examples=\"%.*s\"",
                    c->count, len, groups);
        break;
    case SHELL_NEWS_ENDED:
        DAEMON_INFO(log, "this node leads groups no more: groups=%zu examples=\"%.*s\"", c->count,
                    len, groups);
        break;
    case SHELL_NEWS:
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
                     "the archive has log entries that groups lack, so a storage node may run on "
                     "an old copy of its data directory: replicas=%zu hint=\"start the storage "
                     "nodes that are down; see docs/runbooks/rolled-back.md\"",
                     w->behind_archive);
    daemon_metric_set(s->metrics->replicas_rolled_back, (int64_t)w->rolled_back);
    daemon_metric_set(s->metrics->replicas_diverged, (int64_t)w->diverged);
    daemon_metric_set(s->metrics->replicas_behind_archive, (int64_t)w->behind_archive);
    daemon_metric_set(s->metrics->replicas_leaderless, (int64_t)w->leaderless);
    daemon_metric_set(s->metrics->leaderless_seconds, (int64_t)(w->leaderless_ms * 1000000));
    log_news(s, SHELL_NEWS_LOST, &w->lost, now_ns);
    log_news(s, SHELL_NEWS_FOUND, &w->found, now_ns);
    log_news(s, SHELL_NEWS_TAKEN, &w->taken, now_ns);
    log_news(s, SHELL_NEWS_ENDED, &w->ended, now_ns);
}
