#include "cluster/admin/groups.h"

#include "base/sort.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

struct reported {
    const Tercet__Pb__ReplicaInfo *info;
    size_t node;
};

static int by_group_id(const void *a, const void *b) {
    const struct reported *x = a, *y = b;
    uint64_t gx = x->info->partition->group_id, gy = y->info->partition->group_id;
    return (gx > gy) - (gx < gy);
}

uint64_t group_last_contact_ms(const struct group *g, uint32_t replica_id) {
    if (g->leader == NULL)
        return UINT64_MAX;
    if (g->leader->replica_id == replica_id || g->leader->n_peers == 0)
        return 0;
    for (size_t i = 0; i < g->leader->n_peers; i++)
        if (g->leader->peers[i]->replica_id == replica_id)
            return g->leader->peers[i]->silent_ms;
    return UINT64_MAX;
}

/* A new leader reports no peers until it serves, and counts their silence from its election. */
bool group_member_responds(const struct group *g, uint32_t replica_id) {
    for (size_t i = 0; g->leader && i < g->leader->n_peers; i++) {
        const Tercet__Pb__PeerInfo *p = g->leader->peers[i];
        if (p->replica_id == replica_id)
            return p->match > 0 && p->silent_ms < GROUPS_UNREACHABLE_MS;
    }
    return g->leader && g->leader->replica_id == replica_id;
}

const Tercet__Pb__Member *group_replica(const struct group *g, uint32_t replica_id) {
    for (size_t i = 0; i < g->members->n_members; i++)
        if (g->members->members[i]->replica_id == replica_id)
            return g->members->members[i];
    return NULL;
}

const Tercet__Pb__Member *group_member_on(const struct group *g, const char *node) {
    for (size_t i = 0; i < g->members->n_members; i++)
        if (strcmp(g->members->members[i]->node, node) == 0)
            return g->members->members[i];
    return NULL;
}

enum group_kind group_kind_of(const Tercet__Pb__ReplicaInfo *r) {
    for (size_t i = 0; i < r->partition->n_members; i++)
        if (r->partition->members[i]->replica_id == r->replica_id)
            return r->partition->members[i]->role == TERCET__PB__MEMBER_ROLE__MEMBER_LOG
                       ? GROUP_LOG
                       : GROUP_STORAGE;
    return GROUP_LEARNER;
}

const char *group_kind_name(enum group_kind kind) {
    return kind == GROUP_LOG ? "log" : kind == GROUP_LEARNER ? "learner" : "storage";
}

static void merge_report(struct group *g, const struct reported *r) {
    const Tercet__Pb__Partition *p = r->info->partition;
    if (p->epoch > g->members->epoch)
        g->members = p;
    if (g->busiest == NULL || r->info->load_permille > g->busiest->load_permille)
        g->busiest = r->info;
    if (r->info->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER ||
        (g->leader && g->leader->partition->leader_round >= p->leader_round))
        return;
    g->leader = r->info;
    g->leader_node = r->node;
}

static bool is_among(const struct reported *reports, size_t count, uint32_t replica_id) {
    for (size_t i = 0; i < count; i++)
        if (reports[i].info->replica_id == replica_id)
            return true;
    return false;
}

/* Combine the reports of one group. */
static struct group merge_group(const struct cluster *c, const struct reported *reports,
                                size_t count) {
    const Tercet__Pb__Partition *p = reports->info->partition;
    struct group g = {.group_id = p->group_id, .table_id = p->table_id, .members = p};
    for (size_t i = 0; i < count; i++)
        merge_report(&g, &reports[i]);
    if (g.leader)
        g.members = g.leader->partition; /* the leader's membership is authoritative */
    for (size_t i = 0; i < g.members->n_members; i++) {
        const Tercet__Pb__Member *m = g.members->members[i];
        if (m->role != TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE ||
            !group_member_responds(&g, m->replica_id))
            continue;
        /* A node can return with an empty disk before the leader has missed it. */
        g.storage_count +=
            is_among(reports, count, m->replica_id) || groups_node(c, m->node) == SIZE_MAX;
    }
    return g;
}

static void merge_reports(const struct cluster *c, const struct reported *all, size_t count,
                          struct groups *g) {
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && by_group_id(&all[first], &all[end]) == 0)
            end++;
        g->at[g->count++] = merge_group(c, &all[first], end - first);
    }
}

void groups_of(const struct cluster *c, struct groups *ret_groups) {
    *ret_groups = (struct groups){0};
    size_t count = 0, at = 0;
    for (size_t i = 0; i < c->storage_count; i++)
        count += c->reports[i] ? c->reports[i]->n_replicas : 0;
    struct reported *all = calloc(count + 1, sizeof *all);
    ret_groups->at = calloc(count + 1, sizeof *ret_groups->at);
    for (size_t i = 0; all && ret_groups->at && i < c->storage_count; i++)
        for (size_t k = 0; c->reports[i] && k < c->reports[i]->n_replicas; k++)
            if (c->reports[i]->replicas[k]->partition)
                all[at++] = (struct reported){c->reports[i]->replicas[k], i};
    if (at) {
        tc_sort(all, at, sizeof *all, by_group_id);
        merge_reports(c, all, at, ret_groups);
    }
    free(all);
}

void groups_free(struct groups *g) {
    free(g->at);
    *g = (struct groups){0};
}

const struct group *groups_find(const struct groups *g, uint64_t group_id) {
    size_t low = 0, high = g->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (g->at[middle].group_id < group_id)
            low = middle + 1;
        else
            high = middle;
    }
    return low < g->count && g->at[low].group_id == group_id ? &g->at[low] : NULL;
}

/* Nodes report their replicas in ascending order of group_id. */
const Tercet__Pb__ReplicaInfo *groups_reported(const Tercet__Pb__NodeInfoReply *n,
                                               uint64_t group_id) {
    size_t low = 0, high = n->n_replicas;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        const Tercet__Pb__Partition *p = n->replicas[middle]->partition;
        if (p && p->group_id < group_id)
            low = middle + 1;
        else
            high = middle;
    }
    const Tercet__Pb__ReplicaInfo *r = low < n->n_replicas ? n->replicas[low] : NULL;
    return r && r->partition && r->partition->group_id == group_id ? r : NULL;
}

size_t groups_node(const struct cluster *c, const char *node) {
    for (size_t i = 0; i < c->storage_count; i++)
        if (c->reports[i] && strcmp(c->reports[i]->node, node) == 0)
            return i;
    return SIZE_MAX;
}

const char *group_node_state(const Tercet__Pb__NodeInfoReply *report, bool marked, bool full) {
    if (report == NULL)
        return "silent";
    if (marked || report->disk_drain[0])
        return "draining";
    if (report->disk_slow)
        return "slow";
    return full || report->disk_fill > 0 ? "full" : "up";
}

static void append_key_byte(char text[GROUPS_KEY_TEXT_BYTES], uint8_t byte) {
    size_t len = strlen(text);
    if (len + 5 < GROUPS_KEY_TEXT_BYTES)
        snprintf(text + len, GROUPS_KEY_TEXT_BYTES - len,
                 byte >= ' ' && byte < 127 ? "%c" : "\\x%02x", byte);
}

void groups_key_text(struct tc_slice key, char text[GROUPS_KEY_TEXT_BYTES]) {
    text[0] = '\0';
    size_t at = 9; /* skip the hash and the type */
    for (; at + 1 < key.len && (key.data[at] || key.data[at + 1]); at++) {
        append_key_byte(text, key.data[at]);
        at += key.data[at] == 0; /* 00 ff stands for 00 */
    }
    if (at + 2 < key.len)
        append_key_byte(text, '/');
    for (at += 2; at < key.len; at++)
        append_key_byte(text, key.data[at]);
}
