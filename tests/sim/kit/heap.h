/* sim_heap: the pending events of a simulation, ordered by virtual time.
 *
 * Ties are broken by scheduling order, never by address, so that a seed always gives the same
 * run. Memory: heap, through tc_buf. The caller owns each event's data.
 */
#ifndef TC_SIM_HEAP_H
#define TC_SIM_HEAP_H

#include "base/buf.h"

struct sim_event {
    uint64_t at_ns;
    uint64_t seq;
    uint32_t kind;
    uint32_t node;
    uint64_t arg;
    void *data;
};

struct sim_heap {
    struct tc_buf mem;
    uint64_t next_seq;
};

void sim_heap_deinit(struct sim_heap *h);
void sim_heap_push(struct sim_heap *h, struct sim_event ev);
/* Remove the earliest event. Return false if the heap is empty. */
bool sim_heap_pop(struct sim_heap *h, struct sim_event *ret_event);

#endif
