/* errand: something that is asked of the cluster over rpc while the simulation goes on, as the
 * operator's tool would. */
#ifndef TC_SIM_SUITE_TASK_H
#define TC_SIM_SUITE_TASK_H

#include "catalog/catalog.h"
#include "proto/storage.pb-c.h"
#include "sim/suite/suite.h"

enum {
    SUITE_FIRST_TABLE_ID = 100, /* below are the system's */
};

struct suite_task {
    struct suite *suite;
    void (*run)(struct suite_task *e, struct catalog *c); /* on the fiber; may block */
    uint32_t storage_count;
    char addrs[SUITE_PROCS_MAX][32];
    Tercet__Pb__NodeInfoReply
        *infos[SUITE_PROCS_MAX]; /* after suite_task_get_node_info; NULL: silent */
    bool done;                   /* if the host dies it never is */
    tc_err err;
    char text[SUITE_FAILURE_BYTES]; /* what run found out */
    uint64_t at_ms;                 /* for run: a moment that is asked for */
};

/* Begin it on a fiber of host, which is alive. */
struct suite_task *suite_task_new(struct suite *s, struct suite_proc *host,
                                  void (*run)(struct suite_task *e, struct catalog *c));
/* From run: NodeInfo of every storage node. */
void suite_task_get_node_info(struct suite_task *e, struct catalog *c);
/* Once it is done. */
void suite_task_free(struct suite_task *e);

#endif
