#include "replicator/global/lease.h"

#include "base/assert.h"
#include "base/hash.h"
#include "replicator/global/table.h"

#include <stdlib.h>

static uint64_t hash_node(struct tc_slice node) {
    return tc_hash64(node, 0);
}

uint32_t global__rank(const struct global_service *s, const char *table, uint32_t member) {
    const struct tc_slice name = tc_slice_str(table);
    const uint64_t own = tc_hash64(name, hash_node(tc_slice_str(s->options.node)) + member);
    uint32_t rank = 0;
    for (size_t i = 0; i < s->instance_count; i++)
        rank += tc_hash64(name, s->instances[i].hash + member) > own;
    return rank;
}

/* A lease's age is the time since this instance saw its version change, so no clocks are compared.
 */
static struct global_instance observe(const struct global_service *s,
                                      const struct system_record *lease) {
    const uint64_t hash = hash_node(lease->name);
    for (size_t i = 0; i < s->instance_count; i++)
        if (s->instances[i].hash == hash && s->instances[i].version == lease->version)
            return s->instances[i];
    return (struct global_instance){hash, lease->version, global__mono_ms(s)};
}

static void set_instances(struct global_service *s, const struct global_instance *live,
                          size_t count) {
    bool same = count == s->instance_count;
    for (size_t i = 0; same && i < count; i++)
        same = live[i].hash == s->instances[i].hash;
    free(s->instances);
    s->instances = calloc(count + 1, sizeof *live);
    TC_ASSERT(s->instances != NULL);
    memcpy(s->instances, live, count * sizeof *live);
    s->instance_count = count;
    struct tc_slice name;
    void *table;
    for (size_t at = 0; !same && tc_map_next(&s->tables, &at, &name, &table);)
        global__table_reassign(table);
}

tc_err global__renew_lease(struct global_task *t) {
    struct global_service *s = t->service;
    struct global_records leases = {0};
    struct system_record own = {.kind = TC_SLICE_LIT(SYSTEM_KIND_REPLICATOR),
                                .name = tc_slice_str(s->options.node)};
    TC_TRY(global__read_records(t, SYSTEM_KIND_REPLICATOR, "", "", &leases));
    struct global_instance *live = tc_arena_calloc(&t->arena, leases.count + 1, sizeof *live);
    TC_ASSERT(live != NULL);
    size_t count = 0;
    for (size_t i = 0; i < leases.count; i++) {
        const struct global_instance instance = observe(s, &leases.at[i]);
        if (tc_slice_eq(leases.at[i].name, own.name))
            own.version = leases.at[i].version;
        else if (global__mono_ms(s) < instance.renewed_ms + GLOBAL_LEASE_MS ||
                 global__delete_record(t, SYSTEM_KIND_REPLICATOR, &leases.at[i]) != TC_OK)
            live[count++] = instance;
    }
    set_instances(s, live, count);
    return global__put_record(t, &own, own.version + 1, &s->options.lease->base);
}

tc_err global_resign(struct global_task *t) {
    struct system_record own;
    TC_TRY(global__get_record(t, SYSTEM_KIND_REPLICATOR, t->service->options.node, &own));
    return global__delete_record(t, SYSTEM_KIND_REPLICATOR, &own);
}
