#include "transfer/io/compression.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <zlib.h>
#include <zstd.h>

enum {
    PIECE_BYTES = 128 * 1024,
    GZIP_WINDOW = 15 + 16,
    GZIP_MEMORY = 8,
};

struct transfer_pack {
    enum transfer_codec codec;
    z_stream gzip;
    ZSTD_CCtx *zstd;
};

struct transfer_pack *transfer_pack_new(enum transfer_codec codec, int level) {
    struct transfer_pack *p = tc_calloc(1, sizeof *p);
    TC_ASSERT(codec != TRANSFER_ANY);
    p->codec = codec;
    if (codec == TRANSFER_GZIP)
        TC_ASSERT(deflateInit2(&p->gzip, level ? level : Z_DEFAULT_COMPRESSION, Z_DEFLATED,
                               GZIP_WINDOW, GZIP_MEMORY, Z_DEFAULT_STRATEGY) == Z_OK);
    if (codec == TRANSFER_ZSTD) {
        p->zstd = ZSTD_createCCtx();
        TC_ASSERT(p->zstd != NULL);
        TC_ASSERT(!ZSTD_isError(
            ZSTD_CCtx_setParameter(p->zstd, ZSTD_c_compressionLevel, level ? level : 3)));
        TC_ASSERT(!ZSTD_isError(ZSTD_CCtx_setParameter(p->zstd, ZSTD_c_checksumFlag, 1)));
    }
    return p;
}

/* Both compressors accept any input, so a failure is a bug. */
static void compress_gzip(struct transfer_pack *p, struct tc_slice bytes, struct tc_buf *out,
                          int flush) {
    p->gzip.next_in = (Bytef *)(uintptr_t)bytes.data;
    p->gzip.avail_in = (uInt)bytes.len;
    do {
        p->gzip.next_out = tc_buf_reserve(out, PIECE_BYTES);
        p->gzip.avail_out = PIECE_BYTES;
        int code = deflate(&p->gzip, flush);
        TC_ASSERT(code != Z_STREAM_ERROR);
        out->len += PIECE_BYTES - p->gzip.avail_out;
    } while (p->gzip.avail_out == 0);
}

static void compress_zstd(struct transfer_pack *p, struct tc_slice bytes, struct tc_buf *out,
                          ZSTD_EndDirective end) {
    ZSTD_inBuffer in = {bytes.data, bytes.len, 0};
    size_t left;
    do {
        ZSTD_outBuffer to = {tc_buf_reserve(out, PIECE_BYTES), PIECE_BYTES, 0};
        left = ZSTD_compressStream2(p->zstd, &to, &in, end);
        TC_ASSERT(!ZSTD_isError(left));
        out->len += to.pos;
    } while (end == ZSTD_e_end ? left > 0 : in.pos < in.size);
}

void transfer_pack_add(struct transfer_pack *p, struct tc_slice bytes, struct tc_buf *out) {
    while (bytes.len > 0) {
        /* zlib's lengths are 32 bits wide. */
        struct tc_slice piece = tc_slice(bytes.data, bytes.len < 1 << 30 ? bytes.len : 1 << 30);
        bytes = tc_slice_from(bytes, piece.len);
        if (p->codec == TRANSFER_GZIP)
            compress_gzip(p, piece, out, Z_NO_FLUSH);
        else if (p->codec == TRANSFER_ZSTD)
            compress_zstd(p, piece, out, ZSTD_e_continue);
        else
            tc_buf_append_slice(out, piece);
    }
}

void transfer_pack_end(struct transfer_pack *p, struct tc_buf *out) {
    if (p->codec == TRANSFER_GZIP) {
        compress_gzip(p, TC_SLICE_EMPTY, out, Z_FINISH);
        TC_ASSERT(deflateReset(&p->gzip) == Z_OK);
    } else if (p->codec == TRANSFER_ZSTD) {
        compress_zstd(p, TC_SLICE_EMPTY, out, ZSTD_e_end);
    }
}

void transfer_pack_free(struct transfer_pack *p) {
    if (p == NULL)
        return;
    if (p->codec == TRANSFER_GZIP)
        (void)deflateEnd(&p->gzip);
    ZSTD_freeCCtx(p->zstd);
    free(p);
}

const char *transfer_codec_suffix(enum transfer_codec codec) {
    return codec == TRANSFER_GZIP ? ".gz" : codec == TRANSFER_ZSTD ? ".zst" : "";
}
