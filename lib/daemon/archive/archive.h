/* A program's access to the archive: its location, its credentials and its encryption keys. Daemons
 * and commands open the archive only through this module, so none of them can bypass encryption.
 *
 * Threads: any thread may call daemon_archive_open and daemon_archive_ready.
 */
#ifndef TC_DAEMON_ARCHIVE_H
#define TC_DAEMON_ARCHIVE_H

#include "daemon/log.h"
#include "env/posix/posix.h"
#include "objstore/encrypted/encrypted.h"

struct daemon_archive {
    const char *url;
    bool is_shared;  /* objstore_url_env.shared; may be set after daemon_archive_init */
    bool must_exist; /* likewise objstore_url_env.must_exist */
    struct objstore_keys *keys;

    /* private */
    struct posix_fs fs;
    struct posix_clock clock;
    struct daemon_archive_watcher *watcher;
};

/* `url` (objstore/url.h) and `root` are borrowed. `root` may be NULL. */
void daemon_archive_init(struct daemon_archive *a, const char *url, const struct crypto_root *root);
/* Call this after freeing the stores. A zeroed struct is allowed. */
void daemon_archive_deinit(struct daemon_archive *a);

/* Open a store for one thread, without any request. Free it with objstore_free.
 *   Errors   those of objstore_url_open */
TC_MUST_USE tc_err daemon_archive_open(struct daemon_archive *a, struct objstore **ret_store);

enum daemon_archive_duty {
    DAEMON_ARCHIVE_READS_RING,
    DAEMON_ARCHIVE_REPAIRS_RING, /* also verifies and rewrites its copies */
};

/* Start a thread that loads the key ring and follows its changes, so that the daemon has the keys
 * before it needs them. Does nothing if the URL is empty.
 *   Errors   those of daemon_archive_open and daemon_periodic_start */
TC_MUST_USE tc_err daemon_archive_watch(struct daemon_archive *a, struct daemon_log *log,
                                        enum daemon_archive_duty duty);
/* Return false, and append the reason, if the archive's key ring cannot be used. */
bool daemon_archive_ready(struct daemon_archive *a, struct tc_buf *ret_why);

#endif
