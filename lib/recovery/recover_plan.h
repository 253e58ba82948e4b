/* recover_plan: which groups have lost a quorum, what is left of each, and from which copy it could
 * go on (docs/internals/protocols/recover.md). Looking changes nothing.
 *
 * Built from what the storage nodes report; system tables are not asked, for they may be among what
 * is lost. A member is lost only if the operator says so and no node answers with its disk. */
#ifndef TC_RECOVERY_RECOVER_PLAN_H
#define TC_RECOVERY_RECOVER_PLAN_H

#include "core/quorum/quorum.h"
#include "admin/groups.h"

enum {
    RECOVER_LOST_MAX = 32, /* --lost options */
    RECOVER_WHY_BYTES = 160,
};

struct recover_options {
    const char *lost[RECOVER_LOST_MAX]; /* node names, or ids of disks in hex */
    size_t lost_count;
    bool without_archive;
    bool checked; /* an earlier plan has verified the names in lost */
};

struct recover_group {
    const struct group *group;
    size_t node;                      /* of the copy, in the cluster's storage list; SIZE_MAX */
    Tercet__Pb__RecoverReply *reply;  /* what it says; NULL: there is no copy */
    uint32_t lost[QUORUM_VOTERS_MAX]; /* replica_ids */
    size_t lost_count;
    char why_not[RECOVER_WHY_BYTES]; /* "": it can go on */
};

struct recover_plan {
    struct recover_group *at; /* ascending by group_id: the system's own comes first */
    size_t count;
    uint64_t id; /* changes with whatever the plan was made of */
};

/* False: an option is wrong, and it was said. */
bool recover_plan_make(struct cluster *c, const struct groups *g, const struct recover_options *o,
                       struct recover_plan *ret_plan);
void recover_plan_free(struct recover_plan *p);
/* Groups on record of which no storage node reports a replica. The system's own alone, if it is one
 * of them, for the records are in it. To be freed by the caller. */
size_t recover_gone(struct cluster *c, const struct groups *g, uint64_t **ret_group_ids);
bool recover_plan_possible(const struct recover_plan *p);
/* Return true if a majority of p's members respond and are not fenced. */
bool recover_has_quorum(const struct cluster *c, uint64_t group_id, const Tercet__Pb__Partition *p);
/* The disk with which a node answers, of all reports; NULL: none does. */
const Tercet__Pb__NodeInfoReply *recover_report_of(const struct cluster *c, struct tc_slice store);

/* Keep only those groups in g that a split or merge made from the recovered ones (uint64_t ids),
 * and that were not recovered themselves. */
void recover_keep_children(const struct cluster *c, const struct tc_buf *recovered,
                           struct groups *g);

/* Raise the id counter above all ids that lost writes of the system group may have allocated. It
 * may be repeated. Returns the next id, or 0 after printing an error. */
uint64_t recover_skip_ids(struct cluster *c, const struct groups *g);
void recover_print_next_id(uint64_t next_id);

/* ---- recover_call.c */

/* Ask the copy on that node; lost NULL: only look. The reply is to be freed.
 *   Errors   those of the call */
TC_MUST_USE tc_err recover_call(struct cluster *c, const struct recover_group *g, size_t node,
                                const struct recover_options *order,
                                Tercet__Pb__RecoverReply **ret_reply);
/* Some other storage node reaches the disk that was said to be lost. */
bool recover_is_reached(struct cluster *c, uint64_t group_id, const Tercet__Pb__Member *m);

/* Return true if the replica does not vote because of a rollback; r may be NULL. */
bool recover_is_fenced(const Tercet__Pb__ReplicaInfo *r);
/* `tercet recover --accept-rollback NODE`, after cluster_ask. It also skips ids if the system group
 * has a quorum afterwards. Returns the exit status. */
int recover_accept_rollback(struct cluster *c, const char *node);

#endif
