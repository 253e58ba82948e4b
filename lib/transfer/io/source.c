#include "transfer/io/source.h"

#include "base/assert.h"

#include <errno.h>
#include <unistd.h>

static tc_err read_memory(struct transfer_source *s, uint8_t *to, size_t cap, size_t *ret_len) {
    struct transfer_memory *m = TC_CONTAINER(s, struct transfer_memory, source);
    size_t len = m->rest.len < cap ? m->rest.len : cap;
    if (len > 0)
        memcpy(to, m->rest.data, len);
    m->rest = tc_slice_from(m->rest, len);
    *ret_len = len;
    return TC_OK;
}

void transfer_memory_init(struct transfer_memory *m, struct tc_slice bytes) {
    *m = (struct transfer_memory){.source = {.read = read_memory}, .rest = bytes};
}

static tc_err read_descriptor(struct transfer_source *s, uint8_t *to, size_t cap, size_t *ret_len) {
    struct transfer_descriptor *d = TC_CONTAINER(s, struct transfer_descriptor, source);
    ssize_t n;
    do
        n = read(d->fd, to, cap);
    while (n < 0 && errno == EINTR);
    *ret_len = n > 0 ? (size_t)n : 0;
    return n < 0 ? TC_EIO : TC_OK;
}

void transfer_descriptor_init(struct transfer_descriptor *d, int fd) {
    *d = (struct transfer_descriptor){.source = {.read = read_descriptor}, .fd = fd};
}
