/* A leader replaces lost members and moves replicas on request. core/heal decides what to do,
 * and this module performs it.
 *
 * The state here lasts for one term, and the next leader starts over. If a joint configuration
 * is already in the log, the next leader completes it.
 */
#ifndef TC_ENGINE_STORE_HEAL_HEAL_H
#define TC_ENGINE_STORE_HEAL_HEAL_H

#include "core/heal/heal.h"
#include "engine/store/runtime/call.h"

enum {
    HEAL_PEERS_MAX = QUORUM_VOTERS_MAX + PAXOS_LEARNERS_MAX,
};

struct store_heal {
    struct heal_change change;
    Tercet__Pb__Member *new_member; /* owned; NULL if no change is in progress */
    uint64_t base_index;            /* index at which the new member's log begins */
    uint64_t create_call;           /* id of the outstanding CreateReplica call; 0: none */
    /* Highest id issued in this term; even a failed creation may have used it. */
    uint32_t replica_id_highest;
    uint32_t asked_replica_id; /* the member about which a second opinion was requested */
    enum heal_opinion opinion; /* that second opinion */
    uint64_t opinion_until_ns; /* when the opinion expires */
    uint64_t snapshot_ns;      /* earliest time to start a snapshot */
};

void store__heal_tick(struct replica *r, uint64_t now_ns);
/* Return true if there is no membership work that needs attention in every tick. */
bool store__heal_is_idle(const struct replica *r);
/* Discard the state at the end of a term, or before the replica is freed. */
void store__heal_reset(struct replica *r);
void store__heal_free(struct replica *r);
/* Process the responses to CreateReplica and ReplicaAlive calls, respectively. `r` may be NULL
 * for store__heal_created. */
void store__heal_created(struct store *s, struct replica *r, const struct store_call *c,
                         tc_err err);
void store__heal_confirmed(struct replica *r, const struct store_call *c, tc_err err,
                           enum heal_opinion opinion);
/* Send a snapshot or a new log base to a member whose log ends before the leader's log begins. */
void store__heal_below_base(struct replica *r, uint32_t replica_id);
/* Delay the next snapshot, because the receiver rejected this one. */
void store__heal_snapshot_rejected(struct replica *r);

/* Start adding a replica on `node`. The new replica replaces the member `remove_replica_id`, or
 * no member if that is 0.
 *   Errors   TC_EBUSY   another change is in progress
 *            TC_ELIMIT  the replica ids are exhausted */
TC_MUST_USE tc_err store__heal_begin(struct replica *r, const Tercet__Pb__DirectoryNode *node,
                                     uint32_t remove_replica_id, bool requested);
/* Abandon the change in progress, unless it has already altered the configuration. */
void store__heal_abandon(struct replica *r);
/* Report the progress of the membership change in `ret`. Does nothing if there is no such
 * change. */
void store__heal_progress(const struct replica *r, Tercet__Pb__ChangeReplicaReply *ret);
/* Fill in the leader's view of the other members, and return their number. */
size_t store__heal_peers(const struct replica *r, uint64_t now_ns,
                         struct heal_peer peers[HEAL_PEERS_MAX]);

#endif
