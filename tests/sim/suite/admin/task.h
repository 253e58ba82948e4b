/* task: a function that uses RPCs and the catalog, as the `tercet` command does. It runs on a
 * fiber of an existing process, concurrently with the rest of the simulation. */
#ifndef TC_SIM_SUITE_TASK_H
#define TC_SIM_SUITE_TASK_H

#include "cluster/catalog/catalog.h"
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
    Tercet__Pb__NodeInfoReply *infos[SUITE_PROCS_MAX]; /* by node; NULL: unreachable */
    bool done;                                         /* remains false if the host dies */
    tc_err err;
    char text[SUITE_FAILURE_BYTES]; /* set by run: a description of the result */
    uint64_t at_ms;                 /* input for run: a restore point */
    void *user;                     /* any other input */
};

/* Start a task on `host`, which must be alive. */
struct suite_task *suite_task_new(struct suite *s, struct suite_proc *host,
                                  void (*run)(struct suite_task *e, struct catalog *c));
/* Fill e->infos with the NodeInfo of every storage node. Call it from `run`. */
void suite_task_get_node_info(struct suite_task *e, struct catalog *c);
/* Free a task that is done. */
void suite_task_free(struct suite_task *e);

#endif
