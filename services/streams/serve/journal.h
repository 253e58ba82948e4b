/* Reads and extends a stream's records in the system tables.
 *
 * From FORMAT_LEVEL_STREAM_JOURNAL on, the journal may name unarchived positions, has exact
 * ending positions, and skips shard numbers. Older daemons would misread all three. */
#ifndef TC_STREAMS_SERVE_JOURNAL_H
#define TC_STREAMS_SERVE_JOURNAL_H

#include "streams/serve/service_private.h"

/* Bring stream->record and stream->state up to date, by a read that begins after this call.
 * Concurrent calls share a read. Errors include TC_ENOTFOUND: the stream does not exist. */
TC_MUST_USE tc_err stream__refresh(struct stream_task *t, struct stream *stream);
/* Like stream__refresh, but create the record if the table has a capture that lacks one. */
TC_MUST_USE tc_err stream__refresh_or_create(struct stream_task *t, struct stream *stream);

TC_MUST_USE tc_err stream__read_level(struct stream_task *t, uint64_t *ret_level);

/* Set the record's time and shard numbers, append it to the journal, and refresh the stream. The
 * call also succeeds, without writing, if another record has taken this one's purpose. */
TC_MUST_USE tc_err stream__publish(struct stream_task *t, struct stream *stream,
                                   Tercet__Pb__JournalRecord *record);

/* Copy a shard, so that it stays valid when the task yields. Return false if it is unknown. */
bool stream__copy_shard(struct stream_task *t, const struct stream *stream, uint64_t number,
                        struct stream_shard *ret_shard);
bool stream__is_expired(const struct stream *stream, const struct stream_shard *shard);
/* Report that a consumer has reached lost records, which end before the index gap_end. Return the
 * sequence number after which it can resume, or "" if the whole shard is lost. */
char *stream__report_loss(struct stream_task *t, const struct stream *stream,
                          const struct stream_shard *shard, uint64_t gap_end);

/* The stream's table and capture, in the task's arena. */
struct stream_table {
    Tercet__Pb__TableDescriptor *descriptor; /* NULL: the table was deleted */
    Tercet__Pb__Capture *capture;            /* NULL: the table does not list it */
    bool wanted;                             /* see schema_wants_capture */
};
TC_MUST_USE tc_err stream__read_table(struct stream_task *t, const struct stream *stream,
                                      struct stream_table *ret_table);
/* Unpack a stream record into the task's arena. Return NULL if it is invalid. */
Tercet__Pb__StreamRecord *stream__unpack_record(struct stream_task *t, struct tc_slice data);

#endif
