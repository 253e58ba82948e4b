/* Parses the input as an HTTP header and a chunked body. Decoding the body in two parts, split at
 * an offset taken from the input, must give the same result as decoding it at once. The body is
 * then decompressed as gzip, and must survive a compression round trip. */
#include "base/assert.h"
#include "http/server/http_gzip.h"
#include "http/server/http_peer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

enum {
    BODY_BYTES_MAX = 4096,
};

static unsigned decode_chunked_body(struct tc_slice a, struct tc_slice b, struct tc_buf *out,
                                    struct http_chunked *c) {
    size_t used = 0;
    unsigned status = http_chunked_feed(c, a, BODY_BYTES_MAX, out, &used);
    if (status != 0 || c->state == HTTP_CHUNK_DONE)
        return status;
    TC_ASSERT(used == a.len);
    return http_chunked_feed(c, b, BODY_BYTES_MAX, out, &used);
}

static void check_gzip_round_trip(struct tc_slice body) {
    struct tc_buf plain = {0}, packed = {0}, again = {0};
    tc_err err = http_gzip_decompress(body, BODY_BYTES_MAX, &plain);
    TC_ASSERT(plain.len <= BODY_BYTES_MAX);
    if (err == TC_OK && http_gzip_compress(tc_buf_slice(&plain), &packed)) {
        TC_ASSERT(packed.len < plain.len);
        err = http_gzip_decompress(tc_buf_slice(&packed), BODY_BYTES_MAX, &again);
        TC_ASSERT(err == TC_OK && tc_slice_eq(tc_buf_slice(&plain), tc_buf_slice(&again)));
    }
    tc_buf_deinit(&plain);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&again);
}

/* The query string serves as the list of trusted proxies. */
static void check_headers(const struct http_head *head) {
    struct http_proxies proxies;
    (void)http_gzip_is_accepted(head);
    if (!http_proxies_parse(head->query, &proxies))
        return;
    struct http_peer peer = http_peer_of(&proxies, head, in6addr_loopback, /* has_tls= */ false);
    TC_ASSERT(proxies.count > 0 || (!peer.is_secure && strcmp(peer.address, "::1") == 0));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_slice bytes = tc_slice(data, len);
    struct http_head head;
    size_t end = http_head_end(bytes, 0);
    if (end > 0) {
        unsigned status = http_head_parse(tc_slice(data, end), &head);
        TC_ASSERT(status == 0 || (status >= 400 && status <= 505));
        TC_ASSERT(status != 0 || !(head.chunked && head.has_content_length));
        TC_ASSERT(http_head_end(tc_slice(data, end - 1), 0) == 0);
        if (status == 0)
            check_headers(&head);
        bytes = tc_slice_from(bytes, end);
    }
    size_t cut = bytes.len ? bytes.data[bytes.len / 2] % (bytes.len + 1) : 0;
    struct tc_buf whole = {0}, halves = {0};
    struct http_chunked one = {0}, two = {0};
    unsigned a = decode_chunked_body(bytes, TC_SLICE_EMPTY, &whole, &one);
    unsigned b =
        decode_chunked_body(tc_slice(bytes.data, cut), tc_slice_from(bytes, cut), &halves, &two);
    TC_ASSERT(a == b && whole.len <= BODY_BYTES_MAX);
    TC_ASSERT(tc_slice_eq(tc_buf_slice(&whole), tc_buf_slice(&halves)));
    check_gzip_round_trip(tc_buf_slice(&whole));
    check_gzip_round_trip(bytes);
    tc_buf_deinit(&whole);
    tc_buf_deinit(&halves);
    return 0;
}
