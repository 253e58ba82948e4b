/* GetShardIterator. */
#include "streams/serve/shards.h"

#include "core/stream/position.h"

struct seek {
    struct stream_task *task;
    struct stream *stream;
    struct stream_shard shard;
    struct stream_iterator iterator;
    uint64_t gap_end; /* the position is in a gap, which ends before this index; 0: it is not */
};

/* Move past every acknowledged write, which may be beyond the shard's end. */
static tc_err seek_latest(struct seek *s) {
    struct stream_head head;
    if (s->shard.closed_by == 0) {
        if (stream__log_head(s->task, &s->shard, STREAM_HEAD_LEADER, &head) == TC_OK ||
            (stream__log_head(s->task, &s->shard, STREAM_HEAD_ANY, &head) == TC_OK &&
             head.sealed)) {
            s->iterator.next.index = head.last + 1;
            s->iterator.chain = head.last_chain;
            return TC_OK;
        }
        TC_TRY(stream__publish_end(s->task, s->stream, &s->shard)); /* the group may be gone */
        (void)stream__copy_shard(s->task, s->stream, s->shard.number, &s->shard);
    }
    if (s->shard.closed_by == 0)
        return STREAM_FAIL(s->task, TC_EUNAVAILABLE, "group %" PRIu64 " has no leader",
                           s->shard.group_id);
    s->iterator.next.index = s->shard.last_index;
    s->iterator.chain = 0;
    return TC_OK;
}

static enum stream_side side_of_second(const void *second, const struct archive_entry *e) {
    struct entry_write w;
    if (e->type != PAXOS_WRITE)
        return STREAM_UNKNOWN;
    if (entry_write_decode(e->body, &w) != TC_OK)
        return STREAM_AFTER;
    const bool earlier = w.hlc_ns / STREAM_MS_NS / 1000 < *(const uint64_t *)second;
    return earlier ? STREAM_BEFORE : STREAM_AFTER;
}

/* Move to the first record of that second or a later one. */
static tc_err seek_second(struct seek *s, uint64_t second) {
    struct stream_found found;
    if (second <= s->shard.earliest_s)
        return TC_OK;
    TC_TRY(seek_latest(s));
    tc_err err = stream__log_search(s->task, &s->shard, s->iterator.next.index - 1, side_of_second,
                                    &second, &found);
    if (err != TC_OK && (err != TC_EEND || found.gap == 0))
        return err == TC_EEND ? TC_OK : err;
    s->iterator.next.index = found.gap != 0 ? found.gap : found.entry.index;
    s->iterator.chain = 0;
    return TC_OK;
}

static bool is_past_end(const struct seek *s, uint64_t index) {
    return s->shard.closed_by != 0 && index >= s->shard.last_index;
}

/* Return the first index after the entry's gap, or 0. Other failures are left to GetRecords. */
static uint64_t find_gap_end(const struct seek *s, uint64_t index) {
    struct stream_entries entries;
    struct stream_head head;
    if (is_past_end(s, index) ||
        stream__log_read(s->task, &s->shard, index, &entries, &head) != TC_ESTALE)
        return 0;
    return entries.resumes_at;
}

/* Move to the shard's oldest entry that still exists. GetRecords reports any later gap. */
static tc_err seek_horizon(struct seek *s) {
    const uint64_t index = find_gap_end(s, s->iterator.next.index);
    if (index == 0)
        return TC_OK;
    if (s->shard.closed_by == 0) { /* the gap may reach beyond the shard's end */
        TC_TRY(stream__publish_end(s->task, s->stream, &s->shard));
        (void)stream__copy_shard(s->task, s->stream, s->shard.number, &s->shard);
    }
    s->iterator.next.index = index;
    s->iterator.chain = 0;
    if (is_past_end(s, index))
        s->gap_end = index;
    else
        s->task->env->report_gap(s->task->user, s->stream->table, s->shard.id);
    return TC_OK;
}

/* A number beyond the shard's end is valid, because a recovery may have dropped that record. */
static bool seek_sequence(struct seek *s, const char *sequence, bool after) {
    struct stream_position *next = &s->iterator.next;
    if (!stream_sequence_parse(tc_slice_str(sequence), next) || next->shard != s->shard.number ||
        next->index <= s->shard.after_index)
        return false;
    next->number += after;
    if (next->number > STREAM_NUMBER_MAX && next->index < UINT64_MAX)
        *next = (struct stream_position){next->shard, next->index + 1, 0};
    s->gap_end = find_gap_end(s, next->index);
    s->iterator.chain = 0;
    return true;
}

static Tercet__Pb__StreamFault find_shard(struct seek *s, const char *id) {
    const struct stream_state *state = &s->stream->state;
    const size_t after = stream_state_after_id(state, id);
    if (after == 0 || strcmp(state->shards[after - 1].id, id) != 0)
        return TERCET__PB__STREAM_FAULT__FAULT_NO_SHARD;
    (void)stream__copy_shard(s->task, s->stream, state->shards[after - 1].number, &s->shard);
    return stream__is_expired(s->stream, &s->shard) ? TERCET__PB__STREAM_FAULT__FAULT_TRIMMED
                                                    : TERCET__PB__STREAM_FAULT__FAULT_NONE;
}

static tc_err get_iterator(struct seek *s, const Tercet__Pb__GetIteratorRequest *request,
                           Tercet__Pb__GetIteratorReply *reply) {
    const Tercet__Pb__IteratorType type = request->type;
    tc_err err = s->stream->record && TC_MUTANT("stream-stale-journal-not-found")
                     ? TC_OK
                     : stream__refresh(s->task, s->stream);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    reply->fault =
        err == TC_OK ? find_shard(s, request->shard_id) : TERCET__PB__STREAM_FAULT__FAULT_NO_STREAM;
    if (reply->fault != TERCET__PB__STREAM_FAULT__FAULT_NONE)
        return TC_OK;
    s->iterator = (struct stream_iterator){.group_id = s->shard.group_id,
                                           .next = {s->shard.number, s->shard.after_index + 1, 0},
                                           .chain = s->shard.after_chain,
                                           .issued_ms = request->now_ms};
    if (type == TERCET__PB__ITERATOR_TYPE__ITERATOR_LATEST) {
        TC_TRY(seek_latest(s));
    } else if (type == TERCET__PB__ITERATOR_TYPE__ITERATOR_AT_TIMESTAMP) {
        TC_TRY(seek_second(s, request->timestamp_ms / 1000));
    } else if (type == TERCET__PB__ITERATOR_TYPE__ITERATOR_TRIM_HORIZON) {
        TC_TRY(seek_horizon(s));
    } else if (!seek_sequence(s, request->sequence,
                              type == TERCET__PB__ITERATOR_TYPE__ITERATOR_AFTER_SEQUENCE)) {
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_SEQUENCE_INVALID;
        return TC_OK;
    }
    if (s->gap_end != 0 || s->shard.lost) {
        reply->fault = TERCET__PB__STREAM_FAULT__FAULT_TRIMMED;
        reply->resume_after = stream__report_loss(s->task, s->stream, &s->shard, s->gap_end);
        return TC_OK;
    }
    reply->token = stream__alloc(s->task, STREAM_TOKEN_BYTES, 1);
    stream_token_format(&s->iterator, tc_slice_str(s->stream->name.text), reply->token);
    return TC_OK;
}

tc_err stream_get_iterator(struct stream_task *t, const Tercet__Pb__GetIteratorRequest *request,
                           Tercet__Pb__GetIteratorReply *reply) {
    struct seek s = {.task = t};
    if (request->stream == NULL)
        return TC_EINVAL;
    s.stream = stream__acquire(t->service, request->stream->table, request->stream->capture_id);
    tc_err err = get_iterator(&s, request, reply);
    stream__release(t->service, s.stream);
    return err;
}
