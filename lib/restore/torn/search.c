#include "restore/torn/search.h"

#include "base/alloc.h"
#include "base/minmax.h"
#include "core/key/key.h"
#include "engine/reference/reference.h"
#include "scrub/lineage/lineage.h"

#define MS_NS     UINT64_C(1000000)
#define MARGIN_MS (TORN_MARGIN_NS / MS_NS)

enum {
    MEMORY_BYTES_MAX = 1 << 30,
    PERIOD_DIVISOR = 8,
};

struct table_reader {
    struct torn_search *search;
    const Tercet__Pb__TableDescriptor *table;
    struct tc_map last_parts; /* find_rewrites: key -> the newest torn_part on that item */
};

static struct lineage_config config_at(const struct table_reader *r, uint64_t at_ms) {
    return (struct lineage_config){.env = r->search->env,
                                   .table_id = r->table->table_id,
                                   .group_ids = r->table->group_ids,
                                   .group_count = r->table->n_group_ids,
                                   .at_ms = at_ms};
}

/* Visit the writes after from_ms, up to until_ms. */
static tc_err visit_writes(struct table_reader *r, uint64_t from_ms, uint64_t until_ms,
                           lineage_visit_write *visit, struct tc_buf *why) {
    const struct lineage_config config = config_at(r, from_ms);
    struct lineage *m = NULL;
    uint64_t complete_ms = 0;
    TC_TRY(lineage_open(&config, &m, why));
    const tc_err err = lineage_follow(m, until_ms, visit, r, &complete_ms, why);
    lineage_free(m);
    if (err != TC_OK || complete_ms == until_ms)
        return err;
    tc_buf_printf(why, "a part of the log of %s is not in the archive", r->table->name);
    return TC_ENOTFOUND;
}

/* ---- finding the transactions */

static tc_err await_log(struct torn_search *s, size_t table, uint64_t *from_ms,
                        struct tc_buf *why) {
    struct lineage_config config =
        config_at(&(struct table_reader){.search = s, .table = s->tables[table]}, s->until_ms);
    struct lineage *m = NULL;
    uint64_t newest_ms = 0;
    config.nodes = s->nodes;
    TC_TRY(lineage_open(&config, &m, why));
    tc_err err = lineage_skip_missing_log(m, from_ms, why);
    if (err == TC_OK)
        err = lineage_find_newest(m, &newest_ms, why);
    lineage_free(m);
    return err == TC_OK && s->on_archived ? s->on_archived(s->env->user, table, newest_ms, why)
                                          : err;
}

static tc_err collect_write(void *user, const struct entry_write *w) {
    const struct table_reader *r = user;
    struct torn *t = &r->search->result;
    return t->part_bytes < MEMORY_BYTES_MAX ? torn_add_write(t, r->table->table_id, w) : TC_ELIMIT;
}

/* The search may begin decades before the first table. That time is added to the first period. */
static uint64_t periods_begin_ms(const struct torn_search *s) {
    uint64_t created_ms = s->until_ms;
    for (size_t i = 0; i < s->table_count; i++)
        created_ms = min_u64(created_ms, s->tables[i]->created_ms);
    return min_u64(max_u64(created_ms, s->since_ms - MARGIN_MS), s->until_ms);
}

static tc_err read_periods(struct torn_search *s, const uint64_t *from_ms, uint64_t period_ms,
                           struct tc_buf *why) {
    torn_deinit(&s->result);
    s->result.from_ns = (s->since_ms - MARGIN_MS + 1) * MS_NS - 1;
    for (size_t i = 0; i < s->table_count; i++)
        torn_add_table(&s->result, s->tables[i]->table_id, (from_ms[i] + 1) * MS_NS - 1);
    uint64_t end_ms = periods_begin_ms(s);
    for (uint64_t at_ms = s->since_ms - MARGIN_MS; at_ms < s->until_ms; at_ms = end_ms) {
        end_ms = min_u64(end_ms + period_ms, s->until_ms);
        for (size_t i = 0; i < s->table_count; i++)
            if (from_ms[i] < end_ms)
                TC_TRY(visit_writes(&(struct table_reader){.search = s, .table = s->tables[i]},
                                    max_u64(at_ms, from_ms[i]), end_ms, collect_write, why));
        torn_end_period(&s->result, end_ms * MS_NS);
    }
    torn_finish(&s->result);
    return TC_OK;
}

/* Each period loads the manifests again, so the periods are as long as memory allows. */
static tc_err read_tables(struct torn_search *s, uint64_t *from_ms, struct tc_buf *why) {
    for (size_t i = 0; i < s->table_count; i++) {
        from_ms[i] = s->since_ms - MARGIN_MS;
        TC_TRY(await_log(s, i, &from_ms[i], why));
    }
    uint64_t period_ms = MARGIN_MS + s->until_ms - periods_begin_ms(s);
    tc_err err;
    while ((err = read_periods(s, from_ms, period_ms, why)) == TC_ELIMIT && period_ms > MARGIN_MS) {
        period_ms /= PERIOD_DIVISOR;
        tc_buf_clear(why);
    }
    return err;
}

static tc_err note_rewrite(void *user, const struct entry_write *w) {
    const struct table_reader *r = user;
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);) {
        struct torn_part *p = tc_map_get(&r->last_parts, m.key);
        if (p != NULL && torn_is_plain_write(w))
            p->rewritten_ns = w->hlc_ns;
    }
    return TC_OK;
}

/* Set rewritten_ns in the parts of one table. Their items are known only after the first pass. */
static tc_err find_rewrites(struct torn_search *s, size_t table, uint64_t from_ms,
                            struct tc_buf *why) {
    struct table_reader r = {.search = s, .table = s->tables[table]};
    const struct torn *t = &s->result;
    for (size_t i = 0; i < t->found_count; i++)
        for (size_t k = 0; k < t->found[i]->part_count; k++) {
            struct torn_part *p = &t->found[i]->parts[k];
            if (p->table_id == r.table->table_id)
                (void)tc_map_put(&r.last_parts, tc_buf_slice(&p->key), p);
        }
    if (r.last_parts.count == 0)
        return TC_OK;
    const tc_err err = visit_writes(&r, max_u64(from_ms + 1, t->found[0]->time_ns / MS_NS) - 1,
                                    s->until_ms, note_rewrite, why);
    for (size_t i = 0; i < t->found_count; i++)
        for (size_t k = 0; k < t->found[i]->part_count; k++) {
            struct torn_part *p = &t->found[i]->parts[k];
            const struct torn_part *last = tc_map_get(&r.last_parts, tc_buf_slice(&p->key));
            if (p->table_id == r.table->table_id)
                p->rewritten_ns =
                    last->rewritten_ns > t->found[i]->time_ns ? last->rewritten_ns : 0;
        }
    tc_map_deinit(&r.last_parts);
    return err;
}

tc_err torn_search_run(struct torn_search *s, struct tc_buf *why) {
    uint64_t *from_ms = tc_calloc(s->table_count + 1, sizeof *from_ms);
    s->since_ms = max_u64(s->since_ms, MARGIN_MS);
    tc_err err = read_tables(s, from_ms, why);
    for (size_t i = 0; err == TC_OK && i < s->table_count; i++) {
        err = find_rewrites(s, i, from_ms[i], why);
        s->is_partial |= from_ms[i] + MARGIN_MS > s->since_ms;
        s->since_ms = max_u64(s->since_ms, from_ms[i] + MARGIN_MS);
    }
    if (s->result.unchecked_ns / MS_NS >= s->since_ms) {
        s->is_partial = true;
        s->since_ms = s->result.unchecked_ns / MS_NS + 1;
    }
    free(from_ms);
    return err;
}

/* ---- the earlier values of their items */

static struct torn_item *next_item(const struct table_reader *r, size_t *at) {
    struct tc_slice name;
    void *item;
    while (tc_map_next(&r->search->result.items, at, &name, &item))
        if (((struct torn_item *)item)->table_id == r->table->table_id)
            return item;
    return NULL;
}

static bool has_item_in(void *user, struct tc_slice start, struct tc_slice end) {
    const struct torn_item *item;
    for (size_t at = 0; (item = next_item(user, &at)) != NULL;)
        if (key_in_range(tc_buf_slice(&item->key), start, end))
            return true;
    return false;
}

static tc_err note_row(void *user, struct tc_slice key, struct tc_slice value) {
    const struct table_reader *r = user;
    struct torn_item *item = torn_find_item(&r->search->result, r->table->table_id, key);
    if (item != NULL) {
        tc_buf_clear(&item->before);
        tc_buf_append_slice(&item->before, value);
    }
    return TC_OK;
}

static tc_err note_earlier_write(void *user, const struct entry_write *w) {
    const struct table_reader *r = user;
    struct entry_mutation m;
    for (struct entry_iter it = entry_iter(w); entry_next(&it, &m);) {
        const struct torn_item *item =
            torn_find_item(&r->search->result, r->table->table_id, m.key);
        if (item != NULL && w->hlc_ns < item->since_ns)
            TC_TRY(note_row(user, m.key, m.item));
    }
    return TC_OK;
}

static tc_err read_rows_at(struct table_reader *r, uint64_t at_ms, struct tc_buf *why) {
    const struct lineage_config config = config_at(r, at_ms);
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    TC_TRY(lineage_open(&config, &m, why));
    lineage_filter(m, has_item_in, r);
    tc_err err = TC_OK;
    while (err == TC_OK && (err = lineage_next(m, &rows, why)) == TC_OK)
        err = reference_rows(rows, TC_SLICE_EMPTY, TC_SLICE_EMPTY, note_row, r);
    lineage_free(m);
    return err == TC_EEND ? TC_OK : err;
}

tc_err torn_search_read_items(struct torn_search *s, const Tercet__Pb__TableDescriptor *d,
                              struct tc_buf *why) {
    struct table_reader r = {.search = s, .table = d};
    const struct torn_item *item;
    uint64_t first_ms = UINT64_MAX, last_ms = 0;
    for (size_t at = 0; (item = next_item(&r, &at)) != NULL;) {
        first_ms = min_u64(first_ms, item->since_ns / MS_NS);
        last_ms = max_u64(last_ms, item->since_ns / MS_NS);
    }
    if (last_ms == 0)
        return TC_OK;
    TC_TRY(read_rows_at(&r, first_ms - 1, why));
    return visit_writes(&r, first_ms - 1, last_ms, note_earlier_write, why);
}
