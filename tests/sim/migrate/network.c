/* Carries the command's requests to the endpoints, and decides how each one fails. */
#include "sim/migrate/world.h"

#include <stdio.h>

static const struct {
    const char *name;
    void (*serve)(struct world *w, struct request *r);
    const char *throttling_error;
} operations[] = {
    {"Scan", tables_scan, "ProvisionedThroughputExceededException"},
    {"BatchGetItem", tables_batch_get, "RequestLimitExceeded"},
    {"BatchWriteItem", tables_batch_write, "ThrottlingException"},
    {"DescribeStream", streams_describe, "LimitExceededException"},
    {"GetShardIterator", streams_get_iterator, "ThrottlingException"},
    {"GetRecords", streams_get_records, "LimitExceededException"},
};

static size_t find_operation(const struct world *w, const char *name) {
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++)
        if (strcmp(name, operations[i].name) == 0)
            return i;
    fail(w, "the model has no operation %s", name);
}

static bool is_write(const struct request *r) {
    return strcmp(r->operation, "BatchWriteItem") == 0;
}

static uint64_t draw_latency(struct world *w) {
    return 1 + below(&w->network_prng, chance(&w->network_prng, w->faults.slow) ? 1500 : 20);
}

/* The latest possible time is as likely as all others together. */
static uint64_t draw_late_arrival(struct world *w, uint64_t given_up_ms) {
    const uint64_t delay_ms = w->settings.late_write_ms - 1;
    return given_up_ms +
           (chance(&w->network_prng, 500) ? delay_ms : below(&w->network_prng, delay_ms));
}

static void choose_failure(struct world *w, struct request *r) {
    struct tc_prng *p = &w->network_prng;
    const struct faults *f = &w->faults;
    r->has_failed = true;
    if (chance(p, f->not_sent)) {
        r->arrives_ms = 0;
        r->was_not_sent = r->is_transient = chance(p, 700);
        if (!r->was_not_sent) {
            endpoint_error(r, 400, "ExpiredTokenException", "The security token has expired");
            r->is_transient = true;
        }
    } else if (chance(p, f->throttled) ||
               (w->throttled_operation && strcmp(r->operation, w->throttled_operation) == 0)) {
        r->arrives_ms = 0;
        endpoint_error(r, 400, operations[find_operation(w, r->operation)].throttling_error,
                       "Rate exceeded");
    } else if (chance(p, f->server_error)) {
        r->arrives_ms *= below(p, 2);
        endpoint_error(r, 500, "InternalServerError", "Internal server error");
    } else if (is_write(r) && chance(p, f->late_write)) {
        r->arrives_ms = draw_late_arrival(w, r->ends_ms);
        if (chance(p, 500))
            endpoint_error(r, 503, "ServiceUnavailable", "Service unavailable");
    } else {
        r->has_failed = chance(p, f->lost_response);
    }
}

void network_send(struct world *w, struct migrate_call *call) {
    struct request *r = tc_calloc(1, sizeof *r);
    r->call = call;
    r->endpoint = w->command.state.endpoints[call->side].url[0] == '1';
    (void)snprintf(r->operation, sizeof r->operation, "%s", call->operation);
    tc_buf_append_slice(&r->body, tc_buf_slice(&call->body));
    if (json_view_document(tc_buf_slice(&r->body)).len == 0)
        fail(w, "a request is not JSON: %.*s", TC_SLICE_ARGS(tc_buf_slice(&r->body)));
    if (is_write(r) && !w->command.config.follows && !w->command.config.repairs)
        fail(w, "a command that only reads has sent a write");
    r->arrives_ms = w->now_ms + draw_latency(w);
    r->ends_ms = r->arrives_ms + draw_latency(w);
    if (strcmp(r->operation, "Scan") == 0 && chance(&w->network_prng, w->faults.slow_scan))
        r->ends_ms += below(&w->network_prng, 2000);
    choose_failure(w, r);
    trace(w, "sends %s to %u: %.*s", r->operation, r->endpoint,
          TC_SLICE_ARGS(tc_buf_slice(&r->body)));
    TC_RESERVE(w->requests, w->request_cap, w->request_count + 1, 64);
    w->requests[w->request_count++] = r;
}

static void serve(struct world *w, struct request *r) {
    struct request served = *r;
    served.status = 200;
    served.response = (struct tc_buf){0};
    operations[find_operation(w, r->operation)].serve(w, &served);
    tc_arena_reset(&w->arena);
    if (r->has_failed || served.is_too_long) {
        r->is_too_long = served.is_too_long;
        tc_buf_deinit(&served.response);
    } else {
        *r = served;
    }
    r->arrives_ms = 0;
}

static void finish(struct world *w, struct request *r) {
    const struct migrate_response response = {
        .status = r->status,
        .body = r->status ? tc_buf_slice(&r->response) : TC_SLICE_LIT("no response"),
        .was_not_sent = r->was_not_sent,
        .is_too_long = r->is_too_long,
        .is_transient = r->is_transient,
    };
    if (!tc_slice_eq(tc_buf_slice(&r->body), tc_buf_slice(&r->call->body)))
        fail(w, "a call has changed while it was in flight");
    trace(w, "%s of %u ends with %ld: %.*s", r->operation, r->endpoint, r->status,
          TC_SLICE_ARGS(response.body));
    if (r->has_changes)
        w->command.changed_ms = w->now_ms;
    migrate_finish_call(w->command.migration, r->call, &response, w->now_ms);
    r->call = NULL;
}

static void free_request(struct request *r) {
    tc_buf_deinit(&r->body);
    tc_buf_deinit(&r->response);
    free(r);
}

void network_tick(struct world *w) {
    for (size_t i = 0; i < w->request_count; i++)
        if (w->requests[i]->arrives_ms && w->requests[i]->arrives_ms <= w->now_ms)
            serve(w, w->requests[i]);
    for (size_t i = w->request_count; i > 0; i--) {
        struct request *r = w->requests[i - 1];
        if (r->call && r->ends_ms <= w->now_ms && !w->command.is_suspended)
            finish(w, r);
        if (!r->call && !r->arrives_ms) {
            free_request(r);
            w->requests[i - 1] = w->requests[--w->request_count];
        }
    }
}

void network_abandon(struct world *w) {
    for (size_t i = 0; i < w->request_count; i++) {
        struct request *r = w->requests[i];
        if (r->call && r->arrives_ms)
            r->arrives_ms = is_write(r) ? draw_late_arrival(w, w->now_ms) : 0;
        r->call = NULL;
    }
}

void network_free(struct world *w) {
    for (size_t i = 0; i < w->request_count; i++)
        free_request(w->requests[i]);
    free((void *)w->requests);
}
