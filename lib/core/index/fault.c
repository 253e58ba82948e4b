/* Validates an item against the table's indexes, and formats DynamoDB's error messages. */
#include "core/index/index_private.h"

#include "base/name_text.h"
#include "core/index/index_range.h"
#include "core/index/index_vector.h"
#include "core/key/key.h"
#include "core/number/number_float.h"

#define INVALID "One or more parameter values were invalid"

/* Get an attribute of the item, unless `kept` has the same value. */
static bool get_changed(struct tc_slice item, struct tc_slice kept, struct tc_slice name,
                        struct item_value *ret) {
    struct item_value before;
    return item_get(item, name, ret) && !(kept.len && item_get(kept, name, &before) &&
                                          tc_slice_eq(ret->encoded, before.encoded));
}

/* Check one key attribute and add its length to *bytes. A missing attribute is valid, because
 * indexes are sparse. */
static enum index_fault_kind attr_fault(struct tc_slice item, struct tc_slice kept,
                                        const struct index_attr *attr, size_t *bytes,
                                        enum item_type *ret_type) {
    struct item_value v;
    if (!get_changed(item, kept, attr->name, &v))
        return INDEX_FAULT_NONE;
    *ret_type = v.type;
    if (v.type != attr->type)
        return INDEX_FAULT_TYPE;
    *bytes += v.body.len;
    return v.body.len ? INDEX_FAULT_NONE : INDEX_FAULT_EMPTY;
}

static bool attrs_check(struct tc_slice item, struct tc_slice kept, const struct index_attr *attrs,
                        size_t count, size_t bytes_max, struct index_fault *ret) {
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        ret->attr = &attrs[i];
        ret->kind = attr_fault(item, kept, &attrs[i], &bytes, &ret->type);
        ret->bytes = bytes;
        if (ret->kind == INDEX_FAULT_NONE && bytes > bytes_max)
            ret->kind =
                bytes_max == KEY_HASH_BYTES_MAX ? INDEX_FAULT_HASH_LONG : INDEX_FAULT_RANGE_LONG;
        if (ret->kind != INDEX_FAULT_NONE)
            return false;
    }
    return true;
}

bool index__vector_attrs_check(const struct index_schema *s, const struct index_def *def,
                               struct tc_slice item, struct tc_slice kept,
                               struct index_fault *ret) {
    struct item_value v;
    if (get_changed(item, kept, def->vector.attribute, &v) &&
        !index_vector_check(v, def->vector.dimensions, ret))
        return false;
    for (size_t i = 0; i < def->vector.filter_count; i++) {
        const struct index_attr *attr = &s->filters[def->vector.filter_at + i];
        if (get_changed(item, kept, attr->name, &v) && v.type != attr->type) {
            *ret = (struct index_fault){
                .kind = INDEX_FAULT_TYPE, .def = def, .attr = attr, .type = v.type};
            return false;
        }
    }
    return true;
}

static bool are_sound(struct tc_slice item, const struct index_attr *attrs, size_t count) {
    struct item_value v;
    for (size_t i = 0; i < count; i++)
        if (!item_get(item, attrs[i].name, &v) || !index_value_ok(&attrs[i], v))
            return false;
    return true;
}

static bool are_unchanged(struct tc_slice item, struct tc_slice kept,
                          const struct index_attr *attrs, size_t count) {
    struct item_value v, before;
    for (size_t i = 0; i < count; i++)
        if (!item_get(item, attrs[i].name, &v) || !item_get(kept, attrs[i].name, &before) ||
            !tc_slice_eq(v.encoded, before.encoded))
            return false;
    return true;
}

/* Reject valid key attributes whose row key is too long, unless the item already had them. */
static bool length_check(const struct index_schema *s, const struct index_def *d,
                         struct tc_slice item, struct tc_slice kept, struct tc_slice base_key,
                         struct index_fault *ret) {
    struct tc_buf key = {0};
    if (index_is_vector(d))
        return true; /* a single key attribute always fits */
    if (kept.len && are_unchanged(item, kept, d->hash, d->hash_count) &&
        are_unchanged(item, kept, d->range, d->range_count))
        return true;
    const bool fits = index_row_key(s, d, item, base_key, &key) ||
                      !are_sound(item, d->hash, d->hash_count) ||
                      !are_sound(item, d->range, d->range_count);
    tc_buf_deinit(&key);
    /* The attributes that an update keeps also count toward the size limit of a key. */
    if (!fits &&
        attrs_check(item, TC_SLICE_EMPTY, d->hash, d->hash_count, KEY_HASH_BYTES_MAX, ret) &&
        attrs_check(item, TC_SLICE_EMPTY, d->range, d->range_count, KEY_RANGE_BYTES_MAX, ret))
        ret->kind = INDEX_FAULT_KEY_LONG;
    return fits;
}

/* Check the combined size of the item and its row in a local index. A row is never larger than its
 * item, so small items need no check. */
static bool size_check(const struct index_schema *s, const struct index_def *d,
                       struct tc_slice item, uint64_t item_bytes, struct tc_slice base_key,
                       struct index_fault *ret) {
    struct tc_buf key = {0}, row = {0};
    if (d->global || 2 * item_bytes <= ITEM_BYTES_MAX)
        return true;
    bool fits = true;
    if (index_row_key(s, d, item, base_key, &key)) {
        index_row_item(s, d, item, &row);
        fits = item_bytes + item_size_bytes(tc_buf_slice(&row)) <= ITEM_BYTES_MAX;
    }
    tc_buf_deinit(&key);
    tc_buf_deinit(&row);
    if (!fits)
        ret->kind = INDEX_FAULT_ITEM_LONG;
    return fits;
}

/* If several indexes reject the item, report the first one by name, as DynamoDB does. */
static bool keys_check(const struct index_schema *s, struct tc_slice item, struct tc_slice kept,
                       struct index_fault *ret) {
    for (size_t i = 0; i < s->def_count; i++) {
        const struct index_def *d = &s->defs[i];
        struct index_fault f = {.def = d};
        if (((index_is_vector(d) && !index__vector_attrs_check(s, d, item, kept, &f)) ||
             !attrs_check(item, kept, d->hash, d->hash_count, KEY_HASH_BYTES_MAX, &f) ||
             !attrs_check(item, kept, d->range, d->range_count, KEY_RANGE_BYTES_MAX, &f)) &&
            (ret->kind == INDEX_FAULT_NONE || tc_slice_cmp(d->name, ret->def->name) < 0))
            *ret = f;
    }
    return ret->kind == INDEX_FAULT_NONE;
}

bool index_item_check(const struct index_schema *s, struct tc_slice item, struct tc_slice kept,
                      struct tc_slice base_key, struct index_fault *ret_fault) {
    const uint64_t item_bytes = index_schema_has_local(s) ? item_size_bytes(item) : 0;
    *ret_fault = (struct index_fault){0};
    if (!keys_check(s, item, kept, ret_fault))
        return false;
    for (size_t i = 0; i < s->def_count; i++) {
        const struct index_def *d = &s->defs[i];
        ret_fault->def = d;
        if (!length_check(s, d, item, kept, base_key, ret_fault) ||
            !size_check(s, d, item, item_bytes, base_key, ret_fault))
            return false;
    }
    return true;
}

static void text_vector(const struct index_fault *f, struct tc_buf *out) {
    const bool is_number = f->kind == INDEX_FAULT_VECTOR_ELEMENT && f->value.type == ITEM_N;
    const char *what = f->kind == INDEX_FAULT_VECTOR_SIZE ? "size" : is_number ? "value" : "type";
    tc_buf_printf(out, INVALID ". Invalid %s for parameter %s", what,
                  tc_name_text(f->def->vector.attribute).text);
    if (f->kind == INDEX_FAULT_VECTOR_TYPE) {
        tc_buf_append_str(out, ", Expected: 32-bit floating point number list");
    } else if (f->kind == INDEX_FAULT_VECTOR_SIZE) {
        tc_buf_printf(out, ", Expected: %u, Actual: %zu", f->def->vector.dimensions,
                      (size_t)item_value_count(f->value));
    } else if (is_number) {
        tc_buf_printf(out, "[%zu], Value: ", f->position);
        number_append_scientific(out, f->value.body);
        tc_buf_append_str(out, " is outside valid range [-3.4028235E38, 3.4028235E38].");
    } else {
        tc_buf_printf(out, "[%zu], Expected: 32-bit floating point number, Actual: %s.",
                      f->position, item_type_name(f->value.type));
    }
    tc_buf_printf(out, " IndexName: %.*s", TC_SLICE_ARGS(f->def->name));
}

static void text_type(const struct index_fault *f, struct tc_buf *out) {
    tc_buf_printf(out,
                  index_is_vector(f->def) ? INVALID
                      ". Attribute '%s' type mismatch. Expected: %s, Actual: %s. IndexName: %.*s"
                                          : INVALID
                      ": Type mismatch for Index Key %s Expected: %s Actual: %s IndexName: %.*s",
                  tc_name_text(f->attr->name).text, item_type_name(f->attr->type),
                  item_type_name(f->type), TC_SLICE_ARGS(f->def->name));
}

static void text_empty(const struct index_fault *f, bool updated, struct tc_buf *out) {
    const char *what = f->type == ITEM_B ? "binary" : "string";
    if (updated)
        tc_buf_printf(out,
                      "One or more parameter values are not valid. The update expression attempted "
                      "to update a secondary index key to a value that is not supported. The "
                      "AttributeValue for a key attribute cannot contain an empty %s value.",
                      what);
    else
        tc_buf_printf(out,
                      "One or more parameter values are not valid. A value specified for a "
                      "secondary index key is not supported. The AttributeValue for a key "
                      "attribute cannot contain an empty %s value. IndexName: %.*s, IndexKey: %s",
                      what, TC_SLICE_ARGS(f->def->name), tc_name_text(f->attr->name).text);
}

static void text_long(const struct index_fault *f, bool updated, size_t bytes_max,
                      struct tc_buf *out) {
    if (updated)
        tc_buf_append_str(out, "The update expression attempted to update the secondary index key "
                               "beyond allowed size limits");
    else
        tc_buf_printf(out,
                      INVALID ": Size limit exceeded for Index "
                              "Key %s Actual Size: %zu bytes Max Size: %zu bytes IndexName: %.*s",
                      tc_name_text(f->attr->name).text, f->bytes, bytes_max,
                      TC_SLICE_ARGS(f->def->name));
}

void index_fault_text(const struct index_fault *fault, bool updated, struct tc_buf *out) {
    switch (fault->kind) {
    case INDEX_FAULT_NONE:
        break;
    case INDEX_FAULT_TYPE:
        text_type(fault, out);
        break;
    case INDEX_FAULT_EMPTY:
        text_empty(fault, updated, out);
        break;
    case INDEX_FAULT_HASH_LONG:
        text_long(fault, updated, KEY_HASH_BYTES_MAX, out);
        break;
    case INDEX_FAULT_RANGE_LONG:
        text_long(fault, updated, KEY_RANGE_BYTES_MAX, out);
        break;
    case INDEX_FAULT_ITEM_LONG:
        tc_buf_append_str(out, updated ? "Item size to update has exceeded the maximum allowed size"
                                       : "Item size has exceeded the maximum allowed size");
        break;
    case INDEX_FAULT_VECTOR_TYPE:
    case INDEX_FAULT_VECTOR_SIZE:
    case INDEX_FAULT_VECTOR_ELEMENT:
        text_vector(fault, out);
        break;
    case INDEX_FAULT_KEY_LONG:
        tc_buf_printf(out,
                      INVALID ": the keys of table and index "
                              "contain too many zero bytes. IndexName: %.*s",
                      TC_SLICE_ARGS(fault->def->name));
        break;
    }
}
