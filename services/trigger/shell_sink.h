/* The sinks that use HTTP: webhooks, the failure destination, and Kinesis. */
#ifndef TC_SERVICES_TRIGGER_SHELL_SINK_H
#define TC_SERVICES_TRIGGER_SHELL_SINK_H

#include "objstore/credentials.h"
#include "shell_http.h"
#include "stream/trigger/definition.h"
#include "stream/trigger/event.h"

struct sink_outcome {
    struct trigger_outcome records;
    struct http_problem problem;
};

/* Send call->body, signed with the trigger's secret if it has one. */
void sink_start_webhook(struct http *h, struct http_call *call, const Tercet__Pb__TriggerRecord *d,
                        const char *url);
/* Send call->body as a PutRecords request. If `role` is NULL, the trigger's own key signs it. */
void sink_start_kinesis(struct http *h, struct http_call *call, const Tercet__Pb__TriggerRecord *d,
                        struct tc_slice region, const struct archive_key *role);
/* Get the key of the process's role, which the caller wipes. This blocks during a renewal. */
bool sink_get_role_key(struct archive_key *ret_key, struct http_problem *ret_problem);

struct sink_outcome sink_webhook_outcome(const struct http_call *call, struct trigger_batch batch);
/* The result points to ret_stored. */
struct sink_outcome sink_kinesis_outcome(const struct http_call *call, struct trigger_batch batch,
                                         bool ret_stored[TRIGGER_KINESIS_BATCH_SIZE_MAX]);

#endif
