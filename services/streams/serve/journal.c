#include "streams/serve/journal.h"

#include "base/hash.h"
#include "core/cluster/format_levels.h"
#include "core/stream/position.h"
#include "engine/system/tombstone.h"
#include "schema/capture.h"

enum {
    PUBLISH_ATTEMPTS = 16,
    CLOCK_MARGIN_MS = 60000, /* by which a leader's clock may be behind the router's */
};

#define JOURNAL_NUMBER_MAX UINT64_C(9999999999)

Tercet__Pb__StreamRecord *stream__unpack_record(struct stream_task *t, struct tc_slice data) {
    Tercet__Pb__StreamRecord *r = stream__unpack(t, &tercet__pb__stream_record__descriptor, data);
    return r && r->capture && r->n_keys >= 1 && r->n_keys <= 2 ? r : NULL;
}

bool stream__copy_shard(struct stream_task *t, const struct stream *stream, uint64_t number,
                        struct stream_shard *ret_shard) {
    const struct stream_shard *shard = stream_state_find(&stream->state, number);
    if (shard == NULL)
        return false;
    *ret_shard = *shard;
    ret_shard->start = tc_arena_dup(&t->arena, shard->start);
    ret_shard->end = tc_arena_dup(&t->arena, shard->end);
    return true;
}

bool stream__is_expired(const struct stream *stream, const struct stream_shard *shard) {
    return stream->record && shard->closed_by != 0 &&
           shard->closed_by <= stream->record->expired_through;
}

char *stream__report_loss(struct stream_task *t, const struct stream *stream,
                          const struct stream_shard *shard, uint64_t gap_end) {
    char sequence[STREAM_SEQUENCE_BYTES] = "";
    t->env->report_gap(t->user, stream->table, shard->id);
    if (!shard->lost)
        stream_sequence_format(
            (struct stream_position){shard->number, gap_end - 1, STREAM_NUMBER_MAX}, sequence);
    return stream__strdup(t, sequence);
}

static tc_err read_named_table(struct stream_task *t, const struct stream *stream, const char *name,
                               struct stream_table *ret_table) {
    struct system_record found;
    *ret_table = (struct stream_table){0};
    TC_TRY(stream__get_record(t, SYSTEM_KIND_TABLE, name, &found));
    if (found.version == 0)
        return TC_OK;
    Tercet__Pb__TableDescriptor *d =
        stream__unpack(t, &tercet__pb__table_descriptor__descriptor, found.data);
    if (d == NULL)
        return STREAM_FAIL(t, TC_ECORRUPT, "the table's record is invalid");
    d->version = found.version;
    Tercet__Pb__Capture *capture = schema_find_capture(d, stream->capture_id);
    if (capture || (stream->record && stream->record->table_id == d->table_id))
        *ret_table = (struct stream_table){d, capture, capture && schema_wants_capture(d, capture)};
    return TC_OK;
}

tc_err stream__read_table(struct stream_task *t, const struct stream *stream,
                          struct stream_table *ret_table) {
    TC_TRY(read_named_table(t, stream, stream->table, ret_table));
    if (ret_table->descriptor || stream->record == NULL)
        return TC_OK;
    const struct system_tombstone_name name = system_tombstone_name(stream->record->table_id);
    TC_TRY(read_named_table(t, stream, name.text, ret_table));
    ret_table->capture = NULL; /* the stream record may have a newer policy and newer tags */
    return TC_OK;
}

/* ---- refreshing */

static tc_err read_journal(struct stream_task *t, const struct stream *stream, uint64_t from,
                           struct catalog_records *ret_records) {
    const struct stream_name first = stream_journal_name(&stream->name, from);
    const struct stream_name last = stream_journal_name(&stream->name, JOURNAL_NUMBER_MAX);
    return stream__read_records(t, SYSTEM_KIND_SHARD, first.text, last.text, ret_records);
}

static tc_err apply_records(struct stream_task *t, struct stream *stream,
                            const struct system_record *records, size_t count) {
    for (size_t i = 0; i < count; i++) {
        const struct stream_name name =
            stream_journal_name(&stream->name, stream->state.last_record + 1);
        if (!tc_slice_eq(records[i].name, tc_slice_str(name.text))) /* it has just been deleted */
            return STREAM_FAIL(t, TC_ESTALE, "journal record %s is missing", name.text);
        const Tercet__Pb__JournalRecord *record =
            stream__unpack(t, &tercet__pb__journal_record__descriptor, records[i].data);
        if (record == NULL || stream_state_apply(&stream->state, record) != TC_OK)
            return STREAM_FAIL(t, TC_ECORRUPT, "journal record %s is invalid", name.text);
        stream->last_hash = tc_hash64(records[i].data, 0);
    }
    return TC_OK;
}

static tc_err follow_journal(struct stream_task *t, struct stream *stream,
                             uint64_t deleted_through) {
    struct stream_state *state = &stream->state;
    struct catalog_records found;
    if (state->deleted_through == deleted_through && state->last_record > deleted_through) {
        TC_TRY(read_journal(t, stream, state->last_record, &found));
        if (found.count > 0 && tc_hash64(found.at[0].data, 0) == stream->last_hash)
            return apply_records(t, stream, found.at + 1, found.count - 1);
    }
    TC_TRY(read_journal(t, stream, deleted_through + 1, &found));
    stream_state_deinit(state);
    stream_state_init(state, deleted_through);
    return apply_records(t, stream, found.at, found.count);
}

static tc_err read_stream(struct stream_task *t, struct stream *stream) {
    struct system_record found;
    TC_TRY(stream__get_record(t, SYSTEM_KIND_STREAM, stream->name.text, &found));
    const Tercet__Pb__StreamRecord *record = stream__unpack_record(t, found.data);
    if (found.version != 0 && record == NULL)
        return STREAM_FAIL(t, TC_ECORRUPT, "stream record %s is invalid", stream->name.text);
    const bool exists = record && strcmp(record->table, stream->table) == 0;
    if (exists)
        TC_TRY(follow_journal(t, stream, record->deleted_through));
    else
        stream_state_deinit(&stream->state);
    tercet__pb__stream_record__free_unpacked(stream->record, NULL);
    stream->record = exists ? (Tercet__Pb__StreamRecord *)proto_dup(&record->base) : NULL;
    stream->version = found.version;
    stream->maintained = stream->maintained || exists;
    return exists ? TC_OK : STREAM_FAIL(t, TC_ENOTFOUND, "the stream does not exist");
}

tc_err stream__refresh(struct stream_task *t, struct stream *stream) {
    const uint64_t needed = stream->refreshes_begun + 1;
    while (stream->refreshes_ended < min_u64(needed, stream->refreshes_begun))
        t->env->pause(t->user, STREAM_WAIT_MS);
    if (stream->refreshes_ended < needed) {
        stream->refreshes_begun++;
        stream->refresh_err = read_stream(t, stream);
        stream->refreshes_ended++;
    } else if (stream->refresh_err != TC_OK) {
        stream__set_problem(t, stream->refresh_err, "cannot read the stream's journal");
    }
    return stream->refresh_err;
}

/* ---- writing */

tc_err stream__refresh_or_create(struct stream_task *t, struct stream *stream) {
    struct stream_table table;
    tc_err err = stream__refresh(t, stream);
    if (err != TC_ENOTFOUND)
        return err;
    TC_TRY(stream__read_table(t, stream, &table));
    if (table.capture && schema_capture_is_changing(table.capture)) {
        Tercet__Pb__StreamRecord record = TERCET__PB__STREAM_RECORD__INIT;
        record.table = stream->table;
        record.table_id = table.descriptor->table_id;
        record.keys = table.descriptor->keys;
        record.n_keys = table.descriptor->n_keys;
        record.capture = table.capture;
        record.keep_from_ms = max_u64(stream->capture_id, CLOCK_MARGIN_MS + 1) - CLOCK_MARGIN_MS;
        err = stream__write_record(t, SYSTEM_KIND_STREAM, stream->name.text, 0, &record.base);
        if (err != TC_OK && err != TC_ESTALE)
            return err;
    }
    return stream__refresh(t, stream); /* another daemon may have created it meanwhile */
}

tc_err stream__read_level(struct stream_task *t, uint64_t *ret_level) {
    struct system_record found;
    TC_TRY(stream__get_record(t, SYSTEM_KIND_LEVEL, "formats", &found));
    *ret_level = found.version;
    return TC_OK;
}

tc_err stream__publish(struct stream_task *t, struct stream *stream,
                       Tercet__Pb__JournalRecord *record) {
    const struct stream_state *state = &stream->state;
    uint64_t now_ms, level;
    TC_TRY(stream__read_level(t, &level));
    if (level >= FORMAT_LEVEL_STREAM_JOURNAL &&
        t->env->system_generation(t->user, &record->system_generation) != TC_OK)
        return STREAM_FAIL(t, TC_EUNAVAILABLE, "the system group has no leader");
    TC_TRY(t->env->cluster_ms(t->user, &now_ms));
    for (int attempt = 0; attempt < PUBLISH_ATTEMPTS; attempt++) {
        TC_TRY(stream__refresh(t, stream));
        record->time_ms = max_u64(now_ms, state->last_ms + 1);
        for (size_t i = 0; i < record->n_opened; i++)
            record->opened[i]->number =
                stream_state_next_number(state, record->system_generation) + i;
        const bool obsolete = record->closed ? stream_state_find(state, record->closed) == NULL
                                             : stream->record->capture->state != STREAM_ENABLING;
        if (obsolete || !stream_state_accepts(state, record))
            return TC_OK; /* this is also the result after a successful write */
        const struct stream_name name = stream_journal_name(&stream->name, state->last_record + 1);
        tc_err err = stream__write_record(t, SYSTEM_KIND_SHARD, name.text, 0, &record->base);
        if (err != TC_OK && err != TC_ESTALE)
            return err;
    }
    return STREAM_FAIL(t, TC_EPENDING, "other writers keep extending the journal");
}
