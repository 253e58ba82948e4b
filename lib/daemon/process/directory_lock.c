#include "daemon/process/directory_lock.h"

#include "env/posix/millis.h"

enum {
    RETRY_MS = 50,
};

static tc_err create_directory(const char *folder) {
    struct posix_fs fs;
    posix_fs_init(&fs);
    tc_err err = tc_fs_mkdir(&fs.fs, folder);
    return err == TC_EEXISTS ? TC_OK : err;
}

static tc_err lock_directory(const char *folder, long *ret_pid) {
    uint64_t until_ns = posix_mono_ns() + (uint64_t)DAEMON_DIRECTORY_WAIT_MS * 1000000u;
    tc_err err;
    while ((err = posix_lock(folder, ret_pid)) == TC_EBUSY && posix_mono_ns() < until_ns)
        posix_sleep_ms(RETRY_MS);
    return err;
}

tc_err daemon_directory_lock(struct daemon_log *log, const char *folder) {
    long pid = 0;
    tc_err err = create_directory(folder);
    if (err == TC_OK)
        err = lock_directory(folder, &pid);
    if (err == TC_EUNSUPPORTED) {
        DAEMON_WARN(log,
                    "the file system does not support locks, so make sure that no other process "
                    "uses the directory: folder=\"%s\"",
                    folder);
        return TC_OK;
    }
    if (err == TC_EBUSY)
        DAEMON_ERROR(log,
                     "another process is using this directory: folder=\"%s\" pid=%ld help=\"%s\"",
                     folder, pid, "stop that process, or give this node its own directory");
    else if (err != TC_OK)
        DAEMON_ERROR(log, "cannot use the directory: folder=\"%s\" err=%s", folder,
                     tc_err_name(err));
    return err;
}
