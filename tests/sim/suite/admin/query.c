#include "sim/suite/admin/query.h"

#include "sim/suite/net/wire.h"

#include <stdio.h>

static void *query_main(void *arg) {
    const struct rpc_config config = {.self = {"sim", "tool", "tool", ""}};
    struct suite_query *q = arg;
    struct rpc *rpc = NULL;
    q->err = rpc_start(&config, &rpc);
    if (q->err == TC_OK)
        q->err = rpc_unary_wait(rpc, q->target, q->method, tc_buf_slice(&q->request),
                                q->deadline_ms, &q->reply);
    rpc_stop(rpc);
    q->done = true;
    return NULL;
}

static struct suite_query *current_query;

static bool is_query_done(struct suite *s) {
    (void)s;
    return current_query->done;
}

bool suite_query_run(struct suite *s, struct suite_query *q, const char *process,
                     const char *method) {
    q->method = method;
    q->done = false;
    snprintf(q->target, sizeof q->target, "127.0.0.1:%u",
             wire_port(s, suite_proc_find(s, process)->id, q->store));
    tc_buf_clear(&q->reply);
    current_query = q;
    (void)suite_fiber_new(suite_proc_find(s, q->caller), "query", query_main, q);
    return suite_run_until(s, (q->deadline_ms + UINT64_C(10000)) * SUITE_MS, is_query_done) &&
           q->err == TC_OK;
}

void suite_query_deinit(struct suite_query *q) {
    tc_buf_deinit(&q->request);
    tc_buf_deinit(&q->reply);
}
