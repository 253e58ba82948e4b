/* Waits for followers after a load, so that the first eventually consistent reads of the new table
 * see all of its items. */
#include "backup/jobs/jobs_private.h"

enum {
    POLL_MS = 50,
    POLLS_MAX = 40, /* a slow follower must not hold up the table */
};

/* Return the lowest or highest applied index among the group's storage replicas that responded. */
static uint64_t applied_index(const struct scrub_nodes *nodes, uint64_t group_id, bool lowest) {
    uint64_t found = lowest ? UINT64_MAX : 0;
    for (size_t i = 0; i < nodes->count; i++)
        for (size_t k = 0; nodes->node[i].info && k < nodes->node[i].info->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = nodes->node[i].info->replicas[k];
            if (r->partition && r->partition->group_id == group_id && strcmp(r->state, "ok") == 0 &&
                (r->applied < found) == lowest)
                found = r->applied;
        }
    return found;
}

static bool caught_up(const Tercet__Pb__TableDescriptor *d, const struct scrub_nodes *loaded,
                      const struct scrub_nodes *now) {
    for (size_t i = 0; i < d->n_group_ids; i++)
        if (applied_index(now, d->group_ids[i], /* lowest= */ true) <
            applied_index(loaded, d->group_ids[i], /* lowest= */ false))
            return false;
    return true;
}

void jobs__await_followers(struct jobs *j, const Tercet__Pb__TableDescriptor *d) {
    struct scrub_nodes loaded, now;
    scrub_nodes_query(&j->env, j->stores.addrs, j->stores.count, &loaded);
    const char *addrs[SCRUB_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < loaded.count; i++)
        if (loaded.node[i].info) /* an unreachable node would delay every poll */
            addrs[count++] = loaded.node[i].addr;
    bool done = caught_up(d, &loaded, &loaded);
    for (int polls = 0; !done && polls < POLLS_MAX && j->env.pause(j, POLL_MS); polls++) {
        scrub_nodes_query(&j->env, addrs, count, &now);
        done = caught_up(d, &loaded, &now);
        scrub_nodes_deinit(&now);
    }
    scrub_nodes_deinit(&loaded);
}
