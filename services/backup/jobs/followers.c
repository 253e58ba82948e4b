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
    const struct scrub_replicas replicas = scrub_nodes_group(nodes, group_id);
    for (size_t i = 0; i < replicas.count; i++) {
        const Tercet__Pb__ReplicaInfo *r = replicas.at[i].info;
        if (strcmp(r->state, "ok") == 0 && (r->applied < found) == lowest)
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
    bool done = caught_up(d, &loaded, &loaded);
    for (int polls = 0; !done && polls < POLLS_MAX && j->env.pause(j, POLL_MS); polls++) {
        /* Only the nodes that responded: an unreachable one would delay every poll. */
        scrub_nodes_query_tables(&j->env, &loaded, d->table_id, d->table_id, &now);
        done = caught_up(d, &loaded, &now);
        scrub_nodes_deinit(&now);
    }
    scrub_nodes_deinit(&loaded);
}
