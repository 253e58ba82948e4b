/* Reads and searches the committed log of a shard's group, from the cache, a replica or the
 * archive. Entries point into the cache, and are valid until the task yields or reads again.
 *
 * A *gap* is a range of the log that the replicas and the archive both state to be gone. */
#ifndef TC_STREAMS_SERVE_LOG_H
#define TC_STREAMS_SERVE_LOG_H

#include "streams/serve/source.h"

struct stream_entries {
    struct tc_slice rest; /* at least one entry; see archive_entry_next */
    uint64_t chain_before;
    bool from_archive;   /* also set after an error, if only the archive can have the entry */
    uint64_t resumes_at; /* after TC_ESTALE: the first index after the gap */
};

/* Read entries from `first` on.
 *   Errors   TC_EEND    the log has no such entry yet; *ret_head is its head
 *            TC_ESTALE  the entry is in a gap */
TC_MUST_USE tc_err stream__log_read(struct stream_task *t, const struct stream_shard *shard,
                                    uint64_t first, struct stream_entries *ret_entries,
                                    struct stream_head *ret_head);

enum stream_head_source {
    STREAM_HEAD_ANY,    /* a current replica, or else the archive */
    STREAM_HEAD_PLACED, /* the same, but cached members, which may be abandoned, are not used */
    STREAM_HEAD_LEADER,
    STREAM_HEAD_ARCHIVE, /* errors include TC_ENOTFOUND: nothing is archived yet */
};
/* Request the end of the log. The result is never a cached one. */
TC_MUST_USE tc_err stream__log_head(struct stream_task *t, const struct stream_shard *shard,
                                    enum stream_head_source source, struct stream_head *ret_head);
/* Return the group's cache entry, which is valid until the task yields. */
struct stream_group *stream__log_group(struct stream_task *t, const struct stream_shard *shard);

enum stream_side {
    STREAM_BEFORE, /* neither this entry nor an earlier one is STREAM_AFTER */
    STREAM_UNKNOWN,
    STREAM_AFTER,
};
typedef enum stream_side stream_side_fn(const void *user, const struct archive_entry *e);

struct stream_found {
    struct archive_entry entry;
    uint64_t chain_before;
    uint64_t gap;     /* an index in a gap that may hide an earlier result; 0: none */
    uint64_t gap_end; /* the first index after that gap */
};

/* Find the first STREAM_AFTER entry between the shard's start and `last`. The search begins near
 * `last`, and reads a logarithmic number of pages if few entries are STREAM_UNKNOWN.
 *   Errors   TC_EEND  there is no such entry; only ret_found->gap is set */
TC_MUST_USE tc_err stream__log_search(struct stream_task *t, const struct stream_shard *shard,
                                      uint64_t last, stream_side_fn *side, const void *user,
                                      struct stream_found *ret_found);

#endif
