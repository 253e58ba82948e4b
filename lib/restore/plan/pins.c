#include "restore/plan/pins.h"

#include "base/alloc.h"
#include "base/map_free.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "objstore/encrypted/manage.h"
#include "objstore/walk.h"
#include "restore/plan/plan.h"
#include "scrub/run/unused.h"

#include <stdio.h>

#define UNDO_PLANS RESTORE_PLAN_PREFIX PINS_UNDO_NAME
#define UNDO_MS    (PINS_UNDO_DAYS * UINT64_C(86400000))

struct pins__plan {
    uint64_t table_id; /* 0: the plan is damaged */
    size_t count;
    struct {
        uint64_t group_id;
        struct archive_extent extent;
    } pins[];
};

static void free_groups(struct tc_map *groups) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(groups, &at, &key, &value)) {
        tc_buf_deinit(value);
        free(value);
    }
    tc_map_deinit(groups);
    *groups = (struct tc_map){0};
}

void pins_deinit(struct pins *p) {
    tc_map_free_all(&p->plans);
    free_groups(&p->groups);
}

/* ---- reading plans */

bool pins_is_undo_plan(struct tc_slice key) {
    return tc_slice_has_prefix(key, TC_SLICE_LIT(UNDO_PLANS));
}

/* A backup's plan can have the key of a lost archive. It then counts as damaged, so its backup
 * retains the table's history. An undo plan has no record that would do so. */
static tc_err read_plan(struct objstore *store, const char *key, struct pins__plan **ret) {
    Tercet__Pb__RestorePlan *plan = NULL;
    tc_err err = restore_plan_load(store, key, &plan);
    if (err == TC_EKEY && objstore_met_foreign_key(store) && !pins_is_undo_plan(tc_slice_str(key)))
        err = TC_ECORRUPT;
    if (err != TC_OK && err != TC_ECORRUPT)
        return err;
    size_t count = plan ? plan->n_groups : 0;
    struct pins__plan *out = tc_calloc(1, sizeof *out + count * sizeof out->pins[0]);
    out->table_id = plan ? plan->table->table_id : 0;
    out->count = count;
    for (size_t i = 0; i < count; i++) {
        const Tercet__Pb__PlanGroup *g = plan->groups[i];
        out->pins[i].group_id = g->group_id;
        out->pins[i].extent = (struct archive_extent){
            .snapshot = g->snapshot ? g->snapshot->index : 0, .last = g->last};
    }
    restore_plan_free(plan);
    *ret = out;
    return TC_OK;
}

static void index_plan(struct pins *p, const struct pins__plan *plan) {
    for (size_t i = 0; i < plan->count; i++) {
        const struct tc_slice id = tc_map_u64_key(&plan->pins[i].group_id);
        struct tc_buf *extents = tc_map_get(&p->groups, id);
        if (extents == NULL) {
            extents = tc_calloc(1, sizeof *extents);
            tc_map_put(&p->groups, id, extents);
        }
        tc_buf_append(extents, &plan->pins[i].extent, sizeof plan->pins[i].extent);
    }
}

/* A damaged plan is read again each time, because an operator may have repaired it. */
static tc_err add_plan(struct pins *p, struct objstore *store, struct tc_map *known,
                       const char *key) {
    struct pins__plan *plan = tc_map_del(known, tc_slice_str(key));
    if (plan == NULL || plan->table_id == 0) {
        free(plan);
        TC_TRY(read_plan(store, key, &plan));
    }
    free(tc_map_put(&p->plans, tc_slice_str(key), plan));
    index_plan(p, plan);
    return TC_OK;
}

tc_err pins_refresh(struct pins *p, struct objstore *store) {
    struct tc_buf keys = {0};
    struct tc_map known = p->plans;
    p->plans = (struct tc_map){0};
    free_groups(&p->groups);
    tc_err err = unused_list_keys(store, RESTORE_PLAN_PREFIX, &keys);
    for (size_t at = 0; at < keys.len && err == TC_OK;) {
        const char *key = (const char *)keys.data + at;
        at += strlen(key) + 1;
        err = add_plan(p, store, &known, key);
    }
    tc_map_free_all(&known);
    tc_buf_deinit(&keys);
    return err;
}

bool pins_has_plan(const struct pins *p, const char *key) {
    const struct pins__plan *plan = tc_map_get(&p->plans, tc_slice_str(key));
    return plan != NULL && plan->table_id != 0;
}

const struct archive_extent *pins_of(const struct pins *p, uint64_t group_id, size_t *ret_count) {
    const struct tc_buf *extents = tc_map_get(&p->groups, tc_map_u64_key(&group_id));
    *ret_count = extents && !TC_MUTANT("trim-cuts-backup-log")
                     ? extents->len / sizeof(struct archive_extent)
                     : 0;
    return extents ? (const struct archive_extent *)(const void *)extents->data : NULL;
}

/* ---- deleting plans */

struct collector {
    const struct pins *pins;
    const struct pins_rules *rules;
};

static bool is_unused(void *user, const char *key) {
    const struct collector *c = user;
    const struct pins__plan *plan = tc_map_get(&c->pins->plans, tc_slice_str(key));
    return plan != NULL && !c->rules->is_needed(c->rules->user, key, plan->table_id);
}

tc_err pins_remove_plan(struct objstore *store, const char *key) {
    if (pins_is_undo_plan(tc_slice_str(key))) {
        char prefix[OBJSTORE_KEY_BYTES_MAX + 1];
        const char *id = key + strlen(UNDO_PLANS);
        (void)snprintf(prefix, sizeof prefix, PINS_UNDO_PREFIX "%.*s/", (int)strcspn(id, "-"), id);
        TC_TRY(objstore_remove_all(store, prefix));
    }
    TC_TRY(objstore_remove(store, key));
    return unused_clear(store, key);
}

static bool has_undo_plan(const struct pins *p) {
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(&p->plans, &at, &key, &value);)
        if (pins_is_undo_plan(key))
            return true;
    return false;
}

static tc_err collect_plan(struct objstore *store, const char *key,
                           const struct pins_rules *rules) {
    uint64_t since_ms = 0;
    bool is_new = false;
    TC_TRY(unused_since(store, key, UNUSED_ANY_STATE, rules->now_ms, &since_ms, &is_new));
    if (is_new || rules->now_ms - since_ms < rules->keep_ms)
        return TC_OK;
    return pins_remove_plan(store, key);
}

tc_err pins_collect(const struct pins *p, struct objstore *store, const struct pins_rules *rules) {
    struct collector c = {.pins = p, .rules = rules};
    char key[OBJSTORE_KEY_BYTES_MAX + 1];
    size_t at = 0;
    struct tc_slice name;
    void *value;
    struct pins_rules extended = *rules;
    if (has_undo_plan(p))
        extended.keep_ms = max_u64(rules->keep_ms, UNDO_MS);
    TC_TRY(unused_retain(store, RESTORE_PLAN_PREFIX, is_unused, &c));
    while (tc_map_next(&p->plans, &at, &name, &value)) {
        memcpy(key, name.data, name.len);
        key[name.len] = 0;
        if (is_unused(&c, key))
            TC_TRY(collect_plan(store, key, &extended));
    }
    return TC_OK;
}
