/* Account quotas: the number of tables and their total provisioned throughput. The check reads all
 * table records, so it runs only for requests that create a table or may raise its throughput.
 * Concurrent requests do not see each other and can exceed a quota together. */
#include "router/exec/backups/exec_recovery.h"
#include "router/exec/records/exec_record.h"

#include "engine/system/system.h"
#include "engine/system/tombstone.h"
#include "schema/usage.h"

#include <inttypes.h>

enum {
    FILLING_MAX = 50, /* tables being restored or imported */
};

struct quota {
    struct exec_op *op;
    const Tercet__Pb__TableDescriptor *wanted;
    bool creating;
    void (*then)(struct exec_op *op);
    struct schema_usage others; /* of all other tables */
    struct exec_walk walk;
};

static tc_err add_record(struct exec_walk *w, const struct system_record *r) {
    struct quota *q = w->user;
    if (tc_slice_eq(r->name, tc_slice_str(q->wanted->name)) || system_is_tombstone(r->name))
        return TC_OK;
    return schema_usage_add_record(&q->others, r->data);
}

static enum api_error check_units(const struct quota *q, uint64_t others, uint64_t wanted,
                                  const char *name) {
    struct exec_op *op = q->op;
    uint64_t most = op->exec->limits.account_units_max;
    if (wanted == 0 || others + wanted <= most)
        return API_OK;
    return exec__reject(&op->diag, API_LIMIT_EXCEEDED,
                        "This request would have caused the %s limit to be exceeded for the "
                        "account in %.*s. Current %s reserved by the account: %" PRIu64
                        ". Limit: %" PRIu64 ". Requested: %" PRIu64 ". " EXEC_MORE_LIMITS,
                        name, TC_SLICE_ARGS(op->req->region), name, others, most, wanted);
}

static enum api_error check_quotas(const struct quota *q) {
    uint64_t most = q->op->exec->limits.tables_max;
    struct schema_usage own = {0};
    schema_usage_add(&own, q->wanted);
    if (q->creating && q->others.tables >= most)
        return exec__reject(&q->op->diag, API_LIMIT_EXCEEDED,
                            "Subscriber limit exceeded: There is a limit of %" PRIu64
                            " tables per subscriber",
                            most);
    if (q->creating && own.filling && q->others.filling >= FILLING_MAX)
        return exec__reject(&q->op->diag, API_LIMIT_EXCEEDED,
                            "Subscriber limit exceeded: There is a limit of %d tables that are "
                            "being restored or imported",
                            FILLING_MAX);
    enum api_error error =
        check_units(q, q->others.read_units, own.read_units, "ReadCapacityUnits");
    return error ? error
                 : check_units(q, q->others.write_units, own.write_units, "WriteCapacityUnits");
}

static void on_tables_summed(struct exec_walk *w) {
    const struct quota *q = w->user;
    enum api_error error = check_quotas(q);
    if (error)
        exec__fail(w->op, error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&w->op->diag)));
    else
        q->then(w->op);
}

void exec__check_quota(struct exec_op *op, const Tercet__Pb__TableDescriptor *d, bool creating,
                       void (*then)(struct exec_op *op)) {
    struct quota *q = tc_arena_calloc(op->req->arena, 1, sizeof *q);
    TC_ASSERT(q != NULL);
    *q = (struct quota){.op = op,
                        .wanted = d,
                        .creating = creating,
                        .then = then,
                        .walk = {.op = op,
                                 .kind = SYSTEM_KIND_TABLE,
                                 .user = q,
                                 .visit = add_record,
                                 .end = on_tables_summed}};
    exec__records_walk(&q->walk);
}
