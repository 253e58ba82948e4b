/* Holds a copy of the IAM identities for routers that cannot read the system tables. */
#include "memds/shell_private.h"

/* Runs on an RPC thread. */
void shell__identities(void *user, struct rpc_call *call, struct tc_slice payload) {
    struct shell *s = user;
    struct tc_buf out = {0};
    (void)pthread_mutex_lock(&s->lock);
    const tc_err err = mirror_serve(&s->identities, payload, daemon_now_ns() / 1000000, &out);
    (void)pthread_mutex_unlock(&s->lock);
    rpc_call_reply(call, err, tc_buf_slice(&out));
    tc_buf_deinit(&out);
}
