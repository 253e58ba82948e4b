#include "files.h"

#include "cluster/admin/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static tc_err report_errno(const char *verb, const char *path) {
    fprintf(stderr, "tercet: cannot %s %s: %s\n", verb, path, strerrordesc_np(errno));
    return TC_EIO;
}

const char *files_text(struct tc_buf *text) {
    *tc_buf_reserve(text, 1) = 0;
    return (const char *)text->data;
}

bool files_exists(const char *directory, const char *name) {
    char path[FILES_PATH_BYTES];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    return access(path, F_OK) == 0;
}

tc_err files_read(const char *directory, const char *name, struct tc_buf *ret_text) {
    char path[FILES_PATH_BYTES];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    tc_buf_clear(ret_text);
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return errno == ENOENT ? TC_ENOTFOUND : report_errno("read", path);
    size_t len = fread(tc_buf_reserve(ret_text, FILES_BYTES_MAX + 1), 1, FILES_BYTES_MAX + 1, f);
    tc_err err = ferror(f) ? report_errno("read", path) : TC_OK;
    (void)fclose(f);
    if (len > FILES_BYTES_MAX) {
        fprintf(stderr,
                "tercet: %s is longer than 1 MiB, which is too long for a configuration file\n",
                path);
        return TC_ELIMIT;
    }
    ret_text->len = len;
    (void)files_text(ret_text);
    return err;
}

static bool write_all(int fd, struct tc_slice content) {
    while (content.len > 0) {
        ssize_t written = write(fd, content.data, content.len);
        if (written < 0)
            return false;
        content = tc_slice_from(content, (size_t)written);
    }
    return true;
}

static bool sync_directory(const char *directory) {
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool synced = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0)
        close(fd);
    return synced;
}

tc_err files_replace(const char *directory, const char *name, struct tc_slice content,
                     const struct files_owner *owner) {
    char path[FILES_PATH_BYTES], temporary[FILES_PATH_BYTES];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    snprintf(temporary, sizeof temporary, "%s/.new-XXXXXX", directory);
    int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0)
        return report_errno("write", path);
    bool done = write_all(fd, content) &&
                (owner == NULL ||
                 (fchown(fd, owner->user, owner->group) == 0 && fchmod(fd, owner->mode) == 0)) &&
                fsync(fd) == 0 && rename(temporary, path) == 0 && sync_directory(directory);
    tc_err err = done ? TC_OK : report_errno("write", path);
    close(fd);
    if (!done)
        (void)unlink(temporary);
    return err;
}

tc_err files_copy(const char *from, const char *to, const char *name) {
    struct tc_buf content = {0};
    tc_err err = files_read(from, name, &content);
    if (err == TC_OK)
        err = files_replace(to, name, tc_buf_slice(&content), /* owner= */ NULL);
    tc_buf_deinit(&content);
    return err;
}

tc_err files_check_text(const char *directory, const char *name, struct tc_buf *text) {
    if (strlen(files_text(text)) == text->len)
        return TC_OK;
    fprintf(stderr, "tercet: %s in %s is not UTF-8 text; save it as UTF-8\n", name, directory);
    return TC_EINVAL;
}

void files_report_conflicts(const char *directory, const char *name,
                            const struct tc_buf *conflicts) {
    for (struct tc_slice rest = tc_buf_slice(conflicts); rest.len > 0;) {
        struct tc_slice line = tc_slice_cut(&rest, '\n');
        fprintf(stderr, "tercet: warning: %s/%s: %.*s\n", directory, name, TC_SLICE_ARGS(line));
    }
}

bool files_become_owner(const char *directory) {
    char parent[FILES_PATH_BYTES];
    struct stat is;
    snprintf(parent, sizeof parent, "%s", directory);
    if (geteuid() != 0)
        return true;
    while (stat(parent, &is) != 0) {
        char *slash = strrchr(parent, '/');
        if (slash == NULL || slash == parent)
            return true; /* the caller creates it, or reports why it cannot */
        *slash = 0;
    }
    if (is.st_uid == 0 || (setegid(is.st_gid) == 0 && seteuid(is.st_uid) == 0))
        return true;
    fprintf(stderr, "tercet: cannot switch to the user that owns %s\n", parent);
    return false;
}

bool files_create_as_owner(const char *directory) {
    return files_become_owner(directory) &&
           (directory_create_all(directory) || report_errno("create", directory) == TC_OK);
}
