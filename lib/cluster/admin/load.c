#include "cluster/admin/load.h"

#include "base/assert.h"
#include "base/buf.h"
#include "base/sort.h"
#include "engine/system/census.h"

struct counters {
    uint64_t read_mu, write_mu, throttled, time_us;
};

/* Counters restart from zero when a replica is opened. */
static double counter_delta(uint64_t now, uint64_t before) {
    return (double)(now >= before ? now - before : now);
}

static struct load_rates rates_between(const struct counters *before, const struct counters *now,
                                       uint64_t period_ms) {
    if (before == NULL || period_ms == 0)
        return (struct load_rates){0};
    const double seconds = (double)period_ms / 1000;
    return (struct load_rates){
        .reads = counter_delta(now->read_mu, before->read_mu) / 1000 / seconds,
        .writes = counter_delta(now->write_mu, before->write_mu) / 1000 / seconds,
        .throttled = counter_delta(now->throttled, before->throttled) / seconds,
        .time_percent = counter_delta(now->time_us, before->time_us) / 1e4 / seconds,
    };
}

static void add_load(struct load_rates *to, struct load_rates l) {
    to->reads += l.reads;
    to->writes += l.writes;
    to->throttled += l.throttled;
    to->time_percent += l.time_percent;
}

static int by_table(const void *a, const void *b) {
    const struct load_table *x = a, *y = b;
    return (x->table_id > y->table_id) - (x->table_id < y->table_id);
}

static void add_leader(struct load_table *row, const Tercet__Pb__ReplicaInfo *r) {
    row->groups++;
    row->items += r->item_count;
    for (size_t i = 0; i < r->n_peers; i++)
        if (r->last > r->peers[i]->match && r->last - r->peers[i]->match > row->lag)
            row->lag = r->last - r->peers[i]->match;
}

/* Add a row for each replica, and return their total. Counters are found by the store's name,
 * because its position among the reports can change. */
static struct load_rates add_store(struct load_meter *m, const struct tc_map *before,
                                   const Tercet__Pb__NodeInfoReply *report) {
    struct load_rates total = {0};
    struct tc_buf key = {0};
    struct counters *now = tc_arena_calloc(&m->arena, report->n_replicas + 1, sizeof *now);
    TC_ASSERT(now != NULL);
    for (size_t i = 0; i < report->n_replicas; i++) {
        const Tercet__Pb__ReplicaInfo *r = report->replicas[i];
        if (r->partition == NULL)
            continue;
        const uint64_t ids[] = {r->partition->group_id, r->replica_id};
        key.len = 0;
        tc_buf_append(&key, ids, sizeof ids);
        tc_buf_append_str(&key, report->node);
        now[i] = (struct counters){r->read_mu, r->write_mu, r->throttled, r->time_used_us};
        tc_map_put(&m->counters, tc_buf_slice(&key), &now[i]);

        struct load_table *row = &m->tables[m->replica_count++];
        row->table_id = r->partition->table_id;
        row->load = rates_between(tc_map_get(before, tc_buf_slice(&key)), &now[i], m->period_ms);
        row->hottest = r->partition->group_id;
        row->hottest_units = row->load.reads + row->load.writes;
        if (r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER && !census_is_retired(r))
            add_leader(row, r);
        add_load(&total, row->load);
    }
    tc_buf_deinit(&key);
    return total;
}

/* Merge the rows of the replicas into one row for each table. */
static void merge_replicas(struct load_meter *m) {
    size_t kept = 0;
    tc_sort(m->tables, m->replica_count, sizeof *m->tables, by_table);
    for (size_t i = 0; i < m->replica_count; i++) {
        const struct load_table *from = &m->tables[i];
        struct load_table *to = kept ? &m->tables[kept - 1] : NULL;
        if (to == NULL || to->table_id != from->table_id) {
            m->tables[kept++] = *from;
            continue;
        }
        add_load(&to->load, from->load);
        to->items += from->items;
        to->groups += from->groups;
        to->lag = from->lag > to->lag ? from->lag : to->lag;
        if (from->hottest_units > to->hottest_units) {
            to->hottest = from->hottest;
            to->hottest_units = from->hottest_units;
        }
    }
    m->table_count = kept;
}

void load_meter_sample(struct load_meter *m, Tercet__Pb__NodeInfoReply *const *reports,
                       size_t report_count, uint64_t now_ms) {
    struct load_meter before = *m;
    size_t replicas = 0;
    for (size_t i = 0; i < report_count; i++)
        replicas += reports[i] ? reports[i]->n_replicas : 0;
    *m = (struct load_meter){.sampled_ms = now_ms,
                             .period_ms = before.nodes ? now_ms - before.sampled_ms : 0};
    m->nodes = tc_arena_calloc(&m->arena, report_count + 1, sizeof *m->nodes);
    m->tables = tc_arena_calloc(&m->arena, replicas + 1, sizeof *m->tables);
    TC_ASSERT(m->nodes != NULL && m->tables != NULL);
    for (size_t i = 0; i < report_count; i++)
        if (reports[i])
            m->nodes[i] = add_store(m, &before.counters, reports[i]);
    merge_replicas(m);
    load_meter_deinit(&before);
}

void load_meter_deinit(struct load_meter *m) {
    tc_map_deinit(&m->counters);
    tc_arena_deinit(&m->arena);
    *m = (struct load_meter){0};
}
