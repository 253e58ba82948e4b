/* Names the unfinished jobs that a recovery may cost writes. Most of them detect that in the logs
 * and fail (lineage_find_loss), but a rollback or a lost transaction leaves no trace there. */
#include "cluster/admin/records.h"
#include "proto/arena.h"
#include "proto/recovery.pb-c.h"
#include "restore/recovery/recover_plan.h"
#include "restore/recovery/restore_time.h"

struct unfinished_job {
    const char *table; /* NULL: the record is no such job */
    uint64_t at_ms;
};

/* A backup reads its data when it makes its plan. */
static struct unfinished_job backup_of(const void *message) {
    const Tercet__Pb__BackupRecord *b = message;
    return (struct unfinished_job){b->table && b->plan[0] == 0 ? b->table->name : NULL, b->at_ms};
}

static struct unfinished_job export_of(const void *message) {
    const Tercet__Pb__ExportRecord *e = message;
    return (struct unfinished_job){e->table && e->ended_ms == 0 ? e->table->name : NULL, e->at_ms};
}

static struct unfinished_job restore_of(const void *message) {
    const Tercet__Pb__TableSource *s = ((const Tercet__Pb__TableDescriptor *)message)->source;
    if (s == NULL || s->kind != TERCET__PB__SOURCE_KIND__SOURCE_POINT_IN_TIME ||
        s->state != TERCET__PB__SOURCE_STATE__SOURCE_FILLING)
        return (struct unfinished_job){0};
    return (struct unfinished_job){s->table, s->at_ms};
}

static const struct job_kind {
    const char *name;
    const char *record_kind;
    const ProtobufCMessageDescriptor *descriptor;
    struct unfinished_job (*job_of)(const void *message);
} KINDS[] = {
    {"backup", SYSTEM_KIND_BACKUP, &tercet__pb__backup_record__descriptor, backup_of},
    {"export", SYSTEM_KIND_EXPORT, &tercet__pb__export_record__descriptor, export_of},
    {"restore", SYSTEM_KIND_TABLE, &tercet__pb__table_descriptor__descriptor, restore_of},
};

static tc_err report_kind(struct records *r, const struct job_kind *kind,
                          const struct recovery_reporter *reporter) {
    struct catalog_records all = {0};
    char time[RESTORE_TIME_BYTES];
    TC_TRY(catalog_read(&r->catalog, kind->record_kind, &r->arena, &all));
    for (size_t i = 0; i < all.count; i++) {
        const void *message = proto_arena_unpack(&r->arena, kind->descriptor, all.at[i].data);
        if (message == NULL)
            return TC_ECORRUPT;
        const struct unfinished_job job = kind->job_of(message);
        if (job.table)
            recovery_note(reporter,
                          "The %s %.*s of %s as of %s is unfinished. It may lack lost writes even "
                          "if it succeeds",
                          kind->name, TC_SLICE_ARGS(all.at[i].name), job.table,
                          restore_time_text(job.at_ms, time));
    }
    return TC_OK;
}

void recover_report_jobs(struct cluster *c, const struct groups *g,
                         const struct recovery_reporter *reporter) {
    struct records r;
    tc_err err = records_open(&r, c, g);
    for (size_t i = 0; err == TC_OK && i < sizeof KINDS / sizeof *KINDS; i++)
        err = report_kind(&r, &KINDS[i], reporter);
    records_close(&r);
    if (err != TC_OK)
        recovery_note(reporter,
                      "Any unfinished backup, export or restore may lack lost writes. They cannot "
                      "be listed: %s",
                      tc_err_text(err));
}
