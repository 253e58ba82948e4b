#include "replicator/global/replica.h"

#include "base/minmax.h"
#include "base/mutant.h"
#include "replicator/global/table.h"
#include "schema/backup.h"
#include "schema/change.h"
#include "schema/settings.h"

/* ---- the records */

/* A floor of an earlier epoch that reached no group is not part of the cut, so it is dropped. */
static void align_progress(struct global_replica *r) {
    Tercet__Pb__GlobalProgress *p = r->progress;
    const Tercet__Pb__GlobalState *g = r->state;
    if (g == NULL || p->id != g->config->id) {
        r->former_id = p->id;
        tercet__pb__global_progress__init(p);
    }
    if (g == NULL)
        return;
    if (p->epoch != g->config->epoch) {
        p->floor_ns = 0;
        if (!TC_MUTANT("global-reports-late-after-lost-tail"))
            p->report_ns = 0;
    }
    p->id = g->config->id;
    p->epoch = g->config->epoch;
    p->floor_ns = max_u64(p->floor_ns, max_u64(g->fence_floor_ns, g->cut_ns));
}

/* The progress is read first, so that its epoch is not ahead of the table's. It can be recomputed,
 * so a damaged one counts as empty. */
tc_err global__replica_load(struct global_task *t, const char *name,
                            struct global_replica *ret_replica) {
    struct global_replica *r = ret_replica;
    *r = (struct global_replica){.task = t, .name = name};
    TC_TRY(global__get_record(t, SYSTEM_KIND_GLOBAL, name, &r->progress_record));
    TC_TRY(global__get_record(t, SYSTEM_KIND_TABLE, name, &r->table_record));
    r->progress = proto_arena_unpack(&t->arena, &tercet__pb__global_progress__descriptor,
                                     r->progress_record.data);
    if (r->progress == NULL)
        r->progress = proto_arena_new(&t->arena, &tercet__pb__global_progress__descriptor);
    if (r->table_record.version != 0) {
        Tercet__Pb__TableDescriptor *d = proto_arena_unpack(
            &t->arena, &tercet__pb__table_descriptor__descriptor, r->table_record.data);
        if (d == NULL || (d->global && !global_state_is_valid(d->global)))
            return GLOBAL_FAIL(t, TC_ECORRUPT, "the record of table %s is damaged", name);
        r->descriptor = d;
        r->state = d->status == TERCET__PB__TABLE_STATUS__TABLE_DELETING ? NULL : d->global;
    }
    align_progress(r);
    return TC_OK;
}

tc_err global__replica_save(struct global_replica *r) {
    struct global_task *t = r->task;
    Tercet__Pb__TableDescriptor *d = r->descriptor;
    d->global = r->state;
    if (tc_slice_eq(r->table_record.data, proto_arena_pack(&t->arena, &d->base)))
        return TC_OK;
    d->version++;
    const tc_err err = global__put_record(t, &r->table_record, d->version, &d->base);
    struct global_table *table =
        global__table(t->service, r->name); /* a failed write may have been applied */
    TC_TRY(err);
    t->service->env.table_written(t->service->env.user, d);
    global__table_set_descriptor(table, r->state ? d : NULL);
    global__table_announce(table);
    align_progress(r);
    return TC_OK;
}

tc_err global__replica_save_progress(struct global_replica *r) {
    r->progress->table_version = r->table_record.version;
    TC_TRY(global__update_record(r->task, &r->progress_record, &r->progress->base));
    global__table_set_progress(global__table(r->task->service, r->name), r->progress);
    return TC_OK;
}

/* ---- changes */

/* A removed member has no overrides any more, so it keeps the settings that it has. */
tc_err global__replica_configure(struct global_replica *r, Tercet__Pb__GlobalConfig *config) {
    r->state->config = config;
    r->descriptor->global = r->state;
    r->applied =
        schema_member(r->state, r->state->self) &&
        schema_settings_apply(r->descriptor, global__wall_ms(r->task->service), &r->task->arena);
    return global__replica_save(r);
}

tc_err global__replica_sync(struct global_replica *r, bool wake) {
    struct global_task *t = r->task;
    Tercet__Pb__GlobalState *g = r->state;
    const Tercet__Pb__GlobalMember *asked[SCHEMA_MEMBERS_MAX];
    struct global_call calls[SCHEMA_MEMBERS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < g->config->n_members && !global_state_is_alone(g); i++) {
        const Tercet__Pb__GlobalMember *m = g->config->members[i];
        if (m->number == g->self || schema_member_is_removed(g, m->number))
            continue;
        Tercet__Pb__RegionRequest request = global__replica_request(r);
        Tercet__Pb__RegionSync sync = TERCET__PB__REGION_SYNC__INIT;
        sync.from = g->self;
        sync.to = m->number;
        sync.invitation = m->incarnation == 0 ? g->config : NULL;
        sync.wake = wake;
        sync.number = g->config->number;
        request.sync = &sync;
        asked[count] = m;
        global__start_call(t, m->region, &request, GLOBAL_CALL_MS, &calls[count++]);
    }
    r->view = (struct global_view){.state = g};
    for (size_t i = 0; i < count; i++) {
        global__await_call(&calls[i]);
        global_view_add(&r->view, asked[i], calls[i].reply, calls[i].problem, &t->arena);
    }
    global_view_note_peers(&r->view, &t->arena);
    return global__replica_configure(r, g->config);
}

static tc_err write_system_backup(struct global_replica *r) {
    struct global_task *t = r->task;
    const uint64_t now_ms = global__wall_ms(t->service);
    struct system_record record = {.kind = TC_SLICE_LIT(SYSTEM_KIND_BACKUP),
                                   .name = tc_slice_str(schema_record_id(now_ms, 0, &t->arena))};
    return global__put_record(t, &record, 1,
                              &schema_system_backup(r->descriptor, now_ms, &t->arena)->base);
}

tc_err global__replica_delete(struct global_replica *r) {
    if (r->descriptor->recovery && r->state->has_served && !r->state->incomplete)
        TC_TRY(write_system_backup(r));
    r->state = NULL;
    schema_delete_table(r->descriptor);
    TC_TRY(global__replica_save(r));
    global__replica_log(r, "the replica has left the global table and is being deleted");
    return TC_OK;
}

Tercet__Pb__RegionRequest global__replica_request(const struct global_replica *r) {
    Tercet__Pb__RegionRequest request = TERCET__PB__REGION_REQUEST__INIT;
    request.table = r->descriptor->name;
    request.id = r->state->config->id;
    return request;
}

void global__replica_log(const struct global_replica *r, const char *text) {
    const struct global_env *env = &r->task->service->env;
    env->report(env->user, &(struct global_event){
                               .kind = GLOBAL_EVENT_NOTICE, .table = r->name, .text = text});
}
