/* A place backed by a directory. Paths are opened one component at a time from the root, without
 * following symbolic links. A name therefore cannot escape from the directory, even if another
 * process changes the tree concurrently. */
#include "transfer/io/place.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMPORARY ".tercet-tmp"

enum {
    WRITE_TRIES = 3,       /* a concurrent writer of the same name may remove our temporary file */
    DIRECTORY_MODE = 0777, /* reduced by the umask */
    FILE_MODE = 0666,
};

struct place_dir {
    struct transfer_place place;
    int root;
    /* The file that is being read. */
    int open;
    char open_name[TRANSFER_NAME_BYTES_MAX + 1];
    char why[512];
};

static struct place_dir *to_place_dir(struct transfer_place *p) {
    return TC_CONTAINER(p, struct place_dir, place);
}

__attribute__((format(printf, 3, 4))) static tc_err fail_operation(struct place_dir *d, tc_err err,
                                                                   const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(d->why, sizeof d->why, fmt, args);
    va_end(args);
    return err;
}

static tc_err fail_with_errno(struct place_dir *d, const char *name) {
    const int e = errno;
    const char *text = strerrordesc_np(e);
    tc_err err = e == ENOENT                                ? TC_ENOTFOUND
                 : e == ENOSPC || e == EDQUOT || e == EFBIG ? TC_EFULL
                 : e == EACCES || e == EPERM || e == EROFS  ? TC_EAUTH
                                                            : TC_EIO;
    if (e == ELOOP)
        return fail_operation(
            d, TC_EINVAL,
            "%s is a symbolic link, which is not followed; replace it with what it points to",
            name);
    return fail_operation(d, err, "%s: %s", name, text ? text : "unknown error");
}

/* ---- resolving names */

/* Open the directory that contains `name`, and point *ret_last at the last component. If `create`
 * is set, create missing directories. */
static tc_err open_parent(struct place_dir *d, const char *name, bool create, int *ret_fd,
                          const char **ret_last) {
    const char *slash = strrchr(name, '/');
    if (!transfer_name_ok(slash ? slash + 1 : name))
        return fail_operation(d, TC_EINVAL, "a file name cannot be empty, \".\" or \"..\"");
    int at = d->root;
    for (char part[TRANSFER_DIRECTORY_BYTES_MAX + 1]; transfer_key_next_directory(&name, part);) {
        if (create && mkdirat(at, part, DIRECTORY_MODE) == 0)
            (void)fsync(at); /* make the new directory durable; later calls report errors */
        int next = openat(at, part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        tc_err err = next < 0 ? fail_with_errno(d, part) : TC_OK;
        if (at != d->root)
            close(at);
        if (err != TC_OK)
            return err;
        at = next;
    }
    *ret_fd = at;
    *ret_last = name;
    return TC_OK;
}

static void close_parent(const struct place_dir *d, int fd) {
    if (fd != d->root)
        close(fd);
}

static void close_cached_file(struct place_dir *d) {
    if (d->open >= 0)
        close(d->open);
    d->open = -1;
}

/* Open a file for reading. It stays open until another file is accessed. */
static tc_err open_file(struct place_dir *d, const char *name) {
    int parent = -1;
    const char *last = name;
    struct stat st;
    if (d->open >= 0 && strcmp(name, d->open_name) == 0)
        return TC_OK;
    close_cached_file(d);
    TC_TRY(open_parent(d, name, false, &parent, &last));
    d->open = openat(parent, last, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    tc_err err = d->open < 0 ? fail_with_errno(d, name) : TC_OK;
    close_parent(d, parent);
    if (err != TC_OK)
        return err;
    if (fstat(d->open, &st) != 0 || !S_ISREG(st.st_mode)) {
        close_cached_file(d);
        return fail_operation(d, TC_EINVAL, "%s is not a regular file", name);
    }
    memcpy(d->open_name, name, strlen(name) + 1);
    return TC_OK;
}

/* ---- versions */

struct etag {
    char text[48];
};

/* The change time is not used, because it also changes when an open file is renamed or deleted. */
static struct etag etag_of(const struct stat *st) {
    struct etag e;
    (void)snprintf(e.text, sizeof e.text, "%lld.%09ld", (long long)st->st_mtim.tv_sec,
                   st->st_mtim.tv_nsec);
    return e;
}

static uint64_t version_of(const char *etag, uint64_t size_bytes) {
    return tc_hash64(tc_slice_str(etag), size_bytes);
}

/* ---- listing */

struct found {
    struct tc_buf names; /* each entry: u64 size, name, NUL, ETag, NUL */
    struct tc_buf order; /* array of size_t: the offset of each entry */
    const char *prefix;
};

static tc_err list_directory(struct place_dir *d, int fd, const char *path, struct found *f);

/* `parent` is the directory's key prefix. Each level makes it longer, which bounds the recursion.
 */
static tc_err list_entry(struct place_dir *d, int directory, const char *name, const char *parent,
                         struct found *f) {
    struct stat st;
    char path[TRANSFER_NAME_BYTES_MAX + 1];
    if (fstatat(directory, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT ? TC_OK : fail_with_errno(d, name);
    if (!S_ISDIR(st.st_mode) && strstr(name, TEMPORARY))
        return TC_OK;
    const char *separator = "";
    const char *part = S_ISDIR(st.st_mode) ? transfer_key_of_directory(name, &separator) : name;
    if (snprintf(path, sizeof path, "%s%s%s", parent, part, separator) >= (int)sizeof path)
        return fail_operation(d, TC_ELIMIT, "the path to %s is too long", name);
    const size_t len = strlen(path), wanted = strlen(f->prefix);
    if (S_ISDIR(st.st_mode)) {
        /* Skip directories that cannot contain a name with the prefix. */
        if (strncmp(path, f->prefix, len < wanted ? len : wanted) != 0)
            return TC_OK;
        int fd = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        return fd < 0 ? fail_with_errno(d, path) : list_directory(d, fd, path, f);
    }
    if (strncmp(path, f->prefix, wanted) != 0)
        return TC_OK;
    if (!S_ISREG(st.st_mode))
        return fail_operation(
            d, TC_EINVAL,
            "%s is %s, which is not followed; remove it or replace it with a regular file", path,
            S_ISLNK(st.st_mode) ? "a symbolic link" : "a special file");
    const size_t at = f->names.len;
    tc_buf_append(&f->order, &at, sizeof at);
    tc_buf_append_u64(&f->names, (uint64_t)st.st_size);
    tc_buf_append(&f->names, path, len + 1);
    tc_buf_append_str(&f->names, etag_of(&st).text);
    tc_buf_append_u8(&f->names, 0);
    return TC_OK;
}

/* Takes ownership of fd. */
static tc_err list_directory(struct place_dir *d, int fd, const char *path, struct found *f) {
    DIR *dir = fdopendir(fd);
    tc_err err = TC_OK;
    if (dir == NULL) {
        close(fd);
        return fail_with_errno(d, path);
    }
    while (err == TC_OK) {
        errno = 0;
        const struct dirent *e = readdir(dir);
        if (e == NULL) {
            err = errno == 0 ? TC_OK : fail_with_errno(d, path);
            break;
        }
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
            err = list_entry(d, dirfd(dir), e->d_name, path, f);
    }
    closedir(dir);
    return err;
}

static int compare_names(const void *a, const void *b, void *names) {
    size_t x, y;
    memcpy(&x, a, sizeof x);
    memcpy(&y, b, sizeof y);
    return strcmp((const char *)names + x + 8, (const char *)names + y + 8);
}

static tc_err list_files(struct transfer_place *p, const char *prefix, transfer_place_visit *visit,
                         void *user) {
    struct place_dir *d = to_place_dir(p);
    struct found f = {.prefix = prefix};
    int root = openat(d->root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    tc_err err = root < 0 ? fail_with_errno(d, ".") : list_directory(d, root, "", &f);
    const size_t count = f.order.len / sizeof(size_t);
    if (err == TC_OK && count > 0)
        qsort_r(f.order.data, count, sizeof(size_t), compare_names, f.names.data);
    for (size_t i = 0; i < count && err == TC_OK; i++) {
        size_t at;
        uint64_t bytes;
        memcpy(&at, f.order.data + i * sizeof at, sizeof at);
        memcpy(&bytes, f.names.data + at, sizeof bytes);
        const char *name = (const char *)f.names.data + at + 8;
        p->listed_etag = name + strlen(name) + 1;
        p->version = version_of(p->listed_etag, bytes);
        visit(user, name, bytes);
    }
    p->listed_etag = NULL;
    tc_buf_deinit(&f.names);
    tc_buf_deinit(&f.order);
    return err;
}

/* ---- reading */

static tc_err get_file_size(struct transfer_place *p, const char *name, uint64_t *ret_bytes) {
    struct place_dir *d = to_place_dir(p);
    struct stat st;
    TC_TRY(open_file(d, name));
    if (fstat(d->open, &st) != 0)
        return fail_with_errno(d, name);
    *ret_bytes = (uint64_t)st.st_size;
    p->version = version_of(etag_of(&st).text, *ret_bytes);
    return TC_OK;
}

static tc_err read_range(struct transfer_place *p, const char *name, uint64_t offset, size_t len,
                         struct tc_buf *out) {
    struct place_dir *d = to_place_dir(p);
    TC_TRY(open_file(d, name));
    uint8_t *to = tc_buf_reserve(out, len);
    for (size_t done = 0; done < len;) {
        ssize_t n = pread(d->open, to + done, len - done, (off_t)(offset + done));
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return fail_with_errno(d, name);
        if (n == 0)
            break;
        done += (size_t)n;
        out->len += (size_t)n;
    }
    /* Take the version last, because a write sets the modification time before it changes data. */
    uint64_t size_bytes = 0;
    return get_file_size(p, name, &size_bytes);
}

/* ---- writing */

static tc_err write_bytes(struct place_dir *d, int fd, const char *name, struct tc_slice bytes) {
    for (size_t done = 0; done < bytes.len;) {
        ssize_t n = write(fd, bytes.data + done, bytes.len - done);
        if (n < 0 && errno != EINTR)
            return fail_with_errno(d, name);
        done += n > 0 ? (size_t)n : 0;
    }
    return fsync(fd) == 0 ? TC_OK : fail_with_errno(d, name);
}

/* Remove the temporary files that killed or concurrent writers of this name have left. */
static void remove_temporaries(int parent, const char *last) {
    const size_t len = strlen(last);
    int fd = openat(parent, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    for (const struct dirent *e; dir && (e = readdir(dir)) != NULL;)
        if (strncmp(e->d_name, last, len) == 0 &&
            strncmp(e->d_name + len, TEMPORARY, strlen(TEMPORARY)) == 0)
            (void)unlinkat(parent, e->d_name, 0); /* does not follow symbolic links */
    if (dir)
        closedir(dir);
    else if (fd >= 0)
        close(fd);
}

/* Each writer has its own temporary file, so that none can publish another's unfinished one.
 * TC_ENOTFOUND: a concurrent writer has removed it. */
static tc_err write_once(struct place_dir *d, int parent, const char *name, const char *last,
                         struct tc_slice bytes) {
    char temporary[TRANSFER_NAME_BYTES_MAX + sizeof TEMPORARY + 16];
    uint32_t nonce;
    if (getrandom(&nonce, sizeof nonce, 0) != (ssize_t)sizeof nonce)
        return fail_with_errno(d, name);
    (void)snprintf(temporary, sizeof temporary, "%s" TEMPORARY "%08" PRIx32, last, nonce);
    int fd =
        openat(parent, temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, FILE_MODE);
    if (fd < 0)
        return fail_with_errno(d, name);
    tc_err err = write_bytes(d, fd, name, bytes);
    if (close(fd) != 0 && err == TC_OK)
        err = fail_with_errno(d, name);
    if (err == TC_OK && (renameat(parent, temporary, parent, last) != 0 || fsync(parent) != 0))
        err = fail_with_errno(d, name);
    if (err != TC_OK)
        (void)unlinkat(parent, temporary, 0);
    return err;
}

static tc_err write_file(struct transfer_place *p, const char *name, struct tc_slice bytes) {
    struct place_dir *d = to_place_dir(p);
    int parent = -1;
    const char *last = name;
    if (bytes.len > TRANSFER_FILE_BYTES_MAX)
        return fail_operation(d, TC_ELIMIT, "%s is too large", name);
    close_cached_file(d);
    TC_TRY(open_parent(d, name, true, &parent, &last));
    tc_err err = TC_ENOTFOUND;
    for (int tries = 0; tries < WRITE_TRIES && err == TC_ENOTFOUND; tries++)
        err = write_once(d, parent, name, last, bytes);
    if (err == TC_OK)
        remove_temporaries(parent, last);
    close_parent(d, parent);
    return err;
}

static tc_err remove_file(struct transfer_place *p, const char *name) {
    struct place_dir *d = to_place_dir(p);
    int parent = -1;
    const char *last = name;
    close_cached_file(d);
    tc_err err = open_parent(d, name, false, &parent, &last);
    if (err != TC_OK)
        return err == TC_ENOTFOUND ? TC_OK : err;
    if (unlinkat(parent, last, 0) != 0 && errno != ENOENT)
        err = fail_with_errno(d, name);
    close_parent(d, parent);
    return err;
}

/* ---- opening and closing */

static const char *error_text(struct transfer_place *p) {
    return to_place_dir(p)->why;
}

static void free_place(struct transfer_place *p) {
    close_cached_file(to_place_dir(p));
    close(to_place_dir(p)->root);
    free(to_place_dir(p));
}

static void make_directories(const char *path) {
    char part[4096];
    for (const char *at = path; (at = strchr(at + 1, '/')) != NULL;) {
        (void)snprintf(part, sizeof part, "%.*s", (int)(at - path), path);
        (void)mkdir(part, DIRECTORY_MODE); /* the caller's open() reports any failure */
    }
    (void)mkdir(path, DIRECTORY_MODE);
}

tc_err transfer_place_dir(const char *path, bool create, struct transfer_place **ret_place) {
    static const struct transfer_place_ops OPS = {
        .list = list_files,
        .size = get_file_size,
        .read = read_range,
        .write = write_file,
        .remove = remove_file,
        .why = error_text,
        .free = free_place,
    };
    if (create)
        make_directories(path);
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? TC_ENOTFOUND : errno == EACCES ? TC_EAUTH : TC_EIO;
    struct place_dir *d = tc_calloc(1, sizeof *d);
    *d = (struct place_dir){.place = {.ops = &OPS}, .root = fd, .open = -1};
    *ret_place = &d->place;
    return TC_OK;
}
