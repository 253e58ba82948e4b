/* Detects the separator and the header. The header is the first line that names all of the table's
 * key attributes. */
#include "transfer/format/csv_private.h"

#include "base/ascii.h"
#include "base/bytes.h"

#include <ctype.h>

static const uint8_t SEPARATORS[] = {',', ';', '\t', '|'};

static struct tc_slice possible_separators(const struct transfer_csv *c) {
    return c->config.separator ? tc_slice(&c->config.separator, 1)
                               : tc_slice(SEPARATORS, sizeof SEPARATORS);
}

/* Consume a first line such as "sep=;", which tells Excel the separator. */
static void read_separator_line(struct transfer_csv *c) {
    size_t lines;
    if (csv__parse_row(c, 0, '\n', &lines) != TC_OK)
        return;
    const struct tc_slice s = csv__cell(c, 0);
    if (s.len != 5 || !tc_ascii_eq(tc_slice(s.data, 4), TC_SLICE_LIT("sep=")) || s.data[4] == '"' ||
        !(ispunct(s.data[4]) || isblank(s.data[4])))
        return;
    if (!c->config.separator)
        c->config.separator = (char)s.data[4];
    csv__consume(c, lines);
}

/* ---- finding the header */

/* Set c->separator to the one that splits this line into the widest header, or to 0. */
static tc_err try_header(struct transfer_csv *c, size_t ahead) {
    const struct tc_slice separators = possible_separators(c);
    size_t lines, widest = 0;
    c->separator = 0;
    for (size_t i = 0; i < separators.len; i++) {
        const tc_err err = csv__parse_row(c, ahead, separators.data[i], &lines);
        if (err != TC_OK && !csv__is_row_error(err))
            return err;
        if (err == TC_OK && csv__cell_count(c) > widest && csv__is_header(c)) {
            widest = csv__cell_count(c);
            c->separator = separators.data[i];
        }
    }
    return TC_OK;
}

/* Count the lines before the header. c->separator is 0 if there is no header. */
static tc_err find_header(struct transfer_csv *c, size_t *ret_ahead) {
    for (size_t ahead = 0; ahead < TRANSFER_HEADER_LINES_MAX; ahead++) {
        struct csv_line line;
        const tc_err err = csv__line_at(c, ahead, &line);
        if (err != TC_OK)
            return err == TC_EEND && ahead > 0 ? TC_OK : err;
        if (line.at > CSV_LOOKAHEAD_BYTES)
            break;
        TC_TRY(try_header(c, ahead));
        *ret_ahead = ahead;
        if (c->separator)
            break;
    }
    return TC_OK;
}

/* Return true if the line names a key attribute with its type, as in "id (S)". */
static bool has_parenthesized_type(const struct transfer_csv *c, struct tc_slice line) {
    struct tc_buf heading = {0};
    bool found = false;
    for (size_t i = 0;
         i < c->config.attribute_count && line.len > 0 && !found && !csv__is_canceled(c); i++) {
        const struct transfer_attribute *a = &c->config.attributes[i];
        tc_buf_clear(&heading);
        tc_buf_append_slice(&heading, a->name);
        tc_buf_printf(&heading, " (%s)", item_type_name(a->type));
        found = a->key != TRANSFER_KEY_NONE && tc_slice_contains(line, tc_buf_slice(&heading));
    }
    tc_buf_deinit(&heading);
    return found;
}

static tc_err report_missing_header(struct transfer_csv *c, size_t last_ahead) {
    struct tc_buf keys = {0};
    struct csv_line line;
    for (size_t ahead = 0; ahead <= last_ahead; ahead++) {
        TC_TRY(csv__line_at(c, ahead, &line));
        c->line = line.number;
        if (line.err != TC_OK)
            return csv__reject(c, TC_ETYPE, "found no readable header; in line %llu, %s",
                               (unsigned long long)line.number, csv__line_why(c, &line));
    }
    TC_TRY(csv__line_at(c, 0, &line));
    c->line = line.number;
    if (has_parenthesized_type(c, csv__line_text(c, &line)))
        return csv__reject(c, TC_ETYPE,
                           "the header has types in parentheses, as the older DynamoDB console "
                           "wrote them; rename each column from \"year (N)\" to %s",
                           c->config.extended ? "\"year:N\""
                                              : "\"year\", or to \"year:N\" for `tercet import`");
    for (size_t i = 0; i < c->config.attribute_count; i++)
        if (c->config.attributes[i].key != TRANSFER_KEY_NONE)
            tc_buf_printf(&keys, "%s\"%s\"", keys.len ? " and " : "",
                          csv__quote(c->config.attributes[i].name).text);
    csv__reject(c, TC_ETYPE,
                "found no header line that names the table's key %.*s; %s. The first line is: %s",
                TC_SLICE_ARGS(tc_buf_slice(&keys)),
                c->separator ? "a column differs from it only in letter case, so rename that column"
                             : "add a header or specify the column names",
                csv__quote(csv__line_text(c, &line)).text);
    tc_buf_deinit(&keys);
    return TC_ETYPE;
}

/* Return true if a space follows every separator, as in "id, name, city". */
static bool is_spaced(const struct transfer_csv *c) {
    for (size_t i = 1; i < c->header_cells; i++)
        if (!csv__cell_info(c, i)->indented)
            return false;
    return c->column_count > 1;
}

static tc_err read_columns_from_header(struct transfer_csv *c) {
    size_t ahead = 0, lines;
    TC_TRY(find_header(c, &ahead));
    if (!c->separator) {
        c->any_case = true;
        TC_TRY(find_header(c, &ahead));
        if (!c->separator || !c->config.extended)
            return report_missing_header(c, ahead);
    }
    TC_TRY(csv__parse_row(c, ahead, c->separator, &lines));
    csv__consume(c, ahead + lines);
    if (ahead > 0)
        csv__note(c, c->line, "using this line as the header and skipping the lines above it");
    (void)csv__is_header(c);
    TC_TRY(csv__set_columns(c));
    c->spaced = is_spaced(c);
    if (c->spaced)
        csv__note(c, c->line, "ignoring the space that follows each separator");
    return TC_OK;
}

/* ---- files without a header */

/* Choose the separator that splits the most of the first lines into one cell for each name. */
static tc_err choose_separator_for_names(struct transfer_csv *c) {
    const struct tc_slice separators = possible_separators(c);
    size_t fits[sizeof SEPARATORS] = {0}, best = 0, lines;
    for (size_t ahead = 0;
         ahead < TRANSFER_HEADER_LINES_MAX && c->held.len <= TRANSFER_LINE_BYTES_MAX; ahead++)
        for (size_t i = 0; i < separators.len; i++)
            fits[i] += csv__parse_row(c, ahead, separators.data[i], &lines) == TC_OK &&
                       csv__cell_count(c) == c->config.name_count;
    for (size_t i = 1; i < separators.len; i++)
        if (fits[i] > fits[best])
            best = i;
    c->separator = separators.data[best];
    c->line = 0;
    if (!c->config.extended || c->config.name_count == 1 || fits[best] == 0)
        return TC_OK;
    for (size_t i = best + 1; i < separators.len; i++)
        if (fits[i] == fits[best])
            return csv__reject(
                c, TC_ETYPE,
                "several separators split the rows into %zu cells; choose one with --separator",
                c->config.name_count);
    return TC_OK;
}

static tc_err use_configured_columns(struct transfer_csv *c) {
    TC_TRY(choose_separator_for_names(c));
    csv__set_row(c, c->config.names, c->config.name_count);
    (void)csv__is_header(c); /* each row reports a missing key */
    return csv__set_columns(c);
}

tc_err csv__read_header(struct transfer_csv *c) {
    if (c->config.extended)
        read_separator_line(c);
    TC_TRY(c->config.names ? use_configured_columns(c) : read_columns_from_header(c));
    if (!c->config.separator && c->separator != ',')
        csv__note(c, 0, "cells are separated by %s",
                  c->separator == ';'    ? ";"
                  : c->separator == '\t' ? "tabs"
                                         : "|");
    return TC_OK;
}
