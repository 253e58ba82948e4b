/* The stored versions of an archive's key ring.
 *
 * Put-if-absent on the first copy decides between the writers of a version. A version is erased by
 * emptying its objects, and is never removed. A slow writer therefore cannot reuse its number, and
 * a reader can find the newest version without trusting a listing. */
#include "objstore/encrypted/encrypted_private.h"

#include "base/minmax.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define COMMON_PREFIX "keys"

enum {
    NAME_BYTES = 48,
    REPLACE_TRIES_MAX = 5,
};

/* Two prefixes, so that deleting one directory by mistake leaves a copy. */
static const char *const PREFIXES[RING_COPIES] = {COMMON_PREFIX "/", COMMON_PREFIX "-copy/"};

static const char *name_of(uint64_t version, size_t copy, char name[NAME_BYTES]) {
    (void)snprintf(name, NAME_BYTES, "%s%020" PRIu64, PREFIXES[copy], version);
    return name;
}

/* Return 0 unless the key names a copy of a version. */
static uint64_t version_of(const char *key) {
    char name[NAME_BYTES];
    const char *slash = strchr(key, '/');
    const uint64_t version = slash ? strtoull(slash + 1, NULL, 10) : 0;
    for (size_t copy = 0; copy < RING_COPIES; copy++)
        if (strcmp(key, name_of(version, copy, name)) == 0)
            return version;
    return 0;
}

/* ---- reading */

static tc_err read_copy(struct objstore *o, uint64_t version, size_t copy, struct tc_buf *out) {
    char name[NAME_BYTES];
    struct ring_record record;
    tc_buf_clear(out);
    TC_TRY(objstore_get(o, name_of(version, copy, name), out));
    TC_TRY(ring_record_decode(tc_buf_slice(out), &record));
    return record.version == version ? TC_OK : TC_ECORRUPT;
}

static bool is_lost(tc_err err) {
    return err == TC_ENOTFOUND || err == TC_ECORRUPT;
}

/* Fails with TC_ESTALE if the version has a successor, intact or not. */
static tc_err check_is_last(struct objstore *o, uint64_t version) {
    char name[NAME_BYTES];
    struct tc_buf stored = {0};
    tc_err err = objstore_get(o, name_of(version + 1, 0, name), &stored);
    tc_buf_deinit(&stored);
    if (err == TC_OK || err == TC_ECORRUPT)
        return TC_ESTALE;
    return err == TC_ENOTFOUND ? TC_OK : err;
}

/* The copy that is used is synced, because its writer may have been killed. */
static tc_err read_version(struct objstore *o, struct stored_ring *s) {
    char name[NAME_BYTES];
    struct tc_buf stored = {0};
    tc_err err = TC_OK;
    tc_buf_clear(&s->stored);
    s->lost_copies = 0;
    for (size_t copy = 0; copy < RING_COPIES && err == TC_OK; copy++) {
        err = read_copy(o, s->version, copy, &stored);
        if (is_lost(err)) {
            s->lost_copies++;
            err = TC_OK;
        } else if (err == TC_OK && s->stored.len == 0) {
            tc_buf_append_slice(&s->stored, tc_buf_slice(&stored));
            err = objstore_sync(o, name_of(s->version, copy, name));
        }
    }
    tc_buf_deinit(&stored);
    TC_TRY(err);
    return s->stored.len > 0 ? ring_record_decode(tc_buf_slice(&s->stored), &s->record) : TC_OK;
}

static tc_err note_version(void *user, const char *key, uint64_t size_bytes) {
    uint64_t *newest = user;
    (void)size_bytes;
    *newest = max_u64(*newest, version_of(key));
    return TC_OK;
}

/* The successor is requested after the read, since a rewrap may have just erased this version. */
tc_err versions__find_newest(struct objstore *o, struct stored_ring *ret) {
    TC_TRY(objstore_walk(o, COMMON_PREFIX, note_version, &ret->version));
    for (;; ret->version++) {
        if (ret->version != 0)
            TC_TRY(read_version(o, ret));
        tc_err err = check_is_last(o, ret->version);
        if (err != TC_ESTALE)
            return err;
    }
}

/* Fails with TC_EEXISTS if the copy is intact but different. */
static tc_err compare_copy(struct objstore *o, uint64_t version, size_t copy,
                           struct tc_slice expected) {
    struct tc_buf stored = {0};
    tc_err err = read_copy(o, version, copy, &stored);
    if (err == TC_EUNSUPPORTED || (err == TC_OK && !tc_slice_eq(tc_buf_slice(&stored), expected)))
        err = TC_EEXISTS;
    tc_buf_deinit(&stored);
    return err;
}

tc_err versions__confirm(struct objstore *o, const struct held_ring *held) {
    if (held == NULL)
        return check_is_last(o, 0);
    TC_TRY(check_is_last(o, held->record.version));
    return versions__confirm_stored(o, held);
}

tc_err versions__confirm_stored(struct objstore *o, const struct held_ring *held) {
    tc_err err = compare_copy(o, held->record.version, 0, tc_buf_slice(&held->stored));
    return is_lost(err) || err == TC_EEXISTS ? TC_ESTALE : err;
}

/* ---- writing */

/* Concurrent replacements of one object can cancel each other. */
static tc_err overwrite_copy(struct objstore *o, const char *name, struct tc_slice stored) {
    tc_err err = TC_ESTALE;
    for (int tries = 0; tries < REPLACE_TRIES_MAX && err == TC_ESTALE; tries++)
        err = objstore_replace(o, name, /* expected= */ NULL, stored);
    return err;
}

/* An erased copy looks damaged, but has a successor. */
static tc_err replace_damaged(struct objstore *o, uint64_t version, const char *name,
                              struct tc_slice stored) {
    tc_err err = check_is_last(o, version);
    TC_TRY(err == TC_ESTALE ? TC_EEXISTS : err);
    return overwrite_copy(o, name, stored);
}

/* If the archive was lost, another process may be creating version 1 of a new ring. A later version
 * of the old ring would hide that one, so its writer competes for the name of version 1 too. */
static tc_err exclude_other_ring(struct objstore *o, struct tc_slice stored) {
    char name[NAME_BYTES];
    struct ring_record ours;
    struct stored_ring newest = {0};
    TC_TRY(ring_record_decode(stored, &ours));
    tc_err err = objstore_put(o, name_of(1, 0, name), TC_SLICE_LIT(""));
    if (err == TC_OK || err == TC_EEXISTS)
        err = versions__find_newest(o, &newest);
    if (err == TC_OK && newest.stored.len > 0 && newest.record.ring_id != ours.ring_id)
        err = TC_EEXISTS;
    tc_buf_deinit(&newest.stored);
    return err;
}

tc_err versions__store(struct objstore *o, uint64_t version, struct tc_slice stored,
                       uint32_t *ret_written) {
    char name[NAME_BYTES];
    tc_err found[RING_COPIES];
    for (size_t copy = 0; copy < RING_COPIES; copy++) {
        found[copy] = compare_copy(o, version, copy, stored);
        if (!is_lost(found[copy]))
            TC_TRY(found[copy]);
    }
    if (version > 1 && found[0] == TC_ENOTFOUND && found[1] == TC_ENOTFOUND)
        TC_TRY(exclude_other_ring(o, stored));
    for (size_t copy = 0; copy < RING_COPIES; copy++) {
        if (found[copy] == TC_ENOTFOUND)
            TC_TRY(objstore_put(o, name_of(version, copy, name), stored));
        else if (found[copy] == TC_ECORRUPT)
            TC_TRY(replace_damaged(o, version, name_of(version, copy, name), stored));
        *ret_written += found[copy] != TC_OK;
    }
    return TC_OK;
}

/* An empty object under the first name is another ring's claim, and must not be repaired. */
tc_err versions__store_first(struct objstore *o, struct tc_slice stored) {
    char name[NAME_BYTES];
    uint32_t written = 0;
    TC_TRY(objstore_put(o, name_of(1, 0, name), stored));
    return versions__store(o, 1, stored, &written);
}

/* ---- outdated versions */

struct outdated {
    struct objstore *erase_in; /* NULL: only count */
    uint64_t first_kept;
    uint32_t count;
};

static tc_err visit_outdated(void *user, const char *key, uint64_t size_bytes) {
    struct outdated *d = user;
    const uint64_t version = version_of(key);
    if (version == 0 || version >= d->first_kept || size_bytes == 0)
        return TC_OK;
    d->count++;
    return d->erase_in ? overwrite_copy(d->erase_in, key, TC_SLICE_LIT("")) : TC_OK;
}

tc_err versions__count_outdated(struct objstore *o, uint64_t first_kept, uint32_t *ret_count) {
    struct outdated d = {.first_kept = first_kept};
    TC_TRY(objstore_walk(o, COMMON_PREFIX, visit_outdated, &d));
    *ret_count = d.count;
    return TC_OK;
}

tc_err versions__erase_outdated(struct objstore *o, uint64_t first_kept) {
    struct outdated d = {.erase_in = o, .first_kept = first_kept};
    return first_kept > 1 ? objstore_walk(o, COMMON_PREFIX, visit_outdated, &d) : TC_OK;
}
