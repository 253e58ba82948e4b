/* The env/posix file system, implemented with env/sim. Each call costs its thread virtual time.
 * Paths under "archive" are on the object store's own disk. */
#include "sim/suite/suite.h"

#include "base/assert.h"
#include "env/posix/posix.h"

#include <stdlib.h>
#include <string.h>

#define WRITE_CPU_NS UINT64_C(30000)

struct disk_file {
    struct tc_file file;
    struct tc_file *inner;
    struct sim_fs *fs;
    bool dsync;
};

static struct sim_fs *fs_of_path(const char *path) {
    struct suite_proc *p = suite_proc_self();
    return strncmp(path, "archive", 7) == 0 ? suite_here()->archive_fs : p->fs;
}

static bool is_in_outage(const char *path) {
    return fs_of_path(path) == suite_here()->archive_fs &&
           suite_current->now_ns < suite_here()->archive_down_until_ns;
}

/* Sleep for the duration of the last call, or 16 times as long on a slow disk. Return err. */
static tc_err charge_io_time(struct sim_fs *fs, tc_err err) {
    struct suite_proc *p = suite_proc_self();
    uint64_t ns = sim_fs_take_busy_ns(fs);
    if (p->suite->now_ns < p->slow_until_ns)
        ns *= 16;
    if (ns > 0)
        suite_sleep(ns);
    return err;
}

/* A write or sync becomes durable only when it completes; a crash before that undoes it. */
static void wait_for_sync(void) {
    suite_cpu_charge(WRITE_CPU_NS);
    suite_cpu_pay();
    struct suite_proc *p = suite_proc_self();
    uint64_t ns = p->suite->swarm.disk_sync_ns;
    if (p->suite->now_ns < p->hangs_until_ns)
        ns = SUITE_S;
    suite_sleep(p->suite->now_ns < p->slow_until_ns ? ns * 16 : ns);
}

static struct disk_file *file_of(struct tc_file *f) {
    return TC_CONTAINER(f, struct disk_file, file);
}

static tc_err file_read_at(struct tc_file *f, uint64_t offset, void *data, size_t len) {
    struct disk_file *d = file_of(f);
    const struct suite_proc *p = suite_proc_self();
    if (p->suite->now_ns < p->reads_hang_until_ns)
        suite_sleep(p->reads_hang_until_ns - p->suite->now_ns);
    return charge_io_time(d->fs, tc_file_read_at(d->inner, offset, data, len));
}

/* The operating system's cache has one page in four. */
static tc_err file_read_cached_at(struct tc_file *f, uint64_t offset, void *data, size_t len) {
    struct disk_file *d = file_of(f);
    if (!tc_prng_chance(&suite_proc_self()->prng, 1, 4))
        return TC_EPENDING;
    tc_err err = tc_file_read_at(d->inner, offset, data, len);
    (void)sim_fs_take_busy_ns(d->fs);
    return err == TC_OK ? TC_OK : TC_EPENDING;
}

static tc_err file_write_at(struct tc_file *f, uint64_t offset, const void *data, size_t len) {
    struct disk_file *d = file_of(f);
    if (d->dsync)
        wait_for_sync();
    return charge_io_time(d->fs, tc_file_write_at(d->inner, offset, data, len));
}

static tc_err file_sync(struct tc_file *f) {
    struct disk_file *d = file_of(f);
    wait_for_sync();
    return charge_io_time(d->fs, tc_file_sync(d->inner));
}

static tc_err file_size(struct tc_file *f, uint64_t *ret_bytes) {
    return tc_file_size(file_of(f)->inner, ret_bytes);
}

static tc_err file_truncate(struct tc_file *f, uint64_t size_bytes) {
    return tc_file_truncate(file_of(f)->inner, size_bytes);
}

static tc_err file_prewrite(struct tc_file *f, uint64_t size_bytes) {
    struct disk_file *d = file_of(f);
    return charge_io_time(d->fs, tc_file_prewrite(d->inner, size_bytes));
}

static void file_close(struct tc_file *f) {
    struct disk_file *d = file_of(f);
    tc_file_close(d->inner);
    free(d);
}

static const struct tc_file_ops file_ops = {
    .read_at = file_read_at,
    .read_cached_at = file_read_cached_at,
    .write_at = file_write_at,
    .sync = file_sync,
    .size = file_size,
    .truncate = file_truncate,
    .prewrite = file_prewrite,
    .close = file_close,
};

static tc_err disk_open(struct tc_fs *fs, const char *path, unsigned flags,
                        struct tc_file **ret_file) {
    (void)fs;
    if (is_in_outage(path))
        return TC_EIO;
    struct sim_fs *sim = fs_of_path(path);
    struct tc_file *inner = NULL;
    TC_TRY(tc_fs_open(sim_fs_fs(sim), path, flags, &inner));
    suite_proc_self()->archive_opens += sim == suite_here()->archive_fs;
    struct disk_file *d = calloc(1, sizeof *d);
    TC_ASSERT(d != NULL);
    *d = (struct disk_file){{&file_ops}, inner, sim, flags & TC_FS_DSYNC};
    *ret_file = &d->file;
    return TC_OK;
}

static tc_err disk_rename(struct tc_fs *fs, const char *from, const char *to) {
    (void)fs;
    if (is_in_outage(from))
        return TC_EIO;
    return tc_fs_rename(sim_fs_fs(fs_of_path(from)), from, to);
}

static tc_err disk_rename_new(struct tc_fs *fs, const char *from, const char *to) {
    (void)fs;
    if (is_in_outage(from))
        return TC_EIO;
    return tc_fs_rename_new(sim_fs_fs(fs_of_path(from)), from, to);
}

static tc_err disk_unlink(struct tc_fs *fs, const char *path) {
    (void)fs;
    if (is_in_outage(path))
        return TC_EIO;
    struct sim_fs *sim = fs_of_path(path);
    TC_TRY(tc_fs_unlink(sim_fs_fs(sim), path));
    const char *slash = strrchr(path, '/');
    if (sim != suite_here()->archive_fs || slash == NULL)
        return TC_OK;
    /* The object store never loses power, and its unsynced deletions would slow down every sync. */
    char dir[TC_FS_PATH_MAX];
    snprintf(dir, sizeof dir, "%.*s", (int)(slash - path), path);
    return tc_fs_sync_dir(sim_fs_fs(sim), dir);
}

static tc_err disk_mkdir(struct tc_fs *fs, const char *path) {
    (void)fs;
    if (is_in_outage(path))
        return TC_EIO;
    return tc_fs_mkdir(sim_fs_fs(fs_of_path(path)), path);
}

static tc_err disk_list(struct tc_fs *fs, const char *dir, tc_fs_visit *visit, void *user) {
    (void)fs;
    if (is_in_outage(dir))
        return TC_EIO;
    return tc_fs_list(sim_fs_fs(fs_of_path(dir)), dir, visit, user);
}

static tc_err disk_sync_dir(struct tc_fs *fs, const char *dir) {
    (void)fs;
    if (is_in_outage(dir))
        return TC_EIO;
    struct sim_fs *sim = fs_of_path(dir);
    return charge_io_time(sim, tc_fs_sync_dir(sim_fs_fs(sim), dir));
}

static tc_err disk_space(struct tc_fs *fs, const char *dir, struct tc_fs_space *ret_space) {
    (void)fs;
    return tc_fs_space(sim_fs_fs(fs_of_path(dir)), dir, ret_space);
}

static const struct tc_fs_ops fs_ops = {
    .open = disk_open,
    .rename = disk_rename,
    .rename_new = disk_rename_new,
    .unlink = disk_unlink,
    .mkdir = disk_mkdir,
    .list = disk_list,
    .sync_dir = disk_sync_dir,
    .space = disk_space,
};

void posix_fs_init(struct posix_fs *p) {
    p->fs = (struct tc_fs){&fs_ops};
}

/* No lock is needed, because a simulated node runs one process at a time. */
tc_err posix_lock(const char *folder, long *ret_pid) {
    (void)folder;
    *ret_pid = 0;
    return TC_OK;
}

tc_err posix_lock_holder(const char *folder, long *ret_pid) {
    return posix_lock(folder, ret_pid);
}
