/* The only calls from a lower layer of the store to a higher one. node/hooks.c implements them.
 *
 * Each hook reports an event that must be handled before the caller continues. For anything else,
 * return a result or set a flag that the higher layer reads in its tick. */
#ifndef TC_ENGINE_STORE_RUNTIME_HOOKS_H
#define TC_ENGINE_STORE_RUNTIME_HOOKS_H

#include "core/paxos/paxos.h"
#include "proto/storage.pb-c.h"

struct entry_mutation;
struct entry_write;
struct replica;
struct store;

/* The kinds of a replica's own work that read its items; see replica/reading.h. */
enum store_task {
    STORE_TASK_APPLY,
    STORE_TASK_LOAD,
    STORE_TASK_TABLES,
    STORE_TASK_PRESPLIT,
    STORE_TASK_LOCKS,
    STORE_TASK_RESOLVE,
    STORE_TASK_OUTCOME_SCAN,
    STORE_TASK_OUTCOME_DELETE,
    STORE_TASK_EXPIRE,
    STORE_TASK_OUTBOX_TERM,
    STORE_TASK_OUTBOX_SEND,
    STORE_TASK_OUTBOX_DELETE,
    STORE_TASK_BACKFILL,
    STORE_TASK_CAPTURE,
    STORE_TASK_GLOBAL,
    STORE_TASK_COUNT,
};

/* The users of log entries that are read from the disk; see group/log_fetch.h. */
enum store_fetch_user {
    STORE_FETCH_APPLY,
    STORE_FETCH_SEND,
    STORE_FETCH_ARCHIVE,
    STORE_FETCH_TIME, /* of the oldest unarchived entry */
    STORE_FETCH_IDS,  /* request ids of entries that the replica did not apply itself */
    STORE_FETCH_USERS,
};

struct store_hooks {
    /* The B-tree was found damaged, or a snapshot is about to replace it. */
    void (*tree_invalidated)(struct replica *r);
    /* Paxos is about to process an event. */
    void (*before_step)(struct replica *r);
    /* A step found that a follower needs a snapshot, or that this replica needs archived entries.
     */
    void (*log_gap_found)(struct replica *r, const struct paxos_out *out);
    /* A term of this replica begins or ends. When the hook runs, the replica still holds the
     * previous term's ballot. */
    void (*term_changing)(struct replica *r);
    /* Paxos rejected the proposals that had been given the indexes from `first` on. */
    void (*proposals_rejected)(struct replica *r, uint64_t first);
    /* The reads that a task waited for have ended. */
    void (*task_ready)(struct replica *r, enum store_task task);
    /* Log entries were read from the disk. */
    void (*log_fetched)(struct replica *r, enum store_fetch_user user);
    /* A step of a transaction is about to read, and may then write. */
    void (*step_coming)(struct replica *r);
    /* A mutation is about to be applied. TC_EPENDING: its effects need a page, so not yet. */
    tc_err (*mutation_coming)(struct replica *r, const struct entry_mutation *m);
    /* One mutation of a WRITE entry was applied to the B-tree. */
    void (*mutation_applied)(struct replica *r, const struct entry_mutation *m);
    /* All mutations of the WRITE entry at `index` were applied. */
    void (*write_applied)(struct replica *r, const struct entry_write *w, uint64_t index);
    /* Apply a SCRUB, SPLIT, SEAL or MERGE entry. TC_EBUSY: call again later. */
    tc_err (*apply_control_entry)(struct replica *r, const struct paxos_entry *e,
                                  struct tc_slice body);
    /* The replica has applied what it can for now, and waiting requests can be completed. */
    void (*apply_finished)(struct replica *r);
    /* Create the child of a split or merge; see store__replica_make_child. */
    tc_err (*create_child)(struct replica *parent, Tercet__Pb__CreateReplicaRequest *desc_take,
                           bool may_begin);
    /* A save of the group's descriptor has ended, or one of the node directory if `group_id` is 0.
     * The hook may free the group's replica. */
    void (*file_saved)(struct store *s, uint64_t group_id, tc_err err);
    /* The load that the replica reports to the control plane has changed. */
    void (*load_changed)(struct replica *r);
};

#endif
