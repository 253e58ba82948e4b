/* paxos: read-only queries about a replica. Call them between steps; none changes its state. */
#ifndef TC_CORE_PAXOS_STATUS_H
#define TC_CORE_PAXOS_STATUS_H

#include "core/paxos/entry.h"

struct paxos;

enum paxos_role {
    PAXOS_FOLLOWER,
    PAXOS_CANDIDATE, /* has started a campaign and is collecting promises */
    PAXOS_LEADER,
    PAXOS_EXCLUDED, /* removed by a committed configuration; the driver should delete it */
};

const char *paxos_role_name(enum paxos_role role);

struct paxos_status {
    enum paxos_role role;
    /* The replica leads and has applied its LEAD entry, so it may evaluate writes. Reads must also
     * pass PAXOS_EV_READ. */
    bool serving;
    uint32_t leader; /* replica ID of the presumed leader; 0 if unknown */
    uint64_t ballot; /* that leader's ballot, or this replica's if it is a candidate */
    /* After this replica resigns, its chosen successor until a new leader is known; otherwise 0. */
    uint32_t successor;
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
    bool tree_astray;    /* the B-tree must be replaced: it has entries that a FORCE discarded */
    bool config_settled; /* the current configuration is committed and not joint */
    bool quiet;          /* node heartbeats replace the group's own; it has no deadline */
    uint64_t seal_index; /* index of the sealing entry, committed or not; 0 if none */
};
struct paxos_status paxos_status(const struct paxos *p);
/* Return true if the group has a leader at now_ns as far as this replica knows. That holds if this
 * replica leads with a valid lease, hears from the leader, or learned in a pre-vote that a peer
 * hears from the leader. A group without a leader serves no requests. */
bool paxos_knows_leader(const struct paxos *p, uint64_t now_ns);
/* Return true if the group is quiet and a tick at now_ns would change nothing. */
bool paxos_rests(const struct paxos *p, uint64_t now_ns);
/* Return the entry at `index`, or NULL outside (base, last]. Valid until the next step. */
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
/* Copy up to `cap` peers to `ret` and return how many were copied. The result is 0 unless this
 * replica leads. */
size_t paxos_peers(const struct paxos *p, struct paxos_peer_status *ret, size_t cap);
/* On a quiet follower, heartbeats from the leader's node confirm that the commit index is current.
 * Return the arrival time of the latest such heartbeat. Return 0 if the replica is not a quiet
 * follower. */
uint64_t paxos_fresh_ns(const struct paxos *p);
/* Like paxos_fresh_ns, but return when that heartbeat was sent, so that network delay does not make
 * the replica look fresher than it is. */
uint64_t paxos_complete_ns(const struct paxos *p);
/* Return the current configuration: the latest in the log, committed or not. Valid until the next
 * step. */
const struct quorum_config *paxos_config(const struct paxos *p);
/* Return the configuration in effect at `index` (>= base), for a snapshot taken at that index. */
const struct quorum_config *paxos_config_at(const struct paxos *p, uint64_t index);
/* Return the position of the latest configuration written by a FORCE. Its index is 0 if the log
 * contains none. */
struct paxos_mark paxos_forced(const struct paxos *p);
/* Return true if a snapshot taken at this position belongs to this log's timeline. If a FORCE
 * removed the member that took the snapshot, the snapshot may contain discarded entries and must
 * not be installed. */
bool paxos_may_install(const struct paxos *p, const struct paxos_mark *at);
/* Return the highest index that PAXOS_EV_TRIM accepts: min(checkpoint, archived, commit), or
 * min(archived, commit) without a B-tree. The result never exceeds the durable index. It is below
 * the sealing entry, below any unreadable CONF entry, and below the current configuration's entry
 * if that configuration is joint. A leader also keeps the entries that a responsive follower or
 * learner needs, unless the log exceeds half of PAXOS_LOG_COUNT_MAX. */
uint64_t paxos_trim_max(const struct paxos *p);

/* Return a description of the first violated invariant, or NULL if all hold. The core simulator
 * calls this after every step. */
const char *paxos_violated_invariant(const struct paxos *p);
/* Return true if all invariants hold. TC_VERIFY builds assert this after every step. */
bool paxos_check(const struct paxos *p);

#endif
