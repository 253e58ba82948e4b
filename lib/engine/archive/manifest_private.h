/* Internals of the manifest: its four lists, their sealed runs (immutable objects that each store a
 * consecutive part of one list), and the root object that refers to the runs. */
#ifndef TC_ENGINE_ARCHIVE_MANIFEST_PRIVATE_H
#define TC_ENGINE_ARCHIVE_MANIFEST_PRIVATE_H

#include "base/reader.h"
#include "engine/archive/manifest.h"

/* The four lists, in the order in which they are encoded. */
enum manifest_list_id {
    MANIFEST_CUTS,
    MANIFEST_GARBAGE,
    MANIFEST_SEGMENTS,
    MANIFEST_SNAPSHOTS,
};

enum {
    MANIFEST_RUN_ENTRIES_MAX = 1 << 15,
};

struct archive_run {
    uint64_t version; /* the manifest version that first referred to it */
    uint64_t hash;    /* of its entries */
    /* Hash of its first entry, used to find the run in a changed list; not stored. */
    uint64_t first_hash;
    uint32_t count;
};

/* ---- manifest_lists.c */

struct manifest_list_kind {
    size_t struct_bytes;
    size_t encoded_bytes;
    size_t count_max;
    size_t unsealed_max; /* the limit of older releases */
    size_t inline_max;   /* a new run is sealed once this many entries follow the last run */
};

const struct manifest_list_kind *manifest__kind(enum manifest_list_id list);
size_t manifest__count(const struct archive_manifest *m, enum manifest_list_id list);
/* Return the entry at position `at`, which must be below the count. */
const void *manifest__entry(const struct archive_manifest *m, enum manifest_list_id list,
                            size_t at);
/* Extend the list by `count` entries (at least one), and return the first of them. */
void *manifest__extend(struct archive_manifest *m, enum manifest_list_id list, size_t count);
void manifest__encode_entries(const struct archive_manifest *m, enum manifest_list_id list,
                              size_t from, size_t count, struct tc_buf *out);
/* Append `count` entries to the list. Their order is not checked.
 *   Errors   TC_ECORRUPT, TC_ELIMIT */
TC_MUST_USE tc_err manifest__decode_entries(struct tc_reader *r, enum manifest_list_id list,
                                            size_t count, struct archive_manifest *m);
/* Return the hash of the encoded entries. Overwrites `scratch`. */
uint64_t manifest__hash(const struct archive_manifest *m, enum manifest_list_id list, size_t from,
                        size_t count, struct tc_buf *scratch);

/* ---- manifest_codec.c */

/* Encode a version 4 root: references to `runs`, and the entries of `m` that follow them. */
void manifest__encode_root(const struct archive_manifest *m,
                           const struct archive_runs runs[ARCHIVE_LISTS], struct tc_buf *out);
/* Decode a root object of any format version. The decoded lists contain only the entries that
 * follow the runs, and their invariants are not checked.
 *   Errors   TC_ECORRUPT, TC_ELIMIT; ret_root is unchanged */
TC_MUST_USE tc_err manifest__decode_root(struct tc_slice object, struct archive_manifest *ret_root);

/* ---- manifest_runs.c */

/* A sealed run, and the position of its first entry in the list. */
struct manifest_match {
    struct archive_run run;
    size_t at;
};

/* Return those sealed runs of `list` whose entries still appear unchanged in manifest `m`, ordered
 * by their position in the list. The caller frees the result. */
struct manifest_match *manifest__match(const struct archive_manifest *m, enum manifest_list_id list,
                                       size_t *ret_count);
/* Store `count` entries of the list, starting at `from`, as a sealed run labeled with m->version.
 *   Errors   TC_ECORRUPT  an object with other content has the run's key; those of objstore_put */
TC_MUST_USE tc_err manifest__put_run(struct objstore *o, const struct archive_manifest *m,
                                     enum manifest_list_id list, size_t from, uint32_t count,
                                     struct archive_run *ret_run);
/* Append the entries of a run's object to the list.
 *   Errors   TC_ECORRUPT  the object is damaged, or belongs to another run or group; TC_ELIMIT */
TC_MUST_USE tc_err manifest__decode_run(struct tc_slice object, enum manifest_list_id list,
                                        const struct archive_run *run, struct archive_manifest *m);
/* Complete a decoded root by reading its runs, and check the result. Runs that the manifest
 * `known` already holds are copied from it instead of being read. After an error, `m` may only
 * be passed to archive_manifest_deinit.
 *   Errors   TC_ENOTFOUND  a run is missing; TC_ECORRUPT, TC_ELIMIT, those of objstore_get */
TC_MUST_USE tc_err manifest__read_runs(struct objstore *o, const struct archive_manifest *known,
                                       struct archive_manifest *m);
void manifest__run_key(uint64_t group_id, const struct archive_run *run,
                       char ret_key[ARCHIVE_OBJECT_KEY_BYTES]);

/* ---- manifest_seal.c */

/* Return true if `m` has few enough runs to be stored without merging them. */
bool manifest__may_append(const struct archive_manifest *m);
/* Store the sealed runs that this version of the manifest needs and that do not exist yet. Set
 * `appended` if the lists were only appended to. The caller must zero `ret_runs` before the call
 * and free the runs afterward, even after an error.
 *   Errors   those of manifest__put_run */
TC_MUST_USE tc_err manifest__seal(struct objstore *o, const struct archive_manifest *m,
                                  bool appended, struct archive_runs ret_runs[ARCHIVE_LISTS]);

/* ---- manifest_sweep.c */

/* Delete the sealed runs that are no longer needed. A run is kept if `m` or a retained older
 * version of the manifest refers to it, or if a future version could. Call this after storing `m`.
 *   Errors   those of objstore; the next call deletes the rest */
TC_MUST_USE tc_err manifest__sweep(struct objstore *o, const struct archive_manifest *m);

#endif
