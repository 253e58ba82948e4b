#include "scrub/run/run_private.h"

#include "base/mutant.h"
#include "scrub/run/archive_private.h"
#include "scrub/run/timeline.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    FUTILE_REFRESHES_MAX = 16,
};

/* Return the group's partition descriptor with the highest epoch among those that nodes reported.
 */
static const Tercet__Pb__Partition *newest_partition(const struct scrub_nodes *n,
                                                     uint64_t group_id) {
    const struct scrub_replicas replicas = scrub_nodes_group(n, group_id);
    const Tercet__Pb__Partition *best = NULL;
    for (size_t i = 0; i < replicas.count; i++)
        if (!best || replicas.at[i].info->partition->epoch > best->epoch)
            best = replicas.at[i].info->partition;
    return best;
}

static bool is_node_of(const struct scrub_node *node, const Tercet__Pb__Member *m) {
    return node->info && strcmp(node->info->node, m->node) == 0;
}

/* A new member's node may not have reported the replica yet. */
static void locate_replica(const struct scrub_nodes *n, uint64_t group_id,
                           const Tercet__Pb__Member *m, struct scrub_run_replica *r) {
    const struct scrub_replicas replicas = scrub_nodes_group(n, group_id);
    (void)snprintf(r->name, sizeof r->name, "%s rid %u", m->node, m->replica_id);
    for (size_t i = 0; i < replicas.count; i++) {
        if (!is_node_of(replicas.at[i].node, m))
            continue;
        r->addr = replicas.at[i].node->addr;
        r->info = replicas.at[i].info;
    }
    for (size_t i = 0; i < n->count && r->addr == NULL; i++)
        if (is_node_of(&n->node[i], m))
            r->addr = n->node[i].addr;
}

/* Add the storage members only, because log replicas hold no items. The leader comes first, because
 * it logs the scrub marker. */
static void add_storage_replicas(struct scrub_run *p, const struct scrub_nodes *n,
                                 const Tercet__Pb__Partition *d) {
    for (size_t i = 0; i < d->n_members && p->replica_count < SCRUB_REPLICAS_MAX; i++) {
        if (d->members[i]->role != TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE)
            continue;
        struct scrub_run_replica r = {.addr = NULL};
        locate_replica(n, p->group_id, d->members[i], &r);
        size_t at = p->replica_count++;
        if (r.info && r.info->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER) {
            p->replica[at] = p->replica[0];
            at = 0;
        }
        p->replica[at] = r;
    }
}

bool scrub__collect_replicas(struct scrub_run *p, const struct scrub_nodes *nodes) {
    const Tercet__Pb__Partition *d = newest_partition(nodes, p->group_id);
    if (d == NULL)
        return false;
    p->partition = d;
    p->out->table_id = d->table_id;
    add_storage_replicas(p, nodes, d);
    return true;
}

static void run_checks(struct scrub_run *p, const struct scrub_nodes *nodes,
                       enum scrub_depth depth) {
    /* The holds precede the scrub marker, so that the reference has everything below the floor. */
    if (depth == SCRUB_DEEP && p->env->hold_floors)
        p->regions = p->env->hold_floors(p->env->user, p->out->table_id);
    scrub__fetch_vectors(p);
    if (depth == SCRUB_DEEP)
        scrub__check_archive(p);
    p->logs_differed = scrub__logs_differ(p);
    if (p->logs_differed && p->reference && scrub__reference_precedes_recovery(p, nodes))
        scrub__abandon_reference(p,
                                 "the archive still has the log from before the group's recovery");
    scrub__compare_vectors(p);
    if (depth == SCRUB_QUICK)
        return;
    if (p->env->hold_floors)
        scrub__check_regions(p);
    if (!p->was_overtaken) {
        scrub__write_snapshot(p);
        scrub__trim_archive(p);
    }
    scrub__check_pages(p);
}

struct attempt {
    Tercet__Pb__ScrubGroup *result;
    bool stale; /* a check did not run, possibly because the nodes' reports are out of date */
    bool was_overtaken;
    bool logs_differed;
};

static struct attempt check_once(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                 uint64_t group_id, enum scrub_depth depth) {
    struct scrub_run *p = scrub__run_new(env, group_id);
    p->out->group_id = group_id;
    p->compares = true;
    p->is_quick = depth == SCRUB_QUICK;
    if (!scrub__collect_replicas(p, nodes))
        scrub__set_check(p, "vectors", TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN,
                         "no reachable storage node holds the group");
    else if (scrub__has_ended(nodes, group_id))
        scrub__set_check(p, "vectors", TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN,
                         "the group has been split or merged; scrub its successors instead");
    else
        run_checks(p, nodes, depth);
    p->out->ended_ms = env->wall_ms(env->user);
    const struct attempt a = {.result = p->out,
                              .stale = p->out->index == 0 ||
                                       (p->replica_moved && p->out->n_findings == 0),
                              .was_overtaken = p->was_overtaken,
                              .logs_differed = p->logs_differed};
    p->out = NULL;
    reference_free(scrub__run_end(p));
    return a;
}

/* Logs that really differ also do so at a new scrub marker, unlike those that were read before and
 * after a recovery. A recovery also outdates the members, the verified objects and the retention.
 */
static struct attempt check_new_timeline(const struct scrub_env *env,
                                         const struct scrub_nodes *known, uint64_t group_id,
                                         enum scrub_depth depth) {
    struct scrub_env without_trimming = *env;
    struct scrub_nodes nodes;
    without_trimming.retention = NULL;
    if (env->verified)
        scrub_verified_forget(env->verified, group_id);
    scrub__nodes_query_again(env, known, &nodes);
    const struct attempt a = check_once(&without_trimming, &nodes, group_id, depth);
    scrub_nodes_deinit(&nodes);
    return a;
}

static struct attempt check_group(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                  uint64_t group_id, enum scrub_depth depth) {
    const struct attempt first = check_once(env, nodes, group_id, depth);
    if (!first.was_overtaken && !first.logs_differed)
        return first;
    tercet__pb__scrub_group__free_unpacked(first.result, NULL);
    return first.logs_differed ? check_new_timeline(env, nodes, group_id, depth)
                               : check_once(env, nodes, group_id, depth);
}

Tercet__Pb__ScrubGroup *scrub_check_group(const struct scrub_env *env,
                                          const struct scrub_nodes *nodes, uint64_t group_id,
                                          enum scrub_depth depth) {
    return check_group(env, nodes, group_id, depth).result;
}

/* A refresh queries every node, and does not help a group that has no leader. In an outage there
 * are many such groups, so refreshes become rarer with each of them. */
static bool is_worth_refreshing(const struct scrub_nodes *nodes) {
    uint64_t count = nodes->leaderless;
    return count < FUTILE_REFRESHES_MAX || (count & (count - 1)) == 0;
}

Tercet__Pb__ScrubGroup *scrub_check_group_refreshing(const struct scrub_env *env,
                                                     struct scrub_nodes *nodes, uint64_t group_id,
                                                     enum scrub_depth depth) {
    const struct attempt first = check_group(env, nodes, group_id, depth);
    Tercet__Pb__ScrubGroup *g = first.result;
    if (first.stale && is_worth_refreshing(nodes) && !TC_MUTANT("scrub-keeps-stale-group-list")) {
        tercet__pb__scrub_group__free_unpacked(g, NULL);
        scrub__nodes_refresh(env, nodes);
        if (scrub__has_ended(nodes, group_id))
            return NULL;
        g = scrub_check_group(env, nodes, group_id, depth);
    }
    nodes->leaderless += g->index == 0;
    return g;
}
