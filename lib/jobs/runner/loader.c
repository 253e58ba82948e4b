#include "jobs/runner/loader.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/checksum.h"
#include "base/minmax.h"
#include "core/key/key.h"
#include "jobs/runner/jobs_private.h"
#include "jobs/runner/stored.h"
#include "proto/bytes.h"
#include "proto/checksum.h"
#include "proto/methods.h"

#include <inttypes.h>

enum {
    /* A batch is one log entry, which no replica can pause, so it should take about one slice. */
    BATCH_ITEMS = 100,
    BATCH_BYTES = 128 << 10, /* a batch with several items is full at this size */
    BATCH_BYTES_MAX = 1 << 20,
    /* Batches in flight per partition. A sorted source fills one partition at a time, which gets
     * more of them, so that they share log writes and messages. */
    WINDOW = 4,
    WIDE_WINDOW = 24,
    BATCHES = WIDE_WINDOW + 1, /* one is filled while the others are written */
    /* Older releases accept only small requests while they serve clients. A run of those follows
     * the rejection of a larger one, and doubles with each further rejection. */
    SMALL_RUN_MAX = 100,
    SMALL_ITEMS = 10,
    ALL_BYTES = 64 << 20, /* limit for all batches together, however many partitions there are */
    PARALLEL_CHECKSUMS = 4,
    CALL_MS = 10000,
    BUSY_MS = 5,        /* retry delay while a node is busy */
    NEW_TABLE_MS = 500, /* in this time, a table normally gets its leaders */
    NEW_TABLE_POLL_MS = 20,
    LOST_MS = 500,
    LOST_MAX = 600, /* five minutes without a leader */
};

/* A key or an item in a batch. */
struct piece {
    size_t end; /* offset in batch.bytes */
    uint64_t checksum;
};

struct batch {
    struct tc_buf bytes;
    struct tc_buf pieces; /* struct piece[] */
    size_t count;
    struct call *call; /* NULL: no request is in flight */
    size_t call_count; /* items in that request */
    uint64_t call_ticket;
    uint64_t call_searches; /* loader.searches when it was sent */
};

/* A partition of the table. */
struct part {
    uint64_t group_id;
    const char *addr; /* address of its leader; borrowed from jobs.catalog */
    struct tc_buf start, end;
    struct tc_buf highest;         /* the highest key that was added */
    struct batch batches[BATCHES]; /* a ring */
    size_t finished, started;      /* numbers of batches */
    uint64_t ticket;               /* the Fill ticket from its leader */
    bool has_ticket;
    size_t small_requests; /* upcoming requests to keep small, because the node is busy */
    size_t small_run;      /* initial value of small_requests; 0 once a larger one succeeds */
};

struct loader {
    struct jobs *jobs;
    const Tercet__Pb__TableDescriptor *table;
    struct part *parts; /* in key order; the table is not split or merged while it is loaded */
    size_t part_count;
    struct part *flushed; /* the partition of the last batch, or NULL */
    size_t bytes;         /* total size of all batches */
    uint64_t written;
    uint64_t searches; /* for the leaders */
    bool is_damaged;   /* a batch has changed in memory, so the source must be read again */
    struct tc_buf why;
};

/* ---- finding the partitions' leaders */

static struct part *part_of(const struct loader *l, uint64_t group_id) {
    for (size_t i = 0; i < l->part_count; i++)
        if (l->parts[i].group_id == group_id)
            return &l->parts[i];
    return NULL;
}

static void record_leader(struct loader *l, const char *addr, const Tercet__Pb__ReplicaInfo *r) {
    const Tercet__Pb__Partition *p = r->partition;
    struct part *part = p && p->table_id == l->table->table_id ? part_of(l, p->group_id) : NULL;
    if (part == NULL || r->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER)
        return;
    part->addr = addr;
    if (part->start.len + part->end.len > 0)
        return;
    tc_buf_append_slice(&part->start, proto_slice(p->start));
    tc_buf_append_slice(&part->end, proto_slice(p->end));
}

/* Return TC_EUNAVAILABLE if a partition has no leader. */
static tc_err find_leaders(struct loader *l) {
    struct jobs *j = l->jobs;
    struct scrub_nodes nodes;
    l->searches++;
    jobs__find_stores(j);
    scrub_nodes_query(&j->env, j->catalog.addrs, j->catalog.addr_count, &nodes);
    for (size_t i = 0; i < l->part_count; i++)
        l->parts[i].addr = NULL;
    for (size_t i = 0; i < nodes.count; i++)
        for (size_t k = 0; nodes.node[i].info && k < nodes.node[i].info->n_replicas; k++)
            record_leader(l, nodes.node[i].addr, nodes.node[i].info->replicas[k]);
    scrub_nodes_deinit(&nodes);
    for (size_t i = 0; i < l->part_count; i++)
        if (l->parts[i].addr == NULL)
            return TC_EUNAVAILABLE;
    return TC_OK;
}

/* A job usually starts just before its table has leaders, and another attempt would take longer
 * than their election. */
static tc_err await_first_leaders(struct loader *l) {
    const struct scrub_env *env = &l->jobs->env;
    for (uint32_t waited_ms = 0; find_leaders(l) != TC_OK; waited_ms += NEW_TABLE_POLL_MS)
        if (waited_ms >= NEW_TABLE_MS ||
            jobs__now_ms(l->jobs) >= l->table->created_ms + NEW_TABLE_MS ||
            !env->pause(env->user, NEW_TABLE_POLL_MS))
            return TC_EUNAVAILABLE;
    return TC_OK;
}

tc_err loader_open(struct jobs *j, const Tercet__Pb__TableDescriptor *d, struct loader **ret) {
    struct loader *l = tc_calloc(1, sizeof *l);
    l->jobs = j;
    l->table = d;
    l->part_count = d->n_group_ids;
    l->parts = tc_calloc(d->n_group_ids + 1, sizeof *l->parts);
    for (size_t i = 0; i < d->n_group_ids; i++)
        l->parts[i].group_id = d->group_ids[i];
    tc_err err = d->table_id != 0 && l->part_count > 0 ? await_first_leaders(l) : TC_EUNAVAILABLE;
    if (err != TC_OK) {
        loader_free(l);
        return err;
    }
    *ret = l;
    return TC_OK;
}

static void clear_batch(struct batch *b) {
    struct tc_buf reply = {0};
    if (b->call)
        (void)stop_token_call_end(b->call, &reply); /* the job has failed */
    tc_buf_deinit(&reply);
    tc_buf_deinit(&b->bytes);
    tc_buf_deinit(&b->pieces);
    *b = (struct batch){0};
}

void loader_free(struct loader *l) {
    if (l == NULL)
        return;
    for (size_t i = 0; i < l->part_count; i++) {
        struct part *p = &l->parts[i];
        tc_buf_deinit(&p->start);
        tc_buf_deinit(&p->end);
        tc_buf_deinit(&p->highest);
        for (size_t k = 0; k < BATCHES; k++)
            clear_batch(&p->batches[k]);
    }
    tc_buf_deinit(&l->why);
    free(l->parts);
    free(l);
}

uint64_t loader_count(const struct loader *l) {
    return l->written;
}

struct tc_slice loader_why(const struct loader *l) {
    return tc_buf_slice(&l->why);
}

/* Wait before the next attempt at a request that failed with err; lost counts the attempts that
 * found no working leader. Returns TC_OK if the request should be sent again. */
static tc_err back_off(struct loader *l, const struct part *p, tc_err err, int *lost) {
    const struct scrub_env *env = &l->jobs->env;
    const bool busy = err == TC_EBUSY || err == TC_EFULL || err == TC_ETHROTTLED;
    if (!env->pause(env->user, busy ? BUSY_MS : LOST_MS))
        return TC_ECLOSED;
    if (busy)
        return TC_OK;
    TC_IGNORE(find_leaders(l)); /* during an election, a later attempt finds the leader */
    if (++*lost < LOST_MAX)
        return TC_OK;
    tc_buf_printf(&l->why, "group %" PRIu64 " of the new table is unavailable: %s", p->group_id,
                  tc_err_text(err));
    return TC_EUNAVAILABLE;
}

/* ---- batches */

static const struct piece *piece_at(const struct batch *b, size_t i) {
    return (const struct piece *)(const void *)b->pieces.data + i;
}

static struct tc_slice batch_slice(const struct batch *b, size_t i) {
    size_t from = i ? piece_at(b, i - 1)->end : 0;
    return tc_slice(b->bytes.data + from, piece_at(b, i)->end - from);
}

static void add_piece(struct batch *b, struct tc_slice bytes, uint64_t checksum) {
    tc_buf_append_slice(&b->bytes, bytes);
    tc_buf_append(&b->pieces, &(struct piece){b->bytes.len, checksum}, sizeof(struct piece));
}

/* Returns false if the batch is damaged. */
static bool pack_request(const struct part *p, const struct batch *b, size_t first, size_t count,
                         struct tc_buf *out) {
    Tercet__Pb__FillRequest req = TERCET__PB__FILL_REQUEST__INIT;
    ProtobufCBinaryData keys[BATCH_ITEMS], items[BATCH_ITEMS];
    for (size_t i = 0; i < count; i++) {
        keys[i] = proto_bytes(batch_slice(b, 2 * (first + i)));
        items[i] = proto_bytes(batch_slice(b, 2 * (first + i) + 1));
    }
    req.group_id = p->group_id;
    req.ticket = p->ticket;
    req.keys = keys;
    req.items = items;
    req.n_keys = req.n_items = count;
    proto_checksum_append(out, &req.base);
    for (size_t i = 2 * first; i < 2 * (first + count); i++)
        if (!tc_checksum_verify(batch_slice(b, i), piece_at(b, i)->checksum, "item to be loaded"))
            return false;
    return true;
}

/* Return how many of the `left` remaining items go into the next request. */
static size_t next_count(struct part *p, size_t left) {
    size_t max = p->small_requests > 0 ? SMALL_ITEMS : BATCH_ITEMS;
    p->small_requests -= p->small_requests > 0;
    return left < max ? left : max;
}

static tc_err send_request(struct loader *l, struct part *p, struct batch *b, size_t first,
                           size_t count) {
    struct tc_buf request = {0};
    TC_ASSERT(b->call == NULL && first + count <= b->count);
    b->call_searches = l->searches;
    if (p->addr == NULL)
        return TC_EUNAVAILABLE;
    if (!p->has_ticket)
        TC_TRY(jobs__fill_ticket(l->jobs, p->addr, p->group_id, &p->ticket));
    p->has_ticket = true;
    if (!pack_request(p, b, first, count, &request)) {
        l->is_damaged = true;
        tc_buf_deinit(&request);
        return TC_EUNAVAILABLE;
    }
    tc_err err = stop_token_call_begin(l->jobs->stop_token, l->jobs->config.rpc, p->addr,
                                       RPC_STORAGE_FILL, tc_buf_slice(&request), CALL_MS, &b->call);
    tc_buf_deinit(&request);
    b->call_count = count;
    b->call_ticket = p->ticket;
    return err;
}

/* Wait for the response to the request in flight. TC_EUNSUPPORTED means that the leader runs an
 * older release and has dropped items. */
static tc_err await_response(struct loader *l, struct part *p, struct batch *b) {
    struct tc_buf reply = {0};
    tc_err err = stop_token_call_end(b->call, &reply);
    b->call = NULL;
    /* A request that failed may still arrive. A new ticket keeps it from being applied later. */
    if (err != TC_OK && err != TC_EBUSY && err != TC_EFULL && b->call_ticket == p->ticket)
        p->has_ticket = false;
    Tercet__Pb__FillReply *response =
        err == TC_OK ? tercet__pb__fill_reply__unpack(NULL, reply.len, reply.data) : NULL;
    if (err == TC_OK && response == NULL)
        err = TC_ECORRUPT;
    if (response) {
        err = response->n_refused > 0 ? TC_EUNSUPPORTED : TC_OK;
        l->written += err == TC_OK ? b->call_count : 0;
        tercet__pb__fill_reply__free_unpacked(response, NULL);
    }
    tc_buf_deinit(&reply);
    return err;
}

static tc_err report_rejection(struct loader *l, const struct part *p, tc_err err) {
    tc_buf_printf(&l->why, "the leader of group %" PRIu64 " ", p->group_id);
    if (err == TC_EUNSUPPORTED)
        tc_buf_append_str(&l->why, "runs an older release, which drops items that are not valid "
                                   "for an index; the job resumes when that node is upgraded");
    else if (err == TC_ELIMIT)
        tc_buf_append_str(&l->why, "rejected an item that is too large together with its local "
                                   "index rows; restore with fewer local secondary indexes");
    else
        tc_buf_append_str(&l->why, "rejected an item as malformed");
    return err == TC_EUNSUPPORTED ? TC_EUNAVAILABLE : err;
}

/* Write the items, retrying as needed. The request for the first of them may be in flight. */
static tc_err write_batch(struct loader *l, struct part *p, struct batch *b, size_t first,
                          size_t count);

/* Write the items in one request, or in several if the node rejects it as too large. */
static tc_err write_items(struct loader *l, struct part *p, struct batch *b, size_t first,
                          size_t count) {
    for (int lost = 0;;) {
        const bool was_sent_ahead = b->call != NULL; /* the node may have recovered since */
        tc_err err = was_sent_ahead ? TC_OK : send_request(l, p, b, first, count);
        if (err == TC_OK)
            err = await_response(l, p, b);
        if (!jobs__may_continue(l->jobs))
            return TC_ECLOSED;
        if (err == TC_OK && count > SMALL_ITEMS)
            p->small_run = 0;
        if (err == TC_OK)
            return TC_OK;
        if (l->is_damaged) {
            tc_buf_append_str(&l->why, "an item in memory does not match its checksum");
            return TC_EUNAVAILABLE;
        }
        if (err == TC_ELIMIT && count > 1) { /* too large together with their index rows */
            TC_TRY(write_batch(l, p, b, first, count / 2));
            return write_batch(l, p, b, first + count / 2, count - count / 2);
        }
        if (err == TC_EINVAL || err == TC_ELIMIT || err == TC_EUNSUPPORTED)
            return report_rejection(l, p, err);
        if (err == TC_EBUSY && count > SMALL_ITEMS) {
            if (!was_sent_ahead)
                p->small_requests = p->small_run = min_u64(2 * p->small_run + 1, SMALL_RUN_MAX);
            return write_batch(l, p, b, first, count);
        }
        if (b->call_searches == l->searches) /* one wait serves all batches that were in flight */
            TC_TRY(back_off(l, p, err, &lost));
    }
}

static tc_err write_batch(struct loader *l, struct part *p, struct batch *b, size_t first,
                          size_t count) {
    tc_err err = TC_OK;
    for (size_t done = 0, now = 0; done < count && err == TC_OK; done += now) {
        now = b->call ? b->call_count : next_count(p, count - done);
        err = write_items(l, p, b, first + done, now);
    }
    return err;
}

static struct batch *open_batch(struct part *p) {
    return &p->batches[p->started % BATCHES];
}

/* Finish writing the oldest batches, until at most `left` are in flight. */
static tc_err finish_batches(struct loader *l, struct part *p, size_t left) {
    while (p->started - p->finished > left) {
        struct batch *b = &p->batches[p->finished % BATCHES];
        TC_TRY(write_batch(l, p, b, 0, b->count));
        TC_ASSERT(l->bytes >= b->bytes.len);
        l->bytes -= b->bytes.len;
        clear_batch(b);
        p->finished++;
    }
    return TC_OK;
}

/* Start sending the open batch. */
static tc_err flush_batch(struct loader *l, struct part *p) {
    struct batch *b = open_batch(p);
    const bool is_wide = l->flushed == p && b->bytes.len < 2 * (size_t)BATCH_BYTES;
    const size_t window = is_wide ? WIDE_WINDOW : WINDOW;
    if (l->flushed && l->flushed != p)
        TC_TRY(finish_batches(l, l->flushed, WINDOW));
    l->flushed = p;
    TC_TRY(finish_batches(l, p, p->small_requests == 0 ? window - 1 : 0));
    if (!jobs__may_continue(l->jobs)) /* another worker may have finished this table by now */
        return TC_ECLOSED;
    p->started++;
    if (b->count > 0) /* a failure is retried when the batch is finished */
        TC_IGNORE(send_request(l, p, b, 0, next_count(p, b->count)));
    return TC_OK;
}

static tc_err flush_all(struct loader *l) {
    tc_err err = TC_OK;
    for (size_t i = 0; i < l->part_count && err == TC_OK; i++)
        err = flush_batch(l, &l->parts[i]);
    for (size_t i = 0; i < l->part_count && err == TC_OK; i++)
        err = finish_batches(l, &l->parts[i], /* left= */ 0);
    return err;
}

/* Return true if a batch that is open or in flight has a key with this checksum. */
static bool is_pending(const struct part *p, uint64_t key_checksum) {
    for (const struct batch *b = p->batches; b < p->batches + BATCHES; b++)
        for (size_t i = 0; i < b->count; i++)
            if (piece_at(b, 2 * i)->checksum == key_checksum)
                return true;
    return false;
}

static bool has_room(const struct batch *b, size_t bytes) {
    return b->count < BATCH_ITEMS && (b->count < 2 || b->bytes.len < BATCH_BYTES) &&
           b->bytes.len + bytes <= BATCH_BYTES_MAX;
}

/* Return the last partition that starts at or before the key, or else the first. */
static struct part *part_for_key(const struct loader *l, struct tc_slice key) {
    size_t low = 0, high = l->part_count;
    while (high - low > 1) {
        size_t middle = (low + high) / 2;
        if (tc_slice_cmp(tc_buf_slice(&l->parts[middle].start), key) <= 0)
            low = middle;
        else
            high = middle;
    }
    return &l->parts[low];
}

tc_err loader_add(struct loader *l, struct tc_slice key, struct tc_slice item) {
    const uint64_t checksums[2] = {tc_checksum(key), tc_checksum(item)};
    struct part *p = part_for_key(l, key);
    if (!key_in_range(key, tc_buf_slice(&p->start), tc_buf_slice(&p->end))) {
        tc_buf_append_str(&l->why, "no partition of the new table covers the key of an item");
        return TC_EINVAL;
    }
    /* The later of two items with one key must win, and requests can overtake each other. */
    const bool rises = tc_slice_cmp(tc_buf_slice(&p->highest), key) < 0;
    const bool repeats = !rises && is_pending(p, checksums[0]);
    if (rises)
        tc_buf_set(&p->highest, key);
    if (repeats || !has_room(open_batch(p), key.len + item.len))
        TC_TRY(flush_batch(l, p));
    if (repeats)
        TC_TRY(finish_batches(l, p, /* left= */ 0));
    if (l->bytes + key.len + item.len > ALL_BYTES)
        TC_TRY(flush_all(l));
    struct batch *b = open_batch(p);
    TC_ASSERT(b->count < BATCH_ITEMS);
    l->bytes += key.len + item.len;
    add_piece(b, key, checksums[0]);
    add_piece(b, item, checksums[1]);
    b->count++;
    return TC_OK;
}

/* ---- verification */

static tc_err add_page(struct loader *l, const struct part *p, struct stored *s) {
    for (int lost = 0;;) {
        const tc_err err = p->addr ? stored_next(s, p->addr) : TC_EUNAVAILABLE;
        if (!jobs__may_continue(l->jobs))
            return TC_ECLOSED;
        if (err == TC_OK)
            return TC_OK;
        TC_TRY(back_off(l, p, err, &lost));
    }
}

/* Add up to PARALLEL_CHECKSUMS partitions, beginning with `first`. */
static tc_err add_stored(struct loader *l, size_t first, struct transfer_checksum *sum) {
    const struct part *parts = &l->parts[first];
    const size_t count = min_u64(l->part_count - first, PARALLEL_CHECKSUMS);
    struct stored s[PARALLEL_CHECKSUMS];
    tc_err err = TC_OK;
    for (size_t i = 0; i < count; i++)
        s[i] = (struct stored){
            .jobs = l->jobs, .table = l->table, .group_id = parts[i].group_id, .sum = sum};
    for (size_t i = 0, left = count; left > 0 && err == TC_OK; i = (i + 1) % count) {
        if (s[i].done)
            continue;
        err = add_page(l, &parts[i], &s[i]);
        left -= s[i].done;
    }
    for (size_t i = 0; i < count; i++)
        stored_deinit(&s[i]);
    return err;
}

tc_err loader_finish(struct loader *l, const struct transfer_checksum *expected) {
    struct transfer_checksum stored = {0};
    TC_TRY(flush_all(l));
    for (size_t i = 0; i < l->part_count; i += PARALLEL_CHECKSUMS)
        TC_TRY(add_stored(l, i, &stored));
    if (transfer_checksum_eq(&stored, expected)) {
        TC_TRY(jobs__await_indexes(l->jobs, l->table));
        jobs__await_followers(l->jobs, l->table);
        return TC_OK;
    }
    tc_buf_printf(&l->why,
                  "the new table does not match its source: it stores %" PRIu64
                  " items with checksum %016" PRIx64 "%016" PRIx64 ", but the source has %" PRIu64
                  " items with checksum %016" PRIx64 "%016" PRIx64,
                  stored.items, stored.hi, stored.lo, expected->items, expected->hi, expected->lo);
    return TC_ECORRUPT;
}
