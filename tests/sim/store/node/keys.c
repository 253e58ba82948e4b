#include "sim/store/node/keys.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "crypto/root.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/group/seal.h"
#include "sim/kit/search.h"
#include "sim/store/world.h"

#include <inttypes.h>

static uint32_t generation_of(const struct world *w) {
    const struct world_swarm *s = &w->swarm;
    if (s->rotate_every_ns == 0)
        return 0;
    return !s->starts_plain + (uint32_t)(min_u64(w->now_ns, s->safety_ns) / s->rotate_every_ns);
}

void world_keys_init(struct world_node *n) {
    struct tc_prng p = sim_stream(n->w->seed, "node keys", n->id);
    n->env.key_random = crypto_random_seeded(&n->salts, tc_prng_u64(&p));
    n->env.root_key = n->w->swarm.rotate_every_ns ? crypto_root_development() : NULL;
}

void world_keys_follow(struct world_node *n) {
    const Tercet__Pb__EncryptionTarget target = {.generation = generation_of(n->w)};
    tc_err err = store__keys_follow(n->store, target.generation ? &target : NULL);
    TC_ASSERT(err == TC_OK);
}

/* The parents of splits and merges are not rewritten, because autoadmin soon deletes them. That
 * includes a replica whose damaged log never reached the end. */
static void delete_retired(struct world_node *n) {
    Tercet__Pb__DeleteReplicaRequest req = TERCET__PB__DELETE_REPLICA_REQUEST__INIT;
    req.retired = true;
    world_node_set_clock(n);
    for (uint32_t i = 0; n->store && i < n->w->group_count; i++) {
        req.group_id = n->w->groups[i].group_id;
        const struct replica *r = store__find(n->store, req.group_id);
        const bool is_left_behind = r && r->state == REPLICA_LOST && n->w->groups[i].superseded;
        if (is_left_behind || (r && r->group.seal && r->group.seal->done))
            TC_IGNORE(store_delete_request(n->store, &req)); /* the caller tries again */
    }
    world_node_pump(n);
}

static bool all_rekeyed(struct world *w, uint32_t *ret_node) {
    for (uint32_t i = 0; i < w->swarm.nodes; i++)
        delete_retired(&w->nodes[i]);
    for (*ret_node = 0; *ret_node < w->swarm.nodes; ++*ret_node) {
        const struct store *s = w->nodes[*ret_node].store;
        if (s && store_encryption(s).oldest_generation != generation_of(w))
            return false;
    }
    return true;
}

void world_keys_check(struct world *w) {
    static const char *const texts[] = {"things", "aaaaaaaa"}; /* the table's name, and padding */
    char path[TC_FS_PATH_MAX];
    uint32_t node = 0;
    if (!world_settles(w, all_rekeyed, &node) && !w->failed) {
        struct store_outdated left = store_encryption(w->nodes[node].store).outdated;
        world_fail(w,
                   "liveness: node %u keeps an old key for %" PRIu64 " segments, %" PRIu64
                   " descriptors and %" PRIu64 " trees",
                   node, left.segments, left.descriptors, left.trees);
    }
    for (node = 0; node < w->swarm.nodes && !w->failed; node++)
        for (size_t i = 0; w->nodes[node].store && i < sizeof texts / sizeof texts[0]; i++)
            if (sim_search(w->nodes[node].env.fs, "d", texts[i], path))
                world_fail(w, "node %u has the plain text '%s' in %s", node, texts[i], path);
}
