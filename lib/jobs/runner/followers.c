/* Waits for global indexes and followers after a load, so that the first eventually consistent
 * reads of the new table see all of its items. */
#include "jobs/runner/jobs_private.h"

#define UNKNOWN UINT64_MAX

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

/* Return the group's leader, or NULL. A log replica knows nothing of the rows. */
static const Tercet__Pb__ReplicaInfo *find_leader(const struct scrub_nodes *nodes,
                                                  uint64_t group_id) {
    const struct scrub_replicas replicas = scrub_nodes_group(nodes, group_id);
    const Tercet__Pb__ReplicaInfo *leader = NULL;
    for (size_t i = 0; i < replicas.count; i++) {
        const Tercet__Pb__ReplicaInfo *r = replicas.at[i].info;
        if (r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER && strcmp(r->state, "log") != 0 &&
            (leader == NULL || r->applied > leader->applied))
            leader = r;
    }
    return leader;
}

/* Return the number of items whose rows have not reached the global indexes, or UNKNOWN. */
static uint64_t count_unsent(const Tercet__Pb__TableDescriptor *d,
                             const struct scrub_nodes *nodes) {
    uint64_t total = 0;
    for (size_t i = 0; i < d->n_group_ids; i++) {
        const Tercet__Pb__ReplicaInfo *leader = find_leader(nodes, d->group_ids[i]);
        if (leader == NULL)
            return UNKNOWN;
        total += leader->outbox_count;
    }
    return total;
}

/* Query the nodes that are known to hold the table, or all of them if that lacks a leader. */
static uint64_t poll_unsent(struct jobs *j, const Tercet__Pb__TableDescriptor *d,
                            struct scrub_nodes *known) {
    struct scrub_nodes now;
    scrub_nodes_query_tables(&j->env, known, d->table_id, d->table_id, &now);
    const uint64_t unsent = count_unsent(d, &now);
    scrub_nodes_deinit(&now);
    if (unsent != UNKNOWN)
        return unsent;
    scrub_nodes_deinit(known);
    scrub_nodes_query(&j->env, j->catalog.addrs, j->catalog.addr_count, known);
    return count_unsent(d, known);
}

tc_err jobs__await_indexes(struct jobs *j, const Tercet__Pb__TableDescriptor *d) {
    bool has_global_index = false;
    for (size_t i = 0; i < d->n_indexes; i++)
        has_global_index |= d->indexes[i]->global;
    if (!has_global_index)
        return TC_OK;
    struct scrub_nodes known;
    scrub_nodes_query(&j->env, j->catalog.addrs, j->catalog.addr_count, &known);
    uint64_t fewest = count_unsent(d, &known), progress_ms = jobs__mono_ms();
    tc_err err = TC_OK;
    while (fewest > 0 && jobs__mono_ms() < progress_ms + STALLED_INDEX_MS) {
        if (!j->env.pause(j, INDEX_POLL_MS)) {
            err = TC_ECLOSED;
            break;
        }
        const uint64_t unsent = poll_unsent(j, d, &known);
        if (unsent < fewest) {
            fewest = unsent;
            progress_ms = jobs__mono_ms();
        }
    }
    scrub_nodes_deinit(&known);
    if (err == TC_OK && fewest > 0)
        DAEMON_WARN(j->config.log,
                    "a new table's global indexes may lack rows until they catch up; run tercet "
                    "status to see why they have stalled: table=%s",
                    d->name);
    return err;
}

void jobs__await_followers(struct jobs *j, const Tercet__Pb__TableDescriptor *d) {
    struct scrub_nodes loaded;
    int polls = 0;
    scrub_nodes_query(&j->env, j->catalog.addrs, j->catalog.addr_count, &loaded);
    await_groups(j, (struct groups){d->table_id, d->group_ids, d->n_group_ids}, &loaded, &polls);
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        await_groups(j, (struct groups){x->table_id, x->group_ids, x->n_group_ids}, &loaded,
                     &polls);
    }
    scrub_nodes_deinit(&loaded);
}
