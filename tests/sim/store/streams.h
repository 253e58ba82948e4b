/* The random streams of the store simulator. Each component draws from its own stream, so that an
 * extra draw in one component does not change what the others do. The file systems, the swarm and
 * the components that have their own state struct derive their streams in the same way. */
#ifndef TC_SIM_STORE_STREAMS_H
#define TC_SIM_STORE_STREAMS_H

#include "sim/kit/stream.h"

struct world_streams {
    struct tc_prng network;
    struct tc_prng faults;
    struct tc_prng archive;
    struct tc_prng oracle;
    struct tc_prng scrub;
    struct tc_prng placement;
    struct tc_prng splits;
    struct tc_prng merges;
    struct tc_prng reshape;
    struct tc_prng strand;
    struct tc_prng missing_replica;
    struct tc_prng addresses;
    struct tc_prng lost_quorum;
    struct tc_prng rollback;
};

struct world_node_streams {
    struct tc_prng store; /* random numbers of the store itself */
    struct tc_prng clock;
    struct tc_prng batches; /* timing of log batches */
    struct tc_prng jobs;    /* timing of worker jobs */
    struct tc_prng reads;   /* timing of reads */
    struct tc_prng saves;   /* timing of saves of small files */
    struct tc_prng crashes; /* what reaches the disk in a crash, and restarts */
};

struct world_client_streams {
    struct tc_prng operations; /* group, key and kind of each operation */
    struct tc_prng ranges;     /* limit and direction of range reads */
    struct tc_prng routing;    /* which node and group are tried */
    struct tc_prng network;    /* loss and delay of requests and responses */
    struct tc_prng pauses;     /* think time and retry delays */
};

struct world_streams world_streams(uint64_t seed);
struct world_node_streams world_node_streams(uint64_t seed, uint32_t node);
struct world_client_streams world_client_streams(uint64_t seed, uint32_t client);

#endif
