/* transfer export: writes the folder of an export (layout.h) from items.
 *
 * Items gather in memory until the file is full; then, where it suits, the caller has it written.
 * What was written can be taken up again by another process: it needs the manifest's lines.
 * Threads: one. Memory: one file, twice for a moment; as CSV also its items.
 */
#ifndef TC_TRANSFER_EXPORT_H
#define TC_TRANSFER_EXPORT_H

#include "transfer/layout.h"
#include "transfer/place.h"
#include "transfer/rows.h"

struct transfer_export_config {
    struct transfer_place *place; /* borrowed */
    const char *folder;           /* of the export's AWSDynamoDB/, in the place: "" or "some/" */
    const char *bucket_folder;    /* what the place's own names stand behind in the bucket; "" */
    const char *id;               /* of transfer_export_id */
    enum transfer_format format;
    enum transfer_codec codec;
    int level; /* of compression; 0: the codec's default */
    bool incremental;
    size_t file_bytes;     /* about as large as a file becomes; 0: 32 MB */
    uint64_t seed;         /* of the files' names: another wherever files are to stay */
    bool names_by_content; /* a data file's name also depends on its bytes */
    /* CSV: columns that stand first, such as the keys; borrowed. */
    const struct tc_slice *first_columns;
    size_t first_column_count;
};

struct transfer_export;

/* Strings are copied; folders have at most TRANSFER_NAME_BYTES_MAX bytes and a final slash. */
struct transfer_export *transfer_export_new(const struct transfer_export_config *config);
void transfer_export_free(struct transfer_export *e); /* NULL is a no-op */

/* Write _started. Errors of this and the next ones: those of transfer_place_write */
TC_MUST_USE tc_err transfer_export_begin(struct transfer_export *e);
/* Go on with an export of which these files are written: lines of its manifest-files.json.
 *   Errors   TC_EINVAL */
TC_MUST_USE tc_err transfer_export_resume(struct transfer_export *e, struct tc_slice files,
                                          uint64_t billed_bytes);

void transfer_export_add(struct transfer_export *e, const struct transfer_record *r);
/* Time for transfer_export_flush? */
bool transfer_export_is_full(const struct transfer_export *e);
/* Write what was added as a file of its own; nothing was: no file. */
TC_MUST_USE tc_err transfer_export_flush(struct transfer_export *e);
/* Flush, and write the manifests. Counts, ids and keys in summary are filled in. */
TC_MUST_USE tc_err transfer_export_finish(struct transfer_export *e,
                                          struct transfer_summary *summary);

/* Items in files that are written; with those in memory if gathered. */
uint64_t transfer_export_items(const struct transfer_export *e, bool gathered);
/* Their size by the API's arithmetic. */
uint64_t transfer_export_billed_bytes(const struct transfer_export *e, bool gathered);
/* The lines for transfer_export_resume. */
struct tc_slice transfer_export_files(const struct transfer_export *e);

#endif
