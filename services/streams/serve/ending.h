/* The end of one shard, between its discovery (shard_ends.c) and its children (shard_children.c).
 */
#ifndef TC_STREAMS_SERVE_ENDING_H
#define TC_STREAMS_SERVE_ENDING_H

#include "streams/serve/shards.h"

enum ending_kind {
    ENDING_ENTRY,      /* `entry` writes the capture row or ends the group */
    ENDING_GENERATION, /* `entry` begins a generation, possibly before the shard's start */
    ENDING_GAP,        /* the end is in a gap, and the child begins with `entry` */
    ENDING_DISABLED,   /* no entry drops the capture, but the group no longer has it at `entry` */
};

struct ending {
    struct stream_task *task;
    const struct stream *stream;
    const struct stream_shard *shard;
    struct stream_table table;
    struct stream_head head; /* requested after `table` was read */

    enum ending_kind kind;
    struct archive_entry entry; /* it has only an index if it is beyond the head */
    uint64_t generation, chain_before;
    bool after_gap;

    Tercet__Pb__JournalRecord record;
    Tercet__Pb__ShardStart children[2], *list[2];
};

/* Return true if the write is one of the capture row. The value of a deletion is empty. */
bool stream__writes_capture_row(const struct entry_write *w, struct tc_slice *ret_value);
/* Find the first WRITE between this index and the head. Errors: as stream__log_search */
TC_MUST_USE tc_err stream__find_write(const struct ending *e, uint64_t after_index,
                                      struct stream_found *ret_found);
/* Add the children to e->record. Errors include TC_EPENDING: it may not be published yet. */
TC_MUST_USE tc_err stream__derive_children(struct ending *e);

#endif
