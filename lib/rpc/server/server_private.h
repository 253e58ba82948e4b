/* Declarations shared by server.c, conn.c and call.c. */
#ifndef TC_RPC_SERVER_PRIVATE_H
#define TC_RPC_SERVER_PRIVATE_H

#include "rpc/rpc_private.h"

struct rpc_server {
    struct tc_list link; /* rpc->servers */
    struct rpc *rpc;
    grpc_server *server;
    struct rpc_server_config config; /* config.listen is cleared after the start */
    struct rpc_method *methods;
    struct rpc__tls_served served;
    int port;
    struct rpc__tag shut;
    pthread_mutex_t lock; /* guards the fields below */
    pthread_cond_t changed;
    struct tc_list conns, calls;
    uint32_t conn_count, call_count, accept_count;
    bool stopping, shut_done;
};

/* What a client's certificate says. */
struct rpc__caller {
    enum rpc_role role;
    char region[RPC_NAME_BYTES_MAX]; /* "" within a cluster */
};

/* role.c: determines what a client's role may do. */
bool rpc__role_may_call(enum rpc_role role, const char *method);
bool rpc__role_may_send(enum rpc_role role, uint32_t kind);

/* Accept a new stream that the server has already counted in conn_count. */
void rpc__conn_accept(struct rpc_server *server, grpc_call *call);
/* Return true if the connection has nothing left to send. */
bool rpc__conn_idle(struct tc_list *link);
/* Close the connection of this list entry. The caller holds the server's lock, so the connection
 * cannot be freed meanwhile. */
void rpc__conn_cut(struct tc_list *link);
/* Accept a unary call that the server has already counted in call_count. */
void rpc__call_accept(struct rpc_server *server, grpc_call *call, const struct rpc_method *method,
                      const struct rpc__caller *caller, gpr_timespec deadline);
/* Respond to a call without running a handler. The response is either a gRPC status alone, or
 * status OK together with `err`. The call must be counted in call_count. */
void rpc__call_refuse(struct rpc_server *server, grpc_call *call, grpc_status_code status,
                      tc_err err, const char *why);

#endif
