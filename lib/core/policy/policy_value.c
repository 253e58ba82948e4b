#include "core/policy/policy_value.h"

#include "base/bytes.h"
#include "base/date.h"
#include "core/policy/policy_private.h"

enum {
    EPOCH_DIGITS_MAX = 15,
    IPV4_BYTES = 4,
    IPV6_BYTES = 16,
    IPV6_GROUP_DIGITS = 4,
};

/* Read up to digits_max decimal digits, and return how many there were. */
static size_t take_digits(struct tc_slice *text, size_t digits_max, int64_t *ret_value) {
    size_t count = 0;
    *ret_value = 0;
    while (text->data && count < digits_max && count < text->len &&
           policy__is_digit(text->data[count]))
        *ret_value = *ret_value * 10 + (text->data[count++] - '0');
    *text = tc_slice_from(*text, count);
    return count;
}

/* ---- times */

static bool take_date(struct tc_slice *text, struct tc_date *date) {
    date->day = 1;
    return take_digits(text, 4, &date->year) == 4 && tc_slice_skip(text, "-") &&
           take_digits(text, 2, &date->month) == 2 &&
           (text->len == 0 ||
            (tc_slice_skip(text, "-") && take_digits(text, 2, &date->day) == 2)) &&
           tc_date_valid(*date);
}

static bool take_hours_and_minutes(struct tc_slice *text, int64_t *ret_ms) {
    int64_t hours, minutes;
    if (take_digits(text, 2, &hours) != 2 || !tc_slice_skip(text, ":") ||
        take_digits(text, 2, &minutes) != 2)
        return false;
    *ret_ms = (hours * 60 + minutes) * 60000;
    return hours < 24 && minutes < 60;
}

static bool take_seconds(struct tc_slice *text, int64_t *ret_ms) {
    int64_t seconds, digit;
    if (take_digits(text, 2, &seconds) != 2 || seconds >= 60)
        return false;
    *ret_ms = seconds * 1000;
    if (!tc_slice_skip(text, "."))
        return true;
    const size_t len = text->len;
    for (int64_t weight_ms = 100; take_digits(text, 1, &digit) == 1; weight_ms /= 10)
        *ret_ms += digit * weight_ms;
    return text->len < len;
}

/* The result is relative to midnight UTC. */
static bool take_time_of_day(struct tc_slice *text, int64_t *ret_ms) {
    int64_t minutes_ms, seconds_ms = 0, zone_ms = 0;
    if (!take_hours_and_minutes(text, &minutes_ms) ||
        (tc_slice_skip(text, ":") && !take_seconds(text, &seconds_ms)))
        return false;
    const bool is_west = tc_slice_skip(text, "-");
    if (!is_west && !tc_slice_skip(text, "+"))
        (void)tc_slice_skip(text, "Z");
    else if (!take_hours_and_minutes(text, &zone_ms))
        return false;
    *ret_ms = minutes_ms + seconds_ms + (is_west ? zone_ms : -zone_ms);
    return true;
}

bool policy_time_parse(struct tc_slice text, int64_t *ret_ms) {
    struct tc_slice rest = text;
    int64_t seconds, time_ms = 0;
    if (take_digits(&rest, EPOCH_DIGITS_MAX, &seconds) > 0 && rest.len == 0) {
        *ret_ms = seconds * 1000;
        return true;
    }
    struct tc_date date;
    if (!take_date(&text, &date) ||
        (tc_slice_skip(&text, "T") && !take_time_of_day(&text, &time_ms)))
        return false;
    *ret_ms = tc_date_days(date) * 24 * 3600 * 1000 + time_ms;
    return text.len == 0;
}

/* ---- addresses */

/* Leading zeros are rejected, because some programs read them as octal. */
static bool take_byte(struct tc_slice *text, uint8_t *ret_byte) {
    int64_t value = 0;
    if (!tc_slice_skip(text, "0") && take_digits(text, 3, &value) == 0)
        return false;
    *ret_byte = (uint8_t)value;
    return value <= UINT8_MAX;
}

static bool parse_ipv4(struct tc_slice text, uint8_t *bytes) {
    for (size_t i = 0; i < IPV4_BYTES; i++)
        if ((i > 0 && !tc_slice_skip(&text, ".")) || !take_byte(&text, &bytes[i]))
            return false;
    return text.len == 0;
}

static bool take_group(struct tc_slice *text, uint8_t *bytes) {
    size_t count = 0;
    int value = 0;
    while (count < IPV6_GROUP_DIGITS && count < text->len && tc_hex_digit(text->data[count]) >= 0)
        value = value * 16 + tc_hex_digit(text->data[count++]);
    *text = tc_slice_from(*text, count);
    bytes[0] = (uint8_t)(value >> 8);
    bytes[1] = (uint8_t)value;
    return count > 0;
}

static bool parse_ipv6(struct tc_slice text, uint8_t *bytes) {
    size_t len = 0, gap_at = 0;
    bool has_gap = false;
    while (text.len > 0) {
        if (!has_gap && tc_slice_skip(&text, "::")) {
            has_gap = true;
            gap_at = len;
            continue;
        }
        if (len > gap_at && !tc_slice_skip(&text, ":"))
            return false;
        if (len + IPV4_BYTES <= IPV6_BYTES && parse_ipv4(text, bytes + len)) {
            len += IPV4_BYTES;
            break;
        }
        if (len == IPV6_BYTES || !take_group(&text, bytes + len))
            return false;
        len += 2;
    }
    const size_t gap_bytes = IPV6_BYTES - len;
    memmove(bytes + gap_at + gap_bytes, bytes + gap_at, len - gap_at);
    memset(bytes + gap_at, 0, gap_bytes);
    return has_gap == (gap_bytes > 0);
}

bool policy_network_parse(struct tc_slice text, struct policy_network *ret_network) {
    const bool has_prefix = tc_slice_has_byte(text, '/');
    const struct tc_slice address = tc_slice_cut(&text, '/');
    const bool is_ipv6 = tc_slice_has_byte(address, ':');
    struct policy_network n = {.address_bits = is_ipv6 ? 8 * IPV6_BYTES : 8 * IPV4_BYTES};
    n.prefix_bits = n.address_bits;
    if (!(is_ipv6 ? parse_ipv6(address, n.bytes) : parse_ipv4(address, n.bytes)) ||
        (has_prefix && !take_byte(&text, &n.prefix_bits)))
        return false;
    *ret_network = n;
    return text.len == 0 && n.prefix_bits <= n.address_bits;
}

bool policy_network_contains(const struct policy_network *outer,
                             const struct policy_network *inner) {
    const unsigned bytes = outer->prefix_bits / 8u, bits = outer->prefix_bits % 8u;
    return outer->address_bits == inner->address_bits && outer->prefix_bits <= inner->prefix_bits &&
           memcmp(outer->bytes, inner->bytes, bytes) == 0 &&
           (bits == 0 || (outer->bytes[bytes] ^ inner->bytes[bytes]) >> (8 - bits) == 0);
}
