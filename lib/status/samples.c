#include "status/samples.h"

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
    return part[0] == '\0' ||
           (labels.len > 0 && memmem(labels.data, labels.len, part, strlen(part)));
}

double samples_sum(const char *text, const char *name, const char *first, const char *second) {
    double sum = 0;
    for (struct sample s; samples_next(&text, name, &s);)
        sum += contains(s.labels, first) && contains(s.labels, second) ? s.value : 0;
    return sum;
}
