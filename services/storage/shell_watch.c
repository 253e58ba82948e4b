/* Reports elections, healing and groups without a leader to the log and the history of events.
 * Thousands of groups can change at once, so each line has a count and some examples, and each kind
 * of line is rate-limited. */
#include "shell.h"

#include "engine/store/store_events.h"
#include "event_file.h"

#include <inttypes.h>

enum {
    LOG_INTERVAL_MS = 10000,
};

/* The examples have the form "104 music, 105 songs", and an event must not name tables. */
static void record_groups(struct shell *s, enum event_kind kind, const char *what,
                          const struct store_change *c) {
    struct tc_buf ids = {0};
    bool is_name = false;
    for (size_t i = 0; i < c->examples.len; i++) {
        const uint8_t byte = c->examples.data[i];
        is_name =
            byte != ',' && (is_name || (byte == ' ' && i > 0 && c->examples.data[i - 1] != ','));
        if (!is_name)
            tc_buf_append_u8(&ids, byte);
    }
    if (c->count > STORE_CHANGE_EXAMPLES)
        tc_buf_printf(&ids, " and %zu more", c->count - STORE_CHANGE_EXAMPLES);
    events_record(s->event_file->events, kind, s->place.node, "%s group%s %.*s.", what,
                  c->count == 1 ? "" : "s", TC_SLICE_ARGS(tc_buf_slice(&ids)));
    tc_buf_deinit(&ids);
}

static void record_healing(struct shell *s, uint64_t now_ns) {
    const struct store_counters *c = store_counters(s->store);
    const uint64_t begun = c->log_replicas_added - s->healing.begun;
    const uint64_t completed = c->heals_done - s->healing.completed;
    if (begun + completed == 0 || now_ns < s->healing.next_ns)
        return;
    events_record(s->event_file->events, EVENT_HEALING, s->place.node,
                  "The groups that it leads are replacing or moving replicas: %" PRIu64
                  " begun, %" PRIu64 " completed.",
                  begun, completed);
    s->healing.begun += begun;
    s->healing.completed += completed;
    s->healing.next_ns = now_ns + LOG_INTERVAL_MS * SHELL_MS_NS;
}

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
        record_groups(s, EVENT_QUORUM, "There is no leader for", c);
        DAEMON_ERROR(log,
                     "groups have no leader: groups=%zu all=%zu examples=\"%.*s\" hint=\"a group "
                     "needs two of its three replicas: `tercet nodes` shows which nodes are "
                     "unreachable, and docs/runbooks/lost-quorum.md explains what to do\"",
                     c->count, w->leaderless, len, groups);
        break;
    case SHELL_LEADER_FOUND:
        record_groups(s, EVENT_QUORUM, "There is a leader again for", c);
        DAEMON_INFO(log, "groups have a leader again: groups=%zu without_one=%zu examples=\"%.*s\"",
                    c->count, w->leaderless, len, groups);
        break;
    case SHELL_LEADERSHIP_WON:
        record_groups(s, EVENT_ELECTION, "The node became the leader of", c);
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
    record_healing(s, now_ns);
    if (store_may_save_events(s->store))
        s->event_file->is_allowed = true;
}
