#include "daemon/archive/archive.h"

#include "base/alloc.h"
#include "daemon/periodic.h"
#include "daemon/worker.h"
#include "objstore/encrypted/manage.h"
#include "objstore/url.h"

#include <inttypes.h>
#include <stdlib.h>

#define S_NS UINT64_C(1000000000)

enum {
    CHECK_INTERVAL_S = 5,
    REPAIR_INTERVAL_S = 300,
};

struct daemon_archive_watcher {
    struct daemon_archive *archive;
    struct objstore *store; /* NULL while a directory cannot be opened */
    struct daemon_log *log;
    struct daemon_periodic *task;
    uint64_t repair_ns; /* when the next repair is due; UINT64_MAX: never */
    bool lacks_key;     /* as last logged */
};

void daemon_archive_init(struct daemon_archive *a, const char *url,
                         const struct crypto_root *root) {
    *a = (struct daemon_archive){.url = url};
    posix_fs_init(&a->fs);
    posix_clock_init(&a->clock);
    a->keys = objstore_keys_new(root, crypto_random_system(), &a->clock.clock);
}

void daemon_archive_deinit(struct daemon_archive *a) {
    if (a->watcher) {
        daemon_periodic_stop(a->watcher->task);
        objstore_free(a->watcher->store);
        free(a->watcher);
    }
    objstore_keys_free(a->keys);
    *a = (struct daemon_archive){0};
}

tc_err daemon_archive_open(struct daemon_archive *a, struct objstore **ret_store) {
    struct objstore *inner = NULL;
    struct objstore_url_env env = {.fs = &a->fs.fs,
                                   .clock = &a->clock.clock,
                                   .key_id = getenv("TERCET_S3_KEY_ID"),
                                   .secret = getenv("TERCET_S3_SECRET"),
                                   .shared = a->is_shared,
                                   .must_exist = a->must_exist};
    crypto_random_fill(crypto_random_system(), &env.seed, sizeof env.seed);
    TC_TRY(objstore_url_open(a->url, &env, &inner));
    *ret_store = objstore_encrypted_new(inner, a->keys);
    return TC_OK;
}

bool daemon_archive_ready(struct daemon_archive *a, struct tc_buf *ret_why) {
    return objstore_keys_usable(a->keys, ret_why);
}

/* ---- the watcher */

/* An unreachable archive is reported by the threads that need it. */
static tc_err check_ring(struct daemon_archive_watcher *w) {
    if (w->store == NULL)
        TC_TRY(daemon_archive_open(w->archive, &w->store));
    tc_err err = objstore_encryption_check(w->store);
    if (err == TC_EKEY && !w->lacks_key)
        DAEMON_ERROR(w->log, "an encryption key is missing: why=\"%s\"",
                     objstore_error_text(w->store, err));
    if (err == TC_OK && w->lacks_key)
        DAEMON_INFO(w->log, "the archive's key ring is usable again");
    if (err == TC_OK || err == TC_EKEY)
        w->lacks_key = err == TC_EKEY;
    return err;
}

static void repair_ring(struct daemon_archive_watcher *w) {
    uint32_t rewritten = 0;
    tc_err err = objstore_encryption_repair(w->store, &rewritten);
    if (rewritten > 0)
        DAEMON_WARN(w->log,
                    "rewrote missing or damaged copies of the archive's key ring: copies=%" PRIu32
                    " help=\"check that nothing deletes objects from the archive\"",
                    rewritten);
    if (err != TC_OK)
        DAEMON_WARN(w->log, "cannot verify the copies of the archive's key ring: why=\"%s\"",
                    objstore_error_text(w->store, err));
}

/* Without any copy of the ring, a daemon that starts cannot use the archive. */
static bool is_repair_due(const struct daemon_archive_watcher *w, uint64_t now_ns) {
    return now_ns >= w->repair_ns ||
           (w->repair_ns != UINT64_MAX && objstore_keys_needs_repair(w->archive->keys));
}

static uint64_t watch_ring(void *user) {
    struct daemon_archive_watcher *w = user;
    const uint64_t now_ns = daemon_now_ns();
    if (check_ring(w) == TC_OK && is_repair_due(w, now_ns)) {
        repair_ring(w);
        w->repair_ns = now_ns + REPAIR_INTERVAL_S * S_NS;
    }
    return CHECK_INTERVAL_S * UINT64_C(1000);
}

tc_err daemon_archive_watch(struct daemon_archive *a, struct daemon_log *log,
                            enum daemon_archive_duty duty) {
    if (a->url[0] == 0)
        return TC_OK;
    struct daemon_archive_watcher *w = a->watcher = tc_calloc(1, sizeof *w);
    w->log = log;
    w->repair_ns = duty == DAEMON_ARCHIVE_REPAIRS_RING ? 0 : UINT64_MAX;
    w->archive = a;
    const tc_err err = daemon_archive_open(a, &w->store);
    if (err != TC_OK && err != TC_EIO)
        return err;
    const struct daemon_periodic_config task = {
        .name = "archive-keys", .run = watch_ring, .user = w};
    return daemon_periodic_start(&task, &w->task);
}
