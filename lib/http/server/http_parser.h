/* Parses HTTP/1.1 request heads and decodes chunked bodies (RFC 9110, RFC 9112).
 *
 * The parser is deliberately strict, because request smuggling exploits differences between
 * parsers. It requires CRLF line endings and one Host header. It allows at most one Content-Length
 * header, whose value must be plain digits. It rejects folded lines, a space before a colon, and
 * Content-Length together with Transfer-Encoding. Chunk extensions and trailers are skipped.
 *
 * Pure: results are slices of the input or an HTTP error status. Only the caller's buffer grows.
 */
#ifndef TC_HTTP_SERVER_HTTP_PARSER_H
#define TC_HTTP_SERVER_HTTP_PARSER_H

#include "base/ascii.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

enum {
    HTTP_HEAD_BYTES_MAX = 16 * 1024,
    HTTP_HEADER_COUNT_MAX = 100,
};

struct http_header {
    struct tc_slice name;  /* as sent */
    struct tc_slice value; /* with surrounding whitespace removed */
};

/* Views into the parsed bytes. */
struct http_head {
    struct tc_slice method;
    struct tc_slice path;  /* begins with '/' */
    struct tc_slice query; /* after '?', empty if none */
    struct http_header headers[HTTP_HEADER_COUNT_MAX];
    size_t header_count;
    uint64_t content_length_bytes;
    bool has_content_length;
    bool chunked;
    bool keep_alive;      /* the client wants to keep the connection open */
    bool minor_zero;      /* HTTP/1.0 */
    bool expect_continue; /* waits for 100 before it sends the body */
};

/* Return the length of the request head at the start of `bytes`, including its blank line, or 0 if
 * it is incomplete. The first `from` bytes have already been searched. */
size_t http_head_end(struct tc_slice bytes, size_t from);

/* Parse a complete head, as delimited by http_head_end. Returns 0 and sets *ret_head, or returns an
 * error status: 400 (malformed), 417 (unknown expectation), 431 (too many headers), 501 (unknown
 * transfer coding) or 505 (unsupported version). */
TC_MUST_USE unsigned http_head_parse(struct tc_slice head, struct http_head *ret_head);

/* Find the first header with this name, ignoring ASCII case. */
bool http_head_get(const struct http_head *head, struct tc_slice name, struct tc_slice *ret_value);
/* Remove leading and trailing spaces and tabs. */
struct tc_slice http_trim_blanks(struct tc_slice s);

/* Decoder of a chunked body, fed in pieces of any size. A zeroed struct starts a body. */
enum http_chunk_state {
    HTTP_CHUNK_SIZE,
    HTTP_CHUNK_SIZE_BLANK, /* whitespace after the size */
    HTTP_CHUNK_EXTENSION,  /* skipped, like trailers */
    HTTP_CHUNK_SIZE_LF,
    HTTP_CHUNK_DATA,
    HTTP_CHUNK_DATA_CR,
    HTTP_CHUNK_DATA_LF,
    HTTP_CHUNK_LAST_CR, /* expects the final CRLF or a trailer */
    HTTP_CHUNK_TRAILER,
    HTTP_CHUNK_TRAILER_LF,
    HTTP_CHUNK_LAST_LF,
    HTTP_CHUNK_DONE,
};

struct http_chunked {
    enum http_chunk_state state;
    unsigned digit_count;
    uint64_t left_bytes;    /* of the chunk being read */
    unsigned skipped_bytes; /* of extensions and trailers */
};

/* Decode the next bytes of a body and append them to `out`, which may grow to body_bytes_max.
 * *ret_used is the number of bytes consumed. The body is complete when the state is
 * HTTP_CHUNK_DONE. Returns 0, or the error status 400, 413 or 431. */
TC_MUST_USE unsigned http_chunked_feed(struct http_chunked *c, struct tc_slice bytes,
                                       size_t body_bytes_max, struct tc_buf *out, size_t *ret_used);

#endif
