/* reshape: chooses the next action of a split or merge operation.
 *
 * An operation is a record in the system tables. The caller inspects the cluster, gets one action
 * from reshape_next, performs it, reports it with reshape_did, and repeats until it has to wait.
 * All state is in the record and the cluster, so another process can resume after a crash at any
 * point. Every action is idempotent.
 *
 * Each step is entered by a conditional write of the record:
 *   split   ASKED -> MAKING -> RECORDING -> RETIRING -> DONE
 *   merge   ASKED -> ALIGNING -> SEALING -> MAKING -> ... (parent 0 is the left group)
 *   either  ... -> REFUSED, if the operation is impossible or its table is being deleted
 *
 * Rules, each covered by a test:
 * - The children's IDs are stored in the record before any store is asked to use them.
 * - The table lists the children only after each has a leader, is durable on a majority and has a
 *   placement record. The table's groups therefore always cover each key exactly once.
 * - The right group of a merge is sealed only when both groups are on the same nodes, because a
 *   sealed group serves no requests. If the groups later end up on different nodes, the left group
 *   is moved.
 * - A parent's replicas are deleted only after the table lists the children and every member of
 *   every child has its own copy of the child's data. Until then a member may need to copy from the
 *   parent.
 * - A parent's replica is deleted only if that replica knows that the parent's log is archived. The
 *   last replica is exempt, because it has no peer left from which to learn that.
 * - A parent's record is removed only when no node reports a replica of it. If a node is
 *   unreachable, the children must also have all their replicas, and the parent must be unable to
 *   regain a quorum. A replica that returns later is deleted as an orphan (core/plan).
 * - An operation ends as REFUSED when its log entry can never be chosen, or when its table is
 *   deleted, which also deletes all replicas.
 *
 * The module does no I/O, reads no clock and allocates no memory.
 */
#ifndef TC_CORE_RESHAPE_H
#define TC_CORE_RESHAPE_H

#include "base/err.h"

#include <stdint.h>

enum {
    RESHAPE_PARENTS_MAX = 2,
    RESHAPE_CHILDREN_MAX = 2,
    RESHAPE_KEEP_MS = 10 * 60 * 1000, /* how long a closed operation stays listed */
    RESHAPE_REPEAT_MS = 30 * 1000,    /* how long stores keep a parent for client retries */
};

enum reshape_kind {
    RESHAPE_SPLIT,
    RESHAPE_MERGE,
};

/* The values match those stored in the record (proto/system.proto). */
enum reshape_step {
    RESHAPE_ASKED,
    RESHAPE_ALIGNING,
    RESHAPE_SEALING,
    RESHAPE_MAKING,
    RESHAPE_RECORDING,
    RESHAPE_RETIRING,
    RESHAPE_DONE,
    RESHAPE_REFUSED,
    RESHAPE_STEPS,
};

/* The observed state of one parent or child group. */
struct reshape_group {
    bool led;         /* it has a reachable leader */
    uint32_t members; /* according to the leader; 0 if there is none */
    uint32_t durable; /* members that are reachable and have their own B-tree */
    uint32_t present; /* members whose node reports a fully built replica */
    uint32_t holders; /* nodes that report a replica, member or not */
    bool hidden;      /* a majority of its recorded members is unreachable */
    bool sealed;      /* a node reports that its log is sealed */
    bool recorded;    /* it has a placement record */
    bool listed;      /* its table's record lists it */
};

struct reshape_view {
    enum reshape_kind kind;
    enum reshape_step step;
    uint64_t step_age_ms; /* time since the step was entered */
    bool reserved;        /* the children's IDs are stored in the record */
    bool table_serves;    /* the table is ACTIVE or UPDATING */
    bool table_goes;      /* the table is being deleted or no longer exists */
    bool table_deleting;  /* the table is being deleted, and still has its record */
    bool moving;          /* merge: a move of a parent's replica is in progress */
    bool aligned;         /* merge: both parents' members are on the same nodes */
    bool leader_covered;  /* merge: the left leader's node also holds the right group */
    /* merge: a majority of the left group's nodes also hold the right group */
    bool quorum_covered;
    bool nodes_answer; /* every configured node responded in this round */
    struct reshape_group parents[RESHAPE_PARENTS_MAX];
    uint32_t parent_count;
    struct reshape_group children[RESHAPE_CHILDREN_MAX];
    uint32_t child_count;
};

enum reshape_action_type {
    RESHAPE_WAIT,    /* check again later; `waits` gives the reason */
    RESHAPE_RESERVE, /* allocate the children's IDs and store them in the record */
    RESHAPE_ENTER,   /* write the record with the new step */
    RESHAPE_ASK,     /* ask parent 0's leader to create the children, then inspect again */
    RESHAPE_SEAL,    /* merge: ask parent 1's leader to seal its group, then inspect again */
    /* Merge: move a replica of parent[index] to a node of the other parent, then inspect again. */
    RESHAPE_MOVE,
    /* Merge: transfer parent 0's leadership to a node that holds parent 1, then inspect again. */
    RESHAPE_TRANSFER,
    RESHAPE_RECORD_CHILD,  /* write the placement record of child[index], if there is none */
    RESHAPE_RECORD_TABLE,  /* replace the parents with the children in the table's record */
    RESHAPE_DELETE_COPIES, /* delete every reported replica of parent[index], then inspect again */
    RESHAPE_FORGET_PARENT, /* remove the placement record of parent[index] */
    RESHAPE_FORGET_CHILD,  /* remove the placement record of child[index] */
    RESHAPE_FORGET,        /* remove the operation's record */
};

struct reshape_action {
    enum reshape_action_type type;
    enum reshape_step step; /* ENTER */
    uint32_t index;
    bool sole; /* DELETE_COPIES: this is the last replica, so its log is known to be archived */
    /* WAIT, ASK, DELETE_COPIES, ENTER REFUSED: the reason, for the operator; may be "". */
    const char *waits;
};

struct reshape_action reshape_next(const struct reshape_view *v);
/* Update the view after an action has succeeded. If the action's comment above says "inspect
 * again", the caller must build a new view instead. */
void reshape_did(struct reshape_view *v, const struct reshape_action *a);

/* Return the time between two wall clock readings, possibly from different machines. If the clock
 * went far backward, return UINT64_MAX so that any wait counts as over. */
uint64_t reshape_age_ms(uint64_t since_ms, uint64_t now_ms);
/* If the leader's error means that the operation can never succeed, return why; otherwise NULL. */
const char *reshape_refusal(tc_err err);
/* Return true if the operation is finished, so that a new one may replace it. */
bool reshape_is_closed(enum reshape_step step);
/* Return true if the next step is expected within milliseconds and should be polled for quickly. */
bool reshape_is_urgent(enum reshape_step step);
/* Return the step's one-word name for display. */
const char *reshape_step_name(enum reshape_step step);

#endif
