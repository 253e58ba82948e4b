/* Checks after the faults have ended: all replicas converge, and a copy rebuilt from the archive
 * alone has the same content. */
#include "sim/store/world.h"

#include "base/assert.h"
#include "core/paxos/paxos.h"
#include "engine/reference/reference.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    STEP_MS = 250,
    PATIENCE_STEPS = 480, /* 2 minutes of virtual time */
};

struct converging {
    uint64_t token; /* token of the scrub marker request; 0: none */
    uint64_t index; /* index of the marker; 0: not known yet */
    bool done;
    struct tc_buf vector;
    char why[160];
};

static Tercet__Pb__ReplicaInfo *find_replica(Tercet__Pb__NodeInfoReply *info, uint64_t group_id) {
    for (size_t i = 0; info && i < info->n_replicas; i++)
        if (info->replicas[i]->partition->group_id == group_id)
            return info->replicas[i];
    return NULL;
}

/* Return true if the replica's log is damaged beyond repair, or the replica was never created
 * because an ancestor's log is. The recursion ends because parents have lower numbers. */
static bool is_damaged(const struct world *w, Tercet__Pb__NodeInfoReply *info, uint32_t group) {
    const struct world_group *g = &w->groups[group];
    const Tercet__Pb__ReplicaInfo *r = find_replica(info, g->group_id);
    if (r)
        return strstr(r->state, "its part of the log is damaged") != NULL;
    return g->parent != group &&
           (is_damaged(w, info, g->parent) || (g->right != 0 && is_damaged(w, info, g->right)));
}

bool world_replica_excused(struct world_node *n, uint64_t group_id) {
    if (n->lost)
        return true;
    Tercet__Pb__NodeInfoReply *info = n->rotten ? world_node_info(n) : NULL;
    bool lost = info && is_damaged(n->w, info, world_group_of(n->w, group_id));
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    return lost;
}

static void request_marker(struct world *w, const struct world_group *g, struct converging *c) {
    for (uint32_t i = 0; i < g->count; i++) {
        struct world_node *n = &w->nodes[g->nodes[i]];
        Tercet__Pb__NodeInfoReply *info = world_node_info(n);
        const Tercet__Pb__ReplicaInfo *r = find_replica(info, g->group_id);
        bool leads = r && r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
        if (info)
            tercet__pb__node_info_reply__free_unpacked(info, NULL);
        if (!leads)
            continue;
        c->token = ((uint64_t)1 << 63) | w->now_ns << 5 | (uint64_t)(g - w->groups);
        world_node_set_clock(n);
        store_scrub_mark(n->store, c->token, g->group_id, /* unhurried= */ false);
        world_node_pump(n);
        return;
    }
    snprintf(c->why, sizeof c->why, "there is no leader");
}

static void explain_lagging_replica(struct world_node *n, uint64_t group_id, tc_err err,
                                    struct converging *c) {
    Tercet__Pb__NodeInfoReply *info = world_node_info(n);
    const Tercet__Pb__ReplicaInfo *r = find_replica(info, group_id);
    snprintf(c->why, sizeof c->why, "node %u: %s; %s, applied %lu, last %lu, base %lu", n->id,
             tc_err_name(err), r ? r->state : "down", r ? (unsigned long)r->applied : 0,
             r ? (unsigned long)r->last : 0, r ? (unsigned long)r->base_index : 0);
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
}

/* Return true if this replica has reached the marker. Fails the run if its content differs from
 * that of the replicas checked before. */
static bool check_vector(struct world *w, struct world_node *n, const struct world_group *g,
                         struct converging *c) {
    struct tc_buf v = {0};
    tc_err err = TC_EUNAVAILABLE;
    if (n->store)
        err = store_scrub_vector(n->store, g->group_id, c->index, &v);
    if (err != TC_OK)
        explain_lagging_replica(n, g->group_id, err, c);
    if (err == TC_ENOTFOUND)
        c->token = 0; /* it passed the marker through a snapshot; request a new marker */
    if (err == TC_OK && c->vector.len == 0)
        tc_buf_append_slice(&c->vector, tc_buf_slice(&v));
    else if (err == TC_OK && !tc_slice_eq(tc_buf_slice(&v), tc_buf_slice(&c->vector)))
        world_fail(w, "I8: node %u has different content of group %lu at index %lu", n->id,
                   (unsigned long)g->group_id, (unsigned long)c->index);
    tc_buf_deinit(&v);
    return err == TC_OK;
}

/* Return true if the group is fully replicated and no other node still has a replica of it. */
static bool members_settled(struct world *w, struct world_group *g, struct converging *c) {
    if (!world_group_fully_replicated(w, g)) {
        snprintf(c->why, sizeof c->why, "its leader does not report three healthy replicas");
        return false;
    }
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        bool member = false;
        for (uint32_t k = 0; k < g->count; k++)
            member = member || g->nodes[k] == i;
        Tercet__Pb__NodeInfoReply *info = world_node_info(&w->nodes[i]);
        bool stray = !member && find_replica(info, g->group_id) != NULL;
        if (info)
            tercet__pb__node_info_reply__free_unpacked(info, NULL);
        if (!stray)
            continue;
        snprintf(c->why, sizeof c->why, "node %u still has a replica but is not a member", i);
        return false;
    }
    return true;
}

static void advance_convergence(struct world *w, uint32_t group, struct converging *c) {
    const struct world_group *g = &w->groups[group];
    if (w->swarm.reshape && !members_settled(w, &w->groups[group], c))
        return;
    if (c->token == 0) {
        c->index = 0;
        request_marker(w, g, c);
        return;
    }
    const uint64_t *index = tc_map_get(&w->marks, tc_map_u64_key(&c->token));
    if (index == NULL || *index == 0) {
        snprintf(c->why, sizeof c->why, "no scrub marker can be logged");
        c->token = index ? 0 : c->token;
        return;
    }
    c->index = *index;
    tc_buf_clear(&c->vector);
    bool all = true;
    for (uint32_t i = 0; i < g->count && all; i++) {
        struct world_node *n = &w->nodes[g->nodes[i]];
        all = world_replica_excused(n, g->group_id) || check_vector(w, n, g, c);
    }
    if (all && w->archives[group].count < c->index)
        snprintf(c->why, sizeof c->why, "the archive ends at %lu, before the scrub marker at %lu",
                 (unsigned long)w->archives[group].count, (unsigned long)c->index);
    else
        c->done = all;
}

/* ---- rebuilding a group from the archive */

/* Create an empty reference copy in its own file. */
static struct reference *reference_of(struct world *w, uint32_t group, struct tc_fs *fs) {
    struct reference_opts opts = {.group_id = w->groups[w->groups[group].root].group_id};
    struct reference *r = NULL;
    char path[32];
    snprintf(path, sizeof path, "d/reference-%u", group);
    tc_err err = reference_new(fs, path, &opts, &r);
    TC_ASSERT(err == TC_OK);
    reference_check_changes(r);
    return r;
}

/* Return the index of the last entry that is not a LEAD. In a sealed log, that is the sealing
 * entry. */
static uint64_t seal_index(const struct world_archive *a) {
    for (uint64_t i = a->count; i > a->base; i--)
        if (a->entries[i - 1 - a->base].type != PAXOS_LEAD)
            return i;
    return a->count;
}

struct rebuilding {
    struct world *w;
    struct tc_fs *fs;
};

static tc_err rebuild_from_archive(const struct rebuilding *b, uint32_t group, struct reference *r,
                                   uint64_t last);

/* Apply the parents' entries up to their sealing entries, then turn r into their child. */
static tc_err rebuild_parents(const struct rebuilding *b, uint32_t group, struct reference *r) {
    struct world *w = b->w;
    const struct world_group *g = &w->groups[group];
    if (g->parent == group)
        return TC_OK;
    TC_TRY(rebuild_from_archive(b, g->parent, r, seal_index(&w->archives[g->parent])));
    if (g->right == 0)
        return reference_child(r, g->group_id);
    struct reference *right = reference_of(w, g->right, b->fs);
    tc_err err = rebuild_from_archive(b, g->right, right, seal_index(&w->archives[g->right]));
    if (err == TC_OK)
        err = reference_merge(r, right, g->group_id);
    reference_free(right);
    return err;
}

static tc_err rebuild_from_archive(const struct rebuilding *b, uint32_t group, struct reference *r,
                                   uint64_t last) {
    const struct world_archive *a = &b->w->archives[group];
    TC_TRY(rebuild_parents(b, group, r));
    for (uint64_t i = a->base + 1; i <= last; i++) {
        if (i > a->count)
            return TC_ENOTFOUND;
        const struct world_entry *e = &a->entries[i - 1 - a->base];
        struct paxos_entry p = {.index = i,
                                .ballot = e->ballot,
                                .chain = e->chain,
                                .body_crc = e->body_crc,
                                .body_len = (uint32_t)e->body.len,
                                .type = e->type};
        TC_TRY(reference_apply(r, &p, tc_buf_slice(&e->body)));
    }
    return TC_OK;
}

static bool same_content(struct reference *r, const struct tc_buf *vector) {
    struct reference_totals t;
    tc_err err = reference_totals(r, &t);
    TC_ASSERT(err == TC_OK);
    Tercet__Pb__ScrubVectorReply *v =
        tercet__pb__scrub_vector_reply__unpack(NULL, vector->len, vector->data);
    TC_ASSERT(v != NULL);
    bool same = v->n_sums * sizeof v->sums[0] == sizeof t.sums &&
                memcmp(v->sums, &t.sums, sizeof t.sums) == 0 && v->item_count == t.item_count &&
                v->chain == reference_mark(r).chain;
    tercet__pb__scrub_vector_reply__free_unpacked(v, NULL);
    return same;
}

static void check_reference(struct world *w, uint32_t group, const struct converging *c) {
    struct sim_fs *fs = sim_fs_new(1);
    tc_err err = tc_fs_mkdir(sim_fs_fs(fs), "d");
    TC_ASSERT(err == TC_OK);
    struct rebuilding b = {.w = w, .fs = sim_fs_fs(fs)};
    struct reference *r = reference_of(w, group, b.fs);
    struct reference_span wrong;
    err = rebuild_from_archive(&b, group, r, c->index);
    if (err != TC_OK)
        world_fail(w, "I9: group %u cannot be rebuilt from the archive: %s", group,
                   reference_problem(r));
    else if (!same_content(r, &c->vector))
        world_fail(w, "I9: group %u rebuilt from the archive differs from its replicas", group);
    else if (reference_wrong_changes(r, &wrong) != TC_OK || wrong.first != 0)
        world_fail(w, "the reference of group %u finds a wrong change list", group);
    reference_free(r);
    sim_fs_free(fs);
}

bool world_end_archived(const struct world *w, uint32_t group) {
    const struct world_archive *a = &w->archives[group];
    uint64_t at = seal_index(a);
    return at > a->base && paxos_entry_seals(a->entries[at - 1 - a->base].type);
}

/* The content of a sealed group is checked through its successors. */
static void step_or_settle(struct world *w, uint32_t group, struct converging *c) {
    const struct world_group *g = &w->groups[group];
    if (!world_group_ends(g)) {
        advance_convergence(w, group, c);
        return;
    }
    bool settled = world_end_settled(w, group);
    c->done = settled && world_end_archived(w, group);
    snprintf(c->why, sizeof c->why, "%s",
             settled ? "its sealing entry is not archived"
                     : "its split or merge is not finished everywhere");
}

/* Trace every node's state of the group, to help diagnose a failure. */
static void trace_replicas(struct world *w, uint32_t group) {
    for (uint32_t i = 0; i < w->swarm.nodes; i++) {
        Tercet__Pb__NodeInfoReply *info = world_node_info(&w->nodes[i]);
        const Tercet__Pb__ReplicaInfo *r = find_replica(info, w->groups[group].group_id);
        if (r)
            world_trace(w, "%u  has g%lu: rid %u, role %d, %s, change %d, applied %lu, last %lu", i,
                        (unsigned long)w->groups[group].group_id, r->replica_id, (int)r->role,
                        r->state, r->change ? (int)r->change->state : -1, (unsigned long)r->applied,
                        (unsigned long)r->last);
        for (size_t k = 0; r && k < r->n_peers; k++)
            world_trace(w, "%u    peer %u: tree %d, learner %d, last heard %lu ms ago, match %lu",
                        i, r->peers[k]->replica_id, r->peers[k]->has_tree, r->peers[k]->learner,
                        (unsigned long)r->peers[k]->silent_ms, (unsigned long)r->peers[k]->match);
        if (info)
            tercet__pb__node_info_reply__free_unpacked(info, NULL);
    }
}

/* A last request may complete after its group has converged. The checker reads the archive, so that
 * request must be archived too. */
static bool is_reported_archived(const struct world *w, uint32_t group) {
    return w->archives[group].count >= w->groups[group].reported;
}

void world_converge(struct world *w) {
    struct converging c[WORLD_GROUPS_MAX] = {0};
    bool all = false;
    for (int i = 0; i < PATIENCE_STEPS && !all && !w->failed; i++) {
        world_run_ms(w, STEP_MS);
        world_fault_end_dead(w);
        all = true;
        for (uint32_t g = 0; g < w->group_count && !w->failed; g++) {
            if (!c[g].done)
                step_or_settle(w, g, &c[g]);
            all = all && c[g].done && is_reported_archived(w, g);
        }
    }
    for (uint32_t g = 0; g < w->group_count; g++) {
        if (!c[g].done && !w->failed)
            trace_replicas(w, g);
        if (!c[g].done)
            world_fail(w, "liveness: group %u does not converge: %s", g, c[g].why);
        else if (!w->failed && !world_group_ends(&w->groups[g]))
            check_reference(w, g, &c[g]);
        tc_buf_deinit(&c[g].vector);
    }
}
