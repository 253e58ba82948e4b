#include "restore/recovery/offline_node.h"

#include "base/assert.h"
#include "daemon/process/directory_lock.h"
#include "engine/archive/tails.h"
#include "engine/store/store.h"
#include "engine/store/store_import.h"
#include "objstore/encrypted/manage.h"
#include "restore/copy/copy.h"
#include "restore/recovery/reporter.h"

#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#define KEY_ADVICE                                                                                 \
    "\nNothing was restored. Give the old cluster's root key or its recovery key in --root-key.\n" \
    "`tercet init` keeps that key in root.key, and generates another one for a new directory. "    \
    "In\n"                                                                                         \
    "that case, copy the old file to DIRECTORY/old.key, run `tercet init DIRECTORY --root-key\n"   \
    "file:old.key`, and install the files on every machine again."

uint64_t offline_node_random(void *user) {
    uint64_t bits = 0;
    (void)user;
    return getrandom(&bits, sizeof bits, 0) == (ssize_t)sizeof bits ? bits : posix_mono_ns();
}

static bool report_unreadable(const struct offline_node *n, tc_err err) {
    if (err != TC_OK)
        recovery_error(n->reporter, "the archive %s cannot be read: %s%s", n->archive_url,
                       objstore_error_text(n->archive, err), err == TC_EKEY ? KEY_ADVICE : "");
    return err == TC_OK;
}

bool offline_node_read_archive(struct offline_node *n, bool is_shared) {
    posix_fs_init(&n->fs);
    posix_clock_init(&n->clock);
    daemon_archive_init(&n->access, n->archive_url, n->root_key);
    n->access.is_shared = is_shared;
    n->access.must_exist = true;
    tc_err err = daemon_archive_open(&n->access, &n->archive);
    if (err != TC_OK) {
        recovery_error(n->reporter, "the archive %s cannot be opened: %s. Check its URL",
                       n->archive_url, tc_err_text(err));
        return false;
    }
    n->tails = archive_tails_new(n->archive);
    n->tails->salvages = n->salvages_tails;
    return report_unreadable(n, objstore_encryption_check(n->archive));
}

bool offline_node_open_archive(struct offline_node *n, bool is_shared) {
    struct tc_buf damage = {0};
    if (!offline_node_read_archive(n, is_shared))
        return false;
    const tc_err err = archive_copy_finish(n->archive, &damage);
    if (err != TC_ECORRUPT)
        return report_unreadable(n, err);
    recovery_error(n->reporter, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&damage)));
    tc_buf_deinit(&damage);
    return false;
}

bool offline_node_lock(const struct offline_node *n) {
    struct daemon_log *log = daemon_log_new(STDERR_FILENO, /* json= */ false, DAEMON_LOG_ERROR);
    tc_err err = daemon_directory_lock(log, n->directory);
    daemon_log_free(log);
    return err == TC_OK;
}

bool offline_node_open_store(struct offline_node *n) {
    TC_ASSERT(n->archive != NULL && n->store == NULL);
    struct tc_buf diag = {0};
    struct store_env env = {.fs = &n->fs.fs,
                            .clock = &n->clock.clock,
                            .random = offline_node_random,
                            .user = n,
                            .root_key = n->root_key};
    struct store_options options = store_options_default();
    options.node = n->name;
    options.zone = n->zone;
    options.addr = n->address;
    tc_err err = store_open(&env, n->directory, &options, &diag, &n->store);
    if (err == TC_OK && objstore_keys_has_ring(n->access.keys))
        err = store_encrypt(n->store, &diag);
    if (err == TC_EKEY || err == TC_EBUSY || err == TC_EUNAVAILABLE)
        recovery_error(n->reporter, "%s: %.*s", n->directory, TC_SLICE_ARGS(tc_buf_slice(&diag)));
    else if (err != TC_OK)
        recovery_error(n->reporter, "%s cannot be written: %s", n->directory, tc_err_text(err));
    tc_buf_deinit(&diag);
    return err == TC_OK;
}

void offline_node_close_store(struct offline_node *n) {
    store_close(n->store);
    n->store = NULL;
}

void offline_node_close(struct offline_node *n) {
    offline_node_close_store(n);
    archive_tails_free(n->tails);
    objstore_free(n->archive);
    daemon_archive_deinit(&n->access);
}
