/* Lists the backups and recovery windows, and computes when each is due for a test restore. */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/sort.h"
#include "proto/bytes.h"
#include "schema/recovery.h"
#include "scrubber/shell_verify_private.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    NAME_BYTES = 21,
    /* Tests stay this far inside a window, because routers and logs date it with other clocks. */
    WINDOW_MARGIN_MS = 2000,
};

bool verify__window(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms, uint64_t *ret_first_ms,
                    uint64_t *ret_last_ms) {
    *ret_first_ms = schema_window_start_ms(d, now_ms) + WINDOW_MARGIN_MS;
    *ret_last_ms = now_ms > WINDOW_MARGIN_MS ? now_ms - WINDOW_MARGIN_MS : 0;
    return d->recovery && d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING &&
           *ret_first_ms <= *ret_last_ms;
}

static const char *damage_of(const struct subject *s) {
    return s->backup ? s->backup->damage : s->check->damage;
}

static uint64_t checked_ms_of(const struct subject *s) {
    return s->backup ? s->backup->checked_ms : s->check->checked_ms;
}

/* A damaged subject is retested sooner, so that the alert clears soon after a repair. */
void verify__schedule(const struct round *r, struct subject *s) {
    const struct scrubber_options *o = r->work->config.options;
    uint64_t now_ms = r->work->env.wall_ms(r->work), interval_ms = o->verify_interval_ms;
    uint64_t checked_ms = checked_ms_of(s);
    if (damage_of(s)[0] && o->deep_interval_ms < interval_ms)
        interval_ms = o->deep_interval_ms;
    if (checked_ms == 0)
        s->due_ms = s->backup ? s->backup->at_ms : s->table->recovery_since_ms;
    else /* a result from the future was dated by a wrong clock */
        s->due_ms = checked_ms > now_ms + interval_ms ? now_ms : checked_ms + interval_ms;
}

static void add_backups(struct round *r, const struct catalog_records *backups) {
    uint64_t now_ms = r->work->env.wall_ms(r->work);
    for (size_t i = 0; i < backups->count; i++) {
        const struct system_record *at = &backups->at[i];
        Tercet__Pb__BackupRecord *b =
            tercet__pb__backup_record__unpack(NULL, at->data.len, at->data.data);
        if (b && b->table && (b->expires_ms == 0 || now_ms < b->expires_ms))
            r->subjects[r->count++] =
                (struct subject){.name = at->name, .version = at->version, .backup = b};
        else if (b)
            tercet__pb__backup_record__free_unpacked(b, NULL);
    }
}

/* Also remove the table's last result from `checks`. */
static void add_window(struct round *r, Tercet__Pb__TableDescriptor *d, struct tc_map *checks) {
    Tercet__Pb__WindowCheck none = TERCET__PB__WINDOW_CHECK__INIT;
    char *name = tc_arena_alloc(&r->arena, NAME_BYTES);
    (void)snprintf(name, NAME_BYTES, "%020" PRIu64, d->table_id);
    struct subject *s = &r->subjects[r->count++];
    const struct system_record *last = tc_map_del(checks, tc_slice_str(name));
    *s = (struct subject){
        .name = tc_slice_str(name), .version = last ? last->version : 0, .table = d};
    if (last)
        s->check = tercet__pb__window_check__unpack(NULL, last->data.len, last->data.data);
    none.table_id = d->table_id;
    if (s->check == NULL)
        s->check = (Tercet__Pb__WindowCheck *)proto_dup(&none.base);
}

static void add_windows(struct round *r, const struct catalog_records *records,
                        const struct catalog_records *checks) {
    struct tc_map left = {0};
    uint64_t now_ms = r->work->env.wall_ms(r->work), first_ms = 0, last_ms = 0;
    for (size_t i = 0; i < checks->count; i++)
        tc_map_put(&left, checks->at[i].name, &checks->at[i]);
    struct catalog_tables tables;
    if (catalog_decode_tables(records, &r->arena, &tables) != TC_OK)
        DAEMON_WARN(r->work->config.log, "the record of a table is damaged: table=%s",
                    tables.damaged);
    for (size_t i = 0; i < tables.count; i++)
        if (verify__window(tables.at[i], now_ms, &first_ms, &last_ms))
            add_window(r, tables.at[i], &left);
    tc_err err = TC_OK; /* the next round tries again */
    for (size_t i = 0; i < checks->count && !tables.damaged && err == TC_OK; i++)
        if (tc_map_get(&left, checks->at[i].name))
            err = catalog_delete(&r->work->catalog, SYSTEM_KIND_WINDOW, checks->at[i].name,
                                 checks->at[i].version);
    tc_map_deinit(&left);
}

static int by_due(const void *a, const void *b) {
    const struct subject *x = a, *y = b;
    if (x->due_ms != y->due_ms)
        return x->due_ms < y->due_ms ? -1 : 1;
    return tc_slice_cmp(x->name, y->name);
}

tc_err verify__begin(struct round *r) {
    struct catalog_records backups = {0}, tables = {0}, checks = {0};
    catalog_discover(&r->work->catalog, 0);
    TC_TRY(catalog_read(&r->work->catalog, SYSTEM_KIND_BACKUP, &r->arena, &backups));
    TC_TRY(catalog_read(&r->work->catalog, SYSTEM_KIND_WINDOW, &r->arena, &checks));
    TC_TRY(catalog_read(&r->work->catalog, SYSTEM_KIND_TABLE, &r->arena, &tables));
    r->subjects = tc_calloc(backups.count + tables.count + 1, sizeof *r->subjects);
    add_backups(r, &backups);
    add_windows(r, &tables, &checks);
    for (size_t i = 0; i < r->count; i++)
        verify__schedule(r, &r->subjects[i]);
    tc_sort(r->subjects, r->count, sizeof *r->subjects, by_due);
    return TC_OK;
}

void verify__end(struct round *r) {
    for (size_t i = 0; i < r->count; i++) {
        struct subject *s = &r->subjects[i];
        if (s->backup) {
            tercet__pb__backup_record__free_unpacked(s->backup, NULL);
        } else {
            tercet__pb__window_check__free_unpacked(s->check, NULL);
        }
    }
    free(r->subjects);
    catalog_disconnect(&r->work->catalog);
    tc_arena_deinit(&r->arena);
}

void verify__publish(const struct round *r) {
    struct scrubber_metrics *m = r->work->config.metrics;
    char label[DAEMON_LABEL_BYTES_MAX];
    uint64_t now_ms = r->work->env.wall_ms(r->work), due_ms = now_ms, last_ms = 0;
    for (size_t i = 0; i < r->count; i++) {
        const struct subject *s = &r->subjects[i];
        due_ms = s->due_ms < due_ms ? s->due_ms : due_ms;
        last_ms = checked_ms_of(s) > last_ms ? checked_ms_of(s) : last_ms;
        if (damage_of(s)[0] && s->backup) {
            /* Names of backups need not be unique. */
            (void)snprintf(label, sizeof label, "%.200s (%.*s)", s->backup->name,
                           TC_SLICE_ARGS(s->name));
            daemon_metric_set_in(m->backup_damaged, s->backup->table->name, label, 1);
        } else if (damage_of(s)[0]) {
            daemon_metric_set_in(m->window_damaged, s->table->name, "", 1);
        }
    }
    daemon_metric_sweep(m->backup_damaged);
    daemon_metric_sweep(m->window_damaged);
    daemon_metric_set(m->test_restore_last_seconds, (int64_t)(last_ms * 1000000));
    daemon_metric_set(m->test_restore_overdue_seconds, (int64_t)(now_ms - due_ms) * 1000000);
}
