/* Find the groups that have lost their quorum, and the replica from which each can be recovered
 * (docs/internals/protocols/recover.md). Making a plan changes nothing.
 *
 * The plan relies on the storage nodes' reports, because the group that holds the system tables may
 * itself be lost. A member counts as lost if the operator declares it lost and no responding node
 * has its disk. It also does if its node responds without the replica of a group in use. */
#ifndef TC_RESTORE_RECOVERY_RECOVER_PLAN_H
#define TC_RESTORE_RECOVERY_RECOVER_PLAN_H

#include "cluster/admin/groups.h"
#include "core/quorum/quorum.h"
#include "restore/recovery/reporter.h"

enum {
    RECOVER_WHY_BYTES = 256,
};

struct recover_options {
    const char *const *lost; /* node names, or ids of disks in hex */
    size_t lost_count;
    bool without_archive;
    const struct recovery_reporter *reporter;
    bool checked; /* an earlier plan has verified the names in `lost` */
};

struct recover_group {
    const struct group *group;
    size_t node;                      /* the best replica's index in cluster.storage, or SIZE_MAX */
    Tercet__Pb__RecoverReply *reply;  /* that replica's state; NULL if no replica is left */
    uint32_t lost[QUORUM_VOTERS_MAX]; /* replica_ids */
    size_t lost_count;
    /* The nodes of those lost members that respond. The names belong to cluster.reports. */
    const char *absent[QUORUM_VOTERS_MAX];
    size_t absent_count;
    bool needs_restore;              /* only the archive can bring the group back */
    char why_not[RECOVER_WHY_BYTES]; /* why the group cannot be recovered; "" if it can */
};

struct recover_plan {
    struct recover_group *at; /* ascending by group_id, so the system group is first */
    size_t count;
    uint64_t id; /* a hash of the facts on which the plan is based */
};

/* Group ids as uint64_t, by the status of their table or index. */
struct recover_listing {
    struct tc_buf active;
    struct tc_buf changing; /* being created, or deleted but not yet archived */
    struct tc_buf damaged;  /* the names of undecodable table records, separated by commas */
    bool is_unknown;        /* the catalog, or a table record in it, could not be read */
};

/* Make a recovery plan. If a name in o->lost is unknown, or refers to a node or disk that is not
 * lost, report the error and return false. Call recover_plan_free in either case. */
bool recover_plan_make(struct cluster *c, const struct groups *g, const struct recover_options *o,
                       struct recover_plan *ret_plan);
void recover_plan_free(struct recover_plan *p);
/* Append the groups that the catalog lists. Appends nothing if the catalog cannot be read. */
void recover_list_groups(struct cluster *c, const struct groups *g, struct recover_listing *out);
void recover_listing_deinit(struct recover_listing *l);
/* List the groups that are in the catalog but have no replica on any reporting storage node, and
 * count them. If the system group is missing, it is the only group listed, because it
 * holds the catalog. Returns false if it cannot be read in full. The caller always frees
 * *ret_group_ids. The names of undecodable table records are appended to `damaged`, if given. */
TC_MUST_USE bool recover_find_missing(struct cluster *c, const struct groups *g,
                                      uint64_t **ret_group_ids, size_t *ret_count,
                                      struct tc_buf *damaged);
bool recover_plan_possible(const struct recover_plan *p);
/* Return the time up to which all groups of the plan are complete, or 0 if that is unknown. */
uint64_t recover_oldest_ms(const struct recover_plan *p);
/* Return true if the nodes of the plan archive their logs. */
bool recover_has_archive(const struct recover_plan *p);
/* Return true if a majority of p's members respond and are not fenced. */
bool recover_has_quorum(const struct cluster *c, uint64_t group_id, const Tercet__Pb__Partition *p);
/* Return the report of the node that has this store, or NULL. */
const Tercet__Pb__NodeInfoReply *recover_report_of(const struct cluster *c, struct tc_slice store);

/* Keep in `g` only the child groups that have not been recovered yet. A child group is one that a
 * split or merge created from a recovered group. `recovered` holds the IDs of the recovered groups,
 * as uint64_t. */
void recover_keep_children(const struct cluster *c, const struct tc_buf *recovered,
                           struct groups *g);

/* The system group may have lost writes that allocated ids. Raise the id counter above all such
 * ids, so that none is used twice. The call is safe to repeat. Returns the next id, or 0 after
 * reporting an error. */
uint64_t recover_skip_ids(struct cluster *c, const struct groups *g,
                          const struct recovery_reporter *reporter);

/* Make the other regions fill this region's global tables again (refill.h): those that the plan's
 * recoverable groups affect, or all if `plan` is NULL. The call is safe to repeat. Returns false
 * after reporting an error. ret_count, which may be NULL, receives the number of tables. */
bool recover_refill(struct cluster *c, const struct groups *g, const struct recover_plan *plan,
                    const struct recovery_reporter *reporter, size_t *ret_count);
/* Tell the operator how to finish an earlier run that recovered the system group. Only its output
 * shows whether that run marked the tables, and a needless fill would make them unavailable and
 * replace their streams. */
void recover_refill_remind(const struct recovery_reporter *reporter);
#define RECOVER_REFILL_DONE "Global tables were checked"

/* Report the backups, exports and restores that have yet to read their tables. */
void recover_report_jobs(struct cluster *c, const struct groups *g,
                         const struct recovery_reporter *reporter);

/* ---- recover_call.c */

/* Request the state of the group's replica on that node. Unless `apply` is NULL, also make the
 * replica continue without the lost members. The caller frees the reply.
 *   Errors   those of the RPC */
TC_MUST_USE tc_err recover_call(struct cluster *c, const struct recover_group *g, size_t node,
                                const struct recover_options *apply,
                                Tercet__Pb__RecoverReply **ret_reply);
/* Return true if another storage node can reach this supposedly lost member. */
bool recover_is_reached(struct cluster *c, uint64_t group_id, const Tercet__Pb__Member *m);

/* Return true if the replica is fenced: it may not vote, because its data was rolled back to an
 * earlier state. `r` may be NULL. */
bool recover_is_fenced(const Tercet__Pb__ReplicaInfo *r);
/* Let the fenced replicas of a responding node vote again, and count them in *ret_fenced. The
 * caller then calls recover_skip_ids if the system group has a quorum. Errors: those of the RPC */
TC_MUST_USE tc_err recover_accept_rollback(struct cluster *c, size_t node, size_t *ret_fenced);

#endif
