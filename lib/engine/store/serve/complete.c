/* Sends the responses that waited for a log entry to be applied. */
#include "engine/store/serve/complete.h"

#include "core/index/index_derive.h"
#include "core/item/item.h"
#include "engine/store/index/index_wait.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/wait.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/serve/deferred_read.h"
#include "engine/store/serve/respond_global.h"
#include "engine/store/txn/query.h"
#include "proto/bytes.h"

static void complete_wait(struct replica *r, const struct store_wait *wait) {
    struct store *s = r->store;
    Tercet__Pb__ScrubMarkReply mark = TERCET__PB__SCRUB_MARK_REPLY__INIT;
    Tercet__Pb__IndexReply rows = TERCET__PB__INDEX_REPLY__INIT;
    switch (wait->kind) {
    case STORE_WAIT_WRITE:
        store__respond_write(s, wait->token, wait->index, tc_blob_slice(wait->body), wait->want);
        break;
    case STORE_WAIT_READ:
        store__reply_packed(s, wait->token, wait->err, tc_buf_slice(&wait->answer));
        break;
    case STORE_WAIT_INDEX:
        mark.index = wait->index;
        store__reply(s, wait->token, TC_OK, &mark.base);
        break;
    case STORE_WAIT_ROWS:
        rows.index = wait->index;
        rows.hlc_ns = r->group.time.last_write_ns;
        store__reply(s, wait->token, TC_OK, &rows.base);
        break;
    case STORE_WAIT_GLOBAL:
        store__respond_global(r, wait->token, TC_OK, tc_buf_slice(&wait->answer));
        break;
    case STORE_WAIT_AGAIN:
        store__run_deferred_read(s, wait->again);
        break;
    }
}

void store__complete_applied(struct replica *r) {
    struct store_wait *wait;
    while ((wait = store_waits_pop(&r->data.waits, r->data.applied.index)) != NULL) {
        if (wait->kind == STORE_WAIT_WRITE && store__index_waits_add(r, wait))
            continue;
        complete_wait(r, wait);
        store_wait_free(wait);
    }
}

void store__complete_rejected(struct replica *r, uint64_t first) {
    struct store_wait *wait;
    while ((wait = store_waits_pop_last(&r->data.waits, first)) != NULL) {
        if (wait->kind == STORE_WAIT_GLOBAL)
            store__respond_global_redirect(r->store, wait->token, TC_EBUSY, r);
        else
            store__respond_redirect(r->store, wait->token, TC_EBUSY, r, wait->is_range);
        store__txn_query_free(wait->again);
        store_wait_free(wait);
    }
}

void store__complete_term_ended(struct replica *r) {
    struct store_wait *wait;
    while ((wait = store_waits_pop(&r->data.waits, UINT64_MAX)) != NULL) {
        if ((wait->kind == STORE_WAIT_READ && !wait->proposed) || wait->kind == STORE_WAIT_AGAIN)
            store__respond_redirect(r->store, wait->token, TC_ENOTLEADER, r, wait->is_range);
        else
            store__reply(r->store, wait->token, TC_EUNKNOWN, NULL);
        store__txn_query_free(wait->again);
        store_wait_free(wait);
    }
    store_overlay_clear(&r->data.overlay);
}
