/* paxos: the events that a driver passes to paxos_step (paxos.h). */
#ifndef TC_CORE_PAXOS_EVENT_H
#define TC_CORE_PAXOS_EVENT_H

#include "core/paxos/message.h"

enum paxos_event_type {
    PAXOS_EV_TICK,    /* out->deadline_ns has passed; an early or late tick is harmless */
    PAXOS_EV_RECEIVE, /* a message whose CRC, group ID and store UUIDs the driver has checked */
    PAXOS_EV_PROPOSE, /* append entries; out->first_index is the index of the first */
    PAXOS_EV_DURABLE, /* all write units up to `seq` are durable */
    PAXOS_EV_APPLIED, /* all entries up to `index` have been applied */
    PAXOS_EV_READ,    /* check whether strong reads received so far may be served: out->read_err */
    PAXOS_EV_RESIGN,  /* transfer leadership to resign.target (0: the best responsive follower) */
    PAXOS_EV_INSTALLED, /* a snapshot has been durably installed; the log restarts at its base */
    PAXOS_EV_REPAIRED,  /* the driver has durably repaired the FAULTY entry at `index` */
    /* the durable entry at `index` has become unreadable; fetch it from a peer */
    PAXOS_EV_FAULTY,
    /* The log is archived up to `index` (per an ARCHIVED entry or driver policy). */
    PAXOS_EV_ARCHIVED,
    PAXOS_EV_CHECKPOINT, /* the B-tree is durable up to `index` */
    PAXOS_EV_TRIM, /* drop entries up to `index` (at most paxos_trim_max); sets out->base_changed */
    PAXOS_EV_CLOCK_JUMP, /* a clock jump was detected; all existing leases are invalid */
    PAXOS_EV_LEARN,      /* leader only: add `target` as a learner, which does not vote */
    PAXOS_EV_UNLEARN,    /* leader only: remove the learner `target` */
    PAXOS_EV_CONFIGURE,  /* leader only: propose the next configuration; sets out->first_index */
    PAXOS_EV_RESTORED,   /* entries that the driver read from the archive */
    PAXOS_EV_WOKEN,      /* a heartbeat from the node in `slot` reports that this group woke up */
    /* Lead a new child group without an election. Its log is empty, and all its replicas promised
     * this ballot when they were created. Only the process that proposed the SPLIT or MERGE may
     * send this event, and only once: after a restart, the previous process may already have used
     * the ballot. */
    PAXOS_EV_BEGIN,
    /* An operator forces the surviving replicas to elect a leader although they are not a quorum.
     * The driver repeats the event until the survivors form a quorum
     * (docs/internals/protocols/recover.md). */
    PAXOS_EV_FORCE,
};

struct paxos_proposal {
    enum paxos_entry_type type;
    struct tc_blob *body; /* the replica takes its own reference; NULL if empty */
    uint32_t body_crc;    /* CRC32C of the body */
};

struct paxos_event {
    uint64_t now_ns;
    enum paxos_event_type type;
    union {
        const struct paxos_msg *msg; /* RECEIVE */
        struct {
            const struct paxos_proposal *items;
            size_t count;
        } propose;
        uint64_t seq;    /* DURABLE */
        uint64_t index;  /* APPLIED, REPAIRED, FAULTY, ARCHIVED, CHECKPOINT, TRIM */
        uint32_t target; /* LEARN, UNLEARN */
        struct {
            /* The successor, or 0 for the first eligible follower. The leader keeps serving until
             * the successor responds to a new heartbeat. The leader then stops serving, waits for
             * the successor to catch up, and resigns. */
            uint32_t target;
            /* What to do if no follower takes over. If false, keep leading; the caller may retry
             * later. If true, step down anyway because this replica cannot serve. */
            bool leaves;
        } resign;
        struct {
            /* The next configuration; its version must be one higher. The current configuration
             * must be committed and not joint, and this leader's LEAD entry must be committed.
             * Three changes are allowed:
             * - Replace members. `config` is joint: sets[0] is the current set and sets[1] the new
             *   one. The leader at the time proposes the final configuration automatically, once
             *   the joint entry is committed and has reached a member of sets[1] that can lead. The
             *   final entry reuses the driver data, unless the joint entry is no longer in that
             *   leader's log.
             * - Promote one member that has a B-tree from LOG to STORAGE.
             * - Keep the members, and change only the driver data.
             * New members must be learners that have caught up to the commit index, and new STORAGE
             * members need a B-tree. Remaining members keep their role, store and zone. At least
             * one member of the new set must be able to lead and must have responded within the
             * last two lease periods. */
            const struct quorum_config *config;
            struct tc_slice driver; /* opaque data stored after the configuration */
        } configure;
        struct {
            struct paxos_mark base;             /* the new log base; at most checkpoint_index */
            const struct quorum_config *config; /* the configuration in effect at base */
            uint64_t checkpoint_index;          /* the last entry applied to the installed B-tree */
            uint64_t checkpoint_chain;          /* chain hash at checkpoint_index; 0 if unknown */
            uint64_t archived;
            /* True if the snapshot has no B-tree: a log replica restarts its log at base, which
             * equals checkpoint_index. If false, the replica has a B-tree from here on. */
            bool log_only;
        } installed;
        struct {
            /* One page of consecutive archived entries, with bodies. Pages start at commit + 1 and
             * end at or before out->restore_index. A page may overlap the local log, but must not
             * leave a gap after it. The entries count as committed once they reach exactly the
             * entry at which the better log begins. Ignored if no restore was requested. */
            const struct paxos_entry *entries;
            size_t count;
        } restored;
        struct {
            uint32_t slot;
            uint64_t number;
        } woken;
        struct {
            const uint32_t *lost; /* replica IDs of the permanently lost voters */
            size_t lost_count;
            struct tc_slice driver; /* opaque data stored after the new configuration */
            /* The last archived entry. The local log must contain it before recovery can proceed.
             * `index` is 0 if there is no such entry or it is unknown; `ballot` is ignored. */
            struct paxos_mark archived;
        } force;
    };
};

#endif
