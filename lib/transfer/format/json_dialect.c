/* The recursion in this file is bounded by the JSON reader's depth limit. */
#include "transfer/format/json_dialect.h"

#include "base/ascii.h"
#include "base/name_text.h"
#include "transfer/format/json_members.h"

#include <stdio.h>

enum {
    NAME_SHOWN_MAX = 100,
    HIVE_ENTRY_END = 2,
    HIVE_NAME_END = 3,
};

typedef tc_err rewrite_value(struct json_reader *r, struct tc_buf *out);

static tc_err copy_value(struct json_reader *r, struct tc_buf *out) {
    struct tc_slice text;
    TC_TRY(json_raw(r, &text));
    tc_buf_append_slice(out, text);
    return TC_OK;
}

static void put_name(struct tc_buf *out, size_t index, struct tc_slice name) {
    if (index > 0)
        tc_buf_append_u8(out, ',');
    json_put_string(out, name);
    tc_buf_append_u8(out, ':');
}

static tc_err rewrite_map(struct json_reader *r, struct tc_buf *out, rewrite_value *rewrite) {
    struct tc_slice name;
    TC_TRY(json_object_begin(r));
    tc_buf_append_u8(out, '{');
    for (size_t i = 0; transfer_next_member(r, &name); i++) {
        put_name(out, i, name);
        TC_TRY(rewrite(r, out));
    }
    tc_buf_append_u8(out, '}');
    return r->err;
}

static tc_err rewrite_list(struct json_reader *r, struct tc_buf *out, rewrite_value *rewrite) {
    TC_TRY(json_array_begin(r));
    tc_buf_append_u8(out, '[');
    for (size_t i = 0; transfer_next_element(r); i++) {
        if (i > 0)
            tc_buf_append_u8(out, ',');
        TC_TRY(rewrite(r, out));
    }
    tc_buf_append_u8(out, ']');
    return r->err;
}

/* ---- typed values */

/* The EMR connector names types after the fields of the Java SDK's AttributeValue: s, sS, bOOL and
 * nULLValue. Some of its versions use lower case throughout. */
static bool find_type(struct tc_slice name, enum item_type *ret) {
    for (int type = ITEM_S; type <= ITEM_BS; type++) {
        *ret = (enum item_type)type;
        if (tc_ascii_eq(name, tc_slice_str(item_type_name(*ret))))
            return true;
    }
    *ret = ITEM_NULL;
    return tc_ascii_eq(name, tc_slice_str("nULLValue"));
}

/* The API ignores unknown members of a value. Here they are errors, because they may be data. */
static tc_err rewrite_typed(struct json_reader *r, struct tc_buf *out) {
    struct tc_slice name;
    size_t count = 0;
    TC_TRY(json_object_begin(r));
    tc_buf_append_u8(out, '{');
    while (transfer_next_member(r, &name)) {
        enum item_type type;
        if (json_peek(r) == JSON_NULL) { /* some SDKs write all the unused types */
            TC_TRY(json_null(r));
            continue;
        }
        if (!find_type(name, &type))
            return TC_ETYPE;
        put_name(out, count++, tc_slice_str(item_type_name(type)));
        TC_TRY(type == ITEM_M   ? rewrite_map(r, out, rewrite_typed)
               : type == ITEM_L ? rewrite_list(r, out, rewrite_typed)
                                : copy_value(r, out));
    }
    tc_buf_append_u8(out, '}');
    return count == 1 ? r->err : TC_ETYPE;
}

/* ---- plain values */

static tc_err wrap_value(struct json_reader *r, struct tc_buf *out, const char *before,
                         const char *after) {
    tc_buf_append_str(out, before);
    TC_TRY(copy_value(r, out));
    tc_buf_append_str(out, after);
    return TC_OK;
}

static tc_err rewrite_plain(struct json_reader *r, struct tc_buf *out) {
    switch (json_peek(r)) {
    case JSON_STRING:
        return wrap_value(r, out, "{\"S\":", "}");
    case JSON_NUMBER:
        return wrap_value(r, out, "{\"N\":\"", "\"}");
    case JSON_TRUE:
    case JSON_FALSE:
        return wrap_value(r, out, "{\"BOOL\":", "}");
    case JSON_NULL:
        tc_buf_append_str(out, "{\"NULL\":true}");
        return json_null(r);
    case JSON_OBJECT:
        tc_buf_append_str(out, "{\"M\":");
        TC_TRY(rewrite_map(r, out, rewrite_plain));
        break;
    case JSON_ARRAY:
        tc_buf_append_str(out, "{\"L\":");
        TC_TRY(rewrite_list(r, out, rewrite_plain));
        break;
    case JSON_END:
        return TC_EINVAL;
    }
    tc_buf_append_u8(out, '}');
    return TC_OK;
}

static bool can_hold(enum item_type type, enum json_type json) {
    if (type == ITEM_S || type == ITEM_N || type == ITEM_B)
        return json == JSON_STRING;
    if (type == ITEM_BOOL || type == ITEM_NULL)
        return json == JSON_TRUE || json == JSON_FALSE;
    return json == (type == ITEM_M ? JSON_OBJECT : JSON_ARRAY);
}

/* Return true if the value is or contains an object such as {"N":"1"}. Otherwise consume it. */
static bool has_typed_value(struct json_reader *r) {
    struct tc_slice name;
    if (json_array_begin(r) == TC_OK) {
        while (transfer_next_element(r))
            if (has_typed_value(r))
                return true;
        return false;
    }
    if (json_object_begin(r) != TC_OK) {
        TC_IGNORE(json_skip(r)); /* the syntax is valid */
        return false;
    }
    bool typed = false;
    for (size_t i = 0; transfer_next_member(r, &name); i++) {
        enum item_type type;
        typed = i == 0 && find_type(name, &type) && transfer_is_named(name, item_type_name(type)) &&
                can_hold(type, json_peek(r));
        if (has_typed_value(r))
            return true;
    }
    return typed;
}

static tc_err rewrite_plain_attribute(const struct transfer_rewrite *how, struct tc_slice name,
                                      struct json_reader *r, struct tc_buf *out) {
    struct json_reader ahead = *r;
    if (json_peek(r) != JSON_STRING)
        return how->reject_ambiguous && has_typed_value(&ahead) ? TC_ETYPE : rewrite_plain(r, out);
    for (size_t i = 0; i < how->attribute_count; i++)
        if (how->attributes[i].type == ITEM_B && tc_slice_eq(how->attributes[i].name, name))
            return wrap_value(r, out, "{\"B\":", "}");
    return rewrite_plain(r, out);
}

/* ---- items */

tc_err transfer_dialect_rewrite(const struct transfer_rewrite *how, struct json_reader r,
                                struct tc_buf *out, char *why) {
    const bool plain = how->dialect == TRANSFER_DIALECT_PLAIN;
    struct tc_slice name;
    size_t count = 0;
    tc_buf_append_u8(out, '{');
    for (bool more = transfer_first_member(&r, &name); more;
         more = transfer_next_member(&r, &name)) {
        put_name(out, count++, name);
        if ((plain ? rewrite_plain_attribute(how, name, &r, out) : rewrite_typed(&r, out)) == TC_OK)
            continue;
        (void)snprintf(
            why, TRANSFER_WHY_BYTES, "the attribute \"%.*s\" %s", (int)NAME_SHOWN_MAX,
            tc_name_text(name).text,
            plain
                ? "looks like DynamoDB JSON, but the row's key is plain JSON; use one notation, or "
                  "pass --format json to import such values as maps"
                : "is not DynamoDB JSON; give each value exactly one type, as in {\"S\":\"text\"}, "
                  "or load a file without any types with `tercet import --format json`");
        return TC_EINVAL;
    }
    tc_buf_append_u8(out, '}');
    return TC_OK;
}

tc_err transfer_dialect_from_hive(struct tc_slice line, struct tc_buf *out) {
    tc_buf_append_u8(out, '{');
    for (size_t i = 0; line.len > 0; i++) {
        struct tc_slice value = tc_slice_cut(&line, HIVE_ENTRY_END);
        put_name(out, i, tc_slice_cut(&value, HIVE_NAME_END));
        if (value.len == 0 || value.data[0] != '{')
            return TC_EINVAL;
        tc_buf_append_slice(out, value);
    }
    tc_buf_append_u8(out, '}');
    return TC_OK;
}
