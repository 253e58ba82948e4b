/* An LD_PRELOAD library that makes a storage node's B-tree files as slow to read as a remote disk,
 * and hides the operating system's page cache. It can also delay the syncs of replicas' files.
 * cold_reads.py controls it through the shared file that TERCET_SLOW_DISK names. */
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

struct control {
    _Atomic int64_t delay_us; /* of every read; 0: this library changes nothing */
    _Atomic int64_t hang_us;  /* the next read takes this long instead, and resets it */
    _Atomic int64_t slept_us; /* total of all reads */
    _Atomic int64_t sync_us;  /* delay of every sync of a replica's file */
};

static struct control *control;

__attribute__((constructor)) static void map_control(void) {
    const char *path = getenv("TERCET_SLOW_DISK");
    int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    void *memory = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    control = memory == MAP_FAILED ? NULL : memory;
    close(fd);
}

static bool is_replica_file(int fd, const char *suffix) {
    char link[32], path[1024] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/replica-") &&
           strstr(path, suffix);
}

static bool is_slow(int fd) {
    return control && control->delay_us != 0 && is_replica_file(fd, ".tree");
}

static void sleep_us(int64_t us) {
    struct timespec left = {.tv_sec = us / 1000000, .tv_nsec = us % 1000000 * 1000};
    while (nanosleep(&left, &left) != 0 && errno == EINTR)
        continue;
}

static void wait_for_disk(void) {
    int64_t hang_us = atomic_exchange(&control->hang_us, 0);
    int64_t us = hang_us ? hang_us : control->delay_us;
    sleep_us(us);
    control->slept_us += us;
}

int fdatasync(int fd) {
    if (control && control->sync_us != 0 && is_replica_file(fd, ""))
        sleep_us(control->sync_us);
    return (int)syscall(SYS_fdatasync, fd);
}

ssize_t pread(int fd, void *data, size_t len, off_t offset) {
    if (is_slow(fd))
        wait_for_disk();
    return syscall(SYS_pread64, fd, data, len, offset);
}

ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags) {
    if ((flags & RWF_NOWAIT) && is_slow(fd)) {
        errno = EAGAIN;
        return -1;
    }
    return syscall(SYS_preadv2, fd, parts, count, offset, 0L, flags);
}
