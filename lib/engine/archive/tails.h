/* archive tails: the log entries of each group that are stored in bundles and not yet in segments.
 *
 * Bundles (bundle.h) are applied in the order of their numbers, once each. For every group, this
 * module keeps one contiguous range of entries, called the group's tail. If a bundle's piece (its
 * log range for the group) continues the tail, the piece is appended. Otherwise the piece replaces
 * the tail. That is safe because the bundle's writer had read all earlier bundles. All processes
 * that have applied the same bundles therefore hold the same tails. A group's archived log is its
 * manifest plus the part of its tail that continues the manifest by index and chain hash
 * (archive_log_load).
 *
 * A damaged or missing bundle is skipped and recorded. Its entries are then missing from the
 * tails, and the chain hashes reveal the gap.
 *
 * Use a struct archive_tails from one thread only. Calls block while they access the object
 * store. The entries of all tails are kept on the heap.
 */
#ifndef TC_ENGINE_ARCHIVE_TAILS_H
#define TC_ENGINE_ARCHIVE_TAILS_H

#include "base/list.h"
#include "base/map.h"
#include "engine/archive/bundle.h"
#include "engine/archive/manifest.h"
#include "engine/archive/timeline.h"

enum {
    ARCHIVE_TAIL_BYTES = 2 << 20, /* an archiver stores a tail of this size as a segment */
};

struct archive_tail {
    struct archive_segment run; /* run.entries is a view of `entries` */
    struct tc_buf entries;
    uint64_t last_ballot;
    uint64_t since;      /* the oldest bundle that contains part of the tail */
    uint64_t until;      /* the newest such bundle */
    uint64_t dropped;    /* the number of entries before run.first that a reader has dropped */
    struct tc_list link; /* in archive_tails.oldest_first */
    bool apart;          /* set by the archiver if the tail does not continue the manifest */
    struct archive_tail *before_damage; /* see archive_tails.salvages; may be NULL */
};

struct archive_tails {
    struct objstore *store;
    struct tc_map groups;             /* group_id -> archive_tail */
    struct tc_list oldest_first;      /* the tails, ordered by `since` */
    uint64_t bytes;                   /* total size of all tails */
    uint64_t number;                  /* the newest applied bundle; 0 if there is none */
    uint64_t floor;                   /* that bundle's floor: earlier bundles are obsolete */
    uint64_t damaged;                 /* the oldest needed bundle that is unreadable, or 0 */
    struct archive_timeline timeline; /* as archive_log_load last saw it */
    /* Keep a tail that is replaced after a damaged bundle, and load it if its replacement does not
     * continue the manifest. An archiver knows such entries only once they are in a segment. */
    bool salvages;
    bool drops; /* see archive_tails_new_reader */
    /* Called for each piece of a bundle that another process has stored. May be NULL. */
    void (*touched)(void *user, uint64_t group_id);
    /* Called if obsolete bundles stay unread; they may have had any group. May be NULL. */
    void (*skipped)(void *user);
    void *user;
};

/* Create an empty set of tails. `store` is borrowed and must outlive the result. */
struct archive_tails *archive_tails_new(struct objstore *store);
/* The same, for a process that keeps reading logs with archive_log_load. Bundles do not tell when
 * entries move into segments, so this set keeps only the end of a long tail, and no tail that ends
 * below the floor. If a log needs dropped entries, archive_log_load reads the bundles again. */
struct archive_tails *archive_tails_new_reader(struct objstore *store);
/* NULL is a no-op. */
void archive_tails_free(struct archive_tails *t);

/* Forget all bundles, so that they are read again. */
void archive_tails_clear(struct archive_tails *t);

/* Read and apply the bundles that were stored since the last call. If there are none, the call
 * makes two object store requests.
 *   Errors   those of objstore; the next call continues after the last applied bundle */
TC_MUST_USE tc_err archive_tails_refresh(struct archive_tails *t);
/* Report whether a later bundle has made bundle `number` obsolete. This applies no bundle. If there
 * is no later one, the call makes one object store request.
 *   Errors   TC_ECORRUPT, TC_ELIMIT  the newest bundle is unreadable; those of objstore */
TC_MUST_USE tc_err archive_tails_is_obsolete(struct archive_tails *t, uint64_t number,
                                             bool *ret_obsolete);
/* Apply the next bundle, which the caller has stored or read. */
void archive_tails_apply(struct archive_tails *t, const struct archive_bundle *b);

/* Return the first invariant that `t` violates, or NULL. Linear in the number of tails. */
const char *archive_tails_violation(const struct archive_tails *t);

/* Return the tail with the lowest `since` if `after` is NULL, and otherwise the one that follows
 * `after` in that order. Return NULL at the end. */
struct archive_tail *archive_tails_next_oldest(const struct archive_tails *t,
                                               const struct archive_tail *after);
/* Return the group's tail, or NULL if it has none. */
struct archive_tail *archive_tails_find(const struct archive_tails *t, uint64_t group_id);
void archive_tails_forget(struct archive_tails *t, uint64_t group_id);
/* Find the chain hash at `index`, which may range from the entry before the tail to its last entry.
 * Return false outside that range. */
bool archive_tail_chain_at(const struct archive_tail *tail, uint64_t index, uint64_t *ret_chain);
/* Return true if the tail extends a log that ends at index `last` with this chain hash. */
bool archive_tail_continues(const struct archive_tail *tail, uint64_t last, uint64_t chain);

/* Extend the manifest with the entries of the tail that lie beyond the manifest's end. The
 * entries are copied to m->tail and listed as a segment that has no object. Return false if
 * nothing was appended. */
bool archive_tail_join(const struct archive_tail *tail, struct archive_manifest *m);
/* If `ref` is the segment that archive_tail_join appended, return true and a view of its
 * entries. */
bool archive_tail_segment(const struct archive_manifest *m, const struct archive_segment_ref *ref,
                          struct archive_segment *ret_segment);
/* If archive_tail_join appended a segment to `m`, write that segment to the object store. The
 * manifest itself can then be stored.
 *   Errors   TC_ECORRUPT  the segment's key already holds different content; those of objstore */
TC_MUST_USE tc_err archive_tail_store_segment(struct objstore *o, struct archive_manifest *m,
                                              bool compress);
/* Likewise, and then store the manifest. Does nothing if no segment was appended. */
TC_MUST_USE tc_err archive_tail_store(struct objstore *o, struct archive_manifest *m);

/* Load a group's manifest and append its tail; if `t` is NULL, load only the manifest. Bundles
 * are read before the manifest, so that entries which are concurrently compacted into a segment
 * are not missed. Tails from before a restore of the cluster are dropped.
 *   Errors   those of archive_manifest_load and archive_tails_refresh */
TC_MUST_USE tc_err archive_log_load(struct objstore *o, struct archive_tails *t, uint64_t group_id,
                                    struct archive_manifest *ret_manifest);
/* The same, with only the bundles that `t` has already applied. */
TC_MUST_USE tc_err archive_log_load_known(const struct archive_tails *t, uint64_t group_id,
                                          struct archive_manifest *ret_manifest);

#endif
