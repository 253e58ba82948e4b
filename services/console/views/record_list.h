/* A filtered, sorted and paged list of rows that are made from the records of the system tables.
 *
 * The query has `offset` and `filter`, which is a part of a name in any case. The output is
 *
 *   {"total", "urgent", "offset", "limit", "nowMs", "refreshMs", "rows": [...]}
 *
 * `refreshMs` tells the page when to ask again. It grows with the number of records that were read,
 * which bounds the cost of an open page. All memory belongs to the view's arena. */
#ifndef TC_CONSOLE_VIEWS_RECORD_LIST_H
#define TC_CONSOLE_VIEWS_RECORD_LIST_H

#include "console/views/view.h"
#include "proto/arena.h"

struct record_row {
    bool urgent;      /* urgent rows come first, and are counted */
    uint64_t time_ms; /* then the newest */
    const char *name; /* then by name */
    const void *value;
};

struct record_list {
    struct view *view;
    uint64_t now_ms;
    bool changing; /* the caller sets this if a row is about to change, for an earlier refresh */
    void *user;    /* for the callbacks */

    size_t records_read;
    struct record_row *rows;
    size_t count;
    size_t capacity;
};

/* Emit the members of one row. */
typedef tc_err record_row_fn(struct record_list *list, const struct record_row *row);
typedef void record_visit_fn(struct record_list *list, const char *name, const void *message);

struct record_list record_list_begin(struct view *v);
/* In a table's view, `name` must be that table. Otherwise it must match the filter. */
bool record_list_selects(const struct record_list *list, const char *name);
void record_list_add(struct record_list *list, struct record_row row);
/* Write the document. An offset beyond the end selects the last page. */
TC_MUST_USE tc_err record_list_emit(struct record_list *list, record_row_fn *emit_row);

/* Visit every record of a kind. Errors: those of catalog_read; TC_ECORRUPT */
TC_MUST_USE tc_err record_list_visit(struct record_list *list, const char *kind,
                                     const ProtobufCMessageDescriptor *type,
                                     record_visit_fn *visit);
/* Read one record. If it is absent, the message has default values. Errors: as above */
TC_MUST_USE tc_err record_list_get(struct record_list *list, const char *kind, const char *name,
                                   const ProtobufCMessageDescriptor *type,
                                   const void **ret_message);
/* Return the name of the records that are named by a table's id. */
const char *record_list_id_name(struct record_list *list, uint64_t table_id);

#endif
