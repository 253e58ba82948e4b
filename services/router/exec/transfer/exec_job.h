/* Exports and imports. Both are job records (proto/recovery.proto) that tercet-backup executes. */
#ifndef TC_ROUTER_EXEC_JOB_H
#define TC_ROUTER_EXEC_JOB_H

#include "router/exec/backups/exec_recovery.h"

#include "router/api/transfer/api_types_transfer.h"
#include "router/api/transfer/api_write_transfer.h"

/* Convert between enum api_data_format and the format in a job's record. */
Tercet__Pb__DataFormat exec__stored_format(unsigned format);
unsigned exec__api_format(Tercet__Pb__DataFormat format);
/* Return DynamoDB's name for a job state. */
struct tc_slice exec__job_status(Tercet__Pb__JobState state);

/* Describes one job type (export or import) to the shared code that reads job records. */
struct exec_job_type {
    const char *kind;        /* of the records in the system table */
    const char *list_member; /* the name of the list in a List response */
    enum api_error not_found;
    const char *not_found_text; /* followed by the ARN */
    /* Write the job's description, or its list entry if `summary` is set. Returns false, and writes
     * nothing, if the record is corrupt, or if exec__job_matches returns false for `table`. */
    bool (*write)(struct exec_op *op, const struct system_record *record,
                  const struct tc_slice *table, bool summary);
};

/* Return true if `table` is NULL or names the job's table, which `d` describes. */
bool exec__job_matches(const Tercet__Pb__TableDescriptor *d, const struct tc_slice *table);
/* DescribeExport and DescribeImport. */
void exec__describe_job(struct exec_op *op, const struct exec_job_type *type);
/* ListExports and ListImports, newest first. */
void exec__list_jobs(struct exec_op *op, const struct exec_job_type *type);

/* exec_export_filter.c: on error, these functions set op->diag. */
/* Compile a FilterSpecification into op->programs, before the table is known. */
bool exec__compile_export_filter(struct exec_op *op, struct api_read_page *in);
/* Check the compiled filter against r->table, and move it into the record. */
enum api_error exec__set_export_filter(struct exec_op *op, const struct api_read_page *in,
                                       Tercet__Pb__ExportRecord *r);

#endif
