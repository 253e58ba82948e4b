/* ask: what a tool asks a daemon over rpc, from a fiber of some process. */
#ifndef TC_SIM_SUITE_QUERY_H
#define TC_SIM_SUITE_QUERY_H

#include "sim/suite/suite.h"

/* Let virtual time pass until the condition holds; false: it did not within the time. */
bool suite_run_until(struct suite *s, uint64_t ns, bool (*holds)(struct suite *s));

struct suite_query {
    const char *caller; /* a process that lives; any can ask */
    uint32_t deadline_ms;
    uint32_t store;        /* which of a storage process's, from 0 */
    struct tc_buf request; /* a packed message */
    struct tc_buf reply;   /* likewise, until suite_query_deinit */
    tc_err err;
    /* ask.c */
    char target[32];
    const char *method;
    bool done;
};

/* Ask a process, and let time pass until it has answered. */
bool suite_query_run(struct suite *s, struct suite_query *q, const char *process,
                     const char *method);
void suite_query_deinit(struct suite_query *q);

#endif
