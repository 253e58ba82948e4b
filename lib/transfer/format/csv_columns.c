/* Derives the names and types of the columns from the header's cells, which are called headings. */
#include "transfer/format/csv_private.h"

#include "base/alloc.h"
#include "base/ascii.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "base/utf8.h"

struct heading {
    struct tc_slice name; /* valid until the next read_heading */
    enum csv_type type;
    bool has_type;
};

static const struct transfer_attribute *find_attribute(const struct transfer_csv *c,
                                                       struct tc_slice name) {
    for (size_t i = 0; i < c->config.attribute_count; i++)
        if (tc_slice_eq(c->config.attributes[i].name, name))
            return &c->config.attributes[i];
    for (size_t i = 0; i < c->config.attribute_count && c->any_case; i++)
        if (tc_ascii_eq(c->config.attributes[i].name, name))
            return &c->config.attributes[i];
    return NULL;
}

static struct heading read_heading(struct transfer_csv *c, size_t i) {
    struct heading h = {.name = csv__cell(c, i)};
    if (c->config.names && !c->config.extended)
        return h;
    if (c->escaped)
        h.name = csv__unescape(h.name);
    if (find_attribute(c, h.name) == NULL)
        h.name = csv__trim(h.name);
    h.has_type = c->typed && csv__cut_type(&h.name, &h.type);
    if (h.has_type && h.name.data[0] == '"') {
        struct tc_slice name;
        tc_arena_reset(&c->arena);
        struct json_reader r = json_reader(h.name, &c->arena, 1);
        if (json_string(&r, &name) == TC_OK && json_end(&r) == TC_OK)
            h.name = name;
    }
    return h;
}

/* ---- recognizing a header */

static bool has_column(struct transfer_csv *c, const struct transfer_attribute *a) {
    for (size_t i = 0; i < csv__cell_count(c) && !csv__is_canceled(c); i++)
        if (tc_slice_eq(read_heading(c, i).name, a->name) ||
            (c->any_case && find_attribute(c, read_heading(c, i).name) == a))
            return true;
    return false;
}

static bool has_keys(struct transfer_csv *c, bool typed, bool all_quoted) {
    c->typed = typed;
    c->escaped = c->config.apostrophes == TRANSFER_APOSTROPHES_DETECT
                     ? typed || all_quoted
                     : c->config.apostrophes == TRANSFER_APOSTROPHES_REMOVE;
    for (size_t i = 0; i < c->config.attribute_count; i++)
        if (c->config.attributes[i].key && !has_column(c, &c->config.attributes[i]))
            return false;
    return true;
}

bool csv__is_header(struct transfer_csv *c) {
    if (!c->config.extended)
        return has_keys(c, false, false);
    bool all_typed = true, all_quoted = true;
    for (size_t i = 0; i < csv__cell_count(c); i++) {
        struct tc_slice text = csv__trim(csv__cell(c, i));
        enum csv_type type;
        all_typed &= text.len == 0 || csv__cut_type(&text, &type);
        all_quoted &= csv__cell_info(c, i)->quoted;
    }
    /* "a:N" is also a valid attribute name, so the key's heading decides how to read the others. */
    return has_keys(c, all_typed, all_quoted) || has_keys(c, !all_typed, all_quoted);
}

/* ---- columns */

static struct tc_slice keep_name(struct transfer_csv *c, struct tc_slice name) {
    TC_ASSERT(c->names.len + name.len <= c->names.cap); /* the columns point into the buffer */
    tc_buf_append_slice(&c->names, name);
    return tc_slice(c->names.data + c->names.len - name.len, name.len);
}

static void report_odd_heading(const struct transfer_csv *c, size_t i, struct heading h) {
    const struct csv_column *column = &c->columns[i];
    const struct csv_quote shown = csv__quote(csv__cell(c, i));
    if (h.name.len == 0)
        csv__note(c, c->line, "column %zu has no name and is ignored", i + 1);
    else if (!tc_slice_eq(h.name, column->name) ||
             (csv__cell_info(c, i)->quoted && !column->is_key &&
              column->heading.len != csv__cell(c, i).len))
        csv__note(c, c->line, "the column \"%s\" is imported as \"%s\"", shown.text,
                  csv__quote(column->name).text);
    else if (c->typed && !h.has_type && tc_slice_has_byte(h.name, ':'))
        csv__note(c, c->line,
                  "all of \"%s\" is used as the name; the types are S, N, B, BOOL and JSON",
                  shown.text);
    else if (!c->typed && c->config.extended && csv__cut_type(&h.name, &h.type))
        csv__note(c, c->line,
                  "all of \"%s\" is used as the name; to use types, give the key column a type too",
                  shown.text);
}

static void set_column(struct transfer_csv *c, size_t i) {
    struct csv_column *column = &c->columns[i];
    const struct heading h = read_heading(c, i);
    const struct transfer_attribute *a = find_attribute(c, h.name);
    column->heading = keep_name(c, csv__trim(csv__cell(c, i)));
    column->name = a ? a->name : keep_name(c, h.name);
    column->is_key = a && a->key != TRANSFER_KEY_NONE;
    column->type = h.type;
    if (a && !h.has_type)
        column->type = a->type == ITEM_N ? CSV_N : a->type == ITEM_B ? CSV_B : CSV_S;
    if (a && a->key == TRANSFER_KEY_HASH)
        c->key_heading = column->heading;
    report_odd_heading(c, i, h);
}

bool csv__next_type(struct tc_slice *list, struct tc_slice *ret_name, enum csv_type *ret_type) {
    *ret_name = csv__trim(tc_slice_cut(list, ','));
    return csv__cut_type(ret_name, ret_type);
}

/* A missing column is not an error, because the files of one export can have different columns. */
static void apply_configured_types(struct transfer_csv *c) {
    struct tc_slice list = tc_slice_str(c->config.types ? c->config.types : ""), name;
    enum csv_type type;
    while (!csv__is_canceled(c) && csv__next_type(&list, &name, &type)) {
        bool found = false;
        for (size_t i = 0; i < c->column_count; i++)
            if (c->any_case ? tc_ascii_eq(c->columns[i].name, name)
                            : tc_slice_eq(c->columns[i].name, name)) {
                c->columns[i].type = type;
                found = true;
            }
        if (!found)
            csv__note(c, c->line, "--types names the column \"%s\", which this file does not have",
                      csv__quote(name).text);
    }
}

static int compare_columns(const void *left, const void *right) {
    const struct csv_column *a = left, *b = right;
    const int order = tc_slice_cmp(a->name, b->name);
    return order != 0 ? order : (int)a->type - (int)b->type;
}

static tc_err check_columns(struct transfer_csv *c) {
    struct csv_column *sorted = tc_calloc(c->column_count + 1, sizeof *sorted);
    tc_err err = TC_OK;
    for (size_t i = 0; i < c->column_count; i++) {
        sorted[i] = c->columns[i];
        if (sorted[i].name.len > ITEM_NAME_BYTES_MAX || !tc_utf8_valid(sorted[i].name))
            err = csv__reject(
                c, TC_ETYPE,
                "the name of column %zu is too long or is not UTF-8; rename the column", i + 1);
    }
    tc_sort(sorted, c->column_count, sizeof *sorted, compare_columns);
    for (size_t i = 1; i < c->column_count && err == TC_OK; i++)
        if (sorted[i].name.len > 0 && compare_columns(&sorted[i - 1], &sorted[i]) == 0)
            err = csv__reject(c, TC_ETYPE, "two columns are named \"%s\"; rename one of them",
                              csv__quote(sorted[i].name).text);
    free(sorted);
    return err;
}

tc_err csv__set_columns(struct transfer_csv *c) {
    c->column_count = c->header_cells = csv__cell_count(c);
    while (!c->config.names && c->column_count > 0 &&
           read_heading(c, c->column_count - 1).name.len == 0)
        c->column_count--;
    c->columns = tc_calloc(c->column_count + 1, sizeof *c->columns);
    tc_buf_reserve(&c->names, 2 * c->content.len + 1);
    for (size_t i = 0; i < c->column_count && !csv__is_canceled(c); i++)
        set_column(c, i);
    TC_TRY(check_columns(c));
    apply_configured_types(c);
    return csv__is_canceled(c) ? csv__reject(c, TC_ETYPE, "reading the header was canceled")
                               : TC_OK;
}
