/* CreateTable. The router writes the table record, and autoadmin then places the partitions. */
#include "base/alloc.h"
#include "router/exec/indexes/exec_table_index.h"
#include "router/exec/policies/exec_policy.h"
#include "router/exec/streams/exec_settle.h"
#include "router/exec/tables/exec_encryption.h"
#include "router/exec/test/exec_await.h"

#include <sys/random.h>

static void set_uuid(Tercet__Pb__TableDescriptor *d) {
    uint8_t b[16];
    char text[SCHEMA_UUID_BYTES];
    if (getrandom(b, sizeof b, 0) != (ssize_t)sizeof b)
        TC_ASSERT(!"the system has no random bytes");
    schema_format_uuid(b, text);
    exec__set_text(&d->uuid, tc_slice_str(text));
}

static Tercet__Pb__KeyAttribute *new_key(const struct api_create_table *in, struct tc_slice name) {
    Tercet__Pb__KeyAttribute *k = tc_malloc(sizeof *k);
    tercet__pb__key_attribute__init(k);
    exec__set_attribute_name(&k->name, name);
    exec__set_text(&k->type, tc_slice_str(exec__attribute_type(&in->attribute_definitions, name)));
    return k;
}

/* The decoder has checked that the HASH key comes first. */
static void set_keys(const struct api_create_table *in, Tercet__Pb__TableDescriptor *d) {
    const struct api_key_element *k = in->key_schema.items;
    d->keys = tc_calloc(in->key_schema.count, sizeof *d->keys);
    d->n_keys = in->key_schema.count;
    for (size_t i = 0; i < d->n_keys; i++)
        d->keys[i] = new_key(in, k[i].name);
}

static void set_billing(const struct api_create_table *in, Tercet__Pb__TableDescriptor *d) {
    d->billing = in->billing_mode == API_BILLING_ON_DEMAND
                     ? TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND
                     : TERCET__PB__BILLING_MODE__BILLING_PROVISIONED;
    if (in->billing_mode == API_BILLING_ON_DEMAND)
        d->on_demand_switch_ms = d->created_ms;
    if (in->throughput) {
        d->rcu = (uint64_t)in->throughput->read_units.value;
        d->wcu = (uint64_t)in->throughput->write_units.value;
    }
}

/* Apply the settings that are subject to limits. */
static enum api_error set_limited(const struct exec_settings *c, const struct api_create_table *in,
                                  Tercet__Pb__TableDescriptor *d) {
    enum api_error error = in->throughput ? exec__check_units(c, in->throughput) : API_OK;
    if (error == API_OK && in->on_demand)
        error = exec__start_maxima(c, in->on_demand, d);
    if (error == API_OK)
        error = exec__start_warm(c, in->warm, d);
    if (error == API_OK)
        error = exec__add_indexes(c, in, d);
    if (error == API_OK && exec__enables_stream(in->stream))
        error = exec__set_stream(c, in->stream, d);
    if (error == API_OK)
        error = exec__start_encryption(c, in->sse, d);
    return error ? error : exec__add_tags(c, &in->tags, d);
}

void exec__begin_table(const struct exec_settings *c, struct tc_slice name,
                       Tercet__Pb__TableDescriptor *d) {
    tercet__pb__table_descriptor__init(d);
    exec__set_text(&d->name, name);
    set_uuid(d);
    d->created_ms = c->now_ms;
    d->version = d->created_ms; /* exceeds any version of a deleted table with this name */
}

enum api_error exec__new_table(const struct exec_settings *c, const struct api_create_table *in,
                               Tercet__Pb__TableDescriptor *d) {
    exec__begin_table(c, in->table_name, d);
    exec__start_simple_settings(in->settings, d);
    set_billing(in, d);
    set_keys(in, d);
    return set_limited(c, in, d);
}

static void free_descriptor(void *state) {
    tercet__pb__table_descriptor__free_unpacked(state, NULL);
}

static void respond_created(struct exec_op *op) {
    const struct api_create_table *in = op->req->input;
    struct api_table_description t = exec__description(op, op->state, NULL);
    t.creating = t.status == API_TABLE_CREATING;
    t.warm_asked = in->warm != NULL && (in->warm->read_units.set || in->warm->write_units.set);
    api_write_table(op->req->out, "TableDescription", &t);
    exec__settle_and_complete(op, op->state, /* wait_ms= */ 0);
}

static void reject_existing(struct exec_op *op, const char *advice) {
    const struct api_create_table *in = op->req->input;
    exec__fail(op, API_RESOURCE_IN_USE, "Table already exists: %.*s%s",
               TC_SLICE_ARGS(in->table_name), advice);
}

static void on_existing_table_read(struct route_call *call, tc_err err,
                                   const ProtobufCMessage *reply,
                                   const Tercet__Pb__Partition *partition) {
    struct system_record record;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &record, &found);
    Tercet__Pb__TableDescriptor *d = found ? route_table_unpack(record.data) : NULL;
    const bool is_deleted =
        d ? d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING : err == TC_OK && !found;
    if (d)
        free_descriptor(d);
    reject_existing(call->user,
                    is_deleted ? ". It is still being deleted." API_TEST_MODE_HINT : "");
}

static void on_table_written(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                             const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct api_create_table *in = op->req->input;
    (void)reply;
    (void)partition;
    if (err == TC_ECONDITION && api_suggests_test_mode(op->req))
        exec__table_read(op, in->table_name, on_existing_table_read);
    else if (err == TC_ECONDITION)
        reject_existing(op, "");
    else if (err != TC_OK)
        exec__storage_error(op, err, NULL);
    else
        exec__await_table(op, op->state, respond_created);
}

static void write_table(struct exec_op *op) {
    exec__table_write(op, op->state, 0, on_table_written);
}

static void check_quota(struct exec_op *op) {
    exec__check_quota(op, op->state, /* creating= */ true, write_table);
}

static void create_table(struct exec_op *op) {
    const struct api_create_table *in = op->req->input;
    struct exec_settings c = exec__settings(op);
    Tercet__Pb__TableDescriptor *d = tc_malloc(sizeof *d);
    op->state = d;
    op->free_state = free_descriptor;
    enum api_error error = exec__new_table(&c, in, d);
    if (error == API_OK && in->resource_policy.data)
        error = exec__set_policy(op, &(struct api_resource_policy){.policy = in->resource_policy},
                                 d, &d->policy);
    if (error)
        exec__fail(op, error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&op->diag)));
    else if (d->n_captures > 0)
        exec__require_streams(op, check_quota);
    else
        check_quota(op);
}

static void check_encryption(struct exec_op *op) {
    const struct api_create_table *in = op->req->input;
    exec__require_encryption(op, in->sse, create_table);
}

static void check_policy(struct exec_op *op) {
    const struct api_create_table *in = op->req->input;
    exec__require_policies(op, in->resource_policy, check_encryption);
}

void exec__create_table(struct exec_op *op) {
    const struct api_create_table *in = op->req->input;
    exec__require_vectors(op, &in->vector_indexes, check_policy);
}
