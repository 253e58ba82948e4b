/* Feeds the heat history from the stores and the model, and serves it to consoles.
 *
 * The worker calls all functions. The RPC method runs on an RPC thread, and takes the lock. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_HEAT_H
#define TC_SERVICES_AUTOADMIN_SHELL_HEAT_H

#include "../model/model.h"
#include "history.h"
#include "rpc/server.h"

#include <pthread.h>

/* Initialize the lock, and zero the rest. */
struct shell_heat {
    pthread_mutex_t lock;
    struct history history;
    uint64_t recorded_ms; /* Unix time of history.now; 0 unless this instance records */
};

/* If a tick has ended, poll the reachable stores and record it. The caller must hold the lease. */
void shell_heat_record(struct shell_heat *s, struct rpc *rpc, const struct model *m,
                       const struct plan_limited *limited, uint64_t now_ns);
/* Free the history, and reject requests until the next tick is recorded. */
void shell_heat_clear(struct shell_heat *s);
struct rpc_method shell_heat_method(struct shell_heat *s);

#endif
