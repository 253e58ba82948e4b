#include "cluster/streams/streams_targets.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"
#include "daemon/discovery.h"
#include "daemon/worker.h"

#include <pthread.h>
#include <stdio.h>

#define RESOLVE_INTERVAL_NS UINT64_C(1000000000)

struct lookup {
    struct daemon_discovered found;
    bool is_failing; /* used only by the resolver */
};

struct streams_targets {
    const struct daemon_addrs *entries;
    struct daemon_log *log;
    struct daemon_worker *resolver; /* NULL without "dns+" entries */
    pthread_mutex_t lock;           /* protects the fields below */
    struct failover failover;
    uint64_t resolve_after_ns;
    struct lookup lookups[]; /* one for each entry */
};

static void resolve_name(struct streams_targets *t, const char *name, struct lookup *l) {
    struct daemon_discovered found;
    struct tc_buf why = {0};
    bool failed = daemon_discovery_resolve(name, &found, &why) != TC_OK;
    if (failed && !l->is_failing)
        DAEMON_WARN(t->log,
                    "cannot resolve a name in --streams, keeping its last addresses: name=%s "
                    "why=\"%.*s\"",
                    name, TC_SLICE_ARGS(tc_buf_slice(&why)));
    l->is_failing = failed;
    tc_buf_deinit(&why);
    if (failed)
        return;
    pthread_mutex_lock(&t->lock);
    l->found = found;
    pthread_mutex_unlock(&t->lock);
}

static uint64_t resolve_names(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct streams_targets *t = user;
    (void)entries, (void)count, (void)now_ns;
    for (size_t i = 0; i < t->entries->count; i++) {
        const char *name = daemon_discovery_name(t->entries->items[i]);
        if (name)
            resolve_name(t, name, &t->lookups[i]);
    }
    return UINT64_MAX;
}

tc_err streams_targets_new(const struct daemon_addrs *entries, struct daemon_log *log,
                           struct streams_targets **ret_targets) {
    struct streams_targets *t = tc_calloc(1, sizeof *t + entries->count * sizeof t->lookups[0]);
    t->entries = entries;
    t->log = log;
    pthread_mutex_init(&t->lock, NULL);
    bool has_names = false;
    for (size_t i = 0; i < entries->count; i++)
        has_names = has_names || daemon_discovery_name(entries->items[i]) != NULL;
    const struct daemon_worker_config work = {
        .name = "discovery", .count_max = 1, .run = resolve_names, .user = t};
    tc_err err = has_names ? daemon_worker_start(&work, &t->resolver) : TC_OK;
    if (err == TC_OK)
        *ret_targets = t;
    else
        streams_targets_free(t);
    return err;
}

void streams_targets_free(struct streams_targets *t) {
    if (t->resolver)
        daemon_worker_stop(t->resolver);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* ---- choosing an address */

struct candidates {
    struct failover_servers servers;
    const char *addresses[FAILOVER_SERVERS_MAX];
};

static void add_untried(struct candidates *c, const struct failover_servers *tried,
                        const char *address) {
    if (address == NULL || c->servers.count + tried->count >= FAILOVER_SERVERS_MAX)
        return;
    uint64_t id = tc_hash64(tc_slice_str(address), 0);
    for (size_t i = 0; i < tried->count; i++)
        if (tried->ids[i] == id)
            return;
    c->addresses[c->servers.count] = address;
    c->servers.ids[c->servers.count++] = id;
}

static void find_candidates(const struct streams_targets *t, const struct streams_attempts *a,
                            struct candidates *c) {
    for (size_t i = 0; i < t->entries->count; i++) {
        const struct daemon_discovered *found = &t->lookups[i].found;
        if (daemon_discovery_name(t->entries->items[i]) == NULL)
            add_untried(c, &a->tried, t->entries->items[i]);
        for (size_t k = 0; k < found->count; k++)
            add_untried(c, &a->tried, found->addresses[k]);
    }
    if (c->servers.count > 0 || a->reached_daemon)
        return;
    for (size_t i = 0; i < t->entries->count; i++)
        add_untried(c, &a->tried, daemon_discovery_name(t->entries->items[i]));
}

bool streams_targets_next(struct streams_targets *t, uint64_t key, struct streams_attempts *a) {
    struct candidates c = {0};
    pthread_mutex_lock(&t->lock);
    uint64_t now_ns = daemon_now_ns();
    if (t->resolver && now_ns >= t->resolve_after_ns) {
        t->resolve_after_ns = now_ns + RESOLVE_INTERVAL_NS;
        TC_IGNORE(daemon_worker_post(t->resolver, t)); /* fails if a lookup is already queued */
    }
    find_candidates(t, a, &c);
    if (c.servers.count > 0) {
        size_t chosen = failover_choose(&t->failover, &c.servers, key, now_ns);
        (void)snprintf(a->address, sizeof a->address, "%s", c.addresses[chosen]);
        a->tried.ids[a->tried.count++] = c.servers.ids[chosen];
        a->has_alternative = c.servers.count > 1;
    }
    pthread_mutex_unlock(&t->lock);
    return c.servers.count > 0;
}

void streams_targets_report(struct streams_targets *t, struct streams_attempts *a, bool responded) {
    TC_ASSERT(a->tried.count > 0);
    uint64_t id = a->tried.ids[a->tried.count - 1];
    a->reached_daemon = a->reached_daemon || responded;
    pthread_mutex_lock(&t->lock);
    if (responded)
        failover_succeeded(&t->failover, id);
    else
        failover_failed(&t->failover, id, daemon_now_ns());
    pthread_mutex_unlock(&t->lock);
}
