/* Checks a run of the simulated core against the rules of models/trace.pml.
 *
 * The trace observes every step of every node (sim_observer) and translates it into steps of the
 * model machine. It rejects the run at the first step that the rules forbid, or after which the
 * machine and the node differ. The machine's nodes represent durable state: a step is taken when
 * its write becomes durable, and a restarted node must recover one of the states along that
 * sequence.
 *
 * Runs must have one configuration, no trimming and no rot, because the model has no snapshots,
 * membership changes or unreadable entries. Leases and reads are not checked. */
#ifndef TC_TESTS_MODEL_TRACE_H
#define TC_TESTS_MODEL_TRACE_H

#include "model/machine/machine.h"
#include "sim/core/cluster.h"

struct trace_node {
    struct tc_buf pending; /* struct trace_item[], oldest first */
    uint64_t seq;          /* sequence number of the newest write */
    uint64_t durable_seq;
    enum paxos_role role;
    uint64_t ballot;
    uint64_t commit;
};

struct trace {
    struct machine machine;
    struct trace_node nodes[SIM_NODES_MAX];
    struct sim_observer observer; /* pass this to the simulator */
    uint64_t step_count;          /* steps of the model machine */
    uint64_t restart_count;
    bool rejected;
    char why[SIM_TEXT_MAX];
};

void trace_init(struct trace *t, uint32_t nodes);
void trace_deinit(struct trace *t);

#endif
