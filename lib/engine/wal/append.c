#include "engine/wal/private.h"

#include "base/assert.h"

#include <stdlib.h>

static uint64_t record_bytes(const struct tc_blob *body) {
    return wal__align(WAL_HEADER_BYTES + (uint64_t)tc_blob_slice(body).len, 8);
}

static void queue_push(struct wal_queue *q, const struct wal_queued *r) {
    if (q->count == q->cap) {
        q->cap = q->cap ? q->cap * 2 : 64;
        q->records = realloc(q->records, q->cap * sizeof *q->records);
        TC_ASSERT(q->records != NULL);
    }
    q->records[q->count++] = *r;
    q->bytes += record_bytes(r->body);
}

void wal__queue_clear(struct wal_queue *q) {
    for (size_t i = 0; i < q->count; i++)
        tc_blob_unref(q->records[i].body);
    q->count = 0;
    q->bytes = 0;
}

void wal__queue_split(struct wal_queue *q, uint64_t batch_max_bytes, bool encrypted,
                      struct wal_queue *rest) {
    TC_ASSERT(rest->count == 0 && q->count > 0);
    size_t keep = 1;
    uint64_t bytes = record_bytes(q->records[0].body);
    for (; keep < q->count; keep++) {
        uint64_t more = record_bytes(q->records[keep].body);
        if (wal__batch_bytes(keep + 1, bytes + more, encrypted) > batch_max_bytes)
            break;
        bytes += more;
    }
    for (size_t i = keep; i < q->count; i++)
        queue_push(rest, &q->records[i]);
    q->count = keep;
    q->bytes = bytes;
}

void wal__queue_deinit(struct wal_queue *q) {
    wal__queue_clear(q);
    free(q->records);
    *q = (struct wal_queue){0};
}

static tc_err check_record(const struct wal_record *rec, const struct tc_blob *body) {
    size_t len = tc_blob_slice(body).len;
    if (rec->flags & ~(unsigned)(WAL_IN_PLACE | WAL_CALLER_FLAGS))
        return TC_EINVAL;
    if (wal__is_state(rec->type)) {
        bool plain = rec->idx == 0 && !(rec->flags & WAL_IN_PLACE);
        return plain && len <= WAL_STATE_BYTES_MAX ? TC_OK : TC_EINVAL;
    }
    if (rec->type == 0 || rec->type > WAL_ENTRY_TYPE_MAX || rec->idx == 0)
        return TC_EINVAL;
    return len <= WAL_BODY_BYTES_MAX ? TC_OK : TC_EINVAL;
}

/* Return an upper bound on the new segments that `bytes` of queued batches need. Any two
 * consecutive segments together hold more than one segment's capacity. */
static uint64_t segments_for(const struct wal *w, uint64_t bytes) {
    return 1 + 2 * bytes / (w->opts.segment_bytes - WAL_BLOCK_BYTES);
}

/* Check that there is segment space for the queue plus extra_bytes. Non-urgent records must leave
 * two segments unused, so that state records, trimming and copy-forward can always proceed. */
static tc_err check_space(struct wal *w, uint64_t extra_bytes, bool urgent) {
    uint64_t batch =
        wal__batch_bytes(w->queue.count + 1, w->queue.bytes + extra_bytes, w->encrypts);
    if (wal__batch_bytes(1, extra_bytes, w->encrypts) > w->opts.segment_bytes - WAL_BLOCK_BYTES)
        return TC_EINVAL;
    bool one_batch = w->queue.count == 0 || batch <= w->opts.queue_max_bytes;
    uint32_t unused = wal__slots_unused(w);
    if (!urgent && !one_batch)
        return TC_EBUSY;
    if (!urgent)
        return unused >= WAL_RESERVED_SEGMENTS ? TC_OK : TC_EFULL;
    if (!one_batch)
        return unused >= segments_for(w, batch) ? TC_OK : TC_EFULL;
    const struct wal_slot *s = wal__current(w);
    bool fits = s && batch <= s->size_bytes - s->append_offset;
    return fits || unused >= 1 ? TC_OK : TC_EFULL;
}

static tc_err enqueue_record(struct wal *w, const struct wal_record *rec, struct tc_blob *body,
                             uint64_t *ret_lsn) {
    struct wal_new n = {
        .rec = *rec,
        .lsn = w->last_lsn + 1,
        .place = {.slot = WAL_NOWHERE},
        .body_len = (uint32_t)tc_blob_slice(body).len,
    };
    /* Assign the lsn before updating the index, because a record that this one supersedes must be
     * kept until this lsn is durable. */
    w->last_lsn++;
    tc_err err = wal__index_add(&w->index, &n, body);
    if (err != TC_OK) {
        w->last_lsn--;
        return err;
    }
    struct wal_queued q = {.rec = *rec, .lsn = n.lsn, .body = body ? tc_blob_ref(body) : NULL};
    queue_push(&w->queue, &q);
    if (body && rec->type <= WAL_ENTRY_TYPE_MAX)
        wal__cache_add(w, rec, n.lsn);
    *ret_lsn = n.lsn;
    return TC_OK;
}

tc_err wal_append(struct wal *w, const struct wal_record *rec, struct tc_blob *body, bool urgent,
                  uint64_t *ret_lsn) {
    if (w->failed)
        return TC_EIO;
    TC_TRY(check_record(rec, body));
    TC_TRY(check_space(w, record_bytes(body), urgent));
    TC_TRY(enqueue_record(w, rec, body, ret_lsn));
    wal__cache_shrink(w);
    return TC_OK;
}

bool wal_fits_urgent(struct wal *w, uint64_t body_bytes) {
    return check_space(w, wal__align(WAL_HEADER_BYTES + body_bytes, 8), /* urgent= */ true) ==
           TC_OK;
}

tc_err wal_forget(struct wal *w, uint64_t group_id, uint64_t *ret_lsn) {
    if (w->failed)
        return TC_EIO;
    if (wal__index_group(&w->index, group_id) == NULL)
        return TC_ENOTFOUND;
    TC_TRY(check_space(w, WAL_HEADER_BYTES, /* urgent= */ true));
    struct wal_record rec = {.group_id = group_id, .type = WAL_FORGET};
    return enqueue_record(w, &rec, NULL, ret_lsn);
}

/* No group has the id 0. */
void wal__append_filler(struct wal *w) {
    const struct wal_record rec = {.group_id = 0, .type = WAL_FORGET};
    uint64_t lsn = 0;
    tc_err err = enqueue_record(w, &rec, NULL, &lsn);
    TC_ASSERT(err == TC_OK);
}

void wal_trim(struct wal *w, uint64_t group_id, uint64_t idx) {
    wal__index_trim(&w->index, group_id, idx);
    wal__reuse(w);
}
