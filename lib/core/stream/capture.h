/* The capture row: the auxiliary row that tells a leader to describe each change in its log entry
 * (docs/internals/protocols/streams.md).
 *
 *    key    8 zero bytes | 0x17
 *    value  u8 layout = 1 | u64 group id | u64 index | u64 hlc_ns | u8 count
 *           | (u64 capture id | u8 old images)*, by ascending id
 *
 * Every entry that writes or deletes the row ends the group's open shards and starts a new
 * *period*. A group without captures has no row. The functions are pure. */
#ifndef TC_CORE_STREAM_CAPTURE_H
#define TC_CORE_STREAM_CAPTURE_H

#include "core/index/index.h"

enum {
    CAPTURE_ROW_VERSION = 1,
    CAPTURE_ROW_MAX = 2 * INDEX_CAPTURES_MAX, /* a merged group has those of both parents */
};

struct capture_row {
    uint64_t group_id; /* of the entry that wrote the row, which may be an ancestor's */
    uint64_t index;    /* of that entry */
    uint64_t hlc_ns;   /* at most the time of that entry */
    struct index_capture at[CAPTURE_ROW_MAX];
    size_t count; /* at least 1 in a stored row */
};

struct tc_slice capture_row_key(void);
void capture_row_encode(const struct capture_row *row, struct tc_buf *out);
/* An empty value is a missing row, and gives a zeroed result. Errors: TC_ECORRUPT */
TC_MUST_USE tc_err capture_row_decode(struct tc_slice value, struct capture_row *ret_row);
bool capture_row_has(const struct capture_row *row, uint64_t id);
/* Append the row of a merged group: the captures of both parents, the higher index and the earlier
 * time. Either value may be empty, and an invalid one counts as empty. If the captures exceed
 * CAPTURE_ROW_MAX, the oldest are dropped. */
void capture_row_merge(struct tc_slice left, struct tc_slice right, struct tc_buf *out);

#endif
