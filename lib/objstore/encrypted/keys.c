/* A process's copy of the archive's key ring, and how it follows the stored one.
 *
 * Each thread sends its own requests, so one that hangs does not hold up the others. Only the
 * unwrapping of a new version is serialized. */
#include "objstore/encrypted/encrypted_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>

#define MS_NS UINT64_C(1000000)
#define RESTORE_IT                                                                                 \
    "restore keys/ from a copy of the archive, and restart no daemon that still works"

enum {
    UNWRAP_RETRY_MS = 3000,
};

struct objstore_keys *objstore_keys_new(const struct crypto_root *root,
                                        struct crypto_random *random, struct tc_clock *clock) {
    struct objstore_keys *k = tc_calloc(1, sizeof *k);
    k->root = root;
    k->random = random;
    k->clock = clock;
    pthread_mutex_init(&k->unwrapping, NULL);
    pthread_mutex_init(&k->lock, NULL);
    return k;
}

void objstore_keys_free(struct objstore_keys *k) {
    if (k == NULL)
        return;
    while (k->held) {
        struct held_ring *held = k->held;
        k->held = held->previous;
        crypto_ring_free(held->ring);
        tc_buf_deinit(&held->stored);
        free(held);
    }
    tc_buf_deinit(&k->failed.stored);
    pthread_mutex_destroy(&k->unwrapping);
    pthread_mutex_destroy(&k->lock);
    free(k);
}

bool objstore_keys_usable(struct objstore_keys *k, struct tc_buf *ret_why) {
    pthread_mutex_lock(&k->lock);
    const bool is_usable = k->problem[0] == 0;
    tc_buf_append_str(ret_why, k->problem);
    pthread_mutex_unlock(&k->lock);
    return is_usable;
}

static const struct held_ring *current_ring(struct objstore_keys *k) {
    pthread_mutex_lock(&k->lock);
    const struct held_ring *held = k->held;
    pthread_mutex_unlock(&k->lock);
    return held;
}

bool objstore_keys_needs_repair(struct objstore_keys *keys) {
    pthread_mutex_lock(&keys->lock);
    const bool is_missing = keys->held != NULL && keys->lease_ns == 0;
    pthread_mutex_unlock(&keys->lock);
    return is_missing;
}

bool objstore_keys_has_ring(struct objstore_keys *k) {
    return current_ring(k) != NULL;
}

bool objstore_keys_is_migrating(struct objstore_keys *k) {
    const struct held_ring *held = current_ring(k);
    return held && !held->record.is_complete;
}

/* ---- unwrapping a new version */

static bool is_same_ring(const struct held_ring *held, const struct stored_ring *s) {
    return held && s->stored.len > 0 && held->record.ring_id == s->record.ring_id;
}

static bool keeps_all_keys(const struct crypto_ring *next, const struct crypto_ring *before) {
    struct crypto_ring *both = crypto_ring_copy(before);
    const bool agrees = crypto_ring_update(both, next) == TC_OK;
    crypto_ring_free(both);
    return agrees && crypto_ring_oldest(next) == crypto_ring_oldest(before) &&
           crypto_ring_newest(next) >= crypto_ring_newest(before);
}

static void install_ring(struct objstore_keys *k, struct tc_slice stored,
                         struct crypto_ring *ring) {
    struct held_ring *held = tc_calloc(1, sizeof *held);
    held->ring = ring;
    tc_buf_append_slice(&held->stored, stored);
    tc_err err = ring_record_decode(tc_buf_slice(&held->stored), &held->record);
    TC_ASSERT(err == TC_OK);
    pthread_mutex_lock(&k->lock);
    held->previous = k->held;
    k->held = held;
    pthread_mutex_unlock(&k->lock);
}

static bool unwrap_version(struct objstore_keys *k, const struct held_ring *held,
                           const struct stored_ring *s, struct tc_buf *why) {
    struct crypto_ring *ring = NULL;
    if (crypto_ring_unwrap(s->record.wrapped, CRYPTO_RING_ARCHIVE, k->root, &ring, why) != TC_OK)
        return false;
    if (ring_record_is_authentic(tc_buf_slice(&s->stored), ring) &&
        (!is_same_ring(held, s) || keeps_all_keys(ring, held->ring))) {
        install_ring(k, tc_buf_slice(&s->stored), ring);
        return true;
    }
    tc_buf_printf(why, "version %" PRIu64 " was altered or lacks keys; " RESTORE_IT, s->version);
    crypto_ring_free(ring);
    return false;
}

/* A thread that can continue with an older version leaves the retries to KEYS_NEWEST, so that an
 * unresponsive key service does not stall it again and again. */
static bool may_unwrap(struct objstore_keys *k, const struct stored_ring *s, bool has_fallback) {
    return !tc_slice_eq(tc_buf_slice(&k->failed.stored), tc_buf_slice(&s->stored)) ||
           (!has_fallback && tc_clock_mono_ns(k->clock) >= k->failed.retry_ns);
}

static tc_err adopt_version(struct encrypted_store *e, const struct stored_ring *s,
                            bool has_fallback) {
    struct objstore_keys *k = e->keys;
    struct tc_buf why = {0};
    pthread_mutex_lock(&k->unwrapping);
    const struct held_ring *held = current_ring(k);
    bool is_held = is_same_ring(held, s) &&
                   (held->record.version > s->version ||
                    tc_slice_eq(tc_buf_slice(&held->stored), tc_buf_slice(&s->stored)));
    if (!is_held && may_unwrap(k, s, has_fallback)) {
        is_held = unwrap_version(k, held, s, &why);
        tc_buf_clear(&k->failed.stored);
        tc_buf_append_slice(&k->failed.stored, is_held ? TC_SLICE_EMPTY : tc_buf_slice(&s->stored));
        k->failed.retry_ns = tc_clock_mono_ns(k->clock) + UNWRAP_RETRY_MS * MS_NS;
        (void)snprintf(k->failed.why, sizeof k->failed.why, "%.*s",
                       TC_SLICE_ARGS(tc_buf_slice(&why)));
    }
    tc_err err = is_held ? TC_OK
                         : encrypted__fail(e, TC_EKEY, "cannot unwrap the archive's key ring: %s",
                                           k->failed.why);
    pthread_mutex_unlock(&k->unwrapping);
    tc_buf_deinit(&why);
    return err;
}

/* ---- reading the stored ring */

/* Without this check, an archive that has lost its ring would pass for a plain one. */
static tc_err check_ringless(struct encrypted_store *e, const struct held_ring *held,
                             struct stored_ring *s) {
    struct data_sample sample;
    TC_TRY(walk__sample(e->inner, &sample));
    if (sample.exists && sample.ring_id == 0 && held && held->record.is_complete)
        return encrypted__fail(e, TC_EKEY,
                               "the encrypted archive has been replaced by a plain one; check "
                               "--archive, and restart this daemon if that is intended");
    if (sample.ring_id == 0 || (held && sample.ring_id == held->record.ring_id))
        return TC_OK;
    TC_TRY(versions__find_newest(e->inner, s)); /* it may have just been created */
    if (s->version != 0)
        return TC_OK;
    return encrypted__fail(e, TC_EKEY,
                           "the archive is encrypted, but its key ring is missing; " RESTORE_IT);
}

/* In an archive without data, version 1 is the claim of a writer that has not stored its ring. */
static tc_err report_lost_version(struct encrypted_store *e, uint64_t version) {
    struct data_sample sample = {.exists = true};
    if (version == 1)
        TC_TRY(walk__sample(e->inner, &sample));
    if (!sample.exists)
        return encrypted__fail(e, TC_EKEY,
                               "the archive has no data and an unfinished key ring; if this lasts "
                               "for more than five minutes, move the empty object "
                               "keys/00000000000000000001 out of the archive");
    return encrypted__fail(
        e, TC_EKEY, "the archive's key ring has no intact copy of version %" PRIu64 "; " RESTORE_IT,
        version);
}

tc_err keys__find_stored(struct encrypted_store *e, const struct held_ring *held,
                         struct stored_ring *ret) {
    tc_err err = versions__find_newest(e->inner, ret);
    if (err == TC_OK && ret->version == 0)
        err = check_ringless(e, held, ret);
    if (err == TC_EUNSUPPORTED)
        return encrypted__fail(e, TC_EKEY, "the archive's key ring needs a later release");
    if (err == TC_OK && ret->stored.len == 0 && ret->version > (held ? held->record.version : 0))
        return report_lost_version(e, ret->version);
    return err;
}

static tc_err store_again(struct encrypted_store *e, const struct held_ring *held) {
    uint32_t written = 0;
    tc_err err =
        versions__store(e->inner, held->record.version, tc_buf_slice(&held->stored), &written);
    return err == TC_EEXISTS ? TC_EUNAVAILABLE : err; /* a retry reads the other writer's ring */
}

/* Set *ret_is_stored if the archive has the keys that the process holds afterwards. That can be so
 * in spite of TC_EKEY, because later versions keep all keys. */
static tc_err reload_ring(struct encrypted_store *e, const struct held_ring *held,
                          enum keys_use use, bool *ret_is_stored) {
    struct stored_ring s = {0};
    tc_err err = keys__find_stored(e, held, &s);
    const bool is_behind = is_same_ring(held, &s) && s.version < held->record.version;
    const bool is_ahead = is_same_ring(held, &s) && s.version > held->record.version;
    if (err == TC_OK && held && (s.stored.len == 0 || is_behind)) {
        const bool writes = use == KEYS_WRITE || use == KEYS_PUT;
        err = writes ? store_again(e, held) : TC_OK;
        *ret_is_stored = writes && err == TC_OK;
    } else if (err == TC_OK) {
        err = s.version != 0 ? adopt_version(e, &s, is_ahead && use != KEYS_NEWEST) : TC_OK;
        *ret_is_stored = err == TC_OK || is_ahead;
    }
    tc_buf_deinit(&s.stored);
    return err;
}

tc_err keys__get(struct encrypted_store *e, enum keys_use use, const struct held_ring **ret_held) {
    struct objstore_keys *k = e->keys;
    const uint64_t began_ns = tc_clock_mono_ns(k->clock);
    pthread_mutex_lock(&k->lock);
    const struct held_ring *held = *ret_held = k->held;
    const uint64_t lease_ns = use == KEYS_NEWEST ? 0 : k->lease_ns;
    pthread_mutex_unlock(&k->lock);
    const uint64_t grace_ns = held && use == KEYS_READ ? OBJSTORE_KEYS_READ_GRACE_MS * MS_NS : 0;
    tc_err err = TC_ESTALE;
    if (lease_ns != 0 && began_ns < lease_ns + grace_ns) {
        err = held && use == KEYS_PUT ? versions__confirm_stored(e->inner, held) : TC_OK;
        if (err != TC_ESTALE)
            return err;
    } else if (lease_ns != 0) {
        err = versions__confirm(e->inner, held);
    }
    bool is_stored = err == TC_OK;
    if (err == TC_ESTALE)
        err = reload_ring(e, held, use, &is_stored);
    if (err != TC_OK && err != TC_EKEY)
        return err;

    pthread_mutex_lock(&k->lock);
    *ret_held = k->held;
    k->lease_ns = is_stored ? max_u64(k->lease_ns, began_ns + OBJSTORE_KEYS_LEASE_MS * MS_NS) : 0;
    (void)snprintf(k->problem, sizeof k->problem, "%s", err == TC_EKEY ? e->why : "");
    pthread_mutex_unlock(&k->lock);
    if (err == TC_EKEY && (!is_stored || use == KEYS_NEWEST))
        return err;
    e->why[0] = 0;
    return TC_OK;
}
