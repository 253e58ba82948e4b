/* transfer find: which files of a place an import consists of.
 *
 * Where a whole export lies under the prefix, its manifest says; it may have been copied elsewhere
 * since, with its folders. The manifest also applies when the prefix names only the export's data
 * directory and the manifest beside that directory is readable. Else all files under the prefix
 * count, but those beside an export's data (manifests, checksums), names that begin with a dot, and
 * what `tercet import` leaves beside files: TRANSFER_STATE_SUFFIX, TRANSFER_BAD_SUFFIX.
 */
#ifndef TC_TRANSFER_FIND_H
#define TC_TRANSFER_FIND_H

#include "transfer/layout.h"
#include "transfer/place.h"

enum {
    TRANSFER_FILES_MAX = 1000000,
};

#define TRANSFER_ITEMS_UNKNOWN UINT64_MAX
#define TRANSFER_STATE_SUFFIX  "port-state.json" /* .import-state.json, .export-state.json */
#define TRANSFER_BAD_SUFFIX    ".bad-rows.csv"

struct transfer_found {
    struct tc_buf names; /* zero-ended, one behind the other */
    struct transfer_found_file {
        size_t name_at;
        uint64_t bytes;
        uint64_t items;               /* by the manifest */
        char md5[TRANSFER_MD5_BYTES]; /* by the manifest; empty: unknown */
    } * files;
    size_t count;
    uint64_t bytes;
    bool has_manifest;
    bool unfinished; /* the files are the data directory of an export that has not finished */
    char why[512];
};

/* Errors   TC_ENOTFOUND  no file there; one that the manifest names
 *          TC_EINVAL     several exports, one that is not whole, or a manifest that is none
 *          TC_ECORRUPT   the manifests contradict each other, or the data directory
 *          TC_ELIMIT     more than TRANSFER_FILES_MAX files; those of the place */
TC_MUST_USE tc_err transfer_find(struct transfer_place *place, const char *prefix,
                                 struct transfer_found *ret);
static inline const char *transfer_found_name(const struct transfer_found *f, size_t i) {
    return (const char *)f->names.data + f->files[i].name_at;
}
void transfer_found_deinit(struct transfer_found *f);

#endif
