/* Handles a cached table that memds does not know. Either the table was deleted or memds has not
 * learned of it yet, so the system group is consulted. The cached record stays in use meanwhile,
 * and at most one check per table is in flight. */
#include "cluster/route/route_private.h"

#include "base/alloc.h"

#define CHECK_TIMEOUT_NS UINT64_C(5000000000)

struct existence_check {
    struct route *route;
    struct route_find find;
    uint8_t name[];
};

static void on_existence_checked(struct route_find *f, tc_err err, struct route_table *table) {
    struct existence_check *d = f->user;
    struct route *r = d->route;
    (void)err;
    route_table_unref(table);
    pthread_mutex_lock(&r->lock);
    struct route_table *t = tc_map_get(&r->tables, f->name);
    if (t) /* the table still exists, or the check failed */
        t->doubted = false;
    pthread_mutex_unlock(&r->lock);
    free(d);
}

static bool begin_existence_check(struct route *r, struct tc_slice name) {
    pthread_mutex_lock(&r->lock);
    struct route_table *t = r->closing ? NULL : tc_map_get(&r->tables, name);
    bool ask = t && !t->doubted && !route__table_is_changing(t); /* such finds skip the cache */
    if (ask) {
        t->doubted = true;
        route__begun(r, /* missed= */ false);
    }
    pthread_mutex_unlock(&r->lock);
    return ask;
}

void route__check_table_exists(struct route *r, struct tc_slice name) {
    if (!begin_existence_check(r, name))
        return;
    struct existence_check *d = tc_calloc(1, sizeof *d + name.len);
    memcpy(d->name, name.data, name.len);
    d->route = r;
    d->find = (struct route_find){.name = tc_slice(d->name, name.len),
                                  .deadline_ns = daemon_now_ns() + CHECK_TIMEOUT_NS,
                                  .done = on_existence_checked,
                                  .user = d};
    route__find_confirm(r, &d->find);
}
