#include "engine/store/txn/query.h"

#include "base/assert.h"
#include "engine/store/replica/reading.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/txn/txn.h"
#include "proto/bytes.h"

#include <stdlib.h>

void store__txn_query_free(struct txn_query *a) {
    if (a == NULL)
        return;
    tc_buf_deinit(&a->key);
    tc_buf_deinit(&a->request);
    free(a);
}

struct txn_query *store__txn_query_new(struct replica *r, enum txn_query_kind kind) {
    struct store *s = r->store;
    if (s->txn.query_count >= TXN_QUERIES_MAX)
        return NULL;
    struct txn_query *a = calloc(1, sizeof *a);
    TC_ASSERT(a != NULL);
    a->id = ++s->txn.last_query_id;
    a->kind = kind;
    a->group_id = r->group_id;
    a->term = r->group.term_ballot;
    tc_list_push_back(&s->txn.queries, &a->link);
    s->txn.query_count++;
    return a;
}

void store__txn_query_remove(struct store *s, struct txn_query *a) {
    tc_list_remove(&a->link);
    s->txn.query_count--;
}

void store__txn_queries_deinit(struct store *s) {
    while (!tc_list_empty(&s->txn.queries)) {
        struct txn_query *a = TC_CONTAINER(s->txn.queries.next, struct txn_query, link);
        store__txn_query_remove(s, a);
        store__txn_query_free(a);
    }
}

struct txn_query *store__txn_query_find(const struct store *s, uint64_t id) {
    for (struct tc_list *at = s->txn.queries.next; at != &s->txn.queries; at = at->next) {
        struct txn_query *a = TC_CONTAINER(at, struct txn_query, link);
        if (a->id == id)
            return a;
    }
    return NULL;
}

void store__txn_query_primary(struct replica *r, struct txn_query *a, const struct txn_lock *lock,
                              Tercet__Pb__TxnStep step) {
    Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
    Tercet__Pb__TxnPart part = TERCET__PB__TXN_PART__INIT, *list = &part;
    memcpy(a->txid, lock->txid, TXN_ID_BYTES);
    a->lock = lock->lock;
    req.step = step;
    req.txid = (ProtobufCBinaryData){TXN_ID_BYTES, (uint8_t *)(uintptr_t)lock->txid};
    req.token = (ProtobufCBinaryData){TXN_ID_BYTES, (uint8_t *)(uintptr_t)lock->token};
    req.home_table_id = lock->home_table_id;
    req.home_key = proto_bytes(lock->home_key);
    part.table_id = r->desc->partition->table_id;
    part.key = proto_bytes(tc_buf_slice(&a->key));
    part.lock = lock->lock;
    req.parts = &list;
    req.n_parts = 1;
    store__txn_send(r->store, a->id, lock->home_table_id, &req);
}

void store__txn_query_finish(struct replica *r, const struct txn_query *a, struct tc_slice row_key,
                             const struct txn_outcome *o, size_t part_index) {
    Tercet__Pb__TxnRequest req = TERCET__PB__TXN_REQUEST__INIT;
    Tercet__Pb__TxnPart part = TERCET__PB__TXN_PART__INIT, *list = &part;
    req.step = TERCET__PB__TXN_STEP__TXN_FINISH;
    req.commit = true;
    req.hlc_ns = o->hlc_ns;
    req.txid = req.token = (ProtobufCBinaryData){TXN_ID_BYTES, (uint8_t *)(uintptr_t)o->txid};
    req.home_key = proto_bytes(index_key_owner(row_key));
    part.table_id = o->parts[part_index].table_id;
    part.key = proto_bytes(o->parts[part_index].key);
    part.lock = o->parts[part_index].lock;
    req.parts = &list;
    req.n_parts = 1;
    store__txn_send(r->store, a->id, part.table_id, &req);
}

tc_err store__txn_query_resolve(struct replica *r, const struct txn_query *a, bool commit,
                                uint64_t *ret_index) {
    const struct txn_part part = {r->desc->partition->table_id, tc_buf_slice(&a->key), a->lock};
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_RESOLVE);
    tc_err err = store__txn_finish(r, a->txid, &part, commit, ret_index);
    (void)store__task_end(&attempt);
    return err;
}
