#include "cluster/status/samples.h"

#include "base/assert.h"
#include "base/bytes.h"

#include <math.h>
#include <stdlib.h>

/* A label's value may contain spaces and braces, so the line is split at its last space. */
static bool parse_line(const char *line, size_t len, const char *name, struct sample *ret) {
    size_t name_len = strlen(name);
    if (len <= name_len || memcmp(line, name, name_len) != 0)
        return false;
    const char *rest = line + name_len, *space = memrchr(rest, ' ', len - name_len);
    char *end = NULL;
    if (space == NULL || (space != rest && (rest[0] != '{' || space[-1] != '}')))
        return false;
    ret->labels = space == rest ? TC_SLICE_EMPTY : tc_slice(rest + 1, (size_t)(space - rest) - 2);
    ret->value = strtod(space + 1, &end);
    return end > space + 1 && end == line + len && isfinite(ret->value);
}

bool samples_next(const char **text, const char *name, struct sample *ret_sample) {
    for (const char *found; (found = strstr(*text, name)) != NULL;) {
        const char *newline = memrchr(*text, '\n', (size_t)(found - *text));
        const char *line = newline ? newline + 1 : *text;
        size_t len = strcspn(line, "\n");
        *text = line + len + (line[len] == '\n');
        if (parse_line(line, len, name, ret_sample))
            return true;
    }
    return false;
}

double samples_value(const char *text, const char *name) {
    struct sample s;
    return samples_next(&text, name, &s) ? s.value : 0;
}

static bool contains(struct tc_slice labels, const char *part) {
    return tc_slice_contains(labels, tc_slice_str(part));
}

double samples_sum(const char *text, const char *name, const char *first, const char *second) {
    double sum = 0;
    for (struct sample s; samples_next(&text, name, &s);)
        sum += contains(s.labels, first) && contains(s.labels, second) ? s.value : 0;
    return sum;
}

/* Remove the first name="value" from `labels`. The value keeps its escape sequences. */
static bool take_label(struct tc_slice *labels, struct tc_slice *ret_name,
                       struct tc_slice *ret_value) {
    size_t name_len = tc_slice_find(*labels, TC_SLICE_LIT("=\"")), start = name_len + 2,
           end = start;
    while (end < labels->len && labels->data[end] != '"')
        end += labels->data[end] == '\\' ? 2 : 1;
    if (end >= labels->len)
        return false;
    *ret_name = tc_slice(labels->data, name_len);
    *ret_value = tc_slice(labels->data + start, end - start);
    size_t next = end + strlen("\",");
    *labels =
        next < labels->len ? tc_slice(labels->data + next, labels->len - next) : TC_SLICE_EMPTY;
    return true;
}

static struct tc_slice find_label(struct tc_slice labels, struct tc_slice wanted) {
    for (struct tc_slice name, value; take_label(&labels, &name, &value);)
        if (tc_slice_eq(name, wanted))
            return value;
    return TC_SLICE_LIT("(unknown)");
}

static void append_unescaped(struct tc_buf *text, struct tc_slice value) {
    for (size_t i = 0; i < value.len; i++) {
        bool is_escaped = value.data[i] == '\\' && i + 1 < value.len;
        i += is_escaped;
        tc_buf_append_u8(text, is_escaped && value.data[i] == 'n' ? '\n' : value.data[i]);
    }
}

void samples_describe(struct sample sample, const char *pattern, struct tc_buf *ret_text) {
    for (const char *c = pattern; *c; c++) {
        if (*c == '#') {
            tc_buf_printf(ret_text, "%.0f", sample.value);
        } else if (*c == '{') {
            struct tc_slice name = tc_slice(c + 1, strcspn(c + 1, "}"));
            append_unescaped(ret_text, find_label(sample.labels, name));
            c += name.len + 1;
            TC_ASSERT(*c == '}');
        } else {
            tc_buf_append_u8(ret_text, (uint8_t)*c);
        }
    }
}
