#include "tarball.h"

#include "base/assert.h"
#include "transfer/io/compression.h"

#include <stdio.h>

enum {
    BLOCK_BYTES = 512,
};

/* Numbers are in octal digits. */
struct header {
    char path[TARBALL_PATH_BYTES], mode[8], user[8], group[8], size[12], time[12], checksum[8];
    char type, link[100], magic[6], version[2], unused[247];
};
static_assert(sizeof(struct header) == BLOCK_BYTES, "a header fills a block");

static const uint8_t zeros[2 * BLOCK_BYTES];

struct tarball tarball_begin(uint64_t time_s) {
    return (struct tarball){transfer_pack_new(TRANSFER_GZIP, /* level= */ 0), .time_s = time_s};
}

void tarball_add(struct tarball *t, const char *path, struct tc_slice content) {
    struct header h = {.mode = "0000600",
                       .user = "0000000",
                       .group = "0000000",
                       .type = '0',
                       .magic = "ustar",
                       .version = {'0', '0'}};
    TC_ASSERT(strlen(path) < sizeof h.path && content.len <= UINT32_MAX);
    snprintf(h.path, sizeof h.path, "%s", path);
    snprintf(h.size, sizeof h.size, "%011o", (unsigned)content.len);
    snprintf(h.time, sizeof h.time, "%011o", (unsigned)t->time_s);
    memset(h.checksum, ' ', sizeof h.checksum);
    unsigned sum = 0;
    for (size_t i = 0; i < sizeof h; i++)
        sum += ((const uint8_t *)&h)[i];
    snprintf(h.checksum, sizeof h.checksum, "%06o", sum);
    transfer_pack_add(t->pack, tc_slice(&h, sizeof h), &t->bytes);
    transfer_pack_add(t->pack, content, &t->bytes);
    transfer_pack_add(t->pack, tc_slice(zeros, -content.len % BLOCK_BYTES), &t->bytes);
}

void tarball_end(struct tarball *t) {
    transfer_pack_add(t->pack, tc_slice(zeros, sizeof zeros), &t->bytes);
    transfer_pack_end(t->pack, &t->bytes);
    transfer_pack_free(t->pack);
    t->pack = NULL;
}
