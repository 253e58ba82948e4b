/* Sends global index rows to the groups that store them.
 *
 * The store thread passes the rows of one effect, called a shipment. They are divided by the cached
 * partition boundaries, and each part is sent as one call. Responses arrive on RPC threads, and the
 * last one posts the results to the store thread. A part that turns out to span several partitions
 * is divided again.
 */
#include "base/alloc.h"
#include "base/assert.h"
#include "cluster/route/route.h"
#include "proto/arena.h"
#include "shell.h"

enum {
    INDEX_DEADLINE_MS = 5000,
    DIVISIONS_MAX = 4, /* times that rows are divided again while partitions change */
};

/* The rows of one effect. */
struct shell_shipment {
    struct shell *shell;
    uint64_t token;
    uint64_t table_id;
    uint64_t deadline_ns;
    struct tc_arena arena; /* holds `rows` */
    Tercet__Pb__IndexRequest *rows;
    tc_err *errs;    /* one per row, written by the thread that completes the row's part */
    uint64_t hlc_ns; /* atomic; latest timestamp at which a part was applied */
    uint64_t left;   /* atomic; rows without a result, plus 1 during the first division */
};

struct part {
    struct route_call call;
    struct shell_shipment *shipment;
    size_t first;
    size_t count;
    int divisions;
};

static void send_by_partition(struct shell_shipment *h, size_t first, size_t end, int divisions);

void shell_shipment_free(struct shell_shipment *h) {
    if (h == NULL)
        return;
    tc_arena_deinit(&h->arena);
    free(h->errs);
    free(h);
}

/* Record that count more rows have a result, and post the shipment after the last. */
static void complete_rows(struct shell_shipment *h, size_t count) {
    if (__atomic_sub_fetch(&h->left, count, __ATOMIC_ACQ_REL) > 0)
        return;
    struct shell_post *post = shell_post_new(SHELL_INDEX);
    post->shipment = h;
    if (daemon_worker_post_reserved(h->shell->worker, post) != TC_OK)
        shell_post_free(post);
}

static void note_time(struct shell_shipment *h, uint64_t hlc_ns) {
    uint64_t before = __atomic_load_n(&h->hlc_ns, __ATOMIC_RELAXED);
    while (hlc_ns > before && !__atomic_compare_exchange_n(&h->hlc_ns, &before, hlc_ns, true,
                                                           __ATOMIC_RELAXED, __ATOMIC_RELAXED)) {
    }
}

static void part_done(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                      const Tercet__Pb__Partition *partition) {
    struct part *p = call->user;
    struct shell_shipment *h = p->shipment;
    size_t first = p->first, end = p->first + p->count;
    int divisions = p->divisions;
    (void)partition;
    free(p);
    if (err == TC_OK && reply)
        note_time(h, ((const Tercet__Pb__IndexReply *)(const void *)reply)->hlc_ns);
    if (err == TC_EMOVED && divisions < DIVISIONS_MAX) {
        send_by_partition(h, first, end, divisions + 1);
        return;
    }
    for (size_t i = first; i < end; i++)
        h->errs[i] = err;
    complete_rows(h, end - first);
}

static void send_part(struct shell_shipment *h, size_t first, size_t count, int divisions) {
    struct part *p = tc_calloc(1, sizeof *p);
    *p = (struct part){.shipment = h, .first = first, .count = count, .divisions = divisions};
    p->call.kind = ROUTE_INDEX;
    tercet__pb__index_request__init(&p->call.request.index);
    p->call.request.index.rows = h->rows->rows + first;
    p->call.request.index.n_rows = count;
    p->call.table_id = h->table_id;
    p->call.key = proto_slice(h->rows->rows[first]->key);
    p->call.deadline_ns = h->deadline_ns;
    p->call.done = part_done;
    p->call.user = p;
    route_call(h->shell->route, &p->call);
}

/* Return how many rows from `first` on are in the same cached partition. If the partition is not
 * cached, return all rows; the call then looks up the partition of the first row. */
static size_t run_length(const struct shell_shipment *h, size_t first, size_t end) {
    struct tc_buf bound = {0};
    size_t at = end;
    if (route_partition_end(h->shell->route, h->table_id, proto_slice(h->rows->rows[first]->key),
                            &bound))
        for (at = first + 1; at < end; at++)
            if (bound.len > 0 &&
                tc_slice_cmp(proto_slice(h->rows->rows[at]->key), tc_buf_slice(&bound)) >= 0)
                break;
    tc_buf_deinit(&bound);
    return at - first;
}

static void send_by_partition(struct shell_shipment *h, size_t first, size_t end, int divisions) {
    while (first < end) {
        size_t count = run_length(h, first, end);
        send_part(h, first, count, divisions); /* h may be freed after the last part */
        first += count;
    }
}

bool shell_ensure_route(struct shell *s) {
    struct route_config config = {
        .rpc = s->rpc, .memds = &s->options->memds, .zone = s->daemon->common.zone};
    if (s->route)
        return true;
    tc_err err = route_new(&config, &s->route);
    if (err != TC_OK)
        DAEMON_WARN(s->daemon->log,
                    "cannot find other groups' leaders: err=%s help=\"set --memds\"",
                    tc_err_name(err));
    return err == TC_OK;
}

static void refuse_rows(struct shell *s, uint64_t token, size_t count) {
    tc_err errs[STORE_INDEX_ROWS_MAX];
    for (size_t i = 0; i < count; i++)
        errs[i] = TC_EUNAVAILABLE;
    store_index_done(s->store, token, errs, count);
}

void shell_index_send(struct shell *s, const struct store_effect *e) {
    struct tc_arena arena = {0};
    Tercet__Pb__IndexRequest *rows = proto_arena_unpack(
        &arena, &tercet__pb__index_request__descriptor, tc_buf_slice(&e->payload));
    TC_ASSERT(rows != NULL && rows->n_rows > 0 && rows->n_rows <= STORE_INDEX_ROWS_MAX);
    if (s->quiescing || !shell_ensure_route(s)) {
        refuse_rows(s, e->token, rows->n_rows);
        tc_arena_deinit(&arena);
        return;
    }
    struct shell_shipment *h = tc_calloc(1, sizeof *h);
    *h = (struct shell_shipment){.shell = s,
                                 .token = e->token,
                                 .table_id = e->table_id,
                                 .arena = arena,
                                 .rows = rows,
                                 .left = rows->n_rows + 1};
    h->deadline_ns = daemon_now_ns() + INDEX_DEADLINE_MS * UINT64_C(1000000);
    h->errs = tc_calloc(rows->n_rows, sizeof *h->errs);
    s->shipments_out++;
    send_by_partition(h, 0, rows->n_rows, 0);
    complete_rows(h, 1);
}

void shell_handle_index_response(struct shell *s, struct shell_post *post) {
    struct shell_shipment *h = post->shipment;
    TC_ASSERT(s->shipments_out > 0);
    s->shipments_out--;
    store_index_time(s->store, h->token, h->hlc_ns);
    store_index_done(s->store, h->token, h->errs, h->rows->n_rows);
}
