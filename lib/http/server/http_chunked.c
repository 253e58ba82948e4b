#include "base/assert.h"
#include "http/server/http_parser.h"

enum {
    /* Sizes of up to 28 bits; the body limit is far below. */
    DIGIT_COUNT_MAX = 7,
    SKIPPED_BYTES_MAX = 8192, /* of extensions and trailers of one body */
};

static unsigned take_size(struct http_chunked *c, uint8_t byte) {
    if (byte == '\r' && c->digit_count > 0) {
        c->state = HTTP_CHUNK_SIZE_LF;
        return 0;
    }
    if ((byte == ';' || byte == ' ' || byte == '\t') && c->digit_count > 0) {
        c->state = byte == ';' ? HTTP_CHUNK_EXTENSION : HTTP_CHUNK_SIZE_BLANK;
        return 0;
    }
    int digit = tc_hex_digit(byte);
    if (digit < 0)
        return 400;
    if (c->digit_count == DIGIT_COUNT_MAX)
        return 413;
    c->digit_count++;
    c->left_bytes = c->left_bytes * 16 + (uint64_t)digit;
    return 0;
}

/* Check that a framing byte has the expected value. */
static unsigned expect_byte(struct http_chunked *c, uint8_t byte, uint8_t wanted,
                            enum http_chunk_state next) {
    c->state = next;
    return byte == wanted ? 0 : 400;
}

/* Skip an extension or trailer line, which must end with CRLF. A bare LF is rejected, because
 * another parser might treat it as the end of the line and see different chunks. */
static unsigned skip_line(struct http_chunked *c, uint8_t byte, enum http_chunk_state end) {
    if (byte == '\n')
        return 400;
    if (byte == '\r')
        c->state = end;
    return ++c->skipped_bytes > SKIPPED_BYTES_MAX ? 431 : 0;
}

/* Only blanks may follow the size. Another parser might read other bytes as part of it. */
static unsigned skip_blank(struct http_chunked *c, uint8_t byte) {
    if (byte == ';')
        c->state = HTTP_CHUNK_EXTENSION;
    else if (byte != ' ' && byte != '\t' && byte != '\r')
        return 400;
    return byte == ';' ? 0 : skip_line(c, byte, HTTP_CHUNK_SIZE_LF);
}

static unsigned take_framing(struct http_chunked *c, uint8_t byte) {
    switch (c->state) {
    case HTTP_CHUNK_SIZE:
        return take_size(c, byte);
    case HTTP_CHUNK_SIZE_BLANK:
        return skip_blank(c, byte);
    case HTTP_CHUNK_EXTENSION:
        return skip_line(c, byte, HTTP_CHUNK_SIZE_LF);
    case HTTP_CHUNK_SIZE_LF:
        return expect_byte(c, byte, '\n', c->left_bytes ? HTTP_CHUNK_DATA : HTTP_CHUNK_LAST_CR);
    case HTTP_CHUNK_DATA_CR:
        return expect_byte(c, byte, '\r', HTTP_CHUNK_DATA_LF);
    case HTTP_CHUNK_DATA_LF:
        c->digit_count = 0;
        return expect_byte(c, byte, '\n', HTTP_CHUNK_SIZE);
    case HTTP_CHUNK_LAST_CR:
        if (byte == '\r')
            return expect_byte(c, byte, '\r', HTTP_CHUNK_LAST_LF);
        c->state = HTTP_CHUNK_TRAILER;
        return skip_line(c, byte, HTTP_CHUNK_TRAILER_LF);
    case HTTP_CHUNK_TRAILER:
        return skip_line(c, byte, HTTP_CHUNK_TRAILER_LF);
    case HTTP_CHUNK_TRAILER_LF:
        return expect_byte(c, byte, '\n', HTTP_CHUNK_LAST_CR);
    case HTTP_CHUNK_LAST_LF:
        return expect_byte(c, byte, '\n', HTTP_CHUNK_DONE);
    case HTTP_CHUNK_DATA:
    case HTTP_CHUNK_DONE:
        break;
    }
    TC_ASSERT(!"data and done are not framing");
    return 400;
}

unsigned http_chunked_feed(struct http_chunked *c, struct tc_slice bytes, size_t body_bytes_max,
                           struct tc_buf *out, size_t *ret_used) {
    size_t at = 0;
    while (at < bytes.len && c->state != HTTP_CHUNK_DONE) {
        if (c->state != HTTP_CHUNK_DATA) {
            unsigned status = take_framing(c, bytes.data[at++]);
            if (status != 0)
                return status;
            if (c->state == HTTP_CHUNK_DATA && c->left_bytes > body_bytes_max - out->len)
                return 413;
            continue;
        }
        size_t take = bytes.len - at;
        if (take > c->left_bytes)
            take = (size_t)c->left_bytes;
        TC_ASSERT(out->len + take <= body_bytes_max);
        tc_buf_append(out, bytes.data + at, take);
        at += take;
        c->left_bytes -= take;
        if (c->left_bytes == 0)
            c->state = HTTP_CHUNK_DATA_CR;
    }
    *ret_used = at;
    return 0;
}
