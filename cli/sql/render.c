#include "render.h"

#include "base/assert.h"
#include "base/utf8.h"
#include "core/json/json_view.h"

#include <wchar.h>

enum {
    REPLACEMENT_CHARACTER = 0xfffd,
};

bool sql_format_parse(struct tc_slice name, enum sql_format *ret_format) {
    static const char *const names[] = {"table", "json", "dynamodb-json"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (tc_slice_eq(name, tc_slice_str(names[i]))) {
            *ret_format = (enum sql_format)i;
            return true;
        }
    return false;
}

/* ---- characters */

static uint32_t take_character(struct tc_slice *text) {
    const uint8_t *at = text->data;
    TC_ASSERT(at != NULL && text->len > 0);
    const size_t len = tc_utf8_char(at, at + text->len);
    *text = tc_slice_from(*text, len ? len : 1);
    if (len <= 1)
        return len ? at[0] : REPLACEMENT_CHARACTER;
    uint32_t c = at[0] & (0x7fU >> len);
    for (size_t i = 1; i < len; i++)
        c = c << 6 | (at[i] & 0x3fU);
    return c;
}

static bool needs_escape(uint32_t c) {
    const bool is_control = c < 0x20 || (c >= 0x7f && c <= 0x9f);
    const bool changes_layout = (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
    return is_control || changes_layout || c == REPLACEMENT_CHARACTER;
}

/* With a `quote`, also escape that character and backslashes. */
static void put_escaped(struct tc_buf *out, struct tc_slice text, uint8_t quote) {
    while (text.len > 0) {
        const struct tc_slice before = text;
        const uint32_t c = take_character(&text);
        if (quote && (c == quote || c == '\\'))
            tc_buf_append_u8(out, c == '\'' ? '\'' : '\\');
        if (c == '\n' || c == '\t')
            tc_buf_append_str(out, c == '\n' ? "\\n" : "\\t");
        else if (needs_escape(c))
            tc_buf_printf(out, "\\u%04x", c);
        else
            tc_buf_append(out, before.data, before.len - text.len);
    }
}

void sql_render_text(struct tc_buf *out, struct tc_slice text) {
    put_escaped(out, text, /* quote= */ 0);
}

size_t sql_render_width(struct tc_slice text) {
    size_t total = 0;
    while (text.len > 0) {
        const int width = wcwidth((wchar_t)take_character(&text));
        total += width < 0 ? 1 : (size_t)width;
    }
    return total;
}

/* ---- values */

struct renderer {
    struct tc_buf *out;
    enum sql_format format;
    struct tc_arena arena;
};

typedef void put_fn(struct renderer *r, struct tc_slice json);

static void put_quoted(struct renderer *r, struct tc_slice text) {
    const uint8_t quote = r->format == SQL_FORMAT_TABLE ? '\'' : '"';
    tc_buf_append_u8(r->out, quote);
    put_escaped(r->out, text, quote);
    tc_buf_append_u8(r->out, quote);
}

static void put_container(struct renderer *r, struct tc_slice json, put_fn *put, bool is_set) {
    const bool is_literal = r->format == SQL_FORMAT_TABLE;
    struct json_cursor c = json_view_open(json, &r->arena);
    tc_buf_append_str(r->out, c.is_object ? "{" : is_set && is_literal ? "<<" : "[");
    for (size_t i = 0; json_view_next(&c); i++) {
        if (i > 0)
            tc_buf_append_str(r->out, is_literal ? ", " : ",");
        if (c.is_object) {
            put_quoted(r, c.name);
            tc_buf_append_str(r->out, is_literal ? ": " : ":");
        }
        put(r, c.value);
    }
    tc_buf_append_str(r->out, c.is_object ? "}" : is_set && is_literal ? ">>" : "]");
}

static void put_json(struct renderer *r, struct tc_slice json) {
    const enum json_type type = json_view_type(json);
    if (type == JSON_OBJECT || type == JSON_ARRAY)
        put_container(r, json, put_json, /* is_set= */ false);
    else if (type == JSON_STRING)
        put_quoted(r, json_view_text(json, &r->arena));
    else
        sql_render_text(r->out, json);
}

static void put_number(struct renderer *r, struct tc_slice json) {
    sql_render_text(r->out, json_view_text(json, &r->arena));
}

static void put_binary(struct renderer *r, struct tc_slice json) {
    if (r->format == SQL_FORMAT_TABLE)
        tc_buf_append_str(r->out, "base64");
    put_json(r, json);
}

static void put_null(struct renderer *r, struct tc_slice json) {
    (void)json;
    tc_buf_append_str(r->out, "null");
}

static void put_value(struct renderer *r, struct tc_slice json) {
    static const struct type {
        const char *name;
        put_fn *put;
        bool is_container, is_set;
    } types[] = {
        {"S", put_json, false, false},    {"N", put_number, false, false},
        {"B", put_binary, false, false},  {"BOOL", put_json, false, false},
        {"NULL", put_null, false, false}, {"L", put_value, true, false},
        {"M", put_value, true, false},    {"SS", put_json, true, true},
        {"NS", put_number, true, true},   {"BS", put_binary, true, true},
    };
    const struct type *type = NULL;
    struct json_cursor c = json_view_open(json, &r->arena);
    if (r->format != SQL_FORMAT_DYNAMODB_JSON && json_view_next(&c))
        for (size_t i = 0; i < sizeof types / sizeof *types; i++)
            if (tc_slice_eq(c.name, tc_slice_str(types[i].name)))
                type = &types[i];
    if (type == NULL)
        put_json(r, json);
    else if (type->is_container)
        put_container(r, c.value, type->put, type->is_set);
    else
        type->put(r, c.value);
}

void sql_render_value(struct tc_buf *out, struct tc_slice value, enum sql_format format) {
    struct renderer r = {.out = out, .format = format};
    put_value(&r, value);
    tc_arena_deinit(&r.arena);
}

void sql_render_item(struct tc_buf *out, struct tc_slice item, enum sql_format format) {
    struct renderer r = {.out = out, .format = format};
    put_container(&r, item, put_value, /* is_set= */ false);
    tc_arena_deinit(&r.arena);
}
