/* Anti-entropy between two Perkle trees. One side descends into the prefixes whose hashes differ
 * and merges the records that it finds. A round only pulls, so both sides must run rounds for the
 * trees to converge.
 *
 * The functions do no I/O. perkle_sync_next returns prefixes to request from the peer, several of
 * which may be in flight. perkle_sync_take merges the responses in any order. At most
 * PERKLE_SYNC_PENDING_BYTES_MAX of prefixes are queued; further differences are left for the next
 * round.
 */
#ifndef TC_CORE_PERKLE_SYNC_H
#define TC_CORE_PERKLE_SYNC_H

#include "base/arena.h"
#include "core/perkle/perkle.h"

enum {
    PERKLE_SYNC_PENDING_BYTES_MAX = 8 << 20,
    PERKLE_SYNC_IN_FLIGHT_MAX = 32,
    PERKLE_ANSWER_RECORDS_MAX = 64,
    PERKLE_ANSWER_BYTES_MAX = 256 * 1024, /* of all records; a single record may exceed it */
    PERKLE_BULK_RECORDS_MAX = 4096,       /* the same two limits for a bulk response */
    PERKLE_BULK_BYTES_MAX = 1024 * 1024,
};

/* The response for one prefix: all records under the prefix if there are few. Otherwise it holds
 * the result of perkle_children: a summary of each child subtree, and the record (if any) whose key
 * is the children's common prefix. */
struct perkle_answer {
    struct tc_slice prefix;
    struct tc_hash128 hash;
    size_t child_count;
    size_t record_count;
    struct perkle_part *children;
    struct perkle_record *records; /* with their original values */
};

/* Build the response for `prefix`. A bulk response holds more records, which saves requests if the
 * peer lacks most of them. The response points into the tree and into the arena, which must have no
 * limit. */
void perkle_answer(const struct perkle *t, struct tc_slice prefix, bool bulk,
                   struct tc_arena *arena, struct perkle_answer *ret);

struct perkle_sync {
    struct perkle *tree;
    struct tc_buf pending; /* a stack; each item is a prefix followed by its u16 length */
    size_t pending_count;
    size_t in_flight_count;
    uint64_t changed_count; /* merged records that changed the tree */
    bool incomplete;        /* something was skipped or rejected, so the trees may still differ */
};

/* Start a new round, discarding any previous one. The tree must outlive the round. */
void perkle_sync_start(struct perkle_sync *s, struct perkle *tree);
void perkle_sync_deinit(struct perkle_sync *s);
/* Store the next prefix to request in ret_prefix. Return false if there is none or too many
 * requests are in flight. */
bool perkle_sync_next(struct perkle_sync *s, struct tc_buf *ret_prefix);
/* Merge the response for a requested prefix. After an error the round continues but is incomplete.
 *   Errors  TC_ECORRUPT  the response does not match its prefix; valid records before the mismatch
 *           were merged
 *           any error of perkle_put
 */
TC_MUST_USE tc_err perkle_sync_take(struct perkle_sync *s, const struct perkle_answer *a,
                                    uint64_t now_ms);
/* Report that a request failed and will get no response. */
void perkle_sync_lost(struct perkle_sync *s);
/* Return true if no request is in flight or queued. */
bool perkle_sync_done(const struct perkle_sync *s);

#endif
