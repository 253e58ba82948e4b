/* Encrypts the plain objects of an archive in place.
 *
 * An object keeps its name and its content, so manifests and restore plans stay valid. Each
 * replacement is atomic, and is conditional so that it cannot bring back a trimmed object. */
#include "objstore/encrypted/encrypted_private.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    RACES_MAX = 10,
    PASSES_MAX = 5,
    LEASE_WAIT_MS = OBJSTORE_KEYS_LEASE_MS * 3 / 2, /* clocks run at slightly different rates */
};

struct pass {
    struct encrypted_store *store;
    struct objstore_migration *migration;
    char damaged_key[OBJSTORE_KEY_BYTES_MAX + 1];
};

static tc_err replace_plain(struct encrypted_store *e, const char *key, struct tc_slice plain,
                            struct objstore_migration *m) {
    struct tc_buf stored = {0};
    tc_err err = objstore_encrypt_bytes(&e->store, key, plain, &stored);
    if (err == TC_OK)
        err = objstore_replace(e->inner, key, m->is_offline ? NULL : &plain, tc_buf_slice(&stored));
    tc_buf_deinit(&stored);
    if (err == TC_EUNSUPPORTED)
        return encrypted__fail(
            e, err,
            "the object store cannot overwrite objects conditionally "
            "(If-Match): stop the archiver, scrubber, backup and streams daemons, and "
            "run `tercet encryption enable --archive-offline`");
    TC_TRY(err);
    m->encrypted++;
    m->encrypted_bytes += plain.len;
    return TC_OK;
}

tc_err migrate__object(struct encrypted_store *e, const char *key, struct objstore_migration *m) {
    struct tc_buf stored = {0};
    tc_err err = TC_ESTALE;
    for (int races = 0; err == TC_ESTALE && races < RACES_MAX; races++) {
        tc_buf_clear(&stored);
        err = objstore_get(e->inner, key, &stored);
        if (err == TC_OK && encrypted_object_ring_id(tc_buf_slice(&stored)) == 0)
            err = replace_plain(e, key, tc_buf_slice(&stored), m);
    }
    tc_buf_deinit(&stored);
    return err == TC_ENOTFOUND ? TC_OK : err;
}

static tc_err examine_object(void *user, const char *key, uint64_t size_bytes) {
    struct pass *p = user;
    struct objstore_migration *m = p->migration;
    uint64_t ring_id = 0;
    tc_err err = size_bytes > 0 ? walk__ring_id(p->store->inner, key, &ring_id) : TC_OK;
    if (err == TC_OK && ring_id == 0)
        err = migrate__object(p->store, key, m);
    if (err == TC_ECORRUPT && m->damaged++ == 0)
        (void)snprintf(p->damaged_key, sizeof p->damaged_key, "%s", key);
    m->examined++;
    if (m->progress)
        m->progress(m->user, m);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
}

static tc_err run_pass(struct encrypted_store *e, struct objstore_migration *m) {
    struct pass p = {.store = e, .migration = m};
    m->examined = m->damaged = 0;
    TC_TRY(walk__data(e->inner, examine_object, &p));
    if (m->damaged == 0)
        return TC_OK;
    return encrypted__fail(e, TC_ECORRUPT,
                           "%" PRIu64 " damaged objects remain unencrypted, such as %s: restore "
                           "or delete them, and run the command again",
                           m->damaged, p.damaged_key);
}

/* An object that is overlooked would be rejected afterwards, so a pass must find nothing to do. */
tc_err objstore_encryption_migrate(struct objstore *o, struct objstore_migration *m) {
    struct encrypted_store *e = encrypted__begin(o);
    const struct held_ring *held = NULL;
    TC_TRY(manage__require_ring(e, &held));
    if (!held->record.is_complete)
        m->pause(m->user, LEASE_WAIT_MS);
    for (int passes = 0; passes < PASSES_MAX; passes++) {
        const uint64_t before = m->encrypted;
        TC_TRY(run_pass(e, m));
        if (m->encrypted == before)
            return manage__mark_complete(e);
    }
    return encrypted__fail(e, TC_EBUSY,
                           "plain objects keep appearing in the archive: stop any daemon of an "
                           "earlier release, and run the command again");
}
