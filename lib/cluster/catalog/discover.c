/* Maintains a catalog's own list of storage nodes. */
#include "base/alloc.h"
#include "cluster/catalog/stores.h"
#include "env/posix/posix.h"

/* An empty list leaves the previous addresses in effect. */
static void follow_stores(struct catalog *s) {
    TC_IGNORE(catalog_move(s, s->stores->addrs, s->stores->count));
}

void catalog_open(struct catalog *s, struct rpc *rpc, const char *const *seeds, size_t seed_count) {
    *s = (struct catalog){.rpc = rpc, .epoch = 1, .stores = tc_malloc(sizeof *s->stores)};
    catalog_stores_init(s->stores, rpc, seeds, seed_count);
    follow_stores(s);
}

void catalog_close(struct catalog *s) {
    struct catalog_stores *stores = s->stores;
    catalog_deinit(s);
    if (stores)
        catalog_stores_deinit(stores);
    free(stores);
}

bool catalog_discover(struct catalog *s, uint64_t age_max_ms) {
    if (s->found_ns != 0 && (posix_mono_ns() - s->found_ns) / 1000000 < age_max_ms)
        return false;
    if (catalog_stores_find(s->stores))
        follow_stores(s);
    s->found_ns = posix_mono_ns();
    return true;
}
