/* State that the replica submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_REPLICA_STATE_H
#define TC_ENGINE_STORE_REPLICA_STATE_H

#include "core/index/index.h"
#include "core/paxos/paxos.h"
#include "engine/btree/reads.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/wait.h"
#include "engine/store/runtime/hooks.h"

enum {
    STORE_AUX_LOCALS_MAX =
        INDEX_LOCAL_MAX, /* local indexes per table; they are fixed at its creation */
};

/* Counts of the B-tree rows that are not client items; see aux.h. */
struct store_aux {
    uint64_t count;
    uint64_t bytes; /* keys and values */
    uint64_t outbox_count;
    struct store_aux_local { /* one per local index, in order of first appearance */
        uint8_t id;
        uint64_t count;
        uint64_t bytes;
    } locals[STORE_AUX_LOCALS_MAX];
    size_t local_count;
    bool uncounted; /* `locals` is unknown because an older release wrote the stamp */
};

struct replica_checkpoint {
    bool running;
    bool wanted;        /* write one as soon as possible */
    uint64_t retry_ns;  /* earliest retry after the disk was full */
    uint64_t last_ns;   /* when the previous one began */
    uint64_t log_bytes; /* log bytes applied since then */
    uint64_t durable;   /* log index of the newest durable checkpoint */
    uint64_t reported;  /* the index that was reported to Paxos */
};

/* Every waiter that the store gives to the B-tree pool, except for prefetches. */
struct store_waiter {
    struct btree_waiter base;
    void (*ready)(struct store *s, struct store_waiter *w);
};

struct store_reading {
    struct tc_list suspended; /* tasks, by the time of their last attempt */
    struct store_suspended *spare;
    size_t view_count;
    size_t view_bytes;
    uint64_t blocking_log_reads; /* entries that were read from the disk without trying a fetch */
    uint64_t excused_reads;      /* blocking reads by recovery, `tercet recover` or a test */
};

enum descriptor_state {
    DESC_SAVED,     /* the file holds r->desc */
    DESC_REPLACING, /* `next` is being saved */
    DESC_DELETING,  /* the file is being marked as deleted */
    DESC_DELETED,   /* it has been, and the replica is freed once its jobs have ended */
};

/* See descriptor.h. */
struct replica_descriptor {
    enum descriptor_state state;
    Tercet__Pb__CreateReplicaRequest *next;
    uint64_t began_ns; /* of the save of `next` */
    uint64_t retry_ns; /* earliest save after a failed one; 0: the last one succeeded */
};

struct store_descriptors {
    struct tc_map deleted_ids; /* group id -> replica id */
    struct replica **creating;
    size_t creating_count;
};

struct replica_data {
    struct replica_descriptor descriptor;
    struct paxos_mark applied; /* last entry applied to the B-tree */
    struct store_aux aux;      /* as of applied.index */
    uint64_t torn_index; /* if above applied.index, the B-tree may hold a part of this entry */
    struct replica_checkpoint checkpoint;
    struct store_overlay overlay;
    struct store_dedup dedup;
    struct store_waits waits;
    struct store_suspended *tasks[STORE_TASK_COUNT]; /* NULL: not suspended */
    struct store_view *views;                        /* of paused scans; see view.h */
    size_t view_count;
    bool mirrored;               /* mutations are also applied to the halves of a split */
    struct index_schema *schema; /* NULL if there is none; borrows from the descriptor */
    bool schema_unknown;         /* this release cannot decode the schema */
    bool schema_reloaded;        /* set by store__schema_load, cleared by store__expire_tick */
    bool stalled;                /* applying waits for a checkpoint to free memory */
    char damage[128];            /* description of the damage, for operators */
    uint64_t opened_ns;          /* when this process created or opened the replica */
    bool has_stray_files; /* a tree was damaged or did not open, so its files are not all known */
    bool delete_pending;  /* deletion waits for the replica's jobs, so they should end early */
    uint64_t delete_asked_ns; /* when the deletion was last requested */
};

#endif
