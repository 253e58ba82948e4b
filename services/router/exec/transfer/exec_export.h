/* Exports and imports: jobs on record that tercet-backup runs (proto/recovery.proto). */
#ifndef TC_ROUTER_EXEC_EXPORT_H
#define TC_ROUTER_EXEC_EXPORT_H

#include "router/exec/backups/exec_recovery.h"

#include "router/api/transfer/api_types_transfer.h"
#include "router/api/transfer/api_write_transfer.h"

/* The state that both have, as answers name it. */
struct tc_slice exec__job_status(Tercet__Pb__JobState state);

/* exec_job_list.c: ListExports, ListImports, the newest first. show: as in exec_records. */
struct exec_job_list {
    const char *kind;
    const char *member; /* of the answer */
    bool (*show)(struct exec_op *op, const struct system_record *r);
};
void exec__list_jobs(struct exec_op *op, const struct exec_job_list *list);

#endif
