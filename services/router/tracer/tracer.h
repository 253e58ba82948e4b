/* Begins and ends the trace of each API request, keeps the slowest, and exports the sampled ones.
 *
 * Only authenticated requests are traced, so that strangers cannot send spans to the collector.
 * The functions between tracer_start and tracer_stop are thread-safe. */
#ifndef TC_ROUTER_TRACER_H
#define TC_ROUTER_TRACER_H

#include "router/api/api.h"
#include "router/tracer/exporter.h"
#include "rpc/server.h"

struct tracer {
    struct tracing_slowest *slowest;
    struct tracing_slowest *slowest_probes; /* separate, so that they displace no other request */
    struct exporter *exporter;              /* NULL without a collector */
    uint64_t sample_ppm;
};

/* How a request ended. Error messages are left out, because they may quote keys and values. */
struct tracer_outcome {
    const char *operation; /* a known one, never arbitrary text from the client */
    const char *error;     /* a static string, which is empty after a success */
    bool is_fault;         /* the error is not the client's */
    uint64_t took_ns;
};

/* `t` must be zeroed. Nothing is exported if config->collector is NULL.
 * Errors: those of exporter_start */
TC_MUST_USE tc_err tracer_start(struct tracer *t, const struct exporter_config *config,
                                uint64_t sample_ppm);
/* Call after the HTTP and RPC servers have stopped. Does nothing for a zeroed struct. */
void tracer_stop(struct tracer *t);

/* Set req->trace for a decoded request. It stays NULL if the request's arena is full. */
void tracer_begin(const struct tracer *t, struct api_request *req);
/* Call once for every finished request. */
void tracer_end(const struct tracer *t, const struct api_request *req,
                const struct tracer_outcome *outcome);

/* Return the RPC method that lists the slowest requests. */
struct rpc_method tracer_method(struct tracer *t);

#endif
