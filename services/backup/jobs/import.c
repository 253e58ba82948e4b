/* A new table's items from files in a bucket. Bad rows are counted and told; the others stay. */
#include "backup/jobs/jobs_private.h"
#include "base/assert.h"
#include "base/utf8.h"
#include "schema/schema.h"
#include "transfer/find.h"
#include "transfer/rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    ATTRIBUTES_MAX = 128, /* keys of the table and of its indexes */
    HEADER_MAX = 4096,
    LOGGED_MAX = 100, /* bad rows that the log tells one by one ... */
    TOLD_MAX = 5,     /* ... and whoever asks about the import */
    TELL_MS = 5000,
};

#define INVALID_ROWS      "ItemValidationError" /* the only failure that leaves the table */
#define INVALID_ROWS_TEXT "Some of the items failed validation checks and were not imported"
/* Files of several exports lie in one folder, in no order. */
#define CHANGE                                                                                     \
    "a change, of an incremental export: `tercet import` puts these upon a table, one export "     \
    "after the other"

struct importing {
    struct jobs *jobs;
    struct job_record *record;
    Tercet__Pb__ImportRecord *i;
    const Tercet__Pb__TableDescriptor *table;
    struct loader *loader;
    struct transfer_place *place;
    struct transfer_found found;
    struct transfer_attribute attributes[ATTRIBUTES_MAX];
    size_t attribute_count;
    struct tc_slice *header;
    uint64_t told_ms;
    const char *code;
    struct tc_buf why;
    struct tc_buf bad; /* the first rows that were */
    struct tc_buf key;
};

static void add_attributes(struct importing *x, Tercet__Pb__KeyAttribute *const *keys, size_t count,
                           bool of_table) {
    for (size_t i = 0; i < count && x->attribute_count < ATTRIBUTES_MAX; i++)
        x->attributes[x->attribute_count++] =
            (struct transfer_attribute){.name = tc_slice_str(keys[i]->name),
                                        .type = keys[i]->type[0] == 'N'   ? ITEM_N
                                                : keys[i]->type[0] == 'B' ? ITEM_B
                                                                          : ITEM_S,
                                        .key = !of_table ? TRANSFER_KEY_NONE
                                               : i == 0  ? TRANSFER_KEY_HASH
                                                         : TRANSFER_KEY_RANGE};
}

static struct transfer_rows_config config_of(struct importing *x) {
    const Tercet__Pb__ImportRecord *i = x->i;
    add_attributes(x, x->table->keys, x->table->n_keys, /* of_table= */ true);
    for (size_t k = 0; k < x->table->n_indexes; k++) {
        const Tercet__Pb__IndexDescriptor *d = x->table->indexes[k];
        add_attributes(x, d->hash_keys, d->n_hash_keys, /* of_table= */ false);
        add_attributes(x, d->range_keys, d->n_range_keys, /* of_table= */ false);
    }
    x->header = calloc(i->n_header + 1, sizeof *x->header);
    TC_ASSERT(x->header != NULL);
    for (size_t k = 0; k < i->n_header; k++)
        x->header[k] = tc_slice_str(i->header[k]);
    return (struct transfer_rows_config){
        .format = i->format == TERCET__PB__DATA_FORMAT__DATA_CSV ? TRANSFER_FORMAT_CSV
                                                                 : TRANSFER_FORMAT_JSON,
        .codec = i->compression == TERCET__PB__DATA_COMPRESSION__DATA_GZIP   ? TRANSFER_GZIP
                 : i->compression == TERCET__PB__DATA_COMPRESSION__DATA_ZSTD ? TRANSFER_ZSTD
                                                                             : TRANSFER_PLAIN,
        .csv = {.separator = i->delimiter[0],
                .names = i->n_header ? x->header : NULL,
                .name_count = i->n_header,
                .attributes = x->attributes,
                .attribute_count = x->attribute_count}};
}

/* ---- rows */

static void note_bad(struct importing *x, const char *file, uint64_t line, const char *why) {
    struct tc_buf text = {0};
    tc_buf_printf(&text, "%s, line %" PRIu64 ": %s", file, line, why);
    if (!tc_utf8_valid(tc_buf_slice(&text)))
        for (size_t i = 0; i < text.len; i++) /* a file's name may be anything */
            text.data[i] = text.data[i] < 0x80 ? text.data[i] : '?';
    if (x->i->errors < TOLD_MAX) {
        tc_buf_append_str(&x->bad, x->i->errors ? "; " : ": ");
        tc_buf_append_slice(&x->bad, tc_buf_slice(&text));
    }
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] == '"')
            text.data[i] = '\''; /* it would end the log's value */
    if (x->i->errors++ < LOGGED_MAX)
        DAEMON_WARN(x->jobs->config.log, "row not imported: table=%s why=\"%.*s\"", x->table->name,
                    TC_SLICE_ARGS(tc_buf_slice(&text)));
    tc_buf_deinit(&text);
}

static tc_err tell(struct importing *x) {
    uint64_t now_ms = jobs__now_ms(x->jobs);
    if (now_ms < x->told_ms + TELL_MS)
        return TC_OK;
    x->told_ms = now_ms;
    x->i->taken_items = loader_count(x->loader);
    return jobs__write(x->jobs, x->record, &x->i->base);
}

static tc_err take_row(struct importing *x, const struct transfer_row *row) {
    const struct transfer_record *r = &row->record;
    tc_buf_clear(&x->key);
    TC_TRY(schema_key_of_item(x->table, r->item, &x->key));
    TC_TRY(loader_add(x->loader, tc_buf_slice(&x->key), r->item));
    return tell(x);
}

static tc_err read_file(struct importing *x, const char *name,
                        const struct transfer_rows_config *config) {
    struct transfer_source *file = transfer_file_new(x->place, name, 0);
    struct transfer_rows *rows = transfer_rows_new(file, config);
    struct transfer_row row;
    tc_err err = TC_OK;
    while (err == TC_OK) {
        err = transfer_rows_next(rows, &row);
        x->i->read_items += err == TC_OK || transfer_rows_go_on(err);
        if (err == TC_OK && row.record.is_change) {
            note_bad(x, name, row.line, CHANGE);
        } else if (err == TC_OK) {
            err = take_row(x, &row);
        } else if (transfer_rows_go_on(err)) {
            note_bad(x, name, row.line, transfer_rows_why(rows));
            err = TC_OK;
        } else if (err != TC_EEND) { /* the rest of this file; others may be sound */
            note_bad(x, name, row.line, transfer_rows_why(rows));
            err = TC_EEND;
        }
    }
    x->i->read_bytes += transfer_file_offset(file);
    transfer_rows_free(rows);
    transfer_file_free(file);
    return err == TC_EEND ? TC_OK : err;
}

static tc_err read_all(struct importing *x) {
    const struct transfer_rows_config config = config_of(x);
    tc_err err = transfer_find(x->place, x->i->prefix, &x->found);
    if (err == TC_ENOTFOUND && x->i->prefix[0] == 0)
        return TC_OK; /* an empty bucket makes an empty table, a prefix that nothing has is wrong */
    if (err != TC_OK) {
        x->code = jobs__bucket_code(err, x->found.why, "S3NoSuchKey");
        tc_buf_append_str(&x->why,
                          x->found.why[0] ? x->found.why : transfer_place_why(x->place, err));
        return err;
    }
    for (size_t k = 0; k < x->found.count && err == TC_OK; k++)
        err = read_file(x, transfer_found_name(&x->found, k), &config);
    return err == TC_OK ? loader_flush(x->loader) : err;
}

/* ---- the end: of reading, on record; then the table serves, with what is good; then it is told */

/* From now on nothing is loaded again: somebody may write to the table soon. */
static tc_err put_on_record(struct importing *x, tc_err err) {
    Tercet__Pb__ImportRecord *i = x->i;
    i->taken_items = x->loader ? loader_count(x->loader) : 0;
    i->errors += x->loader ? loader_refused(x->loader) : 0;
    i->ended_ms = jobs__now_ms(x->jobs);
    tc_buf_append_u8(&x->why, 0);
    if (err == TC_OK && i->errors > 0) {
        if (x->bad.len == 0)
            tc_buf_append_str(&x->bad, ": keys of indexes are not as defined, or too long");
        tc_buf_append_str(&x->bad,
                          i->errors > TOLD_MAX ? "; the log of tercet-scrubber has more" : "");
        tc_buf_append_u8(&x->bad, 0);
        i->failure_code = strdup(INVALID_ROWS);
        if (asprintf(&i->failure_text, INVALID_ROWS_TEXT "%s", (const char *)x->bad.data) < 0)
            i->failure_text = strdup(INVALID_ROWS_TEXT);
    } else if (err != TC_OK) {
        i->failure_code = strdup(x->code[0] ? x->code : "InternalError");
        i->failure_text = strdup(x->why.len > 1 ? (const char *)x->why.data : tc_err_text(err));
    }
    DAEMON_INFO(
        x->jobs->config.log,
        "import ended: table=%s items=%" PRIu64 " errors=%" PRIu64 " ms=%" PRIu64 " failure=\"%s\"",
        x->table->name, i->taken_items, i->errors, i->ended_ms - i->asked_ms, i->failure_text);
    return jobs__write(x->jobs, x->record, &i->base);
}

static tc_err open_table(struct jobs *j, struct job_record *record, Tercet__Pb__TableDescriptor *d,
                         bool failed, uint64_t items) {
    d->source->state =
        failed ? TERCET__PB__SOURCE_STATE__SOURCE_FAILED : TERCET__PB__SOURCE_STATE__SOURCE_FILLED;
    d->source->items = items;
    d->version = record->version + 1;
    return jobs__write(j, record, &d->base);
}

void jobs__import_end(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i,
                      struct job_record *table, Tercet__Pb__TableDescriptor *d) {
    const bool failed = i->failure_code[0] != 0;
    const bool dropped = failed && strcmp(i->failure_code, INVALID_ROWS) != 0;
    if (d && d->source->state == TERCET__PB__SOURCE_STATE__SOURCE_FILLING &&
        open_table(j, table, d, dropped, i->taken_items) != TC_OK)
        return;
    if (d && (dropped || d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING))
        return; /* autoadmin makes it ACTIVE, or deletes it */
    i->state = failed ? TERCET__PB__JOB_STATE__JOB_FAILED : TERCET__PB__JOB_STATE__JOB_DONE;
    TC_IGNORE(jobs__write(j, r, &i->base)); /* or it is looked at again */
}

static bool may_pass(const struct importing *x, tc_err err) {
    return x->code[0] == 0 && (err == TC_EUNAVAILABLE || err == TC_ETIMEOUT || err == TC_EUNKNOWN);
}

void jobs__import(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i,
                  struct job_record *table, Tercet__Pb__TableDescriptor *d) {
    struct importing x = {
        .jobs = j, .record = r, .i = i, .table = d, .code = "", .told_ms = jobs__now_ms(j)};
    i->read_bytes = i->read_items = i->taken_items = i->errors = 0; /* it begins anew */
    tc_err err = loader_open(j, d, &x.loader);
    if (err == TC_OK)
        err = jobs__bucket(j, i->bucket, /* create= */ false, &x.place, &x.code, &x.why);
    if (err == TC_OK) {
        x.code = "";
        err = read_all(&x);
    }
    if (err != TC_ECLOSED && err != TC_ESTALE && !may_pass(&x, err) &&
        put_on_record(&x, err) == TC_OK)
        jobs__import_end(j, r, i, table, d);
    loader_free(x.loader);
    transfer_found_deinit(&x.found);
    transfer_place_free(x.place);
    free(x.header);
    tc_buf_deinit(&x.why);
    tc_buf_deinit(&x.bad);
    tc_buf_deinit(&x.key);
}
