#include "streams/serve/batch.h"

#include "base/assert.h"
#include "base/hash.h"
#include "core/entry/change.h"
#include "core/key/key.h"
#include "proto/checksum.h"
#include "schema/capture.h"

#include <stdio.h>

enum {
    RECORDS_MAX = 1000,
    BYTES_MAX = 1 << 20,
    EVENT_ID_BYTES = 33,
    SECOND_US = 1000000,
};

void stream__batch_init(struct stream_batch *b, struct stream_task *t, const struct stream *stream,
                        uint32_t limit, Tercet__Pb__GetRecordsReply *reply) {
    *b = (struct stream_batch){.task = t,
                               .stream = stream__copy(t, &stream->record->base),
                               .seed = tc_hash64(tc_slice_str(stream->name.text), 0),
                               .reply = reply,
                               .limit = limit > 0 && limit < RECORDS_MAX ? limit : RECORDS_MAX};
    reply->records = stream__alloc(t, b->limit, sizeof *reply->records);
    reply->view = b->stream->capture->view;
    reply->kind = b->stream->capture->kind;
    Tercet__Pb__TableDescriptor table = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    table.keys = b->stream->keys;
    table.n_keys = b->stream->n_keys;
    b->has_schema = schema_of_table(&table, &b->schema) == TC_OK;
}

static tc_err add_item(struct stream_batch *b, struct tc_slice item, ProtobufCBinaryData *ret) {
    if (item.len == 0 || item_check(item) != TC_OK)
        return TC_ECORRUPT;
    b->bytes += item_size_bytes(item);
    *ret = proto_bytes(tc_arena_dup(&b->task->arena, item));
    return TC_OK;
}

static tc_err add_keys(struct stream_batch *b, struct tc_slice key, ProtobufCBinaryData *ret) {
    struct tc_buf keys = {0};
    const bool valid = b->has_schema && key_check(key, NULL) == TC_OK &&
                       index_position_decode(&b->schema, NULL, key, &keys) == TC_OK;
    tc_err err = valid ? add_item(b, tc_buf_slice(&keys), ret) : TC_ECORRUPT;
    tc_buf_deinit(&keys);
    return err;
}

static tc_err make_record(struct stream_batch *b, const struct entry_change *change,
                          struct stream_position position, Tercet__Pb__ChangeRecord *record) {
    tercet__pb__change_record__init(record);
    record->kind = change->kind;
    record->cause = change->cause;
    record->sequence = stream__alloc(b->task, STREAM_SEQUENCE_BYTES, 1);
    stream_sequence_format(position, record->sequence);
    const struct tc_hash128 id = tc_hash128(tc_slice_str(record->sequence), b->seed);
    record->event_id = stream__alloc(b->task, EVENT_ID_BYTES, 1);
    (void)snprintf(record->event_id, EVENT_ID_BYTES, "%016" PRIx64 "%016" PRIx64, id.hi, id.lo);
    if (schema_view_has_new(b->reply->view) && change->kind != ENTRY_REMOVE)
        TC_TRY(add_item(b, change->mutation.item, &record->new_image));
    /* Besides an insert, a FINISH may lack the old image (docs/internals/formats/entry.md). */
    if (schema_view_has_old(b->reply->view) && change->old_image.len > 0)
        TC_TRY(add_item(b, change->old_image, &record->old_image));
    return add_keys(b, change->mutation.key, &record->keys);
}

static uint64_t time_us_of(const struct stream_batch *b, const struct stream_shard *shard,
                           const struct entry_write *w) {
    const uint64_t time_us = w->hlc_ns / 1000;
    if (b->reply->kind != TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM)
        return time_us;
    return max_u64(time_us / SECOND_US, shard->earliest_s) * SECOND_US;
}

bool stream__batch_lacks_images(const struct stream_batch *b, const struct stream_shard *shard,
                                const struct entry_write *w, size_t entry_bytes) {
    if (!schema_view_has_old(b->reply->view) || entry_bytes > PAXOS_BODY_BYTES_MAX / 2)
        return false;
    struct entry_change_iter it = entry_change_iter(w);
    struct entry_change change;
    while (entry_change_next(&it, &change))
        if (change.kind != ENTRY_INSERT && change.old_image.len == 0 &&
            key_in_range(change.mutation.key, shard->start, shard->end))
            return true;
    return false;
}

tc_err stream__batch_add(struct stream_batch *b, const struct stream_shard *shard,
                         const struct entry_write *w, struct stream_position *position) {
    Tercet__Pb__GetRecordsReply *reply = b->reply;
    struct entry_change_iter it = entry_change_iter(w);
    struct entry_change change;
    while (entry_change_next(&it, &change)) {
        const bool in_range = key_in_range(change.mutation.key, shard->start, shard->end) ||
                              TC_MUTANT("stream-shard-ignores-range");
        if (change.number < position->number || !in_range)
            continue;
        position->number = change.number;
        Tercet__Pb__ChangeRecord *record = stream__alloc(b->task, 1, sizeof *record);
        TC_TRY(make_record(b, &change, *position, record));
        record->time_us = time_us_of(b, shard, w);
        b->full = reply->n_records == b->limit || (reply->n_records > 0 && b->bytes > BYTES_MAX);
        if (b->full)
            break;
        proto_checksum_set(&record->base);
        TC_ASSERT(reply->n_records < b->limit);
        reply->records[reply->n_records++] = record;
        position->number++;
    }
    return TC_OK;
}
