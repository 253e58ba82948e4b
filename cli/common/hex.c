#include "hex.h"

bool hex_parse(const char *text, struct tc_buf *out) {
    for (const char *at = text; *at; at += 2) {
        const int high = tc_hex_digit((uint8_t)at[0]), low = tc_hex_digit((uint8_t)at[1]);
        if (high < 0 || low < 0)
            return false;
        tc_buf_append_u8(out, (uint8_t)(high << 4 | low));
    }
    return text[0] != '\0';
}
