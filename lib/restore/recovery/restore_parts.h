/* The objects through which the parts of a parallel restore coordinate
 * (docs/internals/protocols/recover.md#loading-several-nodes). Numbers are little-endian.
 *
 *   restoring/session       u64 id | u64 restore point in ms | u64 number of parts
 *   restoring/<id>/<part>   a report; for each group that the part has loaded:
 *                           u64 group id, items, bytes, newest write in ms | lenbytes timeline
 *   restoring/<id>/<part>.node   the name of the node that loads the part
 *   restoring/<id>/1        a fixed sentence, stored when part 1 has rewound the archive
 *
 * Functions that take a store block, and fail with its errors. The others are pure. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_PARTS_H
#define TC_RESTORE_RECOVERY_RESTORE_PARTS_H

#include "objstore/objstore.h"
#include "restore/recovery/restore_state.h"

#define RESTORE_PARTS_PREFIX "restoring/"

enum {
    RESTORE_PARTS_MAX = 4096,
};

struct restore_session {
    uint64_t id; /* random; 0: there is no session */
    uint64_t at_ms;
    uint64_t part_count;
};

/* Replace any earlier session, and delete its reports. */
TC_MUST_USE tc_err restore_session_put(struct objstore *o, const struct restore_session *s);
/* A missing or damaged session has the id 0. */
TC_MUST_USE tc_err restore_session_get(struct objstore *o, struct restore_session *ret_session);
struct restore_session restore_session_decode(struct tc_slice object);

struct restore_report_entry {
    uint64_t group_id;
    struct restore_done done;
    struct tc_slice timeline; /* empty if the group needs none */
};

void restore_report_append(const struct restore_report_entry *e, struct tc_buf *out);
/* Take the first entry from *rest. Errors: TC_EEND, TC_ECORRUPT */
TC_MUST_USE tc_err restore_report_next(struct tc_slice *rest,
                                       struct restore_report_entry *ret_entry);
TC_MUST_USE tc_err restore_report_put(struct objstore *o, uint64_t session_id, uint64_t part,
                                      struct tc_slice report);
/* Append the report to `out`. */
TC_MUST_USE tc_err restore_report_get(struct objstore *o, uint64_t session_id, uint64_t part,
                                      struct tc_buf *out);

#endif
