#include "cluster/status/region_health.h"

#include "base/minmax.h"
#include "cluster/admin/cluster.h"
#include "cluster/catalog/replicator.h"
#include "proto/arena.h"
#include "schema/members.h"

#include <math.h>
#include <stdio.h>

#define APPEND(arena, parent, field, element)                                                      \
    do {                                                                                           \
        (parent)->field =                                                                          \
            proto_arena_grow(arena, (parent)->field, (parent)->n_##field, sizeof(void *));         \
        (parent)->field[(parent)->n_##field++] = (element);                                        \
    } while (0)

Tercet__Pb__RegionHealth *region_health_of(const Tercet__Pb__ReplicatorStatus *s,
                                           const char *region) {
    for (size_t i = 0; s && i < s->n_regions; i++)
        if (strcmp(s->regions[i]->region, region) == 0)
            return s->regions[i];
    return NULL;
}

static void merge_region(Tercet__Pb__ReplicatorStatus *s, Tercet__Pb__RegionHealth *one,
                         struct tc_arena *arena) {
    Tercet__Pb__RegionHealth *to = region_health_of(s, one->region);
    if (to == NULL) {
        APPEND(arena, s, regions, one);
        return;
    }
    to->problem = to->problem[0] ? to->problem : one->problem;
    to->round_trip_ms = max_u64(to->round_trip_ms, one->round_trip_ms);
    if (fabs((double)one->clock_ahead_ms) > fabs((double)to->clock_ahead_ms))
        to->clock_ahead_ms = one->clock_ahead_ms;
}

static void merge_link(Tercet__Pb__GlobalTableHealth *table, Tercet__Pb__LinkHealth *one,
                       struct tc_arena *arena) {
    for (size_t i = 0; i < table->n_links; i++) {
        Tercet__Pb__LinkHealth *to = table->links[i];
        if (strcmp(to->region, one->region) != 0)
            continue;
        to->problem = to->problem[0] ? to->problem : one->problem;
        to->latency_ms = max_u64(to->latency_ms, one->latency_ms);
        to->backlog += one->backlog;
        to->backlog_age_ms = max_u64(to->backlog_age_ms, one->backlog_age_ms);
        if (one->filling && (!to->filling || one->fill_permille < to->fill_permille))
            to->fill_permille = one->fill_permille;
        to->filling |= one->filling;
        return;
    }
    APPEND(arena, table, links, one);
}

static Tercet__Pb__GlobalTableHealth *find_table(const Tercet__Pb__ReplicatorStatus *s,
                                                 const char *name) {
    for (size_t i = 0; i < s->n_tables; i++)
        if (strcmp(s->tables[i]->table, name) == 0)
            return s->tables[i];
    return NULL;
}

static void reserve_tables(Tercet__Pb__ReplicatorStatus *s, size_t more, struct tc_arena *arena) {
    Tercet__Pb__GlobalTableHealth **tables =
        tc_arena_calloc(arena, s->n_tables + more + 1, sizeof(void *));
    for (size_t i = 0; i < s->n_tables; i++)
        tables[i] = s->tables[i];
    s->tables = tables;
}

/* s->tables has room for another element. */
static void merge_table(Tercet__Pb__ReplicatorStatus *s, Tercet__Pb__GlobalTableHealth *one,
                        struct tc_arena *arena) {
    Tercet__Pb__GlobalTableHealth *to = find_table(s, one->table);
    if (to == NULL) {
        s->tables[s->n_tables++] = one;
        return;
    }
    to->problem = to->problem[0] ? to->problem : one->problem;
    to->floor_age_ms = max_u64(to->floor_age_ms, one->floor_age_ms);
    for (size_t k = 0; k < one->n_links; k++)
        merge_link(to, one->links[k], arena);
}

void region_health_merge(Tercet__Pb__ReplicatorStatus *one, struct tc_arena *arena,
                         Tercet__Pb__ReplicatorStatus **merged) {
    Tercet__Pb__ReplicatorStatus *s = *merged;
    if (s == NULL) {
        *merged = one;
        return;
    }
    reserve_tables(s, one->n_tables, arena);
    for (size_t i = 0; i < one->n_tables; i++)
        merge_table(s, one->tables[i], arena);
    for (size_t i = 0; i < one->n_regions; i++)
        merge_region(s, one->regions[i], arena);
}

static bool has_link(const Tercet__Pb__GlobalTableHealth *table, const char *region) {
    for (size_t i = 0; i < table->n_links; i++)
        if (strcmp(table->links[i]->region, region) == 0)
            return true;
    return false;
}

static void mark_missing_link(Tercet__Pb__GlobalTableHealth *table,
                              const Tercet__Pb__GlobalState *g, struct tc_arena *arena) {
    char problem[160];
    for (size_t i = 0; g->config && i < g->config->n_members && !table->problem[0]; i++) {
        const Tercet__Pb__GlobalMember *m = g->config->members[i];
        if (m->number == g->self || schema_member_is_removed(g, m->number) ||
            has_link(table, m->region))
            continue;
        (void)snprintf(problem, sizeof problem, "not sending to %s yet, so the backlog is unknown",
                       m->region);
        table->problem = proto_arena_text(arena, tc_slice_str(problem));
    }
}

void region_health_mark_missing(Tercet__Pb__ReplicatorStatus *s,
                                Tercet__Pb__TableDescriptor *const *tables, size_t count,
                                struct tc_arena *arena) {
    reserve_tables(s, count, arena);
    for (size_t i = 0; i < count; i++) {
        Tercet__Pb__GlobalTableHealth *table = find_table(s, tables[i]->name);
        if (table == NULL) {
            table = proto_arena_new(arena, &tercet__pb__global_table_health__descriptor);
            table->table = tables[i]->name;
            table->stage = tables[i]->global->stage;
            s->tables[s->n_tables++] = table;
        }
        mark_missing_link(table, tables[i]->global, arena);
    }
}

const char *region_health_request(struct rpc *rpc, const char *address, struct tc_arena *arena,
                                  Tercet__Pb__ReplicatorStatus **merged) {
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    Tercet__Pb__RegionReply *reply;
    request.status = true;
    tc_err err =
        catalog_replicator_call(rpc, address, &request, CLUSTER_DEADLINE_MS, arena, &reply);
    if (err != TC_OK || reply->status == NULL)
        return reply->problem;
    region_health_merge(reply->status, arena, merged);
    return NULL;
}
