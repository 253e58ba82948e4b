/* The model's items as DynamoDB JSON, spelled as the seed's profile says. */
#include "base/minmax.h"
#include "core/item/item.h"
#include "core/json/json.h"
#include "core/key/key.h"
#include "sim/suite/lifetime/vectors.h"
#include "sim/suite/lifetime/world.h"

#include <inttypes.h>
#include <string.h>

enum {
    BODY_OFFSETS = 4096,
    NO_VECTOR_PERIOD = 7,
    LIST_BYTES = 3, /* and one for each element */
};

/* ---- writing; each function returns the size of the value by DynamoDB's rules */

static size_t write_number(struct tc_buf *b, uint64_t number) {
    size_t size = 1;
    tc_buf_printf(b, "{\"N\":\"%" PRIu64 "\"}", number);
    while (number > 0 && number % 100 == 0)
        number /= 100;
    for (; number > 0; number /= 100)
        size++;
    return size;
}

static void append_repeated(struct tc_buf *b, struct tc_slice text, size_t count) {
    const size_t len = text.len * count;
    uint8_t *to = tc_buf_extend(b, len);
    memcpy(to, text.data, text.len);
    for (size_t done = text.len; done < len; done *= 2)
        memcpy(to + done, to, min_u64(done, len - done));
}

/* Write the letter and the number. With long keys, fill the string up to long_bytes. Index keys
 * have no letter, and never zeros, which can exceed the limit in docs/using/compatibility.md. */
static size_t write_key_string(struct tc_buf *b, const char *letter, uint32_t number,
                               size_t long_bytes) {
    const struct tc_slice filler =
        tc_slice_str(life_profile.zeros_in_keys && letter[0] ? "\\u0000" : "~");
    char text[16];
    size_t size = (size_t)snprintf(text, sizeof text, "%s%u", letter, number);
    tc_buf_printf(b, "{\"S\":\"%s", text);
    if (life_profile.long_keys && size < long_bytes) {
        append_repeated(b, filler, long_bytes - size);
        size = long_bytes;
    }
    tc_buf_append_str(b, "\"}");
    return size;
}

/* A body is a part of one random text, so that misplaced bytes are noticed. */
static size_t write_body(struct tc_buf *b, const struct life_item *item) {
    static char text[ITEM_BYTES_MAX + BODY_OFFSETS];
    if (text[0] == 0) {
        struct tc_prng prng = tc_prng(1);
        for (size_t i = 0; i < sizeof text; i++)
            text[i] = (char)('a' + tc_prng_below(&prng, 26));
    }
    tc_buf_append_str(b, "{\"S\":\"");
    tc_buf_append(b, text + item->stamp % BODY_OFFSETS, item->body_bytes);
    tc_buf_append_str(b, "\"}");
    return item->body_bytes;
}

static size_t write_index_key(struct tc_buf *b, unsigned attribute, uint8_t value) {
    const size_t long_bytes = attribute == LIFE_LOCAL ? KEY_RANGE_BYTES_MAX : KEY_HASH_BYTES_MAX;
    if (value == LIFE_NUMBER)
        return write_number(b, value);
    return write_key_string(b, "", value, value == 1 ? 0 : long_bytes);
}

static size_t write_elements(struct tc_buf *b, uint32_t key, uint32_t stamp, uint32_t count) {
    size_t size = 0;
    for (uint32_t i = 0; i < count; i++) {
        const int element = life_vector_element(key, stamp, i);
        tc_buf_printf(b, "%s{\"N\":\"%d\"}", i ? "," : "", element);
        size += 2U + (element != 0) + (element < 0);
    }
    return size;
}

void life_vector_write(struct tc_buf *b, uint32_t key, uint32_t stamp) {
    tc_buf_append_u8(b, '[');
    (void)write_elements(b, key, stamp, life_profile.dimensions);
    tc_buf_append_u8(b, ']');
}

/* It is no list, is too short, or has a wrong element. It does not depend on the stamp, so that an
 * update can leave it unchanged. */
static size_t write_invalid_vector(struct tc_buf *b, uint32_t key) {
    if (key % 3 == 0)
        return write_number(b, key);
    tc_buf_append_str(b, "{\"L\":[");
    size_t size = LIST_BYTES + write_elements(b, key, /* stamp= */ 1, life_profile.dimensions - 1);
    if (key % 3 == 1) {
        tc_buf_append_str(b, life_profile.dimensions > 1 ? "," : "");
        size += 1 + write_key_string(b, "", key, 0);
    }
    tc_buf_append_str(b, "]}");
    return size;
}

static size_t write_vector(struct tc_buf *b, uint32_t key, const struct life_item *item) {
    if (item->attributes[LIFE_SPOILER] == LIFE_NUMBER)
        return write_invalid_vector(b, key);
    tc_buf_append_str(b, "{\"L\":[");
    const size_t size = LIST_BYTES + write_elements(b, key, item->stamp, life_profile.dimensions);
    tc_buf_append_str(b, "]}");
    return size;
}

size_t life_value_write(struct tc_buf *b, unsigned attribute, uint32_t key,
                        const struct life_item *item) {
    const uint32_t partition = life_profile.one_partition_key ? 0 : key % LIFE_PARTITION_KEYS;
    switch (attribute) {
    case LIFE_PARTITION_KEY:
        return write_key_string(b, "p", partition, partition % 2 ? 0 : KEY_HASH_BYTES_MAX);
    case LIFE_SORT_KEY:
        return life_profile.long_keys
                   ? write_key_string(b, "k", key, key % 3 == 2 ? 0 : KEY_RANGE_BYTES_MAX)
                   : write_number(b, key);
    case LIFE_EXPIRES:
        return write_number(b, item->expires_s);
    case LIFE_STAMP:
        return write_number(b, item->stamp);
    case LIFE_BODY:
        return write_body(b, item);
    case LIFE_VECTOR:
        return write_vector(b, key, item);
    default:
        return write_index_key(b, attribute, item->attributes[attribute]);
    }
}

bool life_item_has(const struct life_item *item, unsigned attribute) {
    switch (attribute) {
    case LIFE_PARTITION_KEY:
    case LIFE_SORT_KEY:
        return true;
    case LIFE_EXPIRES:
        return item->expires_s != 0;
    case LIFE_STAMP:
        return item->stamp != 0;
    case LIFE_BODY:
        return item->body_bytes != 0;
    case LIFE_VECTOR:
        return life_profile.dimensions > 0 && (item->stamp % NO_VECTOR_PERIOD != 0 ||
                                               item->attributes[LIFE_SPOILER] == LIFE_NUMBER);
    default:
        return item->attributes[attribute] != LIFE_ABSENT;
    }
}

static size_t write_item(struct tc_buf *b, uint32_t key, const struct life_item *item) {
    size_t size = 0;
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++)
        if (life_item_has(item, i)) {
            tc_buf_printf(b, "%c%s:", size ? ',' : '{', life_attribute_json(i));
            size += life_attribute_name(i).len + life_value_write(b, i, key, item);
        }
    tc_buf_append_u8(b, '}');
    return size;
}

void life_item_write(struct tc_buf *b, uint32_t key, const struct life_item *item) {
    (void)write_item(b, key, item);
}

void life_key_write(struct tc_buf *b, uint32_t key) {
    life_item_write(b, key, &(struct life_item){0});
}

uint32_t life_body_room(const struct life_table *t, uint32_t key, const struct life_item *item) {
    struct tc_buf b = {0};
    const size_t used = write_item(&b, key, item) + life_attribute_name(LIFE_BODY).len;
    tc_buf_deinit(&b);
    const bool counts_twice =
        t->indexes >> LIFE_LOCAL & 1 && life_item_is_indexed(item, LIFE_LOCAL);
    return (uint32_t)((counts_twice ? ITEM_BYTES_MAX / 2 : ITEM_BYTES_MAX) - used);
}

/* ---- reading */

/* Return false if a name is unknown or occurs twice. */
static bool split_item(struct tc_slice json, struct tc_slice ret_values[LIFE_ATTRIBUTES]) {
    struct tc_arena arena = {0};
    struct json_reader r = json_reader(json, &arena, JSON_DEPTH_MAX);
    struct tc_slice name;
    bool more = true, ok = json_object_begin(&r) == TC_OK;
    while (ok && json_object_next(&r, &more, &name) == TC_OK && more) {
        const unsigned i = life_attribute_find(name);
        ok = i < LIFE_ATTRIBUTES && ret_values[i].len == 0 && json_raw(&r, &ret_values[i]) == TC_OK;
    }
    tc_arena_deinit(&arena);
    return ok && !more;
}

/* The first number in a value of any type; 0 if the value is empty. */
static uint64_t number_in(struct tc_slice value) {
    uint64_t number = 0;
    size_t at = 0;
    while (at < value.len && (value.data[at] < '0' || value.data[at] > '9'))
        at++;
    for (; at < value.len && value.data[at] >= '0' && value.data[at] <= '9'; at++)
        number = number * 10 + (uint64_t)(value.data[at] - '0');
    return number;
}

static bool has_values(const struct tc_slice values[LIFE_ATTRIBUTES], uint32_t key,
                       const struct life_item *item, unsigned attributes) {
    struct tc_buf again = {0};
    bool ok = true;
    for (unsigned i = 0; ok && i < LIFE_ATTRIBUTES; i++) {
        tc_buf_clear(&again);
        if (attributes >> i & 1 && life_item_has(item, i))
            (void)life_value_write(&again, i, key, item);
        ok = tc_slice_eq(tc_buf_slice(&again), values[i]);
    }
    tc_buf_deinit(&again);
    return ok;
}

bool life_item_read(struct tc_slice json, uint32_t *ret_key, struct life_item *ret_item) {
    struct tc_slice values[LIFE_ATTRIBUTES] = {0};
    const bool ok = split_item(json, values);
    *ret_key = (uint32_t)number_in(values[LIFE_SORT_KEY]);
    *ret_item = (struct life_item){.stamp = (uint32_t)number_in(values[LIFE_STAMP]),
                                   .expires_s = number_in(values[LIFE_EXPIRES])};
    if (values[LIFE_BODY].len > 0)
        ret_item->body_bytes = (uint32_t)(values[LIFE_BODY].len - strlen("{'S':''}"));
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        ret_item->attributes[i] = (uint8_t)number_in(values[i]);
    return ok && *ret_key < LIFE_KEYS && ret_item->body_bytes <= ITEM_BYTES_MAX &&
           has_values(values, *ret_key, ret_item, /* attributes= */ ~0U);
}

bool life_item_find(struct tc_slice json, const struct life_content *table, unsigned attributes,
                    uint32_t *ret_key) {
    struct tc_slice values[LIFE_ATTRIBUTES] = {0};
    const bool ok = split_item(json, values);
    *ret_key = (uint32_t)number_in(values[LIFE_SORT_KEY]);
    return ok && *ret_key < LIFE_KEYS &&
           has_values(values, *ret_key, &table->items[*ret_key], attributes);
}
