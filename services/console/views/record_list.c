#include "console/views/record_list.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "env/posix/posix.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    PAGE_ROWS = 10,
    REFRESH_MS_MIN = 1500,
    REFRESH_MS_PER_RECORD = 1,
    IDLE_REFRESH_FACTOR = 6,
};

struct record_list record_list_begin(struct view *v) {
    return (struct record_list){.view = v, .now_ms = posix_wall_ms()};
}

bool record_list_selects(const struct record_list *list, const char *name) {
    if (list->view->table)
        return strcmp(name, list->view->table) == 0;
    const char *filter = form_get(&list->view->query, "filter");
    return filter == NULL || strcasestr(name, filter) != NULL;
}

void record_list_add(struct record_list *list, struct record_row row) {
    if (list->count == list->capacity) {
        list->capacity = max_u64(2 * list->capacity, PAGE_ROWS);
        struct record_row *rows = tc_arena_calloc(list->view->arena, list->capacity, sizeof row);
        TC_ASSERT(rows != NULL);
        if (list->count > 0)
            memcpy(rows, list->rows, list->count * sizeof row);
        list->rows = rows;
    }
    list->rows[list->count++] = row;
}

/* ---- output */

static int compare_rows(const void *left, const void *right) {
    const struct record_row *a = left, *b = right;
    if (a->urgent != b->urgent)
        return a->urgent ? -1 : 1;
    if (a->time_ms != b->time_ms)
        return a->time_ms > b->time_ms ? -1 : 1;
    return strcmp(a->name, b->name);
}

static uint64_t refresh_ms(const struct record_list *list) {
    const uint64_t ms = max_u64(REFRESH_MS_MIN, list->records_read * REFRESH_MS_PER_RECORD);
    return list->changing ? ms : ms * IDLE_REFRESH_FACTOR;
}

tc_err record_list_emit(struct record_list *list, record_row_fn *emit_row) {
    uint64_t offset = 0, urgent = 0;
    TC_TRY(view_number(list->view, "offset", 0, UINT32_MAX, &offset));
    if (offset >= list->count)
        offset = list->count > 0 ? (list->count - 1) / PAGE_ROWS * PAGE_ROWS : 0;
    tc_sort(list->rows, list->count, sizeof *list->rows, compare_rows);
    while (urgent < list->count && list->rows[urgent].urgent)
        urgent++;

    emit_object(NULL);
    emit_uint("total", list->count);
    emit_uint("urgent", urgent);
    emit_uint("offset", offset);
    emit_uint("limit", PAGE_ROWS);
    emit_uint("nowMs", list->now_ms);
    emit_uint("refreshMs", refresh_ms(list));
    emit_array("rows");
    for (size_t i = offset; i < list->count && i < offset + PAGE_ROWS; i++) {
        emit_object(NULL);
        TC_TRY(emit_row(list, &list->rows[i]));
        emit_end();
    }
    emit_end();
    emit_end();
    return TC_OK;
}

/* ---- input */

static tc_err unpack_record(struct view *v, const ProtobufCMessageDescriptor *type,
                            struct tc_slice data, const void **ret_message) {
    *ret_message =
        data.len > 0 ? proto_arena_unpack(v->arena, type, data) : proto_arena_new(v->arena, type);
    if (*ret_message)
        return TC_OK;
    return view_fail(v, TC_ECORRUPT, "A %s in the system tables is damaged; run `tercet scrub`.",
                     type->short_name);
}

tc_err record_list_visit(struct record_list *list, const char *kind,
                         const ProtobufCMessageDescriptor *type, record_visit_fn *visit) {
    struct view *v = list->view;
    struct catalog_records records = {0};
    TC_TRY(catalog_read(v->catalog, kind, v->arena, &records));
    list->records_read += records.count;
    for (size_t i = 0; i < records.count; i++) {
        const void *message = NULL;
        TC_TRY(unpack_record(v, type, records.at[i].data, &message));
        visit(list, proto_arena_text(v->arena, records.at[i].name), message);
    }
    return TC_OK;
}

tc_err record_list_get(struct record_list *list, const char *kind, const char *name,
                       const ProtobufCMessageDescriptor *type, const void **ret_message) {
    struct view *v = list->view;
    struct system_record record = {0};
    TC_TRY(catalog_get(v->catalog, kind, tc_slice_str(name), v->arena, &record));
    return unpack_record(v, type, record.data, ret_message);
}

const char *record_list_id_name(struct record_list *list, uint64_t table_id) {
    char name[24];
    (void)snprintf(name, sizeof name, "%020" PRIu64, table_id);
    return proto_arena_text(list->view->arena, tc_slice_str(name));
}
