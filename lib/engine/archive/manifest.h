/* archive manifest: the list of a group's archived segments and snapshots.
 *
 * Each version is a write-once object groups/<group_id>/manifest/<version>, and the highest version
 * is current. A writer that loses the race for a version gets TC_EEXISTS, reloads and retries.
 *
 * A manifest has four lists: segments, snapshots, cuts (log ranges that were trimmed) and wastes
 * (garbage: objects pending deletion). From format version 4 on, a manifest is "sealed": most
 * list entries are stored in separate immutable objects called runs, so that an append writes
 * few bytes.
 *
 *   offset  0  u64  magic "TERCMAN1"
 *           8  u32  format version: 1 by default, 2 for a merged group, 3 after a trim, 4 once the
 *                   cluster's format level is at least 3
 *          12  u32  zero
 *          16  u64  manifest version | u64 group_id | u64 table id | u64 parent group_id (0: none)
 *          48  u64  base index | u64 base chain: where the group's log begins
 *                   from version 2: u64 parent index | u64 right group_id | u64 right index
 *              u32  segments | u32 snapshots
 *                   from version 3: u32 cuts | u32 wastes
 *                   version 4: u32 runs of cuts, of wastes, of segments, of snapshots
 *                   lenbytes table name, lenbytes key range start, lenbytes end
 *                   per run: u64 manifest version that wrote it, u64 hash; u32 entries
 *                   per cut: u64 first, last, chain_before, chain_after
 *                   per waste: u64 since_ms, first, last, chain; u32 parts
 *                   per segment: u64 first, last, chain_before, chain_after, first_ballot,
 *                                last_ballot, first_ms, last_ms, bytes; u32 CRC32C of the object
 *                   per snapshot: u64 index, ballot, chain, wall ms, keys, bytes; u32 parts,
 *                                 u32 CRC32C of its index object
 *              footer as in a segment, magic "NAMC"
 *
 * In version 4 each of the four lists consists of the entries in its sealed runs, followed by
 * the entries in the manifest itself. A run is the object
 * groups/<group_id>/manifest-runs/<version>-<hash>:
 *
 *   offset  0  u64  magic "TERCRUN1"
 *           8  u32  format version 1
 *          12  u32  list: 0 cuts, 1 wastes, 2 segments, 3 snapshots
 *          16  u64  group_id
 *          24       entries as above; the hash is XXH3 of these bytes, seeded with the list number
 *              footer as in a segment, magic "NURC"
 *
 * Loading and storing hide the runs: callers see flat arrays and may change them freely.
 *
 * Invariant (archive_manifest_violation): segments and cuts are ordered, and together cover the
 * log from the base on without gaps or overlaps. Each segment or cut continues the chain hash of
 * the previous one, so all belong to one timeline. Snapshots are ordered by index and lie within
 * the log. The lists are heap-allocated, and archive_manifest_deinit frees them. A zeroed struct
 * is valid.
 * Limits: ARCHIVE_SEGMENTS_MAX, ARCHIVE_SNAPSHOTS_MAX, ARCHIVE_CUTS_MAX, ARCHIVE_GARBAGE_MAX. A
 * manifest that is not sealed must stay within the lower limits of older releases.
 */
#ifndef TC_ENGINE_ARCHIVE_MANIFEST_H
#define TC_ENGINE_ARCHIVE_MANIFEST_H

#include "engine/archive/segment.h"
#include "objstore/objstore.h"

enum {
    ARCHIVE_SEGMENTS_MAX = 1 << 24,
    ARCHIVE_SNAPSHOTS_MAX = 1 << 20,
    ARCHIVE_CUTS_MAX = 1 << 20,
    ARCHIVE_GARBAGE_MAX = 1 << 25,
    ARCHIVE_LISTS = 4,
    ARCHIVE_MANIFESTS_KEPT = 3,
};

struct archive_segment_ref {
    uint64_t first;
    uint64_t last;
    uint64_t chain_before;
    uint64_t chain_after;
    uint64_t first_ballot;
    uint64_t last_ballot;
    uint64_t first_ms;
    uint64_t last_ms;
    uint64_t bytes; /* size of the object */
    uint32_t crc;   /* CRC32C of the object */
};

struct archive_snapshot_ref {
    uint64_t index;
    uint64_t ballot;
    uint64_t chain;
    uint64_t wall_ms;
    uint64_t key_count;
    uint64_t bytes; /* total size of the parts */
    uint32_t part_count;
    uint32_t crc; /* CRC32C of the index object */
};

/* A log range whose segments were trimmed because no restore point needs them (trim.h), or a gap,
 * which was never archived. */
struct archive_cut {
    uint64_t first;
    uint64_t last;
    uint64_t chain_before;
    uint64_t chain_after;
};

/* Garbage: a segment or snapshot that is no longer listed and whose objects will be deleted. */
struct archive_garbage {
    uint64_t since_ms;
    uint64_t first; /* for a snapshot, first and last are both its index */
    uint64_t last;
    uint64_t chain; /* chain hash at `last` */
    uint32_t parts; /* number of parts of a snapshot; 0 for a segment */
};

/* The sealed runs of one list, as last loaded or stored. Private to loading and storing. */
struct archive_runs {
    struct archive_run *at;
    size_t count;
    size_t entries; /* total over all runs */
};

struct archive_manifest {
    uint64_t version; /* 0: never stored */
    uint64_t group_id;
    uint64_t table_id;
    uint64_t parent_group_id;
    uint64_t base_index;
    uint64_t base_chain;
    /* For a merged group, parent_group_id is the left parent, and the log begins after the ends of
     * both parents' logs. */
    uint64_t parent_index;   /* index of the left parent's MERGE entry */
    uint64_t right_group_id; /* 0: not merged */
    uint64_t right_index;    /* index of the right parent's SEAL entry */
    struct tc_buf table;
    struct tc_buf start;
    struct tc_buf end;
    struct archive_segment_ref *segments;
    size_t segment_count;
    size_t segment_cap;
    struct archive_snapshot_ref *snapshots;
    size_t snapshot_count;
    size_t snapshot_cap;
    struct archive_cut *cuts; /* `cuts` and `wastes` have no capacity field */
    size_t cut_count;
    struct archive_garbage *wastes;
    size_t waste_count;
    /* The entries of the last segment, if they are stored in bundles (tails.h) rather than in a
     * segment object. Such a manifest is read-only and cannot be encoded. */
    struct tc_buf tail;
    /* If true, the manifest is stored in format version 4. Set this only once the cluster has
     * reached FORMAT_LEVEL_SEALED_MANIFESTS. Later versions of the manifest inherit the flag. */
    bool sealed;
    struct archive_runs runs[ARCHIVE_LISTS];
};

void archive_manifest_deinit(struct archive_manifest *m);
/* Return the last archived index, and the chain hash at that index. */
uint64_t archive_manifest_last(const struct archive_manifest *m, uint64_t *ret_chain);
/* Return true if segments contain every entry after `from`, up to and including `last`. */
bool archive_manifest_covers(const struct archive_manifest *m, uint64_t from, uint64_t last);
/* Return the segment that contains `index`, or NULL. */
const struct archive_segment_ref *archive_manifest_find(const struct archive_manifest *m,
                                                        uint64_t index);
/* Append a segment.
 *   Errors   TC_ESTALE  its first index or chain hash does not continue the log; TC_ELIMIT */
TC_MUST_USE tc_err archive_manifest_add_segment(struct archive_manifest *m,
                                                const struct archive_segment_ref *s);
/* Append a cut up to `last`, which must be beyond the end of the log.
 *   Errors   TC_ELIMIT */
TC_MUST_USE tc_err archive_manifest_add_gap(struct archive_manifest *m, uint64_t last,
                                            uint64_t chain);
/* Return the highest index that is neither in a segment nor in a parent's log, or 0. */
uint64_t archive_manifest_last_missing(const struct archive_manifest *m);
/* Return true if there is such an index, and no snapshot at or above it. */
bool archive_manifest_needs_snapshot(const struct archive_manifest *m);
/* Append a snapshot.
 *   Errors   TC_ESTALE  it is not after the last snapshot, or does not match the log; TC_ELIMIT */
TC_MUST_USE tc_err archive_manifest_add_snapshot(struct archive_manifest *m,
                                                 const struct archive_snapshot_ref *s);
/* Return the first invariant (see above) that `m` violates, or NULL. Linear in the size of `m`. */
const char *archive_manifest_violation(const struct archive_manifest *m);
/* Like archive_manifest_violation, for a manifest that was read from the object store. If `diag`
 * is not NULL, the violation and its log index are appended to `diag`.
 *   Errors   TC_ECORRUPT */
TC_MUST_USE tc_err archive_manifest_check(const struct archive_manifest *m, struct tc_buf *diag);

/* Encode `m` as one self-contained object (version 1, 2 or 3), whether or not it is sealed. */
void archive_manifest_encode(const struct archive_manifest *m, struct tc_buf *out);
/* Decode a manifest and check its invariants. `ret_manifest` is set only on TC_OK, and the
 * caller must then release it with archive_manifest_deinit.
 *   Errors   TC_ECORRUPT, TC_ELIMIT
 *            TC_EUNSUPPORTED  it refers to sealed runs; use archive_manifest_load */
TC_MUST_USE tc_err archive_manifest_decode(struct tc_slice object,
                                           struct archive_manifest *ret_manifest);

/* Load the group's newest manifest.
 *   Errors   TC_ENOTFOUND  the group has none
 *            TC_ECORRUPT  it is damaged, or belongs to another group; those of objstore */
TC_MUST_USE tc_err archive_manifest_load(struct objstore *o, uint64_t group_id,
                                         struct archive_manifest *ret_manifest);
/* Load the newest manifest into `m`, which may be zeroed or hold a modified manifest. Sealed runs
 * whose entries are still unchanged in `m` are not read again, so this is the cheap way to retry
 * after TC_EEXISTS.
 *   Errors   those of archive_manifest_load; `m` is unchanged */
TC_MUST_USE tc_err archive_manifest_reload(struct objstore *o, uint64_t group_id,
                                           struct archive_manifest *m);
/* Store `m` as the next version and increment m->version. Then delete all but the newest
 * ARCHIVE_MANIFESTS_KEPT versions, and delete the runs that no remaining version refers to.
 *   Errors   TC_EEXISTS  another writer stored that version; reload and retry
 *            TC_ELIMIT  the lists are too long for a manifest that is not sealed
 *            those of objstore */
TC_MUST_USE tc_err archive_manifest_store(struct objstore *o, struct archive_manifest *m);
/* Like archive_manifest_store, but the caller must have only appended to the lists since `m` was
 * last loaded or stored. For a sealed manifest the work and the bytes written are bounded, however
 * long the lists are. */
TC_MUST_USE tc_err archive_manifest_store_appended(struct objstore *o, struct archive_manifest *m);

void archive_manifest_key(uint64_t group_id, uint64_t version,
                          char ret_key[ARCHIVE_OBJECT_KEY_BYTES]);
/* Format the key of sealed run i of one of the manifest's lists. */
void archive_manifest_run_key(const struct archive_manifest *m, size_t list, size_t i,
                              char ret_key[ARCHIVE_OBJECT_KEY_BYTES]);

#endif
