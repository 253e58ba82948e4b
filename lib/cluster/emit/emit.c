#include "emit.h"

#include "base/assert.h"
#include "core/json/json.h"

#include <math.h>
#include <stdio.h>

enum {
    DEPTH_MAX = 16,
    LINE_DEPTH_MAX = 2, /* objects in arrays up to this depth begin a line */
};

static thread_local struct writer {
    struct tc_buf *out; /* NULL: standard output */
    struct tc_buf text;
    size_t depth;
    bool is_array[DEPTH_MAX];
} writer;

void emit_redirect(struct tc_buf *out) {
    tc_buf_deinit(&writer.text);
    writer = (struct writer){.out = out};
}

struct tc_buf *emit_raw(const char *key) {
    TC_ASSERT(writer.depth > 0);
    TC_ASSERT(writer.is_array[writer.depth - 1] == (key == NULL));
    if (key)
        json_add_name(&writer.text, tc_slice_str(key));
    else
        json_add_key(&writer.text, NULL);
    return &writer.text;
}

static void open_container(const char *key, bool is_array) {
    TC_ASSERT(writer.depth < DEPTH_MAX);
    const bool begins_line = !key && !is_array && writer.depth <= LINE_DEPTH_MAX;
    if (writer.depth > 0)
        tc_buf_append_str(emit_raw(key), begins_line ? "\n " : "");
    tc_buf_append_u8(&writer.text, is_array ? '[' : '{');
    writer.is_array[writer.depth++] = is_array;
}

void emit_object(const char *key) {
    open_container(key, /* is_array= */ false);
}

void emit_array(const char *key) {
    open_container(key, /* is_array= */ true);
}

void emit_end(void) {
    TC_ASSERT(writer.depth > 0);
    bool is_array = writer.is_array[--writer.depth];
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
    json_add_hex(emit_raw(key), NULL, bytes);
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
