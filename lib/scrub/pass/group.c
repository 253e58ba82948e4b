#include "scrub/pass/pass_private.h"

#include <stdio.h>
#include <stdlib.h>

/* Return the group's partition descriptor with the highest epoch among those that nodes reported.
 */
static const Tercet__Pb__Partition *newest(const struct pass_nodes *n, uint64_t group_id) {
    const Tercet__Pb__Partition *best = NULL;
    for (size_t i = 0; i < n->count; i++) {
        const Tercet__Pb__ReplicaInfo *r = pass__find(n->node[i].info, group_id);
        if (r && (!best || r->partition->epoch > best->epoch))
            best = r->partition;
    }
    return best;
}

static void locate(const struct pass_nodes *n, uint64_t group_id, const Tercet__Pb__Member *m,
                   struct pass_replica *r) {
    (void)snprintf(r->name, sizeof r->name, "%s rid %u", m->node, m->replica_id);
    for (size_t i = 0; i < n->count; i++) {
        const Tercet__Pb__NodeInfoReply *info = n->node[i].info;
        if (info == NULL || strcmp(info->node, m->node) != 0)
            continue;
        r->addr = n->node[i].addr;
        r->info = pass__find(info, group_id);
    }
}

/* Add the storage members only, because log replicas hold no items. The leader comes first, because
 * it logs the scrub marker. */
static void gather(struct pass *p, const struct pass_nodes *n, const Tercet__Pb__Partition *d) {
    for (size_t i = 0; i < d->n_members && p->replica_count < PASS_REPLICAS_MAX; i++) {
        if (d->members[i]->role != TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE)
            continue;
        struct pass_replica r = {.addr = NULL};
        locate(n, p->group_id, d->members[i], &r);
        size_t at = p->replica_count++;
        if (r.info && r.info->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER) {
            p->replica[at] = p->replica[0];
            at = 0;
        }
        p->replica[at] = r;
    }
}

bool pass__gather(struct pass *p, const struct pass_nodes *nodes) {
    const Tercet__Pb__Partition *d = newest(nodes, p->group_id);
    if (d == NULL)
        return false;
    p->out->table_id = d->table_id;
    gather(p, nodes, d);
    return true;
}

/* Sets *ret_stale if a check did not run, possibly because the nodes' reports are out of date. */
static Tercet__Pb__ScrubGroup *check_group(const struct pass_env *env,
                                           const struct pass_nodes *nodes, uint64_t group_id,
                                           enum pass_depth depth, bool *ret_stale) {
    struct pass *p = pass__new(env, group_id);
    p->out->group_id = group_id;
    if (pass__gather(p, nodes)) {
        pass__vectors_take(p);
        if (depth == PASS_DEEP)
            pass__archive(p);
        pass__vectors_judge(p);
        if (depth == PASS_DEEP) {
            pass__snapshot(p);
            pass__trim(p);
        }
        if (depth == PASS_DEEP)
            pass__pages(p);
    } else {
        pass__check(p, "vectors", TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN,
                    "no reachable storage node holds the group");
    }
    p->out->ended_ms = env->wall_ms(env->user);
    Tercet__Pb__ScrubGroup *out = p->out;
    *ret_stale = out->index == 0 || (p->replica_moved && out->n_findings == 0);
    reference_free(p->reference);
    tc_buf_deinit(&p->damaged);
    tc_buf_deinit(&p->object);
    tc_buf_deinit(&p->scratch);
    free(p);
    return out;
}

Tercet__Pb__ScrubGroup *pass_group(const struct pass_env *env, const struct pass_nodes *nodes,
                                   uint64_t group_id, enum pass_depth depth) {
    bool stale = false;
    return check_group(env, nodes, group_id, depth, &stale);
}

Tercet__Pb__ScrubGroup *pass_group_now(const struct pass_env *env, struct pass_nodes *nodes,
                                       uint64_t group_id, enum pass_depth depth) {
    bool stale = false;
    Tercet__Pb__ScrubGroup *g = check_group(env, nodes, group_id, depth, &stale);
    if (!stale)
        return g;
    tercet__pb__scrub_group__free_unpacked(g, NULL);
    pass__nodes_again(env, nodes);
    return pass__has_ended(nodes, group_id) ? NULL : pass_group(env, nodes, group_id, depth);
}
