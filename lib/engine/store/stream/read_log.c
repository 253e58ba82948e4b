/* ReadLog: decides which entries a replica may return, and describes the replica. */
#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "engine/archive/segment.h"
#include "engine/store/cluster/clock.h"
#include "engine/store/group/group.h"
#include "engine/store/group/log.h"
#include "engine/store/group/staleness.h"
#include "engine/store/request/capture.h"
#include "engine/store/request/park.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/store_stream.h"
#include "engine/store/stream/log_page.h"
#include "engine/store/stream/period.h"

#include <stdlib.h>

/* A reply, and the memory that it points to. */
struct response {
    Tercet__Pb__ReadLogReply reply;
    Tercet__Pb__Partition partition;
    struct tc_buf row;
};

static void response_init(struct response *a, const struct store *s, struct replica *r) {
    *a = (struct response){.reply = TERCET__PB__READ_LOG_REPLY__INIT};
    a->reply.now_ms = store__clock_known(s) ? store__wall_ns(s) / STORE_MS_NS : 0;
    if (r == NULL)
        return;
    a->partition = *store__group_partition(r);
    a->partition.schema = proto_bytes(TC_SLICE_EMPTY);
    a->reply.partition = &a->partition;
}

/* A sealing entry counts as applied only when the successors are built, which can take long. */
static struct paxos_mark last_readable(const struct replica *r) {
    const uint64_t next = r->data.applied.index + 1;
    if (TC_MUTANT("stream-serves-uncommitted") && r->status.last.index >= next)
        return r->status.last;
    if (r->status.seal_index != next || next > r->group.committed)
        return r->data.applied;
    const struct paxos_entry *e = paxos_entry_at(r->paxos, next);
    TC_ASSERT(e != NULL);
    return (struct paxos_mark){e->index, e->ballot, e->chain};
}

static void describe_replica(const struct replica *r, struct response *a) {
    const struct paxos_mark last = last_readable(r);
    a->reply.last = last.index;
    a->reply.last_ballot = last.ballot;
    a->reply.last_chain = last.chain;
    a->reply.sealed = r->status.seal_index != 0 &&
                      r->status.seal_index <= min_u64(last.index, r->group.committed);
    a->reply.current = a->reply.sealed || store__staleness_allows_reads(r);
    a->reply.archived = r->status.archived;
    a->reply.trimmed = r->status.base.index;
    a->reply.captures_settled = store__period_is_settled(r);
    if (r->request.capture.row)
        capture_row_encode(r->request.capture.row, &a->row);
    a->reply.capture_row = proto_bytes(tc_buf_slice(&a->row));
}

/* After a snapshot or a restart, the B-tree can be ahead of the commit index. The entries in
 * between are known to be committed only if they lead to the B-tree's chain hash. */
static uint64_t last_in_log(const struct replica *r, const Tercet__Pb__ReadLogReply *reply) {
    uint64_t chain = 0;
    if (store__log_chain_at(r, reply->last, &chain) && chain == reply->last_chain)
        return reply->last;
    return min_u64(reply->last, r->group.committed);
}

/* ---- the entries */

struct entry_page {
    struct store_page_builder builder;
    uint64_t chain_before;
    struct tc_buf entries;
};

static bool add_entry(struct store_page_builder *b, const struct paxos_entry *e,
                      struct tc_slice body) {
    archive_entry_encode(&(struct archive_entry){.index = e->index,
                                                 .ballot = e->ballot,
                                                 .chain = e->chain,
                                                 .body_crc = e->body_crc,
                                                 .type = e->type,
                                                 .body = body},
                         &TC_CONTAINER(b, struct entry_page, builder)->entries);
    return true;
}

/* Two packed messages in a row decode as one message with the fields of both. */
static tc_err finish_page(struct store_page_builder *b) {
    struct entry_page *page = TC_CONTAINER(b, struct entry_page, builder);
    Tercet__Pb__ReadLogReply rest = TERCET__PB__READ_LOG_REPLY__INIT;
    rest.entries = proto_bytes(tc_buf_slice(&page->entries));
    rest.chain_before = page->chain_before;
    proto_append(&b->reply, &rest.base);
    tc_buf_deinit(&page->entries);
    return TC_OK;
}

static void drop_page(struct store *s, struct store_page_builder *b) {
    (void)s;
    free(TC_CONTAINER(b, struct entry_page, builder));
}

static tc_err respond_with_entries(struct replica *r, uint64_t token,
                                   const Tercet__Pb__ReadLogRequest *req,
                                   const Tercet__Pb__ReadLogReply *reply) {
    const struct store_log_range range = {req->first, last_in_log(r, reply), req->max_bytes};
    uint64_t chain_before = 0;
    if (!store__log_chain_at(r, req->first - 1, &chain_before))
        return TC_EUNAVAILABLE;
    struct entry_page *page = malloc(sizeof *page);
    TC_ASSERT(page != NULL);
    *page =
        (struct entry_page){.builder = {.add = add_entry, .finish = finish_page, .drop = drop_page},
                            .chain_before = chain_before};
    proto_append(&page->builder.reply, &reply->base);
    return store__log_page_respond_take(r, token, range, &page->builder);
}

/* ---- the request */

/* Returns TC_EPENDING if the request was parked. */
static tc_err admit_read(struct replica *r, const Tercet__Pb__ReadLogRequest *req) {
    if (req->leader_only && store__group_may_read(r) != TC_OK)
        return TC_ENOTLEADER;
    tc_err err = r->fence == FENCE_NONE ? store__capture_load(r) : TC_EUNAVAILABLE;
    if (err == TC_EPENDING)
        return store__request_may_park(r->store) && store__request_parks(r->store) ? err : TC_EBUSY;
    return err == TC_OK ? TC_OK : TC_EUNAVAILABLE;
}

/* Returns TC_EPENDING if log_page.c sends the response. */
static tc_err read_log(struct replica *r, uint64_t token, const Tercet__Pb__ReadLogRequest *req,
                       struct response *a) {
    describe_replica(r, a);
    if (req->first == 0 || req->first > a->reply.last)
        return TC_OK;
    if (req->first <= r->status.base.index)
        return TC_ESTALE;
    TC_TRY(respond_with_entries(r, token, req, &a->reply));
    return TC_EPENDING;
}

static void serve_read(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__ReadLogRequest *req = request;
    struct replica *r = store__find(s, req->group_id);
    struct response a;
    tc_err err = r ? admit_read(r, req) : TC_ENOTFOUND;
    response_init(&a, s, r);
    if (err == TC_OK)
        err = read_log(r, token, req, &a);
    if (err != TC_EPENDING)
        store__reply(s, token, err, &a.reply.base);
    tc_buf_deinit(&a.row);
}

static void expire_read(struct store *s, uint64_t token, void *request) {
    const Tercet__Pb__ReadLogRequest *req = request;
    struct response a;
    response_init(&a, s, store__find(s, req->group_id));
    store__reply(s, token, TC_EBUSY, &a.reply.base);
}

void store_read_log(struct store *s, uint64_t token, const Tercet__Pb__ReadLogRequest *req) {
    store__request_run_take(s, req->group_id, token,
                            (struct store_continuation){.run = serve_read,
                                                        .expire = expire_read,
                                                        .state = (void *)(uintptr_t)req});
}
