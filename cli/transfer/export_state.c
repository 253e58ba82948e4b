#include "export.h"

#include "base/array.h"
#include "core/json/json_fields.h"
#include "core/json/json_view.h"

enum {
    VERSION = 1,
    SEGMENTS_MAX = 100000,
    STATE_BYTES_MAX = 256 * 1024 * 1024,
};

static const char DONE[] = "done";

const struct export_format EXPORT_FORMATS[EXPORT_FORMAT_COUNT] = {
    {"dynamodb-json", .format = TRANSFER_FORMAT_JSON},
    {"csv", TRANSFER_FORMAT_CSV, TRANSFER_CSV_PLAIN},
    {"typed-csv", TRANSFER_FORMAT_CSV, TRANSFER_CSV_TYPED},
    {"raw-csv", TRANSFER_FORMAT_CSV, TRANSFER_CSV_RAW},
    {"ion", .format = TRANSFER_FORMAT_ION},
};

tc_err export_state_save(struct export_run *run) {
    struct tc_buf b = {0};
    json_begin(&b);
    json_add_i64(&b, "version", VERSION);
    json_add_string(&b, "table", run->table.arn);
    json_add_string(&b, "tableId", run->table.id);
    json_add_text(&b, "export", run->id);
    json_add_i64(&b, "format", (int)run->format);
    json_add_i64(&b, "compression", (int)run->codec);
    json_add_u64(&b, "startedMs", run->started_ms);
    json_add_u64(&b, "billedBytes", transfer_export_billed_bytes(run->out, false));
    json_add_string(&b, "files", transfer_export_files(run->out));
    json_add_array(&b, "segments");
    for (uint32_t i = 0; i < run->segment_count; i++) {
        const struct export_segment *s = &run->segments[i];
        json_add_string(&b, NULL, s->done ? tc_slice_str(DONE) : tc_buf_slice(&s->next));
    }
    tc_buf_append_str(&b, "]}\n");
    tc_err err = transfer_place_write(run->place, run->state_name, tc_buf_slice(&b));
    tc_buf_deinit(&b);
    return err;
}

/* ---- reading */

static void add_segment(struct export_run *run, struct tc_slice text) {
    TC_GROW(run->segments, run->segment_count);
    struct export_segment s = {.done = tc_slice_eq(text, tc_slice_str(DONE))};
    if (!s.done)
        tc_buf_append_slice(&s.next, text);
    run->segments[run->segment_count++] = s;
}

static tc_err read_segments(struct export_run *run, struct tc_slice list) {
    for (struct json_cursor c = json_view_open(list, &run->arena); json_view_next(&c);) {
        if (c.is_object || json_view_type(c.value) != JSON_STRING ||
            run->segment_count == SEGMENTS_MAX)
            return TC_EINVAL;
        add_segment(run, json_view_text(c.value, &run->arena));
    }
    return run->segment_count > 0 ? TC_OK : TC_EINVAL;
}

static tc_err parse_state(struct export_run *run, struct tc_slice text, struct tc_buf *ret_files,
                          uint64_t *ret_billed_bytes) {
    uint64_t version = 0, format = 0, codec = 0;
    struct tc_slice id = TC_SLICE_EMPTY, files = id, segments = id, table_id = run->table.id;
    const struct json_field fields[] = {
        {"version", .number = &version},
        {"tableId", .text = &table_id},
        {"export", .raw = &id},
        {"format", .number = &format},
        {"compression", .number = &codec},
        {"startedMs", .number = &run->started_ms},
        {"billedBytes", .number = ret_billed_bytes},
        {"files", .text = &files},
        {"segments", .raw = &segments},
        {0},
    };
    run->started_ms = *ret_billed_bytes = 0;
    if (json_fields_read(text, &run->arena, fields) != TC_OK || version != VERSION ||
        format >= EXPORT_FORMAT_COUNT || codec > TRANSFER_ZSTD ||
        !tc_slice_eq(table_id, run->table.id))
        return TC_EINVAL;
    if (!json_view_copy(id, run->id, sizeof run->id) || strlen(run->id) != TRANSFER_ID_BYTES - 1 ||
        strchr(run->id, '/'))
        return TC_EINVAL;
    run->format = (size_t)format;
    run->codec = (enum transfer_codec)codec;
    tc_buf_append_slice(ret_files, files);
    return read_segments(run, segments);
}

tc_err export_state_load(struct export_run *run, struct tc_buf *ret_files,
                         uint64_t *ret_billed_bytes) {
    struct tc_buf text = {0};
    tc_err err = transfer_place_read_all(run->place, run->state_name, STATE_BYTES_MAX, &text);
    if (err == TC_OK)
        err = parse_state(run, tc_buf_slice(&text), ret_files, ret_billed_bytes);
    tc_arena_reset(&run->arena);
    tc_buf_deinit(&text);
    return err;
}
