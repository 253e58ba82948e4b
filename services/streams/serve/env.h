/* The I/O and clocks that the stream service uses (streams/serve/service.h).
 *
 * Every function except wall_ms, mono_ms and wake may block, and may let other tasks run meanwhile.
 */
#ifndef TC_STREAMS_SERVE_ENV_H
#define TC_STREAMS_SERVE_ENV_H

#include "base/arena.h"
#include "engine/archive/manifest.h"
#include "engine/system/tables.h"
#include "proto/stream.pb-c.h"

struct stream_env {
    /* Call ReadLog, and append the response even after an error. */
    tc_err (*read_log)(void *user, const Tercet__Pb__Member *member,
                       const Tercet__Pb__ReadLogRequest *request, struct tc_buf *ret_reply);
    /* As archive_log_load. Set *ret_doubtful if an unreadable bundle may hold later entries. */
    tc_err (*load_manifest)(void *user, uint64_t group_id, struct archive_manifest *ret_manifest,
                            bool *ret_doubtful);
    /* Read and verify a segment, and append its encoded entries. */
    tc_err (*read_segment)(void *user, uint64_t group_id, const struct archive_segment_ref *ref,
                           struct tc_buf *ret_entries);

    tc_err (*cluster_ms)(void *user, uint64_t *ret_ms);
    uint64_t (*wall_ms)(void *user); /* of this machine */
    uint64_t (*mono_ms)(void *user);
    void (*pause)(void *user, uint64_t ms);
    /* stream_maintain has work earlier than it announced. */
    void (*wake)(void *user);
    /* A shard was closed although its end is not in the log, so its last records may be lost. */
    void (*report_cut)(void *user, const char *stream, const char *shard_id);
    /* A consumer has missed records of the shard, because they are permanently lost. */
    void (*report_gap)(void *user, const char *table, const char *shard_id);
    /* The table's record cannot be decoded, so changes to its streams go unnoticed. */
    void (*report_damage)(void *user, const char *table);
    /* Return the generation of the system group's leader. */
    tc_err (*system_generation)(void *user, uint64_t *ret_generation);
};

#endif
