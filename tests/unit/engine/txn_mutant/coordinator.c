#include "coordinator.h"

#include "base/arena.h"
#include "base/mutant.h"
#include "core/expr/expr.h"

enum {
    RESHAPE_TRIES = 50,
};

struct cluster cluster;
struct tc_buf keys[KEYS];
Tercet__Pb__TxnReply *last;

/* ---- routing the store's requests back to itself */

static struct question {
    uint64_t token;  /* token of the outgoing effect */
    uint64_t answer; /* token of the routed request */
    struct node *from;
} questions[64];
static size_t question_count;
tc_err injected_error;
void (*on_status)(const Tercet__Pb__TxnRequest *request);

int leader_node(void) {
    int n = cluster_leader(&cluster);
    return n >= 0 ? n : cluster_wait_leader(&cluster);
}

uint64_t send_request(Tercet__Pb__TxnRequest *req) {
    uint64_t token = ++cluster.next_token;
    req->group_id = GID;
    store_txn_request(cluster.nodes[leader_node()].store, token, req);
    return token;
}

static void route_request(struct cluster *c, struct node *from, const struct store_effect *e) {
    Tercet__Pb__TxnRequest *req =
        tercet__pb__txn_request__unpack(NULL, e->payload.len, e->payload.data);
    (void)c;
    assert_non_null(req);
    if (injected_error != TC_OK) {
        store_txn_done(from->store, e->token, injected_error, NULL);
    } else if (on_status && req->step == TERCET__PB__TXN_STEP__TXN_STATUS) {
        Tercet__Pb__TxnReply no = TERCET__PB__TXN_REPLY__INIT;
        no.outcome = TERCET__PB__TXN_OUTCOME__TXN_FENCED;
        on_status(req);
        store_txn_done(from->store, e->token, TC_OK, &no);
    } else {
        assert_true(question_count < 64);
        questions[question_count++] = (struct question){e->token, send_request(req), from};
    }
    tercet__pb__txn_request__free_unpacked(req, NULL);
}

void run_for(uint64_t ms) {
    for (uint64_t at = 0; at < ms; at += TICK_MS) {
        cluster.clock.now_ns += (TICK_MS - 1) * UINT64_C(1000000);
        cluster_run(&cluster, 1);
        for (size_t i = 0; i < question_count; i++) {
            struct question q = questions[i];
            const struct reply *r = cluster_peek(&cluster, q.answer);
            if (r == NULL)
                continue;
            Tercet__Pb__TxnReply *m =
                tercet__pb__txn_reply__unpack(NULL, r->payload.len, r->payload.data);
            questions[i--] = questions[--question_count];
            store_txn_done(q.from->store, q.token, r->err, m);
            tercet__pb__txn_reply__free_unpacked(m, NULL);
        }
    }
}

const struct reply *wait_for(uint64_t token) {
    const struct reply *r;
    for (int i = 0; i < 1000 && (r = cluster_peek(&cluster, token)) == NULL; i++)
        run_for(TICK_MS);
    assert_non_null(r);
    return r;
}

/* ---- a coordinator */

Tercet__Pb__TxnOutcome call_leader(Tercet__Pb__TxnRequest *req) {
    const struct reply *r = wait_for(send_request(req));
    assert_int_equal(r->err, TC_OK);
    if (last)
        tercet__pb__txn_reply__free_unpacked(last, NULL);
    last = tercet__pb__txn_reply__unpack(NULL, r->payload.len, r->payload.data);
    assert_non_null(last);
    return last->outcome;
}

Tercet__Pb__TxnRequest step_of(struct attempt *a, Tercet__Pb__TxnStep step) {
    Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
    req.step = step;
    req.txid = (ProtobufCBinaryData){sizeof a->txid, a->txid};
    req.token = (ProtobufCBinaryData){sizeof a->token, a->token};
    req.hash = (ProtobufCBinaryData){sizeof a->token, a->token};
    req.home_key = proto_bytes(tc_buf_slice(&keys[HOME]));
    req.pass = &a->pass;
    return req;
}

static void get_fencing_token(struct attempt *a) {
    Tercet__Pb__TxnRequest req = step_of(a, TERCET__PB__TXN_STEP__TXN_BEGIN);
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_DONE);
    tercet__pb__txn_pass__init(&a->pass);
    a->pass.group_id = last->pass->group_id;
    a->pass.term = last->pass->term;
    a->pass.number = last->pass->number;
}

struct attempt begin_attempt(uint8_t txid, uint8_t token) {
    struct attempt a = {0};
    a.txid[0] = txid;
    a.token[0] = token;
    get_fencing_token(&a);
    return a;
}

Tercet__Pb__TxnOutcome write_item(struct attempt *a, Tercet__Pb__TxnStep step, int key,
                                  const char *value) {
    Tercet__Pb__TxnRequest req = step_of(a, step);
    Tercet__Pb__ItemRequest action = TERCET__PB__ITEM_REQUEST__INIT, *list = &action;
    Tercet__Pb__TxnPart *part = &a->lock;
    struct tc_buf item = {0}, condition = {0}, diag = {0};
    struct tc_arena scratch = {0};
    struct expr_ctx ctx = {.scratch = &scratch};
    cluster_make_item(&item, key, value);
    if (a->if_absent)
        assert_int_equal(expr_compile(EXPR_CONDITION, TC_SLICE_LIT("attribute_not_exists(pk)"),
                                      &ctx, &condition, &diag),
                         TC_OK);
    action.op = TERCET__PB__ITEM_OP__ITEM_PUT;
    action.request_id = req.txid;
    action.key = proto_bytes(tc_buf_slice(&keys[key]));
    action.item = proto_bytes(tc_buf_slice(&item));
    action.condition = proto_bytes(tc_buf_slice(&condition));
    req.actions = &list;
    req.n_actions = 1;
    if (step == TERCET__PB__TXN_STEP__TXN_DECIDE && a->lock.lock) {
        req.parts = &part;
        req.n_parts = 1;
    }
    Tercet__Pb__TxnOutcome outcome = call_leader(&req);
    tc_buf_deinit(&item);
    tc_buf_deinit(&condition);
    tc_buf_deinit(&diag);
    tc_arena_deinit(&scratch);
    return outcome;
}

void prepare_write(struct attempt *a, int key, const char *value) {
    assert_int_equal(write_item(a, TERCET__PB__TXN_STEP__TXN_PREPARE, key, value),
                     TERCET__PB__TXN_OUTCOME__TXN_DONE);
    tercet__pb__txn_part__init(&a->lock);
    a->lock.table_id = last->parts[0]->table_id;
    a->lock.key = proto_bytes(tc_buf_slice(&keys[key]));
    a->lock.lock = last->parts[0]->lock;
}

struct attempt prepare_item(Tercet__Pb__ItemOp op, const char *json, struct tc_arena *memory) {
    static uint8_t id;
    id++;
    struct attempt a = begin_attempt(id, id);
    Tercet__Pb__TxnRequest req = step_of(&a, TERCET__PB__TXN_STEP__TXN_PREPARE);
    Tercet__Pb__ItemRequest action = TERCET__PB__ITEM_REQUEST__INIT, *list = &action;
    struct tc_slice item = index_item_of(json);
    action.op = op;
    action.request_id = req.txid;
    action.key = proto_bytes(tc_arena_dup(memory, index_key_of(item)));
    if (op == TERCET__PB__ITEM_OP__ITEM_PUT)
        action.item = proto_bytes(item);
    req.actions = &list;
    req.n_actions = 1;
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_DONE);
    tercet__pb__txn_part__init(&a.lock);
    a.lock.table_id = last->parts[0]->table_id;
    a.lock.key = action.key;
    a.lock.lock = last->parts[0]->lock;
    return a;
}

bool decide_attempt(struct attempt *a) {
    return write_item(a, TERCET__PB__TXN_STEP__TXN_DECIDE, HOME, "home") ==
           TERCET__PB__TXN_OUTCOME__TXN_COMMITTED;
}

Tercet__Pb__TxnRequest finish_of(struct attempt *a, Tercet__Pb__TxnPart **list) {
    Tercet__Pb__TxnRequest req = step_of(a, TERCET__PB__TXN_STEP__TXN_FINISH);
    *list = &a->lock;
    req.parts = list;
    req.n_parts = 1;
    req.commit = true;
    return req;
}

void finish_attempt(struct attempt *a) {
    Tercet__Pb__TxnPart *list;
    Tercet__Pb__TxnRequest req = finish_of(a, &list);
    assert_int_equal(call_leader(&req), TERCET__PB__TXN_OUTCOME__TXN_DONE);
}

bool item_has_value(int key, const char *value) {
    struct op op = {.op = TERCET__PB__ITEM_OP__ITEM_GET, .key = key, .consistent = true};
    const struct reply *r = wait_for(cluster_send(&cluster, leader_node(), &op));
    assert_int_equal(r->err, TC_OK);
    return memmem(r->payload.data, r->payload.len, value, strlen(value)) != NULL;
}

void remove_item(int key) {
    struct op op = {.op = TERCET__PB__ITEM_OP__ITEM_DELETE, .key = key};
    assert_int_equal(cluster_do(&cluster, leader_node(), &op), TC_OK);
}

/* ---- the group */

void start_cluster(const char *mutant) {
    struct store_options options = store_options_default();
    options.archive_required = false;
    options.read_units = 3000;
    tc_mutant = mutant;
    question_count = 0;
    injected_error = TC_OK;
    on_status = NULL;
    cluster_init(&cluster, 5, &options);
    cluster.format_level = 2;
    cluster.on_txn = route_request;
    cluster_create_group(&cluster);
    cluster_report_directory(&cluster, 1);
    (void)cluster_wait_leader(&cluster);
}

void split_group(int leader) {
    Tercet__Pb__SplitRequest split = TERCET__PB__SPLIT_REQUEST__INIT;
    struct tc_buf out = {0};
    split.group_id = GID;
    split.left_group_id = LEFT;
    split.right_group_id = RIGHT;
    split.key = proto_bytes(tc_slice(keys[X].data, 8)); /* a hash, as local indexes require */
    for (int i = 0; i < RESHAPE_TRIES; i++) {
        TC_IGNORE(store_split(cluster.nodes[leader].store, &split, &out));
        run_for(STEP_MS);
    }
    tc_buf_deinit(&out);
}

void merge_children(int leader) {
    Tercet__Pb__SealRequest seal = TERCET__PB__SEAL_REQUEST__INIT;
    Tercet__Pb__MergeRequest merge = TERCET__PB__MERGE_REQUEST__INIT;
    struct tc_buf out = {0};
    seal.left_group_id = merge.group_id = LEFT;
    seal.group_id = merge.right_group_id = RIGHT;
    seal.merged_group_id = merge.merged_group_id = MERGED;
    for (int i = 0; i < RESHAPE_TRIES; i++) {
        TC_IGNORE(store_seal(cluster.nodes[leader].store, &seal, &out));
        TC_IGNORE(store_merge(cluster.nodes[leader].store, &merge, &out));
        run_for(STEP_MS);
    }
    tc_buf_deinit(&out);
}
