/* Restores, exports, imports and bulk puts, with their progress. Running jobs are urgent.
 *
 * The failure messages of transfers may quote items, so only their codes are shown. */
#include "console/views/list.h"
#include "console/views/record_list.h"
#include "engine/system/bulk.h"
#include "proto/system.pb-c.h"

#define HISTORY_MS (UINT64_C(30) * 24 * 3600 * 1000)

struct listed_job {
    const char *kind;
    const char *id;
    const char *table;
    const char *source; /* the table that is restored, or NULL */
    const char *status;
    const char *problem;
    bool running;
    uint64_t started_ms, ended_ms, at_ms;
    uint64_t items, failed_items;
    uint64_t bytes, expected_bytes;
    /* The expected item count is that of this backup, or else that of this table, if any. */
    const char *counted_backup;
    uint64_t counted_table_id;
};

static void hide_other_table(struct listed_job *restore, const char *own) {
    if (strcmp(restore->table, own) != 0)
        restore->id = restore->table = "";
    if (strcmp(restore->source, own) != 0) {
        restore->source = NULL;
        restore->counted_table_id = 0;
    }
}

static void add_job(struct record_list *list, struct listed_job job) {
    const bool selected = record_list_selects(list, job.table) ||
                          (job.source && record_list_selects(list, job.source));
    if (!selected || (!job.running && job.started_ms + HISTORY_MS < list->now_ms))
        return;
    if (job.source && !list->view->shows_all_tables)
        hide_other_table(&job, list->view->table);
    const void *copy = tc_arena_dup(list->view->arena, tc_slice(&job, sizeof job)).data;
    list->changing |= job.running;
    record_list_add(list, (struct record_row){job.running, job.started_ms, job.id, copy});
}

static bool is_running(Tercet__Pb__JobState state) {
    return state < TERCET__PB__JOB_STATE__JOB_DONE;
}

static const char *status_of(Tercet__Pb__JobState state) {
    if (is_running(state))
        return "IN_PROGRESS";
    return state == TERCET__PB__JOB_STATE__JOB_DONE ? "COMPLETED" : "FAILED";
}

/* A restore is complete only when its table accepts requests. */
static Tercet__Pb__JobState restore_state(const Tercet__Pb__TableDescriptor *d) {
    if (d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING &&
        d->source->state != TERCET__PB__SOURCE_STATE__SOURCE_FAILED)
        return TERCET__PB__JOB_STATE__JOB_RUNS;
    return d->source->state == TERCET__PB__SOURCE_STATE__SOURCE_FILLED
               ? TERCET__PB__JOB_STATE__JOB_DONE
               : TERCET__PB__JOB_STATE__JOB_FAILED;
}

static void add_restore(struct record_list *list, const char *name, const void *message) {
    const Tercet__Pb__TableDescriptor *d = message;
    const Tercet__Pb__TableSource *s = d->source;
    if (s == NULL || s->kind == TERCET__PB__SOURCE_KIND__SOURCE_IMPORT)
        return;
    add_job(list, (struct listed_job){.kind = "restore",
                                      .id = name,
                                      .table = name,
                                      .source = s->table,
                                      .status = status_of(restore_state(d)),
                                      .problem = s->problem,
                                      .running = is_running(restore_state(d)),
                                      .started_ms = s->asked_ms,
                                      .at_ms = s->at_ms,
                                      .items = s->items,
                                      .counted_backup = s->record[0] ? s->record : NULL,
                                      .counted_table_id = s->table_id});
}

static void add_export(struct record_list *list, const char *id, const void *message) {
    const Tercet__Pb__ExportRecord *e = message;
    if (e->table == NULL)
        return;
    const bool has_all_items = e->from_ms == 0 && e->filter == NULL;
    add_job(list, (struct listed_job){.kind = "export",
                                      .id = id,
                                      .table = e->table->name,
                                      .status = status_of(e->state),
                                      .problem = e->failure_code,
                                      .running = is_running(e->state),
                                      .started_ms = e->asked_ms,
                                      .ended_ms = e->ended_ms,
                                      .at_ms = e->at_ms,
                                      .items = e->items,
                                      .counted_table_id = has_all_items ? e->table->table_id : 0});
}

static void add_import(struct record_list *list, const char *id, const void *message) {
    const Tercet__Pb__ImportRecord *i = message;
    if (i->table == NULL)
        return;
    add_job(list, (struct listed_job){.kind = "import",
                                      .id = id,
                                      .table = i->table->name,
                                      .status = status_of(i->state),
                                      .problem = i->failure_code,
                                      .running = is_running(i->state),
                                      .started_ms = i->asked_ms,
                                      .ended_ms = i->ended_ms,
                                      .items = i->taken_items,
                                      .failed_items = i->errors});
}

static void add_bulk(struct record_list *list, const char *name, const void *message) {
    const Tercet__Pb__BulkRecord *b = message;
    (void)name;
    if (b->request == NULL || (unsigned)b->state > TERCET__PB__BULK_STATE__BULK_FAILED)
        return;
    add_job(list, (struct listed_job){.kind = "bulk",
                                      .id = b->id,
                                      .table = b->request->table,
                                      .status = bulk_state_name(b->state),
                                      .problem = b->failure_code,
                                      .running = !bulk_has_ended(b),
                                      .started_ms = b->started_ms,
                                      .ended_ms = bulk_has_ended(b) ? b->updated_ms : 0,
                                      .items = b->processed_items,
                                      .failed_items = b->failed_items,
                                      .bytes = b->processed_bytes,
                                      .expected_bytes = b->input_bytes});
}

static tc_err emit_expected_items(struct record_list *list, const struct listed_job *job) {
    const void *record = NULL;
    uint64_t items = 0;
    if (job->running && job->counted_backup) {
        TC_TRY(record_list_get(list, SYSTEM_KIND_BACKUP, job->counted_backup,
                               &tercet__pb__backup_record__descriptor, &record));
        items = ((const Tercet__Pb__BackupRecord *)record)->items;
    } else if (job->running && job->counted_table_id != 0) {
        TC_TRY(record_list_get(list, SYSTEM_KIND_COUNT,
                               record_list_id_name(list, job->counted_table_id),
                               &tercet__pb__table_count__descriptor, &record));
        items = ((const Tercet__Pb__TableCount *)record)->items;
    }
    emit_uint("expectedItems", items);
    return TC_OK;
}

static tc_err emit_job(struct record_list *list, const struct record_row *row) {
    const struct listed_job *job = row->value;
    emit_text("kind", job->kind);
    emit_text("id", job->id);
    emit_text("table", job->table);
    emit_text("source", job->source ? job->source : "");
    emit_text("status", job->status);
    emit_text("problem", job->problem);
    emit_bool("running", job->running);
    emit_uint("startedMs", job->started_ms);
    emit_uint("endedMs", job->ended_ms);
    emit_uint("atMs", job->at_ms);
    emit_uint("items", job->items);
    emit_uint("failedItems", job->failed_items);
    emit_uint("bytes", job->bytes);
    emit_uint("expectedBytes", job->expected_bytes);
    return emit_expected_items(list, job);
}

tc_err view_jobs(struct view *v) {
    static const struct {
        const char *kind;
        const ProtobufCMessageDescriptor *type;
        record_visit_fn *add;
    } sources[] = {
        {SYSTEM_KIND_TABLE, &tercet__pb__table_descriptor__descriptor, add_restore},
        {SYSTEM_KIND_EXPORT, &tercet__pb__export_record__descriptor, add_export},
        {SYSTEM_KIND_IMPORT, &tercet__pb__import_record__descriptor, add_import},
        {SYSTEM_KIND_BULK, &tercet__pb__bulk_record__descriptor, add_bulk},
    };
    struct record_list list = record_list_begin(v);
    for (size_t i = 0; i < sizeof sources / sizeof *sources; i++)
        TC_TRY(record_list_visit(&list, sources[i].kind, sources[i].type, sources[i].add));
    return record_list_emit(&list, emit_job);
}

tc_err view_table_jobs(struct view *v) {
    return view_jobs(v);
}
