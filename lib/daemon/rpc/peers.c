#include "daemon/rpc/peers.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "daemon/discovery.h"
#include "daemon/worker.h"

#include <pthread.h>

struct lookup {
    struct daemon_discovered found; /* result of the last successful lookup */
    bool is_failing;
};

struct daemon_peers {
    struct daemon_peers_config config;
    struct daemon_addrs entries;
    struct lookup *lookups; /* one for each entry; NULL if the list never changes */
    struct daemon_worker *worker;
    bool is_closing;      /* atomic */
    pthread_mutex_t lock; /* guards list, which only the worker writes */
    struct daemon_peer_list list;
};

struct rpc_peer *daemon_peer_list_find(const struct daemon_peer_list *list, const char *target) {
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->targets[i], target) == 0)
            return list->at[i];
    return NULL;
}

/* Append the existing stream to the target, or open a new one. */
static tc_err add_peer(struct daemon_peers *p, struct daemon_peer_list *to, const char *target) {
    if (to->count == DAEMON_ADDRS_MAX || daemon_peer_list_find(to, target))
        return TC_OK;
    struct rpc_peer *peer = daemon_peer_list_find(&p->list, target);
    struct rpc_peer_config config = p->config.peer;
    config.target = target;
    if (peer == NULL)
        TC_TRY(rpc_peer_open(p->config.rpc, &config, &peer));
    to->at[to->count] = peer;
    to->targets[to->count++] = rpc_peer_target(peer);
    return TC_OK;
}

static void look_up(struct daemon_peers *p, const char *name, struct lookup *l) {
    struct tc_buf why = {0};
    size_t count = l->found.count;
    bool failed = daemon_discovery_resolve(name, &l->found, &why) != TC_OK;
    if (p->config.log && failed && !l->is_failing)
        DAEMON_WARN(p->config.log,
                    "cannot resolve a name, keeping its last addresses: name=%s addresses=%zu "
                    "why=\"%.*s\"",
                    name, count, TC_SLICE_ARGS(tc_buf_slice(&why)));
    if (p->config.log && !failed && (l->is_failing || l->found.count != count))
        DAEMON_INFO(p->config.log, "name resolved: name=%s addresses=%zu", name, l->found.count);
    l->is_failing = failed;
    tc_buf_deinit(&why);
}

static void update_list(struct daemon_peers *p) {
    struct daemon_peer_list next = {0}, old = p->list;
    for (size_t i = 0; i < p->entries.count; i++) {
        const struct daemon_discovered *found = &p->lookups[i].found;
        tc_err err = TC_OK;
        if (daemon_discovery_name(p->entries.items[i]) == NULL)
            err = add_peer(p, &next, p->entries.items[i]);
        for (size_t k = 0; k < found->count && err == TC_OK; k++)
            err = add_peer(p, &next, found->addresses[k]);
        TC_ASSERT(err == TC_OK); /* plain entries were opened before, and the others are IP:PORT */
    }
    pthread_mutex_lock(&p->lock);
    p->list = next;
    pthread_mutex_unlock(&p->lock);
    for (size_t i = 0; i < old.count; i++)
        if (daemon_peer_list_find(&next, old.targets[i]) == NULL)
            rpc_peer_close(old.at[i]); /* unlocked, because its callbacks may acquire the list */
}

static uint64_t refresh_addresses(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct daemon_peers *p = user;
    (void)entries, (void)count, (void)now_ns;
    for (size_t i = 0; i < p->entries.count; i++) {
        const char *name = daemon_discovery_name(p->entries.items[i]);
        if (name == NULL || __atomic_load_n(&p->is_closing, __ATOMIC_RELAXED))
            continue;
        look_up(p, name, &p->lookups[i]);
        update_list(p); /* immediately, as the next name may take seconds to fail */
    }
    return daemon_now_ns() + p->config.interval_ms * UINT64_C(1000000);
}

static tc_err start_lookups(struct daemon_peers *p) {
    const struct daemon_worker_config work = {
        .name = "discovery", .count_max = 1, .run = refresh_addresses, .user = p};
    p->lookups = tc_calloc(p->entries.count, sizeof p->lookups[0]);
    pthread_mutex_init(&p->lock, NULL);
    return daemon_worker_start(&work, &p->worker);
}

tc_err daemon_peers_open(const struct daemon_peers_config *config,
                         struct daemon_peers **ret_peers) {
    struct daemon_peers *p = tc_calloc(1, sizeof *p);
    p->config = *config;
    p->config.interval_ms = config->interval_ms ? config->interval_ms : 1000;
    p->entries = *config->entries;
    tc_err err = TC_OK;
    bool may_change = false;
    for (size_t i = 0; i < p->entries.count && err == TC_OK; i++) {
        if (daemon_discovery_name(p->entries.items[i]))
            may_change = true;
        else
            err = add_peer(p, &p->list, p->entries.items[i]);
    }
    if (err == TC_OK && may_change)
        err = start_lookups(p);
    if (err != TC_OK) {
        daemon_peers_close(p);
        return err;
    }
    *ret_peers = p;
    return TC_OK;
}

void daemon_peers_close(struct daemon_peers *p) {
    if (p == NULL)
        return;
    __atomic_store_n(&p->is_closing, true, __ATOMIC_RELAXED);
    if (p->worker)
        daemon_worker_stop(p->worker);
    for (size_t i = 0; i < p->list.count; i++)
        rpc_peer_close(p->list.at[i]);
    if (p->lookups)
        pthread_mutex_destroy(&p->lock);
    free(p->lookups);
    free(p);
}

bool daemon_peers_may_change(const struct daemon_peers *p) {
    return p->lookups != NULL;
}

const struct daemon_peer_list *daemon_peers_acquire(struct daemon_peers *p) {
    if (daemon_peers_may_change(p))
        pthread_mutex_lock(&p->lock);
    return &p->list;
}

void daemon_peers_release(struct daemon_peers *p) {
    if (daemon_peers_may_change(p))
        pthread_mutex_unlock(&p->lock);
}

size_t daemon_peers_count(struct daemon_peers *p) {
    size_t count = daemon_peers_acquire(p)->count;
    daemon_peers_release(p);
    return count;
}
