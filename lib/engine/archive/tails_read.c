/* Finds and reads the bundles that other processes have stored. */
#include "engine/archive/tails.h"

#include "base/assert.h"

#include <stdlib.h>

enum {
    LIST_ATTEMPTS = 5, /* attempts, if a listed bundle is deleted before it is read */
    NEWEST_TRIES = 8,  /* how many of the newest bundles are tried to find the floor */
};

struct listing {
    uint64_t first;
    uint64_t last;
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
};

static void note_bundle(void *user, const char *key, uint64_t size_bytes) {
    struct listing *l = user;
    (void)size_bytes;
    memcpy(l->key, key, strlen(key) + 1);
    l->last = strtoull(key + strlen(ARCHIVE_BUNDLE_PREFIX), NULL, 10);
    l->first = l->first ? l->first : l->last;
}

/* List the bundles above `number`. */
static tc_err list_bundles(struct archive_tails *t, uint64_t number, struct listing *l) {
    bool more = true;
    *l = (struct listing){0};
    if (number != 0)
        archive_bundle_key(number, l->key);
    while (more)
        TC_TRY(objstore_list(t->store, ARCHIVE_BUNDLE_PREFIX, l->key[0] ? l->key : NULL,
                             note_bundle, l, &more));
    return TC_OK;
}

struct reading {
    struct tc_buf object;
    struct tc_buf scratch;
    struct archive_bundle bundle; /* views into the two buffers */
};

static tc_err read_bundle(struct archive_tails *t, uint64_t number, struct reading *r) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_bundle_key(number, key);
    tc_buf_clear(&r->object);
    TC_TRY(objstore_get(t->store, key, &r->object));
    tc_err err = archive_bundle_decode(tc_buf_slice(&r->object), &r->scratch, &r->bundle);
    return err == TC_OK && r->bundle.number != number ? TC_ECORRUPT : err;
}

static void skip_damaged_bundle(struct archive_tails *t, uint64_t number) {
    t->damaged = t->damaged ? t->damaged : number;
    t->number = number;
}

static void notify_touched(const struct archive_tails *t, const struct archive_bundle *b) {
    struct tc_slice rest = b->pieces;
    struct archive_segment piece;
    while (t->touched && archive_piece_next(&rest, &piece))
        t->touched(t->user, piece.group_id);
}

/* Read and apply the next bundle. Fails with TC_ENOTFOUND if it does not exist or was deleted. */
static tc_err apply_next_bundle(struct archive_tails *t, struct reading *r) {
    tc_err err = read_bundle(t, t->number + 1, r);
    if (err == TC_OK) {
        archive_tails_apply(t, &r->bundle);
        notify_touched(t, &r->bundle);
    } else if (err == TC_ECORRUPT || err == TC_ELIMIT) {
        skip_damaged_bundle(t, t->number + 1);
    } else {
        return err;
    }
    return TC_OK;
}

/* Clear the tails and start again at the floor of the newest readable bundle. The floor never
 * decreases, so an older bundle's floor is safe too. */
static tc_err restart_at_floor(struct archive_tails *t, const struct listing *l,
                               struct reading *r) {
    uint64_t floor = l->first;
    const uint64_t next = t->number + 1;
    archive_tails_clear(t);
    for (uint64_t i = 0; i < NEWEST_TRIES && l->last - i >= l->first; i++) {
        tc_err err = read_bundle(t, l->last - i, r);
        if (err == TC_OK)
            floor = r->bundle.floor;
        if (err == TC_OK)
            break;
        if (err != TC_ECORRUPT && err != TC_ELIMIT)
            return err;
    }
    t->number = floor - 1;
    if (t->skipped && floor > next)
        t->skipped(t->user);
    return TC_OK;
}

/* A listing may be stale, so first request the next bundles by number. Then list, because this
 * process may be so far behind that its next bundle has already been deleted. */
static tc_err read_new_bundles(struct archive_tails *t, struct reading *r) {
    struct listing l;
    tc_err err = t->number != 0 ? TC_OK : TC_ENOTFOUND;
    while (err == TC_OK)
        err = apply_next_bundle(t, r);
    for (int tries = 0; err == TC_ENOTFOUND && tries < LIST_ATTEMPTS; tries++) {
        TC_TRY(list_bundles(t, t->number, &l));
        if (l.last == 0)
            return TC_OK;
        err = t->number == 0 || l.first != t->number + 1 ? restart_at_floor(t, &l, r) : TC_OK;
        while (err == TC_OK && t->number < l.last) {
            err = apply_next_bundle(t, r);
            if (err == TC_ENOTFOUND && tries + 1 == LIST_ATTEMPTS) {
                skip_damaged_bundle(t, t->number + 1); /* it is lost, not obsolete */
                err = TC_OK;
            }
        }
    }
    return err == TC_ENOTFOUND ? TC_EUNAVAILABLE : err;
}

tc_err archive_tails_refresh(struct archive_tails *t) {
    struct reading r = {0};
    tc_err err = read_new_bundles(t, &r);
    tc_buf_deinit(&r.object);
    tc_buf_deinit(&r.scratch);
    return err;
}

/* The listing that ended at `listed` may be stale, so also request the following bundles. */
static tc_err read_newest_floor(struct archive_tails *t, uint64_t listed, uint64_t *ret_floor) {
    struct reading r = {0};
    uint64_t number = listed;
    tc_err err;
    for (; (err = read_bundle(t, number, &r)) == TC_OK; number++)
        *ret_floor = r.bundle.floor;
    tc_buf_deinit(&r.object);
    tc_buf_deinit(&r.scratch);
    if (err != TC_ENOTFOUND)
        return err;
    return number > listed ? TC_OK : TC_EUNAVAILABLE;
}

tc_err archive_tails_is_obsolete(struct archive_tails *t, uint64_t number, bool *ret_obsolete) {
    struct listing l;
    uint64_t floor = 0;
    TC_TRY(list_bundles(t, number, &l));
    if (l.last != 0)
        TC_TRY(read_newest_floor(t, l.last, &floor));
    *ret_obsolete = number < floor;
    return TC_OK;
}
