/* Range requests: a forward or backward scan of the applied state between two storage keys.
 *
 * A page is the state at the moment of its admission. It therefore needs no further check of the
 * lease, the locks or the route, even if the group splits or gets another leader while it pauses.
 */
#include "base/assert.h"
#include "base/probe.h"
#include "core/item/capacity.h"
#include "engine/store/group/seal.h"
#include "engine/store/index/outbox.h"
#include "engine/store/replica/reading.h"
#include "engine/store/replica/replica.h"
#include "engine/store/request/admit.h"
#include "engine/store/request/insights.h"
#include "engine/store/request/load.h"
#include "engine/store/request/overload.h"
#include "engine/store/request/respond.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/serve/deferred_read.h"
#include "engine/store/serve/handlers.h"
#include "engine/store/serve/scan.h"
#include "engine/store/serve/search.h"
#include "proto/checksum.h"

#include <stdlib.h>

enum {
    PAUSED_GROUP_MAX = 64, /* each paused scan holds up to a page */
    PAUSED_MAX = 512,
    WORK_PER_PAGE_AHEAD = 8 << 10, /* the longer a scan has run, the further it reads ahead */
    SPARSE_ROWS_MIN = 4096,        /* passing over this many rows justifies a page of any size */
    SPARSE_ROWS_EXPIRED_MIN = 128, /* the same for a scan that has used all its time */
};

struct paused_scan {
    struct store_scan scan;
    ProtobufCMessage *req;
};

static void respond_page(struct store *s, uint64_t token, const struct store_scan *scan) {
    const struct store_page *page = &scan->page;
    Tercet__Pb__RangeReply reply = TERCET__PB__RANGE_REPLY__INIT;
    reply.items = proto_bytes(tc_buf_slice(&page->items));
    reply.count = page->count;
    reply.scanned = page->scanned;
    reply.bytes = page->bytes;
    reply.index = scan->index;
    reply.more = page->more;
    reply.at_end = page->at_end;
    reply.last_key = proto_bytes(tc_buf_slice(&page->last_key));
    reply.last_item = proto_bytes(tc_buf_slice(&page->last_row));
    if (page->more && page->scanned == 0) {
        TC_ASSERT(scan->req->accepts_position && scan->trail.last.len > 0);
        reply.position = proto_bytes(tc_buf_slice(&scan->trail.last));
        reply.previous_key = proto_bytes(tc_buf_slice(&scan->trail.previous));
    }
    reply.fetch_units = page->fetch_bytes / CAPACITY_READ_BYTES;
    s->counters.ranges++;
    store__admit_charge_read(scan->r, page->bytes + page->fetch_bytes, scan->req->consistent);
    store__reply(s, token, TC_OK, &reply.base);
}

/* A small page is better retried, because the retry finds its rows cached. That does not help in a
 * sparse index, where the time goes into the rows in between. An older router would take a page
 * without rows for the end of the range. */
static bool may_end_early(const struct store_scan *scan, uint64_t passed_min) {
    const struct store_page *page = &scan->page;
    return page->more || page->bytes + page->fetch_bytes >= STORE_SHORT_PAGE_BYTES_MIN ||
           ((page->scanned > 0 || scan->req->accepts_position) && scan->trail.count >= passed_min);
}

/* End a scan that cannot continue. The rows so far are a valid page, which the client continues. */
static void cut_short(struct store *s, uint64_t token, struct store_scan *scan,
                      uint64_t passed_min) {
    if (!may_end_early(scan, passed_min)) {
        s->counters.refused_cold++;
        store__reply(s, token, TC_EBUSY, NULL);
        return;
    }
    s->counters.pages_cut_short++;
    scan->page.more = true;
    respond_page(s, token, scan);
}

/* A scan that has no room to pause starts over behind the paused ones, once. */
static void wait_for_room(struct store *s, uint64_t token, struct store_scan *scan) {
    if (store__request_may_park(s) && !store__request_is_resumed(s))
        store__request_yield(s);
    else
        cut_short(s, token, scan, SPARSE_ROWS_MIN);
}

/* Run one slice, and respond unless the scan has to continue later. Returns true in that case. */
static bool run_slice(struct store *s, uint64_t token, struct store_scan *scan, bool may_pause) {
    uint64_t work = scan->work, ahead = 1 + work / WORK_PER_PAGE_AHEAD;
    store__request_read_ahead(s, ahead < STORE_AHEAD_PAGES ? (uint32_t)ahead : STORE_AHEAD_PAGES);
    tc_err err = store__scan_slice(scan, s->options.readers > 0 ? s->options.slice_bytes : 0);
    if (err == TC_OK) {
        respond_page(s, token, scan);
    } else if (err != TC_EPENDING) {
        store__replica_note_read(scan->r, err);
        store__respond_redirect(s, token, TC_EUNAVAILABLE, scan->r, /* is_range= */ true);
    } else if (!may_pause) {
        wait_for_room(s, token, scan);
    } else if (scan->work > work) {
        store__request_progress(s);
    }
    return err == TC_EPENDING && may_pause;
}

/* ---- pausing */

static void pause_scan(struct store *s, struct paused_scan *p);

static void drop_scan(void *state) {
    struct paused_scan *p = state;
    store__scan_deinit(&p->scan);
    protobuf_c_message_free_unpacked(p->req, NULL);
    free(p);
}

/* Within a filter, any row justifies a page, because a retry would evaluate it no faster. */
static uint64_t passed_min_at_expiry(const struct store_scan *scan) {
    return scan->page.scanned > 0 && scan->compared.len > 0 ? 0 : SPARSE_ROWS_EXPIRED_MIN;
}

static void expire_scan(struct store *s, uint64_t token, void *state) {
    struct paused_scan *p = state;
    if (!proto_checksum_verify(p->req))
        store__reply(s, token, TC_ECORRUPT, NULL);
    else
        cut_short(s, token, &p->scan, passed_min_at_expiry(&p->scan));
}

static void resume_scan(struct store *s, uint64_t token, void *state) {
    struct paused_scan *p = state;
    if (!proto_checksum_verify(p->req))
        store__reply(s, token, TC_ECORRUPT, NULL);
    else if (p->scan.r->state != REPLICA_OK)
        store__respond_redirect(s, token, TC_EUNAVAILABLE, p->scan.r, /* is_range= */ true);
    else if (p->scan.view.r == NULL)
        cut_short(s, token, &p->scan, SPARSE_ROWS_MIN);
    else if (run_slice(s, token, &p->scan, /* may_pause= */ true))
        pause_scan(s, p);
}

static void pause_scan(struct store *s, struct paused_scan *p) {
    struct store_continuation next = {
        .run = resume_scan, .expire = expire_scan, .drop = drop_scan, .state = p};
    store__request_note_partial_result(s, may_end_early(&p->scan, passed_min_at_expiry(&p->scan)));
    store__request_continue_take(s, next);
}

/* Half of a group's room is kept for the scans that have waited for it. */
static bool has_room_to_pause(const struct replica *r) {
    const size_t all = r->store->reading.view_count;
    const size_t room =
        all >= PAUSED_MAX / 2 ? PAUSED_GROUP_MAX / STORE_CROWDED_SHARE : PAUSED_GROUP_MAX;
    return store__request_may_park(r->store) && all < PAUSED_MAX &&
           r->data.view_count < (store__request_is_resumed(r->store) ? room : room / 2);
}

static void begin_scan(struct store *s, struct replica *r, uint64_t token,
                       const Tercet__Pb__RangeRequest *req) {
    struct store_scan scan;
    if (store__scan_init(&scan, r, req) != TC_OK) {
        store__reply(s, token, TC_EINVAL, NULL);
        return;
    }
    if (!run_slice(s, token, &scan, has_room_to_pause(r))) {
        store__scan_deinit(&scan);
        return;
    }
    TC_PROBE("store: a scan pauses");
    struct paused_scan *p = malloc(sizeof *p);
    TC_ASSERT(p != NULL);
    *p = (struct paused_scan){.scan = scan, .req = proto_dup(&req->base)};
    store__scan_keep(&p->scan, (const Tercet__Pb__RangeRequest *)p->req);
    pause_scan(s, p);
}

/* See INDEX_ID_PENDING. */
static void respond_pending(struct store *s, struct replica *r, uint64_t token,
                            const Tercet__Pb__RangeRequest *req) {
    Tercet__Pb__RangeReply reply = TERCET__PB__RANGE_REPLY__INIT;
    struct tc_buf key = {0};
    const tc_err err =
        store__outbox_first_pending(r, proto_slice(req->start), proto_slice(req->end), &key);
    reply.count = key.len > 0;
    reply.last_key = proto_bytes(tc_buf_slice(&key));
    store__respond_scan(s, token, r, err, &reply.base);
    tc_buf_deinit(&key);
}

/* ---- admission */

/* Return the key at which the scan starts. A backward scan starts just before it, or at the end
 * if it is empty. */
static struct tc_slice first_key(const Tercet__Pb__RangeRequest *req) {
    if (req->after.len)
        return proto_slice(req->after);
    return proto_slice(req->reverse ? req->end : req->start);
}

/* A client cannot resume a search, so throttling one that is partly done would waste its work. */
static tc_err admit_range(struct replica *r, const Tercet__Pb__RangeRequest *req) {
    TC_TRY(store__admit_route(r, req->epoch, TC_SLICE_EMPTY));
    tc_err err = req->search && req->continues ? store__admit_unlimited_read(r, req->consistent)
                                               : store__admit_read(r, req->consistent);
    if (store__request_is_resumed(r->store))
        return err;
    if (req->search == NULL || err != TC_OK) /* a search is noted when its cost is known */
        store__load_note(r, first_key(req), err);
    store__overload_set_provisioned(r, req->promised, /* write= */ false);
    store__insights_note(r, req->insight, proto_slice(req->insight_key), err);
    store__insights_add_throttled(r, req->refused);
    return err;
}

void store__serve_range(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__RangeRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    tc_err err = admit_range(r, req);
    if (err == TC_OK)
        err = store__admit_client(r, /* writes= */ false);
    if (err != TC_OK && store__request_parks(s))
        return;
    if (err != TC_OK)
        store__respond_redirect(s, token, err, store__seal_target(r, first_key(req), req->reverse),
                                /* is_range= */ true);
    else if (req->search && index_schema_own_vector(r->data.schema) == NULL)
        store__reply(s, token, TC_EINVAL, NULL);
    else if (req->search)
        store__search_begin(r, token, req);
    else if (req->auxiliary && req->index_id == INDEX_ID_PENDING)
        respond_pending(s, r, token, req);
    else if (!req->consistent || !store__defers_range_read(r, token, req))
        begin_scan(s, r, token, req);
}

void store_range_request(struct store *s, uint64_t token, const Tercet__Pb__RangeRequest *req) {
    store__request_run(s, req->group_id, token, store__serve_range, &req->base);
}
