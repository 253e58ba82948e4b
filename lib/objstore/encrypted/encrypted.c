#include "objstore/encrypted/encrypted_private.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <stdarg.h>
#include <stdio.h>

static bool is_wrapper(const struct objstore *o);

static struct encrypted_store *wrapper_of(struct objstore *o) {
    TC_ASSERT(is_wrapper(o));
    return TC_CONTAINER(o, struct encrypted_store, store);
}

struct encrypted_store *encrypted__begin(struct objstore *o) {
    struct encrypted_store *e = wrapper_of(o);
    e->why[0] = 0;
    e->met_foreign_key = false;
    return e;
}

tc_err encrypted__fail(struct encrypted_store *e, tc_err err, const char *format, ...) {
    va_list args;
    va_start(args, format);
    (void)vsnprintf(e->why, sizeof e->why, format, args);
    va_end(args);
    if (err == TC_EKEY)
        memcpy(e->access_failure, e->why, sizeof e->why);
    return err;
}

const char *objstore_access_failure(struct objstore *o) {
    const struct encrypted_store *e = wrapper_of(o);
    return e->access_failure[0] ? e->access_failure : NULL;
}

bool objstore_met_foreign_key(struct objstore *o) {
    return is_wrapper(o) && wrapper_of(o)->met_foreign_key;
}

static tc_err note_access_failure(struct objstore *o, const char *key, tc_err err) {
    struct encrypted_store *e = wrapper_of(o);
    if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT && err != TC_ELIMIT &&
        err != TC_EKEY)
        (void)snprintf(e->access_failure, sizeof e->access_failure,
                       "cannot read %.120s in the archive: %.600s", key,
                       objstore_error_text(o, err));
    return err;
}

/* Probes test the inner store, and hold one constant byte. */
static bool is_probe(const char *key) {
    return tc_slice_has_prefix(tc_slice_str(key), TC_SLICE_LIT("probe/"));
}

/* ---- writing */

/* An archive that gets its ring before its first object never needs a migration. */
static tc_err create_required_ring(struct encrypted_store *e) {
    const struct crypto_root *root = e->keys->root;
    struct data_sample sample;
    if (root == NULL && e->need == OBJSTORE_ENCRYPTION_REQUIRED)
        return encrypted__fail(e, TC_EKEY,
                               "the cluster is encrypted, so nothing is archived in plain: give "
                               "this daemon the storage nodes' --root-key");
    TC_TRY(walk__sample(e->inner, &sample));
    return manage__create_ring(e, root ? root : crypto_root_development(),
                               /* is_complete= */ !sample.exists && !e->has_seen_plain);
}

static tc_err ring_for_writing(struct encrypted_store *e, enum keys_use use,
                               const struct held_ring **ret_held) {
    TC_TRY(keys__get(e, use, ret_held));
    if (*ret_held != NULL || e->need == OBJSTORE_ENCRYPTION_OPTIONAL)
        return TC_OK;
    TC_TRY(create_required_ring(e));
    TC_TRY(keys__get(e, KEYS_WRITE, ret_held));
    return *ret_held ? TC_OK : TC_EUNAVAILABLE;
}

/* A migration waits only for the puts that end within their lease. A slower put must therefore
 * check whether the archive is still plain. */
static tc_err put_plain(struct encrypted_store *e, const char *key, struct tc_slice bytes) {
    const struct held_ring *held = NULL;
    struct objstore_migration migration = {0};
    tc_err err = objstore_put(e->inner, key, bytes);
    if (err != TC_OK && err != TC_EEXISTS)
        return err;
    e->has_seen_plain = true;
    TC_TRY(keys__get(e, KEYS_WRITE, &held));
    if (held == NULL)
        return err;
    return err == TC_OK ? migrate__object(e, key, &migration)
                        : objstore__compare_existing(&e->store, key, bytes);
}

/* The put may have arrived in the successor of a lost archive, which has another ring. */
static tc_err follow_new_ring(struct encrypted_store *e, const char *key, struct tc_slice bytes,
                              struct tc_slice stored) {
    const struct held_ring *held = NULL;
    struct tc_buf again = {0};
    TC_TRY(keys__get(e, KEYS_PUT, &held));
    TC_ASSERT(held != NULL);
    if (held->record.ring_id == encrypted_object_ring_id(stored))
        return TC_OK;
    encrypted_object_encode(held->ring, held->record.ring_id, e->keys->random, key, bytes, &again);
    const tc_err err = objstore_replace(e->inner, key, &stored, tc_buf_slice(&again));
    tc_buf_deinit(&again);
    if (err == TC_ESTALE || err == TC_EUNSUPPORTED)
        return encrypted__fail(e, TC_EUNAVAILABLE,
                               "the archive was replaced while %s was being stored", key);
    return err;
}

static tc_err put_object(struct objstore *o, const char *key, struct tc_slice bytes) {
    struct encrypted_store *e = encrypted__begin(o);
    const struct held_ring *held = NULL;
    struct tc_buf stored = {0};
    if (bytes.len > OBJSTORE_OBJECT_BYTES_MAX)
        return TC_ELIMIT;
    if (is_probe(key))
        return objstore_put(e->inner, key, bytes);
    TC_TRY(ring_for_writing(e, KEYS_PUT, &held));
    if (held == NULL)
        return put_plain(e, key, bytes);
    encrypted_object_encode(held->ring, held->record.ring_id, e->keys->random, key, bytes, &stored);
    tc_err err = objstore_put(e->inner, key, tc_buf_slice(&stored));
    if (err == TC_OK)
        err = follow_new_ring(e, key, bytes, tc_buf_slice(&stored));
    /* Equal bytes never encrypt alike, so the inner store cannot recognize them. */
    if (err == TC_EEXISTS)
        err = objstore__compare_existing(o, key, bytes);
    /* A rejected plain object is authentic if it has these very bytes. */
    if (err == TC_EKEY && objstore_replace(e->inner, key, &bytes, tc_buf_slice(&stored)) == TC_OK)
        err = TC_OK;
    tc_buf_deinit(&stored);
    return err;
}

tc_err objstore_encrypt_bytes(struct objstore *o, const char *name, struct tc_slice plain,
                              struct tc_buf *out) {
    struct encrypted_store *e = encrypted__begin(o);
    const struct held_ring *held = NULL;
    TC_TRY(ring_for_writing(e, KEYS_WRITE, &held));
    if (held)
        encrypted_object_encode(held->ring, held->record.ring_id, e->keys->random, name, plain,
                                out);
    else
        tc_buf_append_slice(out, plain);
    return TC_OK;
}

/* A process that cannot read the archive cannot know what is safe to delete. */
static tc_err remove_object(struct objstore *o, const char *key) {
    struct encrypted_store *e = encrypted__begin(o);
    const struct held_ring *held = NULL;
    TC_TRY(keys__get(e, KEYS_READ, &held));
    return objstore_remove(e->inner, key);
}

/* ---- reading */

static bool has_key_for(const struct held_ring *held, const struct encrypted_object *object) {
    return held && held->record.ring_id == object->ring_id &&
           crypto_stamp_generation(object->blob.data) <= held->record.info.newest;
}

static tc_err decrypt_object(struct encrypted_store *e, const struct held_ring *held,
                             const char *key, struct tc_slice stored, struct tc_buf *out) {
    struct encrypted_object object;
    tc_err err = encrypted_object_decode(key, stored, &object);
    if (err == TC_EUNSUPPORTED)
        return encrypted__fail(e, TC_EKEY, "%s was encrypted by a later release", key);
    TC_TRY(err);
    if (!has_key_for(held, &object))
        TC_TRY(keys__get(e, KEYS_NEWEST, &held));
    e->met_foreign_key = held && held->record.ring_id != object.ring_id;
    if (!has_key_for(held, &object))
        return encrypted__fail(e, TC_EKEY,
                               "%s is encrypted with a key that the archive does not have: it "
                               "comes from another archive, or keys/ is incomplete",
                               key);
    if (encrypted_object_decrypt(&object, held->ring, key, out) != TC_OK)
        return encrypted__fail(e, TC_EKEY,
                               "%s has a valid checksum but fails authentication: it was altered, "
                               "or keys/ was replaced",
                               key);
    return TC_OK;
}

/* A stalled writer or a bucket's version history can leave an intact plain object. That is not
 * damage, but nothing authenticates it, so only the operator can accept it. */
static tc_err reject_plain(struct encrypted_store *e, const char *key, struct tc_slice stored) {
    if (!encrypted_object_has_plain_header(stored))
        return encrypted__fail(e, TC_ECORRUPT, "%s is damaged or not encrypted", key);
    return encrypted__fail(e, TC_EKEY,
                           "%s is plain, but the archive is encrypted: run `tercet encryption "
                           "enable` to accept and encrypt it, or move it away",
                           key);
}

/* Turn the stored form at the end of `out`, from `start` on, into the content. `held` must date
 * from before the object was read, since a migration may have finished in the meantime. */
static tc_err open_stored(struct encrypted_store *e, const struct held_ring *held, const char *key,
                          size_t start, struct tc_buf *out) {
    const struct tc_slice stored = tc_slice_from(tc_buf_slice(out), start);
    const bool is_plain = encrypted_object_ring_id(stored) == 0;
    struct tc_buf content = {0};
    if (is_plain && !(held && held->record.is_complete)) {
        e->has_seen_plain = true;
        return TC_OK;
    }
    tc_err err =
        is_plain ? reject_plain(e, key, stored) : decrypt_object(e, held, key, stored, &content);
    out->len = start;
    tc_buf_append_slice(out, tc_buf_slice(&content));
    tc_buf_deinit(&content);
    return err;
}

static tc_err get_object(struct objstore *o, const char *key, struct tc_buf *out) {
    struct encrypted_store *e = encrypted__begin(o);
    const struct held_ring *held = NULL;
    const size_t start = out->len;
    tc_err err = keys__get(e, KEYS_READ, &held);
    if (err == TC_OK)
        err = objstore_get(e->inner, key, out);
    if (err == TC_OK && !is_probe(key))
        err = open_stored(e, held, key, start, out);
    return note_access_failure(o, key, err);
}

tc_err objstore_decrypt_bytes(struct objstore *o, const char *name, struct tc_slice stored,
                              struct tc_buf *out) {
    struct encrypted_store *e = encrypted__begin(o);
    const struct held_ring *held = NULL;
    const size_t start = out->len;
    TC_TRY(keys__get(e, KEYS_READ, &held));
    tc_buf_append_slice(out, stored);
    return open_stored(e, held, name, start, out);
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    struct tc_buf content = {0};
    tc_err err = get_object(o, key, &content);
    if (err == TC_OK && (offset > content.len || len > content.len - offset))
        err = TC_EEND;
    if (err == TC_OK && len > 0)
        tc_buf_append(out, content.data + offset, len);
    tc_buf_deinit(&content);
    return err;
}

static tc_err head_object(struct objstore *o, const char *key, uint64_t *ret_size_bytes) {
    struct tc_buf content = {0};
    tc_err err = get_object(o, key, &content);
    if (err == TC_OK)
        *ret_size_bytes = content.len;
    tc_buf_deinit(&content);
    return err;
}

/* ---- calls that need no key */

static tc_err list_objects(struct objstore *o, const char *prefix, const char *after,
                           objstore_visit *visit, void *user, bool *ret_more) {
    tc_err err = objstore_list(encrypted__begin(o)->inner, prefix, after, visit, user, ret_more);
    return note_access_failure(o, prefix, err);
}

static tc_err sync_object(struct objstore *o, const char *key) {
    return objstore_sync(encrypted__begin(o)->inner, key);
}

static const char *last_failure(struct objstore *o) {
    struct encrypted_store *e = wrapper_of(o);
    return e->why[0] || !e->inner->ops->why ? e->why : e->inner->ops->why(e->inner);
}

static bool is_transient(struct objstore *o) {
    struct encrypted_store *e = wrapper_of(o);
    return e->why[0] == 0 && e->inner->ops->transient && e->inner->ops->transient(e->inner);
}

static void free_store(struct objstore *o) {
    struct encrypted_store *e = wrapper_of(o);
    objstore_free(e->inner);
    free(e);
}

static const struct objstore_ops ENCRYPTED_OPS = {
    .put = put_object,
    .get = get_object,
    .get_range = get_range,
    .head = head_object,
    .list = list_objects,
    .remove = remove_object,
    .free = free_store,
    .why = last_failure,
    .sync = sync_object,
    .transient = is_transient,
};

static bool is_wrapper(const struct objstore *o) {
    return o->ops == &ENCRYPTED_OPS;
}

struct objstore *objstore_encrypted_new(struct objstore *inner, struct objstore_keys *keys) {
    struct encrypted_store *e = tc_calloc(1, sizeof *e);
    e->store.ops = &ENCRYPTED_OPS;
    e->inner = inner;
    e->keys = keys;
    return &e->store;
}

tc_err objstore_require_encryption(struct objstore *o, enum objstore_encryption need) {
    if (!is_wrapper(o))
        return need == OBJSTORE_ENCRYPTION_OPTIONAL ? TC_OK : TC_EKEY;
    wrapper_of(o)->need = need;
    return TC_OK;
}
