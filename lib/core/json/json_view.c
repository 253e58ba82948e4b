#include "core/json/json_view.h"

struct tc_slice json_view_document(struct tc_slice text) {
    struct tc_arena arena = {0};
    struct json_reader r = json_reader(text, &arena, JSON_DEPTH_MAX);
    struct tc_slice value;
    bool valid = json_raw(&r, &value) == TC_OK && json_end(&r) == TC_OK;
    tc_arena_deinit(&arena);
    return valid ? value : TC_SLICE_EMPTY;
}

enum json_type json_view_type(struct tc_slice value) {
    struct tc_arena unused = {0};
    struct json_reader r = json_reader(value, &unused, JSON_DEPTH_MAX);
    return json_peek(&r);
}

struct json_cursor json_view_open(struct tc_slice container, struct tc_arena *arena) {
    struct json_cursor c = {.reader = json_reader(container, arena, JSON_DEPTH_MAX)};
    c.is_object = json_peek(&c.reader) == JSON_OBJECT;
    c.more = (c.is_object ? json_object_begin(&c.reader) : json_array_begin(&c.reader)) == TC_OK;
    return c;
}

bool json_view_next(struct json_cursor *c) {
    if (!c->more)
        return false;
    tc_err err = c->is_object ? json_object_next(&c->reader, &c->more, &c->name)
                              : json_array_next(&c->reader, &c->more);
    c->more = err == TC_OK && c->more && json_raw(&c->reader, &c->value) == TC_OK;
    return c->more;
}

struct tc_slice json_view_member(struct tc_slice object, struct tc_slice name) {
    struct tc_arena arena = {0};
    struct json_cursor c = json_view_open(object, &arena);
    bool found = false;
    while (!found && c.is_object && json_view_next(&c))
        found = tc_slice_eq(c.name, name);
    tc_arena_deinit(&arena);
    return found ? c.value : TC_SLICE_EMPTY;
}

struct tc_slice json_view_get(struct tc_slice object, const char *name) {
    return json_view_member(object, tc_slice_str(name));
}

struct tc_slice json_view_text(struct tc_slice value, struct tc_arena *arena) {
    struct json_reader r = json_reader(value, arena, JSON_DEPTH_MAX);
    struct tc_slice text;
    return json_string(&r, &text) == TC_OK ? text : TC_SLICE_LIT("");
}

bool json_view_copy(struct tc_slice value, char *ret_text, size_t size) {
    struct tc_arena arena = {0};
    struct tc_slice text = json_view_text(value, &arena);
    bool valid = text.len > 0 && text.len < size && memchr(text.data, 0, text.len) == NULL;
    if (valid)
        memcpy(ret_text, text.data, text.len);
    ret_text[valid ? text.len : 0] = '\0';
    tc_arena_deinit(&arena);
    return valid;
}
