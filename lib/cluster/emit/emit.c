#include "emit.h"

#include "base/assert.h"
#include "base/encode.h"
#include "core/json/json.h"

#include <math.h>
#include <stdio.h>

enum {
    DEPTH_MAX = 16,
    LINE_DEPTH_MAX = 2, /* objects in arrays up to this depth begin a line */
};

static _Thread_local struct writer {
    struct tc_buf *out; /* NULL: standard output */
    struct tc_buf text;
    size_t depth;
    struct container {
        bool is_array, has_values;
    } open[DEPTH_MAX];
} writer;

void emit_redirect(struct tc_buf *out) {
    tc_buf_deinit(&writer.text);
    writer = (struct writer){.out = out};
}

static void begin_value(const char *key, bool is_object) {
    if (writer.depth == 0)
        return;
    struct container *parent = &writer.open[writer.depth - 1];
    TC_ASSERT(parent->is_array == (key == NULL));
    if (parent->has_values)
        tc_buf_append_u8(&writer.text, ',');
    parent->has_values = true;
    if (key) {
        json_put_string(&writer.text, tc_slice_str(key));
        tc_buf_append_u8(&writer.text, ':');
    } else if (is_object && writer.depth <= LINE_DEPTH_MAX) {
        tc_buf_append_str(&writer.text, "\n ");
    }
}

struct tc_buf *emit_raw(const char *key) {
    TC_ASSERT(writer.depth > 0);
    begin_value(key, /* is_object= */ false);
    return &writer.text;
}

static void open_container(const char *key, bool is_array) {
    TC_ASSERT(writer.depth < DEPTH_MAX);
    begin_value(key, !is_array);
    tc_buf_append_u8(&writer.text, is_array ? '[' : '{');
    writer.open[writer.depth++] = (struct container){.is_array = is_array};
}

void emit_object(const char *key) {
    open_container(key, /* is_array= */ false);
}

void emit_array(const char *key) {
    open_container(key, /* is_array= */ true);
}

void emit_end(void) {
    TC_ASSERT(writer.depth > 0);
    bool is_array = writer.open[--writer.depth].is_array;
    tc_buf_append_str(&writer.text, !is_array ? "}" : writer.depth == 0 ? "\n]" : "]");
    if (writer.depth > 0)
        return;
    if (writer.out)
        tc_buf_append(writer.out, writer.text.data, writer.text.len);
    else
        printf("%.*s\n", TC_SLICE_ARGS(tc_buf_slice(&writer.text)));
    tc_buf_deinit(&writer.text);
    writer.text = (struct tc_buf){0};
}

void emit_text(const char *key, const char *text) {
    emit_slice(key, tc_slice_str(text));
}

void emit_slice(const char *key, struct tc_slice text) {
    json_put_string(emit_raw(key), text);
}

void emit_hex(const char *key, struct tc_slice bytes) {
    struct tc_buf *out = emit_raw(key);
    tc_buf_append_u8(out, '"');
    tc_hex_append(out, bytes);
    tc_buf_append_u8(out, '"');
}

void emit_uint(const char *key, uint64_t value) {
    json_put_u64(emit_raw(key), value);
}

void emit_uint_or_null(const char *key, uint64_t value) {
    if (value == UINT64_MAX)
        emit_null(key);
    else
        emit_uint(key, value);
}

void emit_int(const char *key, int64_t value) {
    json_put_i64(emit_raw(key), value);
}

void emit_bool(const char *key, bool value) {
    json_put_bool(emit_raw(key), value);
}

void emit_null(const char *key) {
    tc_buf_append_str(emit_raw(key), "null");
}

void emit_fixed(const char *key, double value, int decimals) {
    if (!isfinite(value))
        emit_null(key);
    else
        tc_buf_printf(emit_raw(key), "%.*f", decimals, value);
}

void emit_rounded(const char *key, double value) {
    if (!isfinite(value))
        emit_null(key);
    else
        tc_buf_printf(emit_raw(key), "%.15g", round(value * 1000) / 1000);
}

void emit_uint_array(const char *key, const uint64_t *values, size_t count) {
    emit_array(key);
    for (size_t i = 0; i < count; i++)
        emit_uint(NULL, values[i]);
    emit_end();
}
