#include "engine/system/census.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "core/plan/heal.h"

enum {
    ENTRY_BYTES = CENSUS_ENTRY_WORDS * sizeof(uint64_t),
    RECENT_COUNT_MIN = 1024, /* changes that a feed keeps, besides one per replica */
};

/* ---- one replica */

bool census_is_retired(const Tercet__Pb__ReplicaInfo *r) {
    return (r->split && r->split->state >= TERCET__PB__SPLIT_STATE__SPLIT_MADE) ||
           (r->seal && r->seal->state == TERCET__PB__SEAL_STATE__SEAL_DONE) ||
           (r->merge && r->merge->state >= TERCET__PB__MERGE_STATE__MERGE_MADE);
}

bool census_is_changing(const Tercet__Pb__ReplicaInfo *leader) {
    const Tercet__Pb__ChangeReplicaReply *change = leader->change;
    return change && change->state != TERCET__PB__CHANGE_STATE__CHANGE_NONE &&
           change->state != TERCET__PB__CHANGE_STATE__CHANGE_LOG &&
           change->state != TERCET__PB__CHANGE_STATE__CHANGE_DONE;
}

/* Nodes of older versions do not report their peers. All members then count as reachable. */
uint64_t census_silent_ms(const Tercet__Pb__ReplicaInfo *leader, uint32_t replica_id) {
    if (replica_id == leader->replica_id || leader->n_peers == 0)
        return 0;
    for (size_t i = 0; i < leader->n_peers; i++)
        if (leader->peers[i]->replica_id == replica_id)
            return leader->peers[i]->silent_ms;
    return PLAN_SILENT_NEVER;
}

uint8_t census_size(uint64_t bytes) {
    uint64_t units = bytes >> 10, doublings = 0;
    for (; units >= 16; units >>= 1)
        doublings++;
    return (uint8_t)min_u64(8 * doublings + units, UINT8_MAX);
}

static unsigned member_flags(const Tercet__Pb__ReplicaInfo *leader) {
    const Tercet__Pb__Partition *p = leader->partition;
    unsigned flags = 0, trees = 0;
    for (size_t i = 0; i < p->n_members; i++) {
        const Tercet__Pb__Member *m = p->members[i];
        uint64_t silent_ms = census_silent_ms(leader, m->replica_id);
        trees += silent_ms < PLAN_SUSPECT_MS && m->role != TERCET__PB__MEMBER_ROLE__MEMBER_LOG;
        flags |= silent_ms >= PLAN_APART_MS ? CENSUS_STRAINED : 0;
        for (size_t k = 0; k < i; k++)
            flags |= strcmp(m->zone, p->members[k]->zone) == 0 ? CENSUS_CROWDED : 0;
    }
    return flags | (trees < PLAN_REPLICAS_PER_GROUP ? CENSUS_DEGRADED : 0);
}

struct census_state census_state_of(const Tercet__Pb__ReplicaInfo *r) {
    bool hot = r->over_rate || r->split_key.len > 0 || r->room_key.len > 0;
    bool no_tree = strcmp(r->state, "log") == 0 || strcmp(r->state, "installing") == 0;
    unsigned flags = CENSUS_PRESENT | (hot ? CENSUS_HOT : 0) | (no_tree ? CENSUS_NO_TREE : 0);
    if (r->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER)
        return (struct census_state){.flags = (uint16_t)flags};
    flags |= CENSUS_LEADER | (census_is_changing(r) ? CENSUS_CHANGING : 0);
    flags |= census_is_retired(r) ? CENSUS_RETIRED : member_flags(r);
    return (struct census_state){
        .flags = (uint16_t)flags,
        .load = (uint8_t)min_u64(r->steady_permille / CENSUS_LOAD_STEP, UINT8_MAX),
        .size = census_size(r->item_bytes),
        .schema = (uint8_t)r->schema_version,
        .epoch = (uint8_t)r->partition->epoch};
}

uint64_t census_pack(struct census_state s) {
    return s.flags | (uint64_t)s.load << 16 | (uint64_t)s.size << 24 | (uint64_t)s.schema << 32 |
           (uint64_t)s.epoch << 40;
}

struct census_state census_unpack(uint64_t word) {
    return (struct census_state){(uint16_t)word, (uint8_t)(word >> 16), (uint8_t)(word >> 24),
                                 (uint8_t)(word >> 32), (uint8_t)(word >> 40)};
}

uint64_t census_hash(uint64_t group_id, struct census_state s) {
    const uint8_t bytes[] = {(uint8_t)s.flags, (uint8_t)(s.flags >> 8), s.load, s.size, s.schema,
                             s.epoch};
    return s.flags ? tc_hash64(tc_slice(bytes, sizeof bytes), group_id * 0x9e3779b97f4a7c15u) : 0;
}

/* ---- the feed */

void census_feed_deinit(struct census_feed *f) {
    tc_buf_deinit(&f->recent);
}

void census_append(struct tc_buf *entries, uint64_t group_id, uint64_t table_id, uint64_t state) {
    const uint64_t words[CENSUS_ENTRY_WORDS] = {group_id, table_id, state};
    tc_buf_append(entries, words, sizeof words);
}

void census_set_entries(Tercet__Pb__Census *c, struct tc_slice entries) {
    c->entries = (uint64_t *)(uintptr_t)entries.data;
    c->n_entries = entries.len / sizeof(uint64_t);
}

void census_feed_change(struct census_feed *f, uint64_t group_id, uint64_t table_id,
                        uint64_t before, uint64_t after) {
    if (before == after)
        return;
    f->changes++;
    f->sum +=
        census_hash(group_id, census_unpack(after)) - census_hash(group_id, census_unpack(before));
    f->replica_count += (size_t)(after != 0) - (size_t)(before != 0);
    census_append(&f->recent, group_id, table_id, after);
    /* A caller that is further behind is better served by the list of all replicas. */
    size_t keep = (RECENT_COUNT_MIN + f->replica_count) * ENTRY_BYTES;
    if (f->recent.len < keep + keep / 2)
        return;
    memmove(f->recent.data, f->recent.data + f->recent.len - keep, keep);
    f->recent.len = keep;
}

void census_feed_read(const struct census_feed *f, const Tercet__Pb__CensusPosition *since,
                      Tercet__Pb__CensusPosition *position, Tercet__Pb__Census *ret) {
    tercet__pb__census_position__init(position);
    position->id = f->id;
    position->changes = f->changes;
    tercet__pb__census__init(ret);
    ret->position = position;
    ret->sum = f->sum;
    ret->whole = since->id != f->id || since->changes > f->changes ||
                 f->changes - since->changes > f->recent.len / ENTRY_BYTES;
    size_t len = ret->whole ? 0 : (size_t)(f->changes - since->changes) * ENTRY_BYTES;
    if (len > 0)
        census_set_entries(ret, tc_slice(f->recent.data + f->recent.len - len, len));
}
