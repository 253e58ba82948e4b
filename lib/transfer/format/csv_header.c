/* Detects the separator and the header. The header is the first line that names all of the table's
 * key attributes. */
#include "transfer/format/csv_private.h"

#include "base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

static const uint8_t SEPARATORS[] = {',', ';', '\t', '|'};

static void report_note(const struct transfer_csv *c, uint64_t line, const char *text) {
    if (c->config.note)
        c->config.note(c->config.user, line, text);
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

/* ---- finding the header */

static bool has_cell(const struct transfer_csv *c, struct tc_slice name) {
    for (size_t i = 0; i < csv__cell_count(c); i++)
        if (tc_slice_eq(csv__trim(csv__cell(c, i)), name))
            return true;
    return false;
}

/* Return true if the current row names every key attribute. */
static bool is_header(const struct transfer_csv *c) {
    bool any = false;
    for (size_t i = 0; i < c->config.attribute_count; i++) {
        const struct transfer_attribute *a = &c->config.attributes[i];
        if (a->key && !has_cell(c, a->name))
            return false;
        any |= a->key != TRANSFER_KEY_NONE;
    }
    return any || c->config.attribute_count == 0;
}

/* Find the header and consume the lines before it. Returns TC_ENOTFOUND if there is no header. */
static tc_err find_header(struct transfer_csv *c) {
    for (size_t ahead = 0; ahead < TRANSFER_HEADER_LINES_MAX; ahead++)
        for (size_t i = 0; i < sizeof SEPARATORS; i++) {
            size_t lines;
            uint64_t number;
            c->separator = c->config.separator ? (uint8_t)c->config.separator : SEPARATORS[i];
            tc_err err = csv__parse_row(c, ahead, c->separator, &lines, &number);
            if (err == TC_EEND)
                return ahead == 0 ? TC_EEND : TC_ENOTFOUND;
            if (err == TC_OK && is_header(c)) {
                csv__consume(c, ahead);
                return TC_OK;
            }
            if (err != TC_OK && err != TC_EINVAL && err != TC_ELIMIT)
                return err;
        }
    return TC_ENOTFOUND;
}

/* Find a cell that differs from `name` only in letter case. */
static bool find_case_mismatch(const struct transfer_csv *c, struct tc_slice name,
                               struct csv_quote *ret) {
    for (size_t i = 0; i < csv__cell_count(c); i++) {
        struct tc_slice cell = csv__trim(csv__cell(c, i));
        if (cell.len != name.len || !cell.data || !name.data ||
            strncasecmp((const char *)cell.data, (const char *)name.data, name.len) != 0 ||
            tc_slice_eq(cell, name))
            continue;
        *ret = csv__quote(cell);
        return true;
    }
    return false;
}

static tc_err report_missing_header(struct transfer_csv *c) {
    struct tc_buf keys = {0};
    size_t lines;
    uint64_t number;
    struct csv_quote found;
    for (size_t i = 0; i < c->config.attribute_count; i++) {
        const struct transfer_attribute *a = &c->config.attributes[i];
        if (a->key == TRANSFER_KEY_NONE)
            continue;
        for (size_t s = 0; s < sizeof SEPARATORS; s++)
            if (csv__parse_row(c, 0,
                               c->config.separator ? (uint8_t)c->config.separator : SEPARATORS[s],
                               &lines, &number) == TC_OK &&
                find_case_mismatch(c, a->name, &found)) {
                tc_buf_deinit(&keys);
                return csv__reject(c, TC_ETYPE,
                                   "the column \"%s\" differs in letter case from the table's key "
                                   "\"%.*s\"; rename the column",
                                   found.text, TC_SLICE_ARGS(a->name));
            }
        tc_buf_printf(&keys, "%s\"%.*s\"", keys.len ? " and " : "", TC_SLICE_ARGS(a->name));
    }
    struct csv_quote first = {""};
    if (csv__parse_row(c, 0, '\n', &lines, &number) == TC_OK)
        first = csv__quote(csv__cell(c, 0));
    csv__reject(c, TC_ETYPE,
                "found no header line that names the table's key %.*s; add a header or specify the "
                "column names. The first line is: %s",
                TC_SLICE_ARGS(tc_buf_slice(&keys)), first.text);
    tc_buf_deinit(&keys);
    return TC_ETYPE;
}

/* ---- columns */

static enum item_type column_type(const struct transfer_csv *c, struct tc_slice name) {
    for (size_t i = 0; i < c->config.attribute_count; i++)
        if (tc_slice_eq(c->config.attributes[i].name, name))
            return c->config.attributes[i].type;
    return ITEM_S;
}

static void set_columns(struct transfer_csv *c, const struct tc_slice *names, size_t count) {
    c->column_count = count;
    c->columns = calloc(count ? count : 1, sizeof *c->columns);
    TC_ASSERT(c->columns != NULL);
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += names[i].len;
    tc_buf_reserve(&c->names, bytes + 1); /* the column names point into this buffer */
    for (size_t i = 0; i < count; i++) {
        size_t at = c->names.len;
        tc_buf_append_slice(&c->names, names[i]);
        c->columns[i].name = tc_slice(c->names.data + at, names[i].len);
        c->columns[i].type = column_type(c, names[i]);
    }
}

static int compare_names(const void *a, const void *b) {
    return tc_slice_cmp(*(const struct tc_slice *)a, *(const struct tc_slice *)b);
}

static tc_err check_columns(struct transfer_csv *c, uint64_t line) {
    struct tc_slice *sorted = calloc(c->column_count + 1, sizeof *sorted);
    TC_ASSERT(sorted != NULL);
    tc_err err = TC_OK;
    for (size_t i = 0; i < c->column_count; i++) {
        sorted[i] = c->columns[i].name;
        if (sorted[i].len > ITEM_NAME_BYTES_MAX)
            err = csv__reject(
                c, TC_ETYPE, "the name of column %zu is too long for an attribute name; shorten it",
                i + 1);
    }
    qsort(sorted, c->column_count, sizeof *sorted, compare_names);
    for (size_t i = 1; i < c->column_count && err == TC_OK; i++)
        if (sorted[i].len > 0 && tc_slice_eq(sorted[i - 1], sorted[i]))
            err = csv__reject(c, TC_ETYPE,
                              "line %llu: two columns are named \"%s\"; rename one of them",
                              (unsigned long long)line, csv__quote(sorted[i]).text);
    free(sorted);
    return err;
}

/* Return true if every name but the first starts with a space, as in "id, name, city". */
static bool is_spaced(const struct transfer_csv *c) {
    const size_t count = csv__cell_count(c);
    for (size_t i = 1; i < count; i++) {
        const struct tc_slice cell = csv__cell(c, i);
        if (cell.len == 0 || cell.data[0] != ' ')
            return false;
    }
    return count > 1;
}

static tc_err read_columns_from_header(struct transfer_csv *c) {
    size_t lines;
    uint64_t number;
    char text[128];
    tc_err err = find_header(c);
    if (err == TC_ENOTFOUND)
        return report_missing_header(c);
    TC_TRY(err);
    TC_TRY(csv__parse_row(c, 0, c->separator, &lines, &number));
    size_t count = csv__cell_count(c);
    struct tc_slice *names = calloc(count, sizeof *names);
    TC_ASSERT(names != NULL);
    for (size_t i = 0; i < count; i++)
        names[i] = csv__trim(csv__cell(c, i));
    while (count > 0 && names[count - 1].len == 0)
        count--;
    set_columns(c, names, count);
    free(names);
    c->spaced = is_spaced(c);
    if (c->spaced)
        report_note(c, number, "ignoring the space that follows each separator");
    csv__consume(c, lines);
    if (number > 1)
        report_note(c, number, "using this line as the header and skipping the lines above it");
    for (size_t i = 0; i < count; i++)
        if (c->columns[i].name.len == 0) {
            (void)snprintf(text, sizeof text, "column %zu has no name and is ignored", i + 1);
            report_note(c, number, text);
        }
    return check_columns(c, number);
}

/* Use the configured column names. Pick the separator that yields one cell for each name. */
static tc_err use_configured_columns(struct transfer_csv *c) {
    size_t lines;
    uint64_t number;
    set_columns(c, c->config.names, c->config.name_count);
    c->separator = (uint8_t)c->config.separator;
    for (size_t i = 0; i < sizeof SEPARATORS && !c->separator; i++) {
        tc_err err = csv__parse_row(c, 0, SEPARATORS[i], &lines, &number);
        if (err != TC_OK && err != TC_EINVAL && err != TC_ELIMIT)
            return err;
        if (err == TC_OK && csv__cell_count(c) == c->config.name_count)
            c->separator = SEPARATORS[i];
    }
    if (!c->separator)
        c->separator = ',';
    return check_columns(c, 0);
}

tc_err csv__read_header(struct transfer_csv *c) {
    TC_TRY(c->config.names ? use_configured_columns(c) : read_columns_from_header(c));
    if (!c->config.separator && c->separator != ',')
        report_note(c, 0,
                    c->separator == ';'    ? "cells are separated by ;"
                    : c->separator == '\t' ? "cells are separated by tabs"
                                           : "cells are separated by |");
    c->begun = true;
    return TC_OK;
}
