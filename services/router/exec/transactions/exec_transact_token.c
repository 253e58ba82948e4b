/* Claims of ClientRequestTokens. The token table binds each token to the hash of one request, so
 * that a different request with the same token is rejected wherever its items are. The first router
 * that needs the table creates it. */
#include "router/exec/tables/exec_table.h"
#include "router/exec/transactions/exec_transact.h"

#include "base/alloc.h"
#include "core/key/key.h"
#include "daemon/worker.h"

enum {
    POLL_NS = 50000000, /* while the token table is being created */
};

static void report_token_table(struct transact *t, tc_err err) {
    exec__transact_step(t, (struct txn_event){.type = TXN_EVENT_TOKEN_TABLE_FOUND, .err = err});
}

/* ---- the token table */

static void record_read(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                        const Tercet__Pb__Partition *partition);

static void read_record(struct transact *t, uint64_t delay_ns) {
    if (daemon_now_ns() + delay_ns >= t->find_deadline_ns)
        report_token_table(t, TC_EUNAVAILABLE);
    else
        exec__record_read(t->op, SYSTEM_KIND_TABLE, TC_SLICE_LIT(SYSTEM_TOKEN_TABLE), record_read,
                          delay_ns);
}

/* The next read shows whether this router, another one or none has created the table. */
static void record_written(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                           const Tercet__Pb__Partition *partition) {
    struct exec_op *op = c->user;
    (void)err;
    (void)reply;
    (void)partition;
    read_record(op->state, POLL_NS);
}

static void create_table(struct transact *t) {
    struct api_attribute_definition attribute = {TC_SLICE_LIT("token"), API_ATTRIBUTE_B};
    struct api_key_element key = {attribute.name, API_KEY_HASH};
    const struct api_create_table in = {.table_name = TC_SLICE_LIT(SYSTEM_TOKEN_TABLE),
                                        .attribute_definitions = {true, &attribute, 1},
                                        .key_schema = {true, &key, 1},
                                        .billing_mode = API_BILLING_ON_DEMAND,
                                        .settings[SCHEMA_SETTING_DeletionProtectionEnabled] =
                                            API_TRUE};
    struct exec_settings settings = exec__settings(t->op);
    Tercet__Pb__TableDescriptor *d = tc_malloc(sizeof *d);
    if (exec__new_table(&settings, &in, d) == API_OK)
        exec__table_write(t->op, d, 0, record_written);
    else
        report_token_table(t, TC_EUNAVAILABLE);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

static void record_read(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                        const Tercet__Pb__Partition *partition) {
    struct exec_op *op = c->user;
    struct transact *t = op->state;
    struct system_record record;
    bool found;
    (void)partition;
    err = exec__record_decode(err, reply, &record, &found);
    if (err == TC_OK && !found) {
        create_table(t);
        return;
    }
    struct route_table table = {.descriptor =
                                    err == TC_OK ? route_table_unpack(record.data) : NULL};
    if (table.descriptor == NULL) {
        report_token_table(t, TC_EUNAVAILABLE);
        return;
    }
    bool ready = exec__has_data(&table);
    if (ready) {
        route_learn_table(op->exec->route, table.descriptor);
        t->claim.table_id = table.descriptor->table_id;
    }
    tercet__pb__table_descriptor__free_unpacked(table.descriptor, NULL);
    if (ready)
        report_token_table(t, TC_OK);
    else
        read_record(t, POLL_NS);
}

static void table_found(struct route_find *f, tc_err err, struct route_table *table) {
    struct transact *t = f->user;
    bool ready = err == TC_OK && exec__has_data(table);
    if (ready)
        t->claim.table_id = table->descriptor->table_id;
    route_table_unref(table);
    if (ready)
        report_token_table(t, TC_OK);
    else
        read_record(t, 0);
}

void exec__transact_find_token_table(struct transact *t, uint64_t deadline_ns) {
    t->find_deadline_ns = deadline_ns;
    t->op->find = (struct route_find){.name = TC_SLICE_LIT(SYSTEM_TOKEN_TABLE),
                                      .deadline_ns = deadline_ns,
                                      .done = table_found,
                                      .user = t};
    exec__route_find(t->op);
}

/* ---- one claim */

static void on_claim_reply(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                           const Tercet__Pb__Partition *partition) {
    struct transact *t = c->user;
    const Tercet__Pb__TxnReply *reply = (const Tercet__Pb__TxnReply *)message;
    (void)partition;
    if (err == TC_OK) {
        bool mismatch = reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_BEFORE;
        t->claim.state = mismatch ? TXN_CLAIM_MISMATCH : TXN_CLAIM_MATCH;
        t->claim.hlc_ns = reply->hlc_ns;
    }
    t->claim.err = err;
    exec__transact_call_done(t);
}

static void make_key(struct transact *t) {
    struct tc_buf value = {0};
    item_put_binary(&value, tc_slice(t->token, sizeof t->token));
    tc_buf_clear(&t->claim.key);
    key_append_hash(&t->claim.key, item_value_at(tc_buf_slice(&value)));
    tc_buf_deinit(&value);
}

void exec__transact_claim(struct transact *t, bool write, uint64_t deadline_ns) {
    struct route_call *call = &t->claim.call;
    Tercet__Pb__TxnRequest *req = &call->request.txn;
    make_key(t);
    *call = (struct route_call){.kind = ROUTE_TXN,
                                .table_id = t->claim.table_id,
                                .key = tc_buf_slice(&t->claim.key),
                                .deadline_ns = deadline_ns,
                                .done = on_claim_reply,
                                .user = t};
    tercet__pb__txn_request__init(req);
    req->step = TERCET__PB__TXN_STEP__TXN_CLAIM;
    req->txid = (ProtobufCBinaryData){sizeof t->txid, t->txid};
    req->token = (ProtobufCBinaryData){sizeof t->token, t->token};
    req->hash = (ProtobufCBinaryData){sizeof t->hash, t->hash};
    req->home_key = exec__pb(&t->claim.key);
    req->commit = write;
    exec__route_call(t->op, call);
}
