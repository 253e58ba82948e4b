#include "restore/restore_points/restore_points.h"

#include "objstore/objstore.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define PREFIX "moments/"
#define TEXT   "every write up to this millisecond is in the archive\n"

enum {
    KEY_BYTES = 40,
    ZONES_PER_GROUP = 3,
    PAGE_MAX = 64,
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
    uint64_t least_ms = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t ms = nodes[i].archived_ms;
        if (ms != 0 && (least_ms == 0 || ms < least_ms))
            least_ms = ms;
        if (!is_first_of_zone(nodes, i))
            continue;
        zones++;
        unreachable += zone_is_unreachable(nodes, count, i);
    }
    return unreachable <= (zones >= ZONES_PER_GROUP) ? least_ms : 0;
}

/* ---- objects */

struct page {
    uint64_t ms[PAGE_MAX];
    size_t count;
};

static void key_of(uint64_t ms, char key[KEY_BYTES]) {
    (void)snprintf(key, KEY_BYTES, PREFIX "%020" PRIu64, ms);
}

static void add_listed_point(void *user, const char *key, uint64_t size_bytes) {
    struct page *p = user;
    uint64_t ms = 0;
    int used = 0;
    (void)size_bytes;
    if (sscanf(key, PREFIX "%20" SCNu64 "%n", &ms, &used) != 1 || key[used] != 0 || ms == 0)
        return;
    if (p->count == PAGE_MAX) { /* keep the newest ones */
        memmove(&p->ms[0], &p->ms[1], sizeof p->ms - sizeof p->ms[0]);
        p->count--;
    }
    p->ms[p->count++] = ms;
}

/* List the newest PAGE_MAX restore points in ascending order. */
static tc_err list_points(struct objstore *store, struct page *ret) {
    char after[KEY_BYTES] = "";
    *ret = (struct page){0};
    for (bool more = true; more;) {
        uint64_t last = ret->count ? ret->ms[ret->count - 1] : 0;
        TC_TRY(objstore_list(store, PREFIX, after[0] ? after : NULL, add_listed_point, ret, &more));
        if (ret->count == 0 || ret->ms[ret->count - 1] == last)
            break;
        key_of(ret->ms[ret->count - 1], after);
    }
    return TC_OK;
}

static tc_err delete_point(struct objstore *store, uint64_t ms) {
    char key[KEY_BYTES];
    key_of(ms, key);
    return objstore_remove(store, key);
}

/* Adopt the newest restore point that an earlier scrubber left, and delete the others. */
static tc_err adopt_stored_points(struct objstore *store, struct restore_points_stored *kept) {
    struct page p;
    TC_TRY(list_points(store, &p));
    for (size_t i = 0; i + 1 < p.count; i++)
        TC_TRY(delete_point(store, p.ms[i]));
    kept->ms[1] = p.count ? p.ms[p.count - 1] : 0;
    return TC_OK;
}

tc_err restore_points_put(struct objstore *store, uint64_t ms, struct restore_points_stored *kept) {
    char key[KEY_BYTES];
    if (kept->ms[1] == 0)
        TC_TRY(adopt_stored_points(store, kept));
    if (ms <= kept->ms[1])
        return TC_OK;
    key_of(ms, key);
    TC_TRY(objstore_put(store, key, TC_SLICE_LIT(TEXT)));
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

tc_err restore_points_rewind(struct objstore *store, uint64_t ms) {
    struct page p;
    char key[KEY_BYTES];
    key_of(ms, key);
    TC_TRY(list_points(store, &p));
    if (p.count == 0)
        return TC_OK;
    /* Store the new restore point first, so that one exists at all times. */
    if (p.ms[p.count - 1] > ms)
        TC_TRY(objstore_put(store, key, TC_SLICE_LIT(TEXT)));
    for (size_t i = p.count; i-- > 0 && p.ms[i] > ms;)
        TC_TRY(delete_point(store, p.ms[i]));
    return TC_OK;
}
