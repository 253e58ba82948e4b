/* DescribeContinuousBackups and UpdateContinuousBackups. Every table is archived regardless of this
 * setting; point-in-time recovery only determines how long the archive is kept. */
#include "router/exec/backups/exec_recovery.h"

#include "router/api/backups/api_write_recovery.h"
#include "schema/recovery.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    SECOND_MS = 1000,
    NUMBER_CHARS = 64,
};

uint64_t exec__delay_past_ns(const struct exec *exec, uint64_t at_ms) {
    uint64_t now_ms = exec_wall_ms(exec), until_ms = at_ms + SCHEMA_CLOCK_SKEW_MS;
    return until_ms > now_ms ? (until_ms - now_ms) * UINT64_C(1000000) : 0;
}

uint64_t exec__time_ms(struct tc_slice seconds) {
    char text[NUMBER_CHARS];
    (void)snprintf(text, sizeof text, "%.*s", TC_SLICE_ARGS(seconds));
    double ms = strtod(text, NULL) * SECOND_MS + 0.5;
    if (!(ms >= 1))
        return 0;
    return ms < (double)INT64_MAX ? (uint64_t)ms : INT64_MAX;
}

struct exec_window exec__restore_window(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms) {
    uint64_t since_ms = schema_window_start_ms(d, now_ms);
    struct exec_window w = {.earliest_ms = (since_ms + SECOND_MS - 1) / SECOND_MS * SECOND_MS};
    w.latest_ms = now_ms > EXEC_ARCHIVE_LAG_MS ? now_ms - EXEC_ARCHIVE_LAG_MS : 0;
    if (w.latest_ms < w.earliest_ms)
        w.latest_ms = w.earliest_ms;
    return w;
}

/* Extending the period does not bring back history that has already expired. */
void exec__set_recovery(const struct exec_settings *c,
                        const struct api_recovery_specification *requested,
                        Tercet__Pb__TableDescriptor *d) {
    if (requested->enabled != API_TRUE) {
        d->recovery = false;
        d->recovery_since_ms = d->recovery_days = 0;
        return;
    }
    d->recovery_since_ms = d->recovery ? schema_window_start_ms(d, c->now_ms) : c->now_ms;
    d->recovery = true;
    d->recovery_days =
        requested->days.set ? (uint32_t)requested->days.value : API_RECOVERY_DAYS_MAX;
}

/* ---- source tables */

static bool is_table_available(const Tercet__Pb__TableDescriptor *d) {
    return d->status != TERCET__PB__TABLE_STATUS__TABLE_CREATING &&
           d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING;
}

enum api_error exec__require_table(struct exec_op *op, const Tercet__Pb__TableDescriptor *d,
                                   struct tc_slice named) {
    if (is_table_available(d))
        return API_OK;
    return exec__reject(&op->diag, API_TABLE_NOT_FOUND, "Table not found: %.*s",
                        TC_SLICE_ARGS(named));
}

enum api_error exec__require_recovery(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    if (d->recovery)
        return API_OK;
    return exec__reject(&op->diag, API_POINT_IN_TIME_UNAVAILABLE,
                        "Point in time recovery is not enabled for table '%s'", d->name);
}

struct reading {
    struct tc_slice named;
    void (*then)(struct exec_op *op, Tercet__Pb__TableDescriptor *d);
};

static void source_read(struct route_call *call, tc_err err, const ProtobufCMessage *reply,
                        const Tercet__Pb__Partition *partition) {
    struct exec_op *op = call->user;
    const struct reading *r = op->substep;
    (void)partition;
    Tercet__Pb__TableDescriptor *d =
        exec__table_decode(op, EXEC_MISSING_SOURCE, r->named, err, reply);
    if (d == NULL)
        return;
    enum api_error error = exec__require_table(op, d, r->named);
    if (error == API_OK) {
        r->then(op, d);
        return;
    }
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    exec__fail(op, error, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&op->diag)));
}

void exec__source_read(struct exec_op *op, struct tc_slice name, struct tc_slice named,
                       void (*then)(struct exec_op *op, Tercet__Pb__TableDescriptor *d)) {
    struct reading *r = tc_arena_calloc(op->req->arena, 1, sizeof *r);
    TC_ASSERT(r != NULL);
    *r = (struct reading){named, then};
    op->substep = r;
    exec__table_read(op, name, source_read);
}

/* ---- the operations */

static void write_recovery(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct exec_window w = exec__restore_window(d, exec_wall_ms(op->exec));
    api_write_recovery(op->req->out,
                       &(struct api_recovery_description){.enabled = d->recovery,
                                                          .days = d->recovery_days,
                                                          .earliest_ms = w.earliest_ms,
                                                          .latest_ms = w.latest_ms});
}

static enum api_error apply_recovery_setting(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct api_update_recovery *in = op->req->input;
    struct exec_settings c = exec__settings(op);
    enum api_error error = exec__require_table(op, d, in->table_name);
    if (error == API_OK)
        exec__set_recovery(&c, in->recovery, d);
    return error;
}

void exec__update_recovery(struct exec_op *op) {
    const struct api_update_recovery *in = op->req->input;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .missing = EXEC_MISSING_SOURCE,
                                                 .apply = apply_recovery_setting,
                                                 .respond = write_recovery});
}

static void respond_with_recovery(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    write_recovery(op, d);
    tercet__pb__table_descriptor__free_unpacked(d, NULL);
    exec__complete(op);
}

void exec__describe_recovery(struct exec_op *op) {
    const struct api_table_only *in = op->req->input;
    exec__source_read(op, in->table_name, in->table_name, respond_with_recovery);
}
