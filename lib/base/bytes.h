/* Common operations on byte strings, built on slice.h and buf.h. */
#ifndef TC_BASE_BYTES_H
#define TC_BASE_BYTES_H

#include "base/buf.h"

static inline bool tc_slice_has_byte(struct tc_slice s, int byte) {
    return s.len > 0 && memchr(s.data, byte, s.len) != NULL;
}

/* Return the offset of the first `part`, or s.len if there is none. An empty part is at 0. */
size_t tc_slice_find(struct tc_slice s, struct tc_slice part);

static inline bool tc_slice_contains(struct tc_slice s, struct tc_slice part) {
    return part.len == 0 || tc_slice_find(s, part) < s.len;
}

/* Return the bytes after the first `part`, or an empty slice if there is none. */
static inline struct tc_slice tc_slice_after(struct tc_slice s, struct tc_slice part) {
    const size_t at = tc_slice_find(s, part);
    return at < s.len ? tc_slice_from(s, at + part.len) : TC_SLICE_EMPTY;
}

/* Return whether every byte is between `min` and `max`, inclusive. */
static inline bool tc_slice_has_only(struct tc_slice s, uint8_t min, uint8_t max) {
    for (size_t i = 0; i < s.len; i++)
        if (s.data[i] < min || s.data[i] > max)
            return false;
    return true;
}

/* If `s` begins with `prefix`, which is not empty, remove the prefix and return true. */
static inline bool tc_slice_skip(struct tc_slice *s, const char *prefix) {
    if (s->data == NULL || !tc_slice_has_prefix(*s, tc_slice_str(prefix)))
        return false;
    *s = tc_slice_from(*s, strlen(prefix));
    return true;
}

/* Replace the contents of `b` with `s`, which must not point into `b`. */
static inline void tc_buf_set(struct tc_buf *b, struct tc_slice s) {
    tc_buf_clear(b);
    tc_buf_append_slice(b, s);
}

/* Append the length as a varint and then the bytes, for tc_reader_lenbytes to read. */
static inline void tc_buf_append_lenbytes(struct tc_buf *b, struct tc_slice s) {
    tc_buf_append_varint(b, s.len);
    tc_buf_append_slice(b, s);
}

#endif
