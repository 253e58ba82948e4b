/* Imports a new table's items from files in a bucket. Invalid rows are counted and reported, and
 * the table keeps the other rows. Any other failure deletes the table, unless a retry can succeed.
 */
#include "base/alloc.h"
#include "base/utf8.h"
#include "jobs/runner/jobs_private.h"
#include "jobs/runner/loader.h"
#include "proto/bytes.h"
#include "schema/schema.h"
#include "transfer/find.h"
#include "transfer/rows.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    /* The keys of the table and its indexes, and the filters of its vector indexes. */
    ATTRIBUTES_MAX = 2 + INDEX_DEFS_MAX * 2 * INDEX_KEY_ATTRS_MAX + INDEX_SCHEMA_FILTERS_MAX,
    HEADER_MAX = 4096,
    LOGGED_MAX = 100, /* invalid rows that are logged individually */
    LISTED_MAX = 5,   /* invalid rows that the import's failure message lists */
    PROGRESS_INTERVAL_MS = 5000,
};

#define INVALID_ROWS      "ItemValidationError" /* the only failure that keeps the table */
#define INVALID_ROWS_TEXT "Some of the items failed validation checks and were not imported"
#define BAD_FILE          "InvalidInputFile" /* unreadable, or does not match its manifest */
/* Incremental exports are rejected, because their files would be read in no particular order. */
#define INCREMENTAL_ROW_TEXT                                                                       \
    "the row is a change from an incremental export; use `tercet import` to apply incremental "    \
    "exports to a table in order"

struct import_job {
    struct jobs *jobs;
    struct job_record *record;
    Tercet__Pb__ImportRecord *i;
    const Tercet__Pb__TableDescriptor *table;
    struct index_schema schema;
    struct loader *loader;
    struct transfer_tally *tally; /* count and checksum of the rows given to the loader */
    struct transfer_place *place;
    struct transfer_found found;
    struct transfer_attribute attributes[ATTRIBUTES_MAX];
    size_t attribute_count;
    struct tc_slice *header;
    const char *file; /* the file that is being read */
    uint64_t notes;
    uint64_t reported_ms;
    uint64_t reported_items; /* read_items in the stored record */
    const char *code;        /* API code of a permanent failure; empty otherwise */
    struct tc_buf why;
    struct tc_buf bad; /* descriptions of the first invalid rows */
    struct tc_buf key;
};

static void add_attributes(struct import_job *x, Tercet__Pb__KeyAttribute *const *keys,
                           size_t count, bool of_table) {
    for (size_t i = 0; i < count && x->attribute_count < ATTRIBUTES_MAX; i++)
        x->attributes[x->attribute_count++] =
            (struct transfer_attribute){.name = proto_slice(keys[i]->name),
                                        .type = keys[i]->type[0] == 'N'   ? ITEM_N
                                                : keys[i]->type[0] == 'B' ? ITEM_B
                                                                          : ITEM_S,
                                        .key = !of_table ? TRANSFER_KEY_NONE
                                               : i == 0  ? TRANSFER_KEY_HASH
                                                         : TRANSFER_KEY_RANGE};
}

/* Names and contents of files may be any bytes. Records and responses must be UTF-8, and they and
 * the log end up on terminals. */
static void make_printable(uint8_t *text, size_t size) {
    for (size_t at = 0; at < size;) {
        const uint8_t *c = text + at;
        const size_t len = tc_utf8_char(c, text + size);
        if (len == 0 || c[0] < ' ' || c[0] == 0x7f || (c[0] == 0xc2 && c[1] < 0xa0))
            text[at++] = '?';
        else
            at += len;
    }
}

struct log_text {
    char text[TRANSFER_NAME_BYTES_MAX + TRANSFER_WHY_BYTES];
};

static struct log_text describe_line(const struct import_job *x, uint64_t line, const char *why) {
    struct log_text t;
    (void)snprintf(t.text, sizeof t.text, "%s, line %" PRIu64 ": %s", x->file, line, why);
    make_printable((uint8_t *)t.text, strlen(t.text));
    for (char *c = t.text; (c = strchr(c, '"')) != NULL;)
        *c = '\''; /* a double quote would end the value in the log line */
    return t;
}

static void log_note(void *user, uint64_t line, const char *text) {
    struct import_job *x = user;
    if (line > 0 && x->notes++ < LOGGED_MAX)
        DAEMON_WARN(x->jobs->config.log, "note on an imported file: table=%s note=\"%s\"",
                    x->table->name, describe_line(x, line, text).text);
}

static struct transfer_rows_config config_of(struct import_job *x) {
    const Tercet__Pb__ImportRecord *i = x->i;
    add_attributes(x, x->table->keys, x->table->n_keys, /* of_table= */ true);
    for (size_t k = 0; k < x->table->n_indexes; k++) {
        const Tercet__Pb__IndexDescriptor *d = x->table->indexes[k];
        add_attributes(x, d->hash_keys, d->n_hash_keys, /* of_table= */ false);
        add_attributes(x, d->range_keys, d->n_range_keys, /* of_table= */ false);
        /* Only CSV needs the types of filters. Other formats may have empty ones, unlike keys. */
        if (d->vector && i->format == TERCET__PB__DATA_FORMAT__DATA_CSV)
            add_attributes(x, d->vector->filters, d->vector->n_filters, /* of_table= */ false);
    }
    x->header = tc_calloc(i->n_header + 1, sizeof *x->header);
    for (size_t k = 0; k < i->n_header; k++)
        x->header[k] = tc_slice_str(i->header[k]);
    return (struct transfer_rows_config){
        .format = i->format == TERCET__PB__DATA_FORMAT__DATA_CSV   ? TRANSFER_FORMAT_CSV
                  : i->format == TERCET__PB__DATA_FORMAT__DATA_ION ? TRANSFER_FORMAT_ION
                                                                   : TRANSFER_FORMAT_JSON,
        .codec = i->compression == TERCET__PB__DATA_COMPRESSION__DATA_GZIP   ? TRANSFER_GZIP
                 : i->compression == TERCET__PB__DATA_COMPRESSION__DATA_ZSTD ? TRANSFER_ZSTD
                                                                             : TRANSFER_PLAIN,
        .target_table = x->table->name,
        .csv = {.separator = i->delimiter[0],
                .names = i->n_header ? x->header : NULL,
                .name_count = i->n_header,
                .attributes = x->attributes,
                .attribute_count = x->attribute_count,
                .note = log_note,
                .user = x}};
}

/* ---- rows */

static void report_invalid_row(struct import_job *x, uint64_t line, const char *why) {
    if (x->i->errors < LISTED_MAX) {
        tc_buf_printf(&x->bad, "%s%s, line %" PRIu64 ": %s", x->i->errors ? "; " : ": ", x->file,
                      line, why);
        make_printable(x->bad.data, x->bad.len);
    }
    if (x->i->errors++ < LOGGED_MAX)
        DAEMON_WARN(x->jobs->config.log, "row not imported: table=%s why=\"%s\"", x->table->name,
                    describe_line(x, line, why).text);
}

static tc_err report_progress(struct import_job *x) {
    uint64_t now_ms = jobs__now_ms(x->jobs);
    if (now_ms < x->reported_ms + PROGRESS_INTERVAL_MS || x->i->read_items == x->reported_items)
        return TC_OK;
    x->reported_ms = now_ms;
    x->reported_items = x->i->read_items;
    x->i->taken_items = loader_count(x->loader);
    return jobs__advance(x->jobs, x->record, &x->i->base);
}

/* The loader stores any item, so the keys of indexes are checked here, as they are for PutItem. */
static bool fits_indexes(struct import_job *x, const struct transfer_row *row) {
    struct index_fault fault;
    struct tc_buf text = {0};
    if (index_item_check(&x->schema, row->record.item, TC_SLICE_EMPTY, tc_buf_slice(&x->key),
                         &fault))
        return true;
    index_fault_text(&fault, /* updated= */ false, &text);
    tc_buf_append_u8(&text, 0);
    report_invalid_row(x, row->line, (const char *)text.data);
    tc_buf_deinit(&text);
    return false;
}

/* A full or failing scratch disk can be repaired, so the job is retried. */
static tc_err classify_tally_error(struct import_job *x, tc_err err) {
    if (err == TC_OK || err == TC_ECLOSED)
        return err;
    tc_buf_printf(&x->why, "cannot use scratch files in %s: %s", x->jobs->env.dir,
                  tc_err_text(err));
    return TC_EUNAVAILABLE;
}

static tc_err import_row(struct import_job *x, const struct transfer_row *row) {
    const struct transfer_record *r = &row->record;
    if (r->is_change) {
        report_invalid_row(x, row->line,
                           r->written_us > 0
                               ? INCREMENTAL_ROW_TEXT
                               : "the row is a DeleteRequest; use `tercet import` to apply it");
        return TC_OK;
    }
    tc_buf_clear(&x->key);
    TC_TRY(schema_key_of_item(x->table, r->item, &x->key));
    if (!fits_indexes(x, row))
        return TC_OK;
    TC_TRY(classify_tally_error(x, transfer_tally_put(x->tally, tc_buf_slice(&x->key), r->item)));
    return loader_add(x->loader, tc_buf_slice(&x->key), r->item);
}

/* Classify a failure to find or read files, which x->why describes. A transient one gets no failure
 * code, and the job is retried. */
static tc_err classify_source_error(struct import_job *x, tc_err err, const char *why,
                                    const char *code) {
    if (x->place->transient)
        return TC_EUNAVAILABLE;
    x->code = jobs__bucket_code(err, why, code);
    return err;
}

/* Skipping the rest of a file would leave a table that lacks an unknown number of items. */
static tc_err report_unreadable(struct import_job *x, uint64_t row_count, tc_err err,
                                const char *why) {
    tc_buf_printf(&x->why, "%s cannot be read after %" PRIu64 " rows: %s", x->file, row_count, why);
    return classify_source_error(x, err, why, err == TC_ENOTFOUND ? "S3NoSuchKey" : BAD_FILE);
}

static tc_err read_rows(struct import_job *x, struct transfer_rows *rows, uint64_t *ret_count) {
    for (;;) {
        struct transfer_row row;
        tc_err err = transfer_rows_next(rows, &row);
        if (err == TC_EEND)
            return TC_OK;
        if (err != TC_OK && !transfer_rows_can_continue(err))
            return report_unreadable(x, *ret_count, err, transfer_rows_why(rows));
        ++*ret_count;
        x->i->read_items++;
        if (err == TC_OK)
            TC_TRY(import_row(x, &row));
        else
            report_invalid_row(x, row.line, transfer_rows_why(rows));
        TC_TRY(report_progress(x));
    }
}

static tc_err read_file(struct import_job *x, size_t k, const struct transfer_rows_config *config) {
    const struct transfer_found_file *listed = &x->found.files[k];
    const char *name = transfer_found_name(&x->found, k);
    uint64_t count = 0;
    x->file = name;
    if (!jobs__may_continue(x->jobs))
        return TC_ECLOSED;
    struct transfer_source *file = transfer_file_new(x->place, name, 0);
    transfer_file_expect_md5(file, listed->md5);
    transfer_file_expect_version(file, listed->version);
    struct transfer_rows *rows = transfer_rows_new(file, config);
    tc_err err = read_rows(x, rows, &count);
    x->i->read_bytes += transfer_file_offset(file);
    transfer_rows_free(rows);
    transfer_file_free(file);
    if (err != TC_OK || listed->items == TRANSFER_ITEMS_UNKNOWN || listed->items == count)
        return err;
    x->code = BAD_FILE;
    tc_buf_printf(&x->why, "%s has %" PRIu64 " items, but the export's manifest records %" PRIu64,
                  name, count, listed->items);
    return TC_ECORRUPT;
}

static tc_err find_files(struct import_job *x) {
    struct transfer_found *f = &x->found;
    tc_err err = x->i->confined ? transfer_find_confined(x->place, x->i->prefix, f)
                                : transfer_find(x->place, x->i->prefix, f);
    if (f->is_empty) { /* as in DynamoDB, this is not an error */
        DAEMON_WARN(x->jobs->config.log,
                    "the prefix of an import has no files, so the table stays empty: table=%s",
                    x->table->name);
        return TC_OK;
    }
    if (err != TC_OK) {
        tc_buf_append_str(&x->why, f->why[0] ? f->why : transfer_place_why(x->place, err));
        return classify_source_error(x, err, f->why, err == TC_ECORRUPT ? BAD_FILE : "S3NoSuchKey");
    }
    if (f->unlisted > 0) {
        make_printable((uint8_t *)f->first_unlisted, strlen(f->first_unlisted));
        DAEMON_WARN(
            x->jobs->config.log,
            "skipping files that are not part of the export: table=%s count=%zu first=\"%s\"",
            x->table->name, f->unlisted, f->first_unlisted);
    }
    if (f->summary_is_denied && !f->unfinished)
        DAEMON_WARN(x->jobs->config.log, TRANSFER_UNVERIFIED_TEXT ": table=%s", x->table->name);
    if (!f->unfinished)
        return TC_OK;
    if (f->summary_is_denied) {
        tc_buf_append_str(&x->why,
                          "the export may not have finished, and access to its " TRANSFER_SUMMARY
                          " is denied; allow reading that file");
        return classify_source_error(x, TC_EAUTH, /* why= */ "", "S3AccessDenied");
    }
    x->code = BAD_FILE;
    tc_buf_append_str(
        &x->why, "the files belong to an export that has not finished: it has no " TRANSFER_SUMMARY
                 "; wait for the export, or export the table again");
    return TC_EINVAL;
}

static bool may_continue(void *user) {
    return jobs__may_continue(user);
}

static tc_err import_files(struct import_job *x) {
    const struct transfer_rows_config config = config_of(x);
    struct transfer_checksum expected;
    TC_TRY(schema_of_table(x->table, &x->schema));
    TC_TRY(find_files(x));
    x->tally = transfer_tally_new(x->jobs->env.fs, x->jobs->env.dir, 0);
    for (size_t k = 0; k < x->found.count; k++)
        TC_TRY(read_file(x, k, &config));
    TC_TRY(
        classify_tally_error(x, transfer_tally_finish(x->tally, may_continue, x->jobs, &expected)));
    const uint64_t overwritten = x->i->read_items - x->i->errors - expected.items;
    if (overwritten > 0)
        DAEMON_WARN(x->jobs->config.log,
                    "imported rows were overwritten by later rows with the same key: table=%s "
                    "rows=%" PRIu64,
                    x->table->name, overwritten);
    return loader_finish(x->loader, &expected);
}

/* ---- finishing: record the end of reading, release the table, record the final state */

/* Record the end of reading. No attempt loads items after this, because clients may soon write. */
static tc_err record_end_of_reading(struct import_job *x, tc_err err) {
    Tercet__Pb__ImportRecord *i = x->i;
    i->taken_items = x->loader ? loader_count(x->loader) : 0;
    i->ended_ms = jobs__now_ms(x->jobs);
    make_printable(x->why.data, x->why.len);
    tc_buf_append_u8(&x->why, 0);
    if (err == TC_OK && i->errors > 0) {
        tc_buf_append_str(&x->bad,
                          i->errors > LISTED_MAX ? "; see the log of tercet-backup for more" : "");
        tc_buf_append_u8(&x->bad, 0);
        i->failure_code = strdup(INVALID_ROWS);
        if (asprintf(&i->failure_text, INVALID_ROWS_TEXT "%s", (const char *)x->bad.data) < 0)
            i->failure_text = strdup(INVALID_ROWS_TEXT);
    } else if (err != TC_OK) {
        i->failure_code = strdup(x->code[0] ? x->code : "InternalError");
        i->failure_text = strdup(x->why.len > 1 ? (const char *)x->why.data : tc_err_text(err));
        DAEMON_ERROR(x->jobs->config.log,
                     "import failed, the new table will be deleted: table=%s code=%s why=\"%s\"",
                     x->table->name, i->failure_code, i->failure_text);
    }
    DAEMON_INFO(
        x->jobs->config.log,
        "import ended: table=%s items=%" PRIu64 " errors=%" PRIu64 " ms=%" PRIu64 " failure=\"%s\"",
        x->table->name, i->taken_items, i->errors, i->ended_ms - i->asked_ms, i->failure_text);
    return jobs__advance(x->jobs, x->record, &i->base);
}

static tc_err release_table(struct jobs *j, struct job_record *record,
                            Tercet__Pb__TableDescriptor *d, bool failed, uint64_t items) {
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
        release_table(j, table, d, dropped, i->taken_items) != TC_OK)
        return;
    if (d && (dropped || d->status == TERCET__PB__TABLE_STATUS__TABLE_CREATING))
        return; /* autoadmin makes it ACTIVE, or deletes it */
    i->state = failed ? TERCET__PB__JOB_STATE__JOB_FAILED : TERCET__PB__JOB_STATE__JOB_DONE;
    TC_IGNORE(jobs__write(j, r, &i->base)); /* on failure, the step is retried */
}

static bool is_transient(const struct import_job *x, tc_err err) {
    const enum tc_err_class class = tc_err_class(err);
    return err != TC_OK && x->code[0] == 0 &&
           (class == TC_CLASS_RETRY || class == TC_CLASS_UNKNOWN);
}

void jobs__import(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i,
                  struct job_record *table, Tercet__Pb__TableDescriptor *d) {
    struct import_job x = {.jobs = j,
                           .record = r,
                           .i = i,
                           .table = d,
                           .code = "",
                           .reported_ms = jobs__now_ms(j),
                           .reported_items = i->read_items};
    /* Each attempt starts from scratch. */
    i->read_bytes = i->read_items = i->taken_items = i->errors = 0;
    tc_err err = loader_open(j, d, &x.loader);
    if (err == TC_OK)
        err = jobs__open_bucket(j, i->bucket, /* create= */ false, &x.place, &x.code, &x.why);
    if (err == TC_OK) {
        x.code = "";
        transfer_place_require(x.place, &(struct objstore_terms){.owner = i->bucket_owner});
        err = import_files(&x);
        tc_buf_append_slice(&x.why, loader_why(x.loader));
    }
    if (!is_transient(&x, err)) {
        if (record_end_of_reading(&x, err) == TC_OK)
            jobs__import_end(j, r, i, table, d);
    } else if (x.why.len > 0) {
        DAEMON_WARN(j->config.log, "import will be retried: table=%s why=\"%.*s\"", d->name,
                    TC_SLICE_ARGS(tc_buf_slice(&x.why)));
    }
    loader_free(x.loader);
    transfer_tally_free(x.tally);
    transfer_found_deinit(&x.found);
    transfer_place_free(x.place);
    free(x.header);
    tc_buf_deinit(&x.why);
    tc_buf_deinit(&x.bad);
    tc_buf_deinit(&x.key);
}
