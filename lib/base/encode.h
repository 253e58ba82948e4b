/* Bytes as text: hexadecimal, base64 and base64url (RFC 4648).
 *
 * The decoders accept no white space. After a failure they may have written part of the output, but
 * leave *ret_len unchanged. No function makes a temporary copy, so the bytes may be secret. */
#ifndef TC_BASE_ENCODE_H
#define TC_BASE_ENCODE_H

#include "base/buf.h"

/* Write 2 * bytes.len lowercase digits, without a terminating zero. */
void tc_hex_encode(struct tc_slice bytes, char *to);
/* Append the digits. As with tc_buf_printf, a zero follows them that out->len does not count. */
void tc_hex_append(struct tc_buf *out, struct tc_slice bytes);
/* Write text.len / 2 bytes. Return false unless the text is pairs of digits, in either case. */
bool tc_hex_decode(struct tc_slice text, uint8_t *to);

static inline size_t tc_base64_len(size_t byte_count) {
    return (byte_count + 2) / 3 * 4;
}

/* Write tc_base64_len(bytes.len) characters, with padding but without a terminating zero. */
void tc_base64_encode(struct tc_slice bytes, char *to);
void tc_base64_append(struct tc_buf *out, struct tc_slice bytes);
/* Write at most text.len / 4 * 3 bytes. Return false unless tc_base64_encode could have written
 * the text. */
bool tc_base64_decode(struct tc_slice text, uint8_t *to, size_t *ret_len);

enum tc_base64_fault {
    TC_BASE64_OK,
    TC_BASE64_LENGTH,    /* not a multiple of 4 */
    TC_BASE64_CHARACTER, /* the character at offset *ret_bad_at is invalid */
    TC_BASE64_LAST,      /* the unused bits of the last digit are not zero */
};

/* Like tc_base64_decode, but tell what is wrong. DynamoDB has a message for each fault. */
enum tc_base64_fault tc_base64_parse(struct tc_slice text, uint8_t *to, size_t *ret_len,
                                     size_t *ret_bad_at);

/* Like tc_base64_decode, for base64url without padding. Write at most text.len * 3 / 4 bytes. */
bool tc_base64url_decode(struct tc_slice text, uint8_t *to, size_t *ret_len);

#endif
