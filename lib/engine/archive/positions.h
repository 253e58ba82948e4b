/* archive positions: how far the archived log of each group must reach for one restore point.
 *
 * An encoded position is three varints: group id, generation and log index. A restore point's
 * object has one for each group, ordered by group id:
 *
 *   offset  0  u64  magic "TERCPOS1"
 *           8  u32  version 1
 *          12  u32  flags: 1 is_idle, 2 is_partial
 *          16  u32  codec (0 none, 1 zstd) | u32 zero | u64 bytes as encoded | u64 bytes as stored
 *          40       the positions
 *              footer as in a segment, magic "SOPC"
 *
 * The functions do no I/O. A zeroed struct archive_positions is empty.
 */
#ifndef TC_ENGINE_ARCHIVE_POSITIONS_H
#define TC_ENGINE_ARCHIVE_POSITIONS_H

#include "base/buf.h"
#include "base/err.h"

struct archive_manifest;

enum {
    ARCHIVE_IDLE_MS = 120000, /* an idle cluster adds to its archive once in this period */
    ARCHIVE_HELD_MS = 1, /* a node reports this time to keep the restore point from advancing */
};

/* A recovery or restore may shorten a log, so positions are ordered by generation first. */
struct archive_position {
    uint64_t group_id;
    uint64_t generation; /* of the entry's ballot */
    uint64_t index;      /* 0: the group is so new that nothing needs to be archived */
};

/* In place of a generation: the nodes removed the group so recently that the catalog may still list
 * it at the restore point. The index is the time at which it was first missed, in milliseconds. */
#define ARCHIVE_GROUP_REMOVED UINT64_MAX

struct archive_positions {
    struct archive_position *at; /* ordered by group id */
    size_t count;
    bool is_idle;    /* the cluster may write nothing more for ARCHIVE_IDLE_MS */
    bool is_partial; /* a partial restore has continued the logs, so they prove nothing */
};

static inline void archive_position_encode(const struct archive_position *p, struct tc_buf *out) {
    tc_buf_append_varint(out, p->group_id);
    tc_buf_append_varint(out, p->generation);
    tc_buf_append_varint(out, p->index);
}

/* Return true if the log that `m` lists reaches the position, or has left it for a later
 * generation.
 */
bool archive_position_is_reached(const struct archive_position *p,
                                 const struct archive_manifest *m);

/* Decode positions that come in any order, and keep the highest of each group.
 *   Errors   TC_ECORRUPT; `ret` is unchanged */
TC_MUST_USE tc_err archive_positions_merge(struct tc_slice encoded, struct archive_positions *ret);
/* Add an ARCHIVE_GROUP_REMOVED for each group that only `previous` has, unless it was first missed
 * before the restore point. With a now_ms of 0, only existing marks are kept. */
void archive_positions_mark_removed(struct archive_positions *all,
                                    const struct archive_positions *previous, uint64_t point_ms,
                                    uint64_t now_ms);
bool archive_positions_is_removed(const struct archive_positions *all, uint64_t group_id);
/* Return the group's position, or NULL. A removed group has none. */
const struct archive_position *archive_positions_find(const struct archive_positions *all,
                                                      uint64_t group_id);
void archive_positions_deinit(struct archive_positions *all);

/* Append the object of a restore point. */
void archive_positions_encode(const struct archive_positions *all, bool compress,
                              struct tc_buf *out);
/* Errors   TC_ECORRUPT; `ret` is unchanged */
TC_MUST_USE tc_err archive_positions_decode(struct tc_slice object, struct archive_positions *ret);

#endif
