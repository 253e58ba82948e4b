/* The output files of a bulk operation, in DynamoDB's layout (docs/using/bulk-puts.md).
 *
 * Each run writes to its own directory, and the record counts the files that belong to its last
 * checkpoint. The next run removes the files beyond that count, because it processes their items
 * again.
 *
 * Calls block, and fail with the errors of the place. At most about 8 MB of each report are kept in
 * memory. To initialize, zero the struct and set the first two fields.
 */
#ifndef TC_JOBS_BULK_OUTPUT_H
#define TC_JOBS_BULK_OUTPUT_H

#include "jobs/bulk/etags.h"
#include "proto/bulk.pb-c.h"
#include "transfer/io/compression.h"

#define BULK_OUTPUT_DIRECTORY "AWSDynamoDB/BulkOperation/"

enum bulk_report {
    BULK_REPORT_ERRORS,
    BULK_REPORT_CONDITIONS,
    BULK_REPORTS,
};

enum {
    BULK_OBJECT_STATUSES = 4, /* see BulkRecord.objects */
};

struct bulk_output {
    struct transfer_place *place;   /* borrowed; NULL: nothing is written */
    Tercet__Pb__BulkRecord *record; /* borrowed; its file counts are updated */
    struct {
        struct transfer_pack *pack; /* NULL: no entry since the last file */
        struct tc_buf bytes;
    } reports[BULK_REPORTS];
    struct tc_buf name, line;
};

struct bulk_entry {
    const char *object;
    uint64_t index;                     /* of the record in its object, from 0 */
    struct tc_slice message;            /* any bytes */
    struct tc_slice new_item, old_item; /* checked items, or empty */
};

void bulk_output_deinit(struct bulk_output *o);
/* Check that files can be written, so that an operation fails before it changes the table. */
TC_MUST_USE tc_err bulk_output_probe(struct bulk_output *o);
/* Remove the files of the record's run that its counts do not include. */
TC_MUST_USE tc_err bulk_output_roll_back(struct bulk_output *o);
/* Add an entry to a report, unless the request did not select that report. */
TC_MUST_USE tc_err bulk_output_add(struct bulk_output *o, enum bulk_report report,
                                   const struct bulk_entry *entry);
/* Write all entries that have been added. */
TC_MUST_USE tc_err bulk_output_flush(struct bulk_output *o);
/* Write manifest-files.json from the record's checkpoint. */
TC_MUST_USE tc_err bulk_output_manifest(struct bulk_output *o, const struct transfer_found *input,
                                        const struct bulk_etags *etags);

/* Replace each byte that is not part of a UTF-8 character with a question mark. */
void bulk_make_utf8(struct tc_buf *text);

#endif
