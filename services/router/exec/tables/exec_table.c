/* Reads and writes table records. */
#include "router/exec/tables/exec_table.h"

#include "base/alloc.h"
#include "base/mutant.h"
#include "engine/system/system.h"
#include "router/exec/access/exec_access.h"
#include "router/exec/replicas/exec_forward.h"
#include "router/exec/replicas/exec_replica_view.h"
#include "router/exec/test/exec_await.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum {
    POLL_INTERVAL_NS = 20000000,
    STATUS_WAIT_NS =
        50 * POLL_INTERVAL_NS, /* one second; creating a table takes a few hundred ms */
};

void exec__table_read(struct exec_op *op, struct tc_slice name, exec_call_done done) {
    exec__record_read(op, SYSTEM_KIND_TABLE, name, done, 0);
}

void exec__table_write(struct exec_op *op, const Tercet__Pb__TableDescriptor *d, uint64_t expected,
                       exec_call_done done) {
    exec__record_write(op, SYSTEM_KIND_TABLE, tc_slice_str(d->name), d->version, expected, &d->base,
                       done, 0);
}

static void refuse_missing(struct exec_op *op, enum exec_missing how, struct tc_slice name) {
    if (how == EXEC_MISSING_SOURCE)
        exec__fail(op, API_TABLE_NOT_FOUND, "Table not found: %.*s", TC_SLICE_ARGS(name));
    else
        exec__fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found: %s: %.*s not found",
                   how == EXEC_MISSING_ARN ? "ResourceArn" : "Table", TC_SLICE_ARGS(name));
}

/* Return true if this replica serves the request. Otherwise the op has been taken over. */
static bool accept_for_replica(struct exec_op *op, enum exec_missing how, struct tc_slice name,
                               const Tercet__Pb__TableDescriptor *d) {
    enum api_op what = op->req->op->op;
    if (!exec__is_for_this_replica(op, d))
        return false;
    if (schema_replica_is_creating(d) && what != API_OP_DESCRIBE_TABLE &&
        what != API_OP_DELETE_TABLE) {
        refuse_missing(op, how, name);
        return false;
    }
    return true;
}

Tercet__Pb__TableDescriptor *exec__table_decode(struct exec_op *op, enum exec_missing how,
                                                struct tc_slice name, tc_err err,
                                                const ProtobufCMessage *message) {
    struct system_record r;
    bool found;
    err = exec__record_decode(err, message, &r, &found);
    if (err == TC_OK && !found) {
        refuse_missing(op, how, name);
        return NULL;
    }
    Tercet__Pb__TableDescriptor *d = err == TC_OK ? route_table_unpack(r.data) : NULL;
    if (d == NULL)
        exec__storage_error(op, err == TC_OK ? TC_ECORRUPT : err, NULL);
    if (d && ((d->global && !accept_for_replica(op, how, name, d)) || !exec__may_use(op, d))) {
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
        return NULL;
    }
    return d;
}

/* ---- item counts and sizes */

void exec__count_read(struct exec_op *op, uint64_t table_id, exec_call_done done) {
    char *name = tc_arena_alloc(op->req->arena, 24);
    TC_ASSERT(name != NULL);
    (void)snprintf(name, 24, "%020" PRIu64, table_id);
    exec__record_read(op, SYSTEM_KIND_COUNT, tc_slice_str(name), done, 0);
}

tc_err exec__count_decode(tc_err err, const ProtobufCMessage *message,
                          Tercet__Pb__TableCount **ret_count) {
    struct system_record r;
    bool found;
    *ret_count = NULL;
    TC_TRY(exec__record_decode(err, message, &r, &found));
    if (!found)
        return TC_OK;
    *ret_count = tercet__pb__table_count__unpack(NULL, r.data.len, r.data.data);
    return *ret_count ? TC_OK : TC_ECORRUPT;
}

void exec__count_free(Tercet__Pb__TableCount *count) {
    if (count)
        tercet__pb__table_count__free_unpacked(count, NULL);
}

/* ---- describing a table: read its record, then its counts */

struct describing {
    struct tc_slice table_name;
    exec_described described;
    Tercet__Pb__TableDescriptor *descriptor;
    uint64_t wait_left_ns; /* time left to wait for a creation or deletion */
    bool awaits_count;
};

static void drop_described(void *state) {
    struct describing *s = state;
    if (s->descriptor)
        tercet__pb__table_descriptor__free_unpacked(s->descriptor, NULL);
    s->descriptor = NULL;
}

static void count_read(struct route_call *call, tc_err err, const ProtobufCMessage *message,
                       const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct describing *s = op->state;
    Tercet__Pb__TableCount *count;
    (void)partition;
    err = exec__count_decode(err, message, &count);
    if (err == TC_OK)
        s->described(op, s->descriptor, count); /* frees the op, but not count */
    else
        exec__storage_error(op, err, NULL);
    exec__count_free(count);
}

static void read_count(struct exec_op *op) {
    const struct describing *s = op->state;
    exec__count_read(op, s->descriptor->table_id, count_read);
}

/* Restores and imports are excluded, because they may take hours. */
static bool is_creating_or_deleting(const Tercet__Pb__TableDescriptor *d) {
    return (d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING && d->source == NULL) ||
           d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING;
}

static void table_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                       const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    struct describing *s = op->state;
    (void)partition;
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_TABLE, s->table_name, err, reply);
    if (d == NULL)
        return; /* the request is complete, and s has been freed */
    s->descriptor = d;
    if (s->wait_left_ns > 0 && is_creating_or_deleting(s->descriptor)) {
        drop_described(s);
        s->wait_left_ns -= POLL_INTERVAL_NS;
        exec__record_read(op, SYSTEM_KIND_TABLE, s->table_name, table_read, POLL_INTERVAL_NS);
        return;
    }
    route_learn_table(op->exec->route, s->descriptor);
    if (s->awaits_count)
        exec__await_count(op, s->descriptor, read_count);
    else
        read_count(op);
}

void exec__table_describe(struct exec_op *op, struct tc_slice name, exec_described described,
                          bool waits) {
    struct describing *s = tc_arena_calloc(op->req->arena, 1, sizeof *s);
    TC_ASSERT(s != NULL);
    s->table_name = name;
    s->described = described;
    s->awaits_count = waits;
    s->wait_left_ns = waits ? STATUS_WAIT_NS : 0;
    op->state = s;
    op->free_state = drop_described;
    exec__table_read(op, name, table_read);
}

/* ---- helpers for changing a record */

enum api_error exec__reject(struct tc_buf *diag, enum api_error error, const char *fmt, ...) {
    char text[1024];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    tc_buf_clear(diag);
    tc_buf_append_str(diag, text);
    return error;
}

enum api_error exec__require_active(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    static const char *const words[] = {"created", "", "updated", "deleted"};
    Tercet__Pb__TableStatus status = exec__local_status(d);
    if (status == TERCET__PB__TABLE_STATUS__TABLE_ACTIVE)
        return API_OK;
    return exec__reject(&op->diag, API_RESOURCE_IN_USE,
                        "Attempt to change a resource which is still in use: Table is being %s: %s",
                        words[status & 3], d->name);
}

struct exec_settings exec__settings(struct exec_op *op) {
    return (struct exec_settings){.diag = &op->diag,
                                  .now_ms = exec_wall_ms(op->exec),
                                  .region = op->req->region,
                                  .limits = &op->exec->limits,
                                  .kms_key_names = op->exec->kms_key_names};
}

void exec__set_text(char **field, struct tc_slice text) {
    char *copy = tc_malloc(text.len + 1);
    if (text.len)
        memcpy(copy, text.data, text.len);
    copy[text.len] = '\0';
    if (*field != protobuf_c_empty_string)
        free(*field);
    *field = copy;
}

void exec__set_attribute_name(ProtobufCBinaryData *field, struct tc_slice name) {
    if (TC_MUTANT("schema-name-cut-at-nul"))
        name = tc_slice_cut(&name, 0);
    uint8_t *copy = NULL;
    if (name.len > 0) {
        copy = tc_malloc(name.len);
        memcpy(copy, name.data, name.len);
    }
    free(field->data);
    *field = (ProtobufCBinaryData){.len = name.len, .data = copy};
}
