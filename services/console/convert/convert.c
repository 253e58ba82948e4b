#include "convert.h"

#include "base/encode.h"
#include "convert_private.h"
#include "core/item/api_limits.h"
#include "transfer/io/compression.h"

enum {
    CHUNK_BYTES = 64 * 1024,
    STATUS_OK = 200,
    STATUS_INVALID = 400,
};

static const struct {
    const char *name;
    tc_err (*run)(struct conversion *c);
} CONVERSIONS[] = {
    {"import", convert__import},
    {"export", convert__export},
    {"plan", convert__plan},
};

tc_err convert__fail(struct conversion *c, const char *why) {
    tc_buf_append_str(&c->why, why);
    return TC_EINVAL;
}

tc_err convert__check_watch(struct conversion *c) {
    if (c->watch != NULL && c->why_stopped == NULL)
        c->why_stopped = c->watch->why_stop(c->watch);
    return c->why_stopped == NULL ? TC_OK : TC_EUNAVAILABLE;
}

tc_err convert__check_size(struct conversion *c, size_t bytes) {
    if (bytes <= (size_t)CONVERT_MEGABYTES_MAX * 1024 * 1024)
        return TC_OK;
    tc_buf_printf(
        &c->why,
        "The data exceeds the console's limit of %d MB. Use tercet import or tercet export.",
        CONVERT_MEGABYTES_MAX);
    return TC_ELIMIT;
}

static tc_err read_key(struct conversion *c, const struct json_node *key) {
    static const enum item_type types[] = {ITEM_S, ITEM_N, ITEM_B};
    struct transfer_attribute a = {.name = json_node_string(key, "name")};
    if (c->key_count == CONVERT_KEYS_MAX)
        return convert__fail(c, "There are too many key attributes.");
    if (a.name.len == 0 || a.name.len > API_NAME_BYTES_MAX)
        return convert__fail(c, "The name of a key attribute is empty or too long.");
    for (size_t i = 0; i < c->key_count; i++)
        if (tc_slice_eq(c->keys[i].name, a.name))
            return convert__fail(c, "A key attribute is listed twice.");
    if (json_node_is(json_node_get(key, "role"), "HASH"))
        a.key = TRANSFER_KEY_HASH;
    if (json_node_is(json_node_get(key, "role"), "RANGE"))
        a.key = TRANSFER_KEY_RANGE;
    a.is_filter = json_node_is(json_node_get(key, "role"), "INLINE_FILTER");
    if (c->key_count == 0 && a.key != TRANSFER_KEY_HASH)
        return convert__fail(c, "The partition key must be listed first.");
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (json_node_is(json_node_get(key, "type"), item_type_name(types[i]))) {
            a.type = types[i];
            c->keys[c->key_count++] = a;
            return TC_OK;
        }
    return convert__fail(c, "The type of a key attribute must be S, N or B.");
}

static tc_err read_all(struct conversion *c, struct transfer_source *source) {
    for (;;) {
        size_t len = 0;
        const tc_err err =
            transfer_source_read(source, tc_buf_reserve(&c->file, CHUNK_BYTES), CHUNK_BYTES, &len);
        if (err != TC_OK)
            return convert__fail(c, transfer_source_why(source, err));
        if (len == 0)
            return TC_OK;
        c->file.len += len;
        TC_TRY(convert__check_watch(c));
        TC_TRY(convert__check_size(c, c->file.len));
    }
}

static tc_err read_file(struct conversion *c, struct tc_slice base64) {
    if (base64.len == 0)
        return TC_OK;
    uint8_t *bytes = tc_arena_alloc(&c->arena, base64.len);
    size_t len = 0;
    if (!tc_base64_decode(base64, bytes, &len))
        return convert__fail(c, "The file is not encoded in base64.");
    struct transfer_memory memory;
    transfer_memory_init(&memory, tc_slice(bytes, len));
    struct transfer_source *plain = transfer_unpack_new(&memory.source, TRANSFER_ANY);
    const tc_err err = read_all(c, plain);
    transfer_unpack_free(plain);
    return err;
}

static tc_err read_request(struct conversion *c, struct tc_slice body) {
    /* A tree can be many times larger than its text, so the arena is bounded while it is built. */
    c->arena.max_bytes = body.len + (size_t)CONVERT_KEYS_MAX * 1024;
    if (json_node_parse(body, &c->arena, &c->request, NULL) != TC_OK)
        return convert__fail(c, "The request is not valid JSON, or has too many values.");
    c->arena.max_bytes = 0;
    const struct json_node *keys = json_node_get(c->request, "keys");
    for (const struct json_node *key = keys ? keys->first : NULL; key; key = key->next)
        TC_TRY(read_key(c, key));
    return read_file(c, json_node_string(c->request, "file"));
}

static tc_err dispatch(struct conversion *c, struct tc_slice name, struct tc_slice body) {
    for (size_t i = 0; i < sizeof CONVERSIONS / sizeof *CONVERSIONS; i++)
        if (tc_slice_eq(name, tc_slice_str(CONVERSIONS[i].name))) {
            TC_TRY(read_request(c, body));
            return CONVERSIONS[i].run(c);
        }
    return convert__fail(c, "The conversion must be import, export or plan.");
}

unsigned convert_run(struct tc_slice name, struct tc_slice body, struct convert_watch *watch,
                     struct tc_buf *out) {
    struct conversion c = {.out = out, .watch = watch};
    const size_t start = out->len;
    const tc_err err = dispatch(&c, name, body);
    if (err != TC_OK) {
        out->len = start;
        tc_buf_append_str(out, "{\"__type\":\"ValidationException\",\"message\":");
        json_put_string(out, c.why_stopped ? tc_slice_str(c.why_stopped) : tc_buf_slice(&c.why));
        tc_buf_append_str(out, "}");
    }
    tc_buf_deinit(&c.why);
    tc_buf_deinit(&c.file);
    tc_arena_deinit(&c.arena);
    return err == TC_OK ? STATUS_OK : STATUS_INVALID;
}
