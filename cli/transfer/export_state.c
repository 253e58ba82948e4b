#include "export.h"

#include "base/assert.h"
#include "core/json/json.h"

#include <stdlib.h>

enum {
    VERSION = 1,
    SEGMENTS_MAX = 100000,
    STATE_BYTES_MAX = 256 * 1024 * 1024,
    DEPTH_MAX = 4,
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
    if ((run->segment_count & (run->segment_count - 1)) == 0) {
        size_t cap = run->segment_count ? run->segment_count * 2 : 1;
        run->segments = realloc(run->segments, cap * sizeof *run->segments);
        TC_ASSERT(run->segments != NULL);
    }
    struct export_segment s = {.done = tc_slice_eq(text, tc_slice_str(DONE))};
    if (!s.done)
        tc_buf_append_slice(&s.next, text);
    run->segments[run->segment_count++] = s;
}

static tc_err read_segments(struct export_run *run, struct json_reader *r) {
    TC_TRY(json_array_begin(r));
    for (;;) {
        bool more;
        struct tc_slice text;
        TC_TRY(json_array_next(r, &more));
        if (!more)
            return run->segment_count > 0 ? TC_OK : TC_EINVAL;
        TC_TRY(json_string(r, &text));
        if (run->segment_count == SEGMENTS_MAX)
            return TC_ELIMIT;
        add_segment(run, text);
    }
}

struct numbers {
    int64_t version, format, codec, started_ms, billed_bytes;
};

static tc_err read_member(struct export_run *run, struct json_reader *r, struct tc_slice key,
                          struct numbers *n, struct tc_buf *files) {
    const struct {
        const char *name;
        int64_t *to, max;
    } NUMBERS[] = {
        {"version", &n->version, VERSION},
        {"format", &n->format, EXPORT_FORMAT_COUNT - 1},
        {"compression", &n->codec, TRANSFER_ZSTD},
        {"startedMs", &n->started_ms, INT64_MAX},
        {"billedBytes", &n->billed_bytes, INT64_MAX},
    };
    struct tc_slice text;
    for (size_t i = 0; i < sizeof NUMBERS / sizeof *NUMBERS; i++)
        if (tc_slice_eq(key, tc_slice_str(NUMBERS[i].name)))
            return json_integer(r, 0, NUMBERS[i].max, NUMBERS[i].to);
    if (tc_slice_eq(key, TC_SLICE_LIT("segments")))
        return read_segments(run, r);
    TC_TRY(json_string(r, &text));
    if (tc_slice_eq(key, TC_SLICE_LIT("files")))
        tc_buf_append_slice(files, text);
    if (tc_slice_eq(key, TC_SLICE_LIT("tableId")) && !tc_slice_eq(text, run->table.id))
        return TC_EINVAL;
    if (!tc_slice_eq(key, TC_SLICE_LIT("export")))
        return TC_OK;
    if (text.len != TRANSFER_ID_BYTES - 1 || memchr(text.data, '/', text.len) ||
        memchr(text.data, 0, text.len))
        return TC_EINVAL;
    memcpy(run->id, text.data, text.len);
    run->id[text.len] = 0;
    return TC_OK;
}

static tc_err parse_state(struct export_run *run, struct tc_slice text, struct numbers *n,
                          struct tc_buf *files) {
    struct json_reader r = json_reader(text, &run->arena, DEPTH_MAX);
    TC_TRY(json_object_begin(&r));
    for (;;) {
        bool more;
        struct tc_slice key;
        TC_TRY(json_object_next(&r, &more, &key));
        if (!more)
            return json_end(&r);
        TC_TRY(read_member(run, &r, key, n, files));
    }
}

tc_err export_state_load(struct export_run *run, struct tc_buf *ret_files,
                         uint64_t *ret_billed_bytes) {
    struct tc_buf text = {0};
    struct numbers n = {0};
    tc_err err = transfer_place_read_all(run->place, run->state_name, STATE_BYTES_MAX, &text);
    if (err == TC_OK)
        err = parse_state(run, tc_buf_slice(&text), &n, ret_files) == TC_OK &&
                      n.version == VERSION && run->segment_count > 0 && run->id[0]
                  ? TC_OK
                  : TC_EINVAL;
    if (err == TC_OK) {
        run->format = (size_t)n.format;
        run->codec = (enum transfer_codec)n.codec;
        run->started_ms = (uint64_t)n.started_ms;
        *ret_billed_bytes = (uint64_t)n.billed_bytes;
    }
    tc_arena_reset(&run->arena);
    tc_buf_deinit(&text);
    return err;
}
