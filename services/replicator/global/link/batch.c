/* Sends a cursor's rows until the peer has acknowledged them, and then records the progress. */
#include "base/alloc.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/sort.h"
#include "proto/checksum.h"
#include "replicator/global/link/link_private.h"

#include <stdio.h>

/* ---- rows */

size_t link__row_bytes(const Tercet__Pb__GlobalRow *row) {
    return sizeof(Tercet__Pb__GlobalRow *) + sizeof *row + row->key.len + row->item.len;
}

bool link__deferred_are_valid(const uint32_t *deferred, size_t count, size_t row_count) {
    for (size_t i = 0; i < count; i++)
        if (deferred[i] >= row_count || (i > 0 && deferred[i] <= deferred[i - 1]))
            return false;
    return true;
}

static struct tc_slice copy_bytes(uint8_t **at, struct tc_slice bytes) {
    if (bytes.len > 0)
        memcpy(*at, bytes.data, bytes.len);
    *at += bytes.len;
    return tc_slice(*at - bytes.len, bytes.len);
}

static Tercet__Pb__GlobalRow **copy_rows(Tercet__Pb__GlobalRow *const *rows, size_t count,
                                         size_t bytes) {
    Tercet__Pb__GlobalRow **pointers = tc_malloc(bytes);
    Tercet__Pb__GlobalRow *copies = (void *)(pointers + count);
    uint8_t *at = (void *)(copies + count);
    for (size_t i = 0; i < count; i++) {
        tercet__pb__global_row__init(&copies[i]);
        copies[i].key = proto_bytes(copy_bytes(&at, proto_slice(rows[i]->key)));
        copies[i].item = proto_bytes(copy_bytes(&at, proto_slice(rows[i]->item)));
        copies[i].time_ns = rows[i]->time_ns;
        copies[i].member = rows[i]->member;
        copies[i].checksum = rows[i]->checksum;
        pointers[i] = &copies[i];
    }
    return pointers;
}

static void set_bytes(struct link_batch *b, uint64_t bytes) {
    link__account(b->link, b->bytes, bytes);
    b->cursor->bytes = b->cursor->bytes - b->bytes + bytes;
    b->bytes = bytes;
}

/* Replace the batch's rows by a copy of `rows`, which may be among them. */
static void set_rows(struct link_batch *b, Tercet__Pb__GlobalRow *const *rows, size_t count) {
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += link__row_bytes(rows[i]);
    Tercet__Pb__GlobalRow **copy = bytes > 0 ? copy_rows(rows, count, bytes) : NULL;
    free(b->rows);
    b->rows = copy;
    b->count = count;
    bytes += b->link->links->call_bytes;
    set_bytes(b, sizeof *b + b->claim.start.len + b->claim.end.len + bytes);
}

/* ---- progress */

void link__batch_drop(struct link_batch *b) {
    set_bytes(b, 0);
    free(b->rows);
    b->cursor->batch_count--;
    b->cursor = NULL;
    tc_list_remove(&b->node);
    tc_list_remove(&b->parked_node);
    link__timer_stop(&b->timer);
    if (!b->calling)
        free(b);
}

static bool claim_extends(const struct link_claim *later, const struct link_claim *earlier) {
    return earlier->from_log && tc_slice_eq(earlier->start, later->start) &&
           tc_slice_eq(earlier->end, later->end);
}

/* Remove the acknowledged batches. A claim that has to wait moves to the batch before it, so that
 * one deferred row does not fill the window. */
static void settle(struct link_cursor *c) {
    struct link_batch *previous = NULL;
    for (struct tc_list *n = c->batches.next; n != &c->batches;) {
        struct link_batch *b = TC_CONTAINER(n, struct link_batch, node);
        n = n->next;
        if (b->count == 0 && (previous == NULL || !b->claim.from_log)) {
            link__advance(c->link, &b->claim);
            link__batch_drop(b);
        } else if (b->count == 0 && claim_extends(&b->claim, &previous->claim)) {
            struct link_level *level = &previous->claim.level;
            level->time_ns = max_u64(level->time_ns, b->claim.level.time_ns);
            link__batch_drop(b);
        } else {
            previous = b;
        }
    }
}

/* ---- responses */

static void acknowledge(struct link_batch *b, const Tercet__Pb__RegionReply *reply) {
    struct global_link *link = b->link;
    struct global_event event = {.kind = GLOBAL_EVENT_COPIED,
                                 .table = link->plan.table,
                                 .region = link->plan.region,
                                 .table_id = link->plan.table_id,
                                 .rows = b->count - reply->n_deferred};
    size_t kept = 0;
    for (size_t i = 0; i < b->count; i++) {
        if (kept < reply->n_deferred && reply->deferred[kept] == i)
            b->rows[kept++] = b->rows[i];
        else
            event.bytes += b->rows[i]->key.len + b->rows[i]->item.len;
    }
    set_rows(b, b->rows, kept);
    b->failures = 0;
    if (b->claim.from_log) {
        link->latency_ms = (uint64_t)((int64_t)link__now_ms(link->links) - b->written_ms);
        event.kind = GLOBAL_EVENT_ACKNOWLEDGED;
        event.latency_ms = link->latency_ms;
    }
    link->links->env.report(link->links->env.user, &event);
}

static bool rows_are_intact(const struct link_batch *b) {
    for (size_t i = 0; i < b->count; i++)
        if (!proto_checksum_verify(&b->rows[i]->base))
            return false;
    return true;
}

static void handle_reply(struct link_batch *b, tc_err err, const Tercet__Pb__RegionReply *reply) {
    struct global_link *link = b->link;
    struct link_cursor *c = b->cursor;
    if (err == TC_OK && (reply->fault != TERCET__PB__REGION_FAULT__REGION_OK ||
                         !link__deferred_are_valid(reply->deferred, reply->n_deferred, b->count)))
        err = TC_EINVAL;
    if (err != TC_OK) {
        link__peer_failed(link, err, reply);
        if (err == TC_ECORRUPT && !rows_are_intact(b))
            b->failures = LINK_FAILURES_BEFORE_REREADING;
    } else if (reply->n_deferred < b->count) {
        acknowledge(b, reply);
    } else {
        TC_PROBE("link: all rows deferred");
        snprintf(link->problem, sizeof link->problem, "%s cannot write some items yet: %s",
                 link->plan.region, reply->problem[0] ? reply->problem : "they are locked");
    }
    if (b->count > 0)
        link__timer_start(link->links, &b->timer, link__backoff_ms(b->failures++));
    else
        settle(c);
    link__cursor_continue(c);
}

static void on_reply(void *arg, tc_err err, const Tercet__Pb__RegionReply *reply) {
    struct link_batch *b = arg;
    struct global_link *link = b->link;
    b->calling = false;
    if (b->cursor != NULL)
        handle_reply(b, err, reply);
    else
        free(b);
    link__call_ended(link);
}

/* ---- sending */

void link__batch_send(struct link_batch *b) {
    b->calling = b->link->probes == 0;
    if (b->calling)
        link__call_peer(b->link, b->rows, b->count, on_reply, b);
    else
        tc_list_push_back(&b->link->parked, &b->parked_node);
}

static void on_timer(void *arg) {
    link__batch_send(arg);
}

static void add_batch(struct link_cursor *c, Tercet__Pb__GlobalRow *const *rows, size_t count,
                      const struct link_claim *claim, uint64_t age_ms) {
    struct link_batch *b = tc_calloc(1, sizeof *b + claim->start.len + claim->end.len);
    uint8_t *at = b->keys;
    b->link = c->link;
    b->cursor = c;
    b->claim = *claim;
    b->claim.start = copy_bytes(&at, claim->start);
    b->claim.end = copy_bytes(&at, claim->end);
    b->written_ms = (int64_t)link__now_ms(c->link->links) - (int64_t)age_ms;
    tc_list_init(&b->parked_node);
    link__timer_init(&b->timer, on_timer, b);
    tc_list_push_back(&c->batches, &b->node);
    c->batch_count++;
    set_rows(b, rows, count);
    if (TC_MUTANT("global-checkpoint-before-acknowledgement"))
        link__advance(c->link, claim);
    if (count > 0)
        link__batch_send(b);
    else
        settle(c);
}

static int by_key_newest_first(const void *left, const void *right) {
    const Tercet__Pb__GlobalRow *a = *(Tercet__Pb__GlobalRow *const *)left;
    const Tercet__Pb__GlobalRow *b = *(Tercet__Pb__GlobalRow *const *)right;
    int order = tc_slice_cmp(proto_slice(a->key), proto_slice(b->key));
    if (order == 0)
        order = (a->time_ns < b->time_ns) - (a->time_ns > b->time_ns);
    return order != 0 ? order : tc_slice_cmp(proto_slice(b->item), proto_slice(a->item));
}

/* Sort the rows, keep the newest one for each key, and return their number. */
static size_t keep_newest(Tercet__Pb__GlobalRow **rows, size_t count) {
    tc_sort(rows, count, sizeof(Tercet__Pb__GlobalRow *), by_key_newest_first);
    size_t kept = 1;
    for (size_t i = 1; i < count; i++)
        if (!tc_slice_eq(proto_slice(rows[i]->key), proto_slice(rows[kept - 1]->key)))
            rows[kept++] = rows[i];
    return kept;
}

/* A page exceeds its limit if one entry or item does, and may then need several batches. */
static void add_batches(struct link_cursor *c, Tercet__Pb__GlobalRow *const *rows, size_t count,
                        struct link_claim claim, uint64_t age_ms) {
    size_t first = 0, bytes = 0;
    for (size_t i = 0; i < count; i++) {
        if (i > first && bytes + link__row_bytes(rows[i]) > LINK_BATCH_BYTES_MAX) {
            struct link_claim part = claim;
            if (claim.from_log)
                part.level.time_ns = 0;
            else
                part.end = claim.start = proto_slice(rows[i]->key);
            add_batch(c, rows + first, i - first, &part, age_ms);
            first = i;
            bytes = 0;
        }
        bytes += link__row_bytes(rows[i]);
    }
    add_batch(c, rows + first, count - first, &claim, age_ms);
}

void link__send_page(struct link_cursor *c, Tercet__Pb__GlobalRow *const *rows, size_t count,
                     const struct link_claim *claim, uint64_t age_ms) {
    if (count <= 1) {
        add_batch(c, rows, count, claim, age_ms);
        return;
    }
    const size_t bytes = count * sizeof(Tercet__Pb__GlobalRow *);
    Tercet__Pb__GlobalRow **sorted = tc_malloc(bytes);
    memcpy(sorted, rows, bytes);
    add_batches(c, sorted, keep_newest(sorted, count), *claim, age_ms);
    free(sorted);
}
