/* The scheduler thread: creates and deletes the records of scheduled backups.
 *
 * It needs no lease and keeps no state. A backup's id is a function of its table and its period, so
 * only one of several daemons can create it. */
#include "base/assert.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "jobs/runner/runner_private.h"
#include "proto/stream.pb-c.h"
#include "proto/system.pb-c.h"
#include "schema/backup.h"
#include "schema/members.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    PASS_INTERVAL_MAX_MS = 30000,
    PASSES_PER_PERIOD = 4,
    /* The archive retains a point in time only from when its backup is recorded. */
    RECORDING_MAX_MS = 30000,
};

struct listed_backup {
    struct job_record record;
    const Tercet__Pb__BackupRecord *backup;
    struct listed_backup *newer; /* of the same table */
};

struct schedule_pass {
    struct jobs *jobs;
    struct tc_arena arena;
    struct tc_map oldest; /* table id -> struct listed_backup */
    uint64_t now_ms;
    bool has_table[BACKUP_SCHEDULES_MAX];
};

/* ---- reading */

/* Writes carry the cluster's time, from which this machine's clock may differ. */
static tc_err read_cluster_time(struct schedule_pass *p, uint64_t *ret_ms) {
    struct jobs *j = p->jobs;
    Tercet__Pb__ReadLogRequest request = TERCET__PB__READ_LOG_REQUEST__INIT;
    Tercet__Pb__ReadLogReply *reply; /* errors have a time too */
    const char *leader = j->catalog.addrs[j->catalog.leader_index];
    request.group_id = SYSTEM_GID;
    TC_IGNORE(
        proto_call_read_log(scrub_target(&j->env, leader, CATALOG_DEADLINE_MS), &request, &reply));
    *ret_ms = reply ? reply->now_ms : 0;
    tercet__pb__read_log_reply__free_unpacked(reply, NULL);
    return *ret_ms != 0 ? TC_OK : TC_EUNAVAILABLE;
}

/* A missing record yields a message with default values. */
static tc_err read_message(struct schedule_pass *p, const char *kind, const char *name,
                           const ProtobufCMessageDescriptor *type, void **ret_message) {
    struct system_record found;
    TC_TRY(catalog_get(&p->jobs->catalog, kind, tc_slice_str(name), &p->arena, &found));
    *ret_message = proto_arena_unpack(&p->arena, type, found.data);
    return *ret_message ? TC_OK : TC_ECORRUPT;
}

static bool can_back_up(const Tercet__Pb__TableDescriptor *d) {
    return d->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING &&
           d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING &&
           (d->global == NULL || !schema_replica_is_creating(d));
}

/* Replace *table with its current record. Errors: TC_ESTALE (it has been deleted). */
static tc_err refresh_table(struct schedule_pass *p, const Tercet__Pb__TableDescriptor **table) {
    const uint64_t table_id = (*table)->table_id;
    void *current = NULL;
    TC_TRY(read_message(p, SYSTEM_KIND_TABLE, (*table)->name,
                        &tercet__pb__table_descriptor__descriptor, &current));
    *table = current;
    return (*table)->table_id == table_id && can_back_up(*table) ? TC_OK : TC_ESTALE;
}

static tc_err read_counts(struct schedule_pass *p, Tercet__Pb__BackupRecord *b) {
    char name[24];
    void *message = NULL;
    (void)snprintf(name, sizeof name, "%020" PRIu64, b->table->table_id);
    TC_TRY(
        read_message(p, SYSTEM_KIND_COUNT, name, &tercet__pb__table_count__descriptor, &message));
    const Tercet__Pb__TableCount *count = message;
    b->items = count->items;
    b->bytes = count->bytes;
    return TC_OK;
}

static tc_err list_backups(struct schedule_pass *p) {
    struct catalog_records found = {0};
    TC_TRY(catalog_read(&p->jobs->catalog, SYSTEM_KIND_BACKUP, &p->arena, &found));
    for (size_t i = found.count; i-- > 0;) {
        const struct system_record *r = &found.at[i];
        const Tercet__Pb__BackupRecord *b =
            proto_arena_unpack(&p->arena, &tercet__pb__backup_record__descriptor, r->data);
        if (b == NULL || b->table == NULL || !schema_backup_is_scheduled(b))
            continue;
        struct listed_backup *l = tc_arena_alloc(&p->arena, sizeof *l);
        TC_ASSERT(l != NULL);
        l->record = (struct job_record){SYSTEM_KIND_BACKUP, r->name, r->version};
        l->backup = b;
        l->newer = tc_map_put(&p->oldest, tc_map_u64_key(&b->table->table_id), l);
    }
    return TC_OK;
}

/* ---- creating a backup */

/* The tables of one schedule never collide. The suffix 0 is reserved. */
static const char *backup_id(const struct backup_schedule *s, uint64_t table_id, uint64_t now_ms,
                             struct tc_arena *arena) {
    const uint64_t start_ms = now_ms - now_ms % s->period_ms;
    char name[BACKUP_SCHEDULE_NAME_BYTES];
    backup_schedule_name(s, name);
    const uint64_t offset = tc_hash64(tc_slice_str(name), start_ms) % UINT32_MAX;
    return schema_record_id(start_ms, (uint32_t)((offset + table_id) % UINT32_MAX) + 1, arena);
}

static tc_err withdraw_backup(struct schedule_pass *p, struct tc_slice id) {
    struct catalog *catalog = &p->jobs->catalog;
    tc_err err = TC_ESTALE;
    while (err ==
           TC_ESTALE) { /* a worker has advanced the backup, which happens only a few times */
        struct system_record found;
        TC_TRY(catalog_get(catalog, SYSTEM_KIND_BACKUP, id, &p->arena, &found));
        err =
            found.version ? catalog_delete(catalog, SYSTEM_KIND_BACKUP, id, found.version) : TC_OK;
    }
    return err;
}

/* Errors   TC_ESTALE  another daemon was first, or the table has been deleted */
static tc_err create_backup(struct schedule_pass *p, const struct backup_schedule *s,
                            const char *name, const Tercet__Pb__TableDescriptor *d) {
    struct jobs *j = p->jobs;
    const uint64_t began_ms = jobs__mono_ms();
    uint64_t now_ms = 0;
    TC_TRY(refresh_table(p, &d));
    TC_TRY(read_cluster_time(p, &now_ms));
    Tercet__Pb__BackupRecord *b = schema_backup(d, tc_slice_str(name), now_ms, &p->arena);
    const char *id = backup_id(s, d->table_id, now_ms, &p->arena);
    struct job_record record = {.kind = SYSTEM_KIND_BACKUP, .name = tc_slice_str(id)};
    TC_TRY(read_counts(p, b));
    TC_TRY(jobs__write(j, &record, &b->base));
    /* Autoadmin keeps a deleted table's log only for backups that were recorded before. */
    if (jobs__mono_ms() > began_ms + RECORDING_MAX_MS || refresh_table(p, &d) == TC_ESTALE) {
        TC_TRY(withdraw_backup(p, record.name));
        return TC_EUNAVAILABLE;
    }
    DAEMON_INFO(j->config.log, "created a scheduled backup: table=%s backup=\"%s\" id=%s",
                b->table->name, name, id);
    /* The id may be too old for the scan for new records. */
    const struct job_step step = jobs__step(JOB_KIND_BACKUP, &b->base, now_ms);
    pthread_mutex_lock(&j->runner->lock);
    job_queue_add(&j->runner->queue, JOB_KIND_BACKUP, record.name, &step, jobs__mono_ms());
    jobs__wake(j->runner);
    pthread_mutex_unlock(&j->runner->lock);
    return TC_OK;
}

/* ---- one series */

static enum scheduled_state state_of(const Tercet__Pb__BackupRecord *b) {
    if (b->state != TERCET__PB__BACKUP_STATE__BACKUP_AVAILABLE || b->damage[0])
        return SCHEDULED_UNUSABLE;
    return b->plan[0] ? SCHEDULED_PROVEN : SCHEDULED_AVAILABLE;
}

static struct backup_decision decide_series(const struct backup_schedule *s, const char *name,
                                            const struct listed_backup *oldest, uint64_t now_ms) {
    struct tc_buf series = {0};
    for (const struct listed_backup *l = oldest; l; l = l->newer) {
        const struct scheduled_backup one = {schema_backup_created_ms(l->backup),
                                             state_of(l->backup)};
        if (strcmp(l->backup->name, name) == 0)
            tc_buf_append(&series, &one, sizeof one);
    }
    const struct backup_decision decision = backup_schedule_decide(
        s, (const void *)series.data, series.len / sizeof(struct scheduled_backup), now_ms);
    tc_buf_deinit(&series);
    return decision;
}

static void delete_oldest(struct jobs *j, const char *name, const struct listed_backup *l,
                          size_t count) {
    for (; l && count > 0 && stop_token_sleep(j->stop_token, 0); l = l->newer) {
        if (strcmp(l->backup->name, name) != 0)
            continue;
        count--;
        if (jobs__delete_unused_backup(j, &l->record))
            DAEMON_INFO(j->config.log, "deleted a scheduled backup: table=%s backup=\"%s\" id=%.*s",
                        l->backup->table->name, name, TC_SLICE_ARGS(l->record.name));
    }
}

static void report_overdue(struct jobs *j, const char *table, const char *name, uint64_t ms) {
    if (ms > 0)
        daemon_metric_set_in(j->config.schedule_overdue, table, name,
                             (int64_t)min_u64(ms, INT64_MAX / 1000000) * 1000000);
}

static void update_series(struct schedule_pass *p, const struct backup_schedule *s,
                          const Tercet__Pb__TableDescriptor *d) {
    const struct listed_backup *oldest = tc_map_get(&p->oldest, tc_map_u64_key(&d->table_id));
    char name[BACKUP_SCHEDULE_NAME_BYTES];
    backup_schedule_name(s, name);
    struct backup_decision decision = decide_series(s, name, oldest, p->now_ms);
    const tc_err err = decision.creates ? create_backup(p, s, name, d) : TC_OK;
    if (err != TC_OK && err != TC_ESTALE) {
        DAEMON_WARN(p->jobs->config.log, "cannot create a scheduled backup: table=%s why=\"%s\"",
                    d->name, tc_err_text(err));
        decision.overdue_ms = max_u64(decision.overdue_ms, p->now_ms % s->period_ms);
    }
    report_overdue(p->jobs, d->name, name, decision.overdue_ms);
    delete_oldest(p->jobs, name, oldest, decision.delete_count);
}

/* ---- the thread */

static void report_unmatched(const struct schedule_pass *p) {
    const struct jobs_config *config = &p->jobs->config;
    const struct backup_schedules *all = config->options->schedules;
    for (size_t i = 0; i < all->count; i++) {
        char label[DAEMON_LABEL_BYTES_MAX];
        (void)snprintf(label, sizeof label, "%.*s", TC_SLICE_ARGS(all->at[i].selector));
        if (!p->has_table[i])
            daemon_metric_set_in(config->schedule_unmatched, label, "", 1);
    }
    daemon_metric_sweep(config->schedule_unmatched);
}

static tc_err apply_schedules(struct schedule_pass *p) {
    struct jobs *j = p->jobs;
    const struct backup_schedules *all = j->config.options->schedules;
    struct catalog_records records = {0};
    TC_TRY(jobs__connect(j));
    TC_TRY(catalog_read(&j->catalog, SYSTEM_KIND_TABLE, &p->arena, &records));
    struct catalog_tables tables;
    if (catalog_decode_tables(&records, &p->arena, &tables) != TC_OK)
        DAEMON_WARN(j->config.log, "the record of a table is damaged: table=%s", tables.damaged);
    TC_TRY(list_backups(p));
    TC_TRY(read_cluster_time(p, &p->now_ms));
    for (size_t t = 0; t < tables.count && stop_token_sleep(j->stop_token, 0); t++) {
        const Tercet__Pb__TableDescriptor *d = tables.at[t];
        for (size_t i = 0; i < all->count; i++) {
            p->has_table[i] |= backup_schedule_selects(&all->at[i], d);
            if (can_back_up(d) && backup_schedule_governs(all, i, d))
                update_series(p, &all->at[i], d);
        }
    }
    report_unmatched(p);
    daemon_metric_sweep(j->config.schedule_overdue);
    return TC_OK;
}

void *jobs__scheduler_thread(void *scheduler) {
    struct jobs *j = scheduler;
    const struct backup_schedules *all = j->config.options->schedules;
    uint64_t interval_ms = PASS_INTERVAL_MAX_MS, succeeded_ms = jobs__mono_ms();
    for (size_t i = 0; i < all->count; i++)
        interval_ms = min_u64(interval_ms, all->at[i].period_ms / PASSES_PER_PERIOD);
    do {
        struct schedule_pass p = {.jobs = j};
        const tc_err err = apply_schedules(&p);
        tc_map_deinit(&p.oldest);
        tc_arena_deinit(&p.arena);
        if (err == TC_OK) {
            succeeded_ms = jobs__mono_ms();
            continue;
        }
        DAEMON_WARN(j->config.log, "cannot check for due scheduled backups: why=\"%s\"",
                    tc_err_text(err));
        report_overdue(j, "*", "*", jobs__mono_ms() - succeeded_ms);
    } while (stop_token_sleep_period(j->stop_token, (uint32_t)interval_ms));
    return NULL;
}
