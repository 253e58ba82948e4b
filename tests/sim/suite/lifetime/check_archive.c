/* The archive holds nothing that no restore point needs. The checks read the object store as an
 * operator could, and take the restore points from the model. */
#include "base/assert.h"
#include "base/minmax.h"
#include "base/probe.h"
#include "engine/archive/manifest.h"
#include "engine/system/system.h"
#include "objstore/encrypted/manage.h"
#include "objstore/url.h"
#include "proto/stream.pb-c.h"
#include "restore/plan/pins.h"
#include "sim/suite/admin/task.h"
#include "sim/suite/lifetime/act_encryption.h"
#include "sim/suite/lifetime/world.h"
#include "telemetry/availability/tally/tally.h"

#include <inttypes.h>
#include <string.h>

/* Any table may keep this much log, for example for the transactions of another table. */
#define RECENT_MS ((LIFE_RETENTION_DAYS + 6) * LIFE_DAY_MS)
/* A shard stays open for one daily round, and expires in the next. Either may be a round late. */
#define STREAM_MS (5 * LIFE_DAY_MS)

enum {
    NOTED_GROUPS_MAX = 4096,
    SEGMENT_BYTES_MIN = 64 * 1024, /* a smaller segment counts as this much log */
};

struct walk {
    struct objstore *store;
    void (*check)(struct walk *w, const char *key);
    struct tc_buf keys; /* of one page, each ended by a zero */
    uint64_t group_id;  /* of the last key */
    bool is_done;
};

static void add_key(void *user, const char *key, uint64_t size_bytes) {
    (void)size_bytes;
    tc_buf_append(&((struct walk *)user)->keys, key, strlen(key) + 1);
}

static void *walk_objects(void *user) {
    struct walk *w = user;
    struct sim_clock clock;
    char after[OBJSTORE_KEY_BYTES_MAX + 1] = "";
    sim_clock_init(&clock, 0, suite_true_ns(life.suite));
    const struct objstore_url_env env = {
        .fs = sim_fs_fs(suite_here()->archive_fs), .clock = &clock.clock, .shared = true};
    tc_err err = objstore_url_open("dir:archive", &env, &w->store);
    TC_ASSERT(err == TC_OK);
    struct crypto_root *root = life_root_new();
    struct objstore_keys *keys = objstore_keys_new(root, crypto_random_system(), &clock.clock);
    w->store = objstore_encrypted_new(w->store, keys);
    err = objstore_encryption_check(w->store);
    for (bool more = true; err == TC_OK && more && life_ok();) {
        tc_buf_clear(&w->keys);
        err = objstore_list(w->store, "", after[0] ? after : NULL, add_key, w, &more);
        for (size_t at = 0; at < w->keys.len; at += strlen(after) + 1) {
            snprintf(after, sizeof after, "%s", (const char *)w->keys.data + at);
            w->check(w, after);
        }
    }
    TC_ASSERT(err == TC_OK);
    objstore_free(w->store);
    objstore_keys_free(keys);
    crypto_root_free(root);
    tc_buf_deinit(&w->keys);
    w->is_done = true;
    return NULL;
}

/* The walk takes no time, but needs a fiber because key rings have locks. */
static void walk_archive(void (*check)(struct walk *w, const char *key)) {
    struct suite_proc *host = suite_proc_find(life.suite, "router-a");
    struct walk w = {.check = check};
    if (!life_ok())
        return;
    life_start(host);
    (void)suite_fiber_new(host, "walk", walk_objects, &w);
    life_sleep_ms(1);
    TC_ASSERT(w.is_done || !life_ok());
}

/* 0: the object belongs to no group. */
static uint64_t group_of(const char *key) {
    uint64_t group_id = 0;
    return sscanf(key, "groups/%16" SCNx64, &group_id) == 1 ? group_id : 0;
}

/* Load the manifest for the first key of each group. False also if the group's first segment is
 * being stored, or its last object deleted. */
static bool enter_group(struct walk *w, const char *key, struct archive_manifest *ret_manifest) {
    if (!life_ok() || group_of(key) == 0 || group_of(key) == w->group_id)
        return false;
    w->group_id = group_of(key);
    return archive_manifest_load(w->store, w->group_id, ret_manifest) == TC_OK;
}

/* ---- old log */

/* The newest snapshot of each group before the scrubber's last round. A snapshot replaces log only
 * when a later scrub run has read it back, so those of the last round do not count yet. */
static struct {
    uint64_t group_id;
    uint64_t index;
} noted[NOTED_GROUPS_MAX];
static size_t noted_count;
/* Likewise, the run that deletes the plan of a discarded history still keeps what it pinned. */
static bool has_noted_history;

static bool is_history_plan(const char *key) {
    return strstr(key, "backups/" PINS_UNDO_NAME) == key;
}

static void note_snapshot(struct walk *w, const char *key) {
    struct archive_manifest m = {0};
    has_noted_history |= is_history_plan(key);
    if (!enter_group(w, key, &m))
        return;
    TC_ASSERT(noted_count < NOTED_GROUPS_MAX);
    noted[noted_count].group_id = w->group_id;
    noted[noted_count++].index = m.snapshot_count ? m.snapshots[m.snapshot_count - 1].index : 0;
    archive_manifest_deinit(&m);
}

void life_note_snapshots(void) {
    noted_count = 0;
    has_noted_history = false;
    walk_archive(note_snapshot);
}

static uint64_t noted_snapshot(uint64_t group_id) {
    for (size_t i = 0; i < noted_count; i++)
        if (noted[i].group_id == group_id)
            return noted[i].index;
    return 0;
}

/* A manifest has only the time of a snapshot's last write, which may be weeks earlier. */
struct stored_snapshot {
    uint32_t region;
    uint64_t group_id;
    uint64_t index;
    uint64_t at_ms;
};
static struct tc_buf stored_snapshots;

void life_note_stored_snapshot(uint32_t region, const char *log_line) {
    struct stored_snapshot s = {.region = region, .at_ms = life_now_ms()};
    if (sscanf(log_line, "snapshot archived: gid=%" SCNu64 " index=%" SCNu64, &s.group_id,
               &s.index) == 2)
        tc_buf_append(&stored_snapshots, &s, sizeof s);
}

static uint64_t time_of_storing(uint64_t group_id, const struct archive_snapshot_ref *snapshot) {
    const struct stored_snapshot *all = (const void *)stored_snapshots.data;
    for (size_t i = stored_snapshots.len / sizeof *all; i-- > 0;)
        if (all[i].region == life.suite->region && all[i].group_id == group_id &&
            all[i].index == snapshot->index)
            return max_u64(all[i].at_ms, snapshot->wall_ms);
    return snapshot->wall_ms;
}

static bool has_backup_in(struct life_span span) {
    for (size_t i = 0; i < life.backup_count; i++)
        if (life.backups[i].span.until_ms + LIFE_DAY_MS >= span.from_ms &&
            life.backups[i].span.from_ms <= span.until_ms + LIFE_DAY_MS)
            return true;
    return false;
}

/* Return the first snapshot that contains segment i, or NULL if none counts yet. `ret` is the time
 * in which a backup could have come to need the segment: from the write before it until that
 * snapshot was stored. A backup keeps the restore plan that it got at first. */
static const struct archive_snapshot_ref *find_replacement(const struct archive_manifest *m,
                                                           size_t i, struct life_span *ret) {
    const struct archive_segment_ref *s = &m->segments[i];
    *ret = (struct life_span){0};
    for (size_t k = 0; k < i; k++)
        if (m->segments[k].last_ms > ret->from_ms)
            ret->from_ms = m->segments[k].last_ms;
    for (size_t k = 0; k < m->snapshot_count; k++) {
        const struct archive_snapshot_ref *snapshot = &m->snapshots[k];
        if (snapshot->index >= s->last) {
            ret->until_ms = time_of_storing(m->group_id, snapshot);
            return snapshot->index <= noted_snapshot(m->group_id) ? snapshot : NULL;
        }
        if (snapshot->index < s->first && snapshot->wall_ms > ret->from_ms)
            ret->from_ms = snapshot->wall_ms;
    }
    return NULL;
}

static void trace_manifest(const struct archive_manifest *m) {
    for (const struct archive_segment_ref *s = m->segments; s < m->segments + m->segment_count; s++)
        suite_trace(life.suite,
                    "entries %" PRIu64 " to %" PRIu64 ", written %" PRIu64 " to %" PRIu64, s->first,
                    s->last, s->first_ms, s->last_ms);
    for (size_t i = 0; i < m->snapshot_count; i++)
        suite_trace(life.suite, "snapshot %" PRIu64 ", written %" PRIu64, m->snapshots[i].index,
                    m->snapshots[i].wall_ms);
}

/* Without snapshots, no log would ever be old enough for check_old_log. */
static void check_snapshot_is_recent(const struct archive_manifest *m) {
    const struct archive_snapshot_ref newest =
        m->snapshot_count ? m->snapshots[m->snapshot_count - 1] : (struct archive_snapshot_ref){0};
    uint64_t log_bytes = 0;
    for (const struct archive_segment_ref *s = m->segments; s < m->segments + m->segment_count; s++)
        if (s->last > newest.index && s->last_ms != 0 &&
            s->last_ms + 3 * LIFE_DAY_MS < life_now_ms())
            log_bytes += max_u64(s->bytes, SEGMENT_BYTES_MIN);
    if (log_bytes >= max_u64(suite_snapshot_bytes(life.suite), newest.bytes))
        suite_fail(life.suite,
                   "a snapshot of group %" PRIu64 " has been due for days; last warning: %s",
                   m->group_id, life.warning);
}

static void check_old_log(struct walk *w, const char *key) {
    struct archive_manifest m = {0};
    struct life_span span;
    if (!enter_group(w, key, &m))
        return;
    /* A group that has ended is deleted as a whole, and the newest segment always stays. The
     * archiver may have added another one since the scrubber's last run. */
    bool trimmed = life_group_table(w->group_id) != NULL;
    if (trimmed)
        check_snapshot_is_recent(&m);
    /* A kept history pins all logs. check_leftover verifies that it expires. */
    for (size_t i = 0; trimmed && !has_noted_history && i + 2 < m.segment_count; i++) {
        const struct archive_snapshot_ref *snapshot = find_replacement(&m, i, &span);
        if (m.segments[i].last_ms != 0 && snapshot != NULL &&
            snapshot->wall_ms + RECENT_MS < life_now_ms() && !has_backup_in(span))
            suite_fail(life.suite,
                       "the archive keeps entries %" PRIu64 " to %" PRIu64 " of group %" PRIu64
                       ", which a snapshot replaced %" PRIu64 " days ago and no backup needs",
                       m.segments[i].first, m.segments[i].last, w->group_id,
                       (life_now_ms() - snapshot->wall_ms) / LIFE_DAY_MS);
    }
    if (!life_ok())
        trace_manifest(&m);
    archive_manifest_deinit(&m);
}

/* ---- log that streams retain */

static void inspect_stream(struct suite_task *e, const struct system_record *record) {
    Tercet__Pb__StreamRecord *r =
        tercet__pb__stream_record__unpack(NULL, record->data.len, record->data.data);
    TC_ASSERT(r != NULL);
    if (r->keep_from_ms != 0 && r->keep_from_ms + STREAM_MS < life_now_ms())
        snprintf(e->text, sizeof e->text, "a stream of %s retains %" PRIu64 " days of log",
                 r->table, (life_now_ms() - r->keep_from_ms) / LIFE_DAY_MS);
    tercet__pb__stream_record__free_unpacked(r, NULL);
}

static void inspect_streams(struct suite_task *e, struct catalog *c) {
    struct tc_arena arena = {0};
    struct catalog_records streams = {0}, journal = {0};
    if (catalog_read(c, SYSTEM_KIND_STREAM, &arena, &streams) != TC_OK ||
        catalog_read(c, SYSTEM_KIND_SHARD, &arena, &journal) != TC_OK)
        snprintf(e->text, sizeof e->text, "the catalog cannot be read");
    for (size_t i = 0; i < streams.count; i++)
        inspect_stream(e, &streams.at[i]);
    if (life.table_count == 0 && streams.count + journal.count > 0)
        snprintf(
            e->text, sizeof e->text,
            "the catalog keeps %zu streams and %zu journal records, weeks after the last table",
            streams.count, journal.count);
    tc_arena_deinit(&arena);
}

/* Streams must retain much less than RECENT_MS, so check_old_log makes no exception for them. */
static void check_stream_retention(void) {
    struct suite *s = life.suite;
    uint64_t since_ns = s->now_ns;
    struct suite_task *e = suite_task_new(s, suite_proc_find(s, "router-a"), inspect_streams);
    while (!e->done)
        if (!life_poll(since_ns, "reading the catalog timed out"))
            return;
    if (e->text[0])
        suite_fail(s, "%s", e->text);
    suite_task_free(e);
}

void life_check_archive_is_trimmed(void) {
    if (life.suite->swarm.streams)
        check_stream_retention();
    life_groups_refresh();
    walk_archive(check_old_log);
}

/* ---- nothing but the cluster's own objects */

static bool is_internal(uint64_t group_id) {
    const char *table = life_group_table(group_id);
    return group_id == SYSTEM_GID || (table && strstr(table, SYSTEM_TABLE_PREFIX) == table);
}

/* Reports are deleted only after their day's totals were written, and totals stay readable. */
static void check_availability(struct walk *w, const char *key) {
    uint32_t day = 0;
    if (sscanf(key, "availability/days/%" SCNu32, &day) != 1)
        return;
    struct tc_buf bytes = {0};
    Tercet__Pb__AvailabilityDay *totals = objstore_get(w->store, key, &bytes) == TC_OK
                                              ? availability_unpack(tc_buf_slice(&bytes), day)
                                              : NULL;
    if (totals == NULL || totals->n_rows == 0 || totals->damaged_reports > 0)
        suite_fail(life.suite, "%s is damaged or empty", key);
    TC_PROBE("lifetime: the archive has a day's availability");
    if (totals)
        tercet__pb__availability_day__free_unpacked(totals, NULL);
    tc_buf_deinit(&bytes);
}

static void check_leftover(struct walk *w, const char *key) {
    check_availability(w, key);
    if ((group_of(key) != 0 && !is_internal(group_of(key))) || strstr(key, "backups/") == key ||
        strstr(key, "unused/") == key)
        suite_fail(life.suite, "the archive keeps %s, weeks after the last table and backup", key);
}

void life_check_archive_is_empty(void) {
    life_check_archive_is_trimmed();
    walk_archive(check_leftover);
}
