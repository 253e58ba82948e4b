#include "result.h"

#include "core/json/json_view.h"
#include "grid.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    PENDING_BYTES_MAX = 1 << 20,
};

struct sql_result sql_result_begin(struct sql_session *s) {
    /* The pager would take the rest of a pasted script for its keys. */
    return (struct sql_result){.session = s,
                               .pager.is_enabled = s->is_interactive && !sql_terminal_has_input()};
}

tc_err sql_result_flush(struct sql_result *r) {
    if (r->pending.len == 0)
        return TC_OK;
    struct tc_buf table = {0};
    const bool is_table = r->session->format == SQL_FORMAT_TABLE;
    if (is_table) {
        tc_buf_append_str(&r->pending, "]");
        tc_buf_append_str(&table, r->printed ? "\n" : "");
        sql_grid_render(&table, &(struct sql_grid){.items = tc_buf_slice(&r->pending),
                                                   .leading = tc_buf_slice(&r->leading),
                                                   .items_before = r->printed,
                                                   .width_max = sql_terminal_width()});
    }
    const bool wants_more =
        sql_pager_print(&r->pager, tc_buf_slice(is_table ? &table : &r->pending));
    tc_buf_deinit(&table);
    tc_buf_clear(&r->pending);
    r->printed = r->count;
    TC_TRY(sql_flush(r->session));
    return wants_more ? TC_OK : TC_EEND;
}

tc_err sql_result_add(struct sql_result *r, struct tc_slice item) {
    r->count++;
    if (r->session->format == SQL_FORMAT_TABLE) {
        tc_buf_append_str(&r->pending, r->pending.len ? "," : "[");
        tc_buf_append_slice(&r->pending, item);
    } else {
        sql_render_item(&r->pending, item, r->session->format);
        tc_buf_append_str(&r->pending, "\n");
    }
    return r->pending.len < PENDING_BYTES_MAX ? TC_OK : sql_result_flush(r);
}

void sql_row_put(struct tc_buf *row, const char *column, const char *type, struct tc_slice text) {
    if (text.len == 0)
        return;
    tc_buf_printf(row, "%s\"%s\":{\"%s\":", row->len ? "," : "{", column, type);
    json_put_string(row, text);
    tc_buf_append_str(row, "}");
}

tc_err sql_result_add_row(struct sql_result *r, struct tc_buf *row) {
    tc_buf_append_str(row, row->len ? "}" : "{}");
    const tc_err err = sql_result_add(r, tc_buf_slice(row));
    tc_buf_deinit(row);
    return err;
}

static void add_units(struct sql_result *r, struct tc_slice capacity) {
    const struct tc_slice units = json_view_get(capacity, "CapacityUnits");
    char text[32];
    (void)snprintf(text, sizeof text, "%.*s", TC_SLICE_ARGS(units));
    r->capacity_units += strtod(text, NULL);
    r->has_capacity |= units.len > 0;
}

void sql_result_charge(struct sql_result *r, struct tc_slice response) {
    const struct tc_slice capacity = json_view_get(response, "ConsumedCapacity");
    struct tc_arena arena = {0};
    struct json_cursor tables = json_view_open(capacity, &arena);
    if (tables.is_object)
        add_units(r, capacity);
    while (!tables.is_object && json_view_next(&tables))
        add_units(r, tables.value);
    tc_arena_deinit(&arena);
}

static void print_summary(const struct sql_result *r, bool is_complete) {
    const struct sql_session *s = r->session;
    FILE *out = s->format == SQL_FORMAT_TABLE || s->is_interactive ? stdout : stderr;
    if (out == stderr && !s->shows_capacity)
        return;
    if (!r->has_capacity && !r->is_write && r->count > 0 && is_complete)
        return; /* a plan or a listing needs no summary */
    if (!is_complete)
        fputs("(stopped", out);
    else if (r->is_write)
        fputs("(OK", out);
    else
        fprintf(out, "(%" PRIu64 " item%s", r->count, r->count == 1 ? "" : "s");
    if (r->has_capacity)
        fprintf(out, ", %.15g capacity unit%s", r->capacity_units,
                r->capacity_units == 1 ? "" : "s");
    fputs(")\n", out);
}

tc_err sql_result_end(struct sql_result *r, tc_err outcome) {
    const tc_err err = outcome == TC_OK ? sql_result_flush(r) : outcome;
    if (err == TC_OK || err == TC_EEND)
        print_summary(r, err == TC_OK || r->is_write);
    tc_buf_deinit(&r->leading);
    tc_buf_deinit(&r->pending);
    return err;
}
