#include "env/posix/private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Return the pid that holds the lock on fd's file, or 0 if unknown. Lines in /proc/locks look like
 * "1: FLOCK  ADVISORY  WRITE 4711 fd:01:1234567 0 EOF", where the device and inode identify the
 * file. */
static long find_lock_holder(int fd) {
    struct stat st;
    char line[256], kind[16];
    long found = 0;
    FILE *f = fopen("/proc/locks", "re");
    if (f == NULL || fstat(fd, &st) != 0)
        st.st_ino = 0;
    while (f && found == 0 && fgets(line, sizeof line, f)) {
        long pid = 0;
        unsigned long long inode = 0;
        /* NOLINTNEXTLINE(cert-err34-c): what does not parse leaves zeros */
        if (sscanf(line, "%*u: %15s %*s %*s %ld %*x:%*x:%llu", kind, &pid, &inode) == 3 &&
            strcmp(kind, "FLOCK") == 0 && inode == st.st_ino && pid > 0)
            found = pid;
    }
    if (f)
        fclose(f);
    return found;
}

/* If keep is true, the lock is held until the process exits. */
static tc_err try_lock(const char *dir, bool keep, long *ret_pid) {
    *ret_pid = 0;
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return posix__err(errno);
    if (flock(fd, LOCK_EX | LOCK_NB) == 0) {
        if (!keep)
            close(fd); /* releases the lock */
        return TC_OK;
    }
    int error = errno;
    if (error == EWOULDBLOCK)
        *ret_pid = find_lock_holder(fd);
    close(fd);
    if (error == EWOULDBLOCK)
        return TC_EBUSY;
    /* NFS can lock only files that are open for writing, which a directory cannot be. */
    bool none = error == ENOLCK || error == EOPNOTSUPP || error == EBADF;
    return none ? TC_EUNSUPPORTED : posix__err(error);
}

tc_err posix_lock(const char *dir, long *ret_pid) {
    return try_lock(dir, /* keep= */ true, ret_pid);
}

tc_err posix_lock_holder(const char *dir, long *ret_pid) {
    return try_lock(dir, /* keep= */ false, ret_pid);
}
