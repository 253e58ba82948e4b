/* One page of a reference replica: the keys of a range, divided at the floor. */
#ifndef TC_SCRUB_REGIONS_PAGE_H
#define TC_SCRUB_REGIONS_PAGE_H

#include "base/arena.h"
#include "core/global/group.h"
#include "core/global/sum.h"
#include "engine/reference/reference.h"
#include "proto/bytes.h"

/* An empty end is unbounded. */
struct regions_range {
    struct tc_slice start;
    struct tc_slice end;
};

struct regions_keys {
    ProtobufCBinaryData *at; /* ascending */
    size_t count;
};

struct regions_page {
    struct regions_range range;
    struct regions_keys settled; /* the items at or below the floor */
    struct global_sum *hashes;   /* one for each of them */
    struct regions_keys recent;  /* the keys above the floor, including tombstones */
};

/* Read the first page of `range`, with at most keys_max keys of either kind, into the arena.
 *   Errors   TC_ECORRUPT (a version row is invalid); those of the reference */
TC_MUST_USE tc_err regions_page_read(struct reference *r, struct regions_range range,
                                     uint64_t floor_ns, size_t keys_max, struct tc_arena *arena,
                                     struct regions_page *ret_page);
/* Return the part of the page that lies in `range`. It shares the page's memory. */
struct regions_page regions_page_part(const struct regions_page *page, struct regions_range range);
/* Return the part from `start` on that has at most keys_max keys of either kind, and whose recent
 * keys fit in one request. */
struct regions_page regions_page_for_request(const struct regions_page *page, struct tc_slice start,
                                             size_t keys_max);
/* Return the position of the key, or SIZE_MAX. */
size_t regions_keys_find(struct regions_keys keys, struct tc_slice key);
/* Read the replication row. Errors: as regions_page_read. */
TC_MUST_USE tc_err regions_read_group(struct reference *r, struct global_group *ret_group);

#endif
