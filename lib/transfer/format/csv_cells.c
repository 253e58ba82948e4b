/* Splits CSV lines into cells. */
#include "transfer/format/csv_private.h"

#include <stdarg.h>
#include <stdio.h>

tc_err csv__reject(struct transfer_csv *c, tc_err err, const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(c->why, sizeof c->why, fmt, args);
    va_end(args);
    return err;
}

/* ---- lines */

static size_t held_count(const struct transfer_csv *c) {
    return c->lines.len / sizeof(struct csv_line);
}

static tc_err buffer_next_line(struct transfer_csv *c) {
    struct transfer_line line = {0};
    tc_err err = transfer_text_next(c->text, &line);
    if (err != TC_OK)
        (void)snprintf(c->line_why, sizeof c->line_why, "%s", c->text->why);
    if (err != TC_OK && err != TC_EINVAL && err != TC_ELIMIT) {
        memcpy(c->why, c->line_why, sizeof c->why);
        return err;
    }
    struct csv_line held = {.at = c->held.len, .number = line.number, .err = err};
    if (err == TC_OK) {
        held.len = line.text.len;
        held.end_len = line.end.len;
        tc_buf_append_slice(&c->held, line.text);
        tc_buf_append_slice(&c->held, line.end);
    }
    tc_buf_append(&c->lines, &held, sizeof held);
    return TC_OK;
}

/* Return the line that is `ahead` lines after the first unconsumed one. */
static tc_err line_at(struct transfer_csv *c, size_t ahead, struct csv_line *ret) {
    while (held_count(c) <= c->next + ahead)
        TC_TRY(buffer_next_line(c));
    memcpy(ret, c->lines.data + (c->next + ahead) * sizeof *ret, sizeof *ret);
    return TC_OK;
}

void csv__consume(struct transfer_csv *c, size_t lines) {
    c->next += lines;
    if (c->next < held_count(c))
        return;
    c->next = 0;
    tc_buf_clear(&c->lines);
    tc_buf_clear(&c->held);
}

/* ---- cells */

static void open_cell(struct transfer_csv *c) {
    const struct csv_cell cell = {.at = c->content.len};
    tc_buf_append(&c->cells, &cell, sizeof cell);
}

static void close_cell(struct transfer_csv *c) {
    struct csv_cell *cell = (struct csv_cell *)(void *)(c->cells.data + c->cells.len) - 1;
    cell->len = c->content.len - cell->at;
}

static size_t skip_spaces(struct tc_slice s, size_t at, uint8_t separator) {
    while (at < s.len && (s.data[at] == ' ' || s.data[at] == '\t') && s.data[at] != separator)
        at++;
    return at;
}

/* Parse the rest of a quoted cell, starting at *at. Returns false if the line ends inside it. */
static bool parse_quoted_cell(struct transfer_csv *c, struct tc_slice s, size_t *at) {
    for (;;) {
        struct tc_slice rest = tc_slice_from(s, *at);
        const uint8_t *quote = rest.data && rest.len ? memchr(rest.data, '"', rest.len) : NULL;
        size_t len = quote ? (size_t)(quote - rest.data) : rest.len;
        tc_buf_append(&c->content, rest.data, len);
        *at += len + (quote != NULL);
        if (quote == NULL)
            return false;
        if (*at == s.len || s.data[*at] != '"')
            return true;
        tc_buf_append_u8(&c->content, '"');
        (*at)++;
    }
}

/* Parse one line into cells. *quoted says whether the line starts inside a quoted cell, and on
 * return whether it ends inside one. A quote in the middle of an unquoted cell is literal. */
static tc_err split_line_into_cells(struct transfer_csv *c, struct tc_slice s, uint8_t separator,
                                    bool *quoted) {
    for (size_t at = 0;; at++) {
        if (!*quoted) {
            open_cell(c);
            size_t first = skip_spaces(s, at, separator);
            *quoted = first < s.len && s.data[first] == '"';
            if (*quoted)
                at = first + 1;
        }
        if (*quoted) {
            if (!parse_quoted_cell(c, s, &at))
                return TC_OK;
            *quoted = false;
            at = skip_spaces(s, at, separator);
            if (at < s.len && s.data[at] != separator)
                return csv__reject(c, TC_EINVAL,
                                   "unexpected text after the closing quote of cell %zu; write a "
                                   "quote inside a quoted cell as two quotes",
                                   csv__cell_count(c));
        } else {
            if (c->spaced)
                at = skip_spaces(s, at, separator);
            struct tc_slice rest = tc_slice_from(s, at);
            const uint8_t *end =
                rest.data && rest.len ? memchr(rest.data, separator, rest.len) : NULL;
            size_t len = end ? (size_t)(end - rest.data) : rest.len;
            tc_buf_append(&c->content, rest.data, len);
            at += len;
        }
        close_cell(c);
        if (at == s.len)
            return TC_OK;
    }
}

tc_err csv__parse_row(struct transfer_csv *c, size_t ahead, uint8_t separator, size_t *ret_lines,
                      uint64_t *ret_number) {
    bool quoted = false;
    tc_buf_clear(&c->content);
    tc_buf_clear(&c->cells);
    *ret_lines = 1;
    for (size_t i = 0;; i++) {
        struct csv_line line;
        tc_err err = line_at(c, ahead + i, &line);
        if (i == 0 && err != TC_OK)
            return err;
        if (i == 0) {
            *ret_number = line.number;
            if (line.err != TC_OK)
                return csv__reject(c, line.err, "%s", c->line_why);
        }
        if (err != TC_OK || line.err != TC_OK)
            return csv__reject(c, TC_EINVAL,
                               "the quote of cell %zu is never closed; add the closing quote",
                               csv__cell_count(c));
        const struct tc_slice text =
            line.len ? tc_slice(c->held.data + line.at, line.len) : TC_SLICE_EMPTY;
        TC_TRY(split_line_into_cells(c, text, separator, &quoted));
        if (c->content.len > TRANSFER_ROW_BYTES_MAX)
            return csv__reject(c, TC_ELIMIT,
                               "the row is longer than %d bytes; check for a missing closing quote",
                               (int)TRANSFER_ROW_BYTES_MAX);
        if (!quoted) {
            *ret_lines = i + 1;
            return TC_OK;
        }
        tc_buf_append(&c->content, c->held.data + line.at + line.len, line.end_len);
    }
}
