/* tc_fs: the file system interface used by the storage engine.
 *
 * tc_fs and tc_file dispatch through function tables, so the same engine code runs on a real
 * disk (env/posix) and on a simulated disk that injects faults from a seed (env/sim).
 *
 * The engine may rely only on these guarantees after a crash:
 *   - Data is durable after tc_file_sync or, for a TC_FS_DSYNC file, when the write returns.
 *   - Each 512-byte sector of unsynced data may be kept or lost, independently of the others.
 *   - A create, rename or unlink is durable after tc_fs_sync_dir on its directory.
 *   - tc_fs_rename replaces the target atomically. tc_fs_rename_new never replaces a target.
 *   - After a failed write or sync, the state of unsynced data is unknown, even if a later sync
 *     succeeds. The caller must stop using the file.
 *
 * Threads: different threads may use different files concurrently. A file may have one writer
 * and any number of readers of other byte ranges. env/sim is single-threaded.
 * Memory: a tc_fs is owned by its implementation and must outlive the files opened through it.
 * Limits: a path has at most TC_FS_PATH_MAX bytes including the final NUL, and uses '/'
 * separators.
 */
#ifndef TC_ENV_FS_H
#define TC_ENV_FS_H

#include "base/err.h"
#include "base/slice.h"

enum {
    TC_FS_PATH_MAX = 1024,
    /* Required alignment of the offset, length and buffer for TC_FS_DIRECT I/O. */
    TC_FS_BLOCK_BYTES = 4096,
    TC_FS_SECTOR_BYTES = 512, /* the unit that a crash keeps or loses */
};

enum tc_fs_flags {
    TC_FS_CREATE = 1,    /* create an empty file if none exists */
    TC_FS_EXCLUSIVE = 2, /* with TC_FS_CREATE: fail with TC_EEXISTS if the file exists */
    TC_FS_DIRECT = 4,    /* bypass the page cache if supported; I/O must always be aligned */
    TC_FS_DSYNC = 8,     /* data and file size are durable when each write returns */
    TC_FS_READ_ONLY = 16,
    TC_FS_SCRATCH = 32, /* the file is not needed after a crash, so sync may do nothing */
    TC_FS_BULK = 64, /* writes will be large, so tc_file_prewrite need only allocate the blocks */
};

struct tc_file;

/* Called for each name in a directory, in ascending byte order. */
typedef void tc_fs_visit(void *user, const char *name);

struct tc_fs_space {
    uint64_t total_bytes;
    uint64_t free_bytes; /* available to this process */
};

struct tc_fs {
    const struct tc_fs_ops *ops;
};

struct tc_file {
    const struct tc_file_ops *ops;
};

struct tc_fs_ops {
    tc_err (*open)(struct tc_fs *fs, const char *path, unsigned flags, struct tc_file **ret_file);
    tc_err (*rename)(struct tc_fs *fs, const char *from, const char *to);
    tc_err (*rename_new)(struct tc_fs *fs, const char *from, const char *to);
    tc_err (*unlink)(struct tc_fs *fs, const char *path);
    tc_err (*mkdir)(struct tc_fs *fs, const char *path);
    tc_err (*list)(struct tc_fs *fs, const char *dir, tc_fs_visit *visit, void *user);
    tc_err (*sync_dir)(struct tc_fs *fs, const char *dir);
    tc_err (*space)(struct tc_fs *fs, const char *dir, struct tc_fs_space *ret_space);
};

struct tc_file_ops {
    tc_err (*read_at)(struct tc_file *f, uint64_t offset, void *data, size_t len);
    /* May be NULL. */
    tc_err (*read_cached_at)(struct tc_file *f, uint64_t offset, void *data, size_t len);
    tc_err (*write_at)(struct tc_file *f, uint64_t offset, const void *data, size_t len);
    tc_err (*sync)(struct tc_file *f);
    tc_err (*size)(struct tc_file *f, uint64_t *ret_bytes);
    tc_err (*truncate)(struct tc_file *f, uint64_t size_bytes);
    tc_err (*prewrite)(struct tc_file *f, uint64_t size_bytes);
    void (*close)(struct tc_file *f);
};

/* Open or create a file.
 *   Errors   TC_ENOTFOUND  no such file (without TC_FS_CREATE) or directory
 *            TC_EEXISTS    TC_FS_EXCLUSIVE is set and the file exists
 *            TC_EINVAL     the path is too long
 *            TC_ENOMEM     the limit on open files was reached; close one first
 *            TC_EFULL, TC_EIO
 */
TC_MUST_USE static inline tc_err tc_fs_open(struct tc_fs *fs, const char *path, unsigned flags,
                                            struct tc_file **ret_file) {
    return fs->ops->open(fs, path, flags, ret_file);
}

/* Rename a file within one file system, replacing the target if it exists.
 *   Errors   TC_ENOTFOUND, TC_EFULL, TC_EIO
 */
TC_MUST_USE static inline tc_err tc_fs_rename(struct tc_fs *fs, const char *from, const char *to) {
    return fs->ops->rename(fs, from, to);
}

/* Rename a file only if the target does not exist. If several processes race for the same target,
 * one succeeds.
 *   Errors   TC_EEXISTS       the target exists; `from` is unchanged
 *            TC_EUNSUPPORTED  the file system does not support this operation
 *            TC_ENOTFOUND, TC_EFULL, TC_EIO
 */
TC_MUST_USE static inline tc_err tc_fs_rename_new(struct tc_fs *fs, const char *from,
                                                  const char *to) {
    return fs->ops->rename_new(fs, from, to);
}

/* Remove a file or an empty directory. An open file remains usable until it is closed.
 *   Errors   TC_ENOTFOUND, TC_EBUSY (directory not empty), TC_EIO
 */
TC_MUST_USE static inline tc_err tc_fs_unlink(struct tc_fs *fs, const char *path) {
    return fs->ops->unlink(fs, path);
}

/* Create a directory. Its parent must exist.
 *   Errors   TC_EEXISTS, TC_ENOTFOUND (parent), TC_EFULL, TC_EIO
 */
TC_MUST_USE static inline tc_err tc_fs_mkdir(struct tc_fs *fs, const char *path) {
    return fs->ops->mkdir(fs, path);
}

/* Visit the names in a directory (files and directories, without . and ..) in byte order.
 * The visitor must not change the directory.
 *   Errors   TC_ENOTFOUND, TC_EIO
 */
TC_MUST_USE static inline tc_err tc_fs_list(struct tc_fs *fs, const char *dir, tc_fs_visit *visit,
                                            void *user) {
    return fs->ops->list(fs, dir, visit, user);
}

/* Sync a directory, so that earlier creates, renames and unlinks in it become durable.
 *   Errors   TC_ENOTFOUND, TC_EIO
 */
TC_MUST_USE static inline tc_err tc_fs_sync_dir(struct tc_fs *fs, const char *dir) {
    return fs->ops->sync_dir(fs, dir);
}

TC_MUST_USE static inline tc_err tc_fs_space(struct tc_fs *fs, const char *dir,
                                             struct tc_fs_space *ret_space) {
    return fs->ops->space(fs, dir, ret_space);
}

/* Read exactly len bytes.
 *   Errors   TC_EEND  the file ends before offset + len; `data` is unspecified
 *            TC_EIO   `data` is unspecified
 */
TC_MUST_USE static inline tc_err tc_file_read_at(struct tc_file *f, uint64_t offset, void *data,
                                                 size_t len) {
    return f->ops->read_at(f, offset, data, len);
}

/* Read exactly len bytes, but only if the operating system has them in memory. This never waits
 * for the disk.
 *   Errors   TC_EPENDING  use tc_file_read_at, which also reports any error; `data` is unspecified
 */
TC_MUST_USE static inline tc_err tc_file_read_cached_at(struct tc_file *f, uint64_t offset,
                                                        void *data, size_t len) {
    return f->ops->read_cached_at ? f->ops->read_cached_at(f, offset, data, len) : TC_EPENDING;
}

/* Write all of len bytes, growing the file if needed (a gap reads as zeros).
 *   Errors   TC_EFULL, TC_EIO: any part of the data may have been written
 */
TC_MUST_USE static inline tc_err tc_file_write_at(struct tc_file *f, uint64_t offset,
                                                  const void *data, size_t len) {
    return f->ops->write_at(f, offset, data, len);
}

/* Make the file's data and size durable. To make its directory entry durable, also call
 * tc_fs_sync_dir.
 *   Errors   TC_EIO  unsynced data may be lost; never retry (see the top of this file)
 */
TC_MUST_USE static inline tc_err tc_file_sync(struct tc_file *f) {
    return f->ops->sync(f);
}

TC_MUST_USE static inline tc_err tc_file_size(struct tc_file *f, uint64_t *ret_bytes) {
    return f->ops->size(f, ret_bytes);
}

/* Set the file size. Any added range reads as zeros and is not allocated. */
TC_MUST_USE static inline tc_err tc_file_truncate(struct tc_file *f, uint64_t size_bytes) {
    return f->ops->truncate(f, size_bytes);
}

/* Extend the file to size_bytes with blocks that are allocated, zeroed and synced, so that later
 * writes to them cannot run out of space or change metadata. Existing content is preserved.
 * With TC_FS_BULK, the first write to a block may change metadata.
 *   Errors   TC_EFULL, TC_EIO: the file may have grown
 */
TC_MUST_USE static inline tc_err tc_file_prewrite(struct tc_file *f, uint64_t size_bytes) {
    return f->ops->prewrite(f, size_bytes);
}

/* NULL is a no-op. Does not sync. */
static inline void tc_file_close(struct tc_file *f) {
    if (f)
        f->ops->close(f);
}

#endif
