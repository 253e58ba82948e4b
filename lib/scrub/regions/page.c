#include "scrub/regions/page.h"

#include "core/global/version.h"
#include "core/index/index_aux.h"
#include "core/key/key.h"

enum {
    KEYS_BYTES_MAX = 32 << 20, /* of each list */
    REQUEST_KEYS_BYTES_MAX = 512 << 10,
};

/* ---- searching */

static size_t count_below(struct regions_keys keys, struct tc_slice key) {
    size_t low = 0, high = keys.count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (tc_slice_cmp(proto_slice(keys.at[middle]), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

size_t regions_keys_find(struct regions_keys keys, struct tc_slice key) {
    const size_t at = count_below(keys, key);
    return at < keys.count && tc_slice_eq(proto_slice(keys.at[at]), key) ? at : SIZE_MAX;
}

static struct regions_keys keys_in(struct regions_keys keys, struct regions_range range) {
    const size_t first = count_below(keys, range.start);
    const size_t end = range.end.len > 0 ? count_below(keys, range.end) : keys.count;
    return (struct regions_keys){keys.at + first, end - first};
}

struct regions_page regions_page_part(const struct regions_page *page, struct regions_range range) {
    const struct regions_keys settled = keys_in(page->settled, range);
    return (struct regions_page){.range = range,
                                 .settled = settled,
                                 .hashes = page->hashes + (settled.at - page->settled.at),
                                 .recent = keys_in(page->recent, range)};
}

struct regions_page regions_page_for_request(const struct regions_page *page, struct tc_slice start,
                                             size_t keys_max) {
    struct regions_range range = {start, page->range.end};
    const struct regions_keys settled = keys_in(page->settled, range);
    if (settled.count > keys_max)
        range.end = proto_slice(settled.at[keys_max]);
    const struct regions_keys recent = keys_in(page->recent, range);
    size_t count = 0, bytes = 0;
    while (count < recent.count && count < keys_max && bytes < REQUEST_KEYS_BYTES_MAX)
        bytes += recent.at[count++].len;
    if (count < recent.count)
        range.end = proto_slice(recent.at[count]);
    return regions_page_part(page, range);
}

/* ---- reading */

struct reader {
    struct regions_page *page;
    struct tc_arena *arena;
    uint64_t floor_ns;
    size_t keys_max;
    size_t bytes; /* of the list that is being read */
};

/* If the list is full, end the page before this key. */
static tc_err add_key(struct reader *r, struct regions_keys *keys, struct tc_slice key) {
    const struct tc_slice copy = tc_arena_dup(r->arena, key);
    if (keys->count == r->keys_max || r->bytes >= KEYS_BYTES_MAX) {
        r->page->range.end = copy;
        return TC_EEND;
    }
    r->bytes += key.len;
    keys->at[keys->count++] = proto_bytes(copy);
    return TC_OK;
}

static tc_err add_item(void *user, struct tc_slice key, const struct btree_item_hash *hash) {
    struct reader *r = user;
    if (index_key_is_auxiliary(key))
        return TC_OK;
    TC_TRY(add_key(r, &r->page->settled, key));
    r->page->hashes[r->page->settled.count - 1] = (struct global_sum){hash->lo, hash->hi};
    return TC_OK;
}

static tc_err add_version(void *user, struct tc_slice key, struct tc_slice value) {
    struct reader *r = user;
    struct global_version version;
    struct tc_slice item_key;
    TC_TRY(global_version_decode(value, &version));
    if (!global_version_item_key(key, &item_key))
        return TC_ECORRUPT;
    return version.time_ns > r->floor_ns ? add_key(r, &r->page->recent, item_key) : TC_OK;
}

static tc_err read_versions(struct reference *reference, struct reader *r) {
    const struct regions_range range = r->page->range;
    struct tc_buf start = {0}, end = {0};
    global_version_key(TC_SLICE_EMPTY, &start);
    if (range.end.len > 0)
        global_version_key(range.end, &end);
    else
        key_append_prefix_end(&end, tc_buf_slice(&start));
    tc_buf_append_slice(&start, range.start);
    r->bytes = 0;
    tc_err err =
        reference_rows(reference, tc_buf_slice(&start), tc_buf_slice(&end), add_version, r);
    tc_buf_deinit(&start);
    tc_buf_deinit(&end);
    return err;
}

/* The version rows may also have shortened the page. */
static void drop_recent_items(struct regions_page *page) {
    const size_t count = keys_in(page->settled, page->range).count;
    page->settled.count = 0;
    for (size_t i = 0; i < count; i++) {
        if (regions_keys_find(page->recent, proto_slice(page->settled.at[i])) != SIZE_MAX)
            continue;
        page->hashes[page->settled.count] = page->hashes[i];
        page->settled.at[page->settled.count++] = page->settled.at[i];
    }
}

tc_err regions_page_read(struct reference *r, struct regions_range range, uint64_t floor_ns,
                         size_t keys_max, struct tc_arena *arena, struct regions_page *ret_page) {
    struct reader reader = {
        .page = ret_page, .arena = arena, .floor_ns = floor_ns, .keys_max = keys_max};
    *ret_page = (struct regions_page){
        .range = range,
        .settled.at = tc_arena_calloc(arena, keys_max, sizeof(ProtobufCBinaryData)),
        .hashes = tc_arena_calloc(arena, keys_max, sizeof(struct global_sum)),
        .recent.at = tc_arena_calloc(arena, keys_max, sizeof(ProtobufCBinaryData))};
    TC_TRY(reference_hashes(r, range.start, range.end, add_item, &reader));
    TC_TRY(read_versions(r, &reader));
    drop_recent_items(ret_page);
    return TC_OK;
}

tc_err regions_read_group(struct reference *r, struct global_group *ret_group) {
    struct tc_slice row = TC_SLICE_EMPTY;
    const tc_err err = reference_get(r, global_group_key(), &row);
    return err == TC_OK || err == TC_ENOTFOUND ? global_group_decode(row, ret_group) : err;
}
