/* Compares a table with one of its global indexes. The leaders of the table's groups compute
 * checksums of the index rows that their items imply. The leaders of the index's groups compute
 * checksums of the rows that they hold. */
#include "scrub/run/index_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/map.h"
#include "base/sort.h"
#include "core/index/index.h"
#include "proto/bytes.h"

#include <inttypes.h>
#include <stdio.h>

#define CLEAN   TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
#define DAMAGED TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED
#define NOT_RUN TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN

enum {
    TRIES_MAX = 5,
    RETRY_MS = 300,
    PAGES_MAX = 1000000,
};

/* ---- finding the groups */

/* Find the leader with the highest ballot. */
static bool find_leader(const struct scrub_nodes *n, uint64_t group_id,
                        struct scrub_side_group *ret) {
    const struct scrub_replicas replicas = scrub_nodes_group(n, group_id);
    const Tercet__Pb__ReplicaInfo *best = NULL;
    for (size_t i = 0; i < replicas.count; i++) {
        const Tercet__Pb__ReplicaInfo *r = replicas.at[i].info;
        if (r->role != TERCET__PB__REPLICA_ROLE__REPLICA_LEADER ||
            (best && r->partition->leader_round <= best->partition->leader_round))
            continue;
        best = r;
        *ret =
            (struct scrub_side_group){.addr = replicas.at[i].node->addr, .partition = r->partition};
    }
    return best != NULL;
}

/* The group as any of its replicas describes it. A node must have reported the group. */
static const Tercet__Pb__Partition *partition_of(const struct scrub_nodes *n, uint64_t group_id) {
    const struct scrub_replicas replicas = scrub_nodes_group(n, group_id);
    TC_ASSERT(replicas.count > 0);
    return replicas.at[0].info->partition;
}

static int by_start(const void *a, const void *b) {
    const struct scrub_side_group *x = a, *y = b;
    return tc_slice_cmp(proto_slice(x->partition->start), proto_slice(y->partition->start));
}

/* Return true if the groups cover the whole key space without a gap. */
static bool covers_key_space(const struct scrub_side *s) {
    struct tc_slice at = TC_SLICE_EMPTY;
    for (size_t i = 0; i < s->count; i++) {
        if (!tc_slice_eq(at, proto_slice(s->group[i].partition->start)))
            return false;
        at = proto_slice(s->group[i].partition->end);
        if (at.len == 0)
            return i + 1 == s->count;
    }
    return false;
}

static const char *find_side_groups(const struct scrub_nodes *n, uint64_t table_id,
                                    struct scrub_side *s) {
    s->group = tc_calloc(scrub_nodes_table(n, table_id).count + 1, sizeof *s->group);
    for (uint64_t group_id = scrub_nodes_next_of_table(n, table_id, 0); group_id;
         group_id = scrub_nodes_next_of_table(n, table_id, group_id)) {
        if (!find_leader(n, group_id, &s->group[s->count]))
            return "a group has no leader";
        s->count++;
    }
    tc_sort(s->group, s->count, sizeof s->group[0], by_start);
    return covers_key_space(s) ? NULL : "its partitions are changing";
}

/* ---- fetching checksums */

Tercet__Pb__ScrubIndexReply *scrub__request_index_page(struct scrub_index_run *x,
                                                       const struct scrub_side *s, size_t group,
                                                       struct tc_slice after, uint32_t bucket) {
    Tercet__Pb__ScrubIndexRequest req = TERCET__PB__SCRUB_INDEX_REQUEST__INIT;
    Tercet__Pb__ScrubIndexReply *m;
    req.group_id = s->group[group].partition->group_id;
    req.id = x->which->id;
    req.after = proto_bytes(after);
    req.bucket = bucket;
    TC_IGNORE(proto_call_scrub_index(scrub_target(x->env, s->group[group].addr, SCRUB_DEADLINE_MS),
                                     &req, &m));
    if (m && (m->n_sums != BTREE_BUCKET_COUNT || m->n_keys != m->n_hashes)) {
        tercet__pb__scrub_index_reply__free_unpacked(m, NULL);
        m = NULL;
    }
    return m;
}

static void add_page_sums(struct scrub_side *s, size_t group, const Tercet__Pb__ScrubIndexReply *m,
                          bool first) {
    for (size_t b = 0; b < BTREE_BUCKET_COUNT; b++)
        s->sums[b] += m->sums[b];
    s->rows += m->rows;
    s->outbox_count += m->outbox_count;
    if (first)
        s->group[group].index = m->index;
    s->moved = s->moved || s->group[group].index != m->index;
}

static const char *sum_group(struct scrub_index_run *x, struct scrub_side *s, size_t group) {
    struct tc_buf after = {0};
    const char *why = "a leader does not respond";
    for (int page = 0; page < PAGES_MAX; page++) {
        Tercet__Pb__ScrubIndexReply *m =
            scrub__request_index_page(x, s, group, tc_buf_slice(&after), /* bucket= */ 0);
        if (m == NULL)
            break;
        add_page_sums(s, group, m, page == 0);
        tc_buf_clear(&after);
        tc_buf_append(&after, m->next.data, m->next.len);
        tercet__pb__scrub_index_reply__free_unpacked(m, NULL);
        if (after.len == 0) {
            why = NULL;
            break;
        }
        if (!x->env->pause(x->env->user, x->env->pace_ms))
            break;
    }
    tc_buf_deinit(&after);
    return why;
}

static const char *sum_side(struct scrub_index_run *x, struct scrub_side *s) {
    const char *why = NULL;
    memset(s->sums, 0, sizeof s->sums);
    s->rows = s->outbox_count = 0;
    s->moved = false;
    for (size_t i = 0; i < s->count && why == NULL; i++)
        why = sum_group(x, s, i);
    return why;
}

/* Detect writes since the scan by requesting an empty page after the last key. */
static void detect_writes(struct scrub_index_run *x, struct scrub_side *s) {
    static const uint8_t last[9] = {255, 255, 255, 255, 255, 255, 255, 255, 255};
    for (size_t i = 0; i < s->count; i++) {
        Tercet__Pb__ScrubIndexReply *m =
            scrub__request_index_page(x, s, i, tc_slice(last, sizeof last), /* bucket= */ 0);
        s->moved = s->moved || m == NULL || m->index != s->group[i].index;
        if (m)
            tercet__pb__scrub_index_reply__free_unpacked(m, NULL);
    }
}

/* ---- comparing */

static bool are_equal(const struct scrub_index_run *x) {
    return x->table.rows == x->index.rows &&
           memcmp(x->table.sums, x->index.sums, sizeof x->table.sums) == 0;
}

/* Return NULL if the comparison is conclusive, or else the reason why it is not. A difference
 * proves nothing while writes are in progress. */
static const char *compare_once(struct scrub_index_run *x) {
    const char *why = sum_side(x, &x->table);
    if (why == NULL && x->table.outbox_count > 0)
        return "outbox not empty";
    if (why == NULL)
        why = sum_side(x, &x->index);
    if (why || are_equal(x))
        return why;
    detect_writes(x, &x->table);
    detect_writes(x, &x->index);
    return x->table.moved || x->index.moved ? "writes are in progress" : NULL;
}

static void compare_index(struct scrub_index_run *x, struct scrub_run *p) {
    const char *why = NULL;
    for (int i = 0; i < TRIES_MAX; i++) {
        why = compare_once(x);
        if (why == NULL || !x->env->pause(x->env->user, RETRY_MS))
            break;
    }
    p->out->items = x->index.rows;
    if (why) {
        scrub__set_check(p, SCRUB_INDEX_CHECK, NOT_RUN, "inconclusive: %s", why);
        return;
    }
    if (are_equal(x)) {
        scrub__set_check(p, SCRUB_INDEX_CHECK, CLEAN,
                         "equal: %" PRIu64 " rows of index %s in %zu groups, items in %zu",
                         x->index.rows, x->which->name, x->index.count, x->table.count);
        return;
    }
    scrub__find_differing_rows(x, p);
}

/* Append the schema's global indexes, except those whose table ID is in `listed`. */
static void list_new_indexes(const struct index_schema *s, uint64_t table_id, struct tc_map *listed,
                             struct tc_buf *ret_indexes) {
    for (size_t i = 0; i < s->def_count; i++) {
        if (!s->defs[i].global ||
            tc_map_put(listed, tc_map_u64_key(&s->defs[i].table_id), listed) != NULL)
            continue;
        struct scrub_global_index x = {
            .table_id = table_id, .index_table_id = s->defs[i].table_id, .id = s->defs[i].id};
        snprintf(x.name, sizeof x.name, "%.*s", TC_SLICE_ARGS(s->defs[i].name));
        tc_buf_append(ret_indexes, &x, sizeof x);
    }
}

void scrub_list_indexes(const struct scrub_nodes *n, struct tc_buf *ret_indexes) {
    struct index_schema *s = tc_calloc(1, sizeof *s);
    struct tc_map listed = {0};
    for (uint64_t group_id = scrub_nodes_next_group_id(n, 0); group_id;
         group_id = scrub_nodes_next_group_id(n, group_id)) {
        struct scrub_side_group g;
        if (!find_leader(n, group_id, &g)) /* its indexes still need a result */
            g.partition = partition_of(n, group_id);
        if (index_schema_decode(proto_slice(g.partition->schema), s) == TC_OK &&
            s->kind == INDEX_TABLE)
            list_new_indexes(s, g.partition->table_id, &listed, ret_indexes);
    }
    tc_map_deinit(&listed);
    free(s);
}

uint64_t scrub_index_idle(const struct scrub_nodes *n, const struct scrub_global_index *which) {
    const uint64_t table_ids[] = {which->table_id, which->index_table_id};
    uint64_t sum = 0;
    for (size_t i = 0; i < 2; i++)
        for (uint64_t group_id = scrub_nodes_next_of_table(n, table_ids[i], 0); group_id;
             group_id = scrub_nodes_next_of_table(n, table_ids[i], group_id)) {
            uint64_t index = scrub_nodes_idle_index(n, group_id);
            if (index == 0)
                return 0;
            sum += index + group_id; /* the sum also changes when the set of groups does */
        }
    return sum;
}

Tercet__Pb__ScrubGroup *scrub_check_index(const struct scrub_env *env,
                                          const struct scrub_nodes *nodes,
                                          const struct scrub_global_index *which) {
    struct scrub_index_run *x = tc_calloc(1, sizeof *x);
    struct scrub_run *p = tc_calloc(1, sizeof *p);
    p->env = x->env = env;
    x->which = which;
    p->out = tc_calloc(1, sizeof *p->out);
    tercet__pb__scrub_group__init(p->out);
    p->out->group_id = which->index_table_id;
    p->out->table_id = which->table_id;
    p->out->index = scrub_index_idle(nodes, which);
    const char *why = find_side_groups(nodes, which->table_id, &x->table);
    if (why == NULL)
        why = find_side_groups(nodes, which->index_table_id, &x->index);
    if (why)
        scrub__set_check(p, SCRUB_INDEX_CHECK, NOT_RUN, "inconclusive: %s", why);
    else
        compare_index(x, p);
    p->out->ended_ms = env->wall_ms(env->user);
    Tercet__Pb__ScrubGroup *out = p->out;
    free(p);
    free(x->table.group);
    free(x->index.group);
    free(x);
    return out;
}
