/* Finds where a shard ends in the log, and publishes that. */
#include "streams/serve/ending.h"

/* ---- recognizing the end */

bool stream__writes_capture_row(const struct entry_write *w, struct tc_slice *ret_value) {
    struct entry_iter it = entry_iter(w);
    struct entry_mutation m;
    if (!entry_next(&it, &m) || !tc_slice_eq(m.key, capture_row_key()))
        return false;
    *ret_value = m.item;
    return true;
}

static bool is_newer_generation(const struct stream_shard *shard, uint64_t generation) {
    return generation > shard->generation && !TC_MUTANT("stream-crosses-generation");
}

enum stream_side stream__side_of(const struct stream_shard *shard, const struct archive_entry *e,
                                 struct entry_write *ret_write) {
    struct tc_slice row;
    if (is_newer_generation(shard, paxos_ballot_generation(e->ballot)) ||
        paxos_entry_seals(e->type))
        return STREAM_AFTER;
    if (e->type != PAXOS_WRITE)
        return STREAM_UNKNOWN;
    if (entry_write_decode(e->body, ret_write) != TC_OK ||
        stream__writes_capture_row(ret_write, &row))
        return STREAM_AFTER;
    const bool same_period = ret_write->period != 0 && ret_write->period <= shard->after_index;
    return same_period ? STREAM_BEFORE : STREAM_AFTER;
}

static enum stream_side side_of_end(const void *shard, const struct archive_entry *e) {
    struct entry_write w;
    return stream__side_of(shard, e, &w);
}

bool stream__head_is_inside(const struct stream_shard *shard, const struct stream_head *head) {
    return !head->from_archive && !head->sealed && !is_newer_generation(shard, head->generation) &&
           head->row.count > 0 && head->row.index <= shard->after_index;
}

static enum stream_side side_of_generation(const void *shard, const struct archive_entry *e) {
    return is_newer_generation(shard, paxos_ballot_generation(e->ballot)) ? STREAM_AFTER
                                                                          : STREAM_BEFORE;
}

static enum stream_side side_of_first_write(const void *user, const struct archive_entry *e) {
    (void)user;
    return e->type == PAXOS_WRITE ? STREAM_AFTER : STREAM_UNKNOWN;
}

/* Return true for a valid write that leaves the capture row alone. */
static bool is_plain_write(const struct archive_entry *e, struct entry_write *ret_write) {
    struct tc_slice row;
    return e->type == PAXOS_WRITE && entry_write_decode(e->body, ret_write) == TC_OK &&
           !stream__writes_capture_row(ret_write, &row);
}

static bool is_uncaptured(const struct archive_entry *e) {
    struct entry_write w;
    return is_plain_write(e, &w) && w.period == 0;
}

static enum stream_side side_of_uncaptured_end(const void *shard, const struct archive_entry *e) {
    return is_uncaptured(e) && side_of_generation(shard, e) == STREAM_BEFORE
               ? STREAM_UNKNOWN
               : side_of_end(shard, e);
}

/* ---- searching */

/* Only sources of the head's generation are used, so that a search stays on one timeline. */
static tc_err search_log(const struct ending *e, uint64_t after_index, stream_side_fn *side,
                         struct stream_found *ret_found) {
    struct stream_shard range = *e->shard;
    range.after_index = after_index;
    range.generation = max_u64(range.generation, e->head.generation);
    TC_TRY(stream__log_search(e->task, &range, e->head.last, side, e->shard, ret_found));
    if (paxos_ballot_generation(ret_found->entry.ballot) > e->head.generation)
        return STREAM_FAIL(e->task, TC_EPENDING, "group %" PRIu64 " was recovered meanwhile",
                           range.group_id);
    return TC_OK;
}

tc_err stream__find_write(const struct ending *e, uint64_t after_index,
                          struct stream_found *ret_found) {
    return search_log(e, after_index, side_of_first_write, ret_found);
}

/* Set e->entry to the first STREAM_AFTER entry, or else to the position after the head. */
static tc_err move_to_first(struct ending *e, uint64_t after_index, stream_side_fn *side) {
    struct stream_found found;
    const tc_err err = search_log(e, after_index, side, &found);
    e->after_gap = found.gap != 0;
    e->record.gap_end = found.gap_end;
    if (err == TC_EEND) {
        e->entry = (struct archive_entry){.index = e->head.last + 1};
        e->generation = e->head.generation;
        e->chain_before = e->head.last_chain;
        return TC_OK;
    }
    TC_TRY(err);
    e->entry = found.entry;
    e->entry.body = tc_arena_dup(&e->task->arena, found.entry.body);
    e->generation = paxos_ballot_generation(found.entry.ballot);
    e->chain_before = found.chain_before;
    return TC_OK;
}

/* The entry is the first end on the replica. Return true if the trimmed log cannot have an earlier
 * one. */
static bool excludes_earlier_end(const struct ending *e) {
    struct entry_write w = {.period = e->head.row.index};
    if (is_newer_generation(e->shard, e->generation) && e->entry.index == e->head.trimmed + 1)
        return false;
    if (e->entry.type == PAXOS_WRITE && entry_write_decode(e->entry.body, &w) != TC_OK)
        return false;
    return w.period != 0 && w.period <= e->shard->after_index;
}

/* Search the replica's part of the log first, because the archive may be down. */
static tc_err search_end(struct ending *e) {
    if (e->head.trimmed > e->shard->after_index) {
        TC_TRY(move_to_first(e, e->head.trimmed, side_of_end));
        if (excludes_earlier_end(e))
            return TC_OK;
    }
    return move_to_first(e, e->shard->after_index, side_of_end);
}

/* ---- positions that a recovery has dropped */

static bool is_start_dropped(const struct ending *e) {
    return is_newer_generation(e->shard, e->generation) &&
           e->entry.index <= e->shard->after_index + 1 &&
           e->chain_before != e->shard->after_chain && !TC_MUTANT("stream-trusts-dropped-start");
}

/* The shard is empty, and its child starts earlier in the log, where the new generation does. */
static tc_err search_generation(struct ending *e) {
    const uint64_t base = e->head.from_archive ? e->head.base.index : e->head.trimmed;
    TC_TRY(move_to_first(e, base, side_of_generation));
    if (base > 0 && e->entry.index == base + 1) {
        const struct stream_shard group = {.group_id = e->shard->group_id};
        struct stream_head archive;
        const tc_err err = stream__log_head(e->task, &group, STREAM_HEAD_ARCHIVE, &archive);
        TC_TRY(err == TC_ENOTFOUND ? TC_EPENDING : err);
        TC_TRY(move_to_first(e, archive.has_parent ? archive.base.index : 0, side_of_generation));
    }
    e->record.lost = e->after_gap;
    return TC_OK;
}

/* A recovery has left the group without the capture row, and the group has accepted writes before
 * it wrote another. The shard then stands for those writes. Anywhere else, such a write is damage.
 */
static tc_err skip_uncaptured(struct ending *e) {
    struct stream_found first;
    TC_TRY(stream__find_write(e, e->shard->after_index, &first));
    if (first.entry.index != e->entry.index)
        return TC_OK;
    e->record.lost = true;
    return move_to_first(e, e->entry.index, side_of_uncaptured_end);
}

static bool drops_capture(const struct archive_entry *e, uint64_t capture_id) {
    struct entry_write w;
    struct tc_slice value;
    struct capture_row row;
    return entry_write_decode(e->body, &w) == TC_OK && stream__writes_capture_row(&w, &value) &&
           capture_row_decode(value, &row) == TC_OK && !capture_row_has(&row, capture_id);
}

/* Until the group ends the capture again, any write may finish a transaction that was acknowledged
 * while the stream was enabled. */
tc_err stream__check_dropped_end(struct stream_task *t, const struct stream *stream,
                                 const struct stream_shard *shard) {
    struct ending e = {.task = t, .stream = stream, .shard = shard};
    struct stream_found first;
    TC_TRY(stream__log_head(t, shard, STREAM_HEAD_PLACED, &e.head));
    if (!is_newer_generation(shard, e.head.generation))
        return TC_EPENDING;
    TC_TRY(search_generation(&e));
    const tc_err err = stream__find_write(&e, e.entry.index - 1, &first);
    if (err != TC_OK && err != TC_EEND)
        return err;
    if (e.after_gap || first.gap != 0)
        return TC_ESTALE;
    if (err == TC_OK)
        return drops_capture(&first.entry, stream->capture_id) ? TC_OK : TC_ESTALE;
    if (e.head.from_archive || e.head.sealed) /* the log may continue elsewhere */
        return TC_ESTALE;
    return capture_row_has(&e.head.row, stream->capture_id) ? TC_EPENDING : TC_OK;
}

/* ---- classifying the end */

/* No readable entry ends the shard. Errors include TC_EEND: none ever will. */
static tc_err end_at_head(struct ending *e) {
    struct stream_task *t = e->task;
    const bool captured = capture_row_has(&e->head.row, e->stream->capture_id);
    if (e->head.doubtful)
        return STREAM_FAIL(t, TC_ECORRUPT, "the end of %s may be in an unreadable bundle",
                           e->shard->id);
    if (e->head.from_archive && e->table.descriptor == NULL) /* the group had lost its quorum */
        return TC_EEND;
    if (e->head.from_archive || e->head.sealed)
        return STREAM_FAIL(t, TC_EUNAVAILABLE, "group %" PRIu64 " has no current replica",
                           e->shard->group_id);
    if (captured ? !e->after_gap : e->table.wanted)
        return STREAM_FAIL(t, TC_EPENDING, "group %" PRIu64 " has not continued %s yet",
                           e->shard->group_id, e->shard->id);
    e->kind = captured ? ENDING_GAP : ENDING_DISABLED;
    return TC_OK;
}

static tc_err find_end(struct ending *e) {
    struct entry_write w;
    TC_TRY(search_end(e));
    if (is_start_dropped(e))
        TC_TRY(search_generation(e));
    else if (!e->after_gap && is_uncaptured(&e->entry))
        TC_TRY(skip_uncaptured(e));
    if (e->entry.index > e->head.last)
        return end_at_head(e);
    const bool recovered = is_newer_generation(e->shard, e->generation);
    if (e->after_gap && (recovered || is_plain_write(&e->entry, &w)))
        e->kind = ENDING_GAP;
    else
        e->kind = recovered ? ENDING_GENERATION : ENDING_ENTRY;
    return TC_OK;
}

/* ---- publishing */

tc_err stream__publish_cut(struct stream_task *t, struct stream *stream,
                           const struct stream_shard *shard, uint64_t index) {
    Tercet__Pb__JournalRecord record = TERCET__PB__JOURNAL_RECORD__INIT;
    record.closed = shard->number;
    record.last_index = max_u64(index, shard->after_index + 1);
    TC_TRY(stream__find_last_record(t, shard, &record));
    TC_TRY(stream__publish(t, stream, &record));
    t->env->report_cut(t->user, stream->name.text, shard->id);
    return TC_OK;
}

tc_err stream__publish_end(struct stream_task *t, struct stream *stream,
                           const struct stream_shard *shard) {
    struct ending e = {
        .task = t, .stream = stream, .shard = shard, .record = TERCET__PB__JOURNAL_RECORD__INIT};
    TC_TRY(stream__log_head(t, shard, STREAM_HEAD_ANY, &e.head));
    if (stream__head_is_inside(shard, &e.head) && capture_row_has(&e.head.row, stream->capture_id))
        return TC_OK;
    TC_TRY(stream__read_table(t, stream, &e.table));
    TC_TRY(stream__log_head(t, shard, STREAM_HEAD_PLACED, &e.head));
    const tc_err err = find_end(&e);
    if (err == TC_EEND && e.table.descriptor == NULL)
        return stream__publish_cut(t, stream, shard, e.head.last + 1);
    TC_TRY(err);
    e.record.closed = shard->number;
    e.record.last_index = max_u64(e.entry.index, shard->after_index + 1);
    e.record.opened = e.list;
    TC_TRY(stream__derive_children(&e));
    TC_TRY(stream__find_last_record(t, shard, &e.record));
    return stream__publish(t, stream, &e.record);
}
