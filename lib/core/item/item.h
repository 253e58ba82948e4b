/* Items and attribute values in Tercet's binary encoding (docs/internals/formats/item.md).
 *
 * The module does no I/O. Views point into the encoded bytes. The encoding is canonical, so equal
 * items have equal bytes. Bytes from disk or network must pass item_check before any other function
 * reads them. The iterators and accessors cannot fail on checked bytes.
 *
 * The value of a top-level attribute is at nesting level 1, its elements are at level 2, and so on
 * up to ITEM_DEPTH_MAX.
 *
 * Limits (from DynamoDB's developer guide): 400 KB per item, 32 levels, 64 KiB per name.
 */
#ifndef TC_CORE_ITEM_H
#define TC_CORE_ITEM_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
    ITEM_BYTES_MAX = 400 * 1024,
    ITEM_DEPTH_MAX = 32,
    ITEM_NAME_BYTES_MAX = 65535,
    ITEM_ENCODED_BYTES_MAX = 2 * 1024 * 1024, /* bound on encoded bytes of a legal item */
};

enum item_type {
    ITEM_S = 1,
    ITEM_N = 2,
    ITEM_B = 3,
    ITEM_BOOL = 4,
    ITEM_NULL = 5,
    ITEM_M = 6,
    ITEM_L = 7,
    ITEM_SS = 8,
    ITEM_NS = 9,
    ITEM_BS = 10,
};

/* A view of one value. For S, N and B, `body` is the content without its length prefix. For M, L
 * and sets, it is the count followed by the elements. For BOOL it is one byte, and for NULL it is
 * empty. Set elements have no type byte, so their `encoded` starts at the length prefix. */
struct item_value {
    enum item_type type;
    struct tc_slice body;
    struct tc_slice encoded; /* the entire encoded value, including the type byte */
};

/* Iterates over the attributes of an item or map, or the elements of a list or set. */
struct item_iter {
    struct tc_slice rest;
    uint64_t left;
    enum item_type of; /* ITEM_M, ITEM_L, ITEM_SS, ITEM_NS, ITEM_BS */
};

/* Fully validate untrusted bytes: structure, canonical order, UTF-8, numbers and depth.
 *    Errors  TC_ECORRUPT  the bytes are not the canonical encoding of exactly one item (or value)
 *            TC_ELIMIT    longer than ITEM_ENCODED_BYTES_MAX, or nested too deeply */
TC_MUST_USE tc_err item_check(struct tc_slice item);
TC_MUST_USE tc_err item_value_check(struct tc_slice encoded_value);

struct item_iter item_iter(struct tc_slice item);
struct item_iter item_value_iter(struct item_value v); /* M, L, SS, NS, BS */
/* Return false at the end. *ret_name is empty for lists and sets; ret_name may be NULL. */
bool item_next(struct item_iter *it, struct tc_slice *ret_name, struct item_value *ret_value);
/* Look up an attribute by its exact name. */
bool item_get(struct tc_slice item, struct tc_slice name, struct item_value *ret_value);
bool item_map_get(struct item_value map, struct tc_slice name, struct item_value *ret_value);
bool item_list_get(struct item_value list, uint64_t index, struct item_value *ret_value);
/* Return the number of elements in a list, set or map. */
uint64_t item_value_count(struct item_value v);
/* Return true if the set has an element with this content (the bytes of a string, number or
 * binary). */
bool item_set_has(struct item_value set, struct tc_slice content);
/* Decode the value at the start of `encoded`, which must have been checked. */
struct item_value item_value_at(struct tc_slice encoded);

/* Return the size in bytes according to DynamoDB's item size rules. */
uint64_t item_size_bytes(struct tc_slice item);
uint64_t item_value_size_bytes(struct item_value v);

/* Return the type's name in DynamoDB JSON, such as "S", "NS" or "BOOL". */
const char *item_type_name(enum item_type type);

/* Builds an item from attributes added in any order. item_builder_finish sorts them, rejects
 * duplicate names with TC_EEXISTS, and appends the encoded item to `out`. The builder borrows names
 * and values. */
struct item_builder {
    struct item_attr *attrs;
    size_t count;
    size_t cap;
};
struct item_attr {
    struct tc_slice name;
    struct tc_slice value; /* encoded value */
};
/* Sort by name, in place. Clients control the names, so the sort takes O(n log n) even in the worst
 * case. */
void item_sort_attrs(struct item_attr *attrs, size_t count);
void item_builder_deinit(struct item_builder *b);
void item_builder_add(struct item_builder *b, struct tc_slice name, struct tc_slice encoded_value);
TC_MUST_USE tc_err item_builder_finish(struct item_builder *b, struct tc_buf *out);

/* Like item_builder_finish, but append a value of type M. */
TC_MUST_USE tc_err item_builder_finish_map(struct item_builder *b, struct tc_buf *out);

/* Append a list, set or map. `elements` holds its `count` encoded elements in canonical order, and
 * must not point into `out`. */
void item_put_container(struct tc_buf *out, enum item_type type, uint64_t count,
                        struct tc_slice elements);
/* Append one set element with this content. `of` is ITEM_SS, ITEM_NS or ITEM_BS. */
void item_put_element(struct tc_buf *out, enum item_type of, struct tc_slice content);
/* Append a copy of an encoded value. */
void item_put_value(struct tc_buf *out, struct item_value v);

/* Encode scalars. */
void item_put_string(struct tc_buf *out, struct tc_slice text);
void item_put_binary(struct tc_buf *out, struct tc_slice bytes);
void item_put_bool(struct tc_buf *out, bool value);
void item_put_null(struct tc_buf *out);
/* Append a number given as decimal text, such as "-12.5e3". Nothing is appended on failure.
 *    Errors  TC_EINVAL  not a number
 *            TC_ELIMIT  more than 38 digits, or out of range */
TC_MUST_USE tc_err item_put_number(struct tc_buf *out, struct tc_slice text);
/* Append a number given in its canonical encoding (core/number). */
void item_put_number_bytes(struct tc_buf *out, struct tc_slice number);

#endif
