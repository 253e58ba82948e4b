/* Writes input files for an import: lines of DynamoDB JSON, in the order in which a table stores
 * the items. Half of each item's bytes are redundant, as in typical data.
 *
 * Usage: bench_items FOLDER ITEMS [BYTES]    FOLDER must exist; files of 64 MB
 */
#include "base/assert.h"
#include "base/prng.h"
#include "order.h"
#include "request.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    FILE_BYTES = 64 << 20,
    BYTES = 900,
};

static void append_line(struct tc_buf *out, uint64_t key, uint64_t bytes) {
    static const char digits[] = "0123456789abcdef";
    struct tc_prng p = tc_prng(key);
    tc_buf_append_str(out, "{\"Item\":{\"pk\":{\"S\":\"");
    request_append_name(out, key);
    tc_buf_append_str(out, "\"},\"field\":{\"S\":\"");
    uint8_t *at = tc_buf_extend(out, bytes);
    uint64_t bits = 0;
    for (uint64_t i = 0; i < bytes; i++, bits >>= 4) {
        bits = i % 16 == 0 ? tc_prng_u64(&p) : bits;
        at[i] = (uint8_t)digits[bits & 15];
    }
    tc_buf_append_str(out, "\"}}}\n");
}

static void write_file(const char *folder, unsigned number, struct tc_buf *lines) {
    char path[4096];
    (void)snprintf(path, sizeof path, "%s/%06u.json", folder, number);
    FILE *f = fopen(path, "w");
    if (f == NULL || fwrite(lines->data, 1, lines->len, f) != lines->len || fclose(f) != 0) {
        perror(path);
        exit(1);
    }
    tc_buf_clear(lines);
}

int main(int argc, char **argv) {
    struct tc_buf lines = {0};
    unsigned files = 0;
    if (argc < 3) {
        fputs("usage: bench_items FOLDER ITEMS [BYTES]\n", stderr);
        return 2;
    }
    uint64_t count = strtoull(argv[2], NULL, 10);
    uint64_t bytes = argc > 3 ? strtoull(argv[3], NULL, 10) : BYTES;
    uint64_t *order = order_stored(0, count);
    for (uint64_t i = 0; i < count; i++) {
        append_line(&lines, order[i], bytes);
        if (lines.len >= FILE_BYTES)
            write_file(argv[1], files++, &lines);
    }
    write_file(argv[1], files, &lines);
    free(order);
    tc_buf_deinit(&lines);
    return 0;
}
