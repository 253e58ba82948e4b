#include "router/exec/records/exec_record.h"

#include "schema/backup.h"

#include <sys/random.h>

static void call_system(struct exec_op *op, Tercet__Pb__ItemOp what, const char *kind,
                        struct tc_slice name, exec_call_done done, uint64_t delay_ns) {
    tc_buf_clear(&op->key);
    system_key(&op->key, kind, name);
    op->call.kind = ROUTE_ITEM;
    op->call.request.item.op = what;
    op->call.request.item.key = exec__pb(&op->key);
    op->call.request.item.consistent = true;
    op->call.table_id = SYSTEM_TABLE_ID;
    op->call.key = tc_buf_slice(&op->key);
    op->call.deadline_ns = op->deadline_ns;
    op->call.done = done;
    op->call.user = op;
    op->call.trace = op->req->trace;
    if (delay_ns)
        route_call_later(op->exec->route, &op->call, delay_ns);
    else
        route_call(op->exec->route, &op->call);
}

static void init_call(struct exec_op *op) {
    op->call = (struct route_call){0};
    tercet__pb__item_request__init(&op->call.request.item);
}

void exec__record_read(struct exec_op *op, const char *kind, struct tc_slice name,
                       exec_call_done done, uint64_t delay_ns) {
    init_call(op);
    call_system(op, TERCET__PB__ITEM_OP__ITEM_GET, kind, name, done, delay_ns);
}

tc_err exec__record_decode(tc_err err, const ProtobufCMessage *message,
                           struct system_record *ret_record, bool *ret_found) {
    const Tercet__Pb__ItemReply *reply = (const Tercet__Pb__ItemReply *)message;
    *ret_found = false;
    if (err != TC_OK || !reply->found)
        return err;
    struct tc_slice item = proto_slice(reply->new_item);
    if (item_check(item) != TC_OK || system_decode(item, ret_record) != TC_OK)
        return TC_ECORRUPT;
    *ret_found = true;
    return TC_OK;
}

static void expect_version(struct exec_op *op, uint64_t version) {
    tc_buf_clear(&op->programs.condition);
    system_condition(&op->programs.condition, version);
    op->call.request.item.condition = exec__pb(&op->programs.condition);
}

/* The request points into op->item and op->programs. */
void exec__record_write(struct exec_op *op, const char *kind, struct tc_slice name,
                        uint64_t version, uint64_t expected, const ProtobufCMessage *message,
                        exec_call_done done, uint64_t delay_ns) {
    struct tc_buf data = {0};
    proto_append(&data, message);
    struct system_record r = {tc_slice_str(kind), name, version, tc_buf_slice(&data)};
    tc_buf_clear(&op->item);
    system_item(&op->item, &r);
    tc_buf_deinit(&data);
    init_call(op);
    op->call.request.item.item = exec__pb(&op->item);
    expect_version(op, expected);
    call_system(op, TERCET__PB__ITEM_OP__ITEM_PUT, kind, name, done, delay_ns);
}

void exec__record_delete(struct exec_op *op, const char *kind, struct tc_slice name,
                         uint64_t expected, exec_call_done done) {
    init_call(op);
    expect_version(op, expected);
    call_system(op, TERCET__PB__ITEM_OP__ITEM_DELETE, kind, name, done, 0);
}

uint32_t exec__record_random_suffix(void) {
    uint32_t digits;
    if (getrandom(&digits, sizeof digits, 0) != (ssize_t)sizeof digits)
        TC_ASSERT(!"the system has no random bytes");
    return digits ? digits : 1;
}

struct tc_slice exec__record_id(struct exec_op *op, uint64_t created_ms, uint32_t digits) {
    return tc_slice_str(schema_record_id(created_ms, digits, op->req->arena));
}

uint64_t exec__record_created_ms(struct tc_slice id) {
    uint64_t ms = 0;
    for (size_t i = 0; i < id.len && id.data[i] >= '0' && id.data[i] <= '9' && i < 18; i++)
        ms = ms * 10 + (id.data[i] - '0');
    return ms;
}

/* ---- by ARN */

struct naming {
    struct api_arn arn;
    exec_found then;
};

static void on_arn_record_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                               const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct naming *n = op->substep;
    struct system_record record;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &record, &found);
    if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else
        n->then(op, &n->arn, found ? &record : NULL);
}

void exec__record_by_arn(struct exec_op *op, const char *kind, struct tc_slice text,
                         exec_found then) {
    struct naming *n = tc_arena_calloc(op->req->arena, 1, sizeof *n);
    TC_ASSERT(n != NULL);
    n->then = then;
    op->substep = n;
    if (api_arn_read(text, kind, &n->arn) && n->arn.id.len <= SYSTEM_NAME_BYTES_MAX)
        exec__record_read(op, kind, n->arn.id, on_arn_record_read, 0);
    else
        then(op, &n->arn, NULL);
}
