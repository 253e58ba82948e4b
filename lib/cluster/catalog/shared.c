#include "cluster/catalog/shared.h"

enum {
    FIND_MS = 50000,
    FIND_AFTER_FAILURE_MS = 2000,
};

void catalog_shared_init(struct catalog_shared *c, pthread_mutex_t *daemon_lock, struct rpc *rpc,
                         const char *const *seeds, size_t seed_count) {
    memset(c, 0, sizeof *c);
    c->daemon_lock = daemon_lock;
    pthread_mutex_init(&c->lock, NULL);
    catalog_open(&c->catalog, rpc, seeds, seed_count);
}

void catalog_shared_deinit(struct catalog_shared *c) {
    catalog_close(&c->catalog);
}

void catalog_shared_disconnect(struct catalog_shared *c) {
    pthread_mutex_unlock(c->daemon_lock);
    pthread_mutex_lock(&c->lock);
    catalog_disconnect(&c->catalog);
    pthread_mutex_unlock(&c->lock);
    pthread_mutex_lock(c->daemon_lock);
}

static void find_stores_if_due(struct catalog_shared *c) {
    if (!catalog_discover(&c->catalog, c->store_unreachable ? FIND_AFTER_FAILURE_MS : FIND_MS))
        return;
    c->store_unreachable = false;
    if (c->on_stores)
        c->on_stores(c->user, c->catalog.stores);
}

/* Switches locks, whatever the result. TC_EPENDING means that no attempt is made. */
static tc_err enter(struct catalog_shared *c) {
    const uint64_t failures = c->failures;
    pthread_mutex_unlock(c->daemon_lock);
    pthread_mutex_lock(&c->lock);
    if (c->closed || c->failures != failures)
        return TC_EPENDING;
    find_stores_if_due(c);
    return TC_OK;
}

static tc_err leave(struct catalog_shared *c, tc_err err) {
    const bool served = err == TC_OK || err == TC_ESTALE;
    if (served) {
        c->leader = c->catalog.addrs[c->catalog.leader_index];
    } else if (err != TC_EPENDING) {
        c->failures++;
        c->store_unreachable = true;
    }
    pthread_mutex_unlock(&c->lock);
    pthread_mutex_lock(c->daemon_lock);
    return served ? err : TC_EUNAVAILABLE;
}

static tc_err shared_read(void *user, const char *kind, const char *first, const char *last,
                          struct tc_arena *arena, struct catalog_records *ret_records) {
    struct catalog_shared *c = user;
    tc_err err = enter(c);
    if (err == TC_OK)
        err = catalog_read_between(&c->catalog, kind, tc_slice_str(first), tc_slice_str(last),
                                   arena, ret_records);
    return leave(c, err);
}

static tc_err shared_write(void *user, const struct system_record *record, uint64_t expected) {
    struct catalog_shared *c = user;
    tc_err err = enter(c);
    return leave(c, err == TC_OK ? catalog_write(&c->catalog, record, expected) : err);
}

static tc_err shared_delete(void *user, const char *kind, struct tc_slice name, uint64_t expected) {
    struct catalog_shared *c = user;
    tc_err err = enter(c);
    return leave(c, err == TC_OK ? catalog_delete(&c->catalog, kind, name, expected) : err);
}

struct catalog_io catalog_shared_io(struct catalog_shared *c) {
    return (struct catalog_io){shared_read, shared_write, shared_delete, c};
}
