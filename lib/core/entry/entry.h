/* Encoding of log entry bodies, shared by everything that reads the log.
 *
 * The module does no I/O. Decoded structs point into the body. The leader has already evaluated
 * conditions and update expressions, so applying a WRITE depends only on the current state and
 * these bytes. Replicas, the archive's reference copies and restores therefore all produce the same
 * items.
 *
 * WRITE
 *   u8 version: 1; 2 if the entry has extra response data; 3 if the group has a capture row
 *   u64 hlc_ns | 16 bytes request ID | varint mutation count
 *   per mutation: u8 op (1 put, 2 delete) | lenbytes storage key | lenbytes item (empty for a
 *   delete). The request's own mutation is first, followed by the rows derived from it
 *   (core/index).
 *   from version 2: lenbytes extra response data (index_write_result_encode)
 *   version 3: varint period | lenbytes change list (change.h)
 *   varint old_bytes: the replaced item's size by DynamoDB's rules; 0 if there was none
 *   optional lenbytes old item, present if the request asked for it
 * SCRUB
 *   u8 version = 1 | u64 hlc_ns
 * SPLIT
 *   u8 version = 1 | u64 hlc_ns | u64 left group_id | u64 right group_id
 *   lenbytes first storage key of the right child
 * SEAL
 *   u8 version = 1 | u64 hlc_ns | u64 left group_id | u64 merged group_id
 * MERGE
 *   u8 version = 1 | u64 hlc_ns | u64 merged group_id | u64 epoch | u64 right group_id
 *   u64 index of the right group's SEAL | u64 chain hash of that entry
 *   lenbytes end key of the right group (empty if unbounded)
 *
 * Limits: ENTRY_MUTATIONS_MAX mutations; keys and items are bounded only by the entry size. Items
 * are not validated here, so call item_check on bytes that are not trusted.
 */
#ifndef TC_CORE_ENTRY_H
#define TC_CORE_ENTRY_H

#include "base/buf.h"
#include "base/err.h"
#include "base/reader.h"

enum {
    ENTRY_VERSION = 1,
    ENTRY_VERSION_ANSWER = 2, /* a WRITE with extra response data */
    ENTRY_VERSION_CHANGES = 3,
    /* Enough for a transaction and its derived rows. Up to format level 1, the limit is 100. */
    ENTRY_MUTATIONS_MAX = 1024,
    ENTRY_REQUEST_ID_BYTES = 16,
};

enum entry_op {
    ENTRY_PUT = 1,
    ENTRY_DELETE = 2,
};

struct entry_mutation {
    enum entry_op op;
    struct tc_slice key;
    struct tc_slice item; /* encoded item; empty for a delete */
};

struct entry_write {
    uint64_t hlc_ns;
    uint8_t request_id[ENTRY_REQUEST_ID_BYTES];
    uint64_t mutation_count;
    struct tc_slice mutations; /* encoded; iterate with entry_next */
    struct tc_slice answer;    /* extra response data; may be empty */
    uint64_t old_bytes;
    bool has_old; /* old_item is present */
    struct tc_slice old_item;
    /* The index in the capture row that was in effect before this entry; 0 if there was no row. */
    uint64_t period;
    struct tc_slice changes; /* encoded (change.h); empty if period is 0 */
};

struct entry_iter {
    struct tc_reader rest;
    uint64_t left_count;
};

/* Append a WRITE body with the given mutations. w->mutations and w->mutation_count are ignored. */
void entry_write_encode(const struct entry_write *w, const struct entry_mutation *mutations,
                        size_t count, struct tc_buf *out);
/* Validate and decode a WRITE body.
 *   Errors  TC_ECORRUPT  the body is malformed; ret_write is unchanged
 */
TC_MUST_USE tc_err entry_write_decode(struct tc_slice body, struct entry_write *ret_write);
/* Iterate over the mutations of a decoded write, in order. entry_next returns false at the end. */
struct entry_iter entry_iter(const struct entry_write *w);
bool entry_next(struct entry_iter *it, struct entry_mutation *ret_mutation);

/* Limits a backward scan of the log to the writes that a client may still retry. The scan goes back
 * 20 s: 10 s for retries, plus 10 s for clock skew between successive leaders. The gap between two
 * adjacent writes counts as at most 5 s, because a larger gap may be a clock jump. */
struct entry_lookback {
    uint64_t hlc_ns; /* of the previously visited write; 0 at the start */
    uint64_t age_ns;
};
/* Visit the next older write. Return false if that write is too old, in which case all earlier
 * writes are too. */
bool entry_lookback_takes(struct entry_lookback *l, uint64_t hlc_ns);

void entry_scrub_encode(uint64_t hlc_ns, struct tc_buf *out);
TC_MUST_USE tc_err entry_scrub_decode(struct tc_slice body, uint64_t *ret_hlc_ns);

struct entry_split {
    uint64_t hlc_ns;
    uint64_t group_ids[2]; /* left and right; nonzero and distinct */
    struct tc_slice key;   /* not empty; points into the body */
};

void entry_split_encode(const struct entry_split *s, struct tc_buf *out);
/* Errors  TC_ECORRUPT  the body is malformed; ret_split is unchanged */
TC_MUST_USE tc_err entry_split_decode(struct tc_slice body, struct entry_split *ret_split);

/* The entry that seals the right group of a merge. */
struct entry_seal {
    uint64_t hlc_ns;
    uint64_t left_group_id;
    uint64_t merged_group_id; /* both IDs are nonzero and distinct */
};

void entry_seal_encode(const struct entry_seal *s, struct tc_buf *out);
/* Errors  TC_ECORRUPT  the body is malformed; ret_seal is unchanged */
TC_MUST_USE tc_err entry_seal_decode(struct tc_slice body, struct entry_seal *ret_seal);

/* The entry that seals the left group of a merge. It holds what the left group's replicas need to
 * know about the right group to create the merged one. */
struct entry_merge {
    uint64_t hlc_ns;
    uint64_t merged_group_id;
    uint64_t epoch; /* of the merged group */
    uint64_t right_group_id;
    uint64_t right_index;
    uint64_t right_chain;
    struct tc_slice end; /* points into the body */
};

void entry_merge_encode(const struct entry_merge *m, struct tc_buf *out);
/* Errors  TC_ECORRUPT  the body is malformed; ret_merge is unchanged */
TC_MUST_USE tc_err entry_merge_decode(struct tc_slice body, struct entry_merge *ret_merge);

#endif
