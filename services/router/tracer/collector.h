/* The HTTP connection to an OpenTelemetry collector. Only one thread may use it at a time. */
#ifndef TC_ROUTER_COLLECTOR_H
#define TC_ROUTER_COLLECTOR_H

#include "base/buf.h"
#include "base/err.h"

enum {
    COLLECTOR_TIMEOUT_MS = 3000,
};

/* The router's --otlp options. The strings are borrowed, and are empty if not set. */
struct collector_config {
    const char *url, *headers_file, *ca_file;
};

struct collector_result {
    long status;         /* of the HTTP response; 0 if there was none */
    const char *problem; /* a static string; NULL if the collector has accepted the request */
    bool may_retry;
    uint64_t retry_after_s;  /* 0 unless the collector has asked for a delay */
    uint64_t rejected_count; /* spans of an accepted request */
};

struct collector;

/* Check the options without connecting. Errors: TC_EINVAL, with a message for the operator */
TC_MUST_USE tc_err collector_new(const struct collector_config *config,
                                 struct collector **ret_collector, struct tc_buf *ret_problem);
/* NULL is a no-op. */
void collector_free(struct collector *c);
/* Send an ExportTraceServiceRequest. Blocks for up to COLLECTOR_TIMEOUT_MS. */
struct collector_result collector_send(struct collector *c, struct tc_slice request);

#endif
