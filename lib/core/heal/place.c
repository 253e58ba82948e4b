/* Choosing a new replica's store and ID, and building the configurations that add it. */
#include "core/heal/heal.h"

#include "base/hash.h"
#include "base/minmax.h"
#include "base/prng.h"

/* Lower is better. */
enum rank {
    RANK_SAME_ZONE, /* the zone of the departing member */
    RANK_FREE_ZONE,
    RANK_USED_ZONE, /* a zone that has another member */
    RANK_UNUSABLE,
};

static bool zone_is(const struct quorum_member *m, struct tc_slice zone) {
    return tc_slice_eq(tc_slice_str(m->zone), zone);
}

/* Strip a trailing separator and number, if there is one. */
static struct tc_slice without_number(struct tc_slice text, char separator) {
    size_t len = text.len;
    while (len > 0 && text.data[len - 1] >= '0' && text.data[len - 1] <= '9')
        len--;
    bool found = len > 0 && len < text.len && text.data[len - 1] == (uint8_t)separator;
    return found ? tc_slice(text.data, len - 1) : text;
}

uint64_t heal_process(struct tc_slice node, struct tc_slice addr) {
    return tc_hash64(without_number(node, '.'), tc_hash64(without_number(addr, ':'), 0)) | 1;
}

/* The processes of the remaining members. */
struct processes {
    uint64_t items[QUORUM_MEMBERS_MAX];
};

static struct processes staying_processes(const struct quorum_config *c, uint32_t remove_replica_id,
                                          const struct heal_store *stores, uint32_t store_count) {
    struct processes staying = {{0}};
    for (uint32_t i = 0; i < c->sets[0].count; i++) {
        const struct quorum_member *m = &c->sets[0].members[i];
        for (uint32_t k = 0; m->replica_id != remove_replica_id && k < store_count; k++)
            if (memcmp(m->store, stores[k].uuid, sizeof m->store) == 0)
                staying.items[i] = stores[k].process;
    }
    return staying;
}

static bool has_process(const struct processes *list, uint64_t process) {
    for (size_t i = 0; process != 0 && i < QUORUM_MEMBERS_MAX; i++)
        if (list->items[i] == process)
            return true;
    return false;
}

static enum rank rank_of(const struct quorum_config *c, uint32_t remove_replica_id, bool vacant,
                         const struct heal_store *s) {
    enum rank rank = RANK_FREE_ZONE;
    if (s->state != HEAL_UP || s->avoid)
        return RANK_UNUSABLE;
    for (uint32_t i = 0; i < c->sets[0].count; i++) {
        const struct quorum_member *m = &c->sets[0].members[i];
        bool holds = m->replica_id != remove_replica_id || !vacant;
        if (holds && memcmp(m->store, s->uuid, sizeof s->uuid) == 0)
            return RANK_UNUSABLE;
        if (!zone_is(m, s->zone))
            continue;
        if (m->replica_id != remove_replica_id)
            rank = RANK_USED_ZONE;
        else if (rank == RANK_FREE_ZONE)
            rank = RANK_SAME_ZONE;
    }
    return rank;
}

enum {
    SAMPLE_STORES = 3,
    SIMILAR_SHARE = 8, /* loads within an eighth of each other count as equal */
};

/* The usable stores of the best rank that have the lowest tickets. Only these are compared by load:
 * all leaders have the same directory, and would otherwise queue their copies at one store. */
struct sample {
    enum rank rank;
    uint32_t count;
    uint32_t stores[SAMPLE_STORES];
    uint64_t tickets[SAMPLE_STORES];
};

/* Return a number that differs between groups, as far as their members do. */
static uint64_t seed_of(const struct quorum_config *c) {
    uint64_t seed = c->version;
    for (uint32_t i = 0; i < c->sets[0].count; i++) {
        const struct quorum_member *m = &c->sets[0].members[i];
        seed = tc_hash64(tc_slice(m->store, sizeof m->store), seed + m->replica_id);
    }
    return seed;
}

static void add_to_sample(struct sample *s, uint32_t store, enum rank rank, uint64_t ticket) {
    uint32_t at = 0;
    if (rank < s->rank)
        *s = (struct sample){.rank = rank};
    if (s->count < SAMPLE_STORES) {
        at = s->count++;
    } else {
        for (uint32_t i = 1; i < s->count; i++)
            at = s->tickets[i] > s->tickets[at] ? i : at;
        if (ticket >= s->tickets[at])
            return;
    }
    s->stores[at] = store;
    s->tickets[at] = ticket;
}

/* The directory's loads lag behind when many replicas are placed at once. Small differences are
 * therefore ignored, or the store that was a little emptier would end up far fuller. */
static uint32_t pick_from_sample(const struct sample *s, const struct heal_store *stores) {
    uint64_t least = UINT32_MAX;
    uint32_t best = HEAL_NOWHERE;
    for (uint32_t i = 0; i < s->count; i++)
        least = min_u64(least, stores[s->stores[i]].load);
    for (uint32_t i = 0; i < s->count; i++)
        if (stores[s->stores[i]].load <= least + least / SIMILAR_SHARE &&
            (best == HEAL_NOWHERE || s->tickets[i] < s->tickets[best]))
            best = i;
    return best == HEAL_NOWHERE ? best : s->stores[best];
}

uint32_t heal_place(const struct quorum_config *config, uint32_t remove_replica_id, bool vacant,
                    const struct heal_store *stores, uint32_t store_count) {
    struct processes staying = staying_processes(config, remove_replica_id, stores, store_count);
    struct sample sample = {.rank = RANK_USED_ZONE};
    struct tc_prng tickets = tc_prng(seed_of(config));
    for (uint32_t i = 0; i < store_count; i++) {
        enum rank rank = rank_of(config, remove_replica_id, vacant, &stores[i]);
        if (rank <= sample.rank && !has_process(&staying, stores[i].process))
            add_to_sample(&sample, i, rank, tc_prng_u64(&tickets));
    }
    return pick_from_sample(&sample, stores);
}

bool heal_violates_spread(const struct quorum_config *config, uint32_t remove_replica_id,
                          const struct heal_store *stores, uint32_t store_count, uint32_t store) {
    uint32_t best = heal_place(config, remove_replica_id, /* vacant= */ false, stores, store_count);
    struct processes staying = staying_processes(config, remove_replica_id, stores, store_count);
    if (store < store_count && has_process(&staying, stores[store].process))
        return true;
    if (store >= store_count || best == HEAL_NOWHERE)
        return false;
    return rank_of(config, remove_replica_id, /* vacant= */ false, &stores[store]) ==
               RANK_USED_ZONE &&
           rank_of(config, remove_replica_id, /* vacant= */ false, &stores[best]) < RANK_USED_ZONE;
}

tc_err heal_replica_id(const struct quorum_config *config, uint32_t highest, uint64_t random,
                       uint32_t *ret_replica_id) {
    struct quorum_replica_ids replica_ids = quorum_voters(config);
    for (uint32_t i = 0; i < replica_ids.count; i++)
        highest = replica_ids.replica_ids[i] > highest ? replica_ids.replica_ids[i] : highest;
    uint32_t replica_id = highest + 1 + (uint32_t)(random % HEAL_RID_SPREAD);
    if (replica_id >= QUORUM_RID_MAX)
        return TC_ELIMIT;
    *ret_replica_id = replica_id;
    return TC_OK;
}

tc_err heal_joint(const struct quorum_config *now, uint32_t remove_replica_id,
                  const struct quorum_member *newcomer, struct quorum_config *ret_next) {
    struct quorum_config next = {.version = now->version + 1, .sets[0] = now->sets[0]};
    struct quorum_set *to = &next.sets[1];
    if (quorum_is_joint(now) || quorum_find(now, newcomer->replica_id) ||
        (remove_replica_id != 0 && !quorum_find(now, remove_replica_id)))
        return TC_EINVAL;
    if (remove_replica_id == 0 && now->sets[0].count == QUORUM_MEMBERS_MAX)
        return TC_ELIMIT;
    for (uint32_t i = 0; i < now->sets[0].count; i++)
        if (now->sets[0].members[i].replica_id != remove_replica_id)
            to->members[to->count++] = now->sets[0].members[i];
    to->members[to->count++] = *newcomer;
    if (!quorum_valid(&next))
        return TC_EINVAL;
    *ret_next = next;
    return TC_OK;
}

tc_err heal_promoted(const struct quorum_config *now, uint32_t replica_id,
                     struct quorum_config *ret_next) {
    struct quorum_config next = *now;
    next.version++;
    if (quorum_is_joint(now))
        return TC_EINVAL;
    for (uint32_t i = 0; i < next.sets[0].count; i++) {
        struct quorum_member *m = &next.sets[0].members[i];
        if (m->replica_id != replica_id || m->role != QUORUM_LOG)
            continue;
        m->role = QUORUM_STORAGE;
        *ret_next = next;
        return TC_OK;
    }
    return TC_EINVAL;
}
