#include "daemon/rpc/event_exchange.h"

#include "base/array.h"
#include "base/minmax.h"
#include "base/prng.h"
#include "daemon/discovery.h"
#include "env/posix/posix.h"
#include "proto/arena.h"
#include "proto/methods.h"
#include "rpc/unary.h"

#include <pthread.h>
#include <stdio.h>

enum {
    PEERS_MAX = 256,
    DELAY_ROUNDS_MAX = 16,
};

struct peer {
    struct event_exchange *exchange;
    char address[RPC_NAME_BYTES_MAX];
    uint64_t history_id, received; /* the position in its history */
    uint64_t sent, sending;        /* sequences of this daemon's history */
    uint32_t backoff_rounds;       /* doubles with each failed call; 0 after a response */
    uint32_t wait_rounds;          /* until the next call */
    uint32_t refill_rounds; /* until a restarted peer is sent the events after refill_sequence */
    uint64_t refill_sequence;
    struct tc_prng prng;
    bool is_listed;
    bool is_polled;
    bool lacks_history; /* an older release, which sends its whole report instead */
};

struct event_exchange {
    struct events *events;
    struct rpc *rpc;
    const char **entries; /* of the options */
    size_t entry_count;
    struct peer *peers;
    size_t peer_count, turn;
    struct tc_prng prng; /* seeds those of the peers */
    pthread_mutex_t lock;
    pthread_cond_t progress;
    size_t completed; /* under `lock`; a peer belongs to its call until that is counted here */
};

/* These options connect all kinds of daemon, and only where connections exist anyway. */
static bool names_peers(const struct daemon_option *row) {
    static const char *const names[] = {"storage", "memds", "peers", "gac", "archiver", "scrubber"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(row->name, names[i]) == 0)
            return row->type == DAEMON_OPTION_ADDRS;
    return false;
}

static void add_entries(struct event_exchange *x, const struct daemon_addrs *addrs) {
    for (size_t i = 0; i < addrs->count; i++) {
        TC_GROW(x->entries, x->entry_count);
        x->entries[x->entry_count++] = addrs->items[i];
    }
}

struct event_exchange *event_exchange_new(struct events *events, struct rpc *rpc,
                                          const struct daemon_options *options) {
    struct event_exchange *x = tc_calloc(1, sizeof *x);
    x->events = events;
    x->rpc = rpc;
    x->prng = tc_prng(events_id(events));
    pthread_mutex_init(&x->lock, NULL);
    pthread_cond_init(&x->progress, NULL);
    for (size_t g = 0; g < options->group_count; g++) {
        const struct daemon_option_table *t = &options->groups[g].table;
        for (const struct daemon_option *row = t->rows; row && row < t->rows + t->count; row++)
            if (names_peers(row))
                add_entries(x,
                            (const void *)((const char *)options->groups[g].values + row->offset));
    }
    return x;
}

void event_exchange_free(struct event_exchange *x) {
    if (x == NULL)
        return;
    pthread_cond_destroy(&x->progress);
    pthread_mutex_destroy(&x->lock);
    free((void *)x->entries);
    free(x->peers);
    free(x);
}

/* ---- the peers */

static void list_peer(struct event_exchange *x, const char *address) {
    size_t at = 0;
    while (at < x->peer_count && strcmp(x->peers[at].address, address) != 0)
        at++;
    if (at == PEERS_MAX)
        return;
    if (at == x->peer_count) {
        TC_GROW(x->peers, x->peer_count);
        x->peers[x->peer_count++] =
            (struct peer){.exchange = x, .prng = tc_prng(tc_prng_u64(&x->prng))};
        snprintf(x->peers[at].address, sizeof x->peers[at].address, "%s", address);
    }
    x->peers[at].is_listed = true;
}

static void list_entry(struct event_exchange *x, const char *entry) {
    const char *name = daemon_discovery_name(entry);
    struct daemon_discovered found = {0};
    if (name == NULL)
        list_peer(x, entry);
    else if (daemon_discovery_resolve(name, &found, /* ret_why= */ NULL) == TC_OK)
        for (size_t i = 0; i < found.count; i++)
            list_peer(x, found.addresses[i]);
}

void event_exchange_refresh(struct event_exchange *x) {
    size_t kept = 0;
    for (size_t i = 0; i < x->peer_count; i++) /* a failing name server removes no live peer */
        x->peers[i].is_listed = rpc_unary_connected(x->rpc, x->peers[i].address);
    for (size_t i = 0; i < x->entry_count; i++)
        list_entry(x, x->entries[i]);
    for (size_t i = 0; i < x->peer_count; i++)
        if (x->peers[i].is_listed)
            x->peers[kept++] = x->peers[i];
    x->peer_count = kept;
    if (kept > 0)
        x->peers[x->turn++ % kept].is_polled = true;
}

/* ---- the client */

static void receive(struct peer *p, const Tercet__Pb__EventBatch *batch) {
    events_merge(p->exchange->events, EVENTS_ALL_KINDS, batch, posix_wall_ms());
    if (p->sent > 0 && batch->history_id != p->history_id) {
        const uint64_t covered = events_covered_by(p->exchange->events, batch);
        p->refill_sequence = covered;
        p->refill_rounds =
            covered < p->sent ? 1 + (uint32_t)tc_prng_below(&p->prng, DELAY_ROUNDS_MAX) : 0;
    }
    p->sent = p->sending;
    p->history_id = batch->history_id;
    p->received = batch->sequence;
}

static void complete_call(struct event_exchange *x) {
    pthread_mutex_lock(&x->lock);
    x->completed++;
    pthread_cond_signal(&x->progress);
    pthread_mutex_unlock(&x->lock);
}

static void wait_for_calls(struct event_exchange *x, size_t count) {
    pthread_mutex_lock(&x->lock);
    while (x->completed < count)
        pthread_cond_wait(&x->progress, &x->lock);
    x->completed = 0;
    pthread_mutex_unlock(&x->lock);
}

static void on_reply(void *user, const struct rpc_reply *r) {
    struct peer *p = user;
    struct tc_arena arena = {0};
    const Tercet__Pb__HealthReply *reply =
        r->err == TC_OK
            ? proto_arena_unpack(&arena, &tercet__pb__health_reply__descriptor, r->payload)
            : NULL;
    p->lacks_history = reply ? reply->events == NULL : r->err == TC_EUNSUPPORTED;
    p->is_polled = reply == NULL && !p->lacks_history;
    p->backoff_rounds =
        p->is_polled ? (uint32_t)min_u64(2 * (uint64_t)p->backoff_rounds + 1, DELAY_ROUNDS_MAX) : 0;
    p->wait_rounds = p->is_polled ? (uint32_t)tc_prng_below(&p->prng, p->backoff_rounds) : 0;
    if (reply && reply->events)
        receive(p, reply->events);
    tc_arena_deinit(&arena);
    complete_call(p->exchange);
}

static tc_err call_peer(struct event_exchange *x, struct peer *p, uint32_t deadline_ms) {
    struct tc_arena arena = {0};
    Tercet__Pb__HealthRequest request = TERCET__PB__HEALTH_REQUEST__INIT;
    const bool is_probe = p->backoff_rounds > 0 || p->lacks_history;
    request.events = events_after(x->events, is_probe ? UINT64_MAX : p->sent, &arena);
    p->sending = is_probe ? p->sent : request.events->sequence;
    request.events->history_id = p->history_id;
    request.events->sequence = p->received;
    const tc_err err = rpc_unary(x->rpc, p->address, RPC_DAEMON_HEALTH,
                                 proto_arena_pack(&arena, &request.base), deadline_ms, on_reply, p);
    tc_arena_deinit(&arena);
    return err;
}

void event_exchange_run(struct event_exchange *x, uint32_t deadline_ms) {
    const uint64_t sequence = events_sequence(x->events);
    size_t calls = 0;
    for (size_t i = 0; i < x->peer_count; i++) {
        struct peer *p = &x->peers[i];
        if (p->refill_rounds > 0 && --p->refill_rounds == 0)
            p->sent = p->refill_sequence;
        if (p->wait_rounds > 0)
            p->wait_rounds--;
        else if (p->is_polled || (p->sent < sequence && !p->lacks_history) ||
                 !rpc_unary_connected(x->rpc, p->address))
            calls += call_peer(x, p, deadline_ms) == TC_OK;
    }
    wait_for_calls(x, calls);
}

void event_exchange_flush(struct event_exchange *x, uint32_t deadline_ms) {
    for (size_t i = 0; i < x->peer_count; i++)
        x->peers[i].backoff_rounds = x->peers[i].wait_rounds = 0;
    event_exchange_run(x, deadline_ms);
}

/* ---- the server */

void event_exchange_serve(struct events *events, struct rpc_call *call,
                          const Tercet__Pb__EventBatch *request) {
    /* Routers and canaries witness no other kinds, so their certificates cannot forge them. */
    const unsigned kinds = rpc_call_role(call) == RPC_ROLE_UNRESTRICTED
                               ? EVENTS_ALL_KINDS
                               : 1U << EVENT_RESTART | 1U << EVENT_VERSION;
    const uint64_t known = request->history_id == events_id(events) ? request->sequence : 0;
    struct tc_arena arena = {0};
    Tercet__Pb__HealthReply reply = TERCET__PB__HEALTH_REPLY__INIT;
    events_merge(events, kinds, request, posix_wall_ms());
    reply.events = events_after(events, known, &arena);
    rpc_call_reply(call, TC_OK, proto_arena_pack(&arena, &reply.base));
    tc_arena_deinit(&arena);
}
