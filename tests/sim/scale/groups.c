/* The model of the storage nodes. A group takes one step at a time, each after a fixed delay that
 * is close to what real nodes need with their default options. */
#include "base/assert.h"
#include "proto/bytes.h"
#include "world.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    ELECT_MS = 1500,
    REPLACE_MS = 2500,
    RETRY_MS = 1000,
    JOIN_MS = 200,
};

/* ---- reports */

static bool is_up(const struct replica *r) {
    return r->exists && world.stores[r->store].up;
}

uint8_t groups_position(const struct group *g, uint32_t store) {
    for (uint32_t i = 0; i <= NEWCOMER; i++)
        if (g->replicas[i].exists && g->replicas[i].store == store)
            return (uint8_t)i;
    return NOBODY;
}

static void report_partition(uint32_t group_id, struct report *r) {
    const struct group *g = &world.groups[group_id];
    Tercet__Pb__Partition *p = &r->partition;
    *p = (Tercet__Pb__Partition)TERCET__PB__PARTITION__INIT;
    p->group_id = group_id;
    p->table_id = g->table_id;
    p->epoch = g->epoch;
    p->leader_round = g->round;
    p->leader_replica_id = g->leader == NOBODY ? 0 : g->replicas[g->leader].id;
    r->start = __builtin_bswap64(g->start);
    r->end = __builtin_bswap64(g->end);
    p->start = proto_bytes(tc_slice(&r->start, g->start ? sizeof r->start : 0));
    p->end = proto_bytes(tc_slice(&r->end, g->end ? sizeof r->end : 0));
    p->members = r->member_list;
    p->n_members = MEMBERS;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        struct store *s = &world.stores[g->replicas[i].store];
        Tercet__Pb__Member *m = r->member_list[i] = &r->members[i];
        *m = (Tercet__Pb__Member)TERCET__PB__MEMBER__INIT;
        m->replica_id = g->replicas[i].id;
        m->node = s->name;
        m->zone = s->zone;
        m->addr = s->addr;
        m->role = g->replicas[i].log ? TERCET__PB__MEMBER_ROLE__MEMBER_LOG
                                     : TERCET__PB__MEMBER_ROLE__MEMBER_STORAGE;
        m->store_uuid = proto_bytes(tc_slice(s->uuid, sizeof s->uuid));
    }
}

static void report_leader(const struct group *g, struct report *r) {
    r->info.role = TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
    r->info.steady_permille = g->table_id % 2 ? (uint32_t)world.load : 0;
    r->info.peers = r->peer_list;
    for (uint32_t i = 0; i < MEMBERS; i++) {
        if (i == g->leader)
            continue;
        Tercet__Pb__PeerInfo *p = r->peer_list[r->info.n_peers++] = &r->peers[i];
        *p = (Tercet__Pb__PeerInfo)TERCET__PB__PEER_INFO__INIT;
        p->replica_id = g->replicas[i].id;
        p->silent_ms = world.stores[g->replicas[i].store].up ? 0 : REPLACE_MS;
    }
    r->change = (Tercet__Pb__ChangeReplicaReply)TERCET__PB__CHANGE_REPLICA_REPLY__INIT;
    r->change.replica_id = g->replicas[g->step == STEP_JOIN ? NEWCOMER : g->leaving].id;
    r->change.state = g->step == STEP_JOIN   ? TERCET__PB__CHANGE_STATE__CHANGE_LEARNING
                      : g->step == STEP_WAIT ? TERCET__PB__CHANGE_STATE__CHANGE_LOG
                      : g->step == STEP_COPY ? TERCET__PB__CHANGE_STATE__CHANGE_COPYING
                                             : TERCET__PB__CHANGE_STATE__CHANGE_NONE;
    r->info.change = &r->change;
}

void groups_report(uint32_t group_id, uint8_t position, struct report *ret) {
    static char ok[] = "ok", log[] = "log";
    const struct group *g = &world.groups[group_id];
    const struct replica *r = &g->replicas[position];
    report_partition(group_id, ret);
    ret->info = (Tercet__Pb__ReplicaInfo)TERCET__PB__REPLICA_INFO__INIT;
    ret->info.partition = &ret->partition;
    ret->info.replica_id = r->id;
    ret->info.state = r->log ? log : ok;
    ret->info.item_bytes = g->bytes;
    ret->info.here_ms =
        world.now_ns / MS_NS - (r->since_s < world.aged_s ? 0 : r->since_s * UINT64_C(1000));
    if (position == g->leader)
        report_leader(g, ret);
}

static void set_census(uint32_t group_id, struct replica *r, uint64_t state) {
    census_feed_change(&world.stores[r->store].census, group_id, world.groups[group_id].table_id,
                       r->census, state);
    r->census = state;
}

/* Call this after every change to a group. */
static void note_change(uint32_t group_id) {
    struct group *g = &world.groups[group_id];
    bool unhealthy = g->leader == NOBODY;
    for (uint32_t i = 0; i <= NEWCOMER; i++) {
        struct report report;
        unhealthy = unhealthy || (i < MEMBERS && (!is_up(&g->replicas[i]) || g->replicas[i].log));
        if (!is_up(&g->replicas[i]))
            continue;
        groups_report(group_id, (uint8_t)i, &report);
        set_census(group_id, &g->replicas[i], census_pack(census_state_of(&report.info)));
    }
    world.unhealthy_count += (uint32_t)unhealthy - (uint32_t)g->unhealthy;
    g->unhealthy = unhealthy;
}

/* ---- steps */

static void schedule(uint32_t group_id, enum step step, uint64_t after_ms) {
    struct group *g = &world.groups[group_id];
    g->step = (uint8_t)step;
    g->due_tick = world.tick + (uint32_t)(after_ms / TICK_MS);
    TC_ASSERT(g->due_tick > world.tick && g->due_tick < world.tick + TICKS);
    tc_buf_append(&world.timers[g->due_tick % TICKS], &group_id, sizeof group_id);
}

static void start_replica(uint32_t group_id, struct replica *r) {
    r->exists = true;
    r->since_s = (uint32_t)(world.now_ns / SECOND_NS);
    tc_buf_append(&world.stores[r->store].groups, &group_id, sizeof group_id);
}

static uint64_t hash_of(ProtobufCBinaryData key) {
    uint64_t hash = 0;
    if (key.len == sizeof hash)
        memcpy(&hash, key.data, sizeof hash);
    return __builtin_bswap64(hash);
}

void groups_create(const Tercet__Pb__Partition *p, uint32_t replica_id) {
    TC_ASSERT(p->group_id < world.group_end && p->n_members == MEMBERS && replica_id <= MEMBERS);
    uint32_t group_id = (uint32_t)p->group_id;
    struct group *g = &world.groups[group_id];
    if (g->table_id == 0) {
        *g = (struct group){.table_id = (uint32_t)p->table_id,
                            .epoch = 1,
                            .bytes = disks_group_bytes((uint32_t)p->table_id),
                            .start = hash_of(p->start),
                            .end = hash_of(p->end),
                            .leader = NOBODY};
        for (uint32_t i = 0; i < MEMBERS; i++)
            g->replicas[i] =
                (struct replica){.id = i + 1, .store = (uint16_t)stores_find(p->members[i]->node)};
    }
    if (!g->replicas[replica_id - 1].exists) {
        start_replica(group_id, &g->replicas[replica_id - 1]);
        world.stores[g->replicas[replica_id - 1].store].used_bytes += g->bytes;
    }
    if (g->leader == NOBODY && g->replicas[0].exists && g->replicas[1].exists &&
        g->replicas[2].exists)
        schedule(group_id, STEP_ELECT, TICK_MS);
    note_change(group_id);
}

void groups_lead(uint32_t group_id, uint8_t position) {
    struct group *g = &world.groups[group_id];
    g->leader = position;
    g->round++;
    note_change(group_id);
    routing_push(group_id);
}

static uint8_t find_lost(const struct group *g) {
    for (uint32_t i = 0; i < MEMBERS; i++)
        if (!is_up(&g->replicas[i]))
            return (uint8_t)i;
    return NOBODY;
}

/* A new group's first member campaigns first. */
static void elect(uint32_t group_id) {
    struct group *g = &world.groups[group_id];
    uint8_t lost = find_lost(g);
    g->step = STEP_NONE;
    if (lost != NOBODY)
        schedule(group_id, STEP_REPLACE, REPLACE_MS);
    groups_lead(group_id, lost == NOBODY
                              ? 0
                              : (uint8_t)((lost + 1 + tc_prng_below(&world.prng, 2)) % MEMBERS));
}

void groups_change(uint32_t group_id, uint8_t position, uint32_t store, bool requested) {
    struct group *g = &world.groups[group_id];
    for (uint32_t i = 0; i < MEMBERS; i++)
        if (i != position &&
            strcmp(world.stores[g->replicas[i].store].zone, world.stores[store].zone) == 0)
            world_fail("group %u gets two replicas in %s", group_id, world.stores[store].zone);
    if (groups_position(g, store) != NOBODY)
        world_fail("group %u gets a second replica on %s", group_id, world.stores[store].name);
    if (requested)
        disks_note_move(g, g->replicas[position].store, store);
    g->leaving = position;
    g->requested = requested;
    g->replicas[NEWCOMER] =
        (struct replica){.id = MEMBERS + 100 * g->epoch, .store = (uint16_t)store, .log = true};
    start_replica(group_id, &g->replicas[NEWCOMER]);
    world.stores[store].requested += requested;
    world.stores[store].healed += !requested;
    world.requested_count += requested;
    schedule(group_id, STEP_JOIN, JOIN_MS);
    note_change(group_id);
}

/* The directory may still list a store that is down. The leader then tries again. */
static void replace_lost(uint32_t group_id) {
    const struct group *g = &world.groups[group_id];
    struct quorum_config config = {.version = g->epoch, .sets[0].count = MEMBERS};
    uint8_t lost = find_lost(g);
    for (uint32_t i = 0; i < MEMBERS; i++) {
        const struct store *s = &world.stores[g->replicas[i].store];
        struct quorum_member *m = &config.sets[0].members[i];
        *m = (struct quorum_member){.replica_id = g->replicas[i].id, .role = QUORUM_STORAGE};
        memcpy(m->store, s->uuid, sizeof m->store);
        memcpy(m->zone, s->zone, sizeof s->zone);
    }
    uint32_t store = heal_place(&config, g->replicas[lost].id, /* vacant= */ false, world.directory,
                                world.store_count);
    if (store != HEAL_NOWHERE && world.stores[store].up)
        groups_change(group_id, lost, store, /* requested= */ false);
    else
        schedule(group_id, STEP_REPLACE, RETRY_MS);
}

/* A store takes only so many copies at a time. */
static void start_copies(struct store *s) {
    while (s->waiting_at < s->waiting.len && s->copies < world.autoadmin.options.heals_per_node) {
        uint32_t group_id;
        memcpy(&group_id, s->waiting.data + s->waiting_at, sizeof group_id);
        s->waiting_at += sizeof group_id;
        s->copies++;
        world.copying_count++;
        schedule(group_id, STEP_COPY, world.copy_ms);
        note_change(group_id);
    }
}

static void join(uint32_t group_id) {
    struct group *g = &world.groups[group_id];
    struct store *to = &world.stores[g->replicas[NEWCOMER].store];
    set_census(group_id, &g->replicas[g->leaving], 0);
    disks_delete(g->replicas[g->leaving].store, g->bytes);
    g->replicas[g->leaving] = g->replicas[NEWCOMER];
    g->replicas[NEWCOMER] = (struct replica){0};
    g->epoch++;
    g->step = STEP_WAIT;
    tc_buf_append(&to->waiting, &group_id, sizeof group_id);
    start_copies(to);
    note_change(group_id);
    routing_push(group_id);
}

static void finish_copy(uint32_t group_id) {
    struct group *g = &world.groups[group_id];
    struct store *to = &world.stores[g->replicas[g->leaving].store];
    g->replicas[g->leaving].log = false;
    g->epoch++;
    g->step = STEP_NONE;
    to->copies--;
    to->used_bytes += g->bytes;
    if (to->used_bytes > to->disk_bytes)
        world_fail("a copy overflows the disk of %s", to->name);
    to->requested -= g->requested;
    world.requested_count -= g->requested;
    world.copying_count--;
    world.counts.copies++;
    note_change(group_id);
    routing_push(group_id);
    start_copies(to);
}

void groups_run(void) {
    static void (*const steps[])(uint32_t) = {[STEP_ELECT] = elect,
                                              [STEP_REPLACE] = replace_lost,
                                              [STEP_JOIN] = join,
                                              [STEP_COPY] = finish_copy};
    while (world.tick < world.now_ns / MS_NS / TICK_MS) {
        struct tc_buf *due = &world.timers[++world.tick % TICKS];
        for (size_t at = 0; at < due->len; at += sizeof(uint32_t)) {
            uint32_t group_id;
            memcpy(&group_id, due->data + at, sizeof group_id);
            const struct group *g = &world.groups[group_id];
            if (g->due_tick == world.tick && steps[g->step])
                steps[g->step](group_id);
        }
        tc_buf_deinit(due);
        disks_tick();
    }
}

/* ---- stores */

void stores_add(uint32_t zone) {
    uint16_t number = (uint16_t)world.store_count++;
    struct store *s = &world.stores[number];
    *s = (struct store){.up = true,
                        .disk_bytes = UINT64_C(1) << 50,
                        .started_ns = world.now_ns,
                        .census.id = tc_prng_u64(&world.prng) | 1};
    (void)snprintf(s->name, sizeof s->name, "storage-%u", number);
    (void)snprintf(s->zone, sizeof s->zone, "zone-%c", (char)('a' + zone));
    (void)snprintf(s->addr, sizeof s->addr, "storage-%u:7100", number);
    for (size_t i = 0; i < sizeof s->uuid; i++)
        s->uuid[i] = (uint8_t)tc_prng_u64(&world.prng);
    world.directory[number] = (struct heal_store){
        .zone = tc_slice_str(s->zone), .state = HEAL_DOWN, .process = number + 1u};
    memcpy(world.directory[number].uuid, s->uuid, sizeof s->uuid);
}

bool stores_in_leader_zone(uint32_t store) {
    return strcmp(world.stores[store].zone, world.autoadmin.options.leader_zone) == 0;
}

uint32_t stores_find(const char *name_or_addr) {
    return (uint32_t)strtoul(strchr(name_or_addr, '-') + 1, NULL, 10);
}

/* The scenario loses stores only while no group is changing. */
void stores_lose(uint32_t store) {
    struct store *s = &world.stores[store];
    s->up = false;
    for (size_t at = 0; at < s->groups.len; at += sizeof(uint32_t)) {
        uint32_t group_id;
        memcpy(&group_id, s->groups.data + at, sizeof group_id);
        struct group *g = &world.groups[group_id];
        uint8_t position = groups_position(g, store);
        if (position == NOBODY || g->unhealthy)
            continue;
        uint64_t jitter_ms = tc_prng_below(&world.prng, RETRY_MS);
        g->leader = position == g->leader ? NOBODY : g->leader;
        if (g->leader == NOBODY)
            schedule(group_id, STEP_ELECT, ELECT_MS + jitter_ms);
        else
            schedule(group_id, STEP_REPLACE, REPLACE_MS + jitter_ms);
        note_change(group_id);
    }
}
