#include "transfer/format/objects.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "transfer/format/json_document.h"
#include "transfer/format/json_members.h"
#include "transfer/format/json_window.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum {
    LISTS_MAX = 8,                 /* nested arrays around a row or a document */
    FRAMES_MAX = LISTS_MAX + 7,    /* the file, and the six levels of a model */
    LOOKAHEAD_BYTES = 1024 * 1024, /* of an object, to decide whether it is a document */
};

/* An open array or object. */
struct frame {
    enum transfer_part part;
    uint64_t line;
};

/* The latest Scan or Query response. */
struct page {
    int64_t rows;
    int64_t count, scanned; /* negative if absent */
    uint64_t more_line;     /* of LastEvaluatedKey or NextToken; 0: this is the last page */
};

struct transfer_objects {
    struct transfer_objects_config config;
    struct transfer_window window;
    struct tc_arena arena;
    struct frame frames[FRAMES_MAX]; /* frames[0] is the file */
    size_t depth;
    struct tc_buf member; /* name of the current member */
    struct tc_buf table;  /* the table whose rows are read; empty until it is chosen */
    bool table_was_named; /* by the user, so that other tables may be skipped */
    bool table_found;
    bool one_per_line; /* the last row was on a single line, outside any array */
    struct page page;
    char why[TRANSFER_WHY_BYTES];
};

struct transfer_objects *transfer_objects_new(struct transfer_text *text,
                                              const struct transfer_objects_config *config) {
    struct transfer_objects *o = tc_calloc(1, sizeof *o);
    o->config = *config;
    o->frames[0].part = config->rows_only ? TRANSFER_PART_ROWS : TRANSFER_PART_LIST;
    o->table_was_named = config->source_table != NULL;
    if (config->source_table)
        tc_buf_append_str(&o->table, config->source_table);
    transfer_window_init(&o->window, text);
    return o;
}

void transfer_objects_free(struct transfer_objects *o) {
    if (o == NULL)
        return;
    transfer_window_deinit(&o->window);
    tc_arena_deinit(&o->arena);
    tc_buf_deinit(&o->member);
    tc_buf_deinit(&o->table);
    free(o);
}

const char *transfer_objects_why(const struct transfer_objects *o) {
    return o->why;
}

bool transfer_objects_is_partial(const struct transfer_objects *o) {
    return o->page.more_line > 0;
}

bool transfer_objects_has_table(const struct transfer_objects *o) {
    return o->table_found;
}

/* ---- messages */

__attribute__((format(printf, 3, 4))) static tc_err reject(struct transfer_objects *o, tc_err err,
                                                           const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(o->why, sizeof o->why, fmt, args);
    va_end(args);
    return err;
}

__attribute__((format(printf, 3, 4))) static void report_note(const struct transfer_objects *o,
                                                              uint64_t line, const char *fmt, ...) {
    char text[TRANSFER_WHY_BYTES];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    if (o->config.note)
        o->config.note(o->config.user, line, text);
}

static bool source_has_failed(const struct transfer_objects *o) {
    return o->window.ended != TC_OK && o->window.ended != TC_EEND;
}

/* A failure of the source takes precedence, because it may be transient. */
static tc_err reject_document(struct transfer_objects *o, enum transfer_extent extent) {
    if (source_has_failed(o))
        return reject(o, o->window.ended, "%s", o->window.text->why);
    if (extent == TRANSFER_EXTENT_UNDECODABLE)
        return reject(o, TC_ECORRUPT, "%s", o->window.text->why);
    const struct frame *f = &o->frames[o->depth];
    return reject(o, TC_ECORRUPT,
                  "the JSON %s that starts on line %" PRIu64
                  " is malformed or never closed; check whether the file was truncated",
                  transfer_part_is_object(f->part) ? "object" : "array", f->line);
}

static struct json_reader reader_of(struct transfer_objects *o, struct tc_slice text) {
    tc_arena_reset(&o->arena);
    return json_reader(text, &o->arena, JSON_DEPTH_MAX);
}

/* Return a reader for as much of the next value as the window holds. */
static struct json_reader look_ahead(struct transfer_objects *o) {
    struct tc_slice text;
    (void)transfer_window_value(&o->window, LOOKAHEAD_BYTES, &text);
    return reader_of(o, text);
}

static tc_err skip_value(struct transfer_objects *o) {
    const enum transfer_extent extent = transfer_window_skip_value(&o->window);
    return extent == TRANSFER_EXTENT_COMPLETE ? TC_OK : reject_document(o, extent);
}

/* ---- documents */

static tc_err reject_tables(struct transfer_objects *o, struct tc_slice a, struct tc_slice b) {
    return reject(o, TC_ETYPE,
                  "the file has several tables, including %.*s and %.*s; choose one with `tercet "
                  "import --source-table NAME`",
                  TC_SLICE_ARGS(a), TC_SLICE_ARGS(b));
}

static tc_err choose_table(struct transfer_objects *o, enum transfer_part part) {
    const struct tc_slice target =
        tc_slice_str(o->config.target_table ? o->config.target_table : "");
    const struct transfer_document_tables t = transfer_document_tables(look_ahead(o), part, target);
    if (!t.has_wanted && t.second.len > 0)
        return reject_tables(o, t.first, t.second);
    o->table_was_named = t.has_wanted;
    tc_buf_append_slice(&o->table, t.has_wanted ? target : t.first);
    return TC_OK;
}

static tc_err open_part(struct transfer_objects *o, enum transfer_part part) {
    if (transfer_window_peek(&o->window) != (transfer_part_is_object(part) ? '{' : '['))
        return reject_document(o, TRANSFER_EXTENT_COMPLETE);
    if ((part == TRANSFER_PART_REQUESTS || part == TRANSFER_PART_MODEL) && o->table.len == 0)
        TC_TRY(choose_table(o, part));
    if (part == TRANSFER_PART_SCAN)
        o->page = (struct page){.count = -1, .scanned = -1};
    TC_ASSERT(o->depth + 1 < FRAMES_MAX);
    o->frames[++o->depth] = (struct frame){part, o->window.line};
    transfer_window_consume(&o->window, 1);
    return TC_OK;
}

static void close_part(struct transfer_objects *o) {
    const struct frame *f = &o->frames[o->depth--];
    const struct page *p = &o->page;
    transfer_window_consume(&o->window, 1);
    if (f->part != TRANSFER_PART_SCAN || p->count < 0)
        return;
    if (p->count != p->rows)
        report_note(o, f->line, "the response has %" PRId64 " items, but its Count is %" PRId64,
                    p->rows, p->count);
    else if (p->scanned > p->count)
        report_note(o, f->line,
                    "the response is filtered: it has %" PRId64 " of %" PRId64 " scanned items",
                    p->count, p->scanned);
}

static tc_err open_table(struct transfer_objects *o, struct tc_slice name,
                         enum transfer_part part) {
    if (tc_slice_eq(name, tc_buf_slice(&o->table))) {
        if (!o->table_found && !o->table_was_named)
            report_note(o, o->window.line, "reading the rows of table %.*s", TC_SLICE_ARGS(name));
        o->table_found = true;
        return open_part(o, part);
    }
    if (!o->table_was_named)
        return reject_tables(o, tc_buf_slice(&o->table), name);
    report_note(o, o->window.line, "skipping the rows of table %.*s", TC_SLICE_ARGS(name));
    return skip_value(o);
}

static tc_err open_model_table(struct transfer_objects *o) {
    struct tc_slice name;
    if (transfer_document_table_name(look_ahead(o), &name))
        return open_table(o, name, TRANSFER_PART_MODEL_TABLE);
    if (source_has_failed(o))
        return reject_document(o, TRANSFER_EXTENT_UNCLOSED);
    return reject(o, TC_ECORRUPT,
                  "cannot find the TableName of this table; make it the table's first member");
}

static void read_page_member(struct transfer_objects *o, struct tc_slice name) {
    struct json_reader r = look_ahead(o);
    struct tc_slice key;
    if (transfer_is_named(name, "LastEvaluatedKey") || transfer_is_named(name, "NextToken")) {
        if (json_peek(&r) == JSON_STRING || transfer_first_member(&r, &key))
            o->page.more_line = o->window.line;
    } else if (transfer_is_named(name, "Count")) {
        TC_IGNORE(json_integer(&r, 0, INT64_MAX, &o->page.count)); /* both counts are optional */
    } else if (transfer_is_named(name, "ScannedCount")) {
        TC_IGNORE(json_integer(&r, 0, INT64_MAX, &o->page.scanned));
    } else if (!transfer_is_named(name, "ConsumedCapacity") &&
               !transfer_is_named(name, "ResponseMetadata") &&
               !transfer_is_named(name, "$metadata")) {
        report_note(o, o->window.line, "reading \"Items\" as rows, and skipping \"%.*s\"",
                    TC_SLICE_ARGS(name));
    }
}

static tc_err read_member(struct transfer_objects *o, enum transfer_part parent) {
    struct tc_slice text, name;
    enum transfer_part child;
    const enum transfer_extent extent = transfer_window_value(&o->window, LOOKAHEAD_BYTES, &text);
    struct json_reader r = reader_of(o, text);
    if (json_string(&r, &name) != TC_OK)
        return reject_document(o, extent);
    tc_buf_clear(&o->member);
    tc_buf_append_slice(&o->member, name);
    name = tc_buf_slice(&o->member);
    transfer_window_consume(&o->window, text.len);
    if (transfer_window_peek(&o->window) != ':')
        return reject_document(o, extent);
    transfer_window_consume(&o->window, 1);
    const bool is_null = transfer_window_peek(&o->window) == 'n';
    if (parent == TRANSFER_PART_REQUESTS)
        return open_table(o, name, TRANSFER_PART_ROWS);
    if (!is_null && transfer_document_member(parent, name, &child))
        return open_part(o, child);
    if (parent == TRANSFER_PART_SCAN)
        read_page_member(o, name);
    return skip_value(o);
}

/* ---- rows */

static tc_err skip_damaged_row(struct transfer_objects *o, enum transfer_extent extent) {
    if (source_has_failed(o))
        return reject_document(o, extent);
    if (extent == TRANSFER_EXTENT_TOO_LONG) {
        (void)transfer_window_skip_value(&o->window); /* what it leaves is reported next */
        return reject(o, TC_ELIMIT,
                      "the JSON object that starts on this line is too long to be an item; if it "
                      "wraps an array of rows, extract that array");
    }
    const tc_err err = reject(o, TC_EINVAL, "%s",
                              extent == TRANSFER_EXTENT_UNDECODABLE ? o->window.text->why
                              : extent == TRANSFER_EXTENT_TOO_DEEP
                                  ? "the JSON is nested too deeply"
                                  : "the JSON object that starts on this line is never closed; "
                                    "check whether it was truncated");
    if (o->one_per_line)
        transfer_window_skip_line(&o->window);
    else
        transfer_window_skip_to_sibling(&o->window);
    return err;
}

static tc_err skip_stray_text(struct transfer_objects *o, enum transfer_extent extent, size_t len) {
    if (source_has_failed(o))
        return reject_document(o, extent);
    const tc_err err =
        reject(o, TC_EINVAL, "%s",
               extent == TRANSFER_EXTENT_UNDECODABLE
                   ? o->window.text->why
                   : "the text is not a JSON object; expected one object for each item");
    if (o->depth > 0 && extent == TRANSFER_EXTENT_COMPLETE)
        transfer_window_consume(&o->window, len);
    else
        transfer_window_skip_line(&o->window);
    return err;
}

/* Read the element that starts with the byte `first`. Sets *ret_row only if it is a row. */
static tc_err read_element(struct transfer_objects *o, enum transfer_part parent, int first,
                           struct tc_slice *ret_row) {
    struct tc_slice text;
    if (parent == TRANSFER_PART_MODEL_TABLES)
        return open_model_table(o);
    if (parent == TRANSFER_PART_FACETS)
        return open_part(o, TRANSFER_PART_FACET);
    /* Between one-line rows, a bracket is more likely the remainder of a damaged row. */
    if (parent == TRANSFER_PART_LIST && first == '[' && o->depth < LISTS_MAX && !o->one_per_line)
        return open_part(o, TRANSFER_PART_LIST);
    enum transfer_extent extent = transfer_window_value(&o->window, LOOKAHEAD_BYTES, &text);
    o->page.rows++;
    if (first != '{')
        return skip_stray_text(o, extent, text.len);
    if (parent == TRANSFER_PART_LIST && (extent != TRANSFER_EXTENT_UNCLOSED || !o->one_per_line)) {
        const enum transfer_part part =
            transfer_document_classify(reader_of(o, text), o->config.partition_key);
        if (part != TRANSFER_PART_ROW)
            return open_part(o, part);
    }
    if (extent == TRANSFER_EXTENT_TOO_LONG)
        extent = transfer_window_value(&o->window, TRANSFER_LINE_BYTES_MAX, &text);
    if (extent != TRANSFER_EXTENT_COMPLETE)
        return skip_damaged_row(o, extent);
    const uint64_t line = o->window.line;
    transfer_window_consume(&o->window, text.len);
    o->one_per_line = o->depth == 0 && o->window.line == line;
    *ret_row = text;
    return TC_OK;
}

static tc_err end_of_text(struct transfer_objects *o) {
    if (o->depth > 0 || source_has_failed(o))
        return reject_document(o, TRANSFER_EXTENT_UNCLOSED);
    if (transfer_objects_is_partial(o))
        report_note(o, o->page.more_line,
                    "the file has only part of a scan or query, because it ends with a "
                    "LastEvaluatedKey or NextToken; import the remaining pages too");
    return TC_EEND;
}

tc_err transfer_objects_next(struct transfer_objects *o, struct tc_slice *ret_object,
                             uint64_t *ret_line) {
    *ret_object = TC_SLICE_EMPTY;
    while (ret_object->len == 0) {
        const enum transfer_part part = o->frames[o->depth].part;
        const bool in_object = transfer_part_is_object(part);
        const int c = transfer_window_peek(&o->window);
        *ret_line = o->window.line - (c < 0 && !source_has_failed(o));
        if (c < 0)
            return end_of_text(o);
        if (o->depth > 0 && c == (in_object ? '}' : ']'))
            close_part(o);
        else
            TC_TRY(in_object ? read_member(o, part) : read_element(o, part, c, ret_object));
    }
    return TC_OK;
}
