/* TercetTest.SetIndexLag and SetTtlClock. Storage carries them out, so they are not rules: they
 * change `test_timing` in the table's record, which the groups receive with their schema. In test
 * mode, exec__table_change waits for that. */
#include "router/exec/test/exec_faults_private.h"

#include "base/alloc.h"
#include "core/expr/expr_legacy.h"
#include "core/index/index.h"
#include "core/json/json.h"
#include "daemon/worker.h"
#include "router/api/decode/api_shapes_private.h"
#include "router/exec/tables/exec_table.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    INDEX_LAG_MS_MAX = 3600000,
    FIVE_YEARS_MARGIN_S = 60, /* items this close to the limit may pass it before they expire */
};

/* ---- the record */

static Tercet__Pb__TestTiming *change_timing(Tercet__Pb__TableDescriptor *d) {
    if (d->test_timing == NULL) {
        d->test_timing = tc_malloc(sizeof *d->test_timing);
        tercet__pb__test_timing__init(d->test_timing);
    }
    d->schema_version++;
    return d->test_timing;
}

static bool has_timing(const Tercet__Pb__TableDescriptor *d) {
    const Tercet__Pb__TestTiming *t = d->test_timing;
    return t != NULL && (t->ttl_offset_s != 0 || t->ttl_paused || t->index_lag_ms != 0);
}

bool exec__indexes_lag(const Tercet__Pb__TableDescriptor *d) {
    return d->test_timing != NULL && d->test_timing->index_lag_ms > 0;
}

static uint64_t now_s(const struct exec_op *op) {
    return exec_wall_ms(op->exec) / 1000;
}

static void write_timing(struct exec_op *op, const char *key,
                         const Tercet__Pb__TableDescriptor *d) {
    const Tercet__Pb__TestTiming none = TERCET__PB__TEST_TIMING__INIT;
    const Tercet__Pb__TestTiming *t = d->test_timing ? d->test_timing : &none;
    struct tc_buf *out = op->req->out;
    json_add_object(out, key);
    json_add_text(out, "TableName", d->name);
    json_add_u64(out, "IndexLagMs", t->index_lag_ms);
    json_add_i64(out, "TtlOffsetSeconds", t->ttl_offset_s);
    json_add_u64(out, "TtlTime", index_due_times(t->ttl_offset_s, now_s(op)).to_s);
    json_add_bool(out, "TtlPaused", t->ttl_paused);
    json_close(out, "}");
}

static void write_response(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    json_begin(op->req->out);
    write_timing(op, "Table", d);
    json_close(op->req->out, "}");
}

/* ---- SetIndexLag */

struct set_index_lag {
    struct tc_slice table_name;
    struct api_integer delay_ms;
};

static const struct api_field lag_rows[] = {
    TABLE_ROW(set_index_lag, API_REQUIRED),
    {"DelayMs", API_KIND_LONG, API_REQUIRED, AT(set_index_lag, delay_ms), NULL, NULL, 0,
     INDEX_LAG_MS_MAX},
};
SHAPE(api_shape_set_index_lag, lag_rows, set_index_lag);

bool api_check_set_index_lag(struct api_decoder *d, const void *input) {
    (void)input;
    return exec__faults_check_members(d, &api_shape_set_index_lag);
}

static bool has_global_index(const Tercet__Pb__TableDescriptor *d) {
    for (size_t i = 0; i < d->n_indexes; i++)
        if (d->indexes[i]->global)
            return true;
    return false;
}

static enum api_error apply_index_lag(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct set_index_lag *in = op->req->input;
    if (in->delay_ms.value > 0 && !has_global_index(d))
        return exec__reject(&op->diag, API_VALIDATION,
                            "Table %s has no global secondary index; only those can lag", d->name);
    change_timing(d)->index_lag_ms = (uint32_t)in->delay_ms.value;
    return exec__require_active(op, d);
}

static void on_earlier_writes_indexed(struct exec_drain *drain, tc_err err) {
    struct exec_op *op = drain->user;
    op->deadline_ns = daemon_now_ns() + EXEC_DEADLINE_MS * UINT64_C(1000000);
    if (err == TC_OK)
        exec__change_write(op);
    else
        exec__fail(op, API_INTERNAL_SERVER_ERROR,
                   "The index lag is not set, because earlier writes have not reached the indexes "
                   "(%s). Call SetIndexLag again.",
                   tc_err_name(err));
}

/* A lag holds back every row that is still on its way, but a test expects to see what it wrote
 * before the lag began. */
static void await_earlier_writes(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    if (!exec__indexes_lag(d) || exec__indexes_lag(exec__change_previous(op))) {
        exec__change_write(op);
        return;
    }
    struct exec_drain *drain = tc_arena_alloc(op->req->arena, sizeof *drain);
    TC_ASSERT(drain != NULL);
    *drain = (struct exec_drain){.route = op->exec->route,
                                 .table_id = d->table_id,
                                 .done = on_earlier_writes_indexed,
                                 .user = op};
    exec__drain(drain);
}

void exec__set_index_lag(struct exec_op *op) {
    const struct set_index_lag *in = op->req->input;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = apply_index_lag,
                                                 .before = await_earlier_writes,
                                                 .respond = write_response});
}

/* ---- SetTtlClock */

struct set_ttl_clock {
    struct tc_slice table_name;
    struct api_integer advance_s, time_s;
    unsigned paused;
};

static const struct api_field clock_rows[] = {
    TABLE_ROW(set_ttl_clock, API_REQUIRED),
    {"AdvanceSeconds", API_KIND_LONG, 0, AT(set_ttl_clock, advance_s), NULL, NULL, 0,
     INDEX_TTL_OFFSET_S_MAX},
    {"Time", API_KIND_LONG, 0, AT(set_ttl_clock, time_s), NULL, NULL, 0, INT64_MAX},
    BOOL_ROW("Paused", set_ttl_clock, paused),
};
SHAPE(api_shape_set_ttl_clock, clock_rows, set_ttl_clock);

bool api_check_set_ttl_clock(struct api_decoder *d, const void *input) {
    const struct set_ttl_clock *in = input;
    return exec__faults_check_members(d, &api_shape_set_ttl_clock) &&
           (!in->advance_s.set || !in->time_s.set ||
            api_invalid(d, "Give either AdvanceSeconds or Time, not both"));
}

static enum api_error apply_ttl_clock(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    const struct set_ttl_clock *in = op->req->input;
    if (!d->ttl_enabled)
        return exec__reject(&op->diag, API_VALIDATION,
                            "Table %s has no TTL attribute; enable one with UpdateTimeToLive",
                            d->name);
    if (d->global)
        return exec__reject(&op->diag, API_VALIDATION,
                            "The TTL clock of the global table %s cannot be set, because its "
                            "regions must agree on the time",
                            d->name);
    Tercet__Pb__TestTiming *t = change_timing(d);
    t->ttl_paused = in->paused == API_TRUE;
    t->ttl_offset_s = in->time_s.set ? in->time_s.value - (int64_t)now_s(op)
                                     : t->ttl_offset_s + in->advance_s.value;
    if (t->ttl_offset_s > INDEX_TTL_OFFSET_S_MAX || t->ttl_offset_s < -INDEX_TTL_OFFSET_S_MAX)
        return exec__reject(&op->diag, API_VALIDATION,
                            "The TTL clock can differ from the real time by at most %" PRId64
                            " seconds; Time is in seconds, not milliseconds",
                            INDEX_TTL_OFFSET_S_MAX);
    return exec__require_active(op, d);
}

static struct tc_slice number_value(struct exec_op *op, uint64_t number) {
    char text[24];
    struct tc_buf value = {0};
    (void)snprintf(text, sizeof text, "%" PRIu64, number);
    const tc_err err = item_put_number(&value, tc_slice_str(text));
    TC_ASSERT(err == TC_OK);
    const struct tc_slice copy = tc_arena_dup(op->req->arena, tc_buf_slice(&value));
    tc_buf_deinit(&value);
    return copy;
}

/* Compile the filter for the items that are due into op->programs.filter. */
static tc_err select_due_items(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    const struct index_due_times due = index_due_times(d->test_timing->ttl_offset_s, now_s(op));
    const uint64_t from_s = due.from_s > 0 ? due.from_s + FIVE_YEARS_MARGIN_S : 0;
    const struct tc_slice bounds[] = {number_value(op, from_s), number_value(op, due.to_s)};
    const struct expr_legacy_condition between = {proto_slice(d->ttl_attribute),
                                                  EXPR_COMPARE_BETWEEN, bounds, 2};
    return expr_legacy_compile(EXPR_FILTER,
                               &(struct expr_legacy_conditions){.at = &between, .count = 1},
                               op->req->arena, &op->programs.filter, &op->diag);
}

static void on_items_expired(struct exec_drain *drain, tc_err err) {
    struct exec_op *op = drain->user;
    if (err == TC_OK)
        exec__complete(op);
    else
        exec__fail(op, API_INTERNAL_SERVER_ERROR,
                   "The TTL clock is set, but some items that are due have not been deleted (%s). "
                   "Expiry waits while such items are being written. Call SetTtlClock with only "
                   "TableName to wait again.",
                   tc_err_name(err));
}

/* A deletion and its stream record are one log entry, and index reads wait for their rows. */
static void await_expiry(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    write_response(op, d);
    if (!d->ttl_enabled || d->test_timing == NULL || d->test_timing->ttl_paused) {
        exec__complete(op);
        return;
    }
    const tc_err err = select_due_items(op, d);
    struct exec_drain *drain = tc_arena_alloc(op->req->arena, sizeof *drain);
    TC_ASSERT(drain != NULL);
    *drain = (struct exec_drain){.route = op->exec->route,
                                 .table_id = d->table_id,
                                 .filter = tc_buf_slice(&op->programs.filter),
                                 .done = on_items_expired,
                                 .user = op};
    if (err == TC_OK)
        exec__drain(drain);
    else
        on_items_expired(drain, err);
}

void exec__set_ttl_clock(struct exec_op *op) {
    const struct set_ttl_clock *in = op->req->input;
    exec__table_change(op, &(struct exec_change){.table_name = in->table_name,
                                                 .apply = apply_ttl_clock,
                                                 .after = await_expiry});
}

/* ---- all tables */

/* Set *ret_table to the record if a test has changed its timing, and otherwise to NULL. */
static tc_err unpack_if_timed(const struct system_record *r,
                              Tercet__Pb__TableDescriptor **ret_table) {
    Tercet__Pb__TableDescriptor *d = route_table_unpack(r->data);
    *ret_table = NULL;
    if (d == NULL)
        return TC_ECORRUPT;
    if (has_timing(d) && d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING)
        *ret_table = d;
    else
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return TC_OK;
}

static tc_err list_table(struct exec_walk *w, const struct system_record *r) {
    Tercet__Pb__TableDescriptor *d;
    TC_TRY(unpack_if_timed(r, &d));
    if (d != NULL) {
        write_timing(w->op, NULL, d);
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    }
    return TC_OK;
}

static void end_list(struct exec_walk *w) {
    json_close(w->op->req->out, "]}");
    exec__complete(w->op);
}

void exec__faults_list_timing(struct exec_op *op) {
    struct exec_walk *w = tc_arena_alloc(op->req->arena, sizeof *w);
    TC_ASSERT(w != NULL);
    *w = (struct exec_walk){
        .op = op, .kind = SYSTEM_KIND_TABLE, .visit = list_table, .end = end_list};
    json_add_array(op->req->out, "Tables");
    exec__records_walk(w);
}

/* A walk that stops at each table to restore. It is in the request's arena. */
struct restoring {
    struct exec_walk walk;
    struct tc_slice only; /* the table's name; empty: all tables */
};

static tc_err find_timed_table(struct exec_walk *w, const struct system_record *r) {
    const struct restoring *s = w->user;
    Tercet__Pb__TableDescriptor *d;
    if (s->only.len > 0 && !tc_slice_eq(s->only, r->name))
        return TC_OK;
    TC_TRY(unpack_if_timed(r, &d));
    w->enough = d != NULL;
    if (d != NULL)
        tercet__pb__table_descriptor__free_unpacked(d, NULL);
    return TC_OK;
}

static enum api_error clear_timing(struct exec_op *op, Tercet__Pb__TableDescriptor *d) {
    (void)op;
    tercet__pb__test_timing__free_unpacked(change_timing(d), NULL);
    d->test_timing = NULL;
    return API_OK;
}

static void resume_walk(struct exec_op *op, const Tercet__Pb__TableDescriptor *d) {
    struct restoring *s = op->req->exec;
    (void)d;
    op->free_state(op->state); /* the next change has its own */
    op->free_state = NULL;
    op->deadline_ns = daemon_now_ns() + EXEC_DEADLINE_MS * UINT64_C(1000000);
    s->walk.enough = false;
    exec__records_walk(&s->walk);
}

static void restore_found_table(struct exec_walk *w) {
    if (w->enough)
        exec__table_change(w->op, &(struct exec_change){.table_name = w->after,
                                                        .apply = clear_timing,
                                                        .after = resume_walk});
    else
        exec__complete(w->op);
}

void exec__faults_restore_timing(struct exec_op *op, struct tc_slice table) {
    struct restoring *s = tc_arena_alloc(op->req->arena, sizeof *s);
    TC_ASSERT(s != NULL);
    *s = (struct restoring){.walk = {.op = op,
                                     .kind = SYSTEM_KIND_TABLE,
                                     .user = s,
                                     .visit = find_timed_table,
                                     .end = restore_found_table},
                            .only = table};
    op->req->exec = s;
    exec__records_walk(&s->walk);
}
