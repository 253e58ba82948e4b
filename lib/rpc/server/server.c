#include "rpc/server/server_private.h"

#include "base/alloc.h"
#include "env/posix/millis.h"
#include "proto/methods.h"

#include <grpc/byte_buffer.h>
#include <grpc/slice.h>
#include <time.h>

enum {
    ACCEPTS = 16, /* concurrent accepts, which limit the calls that wait inside gRPC */
};

struct accept {
    struct rpc__tag tag;
    struct rpc_server *server;
    grpc_call *call;
    grpc_call_details details;
    grpc_metadata_array metadata;
};

static void post_accept(struct accept *a) {
    struct rpc_server *s = a->server;
    grpc_call_details_init(&a->details);
    grpc_metadata_array_init(&a->metadata);
    grpc_completion_queue *cq = s->rpc->cq;
    grpc_call_error e = grpc_server_request_call(s->server, &a->call, &a->details, &a->metadata, cq,
                                                 cq, rpc__tag_give(&a->tag));
    TC_ASSERT(e == GRPC_CALL_OK);
}

static const struct rpc_method *find_method(const struct rpc_server *s, const char *name) {
    for (size_t i = 0; i < s->config.method_count; i++)
        if (strcmp(s->methods[i].name, name) == 0)
            return &s->methods[i];
    return NULL;
}

/* Increment *count and return true if the server has room for another call. */
static bool admit_call(struct rpc_server *s, uint32_t *count, uint32_t max) {
    pthread_mutex_lock(&s->lock);
    bool ok = !s->stopping && *count < max;
    *count += ok;
    pthread_mutex_unlock(&s->lock);
    return ok;
}

static void admit_always(struct rpc_server *s) {
    pthread_mutex_lock(&s->lock);
    s->call_count++;
    pthread_mutex_unlock(&s->lock);
}

static void reject_call(struct rpc_server *s, grpc_call *call, grpc_status_code status, tc_err err,
                        const char *why) {
    admit_always(s);
    rpc__call_refuse(s, call, status, err, why);
}

static void dispatch_call(struct rpc_server *s, grpc_call *call, const char *name,
                          const struct rpc__caller *caller, gpr_timespec deadline) {
    bool stream = strcmp(name, RPC_STREAM_OPEN) == 0 && s->config.on_frames != NULL;
    const struct rpc_method *method = find_method(s, name);
    if (!stream && method == NULL)
        reject_call(s, call, GRPC_STATUS_UNIMPLEMENTED, TC_OK, "no such method");
    else if (stream && admit_call(s, &s->conn_count, s->config.conns_max))
        rpc__conn_accept(s, call);
    else if (!stream && admit_call(s, &s->call_count, s->config.calls_max))
        rpc__call_accept(s, call, method, caller, deadline);
    else if (stream)
        reject_call(s, call, GRPC_STATUS_UNAVAILABLE, TC_OK, "too many streams");
    else
        reject_call(s, call, GRPC_STATUS_OK, TC_EBUSY, "");
}

/* A unary call names its cluster in its metadata. A call that names none is accepted. */
static bool is_of_cluster(const struct rpc *rpc, const grpc_metadata_array *metadata) {
    for (size_t i = 0; i < metadata->count; i++)
        if (grpc_slice_str_cmp(metadata->metadata[i].key, RPC__CLUSTER_KEY) == 0)
            return grpc_slice_str_cmp(metadata->metadata[i].value, rpc->cluster) == 0;
    return true;
}

static void reject_other_cluster(struct rpc_server *s, grpc_call *call, const char *method) {
    RPC__COUNT(s->rpc, hello_refused, 1);
    rpc__log(s->rpc, TC_EAUTH, "call from another cluster refused: method=%s", method);
    reject_call(s, call, GRPC_STATUS_OK, TC_EAUTH, "");
}

static void reject_caller(struct rpc_server *s, grpc_call *call, const char *method,
                          const char *why) {
    bool stream = strcmp(method, RPC_STREAM_OPEN) == 0;
    RPC__COUNT(s->rpc, hello_refused, 1);
    rpc__log(s->rpc, TC_EAUTH, "call refused: method=%s why=\"%s\"", method, why);
    reject_call(s, call, stream ? GRPC_STATUS_FAILED_PRECONDITION : GRPC_STATUS_OK, TC_EAUTH,
                stream ? why : "");
}

static void authorize_call(struct rpc_server *s, grpc_call *call, const char *method,
                           gpr_timespec deadline) {
    struct rpc__caller caller = {.role = rpc__role_of(call)};
    const char *why = NULL;
    if (!rpc__role_may_call(caller.role, method))
        why = "the role in the client's certificate does not allow this call";
    else if (s->rpc->region[0] != '\0')
        why = rpc__trust_check_client(s->rpc, call, caller.region);
    if (why)
        reject_caller(s, call, method, why);
    else
        dispatch_call(s, call, method, &caller, deadline);
}

static void on_accept(struct rpc__tag *tag, bool ok) {
    struct accept *a = TC_CONTAINER(tag, struct accept, tag);
    struct rpc_server *s = a->server;
    char name[256];
    rpc__slice_text(a->details.method, name, sizeof name);
    grpc_call *call = a->call;
    gpr_timespec deadline = a->details.deadline;
    bool ours = is_of_cluster(s->rpc, &a->metadata);
    grpc_call_details_destroy(&a->details);
    grpc_metadata_array_destroy(&a->metadata);
    pthread_mutex_lock(&s->lock);
    bool again = ok && !s->stopping;
    pthread_mutex_unlock(&s->lock);
    if (ok && !ours)
        reject_other_cluster(s, call, name);
    else if (ok)
        authorize_call(s, call, name, deadline);
    if (again) { /* gRPC fails the accept if the server has been shut down */
        post_accept(a);
        return;
    }
    free(a);
    pthread_mutex_lock(&s->lock);
    s->accept_count--;
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->lock);
}

static void on_shut(struct rpc__tag *tag, bool ok) {
    struct rpc_server *s = TC_CONTAINER(tag, struct rpc_server, shut);
    (void)ok;
    pthread_mutex_lock(&s->lock);
    s->shut_done = true;
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->lock);
}

static bool is_valid_config(const struct rpc_server_config *c) {
    if (!rpc__target_ok(c->listen) || c->method_count > RPC_METHODS_MAX)
        return false;
    for (size_t i = 0; i < c->method_count; i++)
        if (c->methods[i].name == NULL || c->methods[i].name[0] != '/' || c->methods[i].fn == NULL)
            return false;
    return true;
}

static struct rpc_server *create_server(struct rpc *rpc, const struct rpc_server_config *c) {
    struct rpc_server *s = tc_calloc(1, sizeof *s);
    s->rpc = rpc;
    s->config = *c;
    s->config.conns_max = c->conns_max ? c->conns_max : 1024;
    s->config.calls_max = c->calls_max ? c->calls_max : 256;
    s->config.idle_ms = c->idle_ms ? c->idle_ms : 7000;
    s->config.grace_ms = c->grace_ms ? c->grace_ms : 1000;
    s->config.listen = NULL;
    s->config.methods = NULL;
    s->methods = tc_calloc(c->method_count + 1, sizeof s->methods[0]);
    if (c->method_count)
        memcpy(s->methods, c->methods, c->method_count * sizeof s->methods[0]);
    s->shut.fn = on_shut;
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->changed, NULL);
    tc_list_init(&s->conns);
    tc_list_init(&s->calls);
    return s;
}

static void destroy_server(struct rpc_server *s) {
    grpc_server_destroy(s->server);
    pthread_mutex_destroy(&s->lock);
    pthread_cond_destroy(&s->changed);
    free(s->methods);
    free(s);
}

/* gRPC requires a shutdown before destroy, even if the server never started. wait_for_shutdown
 * waits for its tag. */
static void begin_shutdown(struct rpc_server *s) {
    grpc_server_shutdown_and_notify(s->server, s->rpc->cq, rpc__tag_give(&s->shut));
}

static void wait_for_shutdown(struct rpc_server *s) {
    bool paused = rpc__poll_pause(s->rpc);
    pthread_mutex_lock(&s->lock);
    while (!s->shut_done || s->accept_count || s->conn_count || s->call_count)
        pthread_cond_wait(&s->changed, &s->lock);
    pthread_mutex_unlock(&s->lock);
    rpc__poll_resume(s->rpc, paused);
}

tc_err rpc_server_start(struct rpc *rpc, const struct rpc_server_config *config,
                        struct rpc_server **ret_server) {
    if (!is_valid_config(config))
        return TC_EINVAL;
    struct rpc_server *s = create_server(rpc, config);
    s->server = rpc__server_new(rpc, config->listen, s->config.calls_max + s->config.conns_max);
    grpc_server_register_completion_queue(s->server, rpc->cq, NULL);
    s->served.rpc = rpc;
    s->port = rpc__server_bind(&s->served, s->server, config->listen);
    grpc_server_start(s->server);
    if (s->port == 0) {
        rpc__log(rpc, TC_EUNAVAILABLE, "cannot listen: address=%s", config->listen);
        begin_shutdown(s);
        wait_for_shutdown(s);
        destroy_server(s);
        return TC_EUNAVAILABLE;
    }
    pthread_mutex_lock(&rpc->lock);
    tc_list_push_back(&rpc->servers, &s->link);
    pthread_mutex_unlock(&rpc->lock);
    *ret_server = s;
    s->accept_count = ACCEPTS;
    for (size_t i = 0; i < ACCEPTS; i++) {
        struct accept *a = tc_calloc(1, sizeof *a);
        a->tag.fn = on_accept;
        a->server = s;
        post_accept(a);
    }
    return TC_OK;
}

uint16_t rpc_server_port(const struct rpc_server *server) {
    return (uint16_t)server->port;
}

/* Return true if no response is queued and no call is waiting for its handler. */
static bool is_drained(struct rpc_server *s) {
    pthread_mutex_lock(&s->lock);
    bool idle = s->call_count == 0;
    for (struct tc_list *l = s->conns.next; idle && l != &s->conns; l = l->next)
        idle = rpc__conn_idle(l);
    pthread_mutex_unlock(&s->lock);
    return idle;
}

static void wait_until_drained(struct rpc_server *s) {
    uint64_t end_ns = rpc__now_ns() + (uint64_t)s->config.grace_ms * 1000000U;
    bool paused = rpc__poll_pause(s->rpc);
    while (!is_drained(s) && rpc__now_ns() < end_ns)
        posix_sleep_ms(2);
    rpc__poll_resume(s->rpc, paused);
}

void rpc_server_stop(struct rpc_server *s) {
    if (s == NULL)
        return;
    pthread_mutex_lock(&s->rpc->lock);
    tc_list_remove(&s->link);
    pthread_mutex_unlock(&s->rpc->lock);
    pthread_mutex_lock(&s->lock);
    s->stopping = true;
    pthread_mutex_unlock(&s->lock);
    begin_shutdown(s);
    wait_until_drained(s);
    pthread_mutex_lock(&s->lock);
    for (struct tc_list *l = s->conns.next; l != &s->conns; l = l->next)
        rpc__conn_cut(l);
    pthread_mutex_unlock(&s->lock);
    grpc_server_cancel_all_calls(s->server);
    wait_for_shutdown(s);
    destroy_server(s);
}
