#include "base/assert.h"
#include "core/index/index_aux.h"
#include "engine/system/system.h"
#include "restore/past/past_private.h"

#include <stdlib.h>

/* ---- the system tables */

static tc_err take_record(void *user, struct tc_slice key, struct tc_slice item) {
    struct past *p = user;
    struct system_record r;
    if (index_key_kind(key) != INDEX_KIND_ITEM || system_decode(item, &r) != TC_OK ||
        !tc_slice_eq(r.kind, tc_slice_str(SYSTEM_KIND_TABLE)))
        return TC_OK;
    Tercet__Pb__TableDescriptor *d =
        tercet__pb__table_descriptor__unpack(NULL, r.data.len, r.data.data);
    if (d)
        tc_buf_append(&p->tables, &d, sizeof d);
    return TC_OK;
}

static tc_err read_tables(struct past *p, struct tc_buf *ret_why) {
    uint64_t group_id = SYSTEM_GID;
    Tercet__Pb__TableDescriptor system = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    system.table_id = SYSTEM_TABLE_ID;
    system.group_ids = &group_id;
    system.n_group_ids = 1;
    tc_err err = past__lineage(p, &system, &m, ret_why);
    while (err == TC_OK && (err = lineage_next(m, &rows, ret_why)) == TC_OK)
        err = reference_rows(rows, TC_SLICE_EMPTY, TC_SLICE_EMPTY, take_record, p);
    lineage_free(m);
    return err == TC_EEND ? TC_OK : err;
}

static size_t table_count(const struct past *p) {
    return p->tables.len / sizeof(Tercet__Pb__TableDescriptor *);
}

static Tercet__Pb__TableDescriptor *table_at(const struct past *p, size_t i) {
    return ((Tercet__Pb__TableDescriptor **)(void *)p->tables.data)[i];
}

const Tercet__Pb__TableDescriptor *past_table(const struct past *p, uint64_t table_id) {
    for (size_t i = 0; i < table_count(p); i++)
        if (table_at(p, i)->table_id == table_id)
            return table_at(p, i);
    return NULL;
}

tc_err past_open(const struct pass_env *env, const struct pass_nodes *nodes, uint64_t at_ms,
                 struct past **ret_past, struct tc_buf *ret_why) {
    struct past *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->env = env;
    p->nodes = nodes;
    p->at_ms = at_ms;
    tc_err err = env->store ? read_tables(p, ret_why) : TC_EUNSUPPORTED;
    if (env->store == NULL)
        tc_buf_append_str(ret_why, "no archive is configured: give tercet-scrubber --archive");
    if (err != TC_OK) {
        past_close(p);
        return err;
    }
    *ret_past = p;
    return TC_OK;
}

void past_close(struct past *p) {
    if (p == NULL)
        return;
    for (size_t i = 0; i < table_count(p); i++)
        tercet__pb__table_descriptor__free_unpacked(table_at(p, i), NULL);
    tc_buf_deinit(&p->tables);
    free(p);
}

tc_err past__lineage(struct past *p, const Tercet__Pb__TableDescriptor *d,
                     struct lineage **ret_lineage, struct tc_buf *ret_why) {
    const struct lineage_config config = {.env = p->env,
                                          .nodes = p->nodes,
                                          .table_id = d->table_id,
                                          .group_ids = d->group_ids,
                                          .group_count = d->n_group_ids,
                                          .at_ms = p->at_ms};
    return lineage_open(&config, ret_lineage, ret_why);
}

tc_err past_reach(const struct pass_env *env, const struct pass_nodes *nodes, uint64_t at_ms,
                  const Tercet__Pb__TableDescriptor *d, struct tc_buf *ret_why) {
    struct past p = {.env = env, .nodes = nodes, .at_ms = at_ms};
    struct lineage *m = NULL;
    tc_err err = past__lineage(&p, d, &m, ret_why);
    lineage_free(m);
    return err;
}

/* ---- items */

struct walk {
    struct tc_map locks; /* of struct past_locked */
    past_visit *visit;
    void *user;
};

void past_watch_locks(struct past *p, past_locked_key *locked, void *user) {
    p->locked = locked;
    p->locked_user = user;
}

/* Locked ones come last: what they were may be known only then. */
static tc_err visit_row(void *user, struct tc_slice key, struct tc_slice item) {
    struct walk *w = user;
    if (index_key_kind(key) != INDEX_KIND_ITEM)
        return TC_OK;
    struct past_locked *l = w->locks.count ? tc_map_get(&w->locks, key) : NULL;
    if (l == NULL)
        return w->visit(w->user, key, item);
    tc_buf_append_slice(&l->before, item);
    return TC_OK;
}

static tc_err visit_locked(const struct walk *w) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(&w->locks, &at, &key, &value)) {
        const struct past_locked *l = value;
        struct tc_slice item = l->committed ? l->words.item : tc_buf_slice(&l->before);
        if (item.len > 0)
            TC_TRY(w->visit(w->user, key, item));
    }
    return TC_OK;
}

static tc_err visit_groups(struct past *p, struct walk *w, const Tercet__Pb__TableDescriptor *d,
                           struct tc_buf *ret_why) {
    struct lineage *m = NULL;
    struct reference *rows = NULL;
    tc_err err = past__lineage(p, d, &m, ret_why);
    while (err == TC_OK && (err = lineage_next(m, &rows, ret_why)) == TC_OK) {
        err = past__locks_take(p, &w->locks, rows);
        if (err == TC_OK)
            err = past__locks_decide(&w->locks, d->table_id, d->table_id, m, rows);
        if (err == TC_OK)
            err = reference_rows(rows, TC_SLICE_EMPTY, TC_SLICE_EMPTY, visit_row, w);
    }
    lineage_free(m);
    return err == TC_EEND ? TC_OK : err;
}

tc_err past_items(struct past *p, uint64_t table_id, past_visit *visit, void *user,
                  struct tc_buf *ret_why) {
    const Tercet__Pb__TableDescriptor *d = past_table(p, table_id);
    if (d == NULL) {
        tc_buf_append_str(ret_why, "there was no such table then");
        return TC_ENOTFOUND;
    }
    struct walk w = {.visit = visit, .user = user};
    tc_err err = visit_groups(p, &w, d, ret_why);
    if (err == TC_OK)
        err = past__locks_decide_all(p, &w.locks, table_id, ret_why);
    if (err == TC_OK)
        err = visit_locked(&w);
    past__locks_free(&w.locks);
    return err;
}
