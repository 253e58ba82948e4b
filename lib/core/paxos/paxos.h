/* paxos: one replica of one replication group, written as a pure state machine.
 *
 * paxos_step takes one event and fills one output. It does no I/O, reads no clock and never blocks.
 * The caller (the "driver") carries out the output and reports results as further events. The
 * daemon and the simulator run the same code. Entries are defined in entry.h, messages in
 * message.h, events in event.h, and read-only queries in status.h.
 *
 * Time: an event's now_ns comes from a monotonic clock that keeps running while the process is
 * suspended. The driver must read the clock after the input arrived, because the lease check of a
 * strongly consistent read depends on it.
 *
 * Durability: everything that a step needs written (appends, repairs and the promised ballot) forms
 * one write unit, numbered out->seq. The numbers increase, possibly with gaps. The driver writes
 * units in order, so that a unit never becomes durable before an older one, and reports the newest
 * durable unit with PAXOS_EV_DURABLE. A message may be sent once unit after_seq (0: none) and all
 * earlier units are durable. This is the only ordering rule, so the driver may batch and pipeline
 * syncs freely. Messages may be lost, duplicated, reordered or delayed.
 *
 * An append at index i replaces all entries from i onward. A repair rewrites one entry in place and
 * does not truncate the log.
 *
 * Memory: the caller owns the event; the replica takes references to entry bodies (tc_blob_ref).
 * The output, including its entries and bodies, is valid until the next step of any replica that
 * shares the same paxos_room. To keep them longer, the driver copies the message and takes
 * references to the bodies. The replica keeps the metadata of (base, last] in memory, but only the
 * most recent bodies. If an entry in a message has body NULL and body_len > 0, the driver must read
 * it from its log before the next step, which may replace the entry.
 *
 * Invariants: base <= commit <= last; the promised ballot never decreases; committed entries are
 * never replaced; log indexes are consecutive, and each chain hash extends the previous one; an
 * entry is acknowledged only if it is durable and no FAULTY entry is at or before it. check.c lists
 * the rest.
 */
#ifndef TC_CORE_PAXOS_H
#define TC_CORE_PAXOS_H

#include "base/blob.h"
#include "base/err.h"
#include "base/trace.h"
#include "core/paxos/ballot.h"
#include "core/quorum/quorum.h"

enum {
    PAXOS_MSG_ENTRIES_MAX = 256,        /* entries per message; more is TC_ECORRUPT */
    PAXOS_MSG_BYTES_MAX = 4 << 20,      /* body bytes per message; one entry always fits */
    PAXOS_PROPOSALS_MAX = 256,          /* proposals per event */
    PAXOS_LOG_COUNT_MAX = 1 << 20,      /* entries between base and last */
    PAXOS_UNCOMMITTED_COUNT_MAX = 8192, /* beyond this, proposals fail with TC_EBUSY */
    PAXOS_BODY_BYTES_MAX = 2 << 20,     /* body of one entry */
    PAXOS_LEARNERS_MAX = 2,
};

/* These values are stored in the log: never renumber them. HARDSTATE records belong to the driver
 * and are not entries. */
enum paxos_entry_type {
    PAXOS_LEAD = 1, /* a new leader's first entry; has no body */
    PAXOS_WRITE = 2,
    PAXOS_CONF = 3,  /* body: see paxos_conf_encode */
    PAXOS_SPLIT = 4, /* seals the log: only LEAD entries may follow */
    PAXOS_GENESIS = 5,
    PAXOS_TXN_PREPARE = 6,
    PAXOS_TXN_COMMIT = 7,
    PAXOS_TXN_CANCEL = 8,
    PAXOS_ARCHIVED = 9,
    PAXOS_SCRUB = 10,
    PAXOS_SEAL = 11,  /* seals the right partition of a merge */
    PAXOS_MERGE = 12, /* seals the left partition of a merge, which absorbs the right */
    PAXOS_ENTRY_TYPE_MAX = 12,
};

/* Return true if an entry of this type seals the log. Only LEAD entries may follow a seal. */
static inline bool paxos_entry_seals(uint16_t type) {
    return type == PAXOS_SPLIT || type == PAXOS_SEAL || type == PAXOS_MERGE;
}

enum paxos_entry_flags {
    PAXOS_FAULTY = 1, /* the metadata is known, but the local body is unreadable */
};

struct paxos_entry {
    uint64_t index;
    uint64_t ballot;   /* of the leader that first proposed it; adoption keeps it */
    uint64_t chain;    /* hash of the log up to and including this entry (paxos_chain) */
    uint32_t body_crc; /* CRC32C of the body */
    uint32_t body_len;
    uint16_t type;
    uint16_t flags;
    struct tc_blob *body; /* NULL if empty, FAULTY, or evicted from memory */
};

/* Append the body of a CONF entry to out: a u16 length, that many bytes of quorum_encode output,
 * and then the driver's opaque data. */
void paxos_conf_encode(const struct quorum_config *c, struct tc_slice driver, struct tc_buf *out);
/* Decode the body of a CONF entry. ret_driver may be NULL; the result points into body.
 *   Errors  TC_ECORRUPT  the body is invalid; the outputs are unchanged */
TC_MUST_USE tc_err paxos_conf_decode(struct tc_slice body, struct quorum_config *ret_config,
                                     struct tc_slice *ret_driver);

/* A log position: identifies an entry without holding its content. */
struct paxos_mark {
    uint64_t index;
    uint64_t ballot;
    uint64_t chain;
};

/* Return the chain hash of e. It covers e's index, ballot, type, body_len and body_crc. */
uint64_t paxos_chain(uint64_t group_id, uint64_t chain_before, const struct paxos_entry *e);

/* Return the log base of a group created by a split. It has the index of the parent's SPLIT entry,
 * ballot 0, and a chain hash derived from the parent's log that differs for each child. */
struct paxos_mark paxos_child_base(const struct paxos_mark *split, uint64_t child_group_id);
/* Return the log base of a group created by a merge. It has the higher index of the two entries
 * that sealed the parents. Log indexes serve as item versions, so they must not go backward. */
struct paxos_mark paxos_merged_base(const struct paxos_mark *merge, const struct paxos_mark *seal,
                                    uint64_t merged_group_id);

/* These values are sent over the network: never renumber them. */
enum paxos_msg_type {
    PAXOS_PREVOTE = 1, /* asks whether the receiver still hears from a leader */
    PAXOS_PREVOTE_REPLY = 2,
    PAXOS_PREPARE = 3,
    PAXOS_PROMISE = 4,
    PAXOS_ACCEPT = 5, /* replicates entries; without entries it is a heartbeat */
    PAXOS_ACCEPTED = 6,
    PAXOS_FETCH = 7, /* requests an intact copy of one entry */
    PAXOS_FETCHED = 8,
    PAXOS_RESIGN = 9,   /* the leader has ended its lease; the receiver should campaign */
    PAXOS_REMOVED = 10, /* a committed configuration excludes the receiver */
    PAXOS_NUDGE = 11,   /* a log replica sees no leader and asks the receiver to start a pre-vote */
    PAXOS_MSG_TYPE_MAX = 11,
};

enum paxos_msg_flags {
    PAXOS_F_REFUSED = 1,  /* PROMISE, ACCEPTED: rejected; seen_ballot is the promised ballot */
    PAXOS_F_MISMATCH = 2, /* ACCEPTED: the preceding entry does not match; mark is a hint */
    PAXOS_F_HEARS = 4,    /* PREVOTE_REPLY: the sender hears from a leader */
    PAXOS_F_QUARANTINE =
        /* PREVOTE_REPLY, PROMISE, ACCEPTED: the sender has just started and makes no promises
         * yet. */
        8,
    PAXOS_F_RESIGNED = 16, /* PREPARE: the leader of seen_ballot has resigned */
    PAXOS_F_BTREE = 32,    /* ACCEPTED: the sender has a B-tree */
    PAXOS_F_ABSENT = 64,   /* FETCHED: the sender's log never contained mark */
    /* In ACCEPT: nothing is in flight, and node heartbeats replace this group's heartbeats from
     * here on. In ACCEPTED: the follower agrees, and its node's acknowledgments count as its own
     * (core/support). */
    PAXOS_F_QUIET = 128,
};

/* One struct serves all message types. Fields that are not listed for a type are 0.
 *
 * PREVOTE, PREVOTE_REPLY
 *   seen_ballot is the sender's promised ballot, mark its last entry, config its configuration.
 *   echo_ns is the requester's clock, which the reply echoes. The reply also has flags.
 * PREPARE
 *   ballot, commit, config; mark is the sender's last entry. With flag RESIGNED, seen_ballot is the
 *   ballot whose leader resigned.
 * PROMISE
 *   ballot, commit, config; seen_ballot is the promised ballot; last is the sender's last entry
 *   (chain is unused). If the sender's log is better than the candidate's, entries holds the
 *   entries after mark.
 * ACCEPT
 *   ballot, commit, archived; entries are those after mark; echo_ns is the leader's send time;
 *   last.index is the leader's wake-up count. With flag QUIET, last.ballot is the boot number of
 *   the sender's node and last.chain that of the receiver's node.
 * ACCEPTED
 *   ballot, commit; seen_ballot is the promised ballot; mark is the last matching entry; last is
 *   the sender's last entry; echo_ns is echoed. With flag MISMATCH, mark is a hint and last.index
 *   is the rejected mark.index. With flag QUIET, last.index is echoed, last.ballot is the node's
 *   boot number and last.chain its epoch.
 * FETCH
 *   mark is the requested entry.
 * FETCHED
 *   mark is the requested entry. Holds either that entry, or flag ABSENT with the promised ballot
 *   in seen_ballot.
 * RESIGN
 *   ballot is the resigned ballot.
 * REMOVED
 *   config is the committed configuration.
 * NUDGE
 *   config; mark is the sender's last entry.
 */
struct paxos_msg {
    enum paxos_msg_type type;
    uint32_t from; /* from and to are replica IDs */
    uint32_t to;
    uint32_t flags;
    uint64_t ballot;
    uint64_t seen_ballot;
    struct paxos_mark mark;
    struct paxos_mark last;
    uint64_t commit;
    uint64_t archived;
    uint64_t echo_ns;
    const struct paxos_entry *entries; /* consecutive, in ascending order */
    size_t entry_count;
    const struct quorum_config *config; /* may be NULL */
};

enum paxos_event_type {
    PAXOS_EV_TICK,    /* out->deadline_ns has passed; an early or late tick is harmless */
    PAXOS_EV_RECEIVE, /* a message whose CRC, group ID and store UUIDs the driver has checked */
    PAXOS_EV_PROPOSE, /* append entries; out->first_index is the index of the first */
    PAXOS_EV_DURABLE, /* all write units up to seq are durable */
    PAXOS_EV_APPLIED, /* all entries up to index have been applied */
    PAXOS_EV_READ,    /* check whether strong reads received so far may be served: out->read_err */
    PAXOS_EV_RESIGN,  /* transfer leadership to resign.target (0: the best responsive follower) */
    PAXOS_EV_INSTALLED, /* a snapshot has been durably installed; the log restarts at its base */
    PAXOS_EV_REPAIRED,  /* the driver has durably repaired the FAULTY entry at index */
    PAXOS_EV_FAULTY,    /* the durable entry at index has become unreadable; fetch it from a peer */
    /* The log is archived up to index (per an ARCHIVED entry or driver policy). */
    PAXOS_EV_ARCHIVED,
    PAXOS_EV_CHECKPOINT, /* the B-tree is durable up to index */
    PAXOS_EV_TRIM, /* drop entries up to index (at most paxos_trim_max); sets out->base_changed */
    PAXOS_EV_CLOCK_JUMP, /* a clock jump was detected; all existing leases are invalid */
    PAXOS_EV_LEARN,      /* leader only: add target as a learner, which does not vote */
    PAXOS_EV_UNLEARN,    /* leader only: remove the learner target */
    PAXOS_EV_CONFIGURE,  /* leader only: propose the next configuration; sets out->first_index */
    PAXOS_EV_RESTORED,   /* entries that the driver read from the archive */
    PAXOS_EV_WOKEN,      /* a heartbeat from the node in slot reports that this group woke up */
    /* Lead a new child group without an election. Its log is empty, and all its replicas promised
     * this ballot when they were created. Only the process that proposed the SPLIT or MERGE may
     * send this event, and only once: after a restart, the previous process may already have used
     * the ballot. */
    PAXOS_EV_BEGIN,
    /* An operator forces the surviving replicas to elect a leader although they are not a quorum.
     * The driver repeats the event until they are one (docs/internals/protocols/recover.md). */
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
            /* The leader keeps serving until the target (or, if 0, the first eligible follower)
             * responds to a new heartbeat. It then stops serving, waits for that follower to catch
             * up, and resigns. */
            uint32_t target;
            /* What to do if no follower takes over. If false, keep leading; the caller may retry
             * later. If true, step down anyway because this replica cannot serve. */
            bool leaves;
        } resign;
        struct {
            /* The next configuration; its version must be one higher. The current configuration
             * must be committed and not joint, and this leader's LEAD entry must be committed.
             * Three changes are allowed:
             * - Replace members. config is joint: sets[0] is the current set and sets[1] the new
             *   one. Once it is committed and a member of sets[1] that can lead has it, the leader
             *   at that time proposes the final configuration automatically. It reuses the driver
             *   data, unless the joint entry is no longer in its log.
             * - Promote one member that has a B-tree from LOG to STORAGE.
             * - Keep the members, and change only the driver data.
             * New members must be learners that have caught up to commit, and new STORAGE members
             * need a B-tree. Remaining members keep their role, store and zone. At least one member
             * of the new set must be able to lead and must have responded within the last two lease
             * periods. */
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
            /* The last archived entry, which the local log must contain first. Its index is 0 if
             * there is none or it is unknown. Its ballot is ignored. */
            struct paxos_mark archived;
        } force;
    };
};

/* ---- output ---------------------------------------------------------------------------------- */

enum paxos_role {
    PAXOS_FOLLOWER,
    PAXOS_CANDIDATE, /* has started a campaign and is collecting promises */
    PAXOS_LEADER,
    PAXOS_EXCLUDED, /* removed by a committed configuration; the driver should delete it */
};

struct paxos_send {
    uint64_t after_seq; /* send once this write unit is durable; 0: send immediately */
    struct paxos_msg msg;
};

struct paxos_out {
    /* The write unit of this step; seq is 0 if there is nothing to write. */
    uint64_t seq;
    const struct paxos_entry *appends;
    size_t append_count;
    const struct paxos_entry *repairs;
    size_t repair_count;
    bool hardstate; /* true if promised must be written */
    uint64_t promised;

    const struct paxos_send *sends;
    size_t send_count;
    /* Replica IDs of members and learners that need a snapshot to catch up. Each is reported again
     * about once per lease period. The driver sends one snapshot at a time. It includes the B-tree
     * if the peer is a STORAGE member, reports having a B-tree (paxos_peers), or is meant to get
     * one; otherwise the snapshot is log_only. */
    const uint32_t *snapshots;
    size_t snapshot_count;

    uint64_t apply_index; /* apply up to here: committed and locally durable */
    uint64_t first_index; /* PROPOSE, CONFIGURE: index of the first new entry */
    tc_err read_err;      /* READ: TC_OK, TC_ENOTLEADER, or TC_EUNAVAILABLE (no lease) */
    bool role_changed;    /* role, ballot, leader or serving changed; see paxos_status */
    bool base_changed;    /* the driver may free entries up to paxos_status.base */
    bool stuck;           /* a FAULTY entry blocks the group, and no peer has supplied it yet */
    /* If not 0, the driver must supply the committed entries (commit, restore_index] from the
     * archive with PAXOS_EV_RESTORED. This happens when a candidate finds a better log that starts
     * after the end of its own, and no remaining replica can fill the gap. Reported again in every
     * campaign. */
    uint64_t restore_index;
    uint64_t deadline_ns; /* when to send PAXOS_EV_TICK; UINT64_MAX: never */
};

/* ---- lifecycle ------------------------------------------------------------------------------- */

struct paxos;
struct support;

/* Zero selects the default, which is shown first in each comment. The timers must satisfy 2 *
 * beat_ns <= suspect_ns <= lease_ns / 2. */
struct paxos_options {
    uint64_t lease_ns;         /* 1 s */
    uint64_t beat_ns;          /* 150 ms: heartbeat interval */
    uint64_t suspect_ns;       /* 500 ms: start a pre-vote after this long without a heartbeat */
    uint64_t stall_ns;         /* 1 s: a leader steps down if its own sync takes this long */
    uint32_t drift_ppm;        /* 10000 (1 %): maximum difference between two clock rates */
    uint32_t window_count_max; /* 1024 entries in flight per follower */
    uint32_t batch_count_max;  /* 128 entries per ACCEPT */
    uint32_t batch_bytes_max;  /* 1 MiB of bodies per ACCEPT */
    uint64_t tail_bytes_max;   /* 8 MiB of bodies kept in memory per group */
};

/* The durable state that the driver recovered from disk. */
struct paxos_recovery {
    uint64_t promised;
    struct paxos_mark base;             /* for a new group: {0, 0, initial chain hash} */
    const struct quorum_config *config; /* the configuration in effect at base */
    /* The entries (base, last], with FAULTY flags set. Bodies are optional, except for readable
     * CONF entries. */
    const struct paxos_entry *entries;
    size_t entry_count;
    uint64_t checkpoint_index; /* >= base.index */
    /* Chain hash at checkpoint_index; 0 if unknown. After a snapshot is installed, the log may end
     * in entries that were never chosen. The log is therefore known to be committed up to the
     * checkpoint only if it contains this exact entry. */
    uint64_t checkpoint_chain;
    uint64_t archived;
    /* The replica has no B-tree. It promises and accepts, but cannot lead or serve. Entries count
     * as applied once they are committed and durable, and checkpoint_index equals base.index. */
    bool log_only;
    /* This process proposed the SPLIT or MERGE that creates the group, so PAXOS_EV_BEGIN is
     * allowed. */
    bool newborn;
};

struct paxos_params {
    uint64_t group_id;
    uint32_t replica_id;
    uint64_t seed;   /* seeds the timer jitter */
    uint64_t now_ns; /* start of the startup quarantine, in which no promises are made */
    struct paxos_options options;
    const struct tc_trace *trace;          /* may be NULL; must outlive the replica */
    const struct paxos_recovery *recovery; /* borrowed for the call */
    /* The node's lease tracker, which must outlive the replica and use the same lease duration. The
     * driver ticks every replica when support_take_changed returns true. If NULL, the group never
     * becomes quiet. */
    struct support *support;
    struct paxos_room *room; /* see room.h; must outlive the replica. NULL: allocate one */
};

/* Create a replica from its recovered state. It starts as a follower. Its commit index is the
 * checkpoint index if the log contains that entry (by checkpoint_chain), and base.index otherwise.
 * Send a PAXOS_EV_TICK to get the first deadline.
 *   Errors  TC_EINVAL    invalid options, IDs or configuration
 *           TC_ECORRUPT  the log has a gap or a broken hash chain */
TC_MUST_USE tc_err paxos_new(const struct paxos_params *params, struct paxos **ret_paxos);
void paxos_free(struct paxos *p);

/* Process one event. out is always filled, even on error. An error leaves the log and the promised
 * ballot unchanged. Errors by event:
 *
 * PROPOSE
 *   TC_ENOTLEADER    not the leader, not serving yet, or transferring leadership
 *   TC_EBUSY         too many uncommitted entries, or the log is too long; nothing was appended
 *   TC_ELIMIT        too many proposals, or a body is too large
 *   TC_EUNSUPPORTED  the entry is a CONF; use CONFIGURE
 *   TC_EMOVED        the log is sealed
 * RESIGN
 *   TC_ENOTLEADER    not the leader, or already transferring leadership
 *   TC_EBUSY         the target (or every eligible follower) is unreachable or has just started, or
 *                    a transfer to another target is in progress; retry later
 * BEGIN
 *   TC_EINVAL        the replica is not newborn, does not own the promised ballot, has no B-tree,
 *                    or has a non-empty log
 * LEARN, UNLEARN
 *   TC_ENOTLEADER    not the leader, or transferring leadership
 *   TC_EBUSY         LEARN: there are already PAXOS_LEARNERS_MAX learners
 *   TC_EINVAL        LEARN: the target is a member or is not a valid replica ID
 * CONFIGURE
 *   TC_ENOTLEADER    not the leader, or transferring leadership
 *   TC_EBUSY         an earlier change or this leader's LEAD entry is uncommitted, a new member has
 *                    not caught up or has no B-tree, no responsive member could lead afterward, or
 *                    the log holds too many configurations
 *   TC_ELIMIT        the driver data is too large
 *   TC_EMOVED        the log is sealed
 *   TC_EINVAL        not an allowed change from the current configuration
 * RECEIVE (the message is dropped)
 *   TC_ECORRUPT      the message is inconsistent or contradicts a committed entry
 *   TC_EINVAL        wrong recipient, unknown type, or an implausibly high round
 * RESTORED
 *   TC_ECORRUPT      the entries do not extend this log or do not lead to the better log; start
 *                    again at commit + 1
 * FORCE
 *   TC_EEXISTS       the surviving members are a quorum
 *   TC_EBUSY         a leader may still be active, the replica has just started, or entries must
 *                    first be restored from the archive (out->restore_index)
 *   TC_ECORRUPT      an entry is unreadable and no other survivor could have it, or the archive
 *                    belongs to another timeline
 *   TC_ENOTFOUND     the B-tree contains entries that are in neither the log nor the archive,
 *                    because the rest of a snapshot was lost with the other members
 *   TC_ELIMIT        all generations are used up
 *   TC_EINVAL        this replica cannot lead or is listed as lost
 * INSTALLED, TRIM
 *   TC_EINVAL        the index is out of range
 */
TC_MUST_USE tc_err paxos_step(struct paxos *p, const struct paxos_event *ev, struct paxos_out *out);
struct paxos_status {
    enum paxos_role role;
    bool serving; /* leader with LEAD applied: may evaluate writes; reads also need PAXOS_EV_READ */
    uint32_t leader;    /* replica ID of the presumed leader; 0 if unknown */
    uint64_t ballot;    /* that leader's ballot, or this replica's if it is a candidate */
    uint32_t successor; /* the replica this one resigned to, until a new leader is known; else 0 */
    uint64_t promised;
    struct paxos_mark base;
    struct paxos_mark last;
    uint64_t commit;
    uint64_t applied;
    uint64_t durable; /* entries up to here are durable */
    uint64_t checkpoint;
    uint64_t archived;
    uint64_t lead_index; /* leader only: index of its LEAD entry */
    /* The campaign followed a resignation or a split or merge, not a leader failure. */
    bool by_choice;
    uint64_t faulty_count;
    bool log_only;       /* the replica has no B-tree */
    bool tail_missing;   /* the log has not yet caught up with an installed snapshot */
    bool tree_astray;    /* the B-tree has entries that a FORCE discarded and must be replaced */
    bool config_settled; /* the current configuration is committed and not joint */
    bool quiet;          /* node heartbeats replace the group's own; it has no deadline */
    uint64_t seal_index; /* index of the sealing entry, committed or not; 0 if none */
};
struct paxos_status paxos_status(const struct paxos *p);
/* Return true if the group has a leader at now_ns as far as this replica knows: it leads with a
 * valid lease, hears from the leader, or learned in a pre-vote that a peer does. A group without a
 * leader serves no requests. */
bool paxos_knows_leader(const struct paxos *p, uint64_t now_ns);
/* Return true if the group is quiet and a tick at now_ns would change nothing. */
bool paxos_rests(const struct paxos *p, uint64_t now_ns);
/* Return the entry at index, or NULL outside (base, last]. Valid until the next step. */
const struct paxos_entry *paxos_entry_at(const struct paxos *p, uint64_t index);
/* The leader's view of another member or a learner. */
struct paxos_peer_status {
    uint32_t replica_id;
    bool learner;
    bool has_tree;  /* its latest response reported a B-tree */
    uint64_t match; /* its log is durable and matches the leader's up to here */
    /* Time of its latest response. Before the first response, this is when the term began or the
     * learner was added; for the failed previous leader, it is when that leader was last heard
     * from. */
    uint64_t heard_ns;
    bool below_base; /* it needs a snapshot */
};
/* Copy up to cap peers to ret and return their number, which is 0 unless this replica leads. */
size_t paxos_peers(const struct paxos *p, struct paxos_peer_status *ret, size_t cap);
/* For a quiet follower, return when the latest heartbeat arrived that confirmed its commit index as
 * current. Return 0 if the replica is not a quiet follower. */
uint64_t paxos_fresh_ns(const struct paxos *p);
/* Like paxos_fresh_ns, but return when that heartbeat was sent, so that network delay does not make
 * the replica look fresher than it is. */
uint64_t paxos_complete_ns(const struct paxos *p);
/* Return the current configuration: the latest in the log, committed or not. Valid until the next
 * step. */
const struct quorum_config *paxos_config(const struct paxos *p);
/* Return the configuration in effect at index (>= base), for a snapshot taken at that index. */
const struct quorum_config *paxos_config_at(const struct paxos *p, uint64_t index);
/* Return the position of the latest configuration written by a FORCE. Its index is 0 if the log
 * contains none. */
struct paxos_mark paxos_forced(const struct paxos *p);
/* Return true if a snapshot taken at this position belongs to this log's timeline. A snapshot from
 * a member that a FORCE has since abandoned may contain discarded entries and must not be
 * installed. */
bool paxos_may_install(const struct paxos *p, const struct paxos_mark *at);
/* Return the highest index that PAXOS_EV_TRIM accepts: min(checkpoint, archived, commit), or
 * min(archived, commit) without a B-tree. It stays below a current joint configuration and below an
 * unreadable CONF entry. A leader also keeps the entries that a responsive follower or learner
 * needs, unless the log exceeds half of PAXOS_LOG_COUNT_MAX. */
uint64_t paxos_trim_max(const struct paxos *p);
bool paxos_check(const struct paxos *p);
const char *paxos_msg_name(enum paxos_msg_type type);
const char *paxos_role_name(enum paxos_role role);

#endif
