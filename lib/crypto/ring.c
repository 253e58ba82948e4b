#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "crypto/crypto_private.h"

#include <openssl/crypto.h>
#include <pthread.h>

struct crypto_ring {
    enum crypto_ring_purpose purpose;
    pthread_mutex_t lock;    /* guards `keys`, and changes of the two generations */
    _Atomic uint32_t oldest; /* ciphers read these without the lock */
    _Atomic uint32_t newest;
    struct tc_buf keys; /* from the oldest to the newest */
};

static void lock(const struct crypto_ring *ring) {
    pthread_mutex_lock((pthread_mutex_t *)&ring->lock);
}

static void unlock(const struct crypto_ring *ring) {
    pthread_mutex_unlock((pthread_mutex_t *)&ring->lock);
}

/* Return the keys from `generation` on, which may be one past the newest. */
static struct tc_slice keys_from(const struct crypto_ring *ring, uint64_t generation) {
    TC_ASSERT(generation >= ring->oldest && generation <= (uint64_t)ring->newest + 1);
    return tc_slice_from(tc_buf_slice(&ring->keys), (generation - ring->oldest) * CRYPTO_KEY_BYTES);
}

/* The keys move to a new buffer, because growing the old one would leave a copy in freed memory. */
static void set_keys(struct crypto_ring *ring, uint32_t oldest, struct tc_slice kept,
                     struct tc_slice added) {
    struct tc_buf keys = {0};
    tc_buf_reserve(&keys, kept.len + added.len);
    tc_buf_append_slice(&keys, kept);
    tc_buf_append_slice(&keys, added);
    TC_ASSERT(oldest > 0 && keys.len > 0 && keys.len % CRYPTO_KEY_BYTES == 0);
    crypto_wipe_buf(&ring->keys);
    ring->keys = keys;
    ring->oldest = oldest;
    ring->newest = oldest + (uint32_t)(keys.len / CRYPTO_KEY_BYTES - 1);
}

static tc_err add_keys(struct crypto_ring *ring, struct tc_slice added) {
    if ((ring->keys.len + added.len) / CRYPTO_KEY_BYTES > CRYPTO_RING_KEYS_MAX ||
        added.len / CRYPTO_KEY_BYTES > UINT32_MAX - ring->newest)
        return TC_ELIMIT;
    set_keys(ring, ring->oldest, tc_buf_slice(&ring->keys), added);
    return TC_OK;
}

struct crypto_ring *crypto__ring_import(enum crypto_ring_purpose purpose, uint32_t oldest,
                                        struct tc_slice keys) {
    struct crypto_ring *ring = tc_calloc(1, sizeof *ring);
    ring->purpose = purpose;
    pthread_mutex_init(&ring->lock, NULL);
    set_keys(ring, oldest, keys, TC_SLICE_EMPTY);
    return ring;
}

uint32_t crypto__ring_export(const struct crypto_ring *ring, struct tc_buf *ret_keys) {
    lock(ring);
    uint32_t oldest = ring->oldest;
    tc_buf_append_slice(ret_keys, tc_buf_slice(&ring->keys));
    unlock(ring);
    return oldest;
}

struct crypto_ring *crypto__ring_of(const struct crypto_key *key) {
    return crypto__ring_import(CRYPTO_RING_SCRATCH, 1, tc_slice(key, sizeof *key));
}

struct crypto_ring *crypto_ring_new(enum crypto_ring_purpose purpose,
                                    struct crypto_random *random) {
    struct crypto_key key;
    crypto_random_fill(random, &key, sizeof key);
    struct crypto_ring *ring = crypto__ring_import(purpose, 1, tc_slice(&key, sizeof key));
    crypto_wipe(&key, sizeof key);
    return ring;
}

struct crypto_ring *crypto_ring_copy(const struct crypto_ring *ring) {
    lock(ring);
    struct crypto_ring *copy =
        crypto__ring_import(ring->purpose, ring->oldest, tc_buf_slice(&ring->keys));
    unlock(ring);
    return copy;
}

void crypto_ring_free(struct crypto_ring *ring) {
    if (ring == NULL)
        return;
    crypto_wipe_buf(&ring->keys);
    pthread_mutex_destroy(&ring->lock);
    free(ring);
}

enum crypto_ring_purpose crypto__ring_purpose(const struct crypto_ring *ring) {
    return ring->purpose;
}

uint32_t crypto_ring_newest(const struct crypto_ring *ring) {
    return ring->newest;
}

uint32_t crypto_ring_oldest(const struct crypto_ring *ring) {
    return ring->oldest;
}

bool crypto__ring_key(const struct crypto_ring *ring, uint32_t generation,
                      struct crypto_key *ret_key) {
    lock(ring);
    bool found = generation >= ring->oldest && generation <= ring->newest;
    if (found)
        memcpy(ret_key, keys_from(ring, generation).data, sizeof *ret_key);
    unlock(ring);
    return found;
}

tc_err crypto_ring_rotate(struct crypto_ring *ring, struct crypto_random *random) {
    struct crypto_key key;
    crypto_random_fill(random, &key, sizeof key);
    lock(ring);
    tc_err err = add_keys(ring, tc_slice(&key, sizeof key));
    unlock(ring);
    crypto_wipe(&key, sizeof key);
    return err;
}

void crypto_ring_drop_before(struct crypto_ring *ring, uint32_t generation) {
    lock(ring);
    TC_ASSERT(generation <= ring->newest);
    if (generation > ring->oldest)
        set_keys(ring, generation, keys_from(ring, generation), TC_SLICE_EMPTY);
    unlock(ring);
}

static bool are_related(const struct crypto_ring *a, const struct crypto_ring *b) {
    uint64_t first = max_u64(a->oldest, b->oldest), last = min_u64(a->newest, b->newest);
    return first <= last && CRYPTO_memcmp(keys_from(a, first).data, keys_from(b, first).data,
                                          (last - first + 1) * CRYPTO_KEY_BYTES) == 0;
}

tc_err crypto_ring_update(struct crypto_ring *ring, const struct crypto_ring *from) {
    struct crypto_ring *source = crypto_ring_copy(from); /* avoids holding two locks */
    lock(ring);
    tc_err err = are_related(ring, source) ? TC_OK : TC_EKEY;
    if (err == TC_OK && source->newest > ring->newest)
        err = add_keys(ring, keys_from(source, (uint64_t)ring->newest + 1));
    unlock(ring);
    crypto_ring_free(source);
    return err;
}
