/* The steps of `tercet encryption`, which itself needs admin endpoints that the simulator lacks.
 * Each step runs as a task of router-a, and is repeated if it fails or the router is killed. */
#include "sim/suite/lifetime/act_encryption.h"

#include "base/probe.h"
#include "daemon/archive/archive.h"
#include "iam/admin/admin.h"
#include "objstore/encrypted/manage.h"
#include "sim/kit/search.h"
#include "sim/suite/admin/task.h"
#include "sim/suite/lifetime/world.h"

#define PLANTED "\5stamp" /* the encoded name of an attribute that every item has */

enum {
    CHANGE_ONE_IN = 14, /* actions */
    CRASH_WITHIN_MS = 1200,
    DOWN_MAX_MS = 2000,
};

static enum {
    NEVER,
    PLAIN,
    MIGRATING,
    ENCRYPTED,
} phase;
static struct tc_prng prng;
static uint32_t root_number;
static bool has_rotated;

/* ---- steps */

struct step {
    tc_err (*run)(struct step *s);
    struct suite_task *task;
    struct catalog *catalog;
    struct crypto_root *root;
    struct objstore *archive;
    struct tc_buf why;
};

static void run_task(struct suite_task *task, struct catalog *catalog) {
    struct step *s = task->user;
    struct daemon_archive access;
    *s = (struct step){.run = s->run, .task = task, .catalog = catalog, .root = life_root_new()};
    daemon_archive_init(&access, "dir:archive", s->root);
    task->err = daemon_archive_open(&access, &s->archive);
    if (task->err == TC_OK)
        task->err = s->run(s);
    snprintf(task->text, sizeof task->text, "%s %.*s", tc_err_name(task->err),
             TC_SLICE_ARGS(tc_buf_slice(&s->why)));
    objstore_free(s->archive);
    daemon_archive_deinit(&access);
    crypto_root_free(s->root);
    tc_buf_deinit(&s->why);
}

static bool try_step(struct step *s, char ret_why[SUITE_FAILURE_BYTES]) {
    struct suite_proc *host = suite_proc_find(life.suite, "router-a");
    life_start(host);
    const uint64_t incarnation = host->incarnation, until_ns = life.suite->now_ns + LIFE_TIMEOUT_NS;
    struct suite_task *task = suite_task_new(life.suite, host, run_task);
    task->user = s;
    while (!task->done && host->incarnation == incarnation)
        if (!suite_step(life.suite, until_ns)) {
            suite_fail(life.suite, "a step of `tercet encryption` does not end");
            return false;
        }
    const bool ok = task->done && task->err == TC_OK;
    memcpy(ret_why, task->text, SUITE_FAILURE_BYTES);
    suite_task_free(task);
    return ok;
}

static void run_step(const char *what, tc_err (*run)(struct step *s)) {
    struct step s = {.run = run};
    char why[SUITE_FAILURE_BYTES] = "";
    const uint64_t since_ns = life.suite->now_ns;
    suite_trace(life.suite, "---- encryption: %s", what);
    while (life_ok() && !try_step(&s, why) && life_poll(since_ns, "cannot %s: %s", what, why)) {
    }
}

static tc_err read_counter(struct step *s, const char *name, uint64_t *ret_value) {
    struct tc_arena arena = {0};
    struct system_record r = {0};
    tc_err err = catalog_get(s->catalog, SYSTEM_KIND_ENCRYPTION, tc_slice_str(name), &arena, &r);
    *ret_value = r.version;
    tc_arena_deinit(&arena);
    return err;
}

static tc_err raise_counter(struct step *s, const char *name) {
    uint64_t value = 0;
    TC_TRY(read_counter(s, name, &value));
    const struct system_record next = {TC_SLICE_LIT(SYSTEM_KIND_ENCRYPTION), tc_slice_str(name),
                                       value + 1, TC_SLICE_EMPTY};
    return catalog_write(s->catalog, &next, value);
}

static tc_err enable(struct step *s) {
    TC_TRY(objstore_encryption_enable(s->archive));
    return raise_counter(s, SYSTEM_ENCRYPTION_GENERATION);
}

static tc_err rotate(struct step *s) {
    TC_TRY(objstore_encryption_rotate(s->archive));
    tc_err err = identity_admin_rotate(s->catalog, s->root, UINT64_MAX, &s->why);
    return err == TC_OK || err == TC_ENOTFOUND ? raise_counter(s, SYSTEM_ENCRYPTION_GENERATION)
                                               : err;
}

static tc_err rewrap(struct step *s) {
    TC_TRY(objstore_encryption_rewrap(s->archive));
    tc_err err = identity_admin_rewrap(s->catalog, s->root, &s->why);
    return err == TC_OK || err == TC_ENOTFOUND ? raise_counter(s, SYSTEM_ENCRYPTION_REWRAPS) : err;
}

static void pause_task(void *user, uint32_t ms) {
    (void)user;
    suite_sleep(ms * SUITE_MS);
}

static void kill_router(struct suite *suite, void *arg) {
    (void)arg;
    TC_PROBE("encryption: the migration of the archive is interrupted");
    life_stop_for(suite_proc_find(suite, "router-a"), 0);
}

static void interrupt_once(void *user, const struct objstore_migration *m) {
    static bool was_interrupted;
    (void)user;
    if (was_interrupted || m->encrypted == 0 || !tc_prng_chance(&prng, 1, 20))
        return;
    was_interrupted = true;
    suite_after(life.suite, tc_prng_below(&prng, 3 * SUITE_MS), kill_router, NULL);
}

static tc_err migrate_archive(struct step *s) {
    struct objstore_migration m = {.pause = pause_task, .progress = interrupt_once};
    return objstore_encryption_migrate(s->archive, &m);
}

static tc_err check_stores(struct step *s, bool with_data) {
    uint64_t generation = 0, rewraps = 0;
    TC_TRY(read_counter(s, SYSTEM_ENCRYPTION_GENERATION, &generation));
    TC_TRY(read_counter(s, SYSTEM_ENCRYPTION_REWRAPS, &rewraps));
    suite_task_get_node_info(s->task, s->catalog);
    for (uint32_t i = 0; i < s->task->storage_count; i++) {
        const Tercet__Pb__StoreEncryption *e =
            s->task->infos[i] ? s->task->infos[i]->encryption : NULL;
        if (e == NULL || generation == 0)
            return TC_EUNAVAILABLE;
        if ((with_data ? e->oldest_generation : e->generation) != generation ||
            e->rewraps != rewraps || strcmp(e->wrapped_by, s->root->keys[0]->name) != 0)
            tc_buf_printf(&s->why,
                          "store %u has generations %u to %u, and %u old segments, %u descriptors "
                          "and %u trees; ",
                          i, e->oldest_generation, e->generation, (unsigned)e->old_segments,
                          (unsigned)e->old_descriptors, (unsigned)e->old_trees);
    }
    return s->why.len == 0 ? TC_OK : TC_EBUSY;
}

static tc_err check_rings(struct step *s) {
    return check_stores(s, /* with_data= */ false);
}

static tc_err check_data(struct step *s) {
    return check_stores(s, /* with_data= */ true);
}

/* ---- searching the disks */

static void ignore_name(void *user, const char *name) {
    (void)user;
    (void)name;
}

static bool has_plain_item(struct sim_fs *disk, const char *dir, char ret_path[TC_FS_PATH_MAX]) {
    struct tc_fs *fs = sim_fs_fs(disk);
    bool found =
        tc_fs_list(fs, dir, ignore_name, NULL) == TC_OK && sim_search(fs, dir, PLANTED, ret_path);
    (void)sim_fs_take_busy_ns(disk);
    return found;
}

void life_check_nothing_is_plain(void) {
    struct suite *s = life.suite;
    char path[TC_FS_PATH_MAX];
    if (phase != ENCRYPTED || !life_ok())
        return;
    TC_PROBE("encryption: the disks are searched for plain items");
    for (const struct suite_proc *p = s->procs; p < s->procs + s->proc_count; p++)
        if (p->region == 0 && !suite_proc_is(p, "tool") && has_plain_item(p->fs, "d", path))
            suite_fail(s, "%s has a plain item in %s", p->label, path);
    if (has_plain_item(suite_here()->archive_fs, "archive", path))
        suite_fail(s, "%s has a plain item", path);
}

/* ---- changes */

static void restart_with_new_root_key(void) {
    life_set_root_keys(root_number + 1, root_number);
    root_number++;
    life_stop_kind(NULL);
    life_heal();
}

/* Random daemons crash around the request, and a store while it is likely to be rewriting. */
static void change_with_crashes(const char *what, tc_err (*run)(struct step *s)) {
    life_heal();
    life_act_restart();
    run_step(what, run);
    run_step("wait for the stores' key rings", check_rings);
    life_sleep_ms(tc_prng_below(&prng, CRASH_WITHIN_MS));
    const uint64_t down_ms = tc_prng_below(&prng, DOWN_MAX_MS);
    life_stop_for(life_storage_node(tc_prng_below(&prng, 3)), down_ms);
}

static void begin_migration(void) {
    char path[TC_FS_PATH_MAX];
    if (has_plain_item(life_storage_node(0)->fs, "d", path))
        TC_PROBE("encryption: a cluster with plain items migrates");
    restart_with_new_root_key();
    change_with_crashes("enable", enable);
    phase = MIGRATING;
}

static void end_migration(void) {
    life_heal();
    run_step("wait for the stores' data", check_data);
    run_step("migrate the archive", migrate_archive);
    phase = ENCRYPTED;
    life_check_nothing_is_plain();
}

static void rotate_data_keys(void) {
    TC_PROBE("encryption: the data keys are rotated");
    change_with_crashes("rotate", rotate);
    has_rotated = true;
}

static void replace_root_key(void) {
    TC_PROBE("encryption: the root key is replaced");
    restart_with_new_root_key();
    change_with_crashes("rewrap", rewrap);
    life_set_root_keys(root_number, /* previous= */ 0);
}

void life_encryption_init(void) {
    const uint64_t kind = life.suite->seed % 7 % 3;
    prng = sim_stream(life.suite->seed, "lifetime encryption", 0);
    phase = kind == 0 ? NEVER : kind == 1 ? ENCRYPTED : PLAIN;
    root_number = phase == ENCRYPTED;
    life_set_root_keys(root_number, /* previous= */ 0);
}

void life_encryption_step(void) {
    if (phase == NEVER || !life_ok() || !tc_prng_chance(&prng, 1, CHANGE_ONE_IN))
        return;
    if (phase == PLAIN)
        begin_migration();
    else if (phase == MIGRATING && tc_prng_chance(&prng, 1, 2))
        end_migration();
    else if (tc_prng_chance(&prng, 1, 3))
        replace_root_key();
    else
        rotate_data_keys();
}

void life_encryption_finish(void) {
    if (phase == NEVER || !life_ok())
        return;
    if (phase == PLAIN)
        begin_migration();
    if (phase == MIGRATING)
        end_migration();
    if (!has_rotated)
        rotate_data_keys();
    life_heal();
    run_step("wait for the stores' data", check_data);
}
