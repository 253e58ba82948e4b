#include "restore/restore_points/restore_points.h"

#include "base/minmax.h"
#include "engine/archive/pack.h"
#include "objstore/objstore.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TEXT "every write up to this millisecond is in the archive\n"

enum {
    LOAD_TRIES = 5, /* a scrubber deletes each restore point within seconds */
    COMPRESS_GROUPS_MIN = 256,
    ZONES_PER_GROUP = 3,
    PAGE_MAX = 64,
    QUERY_SKEW_MS = 5000,                 /* between the queries of two scrubbers */
    IDLE_MARGIN_MS = ARCHIVE_IDLE_MS / 2, /* for clock skew and uploads */
};

/* ---- computing the restore point */

static bool is_first_of_zone(const struct restore_points_node *nodes, size_t i) {
    for (size_t k = 0; k < i; k++)
        if (nodes[i].zone[0] && strcmp(nodes[k].zone, nodes[i].zone) == 0)
            return false;
    return true; /* a node in an unknown zone counts as a zone of its own */
}

static bool zone_is_unreachable(const struct restore_points_node *nodes, size_t count,
                                size_t first) {
    for (size_t i = first; i < count; i++)
        if (nodes[i].archived_ms == 0 &&
            (i == first || (nodes[i].zone[0] && strcmp(nodes[i].zone, nodes[first].zone) == 0)))
            return true;
    return false;
}

uint64_t restore_points_compute(const struct restore_points_node *nodes, size_t count) {
    size_t zones = 0, unreachable = 0;
    uint64_t least_ms = 0, from_ms = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t ms = nodes[i].archived_ms;
        if (ms != 0 && (least_ms == 0 || ms < least_ms))
            least_ms = ms;
        from_ms = max_u64(from_ms, nodes[i].restorable_from_ms);
        if (!is_first_of_zone(nodes, i))
            continue;
        zones++;
        unreachable += zone_is_unreachable(nodes, count, i);
    }
    if (unreachable > (zones >= ZONES_PER_GROUP))
        return 0;
    return least_ms < from_ms ? ARCHIVE_HELD_MS : least_ms;
}

bool restore_points_may_be_idle(const struct restore_points_node *nodes, size_t count) {
    for (size_t i = 0; i < count; i++)
        if (nodes[i].archived_ms != 0 && nodes[i].idle_ms + QUERY_SKEW_MS < ARCHIVE_IDLE_MS)
            return false;
    return true;
}

bool restore_points_is_idle(const struct restore_points_node *nodes, size_t count,
                            uint64_t stored_ms, uint64_t now_ms) {
    const uint64_t age_ms = now_ms > stored_ms ? now_ms - stored_ms : 0;
    for (size_t i = 0; i < count; i++)
        if (nodes[i].idle_ms < ARCHIVE_IDLE_MS || nodes[i].idle_ms < age_ms + IDLE_MARGIN_MS)
            return false;
    return count > 0 && age_ms < ARCHIVE_IDLE_MS + IDLE_MARGIN_MS;
}

/* ---- objects */

struct page {
    uint64_t ms[PAGE_MAX];
    size_t count;
};

static void key_of(uint64_t ms, char key[RESTORE_POINTS_KEY_BYTES]) {
    (void)snprintf(key, RESTORE_POINTS_KEY_BYTES, RESTORE_POINTS_PREFIX "%020" PRIu64, ms);
}

static void add_listed_point(void *user, const char *key, uint64_t size_bytes) {
    struct page *p = user;
    uint64_t ms = 0;
    int used = 0;
    (void)size_bytes;
    if (sscanf(key, RESTORE_POINTS_PREFIX "%20" SCNu64 "%n", &ms, &used) != 1 || key[used] != 0 ||
        ms == 0)
        return;
    if (p->count == PAGE_MAX) { /* keep the newest ones */
        memmove(&p->ms[0], &p->ms[1], sizeof p->ms - sizeof p->ms[0]);
        p->count--;
    }
    p->ms[p->count++] = ms;
}

/* List the newest PAGE_MAX restore points in ascending order. */
static tc_err list_points(struct objstore *store, struct page *ret) {
    char after[RESTORE_POINTS_KEY_BYTES] = "";
    *ret = (struct page){0};
    for (bool more = true; more;) {
        uint64_t last = ret->count ? ret->ms[ret->count - 1] : 0;
        TC_TRY(objstore_list(store, RESTORE_POINTS_PREFIX, after[0] ? after : NULL,
                             add_listed_point, ret, &more));
        if (ret->count == 0 || ret->ms[ret->count - 1] == last)
            break;
        key_of(ret->ms[ret->count - 1], after);
    }
    return TC_OK;
}

static tc_err delete_point(struct objstore *store, uint64_t ms) {
    char key[RESTORE_POINTS_KEY_BYTES];
    key_of(ms, key);
    return objstore_remove(store, key);
}

/* Adopt the newest restore point in the archive, and delete the others. */
static tc_err adopt_stored_points(struct objstore *store, struct restore_points_stored *kept) {
    struct page p;
    TC_TRY(list_points(store, &p));
    for (size_t i = 0; i + 1 < p.count; i++)
        TC_TRY(delete_point(store, p.ms[i]));
    kept->ms[1] = p.count ? p.ms[p.count - 1] : 0;
    return TC_OK;
}

void restore_points_encode(uint64_t ms, const struct archive_positions *positions,
                           char ret_key[RESTORE_POINTS_KEY_BYTES], struct tc_buf *out) {
    key_of(ms, ret_key);
    if (positions->count > 0)
        archive_positions_encode(positions, positions->count >= COMPRESS_GROUPS_MIN, out);
    else
        tc_buf_append_str(out, TEXT);
}

/* Another scrubber may have stored the same time with other positions, which prove it as well. */
static tc_err put_point(struct objstore *store, uint64_t ms,
                        const struct archive_positions *positions) {
    char key[RESTORE_POINTS_KEY_BYTES];
    struct tc_buf object = {0};
    restore_points_encode(ms, positions, key, &object);
    const tc_err err = objstore_put(store, key, tc_buf_slice(&object));
    tc_buf_deinit(&object);
    return err == TC_EEXISTS ? TC_OK : err;
}

tc_err restore_points_verify(struct tc_slice object) {
    return tc_slice_eq(object, TC_SLICE_LIT(TEXT)) ? TC_OK : archive_verify_footer(object);
}

static tc_err get_positions(struct objstore *store, uint64_t ms, struct archive_positions *ret) {
    char key[RESTORE_POINTS_KEY_BYTES];
    struct tc_buf object = {0};
    key_of(ms, key);
    tc_err err = objstore_get(store, key, &object);
    if (err == TC_OK && !tc_slice_eq(tc_buf_slice(&object), TC_SLICE_LIT(TEXT)))
        err = archive_positions_decode(tc_buf_slice(&object), ret);
    tc_buf_deinit(&object);
    return err;
}

tc_err restore_points_put(struct objstore *store, uint64_t ms,
                          const struct archive_positions *positions,
                          struct restore_points_stored *kept) {
    if (kept->ms[1] == 0)
        TC_TRY(adopt_stored_points(store, kept));
    if (ms <= kept->ms[1])
        return TC_OK;
    TC_TRY(put_point(store, ms, positions));
    uint64_t old_ms = kept->ms[0];
    kept->ms[0] = kept->ms[1];
    kept->ms[1] = ms;
    return old_ms ? delete_point(store, old_ms) : TC_OK;
}

tc_err restore_points_newest(struct objstore *store, uint64_t *ret_ms) {
    struct page p;
    TC_TRY(list_points(store, &p));
    if (p.count == 0)
        return TC_ENOTFOUND;
    *ret_ms = p.ms[p.count - 1];
    return TC_OK;
}

tc_err restore_points_load(struct objstore *store, uint64_t *ret_ms,
                           struct archive_positions *ret_positions) {
    tc_err err = TC_ENOTFOUND;
    *ret_positions = (struct archive_positions){0};
    for (int tries = 0; err == TC_ENOTFOUND && tries < LOAD_TRIES; tries++) {
        TC_TRY(restore_points_newest(store, ret_ms));
        err = get_positions(store, *ret_ms, ret_positions);
    }
    return err == TC_ENOTFOUND ? TC_EUNAVAILABLE : err;
}

/* The positions stay valid, because every log that the restore shortens gets a new generation. */
static tc_err backdate_point(struct objstore *store, uint64_t from_ms, uint64_t to_ms) {
    struct archive_positions positions = {0};
    tc_err err = get_positions(store, from_ms, &positions);
    positions.is_idle = false;
    if (err == TC_OK || err == TC_ECORRUPT)
        err = put_point(store, to_ms, &positions);
    archive_positions_deinit(&positions);
    return err;
}

tc_err restore_points_rewind(struct objstore *store, uint64_t ms) {
    struct page p;
    TC_TRY(list_points(store, &p));
    if (p.count == 0)
        return TC_OK;
    /* Store the new restore point first, so that one exists at all times. */
    if (p.ms[p.count - 1] > ms)
        TC_TRY(backdate_point(store, p.ms[p.count - 1], ms));
    for (size_t i = p.count; i-- > 0 && p.ms[i] > ms;)
        TC_TRY(delete_point(store, p.ms[i]));
    return TC_OK;
}

/* An object cannot be replaced, so the mark goes into a slightly later restore point first. No
 * point without the mark may remain. */
tc_err restore_points_rewind_partial(struct objstore *store, uint64_t ms) {
    struct archive_positions positions;
    uint64_t newest_ms = 0;
    TC_TRY(restore_points_load(store, &newest_ms, &positions));
    positions.is_partial = true;
    const tc_err err = put_point(store, newest_ms + 1, &positions);
    archive_positions_deinit(&positions);
    TC_TRY(err);
    TC_TRY(adopt_stored_points(store, &(struct restore_points_stored){0}));
    return restore_points_rewind(store, min_u64(ms, newest_ms));
}
