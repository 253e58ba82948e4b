/* Opens the store with this daemon's options, before any thread runs. */
#include "base/assert.h"
#include "daemon/discovery.h"
#include "daemon/metrics/process_metrics.h"
#include "daemon/process/cgroup.h"
#include "daemon/process/directory_lock.h"
#include "daemon/root_key/root_key.h"
#include "engine/store/store_import.h"
#include "shell.h"

#include <signal.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

enum {
    ROOM_PAUSE_S = 5,
    /* Older configurations sized the cache per replica, which is too small. */
    CACHE_BYTES_MIN = 64 << 20,
};

static uint64_t random_bits(void *user) {
    uint64_t bits = 0;
    (void)user;
    ssize_t got = getrandom(&bits, sizeof bits, 0);
    TC_ASSERT(got == (ssize_t)sizeof bits);
    return bits;
}

static void trace_line(void *user, const char *text) {
    const struct shell *s = user;
    DAEMON_DEBUG(s->daemon->log, "trace: text=\"%s\"", text);
}

static void log_notice(void *user, const char *text) {
    const struct shell *s = user;
    bool replica = strncmp(text, "gid=", 4) == 0; /* the notice is about a damaged replica */
    daemon_log_text(s->daemon->log, DAEMON_LOG_ERROR,
                    replica ? "damage found" : "operator action needed", text);
}

static uint64_t machine_bytes(void) {
    long pages = sysconf(_SC_PHYS_PAGES);
    return pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : 0;
}

static struct store_options store_options_of(struct shell *s) {
    const struct storage_options *o = s->options;
    struct store_options to = store_options_default();
    uint64_t cache_bytes =
        o->cache_bytes ? o->cache_bytes : daemon_cgroup_cache_bytes("", machine_bytes());
    cache_bytes = cache_bytes > CACHE_BYTES_MIN ? cache_bytes : CACHE_BYTES_MIN;
    to.node = s->place.node;
    to.zone = s->daemon->common.zone;
    to.version = daemon_version();
    to.clock_id = s->clock_id;
    to.addr = s->place.addr;
    for (size_t i = 0; i < o->memds.count; i++) {
        const char *name = daemon_discovery_name(o->memds.items[i]);
        s->seeds[i] = name ? name : o->memds.items[i];
    }
    to.seeds = s->seeds;
    to.seed_count = o->memds.count;
    to.segment_bytes = o->wal_segment_bytes;
    to.wal_max_bytes = o->wal_max_bytes;
    to.wal_cache_bytes = o->wal_cache_bytes / s->share_count;
    to.cache_bytes = cache_bytes / s->share_count;
    to.vector_cache_bytes =
        (o->vector_cache_bytes ? o->vector_cache_bytes : cache_bytes) / s->share_count;
    to.runs_from_bytes = o->runs_from_bytes;
    to.readers = (uint32_t)o->disk_readers;
    to.checkpoint_bytes = o->checkpoint_bytes;
    to.checkpoint_ms = o->checkpoint_interval_ms;
    to.segment_age_ms = o->segment_age_ms;
    to.segment_offer_bytes = o->segment_bytes;
    to.shard_age_ms = o->shard_age_ms;
    to.bundle_age_ms = o->bundle_age_ms;
    to.allows_archive_gaps = o->allow_archive_gaps;
    to.archive_required = o->archiver.count > 0;
    to.lease_ms = o->lease_ms;
    to.dead_ms = o->replace_after_ms;
    to.learner_orphan_ms = o->learner_orphan_ms;
    to.read_units = o->partition_read_units;
    to.write_units = o->partition_write_units;
    to.outbox_rows_max = o->outbox_rows_max;
    to.index_wait_ms = o->index_wait_ms;
    to.expiry_delay_ms = o->expiry_delay_ms;
    to.deleted_replicas_max = o->deleted_replicas_max;
    to.collection_bytes_max = o->collection_bytes_max;
    to.disk = (struct disk_options){
        .no_replicas_permille = (uint32_t)o->disk_no_replicas_permille,
        .no_leaders_permille = (uint32_t)o->disk_no_leaders_permille,
        .no_writes_permille = (uint32_t)o->disk_no_writes_permille,
        .ample_bytes = o->disk_ample_bytes,
        .slow_write_ns = o->disk_slow_write_ms * SHELL_MS_NS,
        .slow_window_ns = o->disk_slow_window_ms * SHELL_MS_NS,
        .slow_drain_ns = o->disk_slow_drain_ms * SHELL_MS_NS,
    };
    to.suspect_dir = o->disk_failure_dir;
    to.files_max = shell_files_max() / s->share_count;
    return to;
}

/* If the disk is full, exiting would only cause a restart loop. Wait for free space instead.
 * Returns false if a stop signal arrives; those signals are already blocked in this process. */
static bool wait_for_disk_space(const struct shell *s) {
    sigset_t stop;
    struct timespec pause = {.tv_sec = ROOM_PAUSE_S};
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    sigaddset(&stop, SIGINT);
    DAEMON_ERROR(s->daemon->log,
                 "not enough disk space to open the store, retrying: data=%s pause_s=%d",
                 s->place.dir, ROOM_PAUSE_S);
    return sigtimedwait(&stop, NULL, &pause) < 0;
}

static void ignore_name(void *user, const char *name) {
    (void)user;
    (void)name;
}

/* Return true if a restore into the directory is unfinished. The store would lack some of the
 * groups that other nodes expect. */
static bool is_being_restored(struct shell *s) {
    char path[TC_FS_PATH_MAX];
    int len = snprintf(path, sizeof path, "%s/" STORE_IMPORT_DIRECTORY, s->place.dir);
    if (len >= (int)sizeof path || tc_fs_list(&s->fs.fs, path, ignore_name, NULL) != TC_OK)
        return false;
    DAEMON_ERROR(s->daemon->log,
                 "a restore into this directory is unfinished, run `tercet restore` again: data=%s",
                 s->place.dir);
    return true;
}

struct opening {
    struct shell *shell;
    struct tc_buf diag;
    tc_err err;
};

/* Only the key service is worth waiting for, so all other results are left in o->err. */
static tc_err try_to_open(void *user, struct tc_buf *ret_why) {
    struct opening *o = user;
    struct shell *s = o->shell;
    struct store_env env = {.fs = &s->fs.fs,
                            .clock = &s->clock.clock,
                            .random = random_bits,
                            .user = s,
                            .trace = {.line = trace_line, .user = s},
                            .notice = log_notice,
                            .starved_ns = shell_starved_ns,
                            .since_batch_written_ns = shell_since_batch_written_ns,
                            .root_key = s->root_key->root};
    struct store_options options = store_options_of(s);
    do {
        tc_buf_clear(&o->diag);
        o->err = store_open(&env, s->place.dir, &options, &o->diag, &s->store);
    } while (o->err == TC_EFULL && wait_for_disk_space(s));
    if (o->err != TC_EBUSY)
        return TC_OK;
    tc_buf_append_slice(ret_why, tc_buf_slice(&o->diag));
    return TC_EUNAVAILABLE;
}

tc_err shell_open_store(struct shell *s) {
    posix_fs_init(&s->fs);
    if (s->options->temporary_data) {
        temporary_fs_wrap(&s->temporary_fs, &s->fs.fs);
        DAEMON_WARN(s->daemon->log, "--temporary-data is set, so a crash of this machine destroys "
                                    "the data of this node");
    }
    posix_clock_init(&s->clock);
    tc_list_init(&s->pendings);
    tc_list_init(&s->unlogged);
    pthread_mutex_init(&s->stop_lock, NULL);
    pthread_cond_init(&s->stop_changed, NULL);
    const char *dir = s->place.dir;
    tc_err err;
    do
        err = daemon_directory_lock(s->daemon->log, dir);
    while (err == TC_EFULL && wait_for_disk_space(s));
    TC_TRY(err);
    if (is_being_restored(s))
        return TC_EBUSY;
    struct opening o = {.shell = s};
    err = daemon_root_key_wait(s->root_key, try_to_open, &o);
    const struct tc_slice why = tc_buf_slice(&o.diag);
    if (o.err == TC_EKEY)
        DAEMON_ERROR(
            s->daemon->log,
            "cannot open the store because a key is missing or wrong: data=%s why=\"%.*s\"", dir,
            TC_SLICE_ARGS(why));
    else if (err == TC_OK && o.err != TC_OK)
        DAEMON_ERROR(s->daemon->log, "cannot open the store: data=%s err=%s why=\"%.*s\"", dir,
                     tc_err_name(o.err), TC_SLICE_ARGS(why));
    tc_buf_deinit(&o.diag);
    return err == TC_OK ? o.err : err;
}
