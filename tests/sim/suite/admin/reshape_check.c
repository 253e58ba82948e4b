/* Checks that every split and merge has finished, that each table has the requested number of
 * groups, that these cover its keys exactly once and have leaders, and that no replica of a
 * retired group remains. */
#include "sim/suite/admin/query.h"
#include "sim/suite/admin/task.h"

#include "base/assert.h"
#include "cluster/catalog/reshape.h"
#include "proto/bytes.h"
#include "proto/table.pb-c.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    GROUPS_MAX = 64,
    TABLES_MAX = 16, /* including global indexes */
};

#define CLOSE_NS (240 * SUITE_S)

static void find_unfinished_operation(struct suite_task *e, const struct catalog_records *orders) {
    for (size_t i = 0; i < orders->count && e->text[0] == 0; i++) {
        struct tc_slice data = orders->at[i].data;
        Tercet__Pb__ReshapeOrder *o = tercet__pb__reshape_order__unpack(NULL, data.len, data.data);
        if (o == NULL)
            snprintf(e->text, sizeof e->text, "a split or merge record cannot be decoded");
        else if (!catalog_reshape_is_closed(o))
            snprintf(e->text, sizeof e->text, "the split or merge of group %lu is at step %d: %s",
                     (unsigned long)o->parents[0], (int)o->step, o->waits);
        if (o)
            tercet__pb__reshape_order__free_unpacked(o, NULL);
    }
}

/* A table or a global index. Its groups must cover all keys exactly once. */
struct key_space {
    const char *name;
    uint64_t table_id;
    const uint64_t *group_ids;
    size_t group_id_count;
    Tercet__Pb__Partition *parts[GROUPS_MAX];
    size_t count;
};

/* The table IDs in the catalog. */
struct known {
    uint64_t ids[TABLES_MAX];
    size_t count;
};

static bool is_listed(const struct key_space *t, uint64_t group_id) {
    for (size_t i = 0; i < t->group_id_count; i++)
        if (t->group_ids[i] == group_id)
            return true;
    return false;
}

static int by_start(const void *a, const void *b) {
    const Tercet__Pb__Partition *x = *(Tercet__Pb__Partition *const *)a;
    const Tercet__Pb__Partition *y = *(Tercet__Pb__Partition *const *)b;
    return tc_slice_cmp(tc_slice(x->start.data, x->start.len),
                        tc_slice(y->start.data, y->start.len));
}

/* Check that the partition records and the table list the same groups, without gap or overlap. */
static void check_cover(struct suite_task *e, const struct key_space *t) {
    Tercet__Pb__Partition *parts[GROUPS_MAX];
    memcpy(parts, t->parts, sizeof parts);
    qsort(parts, t->count, sizeof *parts, by_start);
    bool covered = t->count == t->group_id_count && t->count > 0 && parts[0]->start.len == 0 &&
                   parts[t->count - 1]->end.len == 0;
    for (size_t i = 0; covered && i < t->count; i++)
        covered = is_listed(t, parts[i]->group_id);
    for (size_t i = 0; covered && i + 1 < t->count; i++)
        covered = parts[i]->end.len > 0 &&
                  tc_slice_eq(tc_slice(parts[i]->end.data, parts[i]->end.len),
                              tc_slice(parts[i + 1]->start.data, parts[i + 1]->start.len));
    if (!covered)
        snprintf(
            e->text, sizeof e->text,
            "%s lists %zu groups and the catalog has %zu; they do not cover its keys exactly once",
            t->name, t->group_id_count, t->count);
}

/* Check that every replica belongs to a listed group, and that every listed group has a leader. */
static void check_replicas(struct suite_task *e, const struct key_space *t) {
    size_t led = 0;
    for (uint32_t i = 0; i < e->storage_count; i++)
        for (size_t k = 0; e->infos[i] && k < e->infos[i]->n_replicas; k++) {
            const Tercet__Pb__ReplicaInfo *r = e->infos[i]->replicas[k];
            if (r->partition == NULL || r->partition->table_id != t->table_id)
                continue;
            led += r->role == TERCET__PB__REPLICA_ROLE__REPLICA_LEADER;
            if (!is_listed(t, r->partition->group_id))
                snprintf(e->text, sizeof e->text, "a replica of retired group %lu remains",
                         (unsigned long)r->partition->group_id);
        }
    if (e->text[0] == 0 && led != t->group_id_count)
        snprintf(e->text, sizeof e->text, "%zu of %zu groups of %s have a leader", led,
                 t->group_id_count, t->name);
}

static void check_key_space(struct suite_task *e, struct key_space *t,
                            const struct catalog_records *partitions) {
    for (size_t i = 0; i < partitions->count && t->count < GROUPS_MAX; i++) {
        struct tc_slice data = partitions->at[i].data;
        Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, data.len, data.data);
        if (p && p->table_id == t->table_id)
            t->parts[t->count++] = p;
        else if (p)
            tercet__pb__partition__free_unpacked(p, NULL);
    }
    check_cover(e, t);
    if (e->text[0] == 0)
        check_replicas(e, t);
    for (size_t i = 0; i < t->count; i++)
        tercet__pb__partition__free_unpacked(t->parts[i], NULL);
}

static void add_known_table(struct known *known, uint64_t id) {
    TC_ASSERT(known->count < TABLES_MAX);
    known->ids[known->count++] = id;
}

static void check_table(struct suite_task *e, const struct system_record *record,
                        const struct catalog_records *partitions, struct known *known) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, record->data.len, record->data.data);
    if (d == NULL) {
        snprintf(e->text, sizeof e->text, "a table's record cannot be read");
        return;
    }
    struct key_space table = {.name = d->name,
                              .table_id = d->table_id,
                              .group_ids = d->group_ids,
                              .group_id_count = d->n_group_ids};
    add_known_table(known, d->table_id);
    check_key_space(e, &table, partitions);
    for (size_t i = 0; i < d->n_indexes && e->text[0] == 0; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        struct key_space index = {.name = x->name,
                                  .table_id = x->table_id,
                                  .group_ids = x->group_ids,
                                  .group_id_count = x->n_group_ids};
        if (!x->global || x->table_id == 0)
            continue;
        add_known_table(known, x->table_id);
        check_key_space(e, &index, partitions);
    }
    if (e->text[0] == 0 && d->n_group_ids < d->partitions_wanted)
        snprintf(e->text, sizeof e->text, "the table has only %zu of the %u requested groups",
                 d->n_group_ids, d->partitions_wanted);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
}

/* Check that every replica belongs to a table in the catalog, and not to a dropped index. */
static void check_strays(struct suite_task *e, const struct known *known) {
    for (uint32_t i = 0; i < e->storage_count; i++)
        for (size_t k = 0; e->infos[i] && k < e->infos[i]->n_replicas; k++) {
            const Tercet__Pb__Partition *p = e->infos[i]->replicas[k]->partition;
            bool found = p == NULL || p->table_id < SUITE_FIRST_TABLE_ID;
            for (size_t n = 0; n < known->count && !found; n++)
                found = known->ids[n] == p->table_id;
            if (!found)
                snprintf(e->text, sizeof e->text, "a replica of group %lu belongs to no table",
                         (unsigned long)p->group_id);
        }
}

static void inspect_cluster(struct suite_task *e, struct catalog *c) {
    struct tc_arena arena = {0};
    struct catalog_records orders = {0}, tables = {0}, partitions = {0};
    struct known known = {0};
    suite_task_get_node_info(e, c);
    if (catalog_read(c, SYSTEM_KIND_RESHAPE, &arena, &orders) != TC_OK ||
        catalog_read(c, SYSTEM_KIND_TABLE, &arena, &tables) != TC_OK ||
        catalog_read(c, SYSTEM_KIND_PARTITION, &arena, &partitions) != TC_OK)
        snprintf(e->text, sizeof e->text, "the catalog cannot be read");
    if (e->text[0] == 0)
        find_unfinished_operation(e, &orders);
    for (size_t i = 0; i < tables.count && e->text[0] == 0; i++)
        check_table(e, &tables.at[i], &partitions, &known);
    if (e->text[0] == 0)
        check_strays(e, &known);
    tc_arena_deinit(&arena);
}

static struct suite_task *inspection;

static bool is_inspection_done(struct suite *s) {
    (void)s;
    return inspection->done;
}

void suite_reshape_check(struct suite *s) {
    uint64_t until_ns = s->now_ns + CLOSE_NS;
    char text[SUITE_FAILURE_BYTES] = "?";
    while (text[0] && !s->failed && s->now_ns < until_ns) {
        inspection = suite_task_new(s, suite_proc_find(s, "autoadmin-a"), inspect_cluster);
        if (!suite_run_until(s, 60 * SUITE_S, is_inspection_done)) {
            suite_fail(s, "reading the catalog timed out");
            return;
        }
        memcpy(text, inspection->text, sizeof text);
        suite_task_free(inspection);
        if (text[0])
            suite_run_for(s, SUITE_S);
    }
    if (text[0])
        suite_fail(s, "the cluster is inconsistent after the splits and merges: %s", text);
}
