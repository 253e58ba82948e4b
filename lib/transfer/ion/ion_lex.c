/* Reads the tokens of Ion text. */
#include "base/encode.h"
#include "transfer/ion/ion_private.h"

#define LONG_QUOTE TC_SLICE_LIT("'''")

bool ion__is_one_of(int c, const char *set) {
    return c > 0 && strchr(set, c) != NULL;
}

/* ---- whitespace and comments */

static bool is_space(int c) {
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static int skip_whitespace(struct transfer_ion *r) {
    while (is_space(ion__peek(r, 0)))
        (void)ion__take(r);
    return ion__peek(r, 0);
}

bool ion__at_comment(struct transfer_ion *r) {
    return ion__peek(r, 0) == '/' && ion__is_one_of(ion__peek(r, 1), "*/");
}

int ion__skip_space(struct transfer_ion *r) {
    while (skip_whitespace(r) == '/' && ion__at_comment(r)) {
        (void)ion__take(r);
        if (ion__take(r) == '*') {
            while (r->failed == TC_OK && !ION_ACCEPT(r, "*/"))
                (void)ion__take(r);
        } else {
            while (ion__peek(r, 0) != ION_END && !ion__is_one_of(ion__peek(r, 0), "\r\n"))
                (void)ion__take(r);
        }
    }
    return ion__peek(r, 0);
}

/* ---- unquoted tokens */

bool ion__is_identifier_start(int c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$';
}

void ion__read_identifier(struct transfer_ion *r) {
    tc_buf_clear(&r->token);
    for (int c = ion__peek(r, 0); ion__is_identifier_start(c) || (c >= '0' && c <= '9');
         c = ion__peek(r, 0))
        ion__token_add(r, ion__take(r));
}

static bool at_end_of_number(struct transfer_ion *r) {
    const int c = ion__peek(r, 0);
    return c == ION_END || is_space(c) || ion__is_one_of(c, ",{}[]()\"'") || ion__at_comment(r);
}

void ion__read_numeric(struct transfer_ion *r) {
    tc_buf_clear(&r->token);
    while (!at_end_of_number(r))
        ion__token_add(r, ion__take(r));
}

/* ---- quoted tokens */

static uint32_t read_hex(struct transfer_ion *r, int digits) {
    uint32_t value = 0;
    for (int i = 0; i < digits; i++) {
        const int digit = tc_hex_digit(ion__take(r));
        if (digit < 0)
            ion__fail(r, "an escape sequence has too few hexadecimal digits");
        value = value << 4 | ((uint32_t)digit & 15);
    }
    return value;
}

static void add_code_point(struct transfer_ion *r, uint32_t c) {
    static const uint8_t LEAD[] = {0, 0xc0, 0xe0, 0xf0};
    if (c >= 0xd800 && c < 0xdc00 && ION_ACCEPT(r, "\\u")) {
        const uint32_t low = read_hex(r, 4);
        if (low >= 0xdc00 && low < 0xe000)
            c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
    }
    if (c > 0x10ffff || (c >= 0xd800 && c < 0xe000))
        ion__fail(r, "an escape sequence is not a Unicode character");
    int more = (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
    ion__token_add(r, (uint8_t)(LEAD[more] | c >> (6 * more)));
    while (more-- > 0)
        ion__token_add(r, (uint8_t)(0x80 | (c >> (6 * more) & 0x3f)));
}

/* Consume one byte. CR and CRLF are returned as LF. */
static uint8_t take_normalized(struct transfer_ion *r) {
    const uint8_t c = ion__take(r);
    if (c != '\r')
        return c;
    (void)ION_ACCEPT(r, "\n");
    return '\n';
}

static void read_escape(struct transfer_ion *r, bool clob) {
    static const char LETTERS[] = "0abtnfrv?'\"/\\", MEANINGS[] = "\0\a\b\t\n\f\r\v?'\"/\\";
    const uint8_t c = take_normalized(r);
    const char *letter = memchr(LETTERS, c, sizeof LETTERS - 1);
    if (letter)
        ion__token_add(r, (uint8_t)MEANINGS[letter - LETTERS]);
    else if (clob && c == 'x')
        ion__token_add(r, (uint8_t)read_hex(r, 2));
    else if (!clob && ion__is_one_of(c, "xuU"))
        add_code_point(r, read_hex(r, c == 'x' ? 2 : c == 'u' ? 4 : 8));
    else if (c != '\n')
        ion__fail(r, "unknown escape sequence; write a backslash as \\\\");
}

static void read_until(struct transfer_ion *r, struct tc_slice quote, bool clob) {
    while (r->failed == TC_OK && !(ion__peek(r, 0) == quote.data[0] && ion__accept(r, quote))) {
        const int c = ion__peek(r, 0);
        if (c == '\\') {
            (void)ion__take(r);
            read_escape(r, clob);
        } else if ((c == '\n' || c == '\r') && quote.len == 1) {
            ion__fail(r, "a closing quote is missing before the end of the line");
        } else if ((c >= 0 && c < ' ' && !is_space(c)) || (clob && c >= 0x80)) {
            ion__fail(r, "a character between quotes must be written as an escape sequence");
        } else {
            ion__token_add(r, take_normalized(r));
        }
    }
}

static void read_segments(struct transfer_ion *r, bool clob) {
    tc_buf_clear(&r->token);
    if (!ion__looking_at(r, LONG_QUOTE)) {
        const uint8_t quote = ion__take(r);
        read_until(r, tc_slice(&quote, 1), clob);
        return;
    }
    while (ion__accept(r, LONG_QUOTE)) {
        read_until(r, LONG_QUOTE, clob);
        (void)(clob ? skip_whitespace(r) : ion__skip_space(r));
    }
}

void ion__read_quoted(struct transfer_ion *r) {
    read_segments(r, /* clob= */ false);
    ion__token_check_utf8(r);
}

static void read_base64(struct transfer_ion *r) {
    size_t len = 0;
    tc_buf_clear(&r->token);
    while (r->failed == TC_OK && skip_whitespace(r) != '}')
        ion__token_add(r, ion__take(r));
    if (r->too_large || r->token.len == 0)
        return;
    tc_buf_clear(&r->scratch);
    uint8_t *bytes = tc_buf_reserve(&r->scratch, r->token.len);
    if (!tc_base64_decode(tc_buf_slice(&r->token), bytes, &len))
        ion__fail(r, "a blob is not valid base64");
    tc_buf_clear(&r->token);
    tc_buf_append(&r->token, bytes, len);
}

void ion__read_lob(struct transfer_ion *r) {
    if (skip_whitespace(r) == '"' || ion__looking_at(r, LONG_QUOTE))
        read_segments(r, /* clob= */ true);
    else
        read_base64(r);
    (void)skip_whitespace(r);
    if (!ION_ACCEPT(r, "}}"))
        ion__fail(r, "expected }} at the end of a blob or clob");
}
