/* query: one RPC to a daemon, sent from the scheduler's stack through an existing process. */
#ifndef TC_SIM_SUITE_QUERY_H
#define TC_SIM_SUITE_QUERY_H

#include "sim/suite/suite.h"

struct suite_query {
    const char *caller; /* the name of any live process, which sends the RPC */
    uint32_t deadline_ms;
    uint32_t store;        /* the index of the store, if the target is a storage process */
    struct tc_buf request; /* a packed message */
    struct tc_buf reply;   /* a packed message, valid until suite_query_deinit */
    tc_err err;
    /* private */
    char target[32];
    const char *method;
    bool done;
};

/* Call a method of a process and run the simulation until it responds. Return true on success. */
bool suite_query_run(struct suite *s, struct suite_query *q, const char *process,
                     const char *method);
void suite_query_deinit(struct suite_query *q);

#endif
