/* Ballots identify and order leadership terms. They are plain numbers; a higher one is later. */
#ifndef TC_CORE_PAXOS_BALLOT_H
#define TC_CORE_PAXOS_BALLOT_H

#include <stdint.h>

enum {
    PAXOS_ROUND_BITS = 40,
    PAXOS_RID_BITS = 24,
    /* A forced recovery (PAXOS_EV_FORCE) starts a new generation. A configuration version and a
     * ballot's round both store the generation in their high bits. These constants give the number
     * of bits below the generation. */
    PAXOS_GENERATION_VERSION_BITS = 32,
    PAXOS_GENERATION_ROUND_BITS = 28,
    PAXOS_GENERATIONS_MAX = 1 << 12,
};

/* A ballot has the round in its high 40 bits and its owner's replica ID in the low 24. The value 0
 * precedes all ballots. */
static inline uint64_t paxos_ballot(uint64_t round, uint32_t replica_id) {
    return round << PAXOS_RID_BITS | replica_id;
}
static inline uint64_t paxos_ballot_round(uint64_t ballot) {
    return ballot >> PAXOS_RID_BITS;
}
static inline uint64_t paxos_ballot_generation(uint64_t ballot) {
    return paxos_ballot_round(ballot) >> PAXOS_GENERATION_ROUND_BITS;
}
static inline uint32_t paxos_ballot_replica_id(uint64_t ballot) {
    return (uint32_t)(ballot & ((1u << PAXOS_RID_BITS) - 1));
}

/* Return the ballot that all replicas of a new child group have promised from the start: the ballot
 * with round 1 whose owner is the replica that led the parent (for a merge, the left parent). */
static inline uint64_t paxos_child_ballot(uint64_t split_ballot) {
    return paxos_ballot(1, paxos_ballot_replica_id(split_ballot));
}

static inline uint64_t paxos_generation(uint64_t config_version) {
    return config_version >> PAXOS_GENERATION_VERSION_BITS;
}

#endif
