/* The simulated struct rpc: a fiber that runs callbacks in the order in which they were posted. */
#include "rpc/poll.h"

#include "base/assert.h"
#include "sim/suite/net/wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct post {
    struct tc_list link;
    wire_fn fn;
    void *arg;
};

bool wire_alive(const struct rpc *rpc) {
    return rpc->proc->alive && rpc->proc->incarnation == rpc->incarnation;
}

void wire_post(struct rpc *rpc, wire_fn fn, void *arg) {
    if (!wire_alive(rpc))
        return;
    struct post *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->fn = fn;
    p->arg = arg;
    tc_list_push_back(&rpc->posts, &p->link);
    suite_wake(rpc->proc, rpc->poller ? (void *)&rpc->poller : rpc, /* all= */ true);
}

/* Run the oldest posted callback. Return false if there is none. */
static bool run_callback(struct rpc *rpc) {
    struct tc_list *l = tc_list_pop_front(&rpc->posts);
    if (l == NULL)
        return false;
    struct post *p = TC_CONTAINER(l, struct post, link);
    p->fn(p->arg);
    free(p);
    return true;
}

static void *run_callbacks(void *arg) {
    struct rpc *rpc = arg;
    for (;;) {
        rpc->running = true;
        while (rpc->poller == NULL && run_callback(rpc))
            ;
        rpc->running = false;
        suite_wake(rpc->proc, &rpc->running, /* all= */ true);
        if (rpc->stopping)
            return NULL;
        if (rpc->poller || tc_list_empty(&rpc->posts))
            (void)suite_park(rpc, UINT64_MAX);
    }
}

void rpc_poll_begin(struct rpc *rpc) {
    rpc->poller = suite_fiber_self();
    while (rpc->running) /* callbacks keep their order */
        (void)suite_park(&rpc->running, UINT64_MAX);
}

void rpc_poll_ready(struct rpc *rpc) {
    TC_ASSERT(rpc->poller == suite_fiber_self());
    size_t count = 0;
    while (run_callback(rpc))
        count++;
    rpc->is_busy = count > 1;
}

bool rpc_poll_is_busy(const struct rpc *rpc) {
    return rpc->is_busy;
}

void rpc_poll(struct rpc *rpc, uint64_t until_ns) {
    for (;;) {
        rpc_poll_ready(rpc);
        uint64_t now_ns = suite_proc_mono_ns(rpc->proc);
        if (rpc->woken || now_ns >= until_ns)
            break;
        if (tc_list_empty(&rpc->posts))
            (void)suite_park(&rpc->poller, until_ns == UINT64_MAX
                                               ? UINT64_MAX
                                               : rpc->proc->suite->now_ns + until_ns - now_ns);
    }
    rpc->woken = false;
}

void rpc_poll_wake(struct rpc *rpc) {
    rpc->woken = true;
    suite_wake(rpc->proc, &rpc->poller, /* all= */ true);
}

void rpc_poll_end(struct rpc *rpc) {
    rpc->poller = NULL;
    suite_wake(rpc->proc, rpc, /* all= */ true);
}

/* A polling fiber that blocks on a callback must first hand the callbacks back to the rpc fiber. */
bool wire_poll_pause(struct rpc *rpc) {
    bool polls = rpc->poller != NULL && rpc->poller == suite_fiber_self();
    if (polls)
        rpc_poll_end(rpc);
    return polls;
}

void wire_poll_resume(struct rpc *rpc, bool paused) {
    if (paused)
        rpc_poll_begin(rpc);
}

static const char *copy_name(char *to, const char *from) {
    snprintf(to, RPC_NAME_BYTES_MAX, "%s", from ? from : "");
    return to;
}

tc_err rpc_start(const struct rpc_config *config, struct rpc **ret_rpc) {
    struct rpc *r = calloc(1, sizeof *r);
    TC_ASSERT(r != NULL);
    r->proc = suite_proc_self();
    r->incarnation = r->proc->incarnation;
    r->self = (struct rpc_identity){
        copy_name(r->cluster, config->self.cluster), copy_name(r->daemon, config->self.daemon),
        copy_name(r->node, config->self.node), copy_name(r->zone, config->self.zone)};
    tc_list_init(&r->posts);
    tc_list_init(&r->peers);
    tc_list_init(&r->servers);
    tc_list_init(&r->calls);
    tc_list_push_back(&r->proc->rpcs, &r->link);
    r->fiber = suite_fiber_new(r->proc, "rpc", run_callbacks, r);
    *ret_rpc = r;
    return TC_OK;
}

void rpc_stop(struct rpc *rpc) {
    if (rpc == NULL)
        return;
    while (!tc_list_empty(&rpc->servers))
        rpc_server_stop(TC_CONTAINER(rpc->servers.next, struct rpc_server, link));
    while (!tc_list_empty(&rpc->peers))
        rpc_peer_close(TC_CONTAINER(rpc->peers.next, struct rpc_peer, link));
    wire_calls_finish(rpc);
    rpc->stopping = true;
    suite_wake(rpc->proc, rpc, /* all= */ true);
    (void)suite_fiber_join(rpc->fiber);
    tc_list_remove(&rpc->link);
    free(rpc);
}

/* Nothing to do: frames that are queued at the same time already leave as one message. */
void rpc_hold(struct rpc *rpc) {
    (void)rpc;
}

void rpc_release(struct rpc *rpc) {
    (void)rpc;
}

void rpc_stats(const struct rpc *rpc, struct rpc_stats *ret_stats) {
    *ret_stats = rpc->stats;
}

uint32_t wire_port(const struct suite *s, uint32_t proc, uint32_t store) {
    return WIRE_PORT_BASE + proc * s->swarm.stores + store;
}

static uint32_t port_of(const char *target) {
    const char *colon = strrchr(target, ':');
    TC_ASSERT(colon != NULL);
    return (uint32_t)strtoul(colon + 1, NULL, 10);
}

uint32_t wire_proc_of(const char *target) {
    if (port_of(target) >= REGION_PORT_BASE)
        return port_of(target) - REGION_PORT_BASE;
    return (port_of(target) - WIRE_PORT_BASE) / suite_current->swarm.stores;
}

struct rpc_server *wire_listener(struct suite *s, const char *target) {
    uint32_t id = wire_proc_of(target);
    if (id >= s->proc_count || !s->procs[id].alive)
        return NULL;
    struct suite_proc *p = &s->procs[id];
    for (struct tc_list *l = p->rpcs.next; l != &p->rpcs; l = l->next) {
        struct rpc *rpc = TC_CONTAINER(l, struct rpc, link);
        for (struct tc_list *k = rpc->servers.next; k != &rpc->servers; k = k->next) {
            struct rpc_server *server = TC_CONTAINER(k, struct rpc_server, link);
            if (server->port == port_of(target))
                return server;
        }
    }
    return NULL;
}
