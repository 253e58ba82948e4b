/* The first entries of a group's new timeline after a point-in-time restore.
 *
 * Everything archived after the restore point is discarded. To achieve that, the group's log
 * continues from the restore point with an entry whose ballot has a new generation number
 * (docs/internals/protocols/recover.md). This entry is archived as if a leader had uploaded it. The
 * manifest then ends with the new entries, and the archive matches the restored data. The system
 * group also gets writes that remove all traces of the discarded period from its records.
 *
 * The entries are encoded as one segment object (engine/archive/segment.h). */
#ifndef TC_RESTORE_RECOVERY_RESTORE_TIMELINE_H
#define TC_RESTORE_RECOVERY_RESTORE_TIMELINE_H

#include "base/arena.h"
#include "core/entry/entry.h"
#include "proto/common.pb-c.h"
#include "proto/recovery.pb-c.h"

enum {
    /* The author of the entries. No replica has this ID, because the restored replica gets a higher
     * one. */
    RESTORE_TIMELINE_REPLICA_ID = 1,
};

struct reference;
struct system_record;

struct restore_timeline {
    const Tercet__Pb__Partition *partition;
    const char *table;
    uint64_t at_ms;           /* the timestamp of the writes */
    uint64_t used_generation; /* by the part of the log that is discarded; 0: not known */
    const struct entry_mutation *mutations; /* borrowed */
    size_t mutation_count;
};

/* Create the entries, apply them to the reference replica `from`, and append their segment to
 * ret_object.
 *   Errors   TC_ELIMIT  the group's generation numbers are exhausted; those of reference_apply */
TC_MUST_USE tc_err restore_timeline_create(const struct restore_timeline *l, struct reference *from,
                                           struct tc_buf *ret_object);
/* Apply a segment that an earlier run created.
 *   Errors   TC_ECORRUPT  `object` is not a segment, or does not follow the last entry of `from` */
TC_MUST_USE tc_err restore_timeline_apply(struct tc_slice object, struct reference *from);

/* How the system records change. */
struct restore_reset {
    /* Tables (uint64_t) that autoadmin must create again, empty and with new IDs. These tables have
     * no indexes. */
    struct tc_slice table_ids;
    uint64_t version; /* changed records get at least this version, to replace cached ones */
    uint64_t used_capture_id; /* the highest that the discarded period may have used */
    uint64_t random;          /* for the new incarnations of global tables */
    uint64_t now_s;           /* Unix time */
    /* Replaces the restored head, unless it is NULL (restore_identities.h). */
    const struct system_record *identity_head;
    /* Report whether a backup that is CREATING has all its writes. If so, it becomes AVAILABLE,
     * because tercet-backup would take the new timeline for a lost quorum. May be NULL. */
    tc_err (*check_backup)(void *user, const Tercet__Pb__BackupRecord *b, bool *ret_is_complete);
    void *user;
};

/* Changes to the system records: pending split, merge and move requests are deleted, and so are
 * the leases and checkpoints of replicators. Global tables are marked for a fill (refill.h),
 * captures are replaced (restore_captures.h), unfinished bulk operations fail, and the id counter
 * skips far beyond both first_free and its own value (lost_ids.h). The caller calls
 * restore_records_free. */
struct restore_records {
    struct entry_mutation *mutations;
    size_t count;
    struct tc_arena arena; /* owns the keys and items */
};
TC_MUST_USE tc_err restore_records_make(struct reference *system, uint64_t first_free,
                                        struct restore_reset reset, struct restore_records *ret);
void restore_records_free(struct restore_records *r);

#endif
