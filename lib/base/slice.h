/* tc_slice: a borrowed view of bytes. Pass it by value, and do not keep it longer than the memory
 * that it points to.
 *
 * Slices compare as unsigned bytes, and a prefix sorts before any longer string that starts with
 * it. Storage keys use this order throughout Tercet.
 */
#ifndef TC_BASE_SLICE_H
#define TC_BASE_SLICE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct tc_slice {
    const uint8_t *data; /* may be NULL when len is 0 */
    size_t len;
};

static inline struct tc_slice tc_slice(const void *data, size_t len) {
    return (struct tc_slice){.data = (const uint8_t *)data, .len = len};
}

static inline struct tc_slice tc_slice_str(const char *text) {
    return tc_slice(text, strlen(text));
}

#define TC_SLICE_LIT(text) ((struct tc_slice){(const uint8_t *)(text), sizeof(text) - 1})
#define TC_SLICE_EMPTY     ((struct tc_slice){NULL, 0})
/* For printf("%.*s", TC_SLICE_ARGS(s)). */
#define TC_SLICE_ARGS(s) (int)(s).len, (const char *)((s).len ? (s).data : (const uint8_t *)"")

static inline int tc_slice_cmp(struct tc_slice a, struct tc_slice b) {
    size_t shared = a.len < b.len ? a.len : b.len;
    int order = shared ? memcmp(a.data, b.data, shared) : 0;
    if (order != 0)
        return order;
    return (a.len > b.len) - (a.len < b.len);
}

static inline bool tc_slice_eq(struct tc_slice a, struct tc_slice b) {
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static inline bool tc_slice_has_prefix(struct tc_slice s, struct tc_slice prefix) {
    return s.len >= prefix.len && (prefix.len == 0 || memcmp(s.data, prefix.data, prefix.len) == 0);
}

/* Return the bytes from `offset` to the end. `offset` must not exceed s.len. */
static inline struct tc_slice tc_slice_from(struct tc_slice s, size_t offset) {
    return tc_slice(s.data ? s.data + offset : NULL, s.len - offset);
}

/* Return a pointer just past the last byte, or NULL if s.data is NULL. */
static inline const uint8_t *tc_slice_end(struct tc_slice s) {
    return s.data ? s.data + s.len : NULL;
}

/* Return the part of *rest before the first `stop` byte, and advance *rest past that byte. If there
 * is no such byte, return all of *rest and leave it empty. */
static inline struct tc_slice tc_slice_cut(struct tc_slice *rest, uint8_t stop) {
    const uint8_t *at = rest->len ? (const uint8_t *)memchr(rest->data, stop, rest->len) : NULL;
    size_t len = at ? (size_t)(at - rest->data) : rest->len;
    struct tc_slice part = tc_slice(rest->data, len);
    *rest = tc_slice_from(*rest, at ? len + 1 : len);
    return part;
}

/* The value of a hexadecimal digit of either case, or -1. */
static inline int tc_hex_digit(uint8_t c) {
    if (c >= '0' && c <= '9')
        return c - '0';
    if (c >= 'a' && c <= 'f')
        return c - 'a' + 10;
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

#endif
