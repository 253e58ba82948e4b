/* Exports and imports. Both are job records (proto/recovery.proto) that tercet-backup executes. */
#ifndef TC_ROUTER_EXEC_EXPORT_H
#define TC_ROUTER_EXEC_EXPORT_H

#include "router/exec/backups/exec_recovery.h"

#include "router/api/transfer/api_types_transfer.h"
#include "router/api/transfer/api_write_transfer.h"

/* Return DynamoDB's name for a job state. */
struct tc_slice exec__job_status(Tercet__Pb__JobState state);

/* exec_job_list.c: ListExports and ListImports, newest first. See exec_records for `show`. */
struct exec_job_list {
    const char *kind;
    const char *member; /* the name of the list in the response */
    bool (*show)(struct exec_op *op, const struct system_record *r);
};
void exec__list_jobs(struct exec_op *op, const struct exec_job_list *list);

#endif
