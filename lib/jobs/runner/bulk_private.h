/* The state of one attempt of a bulk operation. bulk.c runs the attempt, bulk_load.c writes the
 * items, and bulk_record.c accesses the system tables.
 *
 * A function that fails permanently sets `code` and `why`. After any other error, a later attempt
 * resumes from the last checkpoint. */
#ifndef TC_JOBS_RUNNER_BULK_PRIVATE_H
#define TC_JOBS_RUNNER_BULK_PRIVATE_H

#include "engine/system/bulk.h"
#include "jobs/bulk/output.h"
#include "jobs/runner/jobs_private.h"

struct bulk_job {
    struct jobs *jobs;
    struct job_record *record;
    Tercet__Pb__BulkRecord *r;          /* owned; includes the progress since the last checkpoint */
    Tercet__Pb__TableDescriptor *table; /* owned */
    struct transfer_place *input;
    struct transfer_found found;
    struct bulk_etags etags;
    bool listed; /* `found` has the objects that the record refers to */
    struct bulk_output output;
    const char *code; /* NULL: no permanent failure */
    struct tc_buf why;
};

/* ---- bulk_record.c */
/* Check the stored record, and adopt a cancellation. Errors: TC_ECLOSED (another attempt has taken
 * over, or the operation has ended), those of the catalog. */
TC_MUST_USE tc_err bulk__confirm(struct bulk_job *x);
/* Like bulk__confirm, and then store x->r. */
TC_MUST_USE tc_err bulk__save(struct bulk_job *x);
/* Like bulk__save, but updated_ms remains the time of the last progress. */
TC_MUST_USE tc_err bulk__save_keeping_time(struct bulk_job *x);
/* Replace x->r with the stored record. Errors: as bulk__confirm. */
TC_MUST_USE tc_err bulk__revert(struct bulk_job *x);
/* Replace x->table with the current record. Fails permanently if the table has been deleted. */
TC_MUST_USE tc_err bulk__read_table(struct bulk_job *x);

/* ---- bulk.c */
/* Return `err`, the result of a call to x->output, after classifying it. */
TC_MUST_USE tc_err bulk__output_result(struct bulk_job *x, tc_err err);

/* ---- bulk_load.c */
/* Write items, from the checkpoint to the end of the input or a cancellation. On success, all
 * progress has been saved. */
TC_MUST_USE tc_err bulk__load(struct bulk_job *x);

#endif
