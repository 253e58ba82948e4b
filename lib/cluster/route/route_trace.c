#include "cluster/route/route_trace_private.h"

#include "cluster/route/route_private.h"
#include "telemetry/tracing/tracing.h"

#define BACKOFF_NAME "wait to retry"

static const char *attempt_name(const struct route_call *c) {
    static const char *const items[] = {
        [TERCET__PB__ITEM_OP__ITEM_GET] = "Storage/Get",
        [TERCET__PB__ITEM_OP__ITEM_PUT] = "Storage/Put",
        [TERCET__PB__ITEM_OP__ITEM_UPDATE] = "Storage/Update",
        [TERCET__PB__ITEM_OP__ITEM_DELETE] = "Storage/Delete",
    };
    static const char *const steps[] = {
        [TERCET__PB__TXN_STEP__TXN_BEGIN] = "Transaction/Begin",
        [TERCET__PB__TXN_STEP__TXN_PREPARE] = "Transaction/Prepare",
        [TERCET__PB__TXN_STEP__TXN_DECIDE] = "Transaction/Decide",
        [TERCET__PB__TXN_STEP__TXN_FENCE] = "Transaction/Fence",
        [TERCET__PB__TXN_STEP__TXN_FINISH] = "Transaction/Finish",
        [TERCET__PB__TXN_STEP__TXN_STATUS] = "Transaction/Status",
        [TERCET__PB__TXN_STEP__TXN_READ] = "Transaction/Read",
        [TERCET__PB__TXN_STEP__TXN_SAME] = "Transaction/Validate",
        [TERCET__PB__TXN_STEP__TXN_CLAIM] = "Transaction/Claim",
    };
    if (c->kind == ROUTE_ITEM && c->request.item.op < sizeof items / sizeof *items)
        return items[c->request.item.op];
    if (c->kind == ROUTE_TXN && c->request.txn.step < sizeof steps / sizeof *steps)
        return steps[c->request.txn.step];
    return c->kind == ROUTE_RANGE ? "Storage/Range" : "Storage/Other";
}

static void begin_span(struct route_call *c, const char *name, const char *address,
                       uint64_t now_ns) {
    route__trace_end(c, TC_OK, NULL);
    c->span.name = name;
    c->span.address = address;
    c->span.id = tracing_new_id(c->trace);
    c->span.since_ns = now_ns;
    c->span.responded_ns = 0;
}

void route__trace_lookup(struct route_call *c) {
    if (c->trace)
        begin_span(c, "find partition in memds", NULL, daemon_now_ns());
}

void route__trace_backoff(struct route_call *c) {
    if (c->trace)
        begin_span(c, BACKOFF_NAME, NULL, daemon_now_ns());
}

void route__trace_attempt(struct route_call *c, const char *address, uint64_t now_ns) {
    if (c->trace)
        begin_span(c, attempt_name(c), address, now_ns);
}

void route__trace_response(struct route_call *c) {
    if (c->trace)
        c->span.responded_ns = daemon_now_ns();
}

void route__trace_end(struct route_call *c, tc_err err, const ProtobufCMessage *reply) {
    if (c->span.name == NULL)
        return;
    struct tracing_step step = {.name = c->span.name,
                                .id = c->span.id,
                                .start_ns = c->span.since_ns,
                                .end_ns = c->span.responded_ns,
                                .err = err};
    if (step.end_ns == 0)
        step.end_ns = daemon_now_ns();
    if (c->span.address) {
        step.service = "storage";
        step.group_id = c->partition->pb->group_id;
        step.server = tracing_find_timing(reply);
    }
    tracing_add(c->trace, &step, c->span.address);
    c->span.name = NULL;
}

static void add_lookup(struct tracing *trace, struct tracing_step step,
                       const struct route__lookup_source *source) {
    step.service = "memds";
    step.end_ns = daemon_now_ns();
    step.server = source->timing;
    tracing_add(trace, &step, source->address);
}

void route__trace_lookup_end(struct route_call *c, tc_err err,
                             const struct route__lookup_source *source) {
    if (c->span.name == NULL)
        return;
    const struct tracing_step step = {
        .name = c->span.name, .id = c->span.id, .start_ns = c->span.since_ns, .err = err};
    add_lookup(c->trace, step, source);
    c->span.name = NULL;
}

void route__trace_find_begin(struct route_find *f) {
    if (f->trace)
        f->since_ns = daemon_now_ns();
}

void route__trace_find_end(struct route_find *f, tc_err err,
                           const struct route__lookup_source *source) {
    if (f->trace == NULL)
        return;
    const struct tracing_step step = {.name = "find table in memds",
                                      .id = tracing_new_id(f->trace),
                                      .start_ns = f->since_ns,
                                      .err = err};
    add_lookup(f->trace, step, source);
}

void route__trace_find_retry(struct route_find *f) {
    if (f->trace == NULL)
        return;
    const uint64_t now_ns = daemon_now_ns();
    tracing_add_wait(f->trace, BACKOFF_NAME, f->since_ns, now_ns);
    f->since_ns = now_ns;
}

void route__trace_join(struct route_batch *b, const struct tracing *trace) {
    if (trace && trace->context.is_sampled)
        b->context = trace->context;
}

void route__trace_batch_failed(const struct route_batch *b, tc_err err) {
    const struct route__lookup_source source = {.address = b->address};
    if (b->waiter_count == 0)
        return;
    for (struct route_find *f = b->route->finds; f; f = f->next) {
        if (f->asked == b) {
            route__trace_find_end(f, err, &source);
            route__trace_find_begin(f);
        }
    }
    for (struct route_call *c = b->route->calls; c; c = c->next) {
        if (c->asked == b) {
            route__trace_lookup_end(c, err, &source);
            route__trace_lookup(c);
        }
    }
}
