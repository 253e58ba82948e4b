/* The blocking calls and record accesses of a task. Results belong to the task's arena. */
#ifndef TC_REPLICATOR_GLOBAL_TASK_H
#define TC_REPLICATOR_GLOBAL_TASK_H

#include "replicator/global/service_private.h"

enum {
    GLOBAL_CALL_MS = 4000,
};

void global__set_problem(struct global_task *t, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Describe a failure, and evaluate to `err`. */
#define GLOBAL_FAIL(t, err, ...) (global__set_problem((t), __VA_ARGS__), (err))
/* Put a definite rejection into the response, and return TC_OK. */
tc_err global__reject(struct global_task *t, Tercet__Pb__RegionReply *reply,
                      Tercet__Pb__RegionFault fault, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Errors: TC_ECLOSED (the daemon is stopping) */
TC_MUST_USE tc_err global__pause(struct global_task *t, uint64_t ms);

/* ---- system records */

TC_MUST_USE tc_err global__read_records(struct global_task *t, const char *kind, const char *first,
                                        const char *last, struct catalog_records *ret_records);
/* If the record does not exist, the result has version 0 and no data. */
TC_MUST_USE tc_err global__get_record(struct global_task *t, const char *kind, const char *name,
                                      struct system_record *ret_record);
/* Write the message as `version` unless the record has changed (TC_ESTALE), and update *record. */
TC_MUST_USE tc_err global__put_record(struct global_task *t, struct system_record *record,
                                      uint64_t version, const ProtobufCMessage *message);
/* Like global__put_record with the next version, but skip the write if the data stays the same. */
TC_MUST_USE tc_err global__update_record(struct global_task *t, struct system_record *record,
                                         const ProtobufCMessage *message);
TC_MUST_USE tc_err global__delete_record(struct global_task *t, const char *kind,
                                         const struct system_record *record);

/* ---- calls */

struct global_call {
    struct global_task *task;
    bool done;
    tc_err err;
    Tercet__Pb__RegionReply *reply; /* NULL after an error */
    const char *problem;            /* the cause of the error */
};

/* Start a call to another region. The task must wait for it. */
void global__start_call(struct global_task *t, const char *region,
                        const Tercet__Pb__RegionRequest *request, uint32_t deadline_ms,
                        struct global_call *call);
void global__await_call(struct global_call *call);
TC_MUST_USE tc_err global__call_region(struct global_task *t, const char *region,
                                       const Tercet__Pb__RegionRequest *request,
                                       uint32_t deadline_ms, Tercet__Pb__RegionReply *ret_reply);
TC_MUST_USE tc_err global__call_group(struct global_task *t, uint64_t table_id,
                                      const Tercet__Pb__GroupRequest *request,
                                      Tercet__Pb__GroupReply **ret_reply);

#endif
