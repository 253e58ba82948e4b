#include "transfer/io/compression.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

enum {
    PIECE_BYTES = 128 * 1024,
    GZIP_WINDOW = 15 + 16, /* the largest window; 16 selects the gzip header */
    ZSTD_WINDOW_LOG_MAX = 27,
};

struct unpack {
    struct transfer_source source;
    struct transfer_source *from;
    enum transfer_codec codec;
    uint8_t *piece;
    size_t at, len;
    bool from_ended;
    bool inside; /* in the middle of a stream or frame */
    bool any;    /* at least one gzip stream has ended */
    z_stream gzip;
    ZSTD_DCtx *zstd;
    tc_err failed;
    const char *why;
};

static struct unpack *to_unpack(struct transfer_source *s) {
    return TC_CONTAINER(s, struct unpack, source);
}

static tc_err fail_stream(struct unpack *u, tc_err err, const char *why) {
    u->failed = err;
    u->why = why;
    return err;
}

/* Read more compressed input if the buffer is empty. */
static tc_err refill_input(struct unpack *u) {
    if (u->at < u->len || u->from_ended)
        return TC_OK;
    u->at = u->len = 0;
    tc_err err = transfer_source_read(u->from, u->piece, PIECE_BYTES, &u->len);
    if (err != TC_OK)
        return fail_stream(u, err, transfer_source_why(u->from, err));
    u->from_ended = u->len == 0;
    return TC_OK;
}

static tc_err detect_codec(struct unpack *u) {
    while (u->len < 4 && !u->from_ended) {
        size_t len = 0;
        tc_err err = transfer_source_read(u->from, u->piece + u->len, PIECE_BYTES - u->len, &len);
        if (err != TC_OK)
            return fail_stream(u, err, transfer_source_why(u->from, err));
        u->len += len;
        u->from_ended = len == 0;
    }
    struct tc_slice s = tc_slice(u->piece, u->len);
    u->codec = TRANSFER_PLAIN;
    if (tc_slice_has_prefix(s, TC_SLICE_LIT("\x1f\x8b")))
        u->codec = TRANSFER_GZIP;
    /* A regular or a skippable Zstandard frame. */
    if (tc_slice_has_prefix(s, TC_SLICE_LIT("\x28\xb5\x2f\xfd")) ||
        (s.len >= 4 && (s.data[0] & 0xf0) == 0x50 &&
         tc_slice_has_prefix(tc_slice_from(s, 1), TC_SLICE_LIT("\x2a\x4d\x18"))))
        u->codec = TRANSFER_ZSTD;
    return TC_OK;
}

/* Skip zero padding, as gzip does. Returns true if that empties the buffer. */
static bool skip_zero_padding(struct unpack *u) {
    while (u->at < u->len && u->piece[u->at] == 0)
        u->at++;
    return u->at == u->len;
}

static tc_err decompress_gzip(struct unpack *u, uint8_t *to, size_t cap, size_t *ret_len) {
    if (!u->inside) {
        if (u->any && skip_zero_padding(u))
            return TC_OK;
        if (inflateReset(&u->gzip) != Z_OK)
            return fail_stream(u, TC_ENOMEM, "");
        u->inside = true;
    }
    u->gzip.next_in = u->piece + u->at;
    u->gzip.avail_in = (uInt)(u->len - u->at);
    u->gzip.next_out = to;
    u->gzip.avail_out = (uInt)(cap < PIECE_BYTES ? cap : PIECE_BYTES);
    const uInt room = u->gzip.avail_out;
    int code = inflate(&u->gzip, Z_NO_FLUSH);
    u->at = u->len - u->gzip.avail_in;
    *ret_len = room - u->gzip.avail_out;
    if (code == Z_STREAM_END) {
        u->inside = false;
        u->any = true;
    } else if (code != Z_OK && code != Z_BUF_ERROR) {
        bool other = u->gzip.total_out == 0 && u->gzip.msg &&
                     strcmp(u->gzip.msg, "incorrect header check") == 0;
        fail_stream(
            u, TC_ECORRUPT,
            u->any && u->gzip.total_out == 0 ? "unexpected data follows the gzip stream"
            : other ? "the file is not compressed with gzip; check the import's compression type"
                    : "the gzip stream is damaged; copy the file again");
        return *ret_len > 0 ? TC_OK : u->failed;
    }
    return TC_OK;
}

static tc_err decompress_zstd(struct unpack *u, uint8_t *to, size_t cap, size_t *ret_len) {
    ZSTD_inBuffer in = {u->piece, u->len, u->at};
    ZSTD_outBuffer out = {to, cap, 0};
    size_t code = ZSTD_decompressStream(u->zstd, &out, &in);
    u->at = in.pos;
    *ret_len = out.pos;
    if (ZSTD_isError(code)) {
        const ZSTD_ErrorCode fault = ZSTD_getErrorCode(code);
        bool window = fault == ZSTD_error_frameParameter_windowTooLarge;
        fail_stream(
            u, window ? TC_ELIMIT : TC_ECORRUPT,
            window ? "the Zstandard frame needs a window of more than 128 MB; compress the file "
                     "again with a smaller window"
            : !u->inside && fault == ZSTD_error_prefix_unknown
                ? "the file is not compressed with zstd; check the import's compression type"
                : "the Zstandard stream is damaged; copy the file again");
        return *ret_len > 0 ? TC_OK : u->failed;
    }
    u->inside = code != 0;
    return TC_OK;
}

static tc_err copy_uncompressed(struct unpack *u, uint8_t *to, size_t cap, size_t *ret_len) {
    size_t len = u->len - u->at < cap ? u->len - u->at : cap;
    memcpy(to, u->piece + u->at, len);
    u->at += len;
    *ret_len = len;
    return TC_OK;
}

static tc_err read_unpacked(struct transfer_source *s, uint8_t *to, size_t cap, size_t *ret_len) {
    struct unpack *u = to_unpack(s);
    *ret_len = 0;
    if (u->codec == TRANSFER_ANY && u->failed == TC_OK)
        TC_TRY(detect_codec(u));
    while (*ret_len == 0) {
        if (u->failed != TC_OK)
            return u->failed;
        TC_TRY(refill_input(u));
        const bool empty = u->at == u->len;
        if (empty && !u->inside)
            return u->any || u->codec != TRANSFER_GZIP
                       ? TC_OK
                       : fail_stream(u, TC_ECORRUPT,
                                     "the file is empty, so it is not a valid gzip file");
        if (u->codec == TRANSFER_PLAIN)
            return copy_uncompressed(u, to, cap, ret_len);
        TC_TRY(u->codec == TRANSFER_GZIP ? decompress_gzip(u, to, cap, ret_len)
                                         : decompress_zstd(u, to, cap, ret_len));
        if (empty && *ret_len == 0 && u->inside && u->failed == TC_OK)
            return fail_stream(u, TC_ECORRUPT,
                               "the compressed stream is truncated; copy the file again");
    }
    return TC_OK;
}

static const char *unpack_error_text(struct transfer_source *s) {
    return to_unpack(s)->why;
}

struct transfer_source *transfer_unpack_new(struct transfer_source *from,
                                            enum transfer_codec codec) {
    struct unpack *u = tc_calloc(1, sizeof *u);
    *u = (struct unpack){.source = {.read = read_unpacked, .why = unpack_error_text},
                         .from = from,
                         .codec = codec,
                         .piece = tc_malloc(PIECE_BYTES),
                         .zstd = ZSTD_createDCtx(),
                         .why = ""};
    TC_ASSERT(u->zstd != NULL);
    TC_ASSERT(inflateInit2(&u->gzip, GZIP_WINDOW) == Z_OK);
    TC_ASSERT(
        !ZSTD_isError(ZSTD_DCtx_setParameter(u->zstd, ZSTD_d_windowLogMax, ZSTD_WINDOW_LOG_MAX)));
    return &u->source;
}

enum transfer_codec transfer_unpack_codec(const struct transfer_source *s) {
    return TC_CONTAINER(s, const struct unpack, source)->codec;
}

void transfer_unpack_free(struct transfer_source *s) {
    if (s == NULL)
        return;
    struct unpack *u = to_unpack(s);
    (void)inflateEnd(&u->gzip);
    ZSTD_freeDCtx(u->zstd);
    free(u->piece);
    free(u);
}
