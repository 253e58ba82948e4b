/* transfer find: determines which files in a place belong to an import.
 *
 * If the prefix contains a complete export, its manifest lists the files. This also works after the
 * export's directory tree has been copied elsewhere. The prefix may also name just the export's
 * data directory, provided that the manifest next to that directory is readable.
 *
 * Otherwise every file under the prefix is imported, except export metadata (manifests and
 * checksums), names that start with a dot, and the files that `tercet import` itself creates
 * (TRANSFER_STATE_SUFFIX and TRANSFER_BAD_SUFFIX). If they include the manifest of a Data Pipeline
 * or EMR export, they must be exactly the files that it lists.
 */
#ifndef TC_TRANSFER_FIND_H
#define TC_TRANSFER_FIND_H

#include "transfer/chain.h"
#include "transfer/io/place.h"
#include "transfer/layout.h"

#define TRANSFER_UNVERIFIED_TEXT                                                                   \
    "access to the manifest is denied, so missing items cannot be detected"

enum {
    TRANSFER_FILES_MAX = 1000000,
    TRANSFER_OWN_NAME_BYTES_MAX = 255,   /* NAME_MAX */
    TRANSFER_STATE_NAME_BYTES_MAX = 236, /* its temporary file has a longer name */
};

#define TRANSFER_ITEMS_UNKNOWN UINT64_MAX
#define TRANSFER_STATE_SUFFIX  "port-state.json" /* .import-state.json, .export-state.json */
#define TRANSFER_BAD_SUFFIX    ".bad-rows.csv"

/* Write the name of a file that `tercet import` or `tercet export` creates for a table. If the name
 * would exceed `bytes_max`, the end of the table's name is replaced by a hash. */
void transfer_own_file_name(const char *table, const char *suffix, size_t bytes_max,
                            char ret_name[TRANSFER_OWN_NAME_BYTES_MAX + 1]);

struct transfer_found {
    struct tc_buf names; /* concatenated NUL-terminated names */
    struct transfer_found_file {
        size_t name_at;
        uint64_t bytes;
        uint64_t version;             /* see transfer_place.version */
        uint64_t items;               /* from the manifest */
        char md5[TRANSFER_MD5_BYTES]; /* from the manifest; empty: unknown */
    } *files;
    size_t count;
    uint64_t bytes;
    bool is_empty; /* after TC_ENOTFOUND: the prefix has neither files nor a manifest */
    bool has_manifest;
    struct transfer_link link; /* if has_manifest */
    bool skips_unfinished;     /* the prefix also has an unfinished export, which is left out */
    bool unfinished; /* the files are the data directory of an export that has not finished */
    bool summary_is_denied; /* `unfinished` may be wrong, because the manifest is unreadable */
    size_t unlisted; /* files under the prefix that are left out because the manifest lacks them */
    char first_unlisted[256]; /* for messages; may be truncated */
    char why[512];
};

/* Find the files to import. On failure, ret->why describes the error.
 *    Errors   TC_ENOTFOUND  there are no files, or a file listed in the manifest is missing
 *             TC_EINVAL     there are several exports, an incomplete one, or an invalid manifest
 *             TC_ECORRUPT   the manifests disagree with each other or with the data directory
 *             TC_ELIMIT     there are more than TRANSFER_FILES_MAX files
 *             and the errors of the place */
TC_MUST_USE tc_err transfer_find(struct transfer_place *place, const char *prefix,
                                 struct transfer_found *ret);
/* The same for a caller who is authorized only for the prefix. A manifest that
 * names other objects is TC_ECORRUPT. */
TC_MUST_USE tc_err transfer_find_confined(struct transfer_place *place, const char *prefix,
                                          struct transfer_found *ret);
static inline const char *transfer_found_name(const struct transfer_found *f, size_t i) {
    return (const char *)f->names.data + f->files[i].name_at;
}
void transfer_found_deinit(struct transfer_found *f);

#endif
