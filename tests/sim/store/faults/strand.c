/* Stages a sequence that random faults would hardly ever produce. One storage replica dies and is
 * replaced by a log replica. A second one stays reachable but receives no entries, as over a link
 * that passes only small messages. The leader continues, the log replica trims what is archived,
 * and then the leader's disk is lost.
 *
 * No data is lost: the log replica has the end of the log, the archive has the entries before that,
 * and the lagging replica has a B-tree. A log replica normally receives a B-tree immediately, so
 * B-tree transfers are blocked meanwhile. Random faults are suspended too. */
#include "sim/store/faults/strand.h"

#include "base/assert.h"
#include "base/probe.h"
#include "sim/store/node/messages.h"

#include <stdlib.h>

enum {
    STAGE_HEALTHY,  /* wait until all groups are fully replicated, then kill a follower */
    STAGE_REPLACED, /* wait until a log replica replaces it, then starve the other follower */
    STAGE_TRIMMED,  /* wait until the log replica has trimmed past that one, then lose the leader */
    STAGE_OVER,
    STAGE_MS_MAX = 60000, /* request deduplication keeps entries in the log for 30 s */
    RETRY_MS = 100,
};

static uint64_t draw_below(struct world *w, uint64_t bound) {
    return tc_prng_below(&w->streams.strand, bound);
}

/* Return this node's replica of the group, or NULL. If it is found, the caller frees *ret_info. */
static const Tercet__Pb__ReplicaInfo *replica_on(struct world *w, uint32_t node,
                                                 Tercet__Pb__NodeInfoReply **ret_info) {
    Tercet__Pb__NodeInfoReply *info = world_node_info(&w->nodes[node]);
    *ret_info = info;
    for (size_t i = 0; info && i < info->n_replicas; i++)
        if (info->replicas[i]->partition->group_id == w->groups[w->strand.group].group_id)
            return info->replicas[i];
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
    *ret_info = NULL;
    return NULL;
}

static void free_node_info(Tercet__Pb__NodeInfoReply *info) {
    if (info)
        tercet__pb__node_info_reply__free_unpacked(info, NULL);
}

struct scene {
    int leader; /* node number, like `log`; -1: none */
    int log;
    uint64_t log_base;
    uint64_t last; /* last index of the lagging replica */
    bool member;   /* the lagging replica is still a storage replica and is not being replaced */
};

static bool is_storage_member(const struct world *w, const Tercet__Pb__Partition *p,
                              uint32_t node) {
    for (size_t i = 0; i < p->n_members; i++) {
        const Tercet__Pb__Member *m = p->members[i];
        if (m->role == TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE &&
            m->store_uuid.len == STORE_UUID_BYTES &&
            memcmp(m->store_uuid.data, w->nodes[node].uuid, STORE_UUID_BYTES) == 0)
            return true;
    }
    return false;
}

/* Only a leader knows this. Once the replacement is in the log, the leader has the only B-tree of
 * the next configuration, and the group cannot survive losing its disk. A committed change appears
 * in the partition only when it is applied. */
static bool is_being_replaced(const Tercet__Pb__ReplicaInfo *r) {
    if (r->applied < r->commit)
        return true;
    return r->change && (r->change->state == TERCET__PB__CHANGE_STATE__CHANGE_LEARNING ||
                         r->change->state == TERCET__PB__CHANGE_STATE__CHANGE_JOINT);
}

static struct scene observe_group(struct world *w) {
    struct scene s = {.leader = -1, .log = -1};
    uint64_t round = 0;
    for (uint32_t n = 0; n < w->swarm.nodes; n++) {
        Tercet__Pb__NodeInfoReply *info = NULL;
        const Tercet__Pb__ReplicaInfo *r = replica_on(w, n, &info);
        bool is_log = r && strcmp(r->state, "log") == 0;
        if (r && r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER &&
            r->partition->leader_round >= round) {
            round = r->partition->leader_round;
            s.leader = (int)n;
            s.member =
                is_storage_member(w, r->partition, w->strand.behind) && !is_being_replaced(r);
        }
        for (size_t i = 0; is_log && i < r->partition->n_members; i++)
            if (r->partition->members[i]->replica_id == r->replica_id) {
                s.log = (int)n;
                s.log_base = r->base_index;
            }
        if (r && n == w->strand.behind)
            s.last = r->last;
        free_node_info(info);
    }
    return s;
}

static void enter_stage(struct world *w, uint32_t stage) {
    w->strand.stage = stage;
    w->strand.until_ns = w->now_ns + (uint64_t)STAGE_MS_MAX * WORLD_MS_NS;
}

static bool all_fully_replicated(struct world *w) {
    for (uint32_t g = 0; g < w->swarm.groups; g++)
        if (!world_group_fully_replicated(w, &w->groups[g]))
            return false;
    return true;
}

static void kill_follower(struct world *w) {
    struct world_strand *st = &w->strand;
    st->group = (uint32_t)draw_below(w, w->swarm.groups);
    struct scene s = observe_group(w);
    const struct world_group *g = &w->groups[st->group];
    uint32_t others[2], count = 0;
    if (s.leader < 0 || !all_fully_replicated(w) || g->count != 3)
        return;
    for (uint32_t i = 0; i < g->count && count < 2; i++)
        if (g->nodes[i] != (uint32_t)s.leader)
            others[count++] = g->nodes[i];
    if (count != 2)
        return;
    uint32_t first = (uint32_t)draw_below(w, 2);
    st->dead = others[first];
    st->behind = others[1 - first];
    st->trees_blocked = true;
    world_trace(w, "strand: group %lu is to lose %u, then %u lags, then %d is lost",
                (unsigned long)g->group_id, st->dead, st->behind, s.leader);
    sim_net_heal(&w->net);
    world_node_stop(&w->nodes[st->dead], /* power= */ true,
                    3 * (uint64_t)STAGE_MS_MAX * WORLD_MS_NS);
    enter_stage(w, STAGE_REPLACED);
}

static void starve_follower(struct world *w) {
    struct scene s = observe_group(w);
    if (s.leader < 0 || s.log < 0 || (uint32_t)s.leader == w->strand.behind)
        return;
    world_trace(w, "strand: %d is a log replica, %u receives no more entries", s.log,
                w->strand.behind);
    enter_stage(w, STAGE_TRIMMED);
}

static void lose_leader(struct world *w) {
    struct scene s = observe_group(w);
    if (s.leader < 0 || s.log < 0 || s.log_base <= s.last || s.last == 0 || !s.member ||
        (uint32_t)s.leader == w->strand.behind)
        return; /* the lagging replica may have been replaced; the stage then times out */
    struct world_node *n = &w->nodes[s.leader];
    TC_PROBE("sim: the last storage replica of a group is behind its log replica's base");
    world_trace(w, "strand: %d begins at %lu, %u ends at %lu, the disk of %d is lost", s.log,
                (unsigned long)s.log_base, w->strand.behind, (unsigned long)s.last, s.leader);
    world_node_stop(n, /* power= */ true, (1000 + draw_below(w, 5000)) * WORLD_MS_NS);
    sim_fs_wipe(n->fs);
    tc_err err = tc_fs_mkdir(n->env.fs, "d");
    TC_ASSERT(err == TC_OK);
    w->wiped_count++;
    world_strand_end(w);
}

void world_strand_end(struct world *w) {
    struct world_node *dead = &w->nodes[w->strand.dead];
    if (w->strand.trees_blocked && dead->store == NULL) /* restart it earlier than scheduled */
        world_push(w, (5000 + draw_below(w, 9000)) * WORLD_MS_NS, EVENT_START, dead->id, dead->life,
                   NULL);
    w->strand.trees_blocked = false;
    w->strand.stage = STAGE_OVER;
}

/* Return true if the chunk is part of a B-tree transfer. */
static bool is_tree(const struct store_effect *e) {
    Tercet__Pb__SnapshotChunk *c =
        tercet__pb__snapshot_chunk__unpack(NULL, e->payload.len, e->payload.data);
    TC_ASSERT(c != NULL);
    bool tree = !c->ack && !c->log_only;
    tercet__pb__snapshot_chunk__free_unpacked(c, NULL);
    return tree;
}

static bool carries_entries(const struct world *w, const struct store_effect *e) {
    struct world_message *messages;
    size_t count = world_decode_messages(e, &messages);
    bool fed = false;
    for (size_t i = 0; i < count; i++)
        fed = fed || (messages[i].group_id == w->groups[w->strand.group].group_id &&
                      messages[i].entry_count > 0);
    free(messages);
    return fed;
}

bool world_strand_stops(const struct world *w, const struct store_effect *e, uint32_t to) {
    if (!w->strand.trees_blocked)
        return false;
    if (e->type == STORE_SEND_CHUNK)
        return is_tree(e);
    return e->type == STORE_SEND && w->strand.stage == STAGE_TRIMMED && to == w->strand.behind &&
           carries_entries(w, e);
}

void world_strand_next(struct world *w) {
    struct world_strand *st = &w->strand;
    if (st->stage == STAGE_OVER || w->calm)
        return;
    if (st->stage != STAGE_HEALTHY && w->now_ns > st->until_ns)
        world_strand_end(w);
    else if (st->stage == STAGE_HEALTHY)
        kill_follower(w);
    else if (st->stage == STAGE_REPLACED)
        starve_follower(w);
    else
        lose_leader(w);
    world_push(w, (uint64_t)RETRY_MS * WORLD_MS_NS, EVENT_STRAND, 0, 0, NULL);
}
