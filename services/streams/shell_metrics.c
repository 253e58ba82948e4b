/* Readiness, the status page and the metrics that are computed when they are read. */
#include "shell.h"

#include "base/minmax.h"
#include "env/posix/millis.h"

#include <inttypes.h>

void shell_note_age(struct shell *s, uint64_t age_ms) {
    const uint64_t minute = posix_mono_ms() / 60000;
    if (minute != s->age_minute) {
        s->age_ms[1] = minute == s->age_minute + 1 ? s->age_ms[0] : 0;
        s->age_ms[0] = 0;
        s->age_minute = minute;
    }
    s->age_ms[0] = max_u64(s->age_ms[0], age_ms);
}

static int64_t read_age_ns(void *shell) {
    struct shell *s = shell;
    pthread_mutex_lock(&s->lock);
    shell_note_age(s, 0);
    const uint64_t age_ms = max_u64(s->age_ms[0], s->age_ms[1]);
    pthread_mutex_unlock(&s->lock);
    return (int64_t)(age_ms * 1000000);
}

static struct stream_stats read_stats(struct shell *s) {
    pthread_mutex_lock(&s->lock);
    const struct stream_stats stats = stream_service_stats(s->service, posix_mono_ms());
    pthread_mutex_unlock(&s->lock);
    return stats;
}

#define DEFINE_READER(field)                                                                       \
    static int64_t read_##field(void *shell) {                                                     \
        return (int64_t)read_stats(shell).field;                                                   \
    }
DEFINE_READER(streams)
DEFINE_READER(open_shards)
DEFINE_READER(stalled_streams)
DEFINE_READER(cache_bytes)
DEFINE_READER(cached_pages)
DEFINE_READER(replica_pages)
DEFINE_READER(archive_pages)

void shell_watch_metrics(struct shell *s) {
    const struct streams_metrics *m = &s->metrics;
    struct daemon_metric *pages = m->pages_total;
    daemon_metric_set_read(m->iterator_age_seconds, read_age_ns, s);
    daemon_metric_set_read(m->streams, read_streams, s);
    daemon_metric_set_read(m->open_shards, read_open_shards, s);
    daemon_metric_set_read(m->stalled_streams, read_stalled_streams, s);
    daemon_metric_set_read(m->cache_bytes, read_cache_bytes, s);
    daemon_metric_set_read(daemon_metric_with(pages, "cache", ""), read_cached_pages, s);
    daemon_metric_set_read(daemon_metric_with(pages, "replica", ""), read_replica_pages, s);
    daemon_metric_set_read(daemon_metric_with(pages, "archive", ""), read_archive_pages, s);
}

bool shell_ready(struct shell *s, struct tc_buf *ret_why) {
    pthread_mutex_lock(&s->lock);
    const bool ready = s->not_ready[0] == '\0';
    tc_buf_append_str(ret_why, s->not_ready);
    pthread_mutex_unlock(&s->lock);
    return ready;
}

void shell_status(struct shell *s, struct tc_buf *ret_json) {
    const struct stream_stats stats = read_stats(s);
    tc_buf_printf(ret_json,
                  "{\"streams\":%" PRIu64 ",\"open_shards\":%" PRIu64
                  ",\"stalled_streams\":%" PRIu64 "}",
                  stats.streams, stats.open_shards, stats.stalled_streams);
}
