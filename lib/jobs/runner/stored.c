#include "jobs/runner/stored.h"

#include "base/reader.h"
#include "core/item/item.h"
#include "jobs/runner/jobs_private.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "rpc/message.h"
#include "schema/schema.h"

#include <pthread.h>

enum {
    CALL_MS = 10000,
    PAGE_BYTES = 1 << 20,
};

static void add_page(struct stored *s, const struct transfer_checksum *page, struct tc_slice next) {
    s->sum->items += page->items;
    s->sum->lo += page->lo;
    s->sum->hi += page->hi;
    s->done = next.len == 0;
    tc_buf_clear(&s->after);
    tc_buf_append_slice(&s->after, next);
}

/* ---- computed by the leader */

static tc_err request_checksum(struct stored *s, const char *addr) {
    Tercet__Pb__FillChecksumRequest req = TERCET__PB__FILL_CHECKSUM_REQUEST__INIT;
    struct tc_buf request = {0};
    req.group_id = s->group_id;
    req.after = proto_bytes(tc_buf_slice(&s->after));
    proto_append(&request, &req.base);
    const tc_err err =
        stop_token_call_begin(s->jobs->stop_token, s->jobs->config.rpc, addr,
                              RPC_STORAGE_FILL_CHECKSUM, tc_buf_slice(&request), CALL_MS, &s->call);
    tc_buf_deinit(&request);
    return err;
}

static tc_err await_checksum(struct stored *s) {
    struct tc_buf response = {0};
    const tc_err err = stop_token_call_end(s->call, &response);
    s->call = NULL;
    Tercet__Pb__FillChecksumReply *r =
        err == TC_OK ? tercet__pb__fill_checksum_reply__unpack(NULL, response.len, response.data)
                     : NULL;
    if (r) {
        add_page(s, &(struct transfer_checksum){r->items, r->sum_lo, r->sum_hi},
                 proto_slice(r->next));
        tercet__pb__fill_checksum_reply__free_unpacked(r, NULL);
    }
    tc_buf_deinit(&response);
    return err == TC_OK && r == NULL ? TC_ECORRUPT : err;
}

static tc_err next_checksum(struct stored *s, const char *addr) {
    if (s->call == NULL)
        TC_TRY(request_checksum(s, addr));
    TC_TRY(await_checksum(s));
    if (!s->done)
        TC_IGNORE(request_checksum(s, addr)); /* the next call repeats it */
    return TC_OK;
}

/* ---- computed here, from the items */

struct pending {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool done;
    tc_err err;
    Tercet__Pb__RangeReply *reply;
};

static void on_reply(void *user, const struct rpc_reply *reply) {
    struct pending *p = user;
    pthread_mutex_lock(&p->lock);
    if (reply->err == TC_OK)
        p->reply = tercet__pb__range_reply__unpack(NULL, reply->payload.len, reply->payload.data);
    p->err = reply->err;
    p->done = true;
    pthread_cond_signal(&p->cond);
    pthread_mutex_unlock(&p->lock);
}

static tc_err add_items(struct stored *s, const Tercet__Pb__RangeReply *r) {
    struct transfer_checksum page = {0};
    struct tc_reader reader = tc_reader(proto_slice(r->items));
    struct tc_buf key = {0};
    tc_err err = r->more && r->last_key.len == 0 ? TC_ECORRUPT : TC_OK;
    while (err == TC_OK && !tc_reader_at_end(&reader)) {
        const struct tc_slice item = tc_reader_lenbytes(&reader);
        tc_buf_clear(&key);
        if (tc_reader_ok(&reader) && item_check(item) == TC_OK &&
            schema_key_of_item(s->table, item, &key) == TC_OK)
            transfer_checksum_add(&page, tc_buf_slice(&key), item);
        else
            err = TC_ECORRUPT;
    }
    if (err == TC_OK)
        add_page(s, &page, r->more ? proto_slice(r->last_key) : TC_SLICE_EMPTY);
    tc_buf_deinit(&key);
    return err;
}

static tc_err next_range(struct stored *s) {
    struct pending p = {.lock = PTHREAD_MUTEX_INITIALIZER, .cond = PTHREAD_COND_INITIALIZER};
    Tercet__Pb__RangeRequest req = TERCET__PB__RANGE_REQUEST__INIT;
    req.group_id = s->group_id;
    req.after = proto_bytes(tc_buf_slice(&s->after));
    req.consistent = true;
    req.max_bytes = PAGE_BYTES;
    TC_TRY(rpc_peer_request_message(s->peer, TERCET__PB__FRAME_KIND__FRAME_RANGE, &req.base,
                                    CALL_MS, on_reply, &p));
    pthread_mutex_lock(&p.lock);
    while (!p.done)
        pthread_cond_wait(&p.cond, &p.lock);
    pthread_mutex_unlock(&p.lock);
    if (p.reply == NULL)
        return p.err == TC_OK ? TC_ECORRUPT : p.err;
    tc_err err = add_items(s, p.reply);
    tercet__pb__range_reply__free_unpacked(p.reply, NULL);
    return err;
}

tc_err stored_next(struct stored *s, const char *addr) {
    if (s->peer == NULL) {
        tc_err err = next_checksum(s, addr);
        if (err != TC_EUNSUPPORTED)
            return err;
        TC_TRY(rpc_peer_open(s->jobs->config.rpc, &(struct rpc_peer_config){.target = addr},
                             &s->peer));
    }
    tc_err err = next_range(s);
    if (err != TC_OK && err != TC_ETHROTTLED && err != TC_EBUSY) { /* the leader may have changed */
        rpc_peer_close(s->peer);
        s->peer = NULL;
    }
    return err;
}

void stored_deinit(struct stored *s) {
    if (s->call)
        (void)await_checksum(s); /* the job has failed */
    rpc_peer_close(s->peer);
    tc_buf_deinit(&s->after);
}
