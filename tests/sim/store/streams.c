#include "sim/store/streams.h"

struct world_streams world_streams(uint64_t seed) {
    return (struct world_streams){
        .network = sim_stream(seed, "network", 0),
        .faults = sim_stream(seed, "faults", 0),
        .archive = sim_stream(seed, "archive", 0),
        .oracle = sim_stream(seed, "oracle", 0),
        .scrub = sim_stream(seed, "scrub", 0),
        .placement = sim_stream(seed, "placement", 0),
        .splits = sim_stream(seed, "splits", 0),
        .merges = sim_stream(seed, "merges", 0),
        .reshape = sim_stream(seed, "reshape", 0),
        .strand = sim_stream(seed, "strand", 0),
        .missing_replica = sim_stream(seed, "missing replica", 0),
        .addresses = sim_stream(seed, "addresses", 0),
        .lost_quorum = sim_stream(seed, "lost quorum", 0),
        .rollback = sim_stream(seed, "rollback", 0),
    };
}

struct world_node_streams world_node_streams(uint64_t seed, uint32_t node) {
    return (struct world_node_streams){
        .store = sim_stream(seed, "node store", node),
        .clock = sim_stream(seed, "node clock", node),
        .batches = sim_stream(seed, "node batches", node),
        .jobs = sim_stream(seed, "node jobs", node),
        .reads = sim_stream(seed, "node reads", node),
        .saves = sim_stream(seed, "node saves", node),
        .crashes = sim_stream(seed, "node crashes", node),
    };
}

struct world_client_streams world_client_streams(uint64_t seed, uint32_t client) {
    return (struct world_client_streams){
        .operations = sim_stream(seed, "client operations", client),
        .ranges = sim_stream(seed, "client ranges", client),
        .routing = sim_stream(seed, "client routing", client),
        .network = sim_stream(seed, "client network", client),
        .pauses = sim_stream(seed, "client pauses", client),
    };
}
