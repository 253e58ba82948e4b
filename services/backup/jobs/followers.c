/* Waits for global indexes and followers after a load, so that the first eventually consistent
 * reads of the new table see all of its items. */
#include "backup/jobs/jobs_private.h"

enum {
    POLL_MS = 50,
    POLLS_MAX = 40, /* a slow follower must not hold up the table */
    INDEX_POLL_MS = 200,
    STALLED_INDEX_MS = 30000, /* nor must an index that is unavailable */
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

/* The groups of a table or of a global index. */
struct groups {
    uint64_t table_id;
    const uint64_t *ids;
    size_t count;
};

static bool caught_up(struct groups g, const struct scrub_nodes *loaded,
                      const struct scrub_nodes *now) {
    for (size_t i = 0; i < g.count; i++)
        if (applied_index(now, g.ids[i], /* lowest= */ true) <
            applied_index(loaded, g.ids[i], /* lowest= */ false))
            return false;
    return true;
}

static void await_groups(struct jobs *j, struct groups g, const struct scrub_nodes *loaded,
                         int *polls) {
    bool done = caught_up(g, loaded, loaded);
    for (; !done && *polls < POLLS_MAX && j->env.pause(j, POLL_MS); ++*polls) {
        struct scrub_nodes now;
        /* Only the nodes that responded: an unreachable one would delay every poll. */
        scrub_nodes_query_tables(&j->env, loaded, g.table_id, g.table_id, &now);
        done = caught_up(g, loaded, &now);
        scrub_nodes_deinit(&now);
    }
}

/* Return the number of items whose rows have not reached the global indexes. */
static uint64_t count_unsent(const Tercet__Pb__TableDescriptor *d,
                             const struct scrub_nodes *nodes) {
    uint64_t total = 0;
    for (size_t i = 0; i < d->n_group_ids; i++) {
        const struct scrub_replicas replicas = scrub_nodes_group(nodes, d->group_ids[i]);
        const Tercet__Pb__ReplicaInfo *newest = NULL;
        for (size_t k = 0; k < replicas.count; k++)
            if (newest == NULL || replicas.at[k].info->applied > newest->applied)
                newest = replicas.at[k].info;
        total += newest ? newest->outbox_count : 0;
    }
    return total;
}

/* Return true if there were rows to wait for. */
static bool await_index_rows(struct jobs *j, const Tercet__Pb__TableDescriptor *d,
                             const struct scrub_nodes *loaded) {
    uint64_t unsent = count_unsent(d, loaded), progress_ms = jobs__now_ms(j);
    if (unsent == 0)
        return false;
    while (unsent > 0 && jobs__now_ms(j) < progress_ms + STALLED_INDEX_MS &&
           j->env.pause(j, INDEX_POLL_MS)) {
        struct scrub_nodes now;
        scrub_nodes_query_tables(&j->env, loaded, d->table_id, d->table_id, &now);
        const uint64_t left = count_unsent(d, &now);
        scrub_nodes_deinit(&now);
        if (left < unsent)
            progress_ms = jobs__now_ms(j);
        unsent = left;
    }
    return true;
}

void jobs__await_followers(struct jobs *j, const Tercet__Pb__TableDescriptor *d) {
    struct scrub_nodes loaded;
    int polls = 0;
    scrub_nodes_query(&j->env, j->stores.addrs, j->stores.count, &loaded);
    if (await_index_rows(j, d, &loaded)) {
        scrub_nodes_deinit(&loaded);
        scrub_nodes_query(&j->env, j->stores.addrs, j->stores.count, &loaded);
    }
    await_groups(j, (struct groups){d->table_id, d->group_ids, d->n_group_ids}, &loaded, &polls);
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        await_groups(j, (struct groups){x->table_id, x->group_ids, x->n_group_ids}, &loaded,
                     &polls);
    }
    scrub_nodes_deinit(&loaded);
}
