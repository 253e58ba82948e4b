#include "view.h"

#include <inttypes.h>
#include <stdio.h>

tc_err view_open(struct view *v, struct cluster *c) {
    v->cluster = c;
    v->all_responded = cluster_request_reports(c) == c->storage_count;
    groups_of(c, &v->groups);
    TC_TRY(records_open(&v->records, c, &v->groups));
    const Tercet__Pb__Directory *directory = v->records.directory;
    for (size_t i = 0; v->all_responded && directory && i < directory->n_nodes; i++)
        v->all_responded = !records_is_displaced(&v->records, c, directory->nodes[i]);
    return TC_OK;
}

bool view_open_or_report(struct view *v, struct cluster *c) {
    tc_err err = view_open(v, c);
    if (err == TC_OK)
        return true;
    fprintf(stderr, "tercet: cannot read the system tables: %s\n", tc_err_text(err));
    report_group_down(c, &v->groups, SYSTEM_GID);
    return false;
}

void view_close(struct view *v) {
    records_close(&v->records);
    groups_free(&v->groups);
}

/* Return the name of the node at this address, or the address if no group has a member there. */
static const char *node_name_at(const struct groups *g, const char *addr) {
    for (size_t i = 0; i < g->count; i++)
        for (size_t k = 0; k < g->at[i].members->n_members; k++)
            if (strcmp(g->at[i].members->members[k]->addr, addr) == 0)
                return g->at[i].members->members[k]->node;
    return addr;
}

void report_group_down(const struct cluster *c, const struct groups *g, uint64_t group_id) {
    const struct group *group = groups_find(g, group_id);
    size_t unreachable = 0;
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] == NULL)
            fprintf(stderr, "%s%s", unreachable++ ? ", " : "tercet: unreachable storage nodes: ",
                    node_name_at(g, c->storage[i]));
    if (unreachable)
        fprintf(stderr, unreachable == c->storage_count
                            ? "; start them, or check --storage and the --tls options\n"
                            : "; start them, because a group needs two of its three replicas\n");
    else if (group == NULL)
        fprintf(stderr,
                "tercet: all storage nodes respond, but none has group %" PRIu64
                ". `tercet partitions` lists the groups; in a new cluster, autoadmin creates the "
                "first group\n",
                group_id);
    else if (group->leader == NULL)
        fprintf(stderr,
                "tercet: all storage nodes respond, but group %" PRIu64
                " has no leader. An election takes a few seconds; if this persists, check the logs "
                "of the group's nodes\n",
                group_id);
    else
        fprintf(stderr,
                "tercet: all storage nodes respond, and group %" PRIu64
                " has a leader; try again\n",
                group_id);
}
