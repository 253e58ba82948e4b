/* Decides which transactions are torn, and which later ones must be undone with them. */
#include "base/array.h"
#include "base/sort.h"
#include "restore/torn/torn_private.h"

#include <string.h>

static bool has_table(const struct torn *t, uint64_t table_id) {
    return tc_map_get(&t->tables, tc_map_u64_key(&table_id)) != NULL;
}

/* A lock that the decision names is committed by its leader within seconds. */
static bool takes_effect(const struct torn_part *p) {
    return !p->is_check &&
           (p->state == TORN_APPLIED || (p->state == TORN_LOCKED && p->is_committed));
}

/* An attempt that met a conflict has locked the same items before. */
static bool is_superseded(const struct torn_transaction *x, const struct torn_part *p) {
    if (x->is_decided)
        return !p->is_committed;
    for (const struct torn_part *q = x->parts; q < x->parts + x->part_count; q++)
        if ((q > p || takes_effect(q)) && q->table_id == p->table_id &&
            tc_slice_eq(tc_buf_slice(&q->key), tc_buf_slice(&p->key)))
            return true;
    return false;
}

static bool is_missing(const struct torn *t, const struct torn_transaction *x,
                       const struct torn_part *p) {
    return !p->is_check && !takes_effect(p) && has_table(t, p->table_id) && !is_superseded(x, p);
}

/* Return true if a missing part's lock, or the decision, may be in a log before it was read. */
static bool may_precede_logs(const struct torn *t, const struct torn_transaction *x,
                             const struct torn_part *p) {
    const uint64_t table_id = x->is_decided ? p->table_id : x->primary_table_id;
    const uint64_t *from_ns = tc_map_get(&t->tables, tc_map_u64_key(&table_id));
    if (!x->is_decided)
        return from_ns != NULL && x->time_ns <= *from_ns;
    return p->time_ns == 0 && x->time_ns < *from_ns + TORN_MARGIN_NS;
}

/* Only the decision names all parts. Without it, any trimmed log may have had another one. */
static bool may_have_unseen_part(const struct torn *t, const struct torn_transaction *x) {
    struct tc_slice table_id;
    void *value;
    for (size_t at = 0; !x->is_decided && tc_map_next(&t->tables, &at, &table_id, &value);) {
        const uint64_t from_ns = *(const uint64_t *)value;
        if (from_ns > t->from_ns && x->time_ns < from_ns + TORN_MARGIN_NS)
            return true;
    }
    return false;
}

static bool was_undone(const struct torn_item *item, uint64_t write_ns, uint64_t before_ns) {
    const struct torn__undo *undos = (const void *)item->undone.data;
    for (size_t i = 0; i < item->undone.len / sizeof *undos; i++)
        if (undos[i].since_ns <= write_ns && write_ns < undos[i].time_ns &&
            undos[i].time_ns < before_ns)
            return true;
    return false;
}

/* Return true if undoing the item discards a write at that time. */
static bool discards(const struct torn_item *item, uint64_t time_ns) {
    return item && item->since_ns != 0 && item->since_ns <= time_ns &&
           !was_undone(item, item->since_ns, time_ns);
}

static struct torn_item *item_of(const struct torn *t, const struct torn_part *p) {
    return torn_find_item(t, p->table_id, tc_buf_slice(&p->key));
}

static void judge_transaction(struct torn *t, struct torn_transaction *x) {
    bool has_effect = false, lacks_part = false, overwrites = false;
    if (!x->is_decided) /* the primary's write, if there was one, is lost with the decision */
        (void)torn__part(
            t, x,
            (struct txn_part){x->primary_table_id, tc_buf_slice(&x->primary_key), /* lock= */ 0});
    for (const struct torn_part *p = x->parts; p < x->parts + x->part_count; p++) {
        has_effect |= takes_effect(p);
        lacks_part |= is_missing(t, x, p) && !may_precede_logs(t, x, p);
        overwrites |= takes_effect(p) && discards(item_of(t, p), p->time_ns);
    }
    if (has_effect && !x->is_decided && !has_table(t, x->primary_table_id) &&
        x->time_ns > t->unchecked_ns)
        t->unchecked_ns = x->time_ns;
    x->is_torn = has_effect && lacks_part;
    x->is_dependent = !x->is_torn && (x->is_dependent || overwrites);
    for (const struct torn_part *p = x->parts; p < x->parts + x->part_count; p++)
        if ((x->is_torn || x->is_dependent) && takes_effect(p) &&
            !discards(item_of(t, p), p->time_ns))
            torn__item(t, p->table_id, tc_buf_slice(&p->key))->since_ns = p->time_ns;
}

static bool holds_lock(const struct torn_transaction *x) {
    for (size_t i = 0; i < x->part_count; i++)
        if (x->parts[i].state == TORN_LOCKED)
            return true;
    return false;
}

static void close_transaction(struct torn *t, struct torn_transaction *x) {
    (void)tc_map_del(&t->open, tc_slice(x->txid, TXN_ID_BYTES));
    if (!x->is_torn && !x->is_dependent) {
        torn__free_transaction(t, x);
        return;
    }
    TC_RESIZE(t->found, t->found_count + 1);
    t->found[t->found_count++] = x;
}

static int by_time(const void *a, const void *b) {
    const struct torn_transaction *x = *(struct torn_transaction *const *)a;
    const struct torn_transaction *y = *(struct torn_transaction *const *)b;
    if (x->time_ns != y->time_ns)
        return x->time_ns < y->time_ns ? -1 : 1;
    return memcmp(x->txid, y->txid, TXN_ID_BYTES);
}

/* A transaction that still holds a lock is judged again later, because the lock may be discarded.
 */
void torn_end_period(struct torn *t, uint64_t until_ns) {
    struct tc_buf list = {0};
    struct tc_slice txid;
    void *value;
    for (size_t at = 0; tc_map_next(&t->open, &at, &txid, &value);)
        if (((struct torn_transaction *)value)->time_ns + TORN_MARGIN_NS < until_ns)
            tc_buf_append(&list, (const void *)&value, sizeof value);
    struct torn_transaction **due = (void *)list.data;
    tc_sort((void *)due, list.len / sizeof value, sizeof value, by_time);
    for (size_t i = 0; i < list.len / sizeof value; i++) {
        judge_transaction(t, due[i]);
        if (until_ns == UINT64_MAX || !holds_lock(due[i]))
            close_transaction(t, due[i]);
    }
    tc_buf_deinit(&list);
}

/* Leave only the parts that write. Return false if none is applied any more. */
static bool reduce_parts(struct torn *t, struct torn_transaction *x) {
    bool remains = false, has_unknown = may_have_unseen_part(t, x);
    size_t kept = 0;
    for (struct torn_part *p = x->parts; p < x->parts + x->part_count; p++)
        p->is_check = !takes_effect(p) && !is_missing(t, x, p);
    for (struct torn_part *p = x->parts; p < x->parts + x->part_count; p++) {
        const bool stays = takes_effect(p) && !was_undone(item_of(t, p), p->time_ns, UINT64_MAX);
        const bool is_unknown = !p->is_check && !takes_effect(p) && may_precede_logs(t, x, p);
        p->state = stays ? TORN_APPLIED : is_unknown ? TORN_UNKNOWN : TORN_MISSING;
        has_unknown |= is_unknown;
        remains |= stays;
        x->is_torn |=
            p->state == TORN_MISSING && !p->is_check; /* an undo may have been interrupted */
        if (p->is_check)
            torn__free_part(t, p);
        else
            x->parts[kept++] = *p;
    }
    x->part_count = kept;
    x->is_dependent = !x->is_torn;
    t->has_unknown_part |= remains && has_unknown;
    return remains;
}

void torn_finish(struct torn *t) {
    struct tc_slice name;
    void *value;
    size_t kept = 0;
    torn_end_period(t, UINT64_MAX);
    for (size_t i = 0; i < t->found_count; i++)
        if (reduce_parts(t, t->found[i]))
            t->found[kept++] = t->found[i];
        else
            torn__free_transaction(t, t->found[i]);
    t->found_count = kept;
    tc_sort((void *)t->found, kept, sizeof(struct torn_transaction *), by_time);
    for (size_t at = 0; tc_map_next(&t->items, &at, &name, &value);)
        if (!discards(value, UINT64_MAX))
            torn__free_item(tc_map_del(&t->items, name));
}
