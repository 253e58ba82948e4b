#include "telemetry/tracing/context.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    ID_DIGITS = 16,
    BYTE_DIGITS = 2,
    VERSION_INVALID = 0xff,
    FLAG_SAMPLED = 1,
    KEY_CHARS_MAX = 256,
    VALUE_CHARS_MAX = 256,
};

static bool is_lower_or_digit(uint8_t c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

static bool take_hex(struct tc_slice *rest, size_t digits, uint64_t *ret_value) {
    uint64_t value = 0;
    if (rest->len < digits)
        return false;
    for (size_t i = 0; i < digits; i++) {
        const int digit = tc_hex_digit(rest->data[i]);
        if (digit < 0 || !is_lower_or_digit(rest->data[i]))
            return false;
        value = value << 4 | (uint64_t)digit;
    }
    *rest = tc_slice_from(*rest, digits);
    *ret_value = value;
    return true;
}

static bool take_dash(struct tc_slice *rest) {
    if (!tc_slice_has_prefix(*rest, TC_SLICE_LIT("-")))
        return false;
    *rest = tc_slice_from(*rest, 1);
    return true;
}

bool tracing_parent_parse(struct tc_slice text, struct tracing_context *ret_context) {
    uint64_t version, high, low, span_id, flags;
    if (!take_hex(&text, BYTE_DIGITS, &version) || !take_dash(&text) ||
        !take_hex(&text, ID_DIGITS, &high) || !take_hex(&text, ID_DIGITS, &low) ||
        !take_dash(&text) || !take_hex(&text, ID_DIGITS, &span_id) || !take_dash(&text) ||
        !take_hex(&text, BYTE_DIGITS, &flags))
        return false;
    if (version == VERSION_INVALID || (high | low) == 0 || span_id == 0)
        return false;
    if (text.len > 0 && (version == 0 || !take_dash(&text))) /* later versions may add fields */
        return false;
    *ret_context = (struct tracing_context){{high, low}, span_id, (flags & FLAG_SAMPLED) != 0};
    return true;
}

void tracing_parent_format(const struct tracing_context *c,
                           char ret_text[TRACING_PARENT_CHARS + 1]) {
    (void)snprintf(ret_text, TRACING_PARENT_CHARS + 1,
                   "00-%016" PRIx64 "%016" PRIx64 "-%016" PRIx64 "-%s", c->trace_id[0],
                   c->trace_id[1], c->span_id, c->is_sampled ? "01" : "00");
}

static struct tc_slice trim(struct tc_slice s) {
    while (s.len > 0 && (s.data[0] == ' ' || s.data[0] == '\t'))
        s = tc_slice_from(s, 1);
    while (s.len > 0 && (s.data[s.len - 1] == ' ' || s.data[s.len - 1] == '\t'))
        s.len--;
    return s;
}

static bool is_member(struct tc_slice member) {
    static const char marks[] = "_-*/@";
    struct tc_slice value = member;
    const struct tc_slice key = tc_slice_cut(&value, '=');
    for (size_t i = 0; i < key.len; i++)
        if (!is_lower_or_digit(key.data[i]) &&
            (i == 0 || memchr(marks, key.data[i], sizeof marks - 1) == NULL))
            return false;
    for (size_t i = 0; i < value.len; i++)
        if (value.data[i] < ' ' || value.data[i] > '~' || value.data[i] == '=')
            return false;
    return key.len > 0 && key.len <= KEY_CHARS_MAX && value.len > 0 && value.len <= VALUE_CHARS_MAX;
}

void tracing_state_add(struct tracing_state *s, struct tc_slice header) {
    while (header.len > 0 && !s->is_invalid) {
        const struct tc_slice member = trim(tc_slice_cut(&header, ','));
        if (member.len == 0)
            continue;
        const size_t len = strlen(s->text);
        if (!is_member(member) || ++s->member_count > TRACING_STATE_MEMBERS_MAX)
            *s = (struct tracing_state){.is_invalid = true};
        else if (len + (len > 0) + member.len <= TRACING_STATE_CHARS_MAX)
            (void)snprintf(s->text + len, sizeof s->text - len, "%s%.*s", len > 0 ? "," : "",
                           TC_SLICE_ARGS(member));
    }
}
