#include "cluster/admin/repair.h"

static const char *change_name(Tercet__Pb__ChangeState s) {
    switch (s) {
    case TERCET__PB__CHANGE_STATE__CHANGE_LEARNING:
        return "learning";
    case TERCET__PB__CHANGE_STATE__CHANGE_JOINT:
        return "joining";
    case TERCET__PB__CHANGE_STATE__CHANGE_LOG:
        return "log";
    case TERCET__PB__CHANGE_STATE__CHANGE_COPYING:
        return "copying";
    case TERCET__PB__CHANGE_STATE__CHANGE_NONE:
    case TERCET__PB__CHANGE_STATE__CHANGE_DONE:
    case _TERCET__PB__CHANGE_STATE_IS_INT_SIZE:
        break;
    }
    return NULL;
}

/* The node that holds the replica, whether it is a member yet or not. */
static const char *node_of_replica(const struct cluster *c, const struct group *g,
                                   uint32_t replica_id) {
    const Tercet__Pb__Member *m = group_replica(g, replica_id);
    for (size_t i = 0; m == NULL && i < c->storage_count; i++) {
        const Tercet__Pb__ReplicaInfo *r =
            c->reports[i] ? groups_reported(c->reports[i], g->group_id) : NULL;
        if (r && r->replica_id == replica_id)
            return c->reports[i]->node;
    }
    return m ? m->node : "?";
}

bool repair_is_running(const struct group *g) {
    return g->leader && g->leader->change && change_name(g->leader->change->state);
}

static void describe_change(const struct cluster *c, struct repair *r) {
    const Tercet__Pb__ChangeReplicaReply *change = r->group->leader->change;
    r->state = change_name(change->state);
    r->replica_id = change->replica_id;
    r->node = node_of_replica(c, r->group, change->replica_id);
    r->done = change->done;
    r->total = change->total;
}

/* No membership change is in progress, so name the member that is missing. */
static void describe_members(struct repair *r) {
    for (size_t i = 0; i < r->group->members->n_members; i++) {
        const Tercet__Pb__Member *m = r->group->members->members[i];
        bool is_unreachable = !group_member_responds(r->group, m->replica_id);
        if (r->replica_id != 0 ||
            (!is_unreachable && m->role == TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE))
            continue;
        r->state = is_unreachable ? "silent" : "log";
        r->replica_id = m->replica_id;
        r->node = m->node;
    }
}

struct repair repair_describe(const struct cluster *c, const struct group *g) {
    struct repair r = {.group = g, .state = "leaderless", .node = ""};
    if (g->leader == NULL)
        return r;
    r.state = "too few members";
    if (repair_is_running(g))
        describe_change(c, &r);
    else
        describe_members(&r);
    return r;
}
