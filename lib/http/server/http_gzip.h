/* The gzip content coding (RFC 9110 8.4.1.3, RFC 1952), implemented with zlib.
 *
 * Thread-safe: no state outlives a call. Decompressed size is limited, so that a small body cannot
 * exhaust memory.
 */
#ifndef TC_HTTP_SERVER_HTTP_GZIP_H
#define TC_HTTP_SERVER_HTTP_GZIP_H

#include "http/server/http_parser.h"

/* Return true if Accept-Encoding lists gzip with a non-zero weight. */
bool http_gzip_is_accepted(const struct http_head *head);

/* Compress `bytes` into one gzip member and append it to `out`. Returns false, leaving `out`
 * unchanged, if the result is not smaller. Uses 64 KiB of temporary memory, or 256 KiB for inputs
 * of 64 KiB or more. */
bool http_gzip_compress(struct tc_slice bytes, struct tc_buf *out);

/* Decompress one gzip member and append it to `out`. After an error, `out` has the unverified
 * output up to that point.
 *   Errors  TC_ECORRUPT  the input is not exactly one complete gzip member
 *           TC_ELIMIT    the output would exceed bytes_max */
TC_MUST_USE tc_err http_gzip_decompress(struct tc_slice bytes, size_t bytes_max,
                                        struct tc_buf *out);

#endif
