#include "router/identity/tables.h"

#include "daemon/worker.h"
#include "proto/arena.h"

/* Long enough to try another node after one that does not respond. */
#define READ_NS ((ROUTE_ATTEMPT_MS + 500) * UINT64_C(1000000))

struct request {
    struct identity_route *tables;
    struct route_call call;
    struct tc_buf key;
    struct tc_arena arena; /* holds the reply */
    const void *reply;
    tc_err err;
    bool done;
};

static void on_response(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                        const Tercet__Pb__Partition *partition) {
    struct request *q = call->user;
    struct identity_route *t = q->tables;
    (void)partition;
    pthread_mutex_lock(&t->lock);
    q->reply = err == TC_OK ? proto_arena_copy(&q->arena, reply) : NULL;
    q->err = err;
    q->done = true;
    pthread_cond_signal(&t->responded);
    pthread_mutex_unlock(&t->lock);
}

static tc_err send_and_wait(struct request *q, uint64_t deadline_ns) {
    struct identity_route *t = q->tables;
    q->call.table_id = SYSTEM_TABLE_ID;
    q->call.key = tc_buf_slice(&q->key);
    q->call.deadline_ns = deadline_ns;
    q->call.done = on_response;
    q->call.user = q;
    q->call.trace = t->trace;
    route_call(t->route, &q->call);
    pthread_mutex_lock(&t->lock);
    while (!q->done)
        pthread_cond_wait(&t->responded, &t->lock);
    pthread_mutex_unlock(&t->lock);
    if (q->err == TC_ECONDITION)
        return TC_ESTALE;
    return q->err == TC_OK ? TC_OK : TC_EUNAVAILABLE;
}

static void request_init(struct request *q, struct identity_route *t, Tercet__Pb__ItemOp op,
                         const char *kind, struct tc_slice name) {
    *q = (struct request){.tables = t, .call.kind = ROUTE_ITEM};
    system_key(&q->key, kind, name);
    tercet__pb__item_request__init(&q->call.request.item);
    q->call.request.item.op = op;
    q->call.request.item.key = proto_bytes(tc_buf_slice(&q->key));
    q->call.request.item.consistent = true;
}

static void request_deinit(struct request *q) {
    tc_buf_deinit(&q->key);
    tc_arena_deinit(&q->arena);
}

static tc_err get_record(void *user, const char *kind, struct tc_slice name, struct tc_arena *arena,
                         struct catalog_records *records) {
    struct request q;
    request_init(&q, user, TERCET__PB__ITEM_OP__ITEM_GET, kind, name);
    tc_err err = send_and_wait(&q, daemon_now_ns() + READ_NS);
    const Tercet__Pb__ItemReply *reply = q.reply;
    if (reply && reply->found &&
        catalog_add_item(arena, proto_slice(reply->new_item), records) != TC_OK)
        err = TC_ECORRUPT;
    request_deinit(&q);
    return err;
}

/* An empty item deletes the record. */
static tc_err write_item(struct identity_route *t, const char *kind, struct tc_slice name,
                         struct tc_slice item, uint64_t expected) {
    struct request q;
    struct tc_buf condition = {0};
    request_init(&q, t, item.len ? TERCET__PB__ITEM_OP__ITEM_PUT : TERCET__PB__ITEM_OP__ITEM_DELETE,
                 kind, name);
    system_condition(&condition, expected);
    q.call.request.item.item = proto_bytes(item);
    q.call.request.item.condition = proto_bytes(tc_buf_slice(&condition));
    const tc_err err = send_and_wait(&q, t->write_deadline_ns);
    tc_buf_deinit(&condition);
    request_deinit(&q);
    return err;
}

static tc_err put_record(void *user, const struct system_record *record, uint64_t expected) {
    struct tc_arena arena = {0};
    struct tc_buf item = {0};
    system_item(&item, record);
    const tc_err err = write_item(user, proto_arena_text(&arena, record->kind), record->name,
                                  tc_buf_slice(&item), expected);
    tc_buf_deinit(&item);
    tc_arena_deinit(&arena);
    return err;
}

static tc_err remove_record(void *user, const char *kind, struct tc_slice name, uint64_t expected) {
    return write_item(user, kind, name, TC_SLICE_EMPTY, expected);
}

/* Append the records in a response and advance the cursor. Returns TC_EEND after the last one. */
static tc_err add_page(const Tercet__Pb__RangeReply *reply, struct tc_buf *after,
                       struct tc_arena *arena, struct catalog_records *records) {
    TC_TRY(catalog_add_items(arena, proto_slice(reply->items), records));
    return reply->more ? system_page_next(after, proto_slice(reply->last_key)) : TC_EEND;
}

static tc_err read_records(void *user, const char *kind, const char *first, const char *last,
                           struct tc_arena *arena, struct catalog_records *ret_records) {
    *ret_records = (struct catalog_records){0};
    if (first[0] != '\0' && strcmp(first, last) == 0)
        return get_record(user, kind, tc_slice_str(first), arena, ret_records);
    struct tc_buf after = {0}, end = {0};
    tc_err err = TC_OK;
    while (err == TC_OK) {
        struct request q = {.tables = user, .call.kind = ROUTE_RANGE};
        Tercet__Pb__RangeRequest *range = &q.call.request.range;
        catalog_name_range(kind, tc_slice_str(first), tc_slice_str(last), &q.key, &end);
        tercet__pb__range_request__init(range);
        range->start = proto_bytes(tc_buf_slice(&q.key));
        range->end = proto_bytes(tc_buf_slice(&end));
        range->after = proto_bytes(tc_buf_slice(&after));
        range->consistent = true;
        range->max_bytes = API_RESPONSE_PAGE_BYTES_MAX;
        err = send_and_wait(&q, q.tables->write_deadline_ns); /* only writers list */
        if (q.reply)
            err = add_page(q.reply, &after, arena, ret_records);
        tc_buf_deinit(&end);
        request_deinit(&q);
    }
    tc_buf_deinit(&after);
    return err == TC_EEND ? TC_OK : err;
}

struct catalog_io identity_route_init(struct identity_route *t, struct route *route) {
    *t = (struct identity_route){.route = route};
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->responded, NULL);
    return (struct catalog_io){read_records, put_record, remove_record, t};
}

void identity_route_deinit(struct identity_route *t) {
    pthread_cond_destroy(&t->responded);
    pthread_mutex_destroy(&t->lock);
}
