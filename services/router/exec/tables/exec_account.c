/* DescribeLimits and DescribeEndpoints, the operations that concern no table. */
#include "router/exec/exec_private.h"

#include <inttypes.h>

enum {
    ENDPOINT_CACHE_MINUTES = 1440,
};

void exec__describe_limits(struct exec_op *op) {
    const struct exec_limits *l = &op->exec->limits;
    tc_buf_printf(
        op->req->out,
        "{\"AccountMaxReadCapacityUnits\":%" PRIu64 ",\"AccountMaxWriteCapacityUnits\":%" PRIu64
        ",\"TableMaxReadCapacityUnits\":%" PRIu64 ",\"TableMaxWriteCapacityUnits\":%" PRIu64 "}",
        l->account_units_max, l->account_units_max, l->table_units_max, l->table_units_max);
    exec__complete(op);
}

void exec__describe_endpoints(struct exec_op *op) {
    struct tc_slice host = op->req->host.len ? op->req->host : tc_slice_str(op->exec->endpoint);
    api_write_endpoints(op->req->out, host, ENDPOINT_CACHE_MINUTES);
    exec__complete(op);
}
