#include "transfer/format/csv_syntax.h"

#include <ctype.h>

const char *csv__type_suffix(enum csv_type type) {
    static const char *const SUFFIXES[] = {
        [CSV_S] = ":S", [CSV_N] = ":N", [CSV_B] = ":B", [CSV_BOOL] = ":BOOL", [CSV_JSON] = ":JSON"};
    return SUFFIXES[type];
}

bool csv__cut_type(struct tc_slice *heading, enum csv_type *ret_type) {
    for (enum csv_type type = CSV_S; type <= CSV_JSON; type++) {
        const struct tc_slice suffix = tc_slice_str(csv__type_suffix(type));
        if (heading->len > suffix.len &&
            tc_slice_eq(tc_slice(heading->data + heading->len - suffix.len, suffix.len), suffix)) {
            heading->len -= suffix.len;
            *ret_type = type;
            return true;
        }
    }
    return false;
}

bool csv__needs_quotes(struct tc_slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] != 0 && strchr("\",;\t|\r\n", text.data[i]))
            return true;
    return text.len > 0 && (text.data[0] == ' ' || text.data[text.len - 1] == ' ');
}

bool csv__needs_escape(struct tc_slice text) {
    /* A spreadsheet may drop leading spaces and NULs before it looks for a formula. */
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] != '\'' && text.data[i] != ' ' && text.data[i] != 0)
            return strchr("=+-@\t\r\n", text.data[i]) != NULL;
    return false;
}

struct tc_slice csv__unescape(struct tc_slice text) {
    return text.len > 0 && text.data[0] == '\'' && csv__needs_escape(text) ? tc_slice_from(text, 1)
                                                                           : text;
}

struct tc_slice csv__trim(struct tc_slice s) {
    if (s.data == NULL)
        return s;
    while (s.len > 0 && strchr(" \t\r\n", s.data[0]) && s.data[0])
        s = tc_slice_from(s, 1);
    while (s.len > 0 && strchr(" \t\r\n", s.data[s.len - 1]) && s.data[s.len - 1])
        s.len--;
    return s;
}

struct csv_quote csv__quote(struct tc_slice cell) {
    struct csv_quote q;
    size_t len = cell.len < 80 ? cell.len : 77;
    while (len < cell.len && len > 0 && (cell.data[len] & 0xc0) == 0x80)
        len--;
    for (size_t i = 0; i < len; i++)
        q.text[i] = (char)(cell.data[i] < ' ' ? ' ' : cell.data[i]);
    memcpy(q.text + len, len < cell.len ? "..." : "", len < cell.len ? 4 : 1);
    return q;
}

size_t csv__count_digits(struct tc_slice s) {
    size_t count = 0;
    while (count < s.len && s.data[count] >= '0' && s.data[count] <= '9')
        count++;
    return count;
}
