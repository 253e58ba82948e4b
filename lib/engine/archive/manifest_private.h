/* Parts of the manifest: its four lists, their sealed runs, and the object that names them. */
#ifndef TC_ENGINE_ARCHIVE_MANIFEST_PRIVATE_H
#define TC_ENGINE_ARCHIVE_MANIFEST_PRIVATE_H

#include "base/reader.h"
#include "engine/archive/manifest.h"

/* In the order in which they are encoded. */
enum manifest_list_id {
    MANIFEST_CUTS,
    MANIFEST_WASTES,
    MANIFEST_SEGMENTS,
    MANIFEST_SNAPSHOTS,
};

enum {
    MANIFEST_RUN_ENTRIES_MAX = 1 << 15,
};

struct archive_run {
    uint64_t version;    /* of the manifest that first named it */
    uint64_t hash;       /* of its entries */
    uint64_t first_hash; /* of its first entry; only in memory, to find the run in a changed list */
    uint32_t count;
};

/* ---- manifest_lists.c */

struct manifest_list_kind {
    size_t struct_bytes;
    size_t encoded_bytes;
    size_t count_max;
    size_t unsealed_max; /* what older releases read */
    size_t inline_max;   /* so many entries behind the last run become a run */
};

const struct manifest_list_kind *manifest__kind(enum manifest_list_id list);
size_t manifest__count(const struct archive_manifest *m, enum manifest_list_id list);
/* The entry at a position below the count. */
const void *manifest__entry(const struct archive_manifest *m, enum manifest_list_id list,
                            size_t at);
/* Make room for count more entries at the end, count them, and return the first. count > 0. */
void *manifest__extend(struct archive_manifest *m, enum manifest_list_id list, size_t count);
void manifest__encode_entries(const struct archive_manifest *m, enum manifest_list_id list,
                              size_t from, size_t count, struct tc_buf *out);
/* Append count entries to the list. Their order is not checked.
 *   Errors   TC_ECORRUPT, TC_ELIMIT */
TC_MUST_USE tc_err manifest__decode_entries(struct tc_reader *r, enum manifest_list_id list,
                                            size_t count, struct archive_manifest *m);
/* The hash of those entries as encoded. scratch: emptied. */
uint64_t manifest__hash(const struct archive_manifest *m, enum manifest_list_id list, size_t from,
                        size_t count, struct tc_buf *scratch);

/* ---- manifest_codec.c */

/* Version 4: these runs, and the entries of m behind them. */
void manifest__encode_root(const struct archive_manifest *m,
                           const struct archive_runs runs[ARCHIVE_LISTS], struct tc_buf *out);
/* Any version. The lists of the result hold only the entries behind the runs, and are not checked.
 *   Errors   TC_ECORRUPT, TC_ELIMIT; ret_root is untouched */
TC_MUST_USE tc_err manifest__decode_root(struct tc_slice object, struct archive_manifest *ret_root);

/* ---- manifest_runs.c */

/* A run, and where its entries are in a list. */
struct manifest_match {
    struct archive_run run;
    size_t at;
};

/* The runs of m whose entries the list still has unchanged, by position. Free the result. */
struct manifest_match *manifest__match(const struct archive_manifest *m, enum manifest_list_id list,
                                       size_t *ret_count);
/* Store count entries as a run of m's version.
 *   Errors   TC_ECORRUPT  a damaged object has its key; those of objstore_put */
TC_MUST_USE tc_err manifest__put_run(struct objstore *o, const struct archive_manifest *m,
                                     enum manifest_list_id list, size_t from, uint32_t count,
                                     struct archive_run *ret_run);
/* Append the entries of a run's object to the list.
 *   Errors   TC_ECORRUPT  damaged, or not that run of m's group; TC_ELIMIT */
TC_MUST_USE tc_err manifest__decode_run(struct tc_slice object, enum manifest_list_id list,
                                        const struct archive_run *run, struct archive_manifest *m);
/* Turn a decoded root into the whole manifest, and check it. Runs that `known` holds are copied
 * from there. After an error m is only good for deinit.
 *   Errors   TC_ENOTFOUND  a run is gone; TC_ECORRUPT, TC_ELIMIT, those of objstore_get */
TC_MUST_USE tc_err manifest__read_runs(struct objstore *o, const struct archive_manifest *known,
                                       struct archive_manifest *m);
void manifest__run_key(uint64_t group_id, const struct archive_run *run,
                       char ret_key[ARCHIVE_OBJECT_KEY_BYTES]);

/* ---- manifest_seal.c */

/* Return true if m has few enough runs to be stored without merging them. */
bool manifest__may_append(const struct archive_manifest *m);
/* Store the runs that m's version needs and does not have yet. appended: the lists were only
 * appended to. ret_runs: zeroed by the caller, who frees them after an error too.
 *   Errors   those of manifest__put_run */
TC_MUST_USE tc_err manifest__seal(struct objstore *o, const struct archive_manifest *m,
                                  bool appended, struct archive_runs ret_runs[ARCHIVE_LISTS]);

/* ---- manifest_sweep.c */

/* m has just been stored: delete the runs that neither it, a kept older version nor any later one
 * can name.
 *   Errors   those of objstore; the next call deletes what is left */
TC_MUST_USE tc_err manifest__sweep(struct objstore *o, const struct archive_manifest *m);

#endif
