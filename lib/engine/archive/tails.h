/* archive tails: what bundles hold of each group's log beyond its manifest's end.
 *
 * Bundles (bundle.h) are taken in one after the other, by their numbers, each once. Of every group
 * one run of entries is kept, its tail: a piece that continues it is appended, any other takes its
 * place, for who stored that bundle knew all before it. So whoever has taken in the same bundles
 * holds the same tails, and a group's log is its manifest and then as much of its tail as continues
 * that by index and chain hash: archive_log_load.
 *
 * A bundle that is damaged or missing is passed over and remembered: what it held of a group is
 * then missing there, and the chain hashes tell.
 *
 * Threads: one; calls block on the object store. Memory: heap, the entries of all tails.
 */
#ifndef TC_ENGINE_ARCHIVE_TAILS_H
#define TC_ENGINE_ARCHIVE_TAILS_H

#include "base/map.h"
#include "engine/archive/bundle.h"
#include "engine/archive/manifest.h"
#include "engine/archive/timeline.h"

struct archive_tail {
    struct archive_segment run; /* its entries are those below */
    struct tc_buf entries;
    uint64_t since; /* the oldest bundle that has a part of it */
    bool apart;     /* for who stores bundles: it does not join the manifest */
};

struct archive_tails {
    struct objstore *store;
    struct tc_map groups; /* group_id -> archive_tail */
    uint64_t bytes;       /* of all entries */
    uint64_t number;      /* the newest bundle taken in; 0: there is none */
    uint64_t floor;       /* what that says: those below are not needed */
    uint64_t damaged;     /* the oldest one that is needed and could not be read; 0: none */
    struct archive_timeline timeline; /* as archive_log_load last saw it */
    /* Told of each group of which another one has stored a piece; may be NULL. */
    void (*touched)(void *user, uint64_t group_id);
    void *user;
};

/* store is borrowed. */
struct archive_tails *archive_tails_new(struct objstore *store);
/* NULL is a no-op. */
void archive_tails_free(struct archive_tails *t);

/* Forget all bundles: they are read again. */
void archive_tails_clear(struct archive_tails *t);

/* Take in the bundles that were stored since the last time. Cheap when there are none: two
 * requests. Errors  those of objstore: what was taken in stays, and the next call goes on */
TC_MUST_USE tc_err archive_tails_renew(struct archive_tails *t);
/* Take in the next bundle, which the caller has stored or read. */
void archive_tails_take(struct archive_tails *t, const struct archive_bundle *b);

/* Return the first invariant that t violates, or NULL. Linear in the number of tails. */
const char *archive_tails_violation(const struct archive_tails *t);

/* NULL: bundles have nothing of the group. */
struct archive_tail *archive_tails_find(const struct archive_tails *t, uint64_t group_id);
void archive_tails_forget(struct archive_tails *t, uint64_t group_id);
/* The chain hash at index, from the entry before the tail to its last one; false: outside. */
bool archive_tail_chain_at(const struct archive_tail *tail, uint64_t index, uint64_t *ret_chain);
/* The tail goes on where a log ends that has this chain hash at its last index. */
bool archive_tail_continues(const struct archive_tail *tail, uint64_t last, uint64_t chain);

/* Append to the manifest, as its last segment, what the tail has beyond its end; the manifest has
 * the entries then (archive_manifest.tail). False: there is nothing. */
bool archive_tail_join(const struct archive_tail *tail, struct archive_manifest *m);
/* A segment of a manifest that was joined, if it is the one without an object: false if it has one.
 */
bool archive_tail_segment(const struct archive_manifest *m, const struct archive_segment_ref *ref,
                          struct archive_segment *ret_segment);
/* Store that one as an object, so that the manifest can be stored. A no-op without one.
 *   Errors  TC_ECORRUPT  another object has its key; those of objstore */
TC_MUST_USE tc_err archive_tail_settle(struct objstore *o, struct archive_manifest *m,
                                       bool compress);

/* All that is archived of a group: bundles are taken in first, then the newest manifest is loaded
 * and joined, so that nothing is missed that moves from the former to the latter meanwhile.
 * Tails from before a restore of the cluster are dropped.
 *   t        NULL: the manifest alone
 *   Errors   those of archive_manifest_load and archive_tails_renew */
TC_MUST_USE tc_err archive_log_load(struct objstore *o, struct archive_tails *t, uint64_t group_id,
                                    struct archive_manifest *ret_manifest);

#endif
