/* A job performs the actions of one shard's task (stream/trigger/task.h), on its trigger's thread.
 */
#ifndef TC_SERVICES_TRIGGER_SHELL_JOB_H
#define TC_SERVICES_TRIGGER_SHELL_JOB_H

#include "shell_api.h"
#include "shell_kafka.h"
#include "stream/trigger/task.h"

/* What the jobs of one trigger share. */
struct job_pool {
    struct context *context;
    char name[SYSTEM_NAME_BYTES_MAX + 1];
    Tercet__Pb__TriggerRecord *definition;
    struct http http;
    struct kafka kafka;
    size_t saves, reads, sends; /* in flight */
    size_t queued_bytes;
};

struct job {
    struct job_pool *pool;
    struct trigger_task task;
    char arn[TRIGGER_ARN_BYTES];
    struct api_call save, read;
    struct http_call send;
    struct kafka_batch *messages;
};

struct job *job_new(struct job_pool *pool, const struct trigger_shard *shard);
/* Cancel the job's requests and free it. */
void job_free(struct job *j);
/* Pass the results of completed requests to the task. */
void job_collect(struct job *j, uint64_t now_ms);
/* Start the task's next actions. The caller sets the times in `c`. Returns false at the task's end.
 */
bool job_advance(struct job *j, struct trigger_conditions c);

#endif
