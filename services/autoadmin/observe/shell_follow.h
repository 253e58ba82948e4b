/* Keeps the model's copy of the system records current, by reading the changes from the leader of
 * the system group (engine/system/journal.h). Blocking and single-threaded.
 *
 * All records are read at the start, when the leader no longer has the changes, and in every round
 * while the leader is of an older release. They are also read at long intervals, to verify the
 * copy.
 */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_FOLLOW_H
#define TC_SERVICES_AUTOADMIN_SHELL_FOLLOW_H

#include "../metrics.h"
#include "../model/model.h"
#include "cluster/catalog/catalog.h"
#include "core/plan/leader_zone.h"
#include "daemon/log.h"
#include "engine/system/journal.h"

enum {
    SHELL_AUDIT_MS = 60000,     /* minimum time between verifications */
    SHELL_AUDIT_RECORD_MS = 10, /* that time is also at least this much per group and table */
};

/* The model, and what is needed to update it. */
struct shell_observer {
    struct model model;
    struct tc_slice leader_zone; /* empty: no zone is preferred */
    struct catalog *system;
    const struct autoadmin_metrics *metrics;
    struct daemon_log *log;
    struct system_position position; /* of the records in the model; index 0: unknown */
    uint64_t received_count;         /* changes received so far, not counting the lease */
    uint64_t loaded_ns;              /* when all records were last read */
};

/* Bring the records up to date. Unless `all` is set, a leader of an older release is asked only for
 * the records that tell whether there is work. Returns false if the system group did not respond or
 * a record is damaged; nothing may then be planned. */
bool shell_follow(struct shell_observer *o, bool all, uint64_t now_ns);

#endif
