#include "replicator/global/lease.h"

#include "base/assert.h"
#include "base/hash.h"
#include "replicator/global/table.h"

static uint64_t hash_node(struct tc_slice node) {
    return tc_hash64(node, 0);
}

static uint64_t score(uint64_t id, struct tc_slice table, uint64_t member) {
    return tc_hash64(table, id + member);
}

uint32_t global__rank(const struct global_service *s, const char *table, uint32_t member) {
    return membership_rank(&s->peers, hash_node(tc_slice_str(s->options.node)), score,
                           tc_slice_str(table), member);
}

static void reassign_tables(struct global_service *s) {
    struct tc_slice name;
    void *table;
    for (size_t at = 0; tc_map_next(&s->tables, &at, &name, &table);)
        global__table_reassign(table);
}

tc_err global__renew_lease(struct global_task *t) {
    struct global_service *s = t->service;
    struct catalog_records leases = {0};
    struct system_record own = {.kind = TC_SLICE_LIT(SYSTEM_KIND_REPLICATOR),
                                .name = tc_slice_str(s->options.node)};
    TC_TRY(global__read_records(t, SYSTEM_KIND_REPLICATOR, "", "", &leases));
    struct membership_peer *live = tc_arena_calloc(&t->arena, leases.count + 1, sizeof *live);
    TC_ASSERT(live != NULL);
    size_t count = 0;
    /* An instance keeps its work until its lease has been deleted. */
    for (size_t i = 0; i < leases.count; i++) {
        const struct membership_peer instance = membership_observe(
            &s->peers, hash_node(leases.at[i].name), leases.at[i].version, global__mono_ms(s));
        if (tc_slice_eq(leases.at[i].name, own.name))
            own.version = leases.at[i].version;
        else if (global__mono_ms(s) < instance.since + GLOBAL_LEASE_MS ||
                 global__delete_record(t, SYSTEM_KIND_REPLICATOR, &leases.at[i]) != TC_OK)
            live[count++] = instance;
    }
    if (membership_replace(&s->peers, tc_slice(live, count * sizeof *live)))
        reassign_tables(s);
    const uint64_t version = membership_next_version(own.version, global__wall_ms(s));
    return global__put_record(t, &own, version, &s->options.lease->base);
}

tc_err global_resign(struct global_task *t) {
    struct system_record own;
    TC_TRY(global__get_record(t, SYSTEM_KIND_REPLICATOR, t->service->options.node, &own));
    return global__delete_record(t, SYSTEM_KIND_REPLICATOR, &own);
}
