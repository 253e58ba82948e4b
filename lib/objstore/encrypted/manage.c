/* Creates, changes and repairs the archive's key ring. */
#include "objstore/encrypted/encrypted_private.h"

enum {
    RACES_MAX = 10,
};

enum ring_change {
    RING_ROTATE,
    RING_REWRAP,
    RING_MARK_COMPLETE,
};

/* ---- inspection and repair */

tc_err objstore_encryption_status(struct objstore *o,
                                  struct objstore_encryption_status *ret_status) {
    struct encrypted_store *e = encrypted__begin(o);
    struct stored_ring s = {0};
    uint32_t outdated = 0;
    tc_err err = keys__find_stored(e, /* held= */ NULL, &s);
    tc_buf_deinit(&s.stored);
    TC_TRY(err);
    TC_TRY(versions__count_outdated(e->inner, s.record.first_kept, &outdated));
    *ret_status = (struct objstore_encryption_status){.is_enabled = s.version != 0,
                                                      .is_complete = s.record.is_complete,
                                                      .ring = s.record.info,
                                                      .lost_copies = s.lost_copies,
                                                      .outdated_copies = outdated};
    return TC_OK;
}

tc_err objstore_encryption_check(struct objstore *o) {
    struct encrypted_store *e = encrypted__begin(o);
    const struct held_ring *held = NULL;
    struct tc_buf why = {0};
    TC_TRY(keys__get(e, KEYS_READ, &held));
    const bool is_newest = objstore_keys_usable(e->keys, &why);
    tc_buf_deinit(&why);
    return is_newest ? TC_OK : keys__get(e, KEYS_NEWEST, &held);
}

/* Older versions are erased only once the newest has all its copies. */
static tc_err repair_newest(struct encrypted_store *e, uint32_t *ret_rewritten) {
    const struct held_ring *held = NULL;
    struct data_sample sample = {.exists = true};
    TC_TRY(keys__get(e, KEYS_NEWEST, &held));
    if (held == NULL)
        return TC_OK;
    if (versions__confirm(e->inner, held) != TC_OK)
        TC_TRY(walk__sample(e->inner, &sample));
    /* An emptied archive stays empty, so that another cluster can use it. Once version 1 has been
     * claimed, no other ring can be created, so this one must be stored. */
    if (!sample.exists && versions__confirm(e->inner, /* held= */ NULL) != TC_ESTALE)
        return TC_OK;
    TC_TRY(versions__store(e->inner, held->record.version, tc_buf_slice(&held->stored),
                           ret_rewritten));
    return versions__erase_outdated(e->inner, held->record.first_kept);
}

tc_err objstore_encryption_repair(struct objstore *o, uint32_t *ret_rewritten) {
    struct encrypted_store *e = encrypted__begin(o);
    tc_err err = TC_EEXISTS;
    *ret_rewritten = 0;
    for (int races = 0; err == TC_EEXISTS && races < RACES_MAX; races++)
        err = repair_newest(e, ret_rewritten);
    if (err != TC_EEXISTS)
        return err;
    return encrypted__fail(e, err,
                           "the newest objects under keys/ and keys-copy/ differ; check whether "
                           "two archives were mixed");
}

/* ---- copies of the archive */

/* The copy's own ring is not unwrapped, because its root key may have been destroyed. */
static tc_err check_same_ring(struct objstore *copy, const struct held_ring *held) {
    struct stored_ring s = {0};
    const tc_err err = versions__find_newest(copy, &s);
    struct data_sample sample = {.exists = s.stored.len > 0, .ring_id = s.record.ring_id};
    tc_buf_deinit(&s.stored);
    TC_TRY(err);
    if (!sample.exists)
        TC_TRY(walk__sample(copy, &sample));
    return sample.exists && sample.ring_id != held->record.ring_id ? TC_EEXISTS : TC_OK;
}

tc_err objstore_encryption_share(struct objstore *o, struct objstore *copy) {
    struct encrypted_store *e = encrypted__begin(copy);
    const struct held_ring *held = NULL;
    uint32_t written = 0;
    const tc_err err = manage__require_ring(encrypted__begin(o), &held);
    if (err != TC_OK)
        return encrypted__fail(e, err, "the archive's key ring is unreadable: %s",
                               objstore_error_text(o, err));
    TC_TRY(check_same_ring(e->inner, held));
    TC_TRY(versions__store(e->inner, held->record.version, tc_buf_slice(&held->stored), &written));
    return repair_newest(e, &written);
}

/* ---- new versions */

/* Wrap the ring, unless record.wrapped is set, and store it. Errors: those of versions__store. */
static tc_err store_version(struct encrypted_store *e, struct ring_record record,
                            const struct crypto_ring *ring, const struct crypto_root *root) {
    struct tc_buf wrapped = {0}, stored = {0}, why = {0};
    uint32_t written = 0;
    tc_err err = TC_OK;
    if (record.wrapped.len == 0) {
        if (crypto_ring_wrap(ring, root, e->keys->random, &wrapped, &why) != TC_OK)
            err = encrypted__fail(e, TC_EKEY, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&why)));
        record.wrapped = tc_buf_slice(&wrapped);
    }
    if (err == TC_OK) {
        ring_record_encode(&record, ring, e->keys->random, &stored);
        err = record.version == 1
                  ? versions__store_first(e->inner, tc_buf_slice(&stored))
                  : versions__store(e->inner, record.version, tc_buf_slice(&stored), &written);
    }
    tc_buf_deinit(&wrapped);
    tc_buf_deinit(&stored);
    tc_buf_deinit(&why);
    return err;
}

/* Like every version, the new one is used only after it has been read back and unwrapped. */
tc_err manage__create_ring(struct encrypted_store *e, const struct crypto_root *root,
                           bool is_complete) {
    const struct held_ring *held = NULL;
    struct ring_record first = {.version = 1, .first_kept = 1, .is_complete = is_complete};
    TC_TRY(keys__get(e, KEYS_NEWEST, &held));
    if (held)
        return TC_OK;
    while (first.ring_id == 0)
        crypto_random_fill(e->keys->random, &first.ring_id, sizeof first.ring_id);
    struct crypto_ring *ring = crypto_ring_new(CRYPTO_RING_ARCHIVE, e->keys->random);
    tc_err err = store_version(e, first, ring, root);
    crypto_ring_free(ring);
    return err == TC_OK || err == TC_EEXISTS ? keys__get(e, KEYS_NEWEST, &held) : err;
}

tc_err manage__require_ring(struct encrypted_store *e, const struct held_ring **ret_held) {
    TC_TRY(keys__get(e, KEYS_NEWEST, ret_held));
    if (*ret_held)
        return TC_OK;
    return encrypted__fail(e, TC_ENOTFOUND,
                           "the archive is not encrypted; run `tercet encryption enable`");
}

/* A rotation keeps the earlier versions as spare copies, unless other root keys wrap them. */
static tc_err store_successor(struct encrypted_store *e, const struct held_ring *held,
                              enum ring_change change) {
    const struct crypto_root *root = crypto_root_for(e->keys->root, held->record.wrapped);
    struct ring_record next = held->record;
    char names[CRYPTO_ROOT_NAMES_BYTES];
    crypto_root_names(root, names);
    next.version++;
    if (change != RING_ROTATE || strcmp(names, held->record.info.wrapped_by) != 0)
        next.first_kept = next.version;
    if (change == RING_MARK_COMPLETE)
        next.is_complete = true;
    else
        next.wrapped = TC_SLICE_EMPTY;
    struct crypto_ring *ring = crypto_ring_copy(held->ring);
    tc_err err = change == RING_ROTATE ? crypto_ring_rotate(ring, e->keys->random) : TC_OK;
    if (err == TC_OK)
        err = store_version(e, next, ring, root);
    crypto_ring_free(ring);
    return err;
}

static tc_err change_ring(struct encrypted_store *e, enum ring_change change) {
    const struct held_ring *held = NULL;
    uint32_t rewritten = 0;
    tc_err err = TC_EEXISTS;
    for (int races = 0; err == TC_EEXISTS && races < RACES_MAX; races++) {
        TC_TRY(manage__require_ring(e, &held));
        const bool is_done = change == RING_MARK_COMPLETE && held->record.is_complete;
        err = is_done ? TC_OK : store_successor(e, held, change);
    }
    TC_TRY(err);
    return objstore_encryption_repair(&e->store, &rewritten);
}

/* Even an empty archive needs a migration, because a plain put may be in progress. */
tc_err objstore_encryption_enable(struct objstore *o) {
    struct encrypted_store *e = encrypted__begin(o);
    return manage__create_ring(e, e->keys->root, /* is_complete= */ false);
}

tc_err objstore_encryption_rotate(struct objstore *o) {
    return change_ring(encrypted__begin(o), RING_ROTATE);
}

tc_err objstore_encryption_rewrap(struct objstore *o) {
    return change_ring(encrypted__begin(o), RING_REWRAP);
}

tc_err manage__mark_complete(struct encrypted_store *e) {
    return change_ring(e, RING_MARK_COMPLETE);
}
