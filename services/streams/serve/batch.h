/* Converts the changes in log entries to the records of one GetRecords response. No I/O. */
#ifndef TC_STREAMS_SERVE_BATCH_H
#define TC_STREAMS_SERVE_BATCH_H

#include "core/entry/entry.h"
#include "core/stream/position.h"
#include "schema/schema.h"
#include "streams/serve/service_private.h"

struct stream_batch {
    struct stream_task *task;
    const Tercet__Pb__StreamRecord *stream;
    struct index_schema schema;
    bool has_schema; /* false if the record has an invalid key schema */
    uint64_t seed;   /* for event ids; differs between streams */
    Tercet__Pb__GetRecordsReply *reply;
    size_t limit;
    uint64_t bytes;
    bool full;
};

/* The stream must have a record, which is copied. */
void stream__batch_init(struct stream_batch *b, struct stream_task *t, const struct stream *stream,
                        uint32_t limit, Tercet__Pb__GetRecordsReply *reply);
/* Return true if the write was logged without old images that the shard's records need. That
 * happens if a recovery has brought back an earlier capture row. A write that fills half an entry
 * is exempt, because it may have had no room for the image (docs/reference/limits.md). */
bool stream__batch_lacks_images(const struct stream_batch *b, const struct stream_shard *shard,
                                const struct entry_write *w, size_t entry_bytes);
/* Add the shard's records in the write, from *position on, and advance the position. If a record
 * does not fit, set b->full. The first record always fits. Errors: TC_ECORRUPT */
TC_MUST_USE tc_err stream__batch_add(struct stream_batch *b, const struct stream_shard *shard,
                                     const struct entry_write *w, struct stream_position *position);

#endif
