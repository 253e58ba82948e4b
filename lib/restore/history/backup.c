/* Follows and creates the restore plans of backups. */
#include "base/alloc.h"
#include "base/mutant.h"
#include "proto/bytes.h"
#include "restore/history/history_private.h"
#include "restore/plan/plan.h"

#include <inttypes.h>

static tc_err open_unplanned(const struct scrub_env *env, const struct scrub_nodes *nodes,
                             const Tercet__Pb__BackupRecord *b,
                             struct restore_history **ret_history, struct tc_buf *ret_why) {
    if (env->store == NULL) {
        tc_buf_append_str(ret_why, RESTORE_HISTORY__NO_ARCHIVE);
        return TC_EUNSUPPORTED;
    }
    if (b->table == NULL) {
        tc_buf_append_str(ret_why, "the backup's record names no table");
        return TC_ECORRUPT;
    }
    *ret_history = restore_history__new(env, nodes, b->at_ms);
    (*ret_history)->backup = (Tercet__Pb__BackupRecord *)proto_dup(&b->base);
    return TC_OK;
}

tc_err restore_history_open_backup(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                   const Tercet__Pb__BackupRecord *b,
                                   struct restore_history **ret_history, struct tc_buf *ret_why) {
    struct restore_history *p = NULL;
    TC_TRY(open_unplanned(env, nodes, b, &p, ret_why));
    tc_err err = b->plan[0] ? restore_plan_load(env->store, b->plan, &p->plan) : TC_OK;
    if (err != TC_OK)
        tc_buf_printf(ret_why, "%s: %s", b->plan,
                      err == TC_ECORRUPT ? "the restore plan is missing or damaged"
                                         : objstore_error_text(env->store, err));
    if (err == TC_OK && TC_MUTANT("restore-reads-old-catalog"))
        err = restore_history__read_tables(p, ret_why);
    if (err != TC_OK) {
        restore_history_close(p);
        return err;
    }
    *ret_history = p;
    return TC_OK;
}

void restore_history__plan_decide(const Tercet__Pb__RestorePlan *plan, struct tc_map *locks) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(locks, &at, &key, &value))
        ((struct restore_history_lock *)value)->decided = true;
    for (size_t i = 0; i < plan->n_committed; i++) {
        struct restore_history_lock *l = tc_map_get(locks, proto_slice(plan->committed[i]));
        if (l)
            l->committed = true;
    }
}

static void describe_outcomes(const struct tc_map *locks, Tercet__Pb__RestorePlan *plan) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    plan->committed = tc_calloc(locks->count + 1, sizeof *plan->committed);
    while (tc_map_next(locks, &at, &key, &value)) {
        if (!((const struct restore_history_lock *)value)->committed)
            continue;
        uint8_t *copy = tc_malloc(key.len);
        memcpy(copy, key.data, key.len);
        plan->committed[plan->n_committed++] = (ProtobufCBinaryData){.len = key.len, .data = copy};
    }
}

tc_err restore_history__backup_finish(struct restore_history *p, const struct lineage *m,
                                      const struct tc_map *locks, struct tc_buf *ret_why) {
    const Tercet__Pb__BackupRecord *b = p->backup;
    if (b->plan[0] && (p->totals.items != b->items || p->totals.checksum != b->checksum)) {
        tc_buf_printf(ret_why,
                      "the archive yields %" PRIu64 " items with checksum %016" PRIx64
                      ", but the backup had %" PRIu64 " with checksum %016" PRIx64,
                      p->totals.items, p->totals.checksum, b->items, b->checksum);
        return TC_ECORRUPT;
    }
    if (p->draft) {
        p->draft->items = p->totals.items;
        p->draft->checksum = p->totals.checksum;
        lineage_describe(m, p->draft);
        describe_outcomes(locks, p->draft);
    }
    return TC_OK;
}

tc_err restore_history_plan_backup(const struct scrub_env *env, const struct scrub_nodes *nodes,
                                   const Tercet__Pb__BackupRecord *b, restore_history_visit *visit,
                                   void *user, Tercet__Pb__RestorePlan **ret_plan,
                                   struct tc_buf *ret_why) {
    struct restore_history *p = NULL;
    Tercet__Pb__RestorePlan header = TERCET__PB__RESTORE_PLAN__INIT;
    TC_TRY(open_unplanned(env, nodes, b, &p, ret_why));
    header.table = b->table;
    header.at_ms = b->at_ms;
    p->draft = (Tercet__Pb__RestorePlan *)proto_dup(&header.base);
    tc_err err = restore_history_items(p, b->table->table_id, visit, user, ret_why);
    if (err == TC_OK) {
        *ret_plan = p->draft;
        p->draft = NULL;
    }
    restore_history_close(p);
    return err;
}
