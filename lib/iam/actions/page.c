/* Pagination. A marker is the key of the next row, so deleting the rows of one page, as cleanup
 * scripts do, does not make the next page skip any. */
#include "iam/actions/op.h"

#include "base/minmax.h"
#include "base/sort.h"

void iam__add_row(struct iam__op *op, const char *key, const void *item) {
    if (strcmp(key, iam__get_or(op, "Marker", "")) >= 0)
        tc_buf_append(&op->rows, &(struct iam__row){key, item}, sizeof(struct iam__row));
}

bool iam__has_path_prefix(const struct iam__op *op, const struct iam_entity *entity) {
    return tc_slice_has_prefix(tc_slice_str(entity->record->path),
                               tc_slice_str(iam__get_or(op, "PathPrefix", "/")));
}

void iam__add_entity(struct iam__op *op, const struct iam_entity *entity) {
    if (entity && iam__has_path_prefix(op, entity))
        iam__add_row(op, entity->sort_key, entity);
}

static int compare_rows(const void *a, const void *b) {
    return strcmp(((const struct iam__row *)a)->key, ((const struct iam__row *)b)->key);
}

struct iam__rows iam__page(struct iam__op *op) {
    struct iam__row *rows = (void *)op->rows.data;
    size_t count = op->rows.len / sizeof *rows;
    size_t max = iam__get_number(op, "MaxItems", IAM__PAGE_ROWS_DEFAULT);
    if (op->page_rows_max > 0)
        max = min_u64(max, op->page_rows_max);
    tc_sort(rows, count, sizeof *rows, compare_rows);
    iam_reply_bool(op->reply, "IsTruncated", count > max);
    if (count > max)
        iam_reply_text(op->reply, "Marker", rows[max].key);
    return (struct iam__rows){rows, min_u64(count, max)};
}

void iam__write_member(struct iam__op *op, iam__write_fn *write, const void *item) {
    iam_reply_open(op->reply, "member");
    write(op, item);
    iam_reply_close(op->reply, "member");
}

bool iam__write_page(struct iam__op *op, const char *element, iam__write_fn *write) {
    struct iam__rows page = iam__page(op);
    iam_reply_open(op->reply, element);
    for (size_t i = 0; i < page.count; i++) {
        if (write)
            iam__write_member(op, write, page.rows[i].item);
        else
            iam_reply_text(op->reply, "member", page.rows[i].key);
    }
    iam_reply_close(op->reply, element);
    return true;
}
