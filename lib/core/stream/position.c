#include "core/stream/position.h"

#include "base/hash.h"
#include "base/reader.h"

enum {
    SHARD_DIGITS = 10,
    INDEX_DIGITS = 20,
    NUMBER_DIGITS = 4,
    FIELD_DIGITS = 16,
    CHECKED_BYTES = STREAM_TOKEN_BYTES - 1 - FIELD_DIGITS,
    TOKEN_LAYOUT = 1, /* seeds the checksum, so a token of another layout is invalid */
};

/* Write exactly `count` digits, and return their end. */
static char *put_digits(char *out, uint64_t value, size_t count, uint64_t base) {
    for (size_t i = count; i > 0; i--, value /= base)
        out[i - 1] = "0123456789abcdef"[value % base];
    return out + count;
}

static uint64_t take_digits(struct tc_reader *r, size_t count, uint64_t base) {
    uint64_t value = 0;
    for (size_t i = 0; i < count; i++) {
        const uint64_t digit = (uint64_t)tc_hex_digit(tc_reader_u8(r));
        if (digit >= base || value > (UINT64_MAX - digit) / base)
            r->failed = true;
        value = value * base + digit;
    }
    return value;
}

void stream_sequence_format(struct stream_position p, char ret_text[STREAM_SEQUENCE_BYTES]) {
    ret_text[0] = '1';
    char *at = put_digits(ret_text + 1, p.shard, SHARD_DIGITS, 10);
    at = put_digits(at, p.index, INDEX_DIGITS, 10);
    *put_digits(at, p.number, NUMBER_DIGITS, 10) = '\0';
}

bool stream_sequence_parse(struct tc_slice text, struct stream_position *ret_position) {
    while (text.len > 0 && text.data[0] == '0')
        text = tc_slice_from(text, 1);
    struct tc_reader r = tc_reader(text);
    const bool has_prefix = tc_reader_u8(&r) == '1';
    ret_position->shard = take_digits(&r, SHARD_DIGITS, 10);
    ret_position->index = take_digits(&r, INDEX_DIGITS, 10);
    ret_position->number = take_digits(&r, NUMBER_DIGITS, 10);
    return has_prefix && tc_reader_at_end(&r);
}

static uint64_t token_checksum(const void *text, struct tc_slice stream_name) {
    return tc_hash64(tc_slice(text, CHECKED_BYTES), tc_hash64(stream_name, TOKEN_LAYOUT));
}

void stream_token_format(const struct stream_iterator *it, struct tc_slice stream_name,
                         char ret_text[STREAM_TOKEN_BYTES]) {
    const uint64_t fields[] = {it->group_id,    it->next.shard, it->next.index,
                               it->next.number, it->chain,      it->issued_ms};
    char *at = ret_text;
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++)
        at = put_digits(at, fields[i], FIELD_DIGITS, 16);
    *put_digits(at, token_checksum(ret_text, stream_name), FIELD_DIGITS, 16) = '\0';
}

bool stream_token_parse(struct tc_slice text, struct tc_slice stream_name,
                        struct stream_iterator *ret_iterator) {
    struct tc_reader r = tc_reader(text);
    ret_iterator->group_id = take_digits(&r, FIELD_DIGITS, 16);
    ret_iterator->next.shard = take_digits(&r, FIELD_DIGITS, 16);
    ret_iterator->next.index = take_digits(&r, FIELD_DIGITS, 16);
    ret_iterator->next.number = take_digits(&r, FIELD_DIGITS, 16);
    ret_iterator->chain = take_digits(&r, FIELD_DIGITS, 16);
    ret_iterator->issued_ms = take_digits(&r, FIELD_DIGITS, 16);
    const uint64_t checksum = take_digits(&r, FIELD_DIGITS, 16);
    return tc_reader_at_end(&r) && checksum == token_checksum(text.data, stream_name);
}
