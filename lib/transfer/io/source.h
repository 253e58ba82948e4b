/* transfer source: a byte stream read from a file, a bucket, a pipe or another source.
 *
 * Threads: a source is used by one thread at a time. Its memory use depends on the implementation.
 */
#ifndef TC_TRANSFER_IO_SOURCE_H
#define TC_TRANSFER_IO_SOURCE_H

#include "base/err.h"
#include "base/slice.h"

struct transfer_source {
    /* Read between 1 and `cap` bytes (cap > 0). At the end of the stream, this and every later call
     * reads 0 bytes. After an error, every later call fails too. */
    tc_err (*read)(struct transfer_source *s, uint8_t *to, size_t cap, size_t *ret_len);
    const char *(*why)(struct transfer_source *s); /* last error's message; may be NULL */
};

TC_MUST_USE static inline tc_err transfer_source_read(struct transfer_source *s, uint8_t *to,
                                                      size_t cap, size_t *ret_len) {
    return s->read(s, to, cap, ret_len);
}

static inline const char *transfer_source_why(struct transfer_source *s, tc_err err) {
    const char *why = s->why ? s->why(s) : "";
    return why[0] ? why : tc_err_text(err);
}

/* A source that reads borrowed bytes in memory. */
struct transfer_memory {
    struct transfer_source source;
    struct tc_slice rest;
};
void transfer_memory_init(struct transfer_memory *m, struct tc_slice bytes);

/* A source that reads an open file, pipe or terminal. It never closes fd. Errors: TC_EIO */
struct transfer_descriptor {
    struct transfer_source source;
    int fd;
};
void transfer_descriptor_init(struct transfer_descriptor *d, int fd);

#endif
