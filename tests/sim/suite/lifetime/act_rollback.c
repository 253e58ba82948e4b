/* A node starts from an old copy of its disk, and only the archive can reveal that. The object
 * store then fails, which must not make the group forget (docs/internals/protocols/rollback.md). */
#include "base/minmax.h"
#include "base/probe.h"
#include "engine/system/system.h"
#include "sim/suite/lifetime/object_store.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ARCHIVE_LAG_MS = 4000,
    START_MS = 2000,  /* until a node that has started knows the archive's end */
    OUTAGE_MS = 4000, /* enough for a query, an election and a read */
    POLL_MS = 1000,
    STUCK_POLLS = 15,
    CHUNK_BYTES = 16384,
};

struct copy {
    struct tc_fs *from, *to;
    const char *dir;
};

static void require_ok(tc_err err) {
    TC_ASSERT(err == TC_OK);
}

/* Most of a log segment is zeros, which are not written. */
static void copy_file(const struct copy *c, const char *path) {
    static const uint8_t zeros[CHUNK_BYTES];
    static uint8_t chunk[CHUNK_BYTES];
    struct tc_file *in = NULL, *out = NULL;
    uint64_t size = 0;
    require_ok(tc_fs_open(c->from, path, TC_FS_READ_ONLY, &in));
    require_ok(tc_fs_open(c->to, path, TC_FS_CREATE, &out));
    require_ok(tc_file_size(in, &size));
    require_ok(tc_file_prewrite(out, size));
    for (uint64_t at = 0; at < size; at += CHUNK_BYTES) {
        const size_t len = min_u64(size - at, CHUNK_BYTES);
        require_ok(tc_file_read_at(in, at, chunk, len));
        if (memcmp(chunk, zeros, len) != 0)
            require_ok(tc_file_write_at(out, at, chunk, len));
    }
    require_ok(tc_file_sync(out));
    tc_file_close(in);
    tc_file_close(out);
}

static void ignore_name(void *user, const char *name) {
    (void)user, (void)name;
}

static void copy_directory(struct copy *c);

static void copy_entry(void *user, const char *name) {
    const struct copy *c = user;
    char path[TC_FS_PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", c->dir, name);
    if (tc_fs_list(c->from, path, ignore_name, NULL) == TC_OK)
        copy_directory(&(struct copy){c->from, c->to, path});
    else
        copy_file(c, path);
}

static void copy_directory(struct copy *c) {
    require_ok(tc_fs_mkdir(c->to, c->dir));
    require_ok(tc_fs_list(c->from, c->dir, copy_entry, c));
    require_ok(tc_fs_sync_dir(c->to, c->dir));
}

static void copy_disk(struct sim_fs *from, struct sim_fs *to) {
    sim_fs_wipe(to);
    copy_directory(&(struct copy){sim_fs_fs(from), sim_fs_fs(to), "d"});
    (void)sim_fs_take_busy_ns(from);
    (void)sim_fs_take_busy_ns(to);
}

static bool has_replica(struct sim_fs *disk, uint64_t group_id) {
    char path[TC_FS_PATH_MAX];
    struct tc_file *file = NULL;
    snprintf(path, sizeof path, "d/replica-%016" PRIx64 ".tree", group_id);
    if (tc_fs_open(sim_fs_fs(disk), path, TC_FS_READ_ONLY, &file) != TC_OK)
        return false;
    tc_file_close(file);
    return true;
}

static void check_groups_are_new(struct tc_slice groups, struct sim_fs *copy) {
    for (struct tc_slice group; (group = suite_json_next(&groups)).len > 0;) {
        const uint64_t group_id = suite_json_u64(group, "gid");
        if (has_replica(copy, group_id))
            suite_fail(life.suite, "group %" PRIu64 " lost replicas that the rollback had left",
                       group_id);
    }
}

/* A group that was created after the copy, while the third node was down, has one replica left. The
 * runbook recovers it without --lost. */
static void recover_new_groups(struct sim_fs *copy) {
    struct tc_buf out = {0};
    char plan[20];
    (void)life_tool(&out, "recover --json %s", life_tool_cluster());
    if (tc_slice_eq(suite_json_get(tc_buf_slice(&out), "possible"), TC_SLICE_LIT("true"))) {
        TC_PROBE("lifetime: a group that is newer than a rolled-back disk is recovered");
        check_groups_are_new(suite_json_get(tc_buf_slice(&out), "groups"), copy);
        snprintf(plan, sizeof plan, "%.*s",
                 TC_SLICE_ARGS(suite_json_get(tc_buf_slice(&out), "plan")));
        (void)life_tool(&out, "recover --apply=%s %s", plan, life_tool_cluster());
    }
    tc_buf_deinit(&out);
}

static void await_healing(struct sim_fs *copy) {
    const uint64_t since_ns = life.suite->now_ns;
    for (unsigned polls = 1;
         !life_is_healed() && life_poll(since_ns, "groups do not heal after a rollback"); polls++) {
        life_sleep_ms(POLL_MS);
        if (polls % STUCK_POLLS == 0)
            recover_new_groups(copy);
    }
}

void life_act_roll_back_disk(void) {
    const size_t first = life_below(3);
    struct suite_proc *witness = life_storage_node(first), *reverted = life_storage_node(first + 1),
                      *behind = life_storage_node(first + 2);
    struct life_table *t = life_any_table();
    life_heal();
    life_await_healing();
    if (life.disturbed) /* failed offers are retried after a pause */
        life_sleep_ms(ARCHIVE_LAG_MS);
    if (!life_ok())
        return;
    struct sim_fs *copy = sim_fs_new(0);
    life_stop(behind);
    life_stop(reverted);
    copy_disk(reverted->fs, copy);
    TC_ASSERT(has_replica(copy, SYSTEM_GID));
    life_start(reverted);
    life_write_many(t, LIFE_KEYS);
    life_sleep_ms(ARCHIVE_LAG_MS);

    life_stop_for(witness, START_MS + OUTAGE_MS);
    life_stop(reverted);
    copy_disk(copy, reverted->fs);
    life_start(reverted);
    life_start(behind);
    life_sleep_ms(START_MS);
    life_s3_fail_for(OUTAGE_MS);
    TC_PROBE("lifetime: the object store fails while a disk is rolled back");
    life_check_table(t); /* it waits until the witness is back */
    life_heal();
    await_healing(copy);
    sim_fs_free(copy);
}
