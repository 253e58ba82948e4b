#include "engine/archive/pack.h"

#include "base/crc32c.h"

#include <zstd.h>

enum {
    LEVEL = 1, /* level 2 saves 7 % on prose and nothing on IDs, and takes up to a third longer */
};

uint32_t archive__pack(struct tc_slice plain, struct tc_buf *out) {
    size_t room = ZSTD_compressBound(plain.len);
    tc_buf_clear(out);
    size_t n = ZSTD_compress(tc_buf_reserve(out, room), room, plain.data, plain.len, LEVEL);
    if (ZSTD_isError(n) || n >= plain.len)
        return ARCHIVE__PLAIN;
    out->len = n;
    return ARCHIVE__ZSTD;
}

tc_err archive__unpack(uint32_t codec, struct tc_slice stored, uint64_t plain_bytes,
                       struct tc_buf *scratch, struct tc_slice *ret_plain) {
    tc_buf_clear(scratch);
    if (codec == ARCHIVE__PLAIN && stored.len == plain_bytes) {
        *ret_plain = stored;
        return TC_OK;
    }
    if (codec != ARCHIVE__ZSTD)
        return TC_ECORRUPT;
    /* Check the size in the zstd frame first, so that a wrong header cannot cause a large
     * allocation. */
    if (ZSTD_getFrameContentSize(stored.data, stored.len) != plain_bytes || plain_bytes == 0)
        return TC_ECORRUPT;
    uint8_t *to = tc_buf_reserve(scratch, (size_t)plain_bytes);
    size_t n = ZSTD_decompress(to, (size_t)plain_bytes, stored.data, stored.len);
    if (ZSTD_isError(n) || n != plain_bytes)
        return TC_ECORRUPT;
    scratch->len = n;
    *ret_plain = tc_buf_slice(scratch);
    return TC_OK;
}

void archive__append_packed(struct tc_buf *out, struct tc_slice plain, bool compress) {
    struct tc_buf packed = {0};
    uint32_t codec = compress ? archive__pack(plain, &packed) : ARCHIVE__PLAIN;
    struct tc_slice stored = codec == ARCHIVE__PLAIN ? plain : tc_buf_slice(&packed);
    tc_buf_append_u32(out, codec);
    tc_buf_append_u32(out, 0);
    tc_buf_append_u64(out, plain.len);
    tc_buf_append_u64(out, stored.len);
    tc_buf_append_slice(out, stored);
    tc_buf_deinit(&packed);
}

tc_err archive__read_packed(struct tc_reader *r, uint64_t bytes_max, struct tc_buf *scratch,
                            struct tc_slice *ret_plain) {
    uint32_t codec = tc_reader_u32(r);
    bool zero = tc_reader_u32(r) == 0;
    uint64_t plain_bytes = tc_reader_u64(r);
    struct tc_slice stored = tc_reader_bytes(r, tc_reader_u64(r));
    if (!tc_reader_at_end(r) || !zero)
        return TC_ECORRUPT;
    if (plain_bytes > bytes_max)
        return TC_ELIMIT;
    return archive__unpack(codec, stored, plain_bytes, scratch, ret_plain);
}

void archive__set_u32(struct tc_buf *out, size_t at, uint32_t v) {
    for (size_t i = 0; i < 4; i++)
        out->data[at + i] = (uint8_t)(v >> (8 * i));
}

void archive__append_footer(struct tc_buf *out, size_t from, uint32_t magic) {
    struct tc_slice content = tc_slice_from(tc_buf_slice(out), from);
    uint64_t len = content.len;
    tc_buf_append_u32(out, tc_crc32c(0, content.data, content.len));
    tc_buf_append_u32(out, magic);
    tc_buf_append_u64(out, len);
}

tc_err archive__check_footer(struct tc_slice object, uint32_t magic, struct tc_slice *ret_content) {
    if (object.len < ARCHIVE__FOOTER_BYTES)
        return TC_ECORRUPT;
    struct tc_slice content = tc_slice(object.data, object.len - ARCHIVE__FOOTER_BYTES);
    struct tc_reader r = tc_reader(tc_slice_from(object, content.len));
    uint32_t crc = tc_reader_u32(&r);
    if (tc_reader_u32(&r) != magic || tc_reader_u64(&r) != content.len)
        return TC_ECORRUPT;
    if (crc != tc_crc32c(0, content.data, content.len))
        return TC_ECORRUPT;
    *ret_content = content;
    return TC_OK;
}

/* The footer's magic repeats four letters of the header's, in reverse: "TERCMAN1" and "NAMC". */
tc_err archive_verify_footer(struct tc_slice object) {
    struct tc_reader r = tc_reader(object);
    struct tc_slice content;
    (void)tc_reader_bytes(&r, strlen("TER"));
    return archive__check_footer(object, __builtin_bswap32(tc_reader_u32(&r)), &content);
}

size_t archive__begin_frame(struct tc_buf *out, const struct archive__frame *frame) {
    size_t from = out->len;
    tc_buf_append_u64(out, frame->magic);
    tc_buf_append_u32(out, frame->version);
    return from;
}

void archive__end_frame(struct tc_buf *out, const struct archive__frame *frame, size_t from) {
    archive__append_footer(out, from, frame->footer_magic);
}

tc_err archive__open_frame(struct tc_slice object, const struct archive__frame *frame,
                           struct tc_reader *ret_reader) {
    struct tc_slice content;
    TC_TRY(archive__check_footer(object, frame->footer_magic, &content));
    struct tc_reader r = tc_reader(content);
    if (tc_reader_u64(&r) != frame->magic || tc_reader_u32(&r) != frame->version)
        return TC_ECORRUPT;
    *ret_reader = r;
    return TC_OK;
}

void archive__append_words(struct tc_buf *out, const uint64_t *words, size_t count) {
    for (size_t i = 0; i < count; i++)
        tc_buf_append_u64(out, words[i]);
}
