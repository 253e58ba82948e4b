/* Finds the global tables, and works on each when it is due. */
#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "replicator/global/lease.h"
#include "replicator/global/round/round.h"
#include "replicator/global/shares.h"
#include "replicator/global/table.h"

enum {
    DISCOVERY_MS = 600000,
    PAUSE_MS_MIN = 40,
    PAUSE_MS_MAX = 2000,
};

/* ---- finding tables */

/* A table lacks its progress record if a replicator stopped just after making it global. */
static tc_err discover_tables(struct global_task *t) {
    struct catalog_records records = {0};
    TC_TRY(global__read_records(t, SYSTEM_KIND_TABLE, "", "", &records));
    const struct global_env *env = &t->service->env;
    struct catalog_tables tables;
    if (catalog_decode_tables(&records, &t->arena, &tables) != TC_OK)
        env->report(env->user, &(struct global_event){.kind = GLOBAL_EVENT_NOTICE,
                                                      .table = tables.damaged,
                                                      .text = "the record of a table is damaged"});
    for (size_t i = 0; i < tables.count; i++)
        if (tables.at[i]->global && global_table_name_is_valid(tables.at[i]->name))
            (void)global__table(t->service, tables.at[i]->name);
    t->service->next_discovery_ms = global__mono_ms(t->service) + DISCOVERY_MS;
    return TC_OK;
}

static void note_progress(struct global_task *t, const struct system_record *record) {
    const char *name = proto_arena_text(&t->arena, record->name);
    const Tercet__Pb__GlobalProgress *p =
        proto_arena_unpack(&t->arena, &tercet__pb__global_progress__descriptor, record->data);
    if (!global_table_name_is_valid(name))
        return;
    struct global_table *table = global__table(t->service, name);
    if (p && (table->progress == NULL || p->table_version != table->progress->table_version))
        global__table_refresh(table);
    global__table_set_progress(table, p);
}

tc_err global_poll(struct global_task *t) {
    struct global_service *s = t->service;
    struct catalog_records records = {0};
    const size_t instances_before = membership_count(&s->peers);
    TC_TRY(global__renew_lease(t));
    if (membership_count(&s->peers) < instances_before)
        s->next_discovery_ms = 0;
    TC_TRY(global__read_records(t, SYSTEM_KIND_GLOBAL, "", "", &records));
    for (size_t i = 0; i < records.count; i++)
        note_progress(t, &records.at[i]);
    return global__mono_ms(s) >= s->next_discovery_ms ? discover_tables(t) : TC_OK;
}

/* ---- working on a table */

/* Errors include TC_EEND: the table is not global, and its records have been deleted. */
static tc_err work_on(struct global_task *t, struct global_table *table, bool runs_round,
                      bool announce) {
    TC_ASSERT(table->working);
    struct global_replica r;
    TC_TRY(global__replica_load(t, table->name, &r));
    /* The shares depend on the number of groups, and a round tells the other instances. */
    if (r.state && table->descriptor && table->descriptor->n_group_ids != r.descriptor->n_group_ids)
        runs_round = true;
    /* The owner learns of the table from its progress record. */
    if (r.progress_record.version == 0 && !TC_MUTANT("global-new-table-waits-for-owner"))
        runs_round = true;
    global__table_set_descriptor(table, r.state ? r.descriptor : NULL);
    if (r.state == NULL || r.former_id != 0)
        global__table_close_links(table);
    if (r.former_id != 0)
        TC_TRY(global__delete_checkpoints(t, r.former_id));
    if (r.state == NULL) {
        TC_TRY(global__delete_record(t, SYSTEM_KIND_GLOBAL, &r.progress_record));
        return TC_EEND;
    }
    TC_TRY(global__save_checkpoints(t, table));
    TC_TRY(global__update_shares(t, table, r.descriptor));
    return runs_round ? global__run_round(&r, table, announce) : TC_OK;
}

static struct global_table *find_earliest(const struct global_service *s) {
    struct global_table *earliest = NULL;
    struct tc_slice name;
    void *value;
    for (size_t at = 0; tc_map_next(&s->tables, &at, &name, &value);) {
        struct global_table *table = value;
        if (!table->working && table->reassigned)
            return table;
        if (!table->working && (earliest == NULL || table->due_ms < earliest->due_ms))
            earliest = table;
    }
    return earliest;
}

/* An instance that was woken follows the change for a few seconds, and then leaves it to the owner.
 */
static void reschedule(struct global_table *table, bool finished, bool was_urgent) {
    uint64_t pause_ms = table->service->options.floor_interval_ms;
    table->pause_ms = finished ? 0 : min_u64(PAUSE_MS_MIN + table->pause_ms * 3 / 2, PAUSE_MS_MAX);
    if (!finished) {
        pause_ms = min_u64(pause_ms, table->pause_ms);
        table->urgent = table->urgent || (was_urgent && table->pause_ms < PAUSE_MS_MAX);
    }
    table->due_ms = min_u64(table->due_ms, global__mono_ms(table->service) + pause_ms);
}

/* Rounds wait for the archive, so with many tables they would delay a takeover. The table stays
 * due, and its next turn meets any error again. */
static void update_links_first(struct global_task *t, struct global_table *table) {
    table->working = true;
    t->service->env.wake_maintain(t->service->env.user);
    TC_IGNORE(work_on(t, table, /* runs_round= */ false, /* announce= */ false));
    table->working = false;
}

tc_err global_maintain(struct global_task *t, uint64_t *ret_next_ms) {
    struct global_service *s = t->service;
    struct global_table *table = s->stopping ? NULL : find_earliest(s);
    *ret_next_ms = table ? table->due_ms : global__mono_ms(s) + DISCOVERY_MS;
    if (table == NULL || table->due_ms > global__mono_ms(s))
        return TC_OK;
    const bool links_first = table->reassigned && s->tables.count > 1;
    table->reassigned = false;
    if (links_first) {
        update_links_first(t, table);
        return TC_OK;
    }
    const bool urgent = table->urgent, announce = table->announce;
    table->working = true;
    table->urgent = table->announce = false;
    table->due_ms = UINT64_MAX;
    if (s->tables.count > 1)
        s->env.wake_maintain(s->env.user); /* another task must watch the remaining tables */
    const tc_err err = work_on(t, table, urgent || global__rank(s, table->name, 0) == 0, announce);
    table->working = false;
    if (err == TC_ESTALE && announce)
        table->announce = true;
    if (err == TC_EEND && table->due_ms == UINT64_MAX)
        global__table_free(table);
    else
        reschedule(table, err == TC_OK, urgent);
    return err == TC_EEND || err == TC_EPENDING || err == TC_ESTALE ? TC_OK : err;
}
