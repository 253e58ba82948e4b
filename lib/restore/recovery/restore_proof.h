/* Decide whether the archive has every write up to a time, before any table is restored.
 * Calls block. They report what is missing, and return false only if the archive is unreadable. */
#ifndef TC_RESTORE_RECOVERY_RESTORE_PROOF_H
#define TC_RESTORE_RECOVERY_RESTORE_PROOF_H

#include "restore/recovery/offline_node.h"
#include "restore/recovery/restore_groups.h"

/* From the best to the worst. The numbers are stored in the progress file. */
enum restore_verdict {
    RESTORE_UNCHECKED,
    RESTORE_COMPLETE,
    RESTORE_UNPROVABLE,    /* nothing is known to be missing, and no proof is to be expected */
    RESTORE_PROOF_MISSING, /* the archive should have a proof */
    RESTORE_INCOMPLETE,    /* a log ends before its position */
};

/* The caller zeroes the struct and sets the fields up to `group_id_count`. */
struct restore_proof {
    const struct offline_node *node;
    /* If groups->at_ms is UINT64_MAX, the logs are compared with the latest restore point. */
    struct restore_groups *groups;
    const uint64_t *group_ids; /* if any are given, only these are checked */
    size_t group_id_count;

    enum restore_verdict verdict;
    uint64_t ends_ms; /* RESTORE_INCOMPLETE: the last write of the log that ends earliest */
    tc_err point_err; /* private */
};

/* Read the latest restore point into p->groups. Call this before reading any log. */
bool restore_proof_load(struct restore_proof *p);
/* Set the verdict. The system tables must have been read. A group without a readable manifest is
 * left to its rebuild, which fails. */
bool restore_proof_check(struct restore_proof *p);

#endif
