/* Validation of tags. All tags are checked before any is changed. */
#include "base/utf8.h"
#include "router/api/decode/api_decode.h"

#include <locale.h>
#include <pthread.h>
#include <wctype.h>

static locale_t unicode;

static void open_unicode(void) {
    unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

/* The three extra characters are no-break spaces, which iswspace does not accept. */
static bool is_space(uint32_t c) {
    return c == 0xa0 || c == 0x2007 || c == 0x202f || iswspace_l((wint_t)c, unicode);
}

/* Letters, digits and spaces of any script, and + - = . _ : / @. */
static bool is_allowed(uint32_t c) {
    if (c < 0x80)
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               (c != 0 && strchr(" +-=._:/@", (int)c) != NULL);
    return unicode != (locale_t)0 && (iswalnum_l((wint_t)c, unicode) || is_space(c));
}

static uint32_t decode_code_point(const uint8_t *at, size_t bytes) {
    if (bytes == 1)
        return at[0];
    uint32_t c = at[0] & (0x7fu >> bytes);
    for (size_t i = 1; i < bytes; i++)
        c = c << 6 | (at[i] & 0x3fu);
    return c;
}

static bool is_text(struct tc_slice s, size_t chars_min, size_t chars_max) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    size_t chars = 0;
    pthread_once(&once, open_unicode);
    for (size_t at = 0, bytes; at < s.len; at += bytes, chars++) {
        bytes = tc_utf8_char(s.data + at, s.data + s.len);
        if (bytes == 0 || chars == chars_max || !is_allowed(decode_code_point(s.data + at, bytes)))
            return false;
    }
    return s.data != NULL && chars >= chars_min;
}

static bool is_reserved(struct tc_slice key) {
    return key.len >= 4 && (key.data[0] | 32) == 'a' && (key.data[1] | 32) == 'w' &&
           (key.data[2] | 32) == 's' && key.data[3] == ':';
}

struct tc_slice api_quotable(struct tc_slice s) {
    if (s.data == NULL)
        return TC_SLICE_LIT("null");
    return s.len > API_VALUE_TEXT_BYTES_MAX
               ? api_error_clip(tc_slice(s.data, API_VALUE_TEXT_BYTES_MAX))
               : s;
}

static bool check_key(struct api_decoder *d, struct tc_slice key) {
    if (!is_text(key, 1, API_TAG_KEY_CHARS_MAX))
        return api_invalid(d, "The Tag Key provided is invalid, Key: %.*s",
                           TC_SLICE_ARGS(api_quotable(key)));
    if (is_reserved(key))
        return api_invalid(d, "Tag Key cannot be prefixed with aws:, Key: %.*s",
                           TC_SLICE_ARGS(api_quotable(key)));
    return true;
}

static bool check_number(struct api_decoder *d, size_t count) {
    if (count > API_TAGS_MAX)
        return api_invalid(d, "Number of Tags exceed the current limit for the provided "
                              "ResourceArn");
    return true;
}

bool api_check_tags(struct api_decoder *d, const struct api_list *tags) {
    const struct api_tag *t = tags->items;
    if (!check_number(d, tags->count))
        return false;
    for (size_t i = 0; i < tags->count; i++) {
        if (!check_key(d, t[i].key))
            return false;
        if (!is_text(t[i].value, 0, API_TAG_VALUE_CHARS_MAX))
            return api_invalid(d, "The Tag Value provided is invalid, Value: %.*s",
                               TC_SLICE_ARGS(api_quotable(t[i].value)));
        for (size_t k = 0; k < i; k++)
            if (tc_slice_eq(t[k].key, t[i].key))
                return api_invalid(
                    d, "Duplicate Tag Keys provided as input: Duplicate Tag Key found %.*s",
                    TC_SLICE_ARGS(t[i].key));
    }
    return true;
}

bool api_check_tag_keys(struct api_decoder *d, const struct api_slices *keys) {
    for (size_t i = 0; i < keys->count; i++)
        if (!check_key(d, keys->items[i]))
            return false;
    return check_number(d, keys->count);
}
