/* The coordinator of TransactWriteItems. An attempt goes through these steps:
 *   begin     a pass of the home, which decides
 *   prepare   the items of all other partitions are locked concurrently,
 *             and the client's token is claimed in the token table
 *   decide    the home writes its own items and the outcome in one entry
 *   finish    the locks are resolved while the client is answered
 * One that met other transactions, moved partitions or an old pass starts anew.
 *
 * The client may have given this request up, sent it again, and heard from another router that it
 * was cancelled. So nobody is told that before the home has fenced the token, and no pass is taken
 * that may be younger than such a fence. */
#include "router/exec/transactions/exec_transact.h"

#include "base/hash.h"
#include "base/mutant.h"
#include "daemon/worker.h"

enum {
    TRIES_MAX = 200,
    RESERVE_MS = 1500, /* to ask what became of it */
    FRESH_MS = 100,    /* no client asks again so soon */
    AGAIN_NS = 1000000,
};

static void begin(struct transact *t, uint64_t delay_ns);
static void prepare(struct transact *t);
static void decide(struct transact *t);

uint64_t exec__transact_deadline_ns(const struct transact *t) {
    return t->op->deadline_ns - RESERVE_MS * UINT64_C(1000000);
}

/* ---- the end of an attempt */

static void answer_error(struct transact *t) {
    struct exec_op *op = t->op;
    if (t->verdict == TC_EUNSUPPORTED) {
        exec__fail(op, API_UNKNOWN_OPERATION,
                   "Transactions can be used once all storage nodes run this version and the "
                   "upgrade is final: tercet upgrade finalize");
        return;
    }
    op->table = t->actions[0].table; /* whose limits the text is about */
    t->actions[0].table = NULL;
    bool passes = t->verdict == TC_ESTALE || t->verdict == TC_ENOTFOUND;
    exec__storage_error(op, passes ? TC_EUNAVAILABLE : t->verdict, NULL);
}

static void answer_mismatch(struct transact *t) {
    exec__fail(t->op, API_IDEMPOTENT_PARAMETER_MISMATCH,
               "The request uses the same client token as a previous, but non-identical request.");
}

static void committed_before(struct transact *t, const Tercet__Pb__TxnReply *reply) {
    t->repeated =
        reply->hash.len == sizeof t->hash && memcmp(reply->hash.data, t->hash, sizeof t->hash) == 0;
    exec__transact_finish(t, /* commit= */ TC_MUTANT("replayed-outcome-writes-again"),
                          t->repeated ? exec__transact_answer_write : answer_mismatch);
}

static void take_pass(struct transact *t, const Tercet__Pb__TxnPass *pass) {
    t->has_pass = pass != NULL;
    if (pass)
        t->pass =
            (struct route_pass){pass->group_id, pass->term, pass->number, pass->claims_tokens};
}

/* The home has fenced the token and has no outcome for it. */
static void answer_rejected(struct transact *t) {
    if (t->claim.err != TC_OK) {
        t->verdict = t->claim.err;
        answer_error(t);
    } else if (t->claim.state == CLAIM_MISMATCH && !TC_MUTANT("token-mismatch-as-cancelled")) {
        answer_mismatch(t);
    } else {
        exec__transact_cancel(t);
    }
}

static void look_up_claim(struct transact *t) {
    if (t->claim.err == TC_OK)
        exec__transact_claim(t, /* write= */ false, answer_rejected);
    else
        answer_rejected(t);
}

static void stopped(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                    const Tercet__Pb__Partition *partition) {
    struct transact *t = c->user;
    const Tercet__Pb__TxnReply *reply = (const Tercet__Pb__TxnReply *)message;
    (void)partition;
    if (err != TC_OK) {
        t->verdict = TC_EUNKNOWN;
        answer_error(t);
    } else if (reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_BEFORE) {
        committed_before(t, reply);
    } else {
        take_pass(t, reply->pass);
        if (exec__transact_must_claim(t)) /* the router throttled the request before any attempt */
            exec__transact_find_tokens(t, look_up_claim);
        else
            answer_rejected(t);
    }
}

/* A mismatch goes to the home too: this request may have committed before tokens were claimed. */
static void cancel(struct transact *t) {
    if ((t->fenced || TC_MUTANT("cancel-before-fence")) && t->claim.state != CLAIM_MISMATCH)
        exec__transact_cancel(t);
    else
        exec__transact_ask_home(t, TERCET__PB__TXN_STEP__TXN_FENCE, t->op->deadline_ns, 0, stopped);
}

/* All locks are gone. */
static void conclude(struct transact *t) {
    bool again = t->tries < TRIES_MAX && daemon_now_ns() < exec__transact_deadline_ns(t);
    uint64_t wait_ns;
    if (t->verdict == TC_ECONFLICT && again && (wait_ns = exec__transact_patience(t)) > 0)
        begin(t, wait_ns);
    else if ((t->verdict == TC_EMOVED || t->verdict == TC_ESTALE) && again)
        begin(t, AGAIN_NS);
    else if (t->verdict == TC_ECONFLICT || t->verdict == TC_ECONDITION)
        cancel(t);
    else
        answer_error(t);
}

static void give_up(struct transact *t, tc_err verdict) {
    t->verdict = verdict;
    exec__transact_finish(t, /* commit= */ false, conclude);
}

/* Reasons that will be there at the next attempt too come before those that may pass. */
static tc_err judge(const struct transact *t) {
    tc_err verdict = TC_OK;
    for (size_t i = 0; i < t->count; i++) {
        tc_err err = t->actions[i].err;
        if (err != TC_OK && err != TC_ECONFLICT)
            return TC_ECONDITION;
        verdict = err != TC_OK ? TC_ECONFLICT : verdict;
    }
    return verdict;
}

/* ---- answers of parts */

static void take_reasons(struct transact_part *p, const Tercet__Pb__TxnReply *reply) {
    for (size_t i = 0; i < p->count && i < reply->n_reasons; i++) {
        struct transact_action *a = p->transact->sorted[p->first + i];
        const Tercet__Pb__TxnReason *r = reply->reasons[i];
        a->err = r->err;
        tc_buf_append_str(&a->message, r->message ? r->message : "");
        tc_buf_append_slice(&a->item, proto_slice(r->item));
    }
}

static void take_items(struct transact_part *p, const Tercet__Pb__TxnReply *reply) {
    for (size_t i = 0; i < p->count; i++) {
        struct transact_action *a = p->transact->sorted[p->first + i];
        if (i < reply->n_parts)
            a->lock = reply->parts[i]->lock;
        if (i < reply->n_items)
            proto_append(&a->reply, &reply->items[i]->base);
    }
}

/* A partition without capacity refuses as a whole. */
static void take_throttle(struct transact_part *p) {
    for (size_t i = 0; i < p->count; i++) {
        struct transact_action *a = p->transact->sorted[p->first + i];
        a->err = TC_ETHROTTLED;
        a->throttle = (struct exec_throttle){.write = true, .partition = true};
        exec__count_throttle(p->transact->op->exec, a->table->descriptor, &a->throttle);
    }
}

static void take(struct transact_part *p, tc_err err, const Tercet__Pb__TxnReply *reply) {
    p->err = err;
    p->hlc_ns = err == TC_OK ? reply->hlc_ns : 0;
    p->refused = err == TC_OK && reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_REFUSED;
    if (err == TC_ETHROTTLED)
        take_throttle(p);
    else if (p->refused)
        take_reasons(p, reply);
    else if (err == TC_OK)
        take_items(p, reply);
}

/* ---- prepare */

static void prepared(struct route_call *c, tc_err err, const ProtobufCMessage *reply,
                     const Tercet__Pb__Partition *partition) {
    struct transact_part *p = c->user;
    (void)partition;
    take(p, err, (const Tercet__Pb__TxnReply *)reply);
    p->may_lock = (err == TC_OK && !p->refused) || tc_err_class(err) == TC_CLASS_UNKNOWN;
    exec__transact_ended(p->transact);
}

static void send_prepare(struct transact_part *p) {
    (void)exec__transact_call(p, TERCET__PB__TXN_STEP__TXN_PREPARE,
                              exec__transact_deadline_ns(p->transact));
    p->call.done = prepared;
    route_call(p->transact->op->exec->route, &p->call);
}

/* What stopped the attempt as a whole; TC_OK: nothing but reasons did. */
static tc_err worst_of(struct transact *t) {
    tc_err worst = TC_OK;
    for (size_t i = 0; i < t->part_count; i++) {
        tc_err err = t->parts[i].err;
        if (err == TC_ELIMIT && !t->apart) {
            t->apart = true;
            return TC_EMOVED;
        }
        if (err != TC_OK && err != TC_ETHROTTLED && (worst == TC_OK || worst == TC_EMOVED))
            worst = err;
    }
    return worst;
}

static void asked_home_too(struct transact *t) {
    tc_err worst = worst_of(t);
    give_up(t, worst != TC_OK ? worst : judge(t));
}

/* Another attempt of this request may have changed what the conditions are about. */
static void refused(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                    const Tercet__Pb__Partition *partition) {
    struct transact *t = c->user;
    const Tercet__Pb__TxnReply *reply = (const Tercet__Pb__TxnReply *)message;
    (void)partition;
    if (err == TC_OK && reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_BEFORE) {
        committed_before(t, reply);
        return;
    }
    t->fenced = err == TC_OK;
    t->pending = 1; /* the client is told everything that is wrong */
    t->answered = asked_home_too;
    send_prepare(&t->parts[t->home]);
}

static void all_prepared(struct transact *t) {
    tc_err worst = worst_of(t), verdict = judge(t);
    if (t->claim.state == CLAIM_MISMATCH) {
        give_up(t, TC_ECONDITION);
    } else if (t->claim.err != TC_OK) {
        give_up(t, t->claim.err);
    } else if (worst == TC_OK && verdict == TC_OK) {
        decide(t);
    } else if (worst == TC_OK && verdict == TC_ECONDITION) {
        exec__transact_ask_home(t, TERCET__PB__TXN_STEP__TXN_FENCE, exec__transact_deadline_ns(t),
                                0, refused);
    } else {
        give_up(t, worst != TC_OK ? worst : verdict);
    }
}

static void prepare(struct transact *t) {
    bool claims = exec__transact_must_claim(t);
    t->answered = all_prepared;
    t->pending = t->part_count + claims; /* 1 more than calls: t outlives this loop */
    if (claims)
        exec__transact_claim(t, /* write= */ true, exec__transact_ended);
    for (size_t i = 0; i < t->part_count; i++)
        if (i != t->home)
            send_prepare(&t->parts[i]);
    exec__transact_ended(t);
}

/* ---- decide */

static void committed(struct transact *t) {
    exec__transact_finish(t, /* commit= */ true, NULL);
    exec__transact_answer_write(t);
}

static void fenced(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                   const Tercet__Pb__Partition *partition) {
    struct transact *t = c->user;
    const Tercet__Pb__TxnReply *reply = (const Tercet__Pb__TxnReply *)message;
    (void)partition;
    if (err != TC_OK) { /* the locked groups find out themselves */
        t->verdict = TC_EUNKNOWN;
        answer_error(t);
    } else if (reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_COMMITTED) {
        committed(t);
    } else if (reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_BEFORE) {
        committed_before(t, reply);
    } else {
        give_up(t, TC_EUNAVAILABLE);
    }
}

static void decided(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                    const Tercet__Pb__Partition *partition) {
    struct transact_part *home = c->user;
    struct transact *t = home->transact;
    const Tercet__Pb__TxnReply *reply = (const Tercet__Pb__TxnReply *)message;
    (void)partition;
    if (tc_err_class(err) == TC_CLASS_UNKNOWN) {
        exec__transact_ask_home(t, TERCET__PB__TXN_STEP__TXN_FENCE, t->op->deadline_ns, 0, fenced);
        return;
    }
    take(home, err, reply);
    if (err != TC_OK) {
        tc_err worst = worst_of(t);
        give_up(t, worst != TC_OK ? worst : judge(t));
    } else if (reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_COMMITTED) {
        committed(t);
    } else if (reply->outcome == TERCET__PB__TXN_OUTCOME__TXN_BEFORE) {
        committed_before(t, reply);
    } else if (home->refused) {
        t->fenced = true;
        take_pass(t, reply->pass); /* nobody else's fence lies between this one and the last */
        give_up(t, judge(t));
    } else {
        t->has_pass = false;
        give_up(t, TC_ESTALE);
    }
}

static void decide(struct transact *t) {
    struct transact_part *home = &t->parts[t->home];
    Tercet__Pb__TxnRequest *req =
        exec__transact_call(home, TERCET__PB__TXN_STEP__TXN_DECIDE, exec__transact_deadline_ns(t));
    tercet__pb__txn_pass__init(&t->pass_pb);
    t->pass_pb.group_id = t->pass.group_id;
    t->pass_pb.term = t->pass.term;
    t->pass_pb.number = t->pass.number;
    req->pass = &t->pass_pb;
    req->hlc_ns = exec__transact_newest(t);
    req->hash = (ProtobufCBinaryData){sizeof t->hash, t->hash};
    req->parts = t->lock_list;
    for (size_t i = 0; i < t->count; i++) {
        const struct transact_action *a = t->sorted[i];
        Tercet__Pb__TxnPart *lock = &t->locks[req->n_parts];
        if (i >= home->first && i < home->first + home->count)
            continue;
        tercet__pb__txn_part__init(lock);
        lock->table_id = a->table->descriptor->table_id;
        lock->key = exec__pb(&a->key);
        lock->lock = a->lock;
        t->lock_list[req->n_parts++] = lock;
    }
    home->call.done = decided;
    route_call(t->op->exec->route, &home->call);
}

/* ---- begin */

static void forget_attempt(struct transact *t) {
    for (size_t i = 0; i < t->count; i++) {
        struct transact_action *a = &t->actions[i];
        a->err = TC_OK;
        a->lock = 0;
        tc_buf_clear(&a->message);
        tc_buf_clear(&a->item);
        tc_buf_clear(&a->reply);
    }
}

static void go_on(struct transact *t) {
    if (t->claim.err != TC_OK) {
        t->verdict = t->claim.err;
        answer_error(t);
    } else if (exec__transact_must_claim(t) && t->claim.table_id == 0) {
        exec__transact_find_tokens(t, go_on); /* before any item is locked */
    } else {
        exec__transact_divide(t); /* the home is cached now */
        prepare(t);
    }
}

/* Since the request came. */
static uint64_t age_ms(const struct transact *t) {
    return daemon_now_ns() / 1000000 + 1 + EXEC_DEADLINE_MS - t->op->deadline_ns / 1000000;
}

/* No other attempt can have been answered "cancelled": the request has just come, or only this
 * router knows its token. */
static bool is_fresh(const struct transact *t) {
    const struct api_transact *in = t->op->req->input;
    return in->token.len == 0 || age_ms(t) < FRESH_MS ||
           TC_MUTANT("expired-request-gets-new-token");
}

static void have_pass(struct route_call *c, tc_err err, const ProtobufCMessage *message,
                      const Tercet__Pb__Partition *partition) {
    struct transact *t = c->user;
    const Tercet__Pb__TxnReply *reply = (const Tercet__Pb__TxnReply *)message;
    (void)partition;
    if (err == TC_OK && reply->pass == NULL)
        err = TC_EINTERNAL;
    if (err == TC_EINVAL) /* a node of an older version knows no such request */
        err = TC_EUNSUPPORTED;
    if (err != TC_OK) {
        t->verdict = err == TC_ETHROTTLED ? TC_EUNAVAILABLE : err;
        answer_error(t);
        return;
    }
    if (!t->has_pass && !is_fresh(t) && reply->unfenced_ms < age_ms(t)) {
        exec__transact_in_progress(t->op);
        return;
    }
    if (!t->has_pass)
        take_pass(t, reply->pass);
    go_on(t);
}

static void begin(struct transact *t, uint64_t delay_ns) {
    const struct transact_action *home = &t->actions[0];
    struct route *route = t->op->exec->route;
    t->tries++;
    forget_attempt(t);
    route_new_id(route, t->txid);
    if (delay_ns == 0 && is_fresh(t))
        t->has_pass = route_pass(route, home->table->descriptor->table_id, tc_buf_slice(&home->key),
                                 &t->pass);
    if (delay_ns == 0 && t->has_pass)
        go_on(t);
    else
        exec__transact_ask_home(t, TERCET__PB__TXN_STEP__TXN_BEGIN, exec__transact_deadline_ns(t),
                                delay_ns, have_pass);
}

/* ---- the client's request */

static void put_slice(struct tc_buf *out, ProtobufCBinaryData b) {
    tc_buf_append_u64(out, b.len);
    tc_buf_append_slice(out, proto_slice(b));
}

/* The same request has the same hash, however it was spelled. */
static void hash_request(struct transact *t) {
    struct tc_buf all = {0};
    for (size_t i = 0; i < t->count; i++) {
        const struct transact_action *a = &t->actions[i];
        tc_buf_append_u64(&all, a->table->descriptor->table_id);
        tc_buf_append_u64(&all, a->op);
        put_slice(&all, a->request.key);
        put_slice(&all, a->request.condition);
        put_slice(&all, a->request.update);
        put_slice(&all, a->request.item);
    }
    struct tc_hash128 h = tc_hash128(tc_buf_slice(&all), 0);
    memcpy(t->hash, &h, sizeof t->hash);
    tc_buf_deinit(&all);
}

static void identify(struct transact *t) {
    const struct api_transact *in = t->op->req->input;
    struct tc_hash128 h = tc_hash128(in->token, 1);
    if (in->token.len > 0)
        memcpy(t->token, &h, sizeof t->token);
    else
        route_new_id(t->op->exec->route, t->token);
    hash_request(t);
}

void exec__transact_write(struct transact *t) {
    identify(t);
    begin(t, 0);
}

void exec__transact_refuse(struct transact *t) {
    identify(t);
    cancel(t);
}
