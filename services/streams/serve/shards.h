/* Finds where shards begin and end in the logs, and publishes that in the journal.
 *
 * TC_EPENDING means that a leader or the archiver has not done its part yet. */
#ifndef TC_STREAMS_SERVE_SHARDS_H
#define TC_STREAMS_SERVE_SHARDS_H

#include "core/entry/entry.h"
#include "streams/serve/journal.h"
#include "streams/serve/log.h"

/* Return STREAM_AFTER if the entry ends the shard or lies beyond its end, and STREAM_BEFORE for one
 * of the shard's writes, which is then decoded into *ret_write. A WRITE that cannot be decoded is
 * STREAM_AFTER, so that no reader passes it. */
enum stream_side stream__side_of(const struct stream_shard *shard, const struct archive_entry *e,
                                 struct entry_write *ret_write);
/* Return true if the head proves that the shard has not ended up to there. */
bool stream__head_is_inside(const struct stream_shard *shard, const struct stream_head *head);

/* Set the ending position in the record that closes the shard. It stays unknown below format level
 * 4, and if the last record is far from the end or the log cannot be read there. */
TC_MUST_USE tc_err stream__find_last_record(struct stream_task *t, const struct stream_shard *shard,
                                            Tercet__Pb__JournalRecord *record);
/* If the open shard has ended in the log, publish its end and its children. */
TC_MUST_USE tc_err stream__publish_end(struct stream_task *t, struct stream *stream,
                                       const struct stream_shard *shard);
/* A recovery has dropped the end of a final shard, so no shard covers the new generation.
 *   Errors   TC_ESTALE    that generation has changes which the stream lacks
 *            TC_EPENDING  it may yet get some */
TC_MUST_USE tc_err stream__check_dropped_end(struct stream_task *t, const struct stream *stream,
                                             const struct stream_shard *shard);
/* Close the shard before this entry, without children. */
TC_MUST_USE tc_err stream__publish_cut(struct stream_task *t, struct stream *stream,
                                       const struct stream_shard *shard, uint64_t index);
/* Publish root shards for all keys that have none. */
TC_MUST_USE tc_err stream__publish_roots(struct stream_task *t, struct stream *stream,
                                         const Tercet__Pb__TableDescriptor *table);

#endif
