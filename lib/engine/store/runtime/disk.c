#include "engine/store/runtime/disk.h"

#include "base/encode.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/store/runtime/file.h"
#include "engine/store/runtime/runtime.h"
#include "env/fs.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    DISK_EVERY_MS = 1000,
    STARVED_EVERY_MS = 20,
};

#define MARK_BESIDE "suspect"

/* ---- marker files */

static void mark_name(const struct store *s, char *to, size_t cap) {
    char hex[2 * STORE_UUID_BYTES + 1] = "";
    tc_hex_encode(tc_slice(s->uuid, STORE_UUID_BYTES), hex);
    (void)snprintf(to, cap, "suspect-%s", hex);
}

static void load_mark(struct store *s, const char *dir, const char *name) {
    struct tc_buf record = {0};
    tc_err err = store__file_load(s->env.fs, dir, name, &record);
    if (err == TC_OK)
        err = disk_record_decode(&s->runtime.disk, tc_buf_slice(&record));
    if (err == TC_ECORRUPT)
        disk_error(&s->runtime.disk, store__wall_ns(s));
    tc_buf_deinit(&record);
}

void store__disk_open(struct store *s) {
    char name[64];
    mark_name(s, name, sizeof name);
    disk_init(&s->runtime.disk, &s->options.disk);
    load_mark(s, s->dir, MARK_BESIDE);
    if (s->options.suspect_dir[0])
        load_mark(s, s->options.suspect_dir, name);
    size_t errors = disk_errors(&s->runtime.disk, store__wall_ns(s));
    if (errors == 0)
        return;
    TC_PROBE("store: opened on a suspect disk");
    char text[128];
    (void)snprintf(text, sizeof text,
                   "the disk failed %zu times in the last 24 hours; verifying the entire log",
                   errors);
    store__notify(s, text);
}

void store__disk_failed(struct store *s, const char *what) {
    char name[64], text[192];
    uint8_t record[DISK_RECORD_BYTES_MAX];
    if (s->runtime.disk_failed)
        return;
    s->runtime.disk_failed = true;
    disk_error(&s->runtime.disk, store__wall_ns(s));
    struct tc_slice content = tc_slice(record, disk_record_encode(&s->runtime.disk, record));
    mark_name(s, name, sizeof name);
    tc_err off = TC_ENOTFOUND;
    if (s->options.suspect_dir[0])
        off = store__file_save(s->env.fs, s->options.suspect_dir, name, content);
    tc_err beside = store__file_save(s->env.fs, s->dir, MARK_BESIDE, content);
    (void)snprintf(text, sizeof text,
                   "the disk failed: what=\"%s\" mark_elsewhere=%s mark_beside=%s", what,
                   tc_err_name(off), tc_err_name(beside));
    store__notify(s, text);
}

/* ---- latency */

/* The CPU wait time is sampled at most every STARVED_EVERY_MS, so that short writes do not pay
 * for it. */
void store__disk_write_began(struct store *s) {
    uint64_t now_ns = store__now_ns(s);
    disk_write_began(&s->runtime.disk, now_ns);
    if (s->env.starved_ns == NULL ||
        now_ns < s->runtime.starved_at_ns + (uint64_t)STARVED_EVERY_MS * STORE_MS_NS)
        return;
    s->runtime.starved_at_ns = now_ns;
    s->runtime.starved_ns = s->env.starved_ns(s->env.user);
}

/* The part of the current write's time that is not the disk's fault: its threads waited for a CPU,
 * or its completion waited behind requests. */
static uint64_t starved_ns(const struct store *s, uint64_t now_ns) {
    const struct store_env *env = &s->env;
    if (disk_outstanding_ns(&s->runtime.disk, now_ns) < s->runtime.disk.options.slow_write_ns)
        return 0;
    return (env->starved_ns ? env->starved_ns(env->user) - s->runtime.starved_ns : 0) +
           (env->since_batch_written_ns ? env->since_batch_written_ns(env->user) : 0);
}

void store__disk_write_ended(struct store *s) {
    uint64_t now_ns = store__now_ns(s);
    disk_write_ended(&s->runtime.disk, now_ns, starved_ns(s, now_ns));
}

/* ---- decisions */

static void check_free_space(struct store *s) {
    struct tc_fs_space space = {0};
    enum disk_fill before = s->runtime.disk.fill;
    if (tc_fs_space(s->env.fs, s->dir, &space) != TC_OK)
        return;
    if (TC_MUTANT("disk-stays-full") && before == DISK_NO_WRITES)
        return; /* mutant: a full disk never recovers */
    disk_space(&s->runtime.disk, space.total_bytes, space.free_bytes);
    if (s->runtime.disk.fill == before)
        return;
    char text[128];
    (void)snprintf(text, sizeof text, "the disk is %" PRIu64 ".%" PRIu64 " %% full: now \"%s\"",
                   s->runtime.disk.used_permille / 10, s->runtime.disk.used_permille % 10,
                   disk_fill_name(s->runtime.disk.fill));
    store__notify(s, text);
}

bool store__disk_hangs(const struct store *s, uint64_t now_ns) {
    uint64_t out_ns = disk_outstanding_ns(&s->runtime.disk, now_ns);
    uint64_t limit_ns = s->options.lease_ms * STORE_MS_NS;
    return out_ns > limit_ns && out_ns > limit_ns + starved_ns(s, now_ns);
}

bool store__disk_tick(struct store *s, uint64_t now_ns) {
    if (now_ns < s->runtime.disk_tick_ns)
        return false;
    s->runtime.disk_tick_ns = now_ns + (uint64_t)DISK_EVERY_MS * STORE_MS_NS;
    bool slow = s->runtime.disk.slow;
    check_free_space(s);
    disk_tick(&s->runtime.disk, now_ns, starved_ns(s, now_ns));
    if (slow != s->runtime.disk.slow)
        store__notify(s, slow ? "the disk is no longer slow"
                              : "the disk is slow: transferring leaderships to other nodes");
    return !disk_may_lead(&s->runtime.disk, now_ns, store__wall_ns(s)) ||
           store__disk_hangs(s, now_ns);
}

tc_err store__disk_admit_replica(struct store *s) {
    bool takes = disk_takes_replicas(&s->runtime.disk, store__now_ns(s), store__wall_ns(s));
    return takes || TC_MUTANT("bad-disk-accepts-replicas") ? TC_OK : TC_EFULL;
}

tc_err store__disk_admit_write(struct store *s, bool deletes) {
    if (deletes || disk_takes_writes(&s->runtime.disk) || TC_MUTANT("full-disk-accepts-writes"))
        return TC_OK;
    TC_PROBE("store: a full disk refuses a write");
    s->counters.refused_disk++;
    return TC_EFULL;
}

struct store_disk store_disk(const struct store *s) {
    uint64_t now_ns = store__now_ns(s), wall_ns = store__wall_ns(s);
    return (struct store_disk){
        .fill = s->runtime.disk.fill,
        .used_permille = s->runtime.disk.used_permille,
        .slow = s->runtime.disk.slow,
        .outstanding_ns = disk_outstanding_ns(&s->runtime.disk, now_ns),
        .errors = disk_errors(&s->runtime.disk, wall_ns),
        .drain = disk_drain(&s->runtime.disk, now_ns, wall_ns),
    };
}
