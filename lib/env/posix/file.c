#include "base/assert.h"
#include "env/posix/private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
    ZERO_BYTES = 1 << 20,        /* size of each write that prewrite issues */
    WRITEBACK_BYTES = 64 * 1024, /* start writeback after this many buffered bytes */
};

struct posix_file {
    struct tc_file file;
    int fd;
    bool direct;
    bool scratch;
    bool bulk;
    uint64_t buffered_bytes; /* bytes written since the last writeback; atomic */
};

static struct posix_file *posix_file_of(struct tc_file *f) {
    return TC_CONTAINER(f, struct posix_file, file);
}

/* Some file systems accept O_DIRECT in open() but reject it on the first read or write. */
static bool drop_direct(struct posix_file *p) {
    if (!p->direct)
        return false;
    int flags = fcntl(p->fd, F_GETFL);
    if (flags < 0 || fcntl(p->fd, F_SETFL, flags & ~O_DIRECT) != 0)
        return false;
    p->direct = false;
    return true;
}

static tc_err read_at(struct tc_file *f, uint64_t offset, void *data, size_t len) {
    struct posix_file *p = posix_file_of(f);
    uint8_t *to = data;
    while (len > 0) {
        ssize_t n = pread(p->fd, to, len, (off_t)offset);
        if (n == 0)
            return TC_EEND;
        if (n < 0 && (errno == EINTR || (errno == EINVAL && drop_direct(p))))
            continue;
        if (n < 0)
            return posix__err(errno);
        to += n;
        offset += (uint64_t)n;
        len -= (size_t)n;
    }
    return TC_OK;
}

/* A file system without RWF_NOWAIT fails the call, so all its reads count as uncached. With
 * O_DIRECT, the flag does not prevent the wait for the device. */
static tc_err read_cached_at(struct tc_file *f, uint64_t offset, void *data, size_t len) {
    struct posix_file *p = posix_file_of(f);
    const struct iovec part = {.iov_base = data, .iov_len = len};
    if (p->direct || preadv2(p->fd, &part, 1, (off_t)offset, RWF_NOWAIT) != (ssize_t)len)
        return TC_EPENDING;
    return TC_OK;
}

/* Write buffered data back in small steps. Otherwise the final sync would flush everything in one
 * burst and delay concurrent reads and syncs of other files. An error must be returned from here,
 * because the kernel does not report it again at the next sync. */
static tc_err write_back_if_due(struct posix_file *p, size_t len) {
    if (p->direct || p->scratch ||
        __atomic_add_fetch(&p->buffered_bytes, len, __ATOMIC_RELAXED) < WRITEBACK_BYTES)
        return TC_OK;
    __atomic_store_n(&p->buffered_bytes, 0, __ATOMIC_RELAXED);
    unsigned all = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    if (sync_file_range(p->fd, 0, 0, all) == 0)
        return TC_OK;
    return errno == ENOSYS || errno == EINVAL ? TC_OK : TC_EIO; /* unsupported: rely on the sync */
}

static tc_err write_at(struct tc_file *f, uint64_t offset, const void *data, size_t len) {
    struct posix_file *p = posix_file_of(f);
    const uint8_t *from = data;
    size_t all = len;
    while (len > 0) {
        ssize_t n = pwrite(p->fd, from, len, (off_t)offset);
        if (n < 0 && (errno == EINTR || (errno == EINVAL && drop_direct(p))))
            continue;
        if (n < 0)
            return posix__err(errno);
        if (n == 0)
            return TC_EIO;
        from += n;
        offset += (uint64_t)n;
        len -= (size_t)n;
    }
    return write_back_if_due(p, all);
}

/* Even EINTR is an error, because it leaves unknown whether the data was synced. */
static tc_err sync_file(struct tc_file *f) {
    return posix_file_of(f)->scratch || fdatasync(posix_file_of(f)->fd) == 0 ? TC_OK : TC_EIO;
}

static tc_err file_size(struct tc_file *f, uint64_t *ret_bytes) {
    struct stat st;
    if (fstat(posix_file_of(f)->fd, &st) != 0)
        return posix__err(errno);
    *ret_bytes = (uint64_t)st.st_size;
    return TC_OK;
}

static tc_err truncate_file(struct tc_file *f, uint64_t size_bytes) {
    return ftruncate(posix_file_of(f)->fd, (off_t)size_bytes) == 0 ? TC_OK : posix__err(errno);
}

static tc_err write_zeros(struct tc_file *f, uint64_t from, uint64_t to) {
    void *zeros = NULL;
    if (posix_memalign(&zeros, TC_FS_BLOCK_BYTES, ZERO_BYTES) != 0)
        return TC_ENOMEM;
    memset(zeros, 0, ZERO_BYTES);
    tc_err err = TC_OK;
    while (err == TC_OK && from < to) {
        size_t len = to - from < ZERO_BYTES ? (size_t)(to - from) : ZERO_BYTES;
        err = write_at(f, from, zeros, len);
        from += len;
    }
    free(zeros);
    return err;
}

static tc_err prewrite_file(struct tc_file *f, uint64_t size_bytes) {
    uint64_t from = 0;
    TC_TRY(file_size(f, &from));
    if (from >= size_bytes)
        return TC_OK;
    /* Allocate all the space first, to detect a full disk before writing anything. If the file
     * system lacks fallocate, the writes below allocate it. */
    const bool is_allocated =
        fallocate(posix_file_of(f)->fd, 0, (off_t)from, (off_t)(size_bytes - from)) == 0;
    if (!is_allocated && errno != EOPNOTSUPP)
        return posix__err(errno);
    uint64_t aligned = (from + TC_FS_BLOCK_BYTES - 1) / TC_FS_BLOCK_BYTES * TC_FS_BLOCK_BYTES;
    if (aligned < size_bytes && !(is_allocated && posix_file_of(f)->bulk))
        TC_TRY(write_zeros(f, aligned, size_bytes));
    return sync_file(f);
}

static void close_file(struct tc_file *f) {
    struct posix_file *p = posix_file_of(f);
    close(p->fd);
    free(p);
}

static const struct tc_file_ops FILE_OPS = {
    .read_at = read_at,
    .read_cached_at = read_cached_at,
    .write_at = write_at,
    .sync = sync_file,
    .size = file_size,
    .truncate = truncate_file,
    .prewrite = prewrite_file,
    .close = close_file,
};

static int system_flags(unsigned flags) {
    int out = O_CLOEXEC | (flags & TC_FS_READ_ONLY ? O_RDONLY : O_RDWR);
    if (flags & TC_FS_CREATE)
        out |= O_CREAT;
    if (flags & TC_FS_EXCLUSIVE)
        out |= O_EXCL;
    if (flags & TC_FS_DIRECT)
        out |= O_DIRECT;
    if (flags & TC_FS_DSYNC)
        out |= O_DSYNC;
    return out;
}

tc_err posix__open(struct tc_fs *fs, const char *path, unsigned flags, struct tc_file **ret_file) {
    (void)fs;
    if (strlen(path) >= TC_FS_PATH_MAX)
        return TC_EINVAL;
    bool direct = (flags & TC_FS_DIRECT) != 0;
    int fd = open(path, system_flags(flags), 0644);
    if (fd < 0 && errno == EINVAL && direct) {
        /* The failed open may have created the file, so retry without O_EXCL. */
        direct = false;
        fd = open(path, system_flags(flags & ~(unsigned)(TC_FS_DIRECT | TC_FS_EXCLUSIVE)), 0644);
    }
    if (fd < 0)
        return posix__err(errno);
    struct posix_file *p = calloc(1, sizeof *p);
    if (p == NULL) {
        close(fd);
        return TC_ENOMEM;
    }
    *p = (struct posix_file){.file = {.ops = &FILE_OPS},
                             .fd = fd,
                             .direct = direct,
                             .scratch = (flags & TC_FS_SCRATCH) != 0,
                             .bulk = (flags & TC_FS_BULK) != 0};
    *ret_file = &p->file;
    return TC_OK;
}
