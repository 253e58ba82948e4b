#include "base/buf.h"
#include "env/posix/private.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

tc_err posix__err(int error) {
    switch (error) {
    case ENOENT:
    case ENOTDIR:
        return TC_ENOTFOUND;
    case EEXIST:
        return TC_EEXISTS;
    case ENOTEMPTY:
        return TC_EBUSY;
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
        return TC_EFULL;
    case ENAMETOOLONG:
    case EINVAL:
        return TC_EINVAL;
    case ENOMEM:
    case EMFILE:
    case ENFILE:
        return TC_ENOMEM;
    default:
        return TC_EIO;
    }
}

static tc_err rename_file(struct tc_fs *fs, const char *from, const char *to) {
    (void)fs;
    return rename(from, to) == 0 ? TC_OK : posix__err(errno);
}

/* Emulate RENAME_NOREPLACE with link and unlink on file systems that lack it, such as NFS. The file
 * briefly has both names. */
static tc_err link_new(const char *from, const char *to) {
    if (link(from, to) != 0)
        return errno == EPERM || errno == EOPNOTSUPP || errno == ENOSYS ? TC_EUNSUPPORTED
                                                                        : posix__err(errno);
    return unlink(from) == 0 ? TC_OK : posix__err(errno);
}

static tc_err rename_new(struct tc_fs *fs, const char *from, const char *to) {
    (void)fs;
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
        return TC_OK;
    return errno == EINVAL || errno == ENOSYS ? link_new(from, to) : posix__err(errno);
}

static tc_err unlink_name(struct tc_fs *fs, const char *path) {
    (void)fs;
    if (unlink(path) == 0)
        return TC_OK;
    if ((errno == EISDIR || errno == EPERM) && rmdir(path) == 0)
        return TC_OK;
    return posix__err(errno);
}

static tc_err make_dir(struct tc_fs *fs, const char *path) {
    (void)fs;
    return mkdir(path, 0755) == 0 ? TC_OK : posix__err(errno);
}

/* Sort by bytes and not by locale, so that the real and simulated file systems agree. */
static int by_bytes(const struct dirent **a, const struct dirent **b) {
    return strcmp((*a)->d_name, (*b)->d_name);
}

static int not_dots(const struct dirent *e) {
    return strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0;
}

static tc_err list_dir(struct tc_fs *fs, const char *dir, tc_fs_visit *visit, void *user) {
    (void)fs;
    struct dirent **names = NULL;
    int count = scandir(dir, &names, not_dots, by_bytes);
    if (count < 0)
        return posix__err(errno);
    for (int i = 0; i < count; i++) {
        visit(user, names[i]->d_name);
        free(names[i]);
    }
    free(names);
    return TC_OK;
}

static tc_err sync_dir(struct tc_fs *fs, const char *dir) {
    (void)fs;
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return posix__err(errno);
    tc_err err = fsync(fd) == 0 ? TC_OK : TC_EIO;
    close(fd);
    return err;
}

static tc_err disk_space(struct tc_fs *fs, const char *dir, struct tc_fs_space *ret_space) {
    (void)fs;
    struct statvfs st;
    if (statvfs(dir, &st) != 0)
        return posix__err(errno);
    /* As in df, reserved blocks count as neither used nor free. */
    const uint64_t reserved =
        st.f_bfree > st.f_bavail && st.f_bfree <= st.f_blocks ? st.f_bfree - st.f_bavail : 0;
    *ret_space = (struct tc_fs_space){
        .total_bytes = (st.f_blocks - reserved) * st.f_frsize,
        .free_bytes = (uint64_t)st.f_bavail * st.f_frsize,
    };
    return TC_OK;
}

static const struct tc_fs_ops FS_OPS = {
    .open = posix__open,
    .rename = rename_file,
    .rename_new = rename_new,
    .unlink = unlink_name,
    .mkdir = make_dir,
    .list = list_dir,
    .sync_dir = sync_dir,
    .space = disk_space,
};

void posix_fs_init(struct posix_fs *p) {
    p->fs.ops = &FS_OPS;
}
