/* GetRecords. */
#include "streams/serve/batch.h"

#include "base/checksum.h"
#include "base/crc32c.h"
#include "streams/serve/shards.h"

enum {
    /* A call reads no more than this, so a page may be empty although records follow. */
    SCAN_BYTES_MAX = 4 << 20,
    SCAN_MS_MAX = 500,
    END_CHECK_PAUSE_MS = 100,
    FAILURE_PAUSE_MS = 500,
};

struct reader {
    struct stream_task *task;
    struct stream *stream;
    struct stream_shard shard;
    struct stream_iterator iterator;
    struct stream_batch batch;
    uint64_t scanned_bytes;
    bool saw_end;        /* the log shows that the shard ends at or before the position */
    bool saw_generation; /* it does so by a later generation */
    uint64_t gap_end;    /* records from the position up to this index are lost; 0: none are */
};

static bool is_finished(const struct reader *r) {
    if (r->shard.closed_by == 0)
        return r->saw_end && TC_MUTANT("stream-ends-before-journal");
    return r->iterator.next.index >= r->shard.last_index;
}

static bool can_continue(const struct reader *r) {
    return !r->saw_end && !is_finished(r) && !r->batch.full && r->scanned_bytes < SCAN_BYTES_MAX;
}

static tc_err report_mismatch(struct reader *r) {
    struct stream_task *t = r->task;
    stream_cache_forget_log(&t->service->cache, stream__log_group(t, &r->shard));
    return STREAM_FAIL(t, TC_ECORRUPT,
                       "entry %" PRIu64 " of group %" PRIu64 " does not continue %s",
                       r->iterator.next.index, r->shard.group_id, r->shard.id);
}

/* An entry may have been in the cache for long. It is verified after its records have received
 * their own checksums. */
static bool is_intact(const struct archive_entry *e) {
    if (tc_crc32c(0, e->body.data, e->body.len) == e->body_crc)
        return true;
    tc_checksum_report("cached log entry");
    return false;
}

static tc_err discard_cached_log(struct reader *r) {
    struct stream_task *t = r->task;
    stream_cache_forget_log(&t->service->cache, stream__log_group(t, &r->shard));
    return STREAM_FAIL(t, TC_EBUSY, "the log of group %" PRIu64 " must be read again",
                       r->shard.group_id);
}

/* The entry lacks old images. It forms a gap with the cached entries after it that do so too. */
static tc_err stop_at_missing_images(struct reader *r, struct archive_entry e,
                                     struct stream_entries entries) {
    struct entry_write w;
    do {
        if (!is_intact(&e)) {
            r->gap_end = 0;
            return discard_cached_log(r);
        }
        r->gap_end = e.index + 1;
    } while (archive_entry_next(&entries.rest, &e) &&
             stream__side_of(&r->shard, &e, &w) == STREAM_BEFORE &&
             stream__batch_lacks_images(&r->batch, &r->shard, &w, e.body.len));
    return TC_ESTALE;
}

static tc_err read_entries(struct reader *r, struct stream_entries entries) {
    struct stream_iterator *it = &r->iterator;
    struct archive_entry e;
    if (entries.from_archive && TC_MUTANT("stream-archive-skips-entry"))
        it->next.number = STREAM_NUMBER_MAX;
    for (uint64_t chain = entries.chain_before;
         can_continue(r) && archive_entry_next(&entries.rest, &e); chain = e.chain) {
        struct entry_write w = {0};
        enum stream_side side = stream__side_of(&r->shard, &e, &w);
        if (w.period != 0 && TC_MUTANT("stream-reads-past-period"))
            side = STREAM_BEFORE;
        if (side == STREAM_AFTER && !is_intact(&e))
            return discard_cached_log(r);
        r->saw_end = side == STREAM_AFTER;
        r->saw_generation = paxos_ballot_generation(e.ballot) > r->shard.generation;
        if (r->saw_end)
            break;
        if ((it->chain != 0 && it->chain != chain) ||
            paxos_ballot_generation(e.ballot) < r->shard.generation)
            return report_mismatch(r);
        if (side == STREAM_BEFORE &&
            stream__batch_lacks_images(&r->batch, &r->shard, &w, e.body.len))
            return stop_at_missing_images(r, e, entries);
        const struct stream_position start = it->next;
        const size_t record_count = r->batch.reply->n_records;
        const tc_err err =
            side == STREAM_BEFORE ? stream__batch_add(&r->batch, &r->shard, &w, &it->next) : TC_OK;
        if (!is_intact(&e)) {
            it->next = start;
            r->batch.reply->n_records = record_count;
            return discard_cached_log(r);
        }
        if (err != TC_OK)
            return report_mismatch(r);
        if (r->batch.full && !(it->next.number > 0 && TC_MUTANT("stream-page-skips-rest-of-entry")))
            break;
        it->next = (struct stream_position){it->next.shard, e.index + 1, 0};
        it->chain = e.chain;
        r->scanned_bytes += ARCHIVE_ENTRY_HEADER_BYTES + e.body.len;
    }
    return TC_OK;
}

/* A recovery has dropped the rest of the shard. */
static tc_err pass_dropped_end(struct reader *r) {
    const tc_err err =
        r->shard.final ? stream__check_dropped_end(r->task, r->stream, &r->shard) : TC_OK;
    if (err == TC_OK)
        r->iterator.next.index = r->shard.last_index;
    else if (err == TC_ESTALE)
        r->gap_end = r->shard.last_index;
    return err == TC_EPENDING ? TC_OK : err;
}

static tc_err read_log(struct reader *r) {
    const uint64_t until_ms = stream__mono_ms(r->task) + SCAN_MS_MAX;
    while (can_continue(r) && (r->scanned_bytes == 0 || stream__mono_ms(r->task) < until_ms)) {
        struct stream_entries entries = {0};
        struct stream_head head = {0};
        tc_err err = stream__log_read(r->task, &r->shard, r->iterator.next.index, &entries, &head);
        if (err == TC_EEND) {
            r->saw_end = !stream__head_is_inside(&r->shard, &head);
            r->saw_generation = head.generation > r->shard.generation;
            break;
        }
        r->gap_end = err == TC_ESTALE ? entries.resumes_at : 0;
        TC_TRY(err);
        TC_TRY(read_entries(r, entries));
        if (head.current && head.last < r->iterator.next.index)
            break;
    }
    if (!r->saw_end || r->shard.closed_by == 0)
        return TC_OK;
    if (r->iterator.next.index < r->shard.gap_end) { /* only this cache has the entry */
        r->gap_end = r->shard.gap_end;
        return TC_ESTALE;
    }
    return r->saw_generation && !r->shard.inherited ? pass_dropped_end(r) : report_mismatch(r);
}

/* Load the shard from the journal, or set reply->fault. */
static tc_err refresh_shard(struct reader *r, Tercet__Pb__GetRecordsReply *reply) {
    const struct stream_state *state = &r->stream->state;
    const uint64_t number = r->iterator.next.shard;
    tc_err err = r->stream->record && TC_MUTANT("stream-stale-journal-not-found")
                     ? TC_OK
                     : stream__refresh(r->task, r->stream);
    if (err == TC_ENOTFOUND) {
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_NO_STREAM;
        return TC_OK;
    }
    TC_TRY(err);
    if (!stream__copy_shard(r->task, r->stream, number, &r->shard))
        reply->fault =
            state->deleted_through > 0 && state->count > 0 && number < state->shards[0].number
                ? TERCET__PB__STREAM_FAULT__FAULT_TRIMMED
                : TERCET__PB__STREAM_FAULT__FAULT_NO_SHARD;
    else if (stream__is_expired(r->stream, &r->shard))
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_TRIMMED;
    return TC_OK;
}

/* The reader cannot continue. Find out whether that is because the shard has ended or expired. */
static tc_err explain_stop(struct reader *r, Tercet__Pb__GetRecordsReply *reply) {
    struct stream_task *t = r->task;
    if (is_finished(r) ||
        (r->saw_end && stream__mono_ms(t) < stream__log_group(t, &r->shard)->end_check_ms))
        return TC_OK;
    TC_TRY(refresh_shard(r, reply));
    if (reply->fault != TERCET__PB__STREAM_FAULT__FAULT_NONE || r->shard.closed_by != 0)
        return TC_OK;
    tc_err err = stream__publish_end(t, r->stream, &r->shard);
    if (err == TC_EPENDING)
        stream__log_group(t, &r->shard)->end_check_ms = stream__mono_ms(t) + END_CHECK_PAUSE_MS;
    (void)stream__copy_shard(t, r->stream, r->shard.number, &r->shard);
    return err == TC_EPENDING ? TC_OK : err;
}

/* Records that were read before a failure are returned. The next call then meets the failure. */
static tc_err read_shard(struct reader *r, Tercet__Pb__GetRecordsReply *reply) {
    struct stream_task *t = r->task;
    struct stream_group *g = stream__log_group(t, &r->shard);
    if (!is_finished(r) && g->failing_index == r->iterator.next.index &&
        g->used_ms < g->failing_until_ms)
        return STREAM_FAIL(t, TC_EUNAVAILABLE, "cannot read the log of group %" PRIu64, g->id);
    tc_err err = read_log(r);
    if (reply->n_records > 0 || (err == TC_OK && !r->saw_end))
        return TC_OK;
    if (err == TC_EUNAVAILABLE) {
        g = stream__log_group(t, &r->shard);
        g->failing_index = r->iterator.next.index;
        g->failing_until_ms = g->used_ms + FAILURE_PAUSE_MS;
    }
    TC_TRY(explain_stop(r, reply));
    return is_finished(r) || r->gap_end != 0 || reply->fault != TERCET__PB__STREAM_FAULT__FAULT_NONE
               ? TC_OK
               : err;
}

static tc_err open_reader(struct reader *r, const Tercet__Pb__GetRecordsRequest *request,
                          Tercet__Pb__GetRecordsReply *reply) {
    struct stream_iterator *it = &r->iterator;
    if (!stream_token_parse(tc_slice_str(request->token), tc_slice_str(r->stream->name.text), it)) {
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_ITERATOR_INVALID;
    } else if (request->now_ms - min_u64(request->now_ms, it->issued_ms) >
               STREAM_ITERATOR_LIFE_MS) {
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_ITERATOR_EXPIRED;
        reply->issued_ms = it->issued_ms;
    } else if (r->stream->record == NULL ||
               !stream__copy_shard(r->task, r->stream, it->next.shard, &r->shard) ||
               stream__is_expired(r->stream, &r->shard)) {
        TC_TRY(refresh_shard(r, reply));
    }
    if (reply->fault == TERCET__PB__STREAM_FAULT__FAULT_NONE &&
        (it->next.index <= r->shard.after_index || it->group_id != r->shard.group_id))
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_ITERATOR_INVALID;
    return TC_OK;
}

static tc_err get_records(struct reader *r, const Tercet__Pb__GetRecordsRequest *request,
                          Tercet__Pb__GetRecordsReply *reply) {
    TC_TRY(open_reader(r, request, reply));
    if (reply->fault != TERCET__PB__STREAM_FAULT__FAULT_NONE)
        return TC_OK;
    stream__batch_init(&r->batch, r->task, r->stream, request->limit, reply);
    if (!r->shard.lost)
        TC_TRY(read_shard(r, reply));
    if (reply->fault == TERCET__PB__STREAM_FAULT__FAULT_NONE && reply->n_records == 0 &&
        (r->shard.lost || (r->gap_end != 0 && !is_finished(r)))) {
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_TRIMMED;
        reply->resume_after = stream__report_loss(r->task, r->stream, &r->shard, r->gap_end);
    } else if (!is_finished(r)) {
        r->iterator.issued_ms = request->now_ms;
        reply->next_token = stream__alloc(r->task, STREAM_TOKEN_BYTES, 1);
        stream_token_format(&r->iterator, tc_slice_str(r->stream->name.text), reply->next_token);
    }
    return TC_OK;
}

tc_err stream_get_records(struct stream_task *t, const Tercet__Pb__GetRecordsRequest *request,
                          Tercet__Pb__GetRecordsReply *reply) {
    struct reader r = {.task = t};
    if (request->stream == NULL)
        return TC_EINVAL;
    r.stream = stream__acquire(t->service, request->stream->table, request->stream->capture_id);
    tc_err err = get_records(&r, request, reply);
    stream__release(t->service, r.stream);
    return err;
}
