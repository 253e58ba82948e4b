#include "hex.h"

#include "base/encode.h"

bool hex_parse(const char *text, struct tc_buf *out) {
    const struct tc_slice digits = tc_slice_str(text);
    return digits.len > 0 && tc_hex_decode(digits, tc_buf_extend(out, digits.len / 2));
}
