/* The tables, and the queues in which they wait to be examined. */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "model_private.h"
#include "proto/table.pb-c.h"

static const Tercet__Pb__TableStatus ACTIVE = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;

void model_hurry(struct model *m, struct model_table *t) {
    if (t->urgent)
        return;
    t->urgent = true;
    tc_list_remove(&t->link);
    tc_list_push_back(&m->urgent, &t->link);
}

void model__watch_table(struct model *m, struct model_table *t) {
    if (tc_list_empty(&t->link))
        tc_list_push_back(&m->watched, &t->link);
}

void model_watch(struct model *m, uint64_t table_id) {
    struct model_owner *o = model__owner(m, table_id);
    if (o && o->table)
        model__watch_table(m, o->table);
    else if (o && tc_list_empty(&o->link))
        tc_list_push_back(&m->strays, &o->link);
}

bool model_is_urgent(const struct model *m) {
    return m->steered || !tc_list_empty(&m->urgent);
}

static void release_ids(struct model *m, struct model_table *t) {
    for (uint32_t i = 0; i < t->id_count; i++)
        if (model_table(m, t->ids[i]) == t)
            model__set_owner(m, t->ids[i], NULL);
    free(t->ids);
    t->ids = NULL;
    t->id_count = 0;
}

/* A table that is still being split for its throughput has more than its partitions can serve. */
uint32_t model_provisioned_per_group(const Tercet__Pb__TableDescriptor *d, uint64_t rcu,
                                     uint64_t wcu, size_t group_count) {
    if (d->billing == TERCET__PB__BILLING_MODE__BILLING_ON_DEMAND || group_count == 0)
        return 0;
    uint64_t permille = rcu * 1000 / PLAN_RCU_PER_PARTITION + wcu * 1000 / PLAN_WCU_PER_PARTITION;
    return (uint32_t)min_u64(permille / group_count, 1000);
}

static void claim_id(struct model *m, struct model_table *t, uint64_t table_id,
                     uint32_t provisioned) {
    if (table_id == 0)
        return;
    t->ids[t->id_count++] = table_id;
    model__set_owner(m, table_id, t);
    model__set_provisioned(m, table_id, provisioned);
}

static bool is_enabling(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_captures; i++)
        if (d->captures[i]->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING)
            return true;
    return false;
}

/* An initial data load or an outage of tercet-streams can take hours, during which a new table
 * needs no frequent rounds. */
static bool is_unsettled(const Tercet__Pb__TableDescriptor *d) {
    bool placed = d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING && d->table_id != 0;
    bool filling = d->source && d->source->state != TERCET__PB__SOURCE_STATE__SOURCE_FILLED &&
                   d->source->state != TERCET__PB__SOURCE_STATE__SOURCE_FAILED;
    return d->status != ACTIVE && !(placed && (filling || is_enabling(d)));
}

static uint64_t restore_source_of(const Tercet__Pb__TableDescriptor *d) {
    bool restoring = d->source && d->source->state == TERCET__PB__SOURCE_STATE__SOURCE_FILLING &&
                     d->source->kind == TERCET__PB__SOURCE_KIND__SOURCE_POINT_IN_TIME;
    return restoring ? d->source->table_id : 0;
}

static void forget_shards(struct model_shards *s) {
    tc_buf_deinit(&s->starts);
    tc_arena_deinit(&s->keys);
    tc_buf_deinit(&s->unmergeable);
}

static void describe_table(struct model *m, struct model_table *t,
                           const Tercet__Pb__TableDescriptor *d) {
    release_ids(m, t);
    t->ids = tc_calloc(1 + d->n_indexes, sizeof *t->ids);
    t->deleting = d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING;
    if (!t->deleting || t->table_id != d->table_id)
        t->close = (struct plan_close){0};
    t->source_id = restore_source_of(d);
    t->table_id = d->table_id;
    t->schema = (uint8_t)d->schema_version;
    t->unsettled = is_unsettled(d);
    t->enabling = is_enabling(d);
    forget_shards(&t->shards);
    t->pending = d->status != ACTIVE || t->enabling || d->partitions_wanted > d->n_group_ids;
    claim_id(m, t, d->table_id, model_provisioned_per_group(d, d->rcu, d->wcu, d->n_group_ids));
    for (size_t i = 0; i < d->n_indexes; i++) {
        const Tercet__Pb__IndexDescriptor *x = d->indexes[i];
        claim_id(m, t, x->table_id, model_provisioned_per_group(d, x->rcu, x->wcu, x->n_group_ids));
        t->pending = t->pending || x->status != ACTIVE;
    }
}

/* The first load finds every table new. Those at rest are left to the pass. */
tc_err model__put_table(struct model *m, struct model_table **t, const struct system_record *r) {
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, r->data.len, r->data.data);
    if (d == NULL)
        return TC_ECORRUPT;
    if (*t == NULL) {
        *t = tc_calloc(1, sizeof **t);
        (*t)->pass = m->pass.number;
        tc_list_init(&(*t)->link);
        tc_list_push_back(&m->tables, &(*t)->order);
    }
    (*t)->record = r;
    describe_table(m, *t, d);
    if (m->loaded || (*t)->pending)
        model_hurry(m, *t);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return TC_OK;
}

/* A table and its tombstone briefly share their ids, which stay with the record that remains. Both
 * are DELETING, and therefore urgent. */
static void return_ids(struct model *m, uint64_t table_id) {
    for (struct tc_list *at = m->urgent.next; at != &m->urgent; at = at->next) {
        struct model_table *t = TC_CONTAINER(at, struct model_table, link);
        for (uint32_t i = 0; t->table_id == table_id && i < t->id_count; i++)
            model__set_owner(m, t->ids[i], t);
    }
}

void model__delete_table(struct model *m, struct model_table *t) {
    release_ids(m, t);
    tc_list_remove(&t->link);
    tc_list_remove(&t->order);
    if (t->deleting)
        return_ids(m, t->table_id);
    forget_shards(&t->shards);
    free(t);
}
