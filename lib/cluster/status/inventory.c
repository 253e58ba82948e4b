#include "cluster/status/inventory.h"

#include "base/assert.h"
#include "base/sort.h"
#include "engine/system/census.h"
#include "engine/system/system.h"

struct entry {
    uint64_t group_id;
    unsigned flags; /* enum census_flag */
};

static size_t replica_count(const Tercet__Pb__NodeInfoReply *r) {
    if (r == NULL)
        return 0;
    return r->census ? r->census->n_entries / CENSUS_ENTRY_WORDS : r->n_replicas;
}

static struct entry replica_at(const Tercet__Pb__NodeInfoReply *r, size_t i) {
    if (r->census) {
        const uint64_t *words = &r->census->entries[i * CENSUS_ENTRY_WORDS];
        return (struct entry){words[0], census_unpack(words[2]).flags};
    }
    const Tercet__Pb__ReplicaInfo *info = r->replicas[i];
    if (info->partition == NULL)
        return (struct entry){0};
    return (struct entry){info->partition->group_id, census_state_of(info).flags};
}

static int by_group_id(const void *a, const void *b) {
    const struct entry *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

/* Leave one entry for each group, with the flags of all its replicas. Returns their number. */
static size_t merge_replicas(struct entry *entries, size_t count) {
    size_t kept = 0;
    tc_sort(entries, count, sizeof *entries, by_group_id);
    for (size_t i = 0; i < count; i++) {
        if (kept > 0 && entries[kept - 1].group_id == entries[i].group_id)
            entries[kept - 1].flags |= entries[i].flags;
        else
            entries[kept++] = entries[i];
    }
    return kept;
}

static enum inventory_state state_of(unsigned flags) {
    if (!(flags & CENSUS_LEADER))
        return INVENTORY_LEADERLESS;
    if (flags & CENSUS_RETIRED)
        return INVENTORY_RETIRED;
    if (flags & CENSUS_DEGRADED)
        return flags & CENSUS_CHANGING ? INVENTORY_HEALING : INVENTORY_WAITING;
    return flags & CENSUS_CHANGING ? INVENTORY_MOVING : INVENTORY_HEALTHY;
}

static void count_groups(struct inventory *v, const struct entry *groups, size_t count) {
    for (size_t i = 0; i < count; i++)
        v->groups[state_of(groups[i].flags)]++;
    for (enum inventory_state state = 0; state < INVENTORY_HEALTHY; state++)
        for (size_t i = 0; i < count && v->listed_count < INVENTORY_LISTED_MAX; i++)
            if (state_of(groups[i].flags) == state)
                v->listed[v->listed_count++] = groups[i].group_id;
}

struct inventory inventory_of(struct roster_members stores, struct tc_arena *arena) {
    struct inventory v = {.stores = tc_arena_calloc(arena, stores.count + 1, sizeof *v.stores)};
    size_t count_max = 0, count = 0;
    for (size_t i = 0; i < stores.count; i++)
        count_max += replica_count(stores.at[i].reply);
    struct entry *entries = tc_arena_calloc(arena, count_max + 1, sizeof *entries);
    TC_ASSERT(v.stores != NULL && entries != NULL);
    for (size_t i = 0; i < stores.count; i++) {
        const Tercet__Pb__NodeInfoReply *report = stores.at[i].reply;
        for (size_t k = 0; report && k < replica_count(report); k++) {
            struct entry e = replica_at(report, k);
            if (!(e.flags & CENSUS_PRESENT))
                continue;
            entries[count++] = e;
            v.stores[i].replicas++;
            v.stores[i].leaders += (e.flags & CENSUS_LEADER) != 0;
            v.stores[i].incomplete += (e.flags & CENSUS_NO_TREE) != 0;
            if (e.group_id == SYSTEM_GID && (e.flags & CENSUS_LEADER))
                v.system_leader = stores.at[i].address;
        }
    }
    count_groups(&v, entries, merge_replicas(entries, count));
    return v;
}
