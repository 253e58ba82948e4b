/* Builds the response to NodeInfo requests. */
#include "engine/store/report/info.h"

#include "base/assert.h"
#include "core/cluster/format_levels.h"
#include "core/index/index.h"
#include "engine/store/archive/archive.h"
#include "engine/store/archive/gap.h"
#include "engine/store/archive/idle.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/cluster/keys.h"
#include "engine/store/group/group.h"
#include "engine/store/heal/heal.h"
#include "engine/store/index/backfill.h"
#include "engine/store/index/outbox.h"
#include "engine/store/replica/replica.h"
#include "engine/store/report/changes.h"
#include "engine/store/report/digest.h"
#include "engine/store/request/insights.h"
#include "engine/store/request/load.h"
#include "engine/store/reshape/median.h"
#include "engine/store/reshape/split.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/state_text.h"
#include "engine/store/stream/period.h"
#include "engine/store/txn/close.h"
#include "engine/store/txn/txn.h"
#include "engine/system/system.h"
#include "env/fs.h"
#include "proto/bytes.h"

#include <stdlib.h>

enum {
    COLD_AUX_BYTES_MAX = 32 << 20,
};

/* Backing memory for the fields that only a leader reports. */
struct leader_info {
    Tercet__Pb__ChangeReplicaReply change;
    Tercet__Pb__PeerInfo peers[HEAL_PEERS_MAX];
    Tercet__Pb__PeerInfo *pointers[HEAL_PEERS_MAX];
    Tercet__Pb__BackfillInfo backfills[STORE_BACKFILL_TASKS_MAX];
    Tercet__Pb__BackfillInfo *backfill_pointers[STORE_BACKFILL_TASKS_MAX];
    struct txn_report txn;
};

static void fill_outbox(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                        struct leader_info *l) {
    const struct store_outbox *o = r->index.outbox;
    uint64_t oldest_ns = store__outbox_oldest_ns(o), wall_ns = store__wall_ns(r->store);
    if (oldest_ns > 0 && oldest_ns < wall_ns)
        info->outbox_age_ms = (wall_ns - oldest_ns) / STORE_MS_NS;
    for (size_t i = 0; i < o->backfill.task_count; i++) {
        const struct backfill_task *t = &o->backfill.tasks[i];
        tercet__pb__backfill_info__init(&l->backfills[i]);
        l->backfills[i].id = t->id;
        l->backfills[i].done = t->done;
        l->backfills[i].items = t->items;
        l->backfill_pointers[i] = &l->backfills[i];
    }
    info->backfills = l->backfill_pointers;
    info->n_backfills = o->backfill.task_count;
}

static void fill_leader(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                        struct leader_info *l) {
    struct heal_peer peers[HEAL_PEERS_MAX];
    size_t count = store__heal_peers(r, store__now_ns(r->store), peers);
    tercet__pb__change_replica_reply__init(&l->change);
    store__heal_progress(r, &l->change);
    info->change = &l->change;
    for (size_t i = 0; i < count; i++) {
        Tercet__Pb__PeerInfo *p = &l->peers[i];
        tercet__pb__peer_info__init(p);
        p->replica_id = peers[i].replica_id;
        p->match = peers[i].match;
        p->silent_ms = peers[i].silent_ns / STORE_MS_NS;
        p->learner = peers[i].learner;
        p->has_tree = peers[i].has_tree;
        l->pointers[i] = p;
    }
    info->peers = l->pointers;
    info->n_peers = count;
}

/* Backing memory for a ReplicaInfo. */
struct info_parts {
    struct tc_buf state;
    Tercet__Pb__SplitReply split;
    Tercet__Pb__Partition *children[2];
    Tercet__Pb__SealReply seal;
    Tercet__Pb__MergeReply merge;
    Tercet__Pb__LocalCount locals[STORE_AUX_LOCALS_MAX];
    Tercet__Pb__LocalCount *local_pointers[STORE_AUX_LOCALS_MAX];
};

static void fill_locals(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                        struct info_parts *parts) {
    for (size_t i = 0; i < r->data.aux.local_count; i++) {
        Tercet__Pb__LocalCount *l = parts->local_pointers[i] = &parts->locals[i];
        tercet__pb__local_count__init(l);
        l->id = r->data.aux.locals[i].id;
        l->items = r->data.aux.locals[i].count;
        l->bytes = r->data.aux.locals[i].bytes;
    }
    info->locals = parts->local_pointers;
    info->n_locals = r->data.aux.local_count;
}

static void fill_state(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                       struct tc_buf *state) {
    bool bad = (r->state == REPLICA_DAMAGED && r->data.damage[0]) || r->state == REPLICA_LOST;
    tc_buf_printf(state, "%s%s", bad ? STORE_DAMAGED_TEXT : "", store__replica_state_text(r));
    tc_buf_append_u8(state, 0);
    info->state = (char *)state->data;
    info->role = r->status.role == PAXOS_LEADER      ? TERCET__PB__REPLICA_ROLE__REPLICA_LEADER
                 : r->status.role == PAXOS_CANDIDATE ? TERCET__PB__REPLICA_ROLE__REPLICA_CANDIDATE
                                                     : TERCET__PB__REPLICA_ROLE__REPLICA_FOLLOWER;
    const bool may_owe_gap = !r->archive.end_known || r->archive.gap.is_open;
    info->archive_waits =
        store__archive_waits(r) || (r->status.role == PAXOS_LEADER && may_owe_gap &&
                                    store__gap_is_suspected(r, store__now_ns(r->store)));
    info->archive_needs_snapshot = store__gap_exists(r) && r->archive.end_known;
    info->is_canary = store__idle_is_canary(r);
    info->capturing = store__period_may_be_open(r);
    info->last = r->status.last.index;
    info->commit = r->status.commit;
    info->applied = r->data.applied.index;
    info->archived = r->status.archived;
    info->base_index = r->status.base.index;
    info->checkpoint = r->data.checkpoint.durable;
}

/* Fill in the group's parents and the state of its split or merge. */
static void fill_reshape(struct replica *r, Tercet__Pb__ReplicaInfo *info,
                         struct info_parts *parts) {
    info->parent_group_id = r->desc->parent_group_id;
    info->right_group_id = r->desc->right_group_id;
    if (r->paxos && r->status.role == PAXOS_LEADER &&
        paxos_ballot_generation(r->status.ballot) == 0)
        info->inherited_generation = paxos_generation(paxos_config(r->paxos)->version);
    if (r->paxos && store__split_fill(r, &parts->split, parts->children))
        info->split = &parts->split;
    if (r->paxos && store__merge_fill_seal(r, &parts->seal))
        info->seal = &parts->seal;
    if (r->paxos && store__merge_fill(r, &parts->merge))
        info->merge = &parts->merge;
}

static void fill_items(const struct replica *r, Tercet__Pb__ReplicaInfo *info,
                       struct info_parts *parts) {
    info->schema_version = index_schema_version(proto_slice(r->desc->partition->schema));
    info->outbox_count = r->data.aux.outbox_count;
    fill_locals(r, info, parts);
    if (r->tree) {
        struct btree_stats stats = lsm_stats(r->tree);
        info->disk_bytes = stats.file_bytes;
        info->item_count = stats.item_count - r->data.aux.count;
        info->item_bytes = stats.item_bytes - r->data.aux.bytes;
    }
}

/* A merge stops both groups while it copies their rows, and the planner knows only the size of the
 * items. Version rows can far exceed it while a region is away. */
static bool has_many_versions(const struct replica *r) {
    uint64_t bytes = r->data.aux.bytes;
    for (size_t i = 0; i < r->data.aux.local_count; i++)
        bytes -= r->data.aux.locals[i].bytes;
    return r->group.replication.row.epoch != 0 && bytes > COLD_AUX_BYTES_MAX;
}

static void fill_load(const struct replica *r, Tercet__Pb__ReplicaInfo *info) {
    struct heat_point point = store__load_point(r), top = store__load_top(r);
    info->load_permille = store__load_now(r);
    info->steady_permille = store__load_steady(r);
    if (point.kind != HEAT_FEW && store__load_is_hot(r)) {
        info->split_kind = 1 + (uint32_t)point.kind;
        info->split_key = proto_bytes(point.key);
    } else if (point.kind == HEAT_SPLITS) {
        info->room_key = proto_bytes(point.key);
    }
    if (top.kind != HEAT_FEW) {
        info->top_key = proto_bytes(top.key);
        info->top_permille = top.permille;
    }
    uint64_t now_ns = store__now_ns(r->store);
    if (r->request.demand.warm_ns != 0)
        info->warm_ago_ms = 1 + (now_ns - r->request.demand.warm_ns) / STORE_MS_NS;
    if (r->group.term_ballot == 0)
        return;
    uint64_t warm_ns =
        r->request.demand.warm_ns > r->group.term_ns ? r->request.demand.warm_ns : r->group.term_ns;
    info->term_ms = 1 + (now_ns - r->group.term_ns) / STORE_MS_NS;
    info->cold_ms = has_many_versions(r) ? 0 : (now_ns - warm_ns) / STORE_MS_NS;
}

static void fill_replica(struct replica *r, Tercet__Pb__ReplicaInfo *info,
                         struct info_parts *parts) {
    tercet__pb__replica_info__init(info);
    info->partition = store__group_partition(r);
    info->replica_id = r->replica_id;
    /* Wait for a split point. */
    info->over_rate = r->request.over_rate && !store__load_is_rising(r);
    info->time_used_us = r->schedule.used_ns / 1000;
    info->read_mu = r->request.use.read_mu;
    info->write_mu = r->request.use.write_mu;
    info->throttled = r->request.use.throttled_reads + r->request.use.throttled_writes;
    info->throttled_by_node = r->request.use.throttled_by_node;
    info->throttled_by_table = r->request.use.throttled_by_table;
    info->log_bytes = r->data.checkpoint.log_bytes;
    info->here_ms = (store__now_ns(r->store) - r->data.opened_ns) / STORE_MS_NS;
    fill_load(r, info);
    fill_state(r, info, &parts->state);
    fill_reshape(r, info, parts);
    fill_items(r, info, parts);
}

struct census_state store__info_census_state(struct replica *r) {
    Tercet__Pb__ReplicaInfo info;
    struct info_parts parts = {0};
    struct leader_info leader;
    fill_replica(r, &info, &parts);
    if (r->paxos && store__group_leads(r))
        fill_leader(r, &info, &leader);
    struct census_state state = census_state_of(&info);
    tc_buf_deinit(&parts.state);
    return state;
}

/* ---- all replicas of a node */

enum {
    REPLICAS_TAG = 5 << 3 | 2, /* NodeInfoReply.replicas, length delimited */
    INFO_PAUSE_MS = 10000,     /* minimum interval between a busy node's full responses */
};

static void pack_replica(struct replica *r, bool tells_keys, struct tc_buf *out) {
    Tercet__Pb__ReplicaInfo info;
    struct store_insight_info keys = {0};
    struct info_parts parts = {0};
    struct leader_info *leader = NULL;
    fill_replica(r, &info, &parts);
    if (tells_keys)
        store__insights_fill(r, &info, &keys);
    if (r->paxos && store__group_leads(r)) {
        leader = calloc(1, sizeof *leader);
        TC_ASSERT(leader != NULL);
        fill_leader(r, &info, leader);
        if (r->index.outbox)
            fill_outbox(r, &info, leader);
        store__median_fill(r, &info);
        store__txn_fill(r, &leader->txn, &info);
    }
    store__txn_close_fill(r, &info);
    tc_buf_append_varint(out, REPLICAS_TAG);
    tc_buf_append_varint(out, protobuf_c_message_get_packed_size(&info.base));
    proto_append(out, &info.base);
    tc_buf_deinit(&parts.state);
    store__insights_info_free(&keys);
    free(leader);
}

/* Return true if the replica's info cannot change without an event, which would make it active. */
static bool is_idle(const struct replica *r) {
    return tc_list_empty(&r->schedule.active_link) && r->state == REPLICA_OK &&
           r->group.seal == NULL && r->index.outbox == NULL && r->jobs_out == 0 &&
           !store__archive_waits(r) && !store__gap_exists(r);
}

/* Few groups change between two requests, so the packed info of idle ones is cached. */
static void append_replica(struct replica *r, bool tells_keys, struct tc_buf *out) {
    store__load_expire(r);
    store__insights_expire(r);
    if (!is_idle(r) || r->request.load || tells_keys) {
        pack_replica(r, tells_keys, out);
        return;
    }
    uint64_t use_mu = r->request.use.read_mu + r->request.use.write_mu;
    if (r->report.info.len == 0 || r->schedule.touched ||
        r->report.info_digest != r->report.digest || r->report.info_use_mu != use_mu) {
        tc_buf_clear(&r->report.info);
        pack_replica(r, /* tells_keys= */ false, &r->report.info);
        r->schedule.touched = false;
        r->report.info_digest = r->report.digest;
        r->report.info_use_mu = use_mu;
    }
    tc_buf_append(out, r->report.info.data, r->report.info.len);
}

static void fill_node(struct store *s, Tercet__Pb__NodeInfoReply *reply) {
    reply->node = s->node;
    reply->zone = s->zone;
    reply->store_uuid = (ProtobufCBinaryData){.len = STORE_UUID_BYTES, .data = s->uuid};
    reply->boot = s->boot;
    reply->uptime_ms = 1 + (store__now_ns(s) - s->opened_ns) / STORE_MS_NS;
    reply->capacity_units = fair_capacity_units(&s->request.overload.capacity);
    reply->wal_bytes = wal_space(s->wal).used_bytes;
    struct tc_fs_space space = {0};
    if (tc_fs_space(s->env.fs, s->dir, &space) == TC_OK) {
        reply->disk_free_bytes = space.free_bytes;
        reply->disk_size_bytes = space.total_bytes;
    }
    struct store_disk disk = store_disk(s);
    reply->disk_fill = (uint32_t)disk.fill;
    reply->disk_slow = disk.slow;
    reply->creates_replicas = s->descriptors.creating_count > 0;
    if (disk.drain)
        reply->disk_drain = (char *)(uintptr_t)disk.drain;
    reply->directory_version = s->cluster.directory->pb ? s->cluster.directory->pb->version : 0;
    reply->format_level = FORMAT_LEVEL_NEWEST;
    reply->format_level_in_force = store__directory_level(s);
    reply->encryption = store__keys_report(s);
    store__archive_identify(s, reply);
    if (s->options.version)
        reply->version = (char *)(uintptr_t)s->options.version;
    struct store_clock clock = store_clock(s);
    reply->clock_state = (uint32_t)clock.state;
    reply->clock_off_ms = clock.off_ns / (int64_t)STORE_MS_NS;
    struct store_room room = store_room(s);
    reply->busy_permille = room.busy;
    reply->share_permille = room.share;
}

/* A busy node may respond "unchanged", because the planner can work with older data for a while. */
static bool defers_full_info(struct store *s, uint64_t known_digest, uint64_t now_ns) {
    if (known_digest == 0 || store__schedule_has_spare_time(s))
        return false;
    if (now_ns >= s->report.info_ns + (uint64_t)INFO_PAUSE_MS * STORE_MS_NS) {
        s->report.info_ns = now_ns;
        return false;
    }
    return true;
}

static bool reports_keys(const struct replica *r, const Tercet__Pb__NodeInfoRequest *req) {
    for (size_t i = 0; i < req->n_keys_of; i++)
        if (req->keys_of[i] == r->desc->partition->table_id)
            return true;
    return false;
}

/* These reports bypass the cache, in which the durations do not advance. */
static void append_groups(struct store *s, const Tercet__Pb__NodeInfoRequest *req,
                          struct tc_buf *out) {
    for (size_t i = 0; i < req->n_group_ids && i < s->options.replicas_max; i++) {
        struct replica *r = store__find(s, req->group_ids[i]);
        if (r == NULL)
            continue;
        store__load_expire(r);
        store__median_request(r, req->large_bytes);
        pack_replica(r, reports_keys(r, req), out);
    }
}

void store_node_info_request(struct store *s, const Tercet__Pb__NodeInfoRequest *req,
                             struct tc_buf *out) {
    Tercet__Pb__NodeInfoReply reply = TERCET__PB__NODE_INFO_REPLY__INIT;
    uint64_t known = req->known_digest;
    fill_node(s, &reply);
    if (req->archived) {
        reply.idle_ms = store__idle_query(s, req->cluster_is_idle);
        store__archive_append_report(s, &reply, out);
        return;
    }
    if (req->since) {
        store__changes_append_census(s, req->since, &reply, out);
        return;
    }
    if (req->n_group_ids > 0) {
        proto_append(out, &reply.base);
        append_groups(s, req, out);
        return;
    }
    reply.digest = defers_full_info(s, known, store__now_ns(s)) ? known : store__digest(s);
    reply.unchanged = reply.digest == known;
    proto_append(out, &reply.base);
    for (size_t i = 0; i < s->replica_count && !reply.unchanged; i++)
        append_replica(s->replicas[i], reports_keys(s->replicas[i], req), out);
}

void store_node_info(struct store *s, uint64_t known_digest, struct tc_buf *out) {
    Tercet__Pb__NodeInfoRequest req = TERCET__PB__NODE_INFO_REQUEST__INIT;
    req.known_digest = known_digest;
    store_node_info_request(s, &req, out);
}

void store_replica_counts(const struct store *s, size_t *ret_led, size_t *ret_all) {
    size_t led = 0;
    for (size_t i = 0; i < s->replica_count; i++)
        led += store__group_leads(s->replicas[i]);
    *ret_led = led;
    *ret_all = s->replica_count;
}

void store_quiet_counts(const struct store *s, size_t *ret_quiet, size_t *ret_active) {
    *ret_quiet = *ret_active = 0;
    for (size_t i = 0; i < s->replica_count; i++) {
        *ret_quiet += s->replicas[i]->status.quiet;
        *ret_active += !tc_list_empty(&s->replicas[i]->schedule.active_link);
    }
}
