#include "transfer/format/dynamodb_json.h"

#include "base/name_text.h"
#include "transfer/format/json_members.h"

#include <stdarg.h>
#include <stdio.h>

enum {
    LINE_DEPTH = JSON_ITEM_DEPTH + 2,
    EXCERPT_BYTES = 20,
};

/* An image's position in j->images. It is an offset because the buffer can be reallocated. */
struct span {
    size_t at, len;
    bool present;
};

struct line {
    struct span item, keys, new_image, old_image;
    bool any; /* at least one member has been read */
    bool has_time;
    uint64_t written_us;
};

void transfer_json_deinit(struct transfer_json *j) {
    json_item_deinit(&j->reader);
    tc_arena_deinit(&j->arena);
    tc_buf_deinit(&j->images);
}

__attribute__((format(printf, 2, 3))) static tc_err reject_line(struct transfer_json *j,
                                                                const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(j->why, sizeof j->why, fmt, args);
    va_end(args);
    return TC_EINVAL;
}

static tc_err reject_invalid_json(struct transfer_json *j, const struct json_reader *r) {
    if (r->err == TC_ELIMIT)
        return reject_line(j, "the JSON is nested too deeply");
    const uint8_t *at = r->start + r->error_offset;
    int len = 0;
    while (at + len < r->end && len < EXCERPT_BYTES && at[len] >= ' ' && at[len] <= '~')
        len++;
    return reject_line(j, "invalid JSON at byte %zu of the row%s%.*s", r->error_offset + 1,
                       len > 0 ? ", before: " : "", len, (const char *)at);
}

tc_err transfer_json_check_syntax(struct transfer_json *j, struct tc_slice text) {
    struct json_reader r = json_reader(text, &j->arena, JSON_DEPTH_MAX);
    return json_skip(&r) == TC_OK && json_end(&r) == TC_OK ? TC_OK : reject_invalid_json(j, &r);
}

/* ---- reading */

static tc_err read_image(struct transfer_json *j, struct json_reader *r, const char *name,
                         struct span *ret) {
    struct json_diag diag = {0};
    if (ret->present)
        return reject_line(j, "%s appears twice; remove one of them", name);
    ret->at = j->images.len;
    if (json_item_read(&j->reader, r, &j->images, &diag) != TC_OK)
        return diag.text[0] ? reject_line(j, "%s: %s", name, diag.text) : reject_invalid_json(j, r);
    ret->len = j->images.len - ret->at;
    ret->present = true;
    return TC_OK;
}

/* Parse the Metadata member, which has the form of an item:
 * {"WriteTimestampMicros":{"N":"1680109764000000"}}. */
static tc_err read_metadata(struct transfer_json *j, struct json_reader *r, struct line *l) {
    struct span span = {0};
    struct item_value v;
    TC_TRY(read_image(j, r, "Metadata", &span));
    const struct tc_slice metadata = tc_slice(j->images.data + span.at, span.len);
    if (!item_get(metadata, TC_SLICE_LIT("WriteTimestampMicros"), &v) || v.type != ITEM_N)
        return reject_line(j, "Metadata has no WriteTimestampMicros");
    struct tc_buf text = {0};
    json_item_write_value(&text, v); /* {"N":"..."} */
    tc_err err = TC_OK;
    for (size_t i = 6; i + 2 < text.len && err == TC_OK; i++) {
        const uint8_t c = text.data[i];
        if (c < '0' || c > '9' || l->written_us > UINT64_MAX / 10 - 1)
            err = reject_line(
                j,
                "WriteTimestampMicros is not a valid timestamp; expected microseconds since 1970");
        else
            l->written_us = l->written_us * 10 + (uint64_t)(c - '0');
    }
    tc_buf_deinit(&text);
    l->has_time = true;
    return err;
}

/* Returns TC_ETYPE if the line's first member is unknown, so the line may be a bare item. */
static tc_err read_member(struct transfer_json *j, struct json_reader *r, struct tc_slice key,
                          struct line *l) {
    static const struct {
        const char *name;
        size_t offset;
    } IMAGES[] = {
        {"Item", offsetof(struct line, item)},
        {"Keys", offsetof(struct line, keys)},
        {"NewImage", offsetof(struct line, new_image)},
        {"OldImage", offsetof(struct line, old_image)},
    };
    for (size_t i = 0; i < sizeof IMAGES / sizeof *IMAGES; i++)
        if (tc_slice_eq(key, tc_slice_str(IMAGES[i].name)))
            return read_image(j, r, IMAGES[i].name,
                              (struct span *)(void *)((char *)l + IMAGES[i].offset));
    if (tc_slice_eq(key, TC_SLICE_LIT("Metadata")))
        return read_metadata(j, r, l);
    if (!l->any)
        return TC_ETYPE;
    return reject_line(j, "unexpected member \"%.100s\"; expected {\"Item\":{...}}",
                       tc_name_text(key).text);
}

static tc_err read_line(struct transfer_json *j, struct tc_slice text, struct line *l) {
    struct json_reader r = json_reader(text, &j->arena, LINE_DEPTH);
    tc_err err = json_object_begin(&r);
    if (err == TC_ETYPE)
        return reject_line(j,
                           "the line is not a JSON object; expected one {\"Item\":{...}} per line");
    for (bool more = err == TC_OK; more;) {
        struct tc_slice key;
        err = json_object_next(&r, &more, &key);
        if (err != TC_OK)
            break;
        if (more)
            TC_TRY(read_member(j, &r, key, l));
        l->any = true;
    }
    if (err == TC_OK)
        err = json_end(&r);
    return err == TC_OK ? TC_OK : reject_invalid_json(j, &r);
}

/* Parse an item that has no {"Item":...} wrapper. */
static tc_err read_bare_item(struct transfer_json *j, struct tc_slice text, struct line *l) {
    struct json_reader r = json_reader(text, &j->arena, LINE_DEPTH);
    TC_TRY(read_image(j, &r, "Item", &l->item));
    return json_end(&r) == TC_OK ? TC_OK : reject_invalid_json(j, &r);
}

static struct tc_slice image_slice(const struct transfer_json *j, const struct span *s) {
    return s->present ? tc_slice(j->images.data + s->at, s->len) : TC_SLICE_EMPTY;
}

tc_err transfer_json_read(struct transfer_json *j, struct tc_slice line,
                          struct transfer_record *ret_record) {
    struct line l = {0};
    tc_arena_reset(&j->arena);
    tc_buf_clear(&j->images);
    tc_err err = read_line(j, line, &l);
    if (err == TC_ETYPE)
        err = read_bare_item(j, line, &l);
    if (err != TC_OK)
        return err;
    const bool is_change =
        l.keys.present || l.has_time || l.new_image.present || l.old_image.present;
    if (is_change == l.item.present)
        return reject_line(j, is_change
                                  ? "the line has both an Item and members of a change record; it "
                                    "must have only one of the two"
                                  : "the line has no Item; expected {\"Item\":{...}}");
    if (is_change && !(l.keys.present && l.has_time))
        return reject_line(j, "a change record must have both Keys and Metadata");
    *ret_record = (struct transfer_record){
        .is_change = is_change,
        .item = image_slice(j, is_change ? &l.new_image : &l.item),
        .keys = image_slice(j, &l.keys),
        .old = image_slice(j, &l.old_image),
        .written_us = l.written_us,
    };
    return TC_OK;
}

/* ---- bulk puts */

struct put {
    struct span item, names, values;
    struct tc_slice condition;
};

/* Read {"#n":"name",...} as an item of strings. */
static tc_err read_names(struct transfer_json *j, struct json_reader *r, struct span *ret) {
    struct tc_buf typed = {0};
    struct tc_slice placeholder, name = TC_SLICE_EMPTY;
    tc_err err = json_object_begin(r);
    json_begin(&typed);
    while (err == TC_OK && transfer_next_member(r, &placeholder)) {
        err = json_string(r, &name);
        if (err != TC_OK)
            break;
        json_add_name(&typed, placeholder);
        json_begin(&typed);
        json_add_string(&typed, "S", name);
        json_close(&typed, "}");
    }
    json_close(&typed, "}");
    struct json_reader item = json_reader(tc_buf_slice(&typed), &j->arena, LINE_DEPTH);
    err = err == TC_OK ? read_image(j, &item, "ExpressionAttributeNames", ret)
                       : reject_line(j, "ExpressionAttributeNames must be an object of strings");
    tc_buf_deinit(&typed);
    return err;
}

static tc_err read_put_member(struct transfer_json *j, struct json_reader r, struct tc_slice name,
                              struct put *p) {
    if (transfer_is_named(name, "Item"))
        return read_image(j, &r, "Item", &p->item);
    if (transfer_is_named(name, "ExpressionAttributeNames"))
        return read_names(j, &r, &p->names);
    if (transfer_is_named(name, "ExpressionAttributeValues"))
        return read_image(j, &r, "ExpressionAttributeValues", &p->values);
    if (transfer_is_named(name, "ConditionExpression"))
        return p->condition.data == NULL && json_string(&r, &p->condition) == TC_OK
                   ? TC_OK
                   : reject_line(j, "ConditionExpression must be a single string");
    TC_IGNORE(reject_line(j, "unexpected member \"%s\"; expected Item and an optional condition",
                          tc_name_text(name).text));
    return TC_ECORRUPT;
}

tc_err transfer_json_read_put(struct transfer_json *j, struct tc_slice line,
                              struct transfer_record *ret_record) {
    struct put p = {0};
    struct tc_slice name;
    bool valid = true;
    tc_arena_reset(&j->arena);
    tc_buf_clear(&j->images);
    if (transfer_json_check_syntax(j, line) != TC_OK)
        return TC_ECORRUPT;
    struct json_reader r = json_reader(line, &j->arena, JSON_DEPTH_MAX);
    for (bool more = transfer_first_member(&r, &name); more;
         more = transfer_skip_member(&r, &name)) {
        const tc_err err = read_put_member(j, r, name, &p);
        if (err == TC_ECORRUPT)
            return err;
        valid &= err == TC_OK;
    }
    if (!valid)
        return TC_EINVAL;
    if (!p.item.present)
        return reject_line(j, "the line has no Item; expected {\"Item\":{...}}");
    *ret_record = (struct transfer_record){.item = image_slice(j, &p.item),
                                           .condition = p.condition,
                                           .names = image_slice(j, &p.names),
                                           .values = image_slice(j, &p.values)};
    return TC_OK;
}

/* ---- writing */

static void write_image(struct tc_buf *out, const char *name, struct tc_slice item) {
    if (item.len == 0)
        return;
    json_add_item(out, name, item);
}

void transfer_json_write(struct tc_buf *out, const struct transfer_record *r) {
    if (r->is_change) {
        tc_buf_append_str(out, "{\"Metadata\":{\"WriteTimestampMicros\":{\"N\":\"");
        json_put_u64(out, r->written_us);
        tc_buf_append_str(out, "\"}}");
        write_image(out, "Keys", r->keys);
        write_image(out, "NewImage", r->item);
        write_image(out, "OldImage", r->old);
    } else {
        tc_buf_append_str(out, "{\"Item\":");
        json_item_write(out, r->item);
    }
    tc_buf_append_str(out, "}\n");
}
