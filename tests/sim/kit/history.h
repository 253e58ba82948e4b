/* sim_history: checks the linearizability of reads, writes and conditional writes.
 *
 * Every response carries the version (log index) of the value read or written, which fixes the
 * order of operations without a search. A read is valid if its version is at least the newest
 * version of the key that any client had seen before the read was invoked. A write's version
 * must be higher than that. Equal versions must have equal values. Each operation is checked
 * when it completes; one with an unknown outcome is never completed.
 *
 * Memory: heap. A zeroed struct is an empty history.
 */
#ifndef TC_SIM_HISTORY_H
#define TC_SIM_HISTORY_H

#include "base/map.h"

enum {
    SIM_HISTORY_KEYS_MAX = 64,
};

enum sim_op_kind {
    SIM_READ,
    SIM_WRITE,
    SIM_CONDITIONAL, /* write if the key's version is still `expected` */
};

struct sim_op {
    enum sim_op_kind kind;
    uint32_t key;
    uint64_t value;    /* written; unique */
    uint64_t expected; /* CONDITIONAL */
    uint64_t floor;    /* set by invoke */
};

struct sim_history {
    uint64_t told[SIM_HISTORY_KEYS_MAX]; /* per key, the newest version that a client has seen */
    struct tc_map values;                /* version -> value, from all responses */
    uint64_t completed_count;
};

void sim_history_deinit(struct sim_history *h);
void sim_history_invoke(struct sim_history *h, struct sim_op *op);
/* Complete a read, or a write whose condition failed. Version 0 means that the key was never
 * written. Return a description of the violation, or NULL. */
const char *sim_history_read(struct sim_history *h, const struct sim_op *op, uint64_t version,
                             uint64_t value);
/* Complete an acknowledged write; `before` is the version that it replaced. Return a description
 * of the violation, or NULL. */
const char *sim_history_write(struct sim_history *h, const struct sim_op *op, uint64_t version,
                              uint64_t before);

#endif
