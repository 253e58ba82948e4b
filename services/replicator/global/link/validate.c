#include "replicator/global/link/validate.h"

#include "base/utf8.h"
#include "core/global/version.h"
#include "core/item/item_fits.h"
#include "core/key/key.h"
#include "core/number/number.h"
#include "proto/bytes.h"
#include "schema/schema.h"

enum {
    KEY_VALUE_AT = 9, /* after the hash and the type */
    KEY_TERMINATOR_BYTES = 2,
};

/* Return a value of the key attribute's type, or of type NULL if the bytes are not one. */
static struct item_value key_value(const Tercet__Pb__KeyAttribute *attribute,
                                   struct tc_slice body) {
    struct item_value v = {.type = ITEM_NULL, .body = body};
    if (strcmp(attribute->type, "S") == 0 && tc_utf8_valid(body))
        v.type = ITEM_S;
    else if (strcmp(attribute->type, "N") == 0 && number_check(body) == TC_OK)
        v.type = ITEM_N;
    else if (strcmp(attribute->type, "B") == 0)
        v.type = ITEM_B;
    return v;
}

/* Decode the values of a key, and append the key that the table gives to those values. */
static tc_err rebuild_key(const Tercet__Pb__TableDescriptor *d, struct tc_slice key,
                          struct tc_buf *out) {
    uint8_t bytes[KEY_BYTES_MAX];
    size_t len = 0, range_at;
    TC_TRY(key_check(key, &range_at));
    if (d->n_keys == 0)
        return TC_EINVAL;
    for (size_t i = KEY_VALUE_AT; i < range_at - KEY_TERMINATOR_BYTES; i += key.data[i] ? 1 : 2)
        bytes[len++] = key.data[i];
    const struct item_value hash = key_value(d->keys[0], tc_slice(len > 0 ? bytes : NULL, len));
    TC_TRY(key_hash_check(hash));
    key_append_hash(out, hash);
    if (d->n_keys > 1) {
        const struct item_value range = key_value(d->keys[1], tc_slice_from(key, range_at));
        TC_TRY(key_range_check(range));
        key_append_range(out, range);
    }
    return TC_OK;
}

static const char *validate_row(const Tercet__Pb__TableDescriptor *d,
                                const Tercet__Pb__GlobalRow *row, struct tc_buf *scratch) {
    const struct tc_slice key = proto_slice(row->key), item = proto_slice(row->item);
    if (row->time_ns > GLOBAL_TIME_NS_MAX)
        return "the time of a version is out of range";
    if (item.len == 0 && row->time_ns == 0)
        return "a deletion has no version";
    if (item.len > 0 && item_check(item) != TC_OK)
        return "an item is malformed";
    if (item.len > 0 && !item_fits(item))
        return "an item exceeds the maximum size";
    tc_buf_clear(scratch);
    const tc_err err =
        item.len > 0 ? schema_key_of_item(d, item, scratch) : rebuild_key(d, key, scratch);
    if (err != TC_OK || !tc_slice_eq(key, tc_buf_slice(scratch)))
        return "a key does not match its item or the table's key schema";
    return NULL;
}

const char *link_validate_rows(const Tercet__Pb__TableDescriptor *d,
                               const Tercet__Pb__RegionRows *rows) {
    struct tc_buf scratch = {0};
    struct tc_slice previous = TC_SLICE_EMPTY;
    const char *problem = NULL;
    for (size_t i = 0; i < rows->n_rows && problem == NULL; i++) {
        const struct tc_slice key = proto_slice(rows->rows[i]->key);
        problem = tc_slice_cmp(previous, key) < 0 ? validate_row(d, rows->rows[i], &scratch)
                                                  : "the keys are not in ascending order";
        previous = key;
    }
    tc_buf_deinit(&scratch);
    return problem;
}
