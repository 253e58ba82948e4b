/* `tercet import`: load files into a table. */
#include "import.h"

#include "admin/clock.h"
#include "base/assert.h"
#include "cli/commands.h"
#include "core/item/api_limits.h"
#include "endpoint.h"
#include "env/posix/posix.h"
#include "interrupt.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    CONNECTIONS_MAX = 256,
    COLUMNS_MAX = API_CSV_COLUMNS_MAX,
    SAVE_MS = 2000,
    PENDING_MAX = 50000,
    NOTES_MAX = 20, /* per run */
};

struct options {
    const char *table, *create, *format, *columns, *separator, *bad;
    struct client_target target;
    uint64_t connections;
    bool fresh;
    struct import_files files;
};

static struct options options;

struct run {
    struct import_files *files;
    const char *bad_path;
    struct import_load *load;
    struct import_state state;
    struct transfer_rows_config config;
    struct tc_slice columns[COLUMNS_MAX];
    struct progress progress;
    struct import_at at; /* the last row that was read */
    uint64_t rows;       /* rows read from all files */
    uint64_t bytes;      /* size of the files before the current one */
    uint64_t saved_ms;
    int notes;
    const volatile int *stop;
};

static void print_note(void *user, uint64_t line, const char *text) {
    struct run *r = user;
    if (r->notes++ >= NOTES_MAX)
        return;
    progress_clear(&r->progress);
    const char *label = r->files->files[r->at.file].label;
    if (line > 0)
        fprintf(stderr, "%s, line %llu: %s\n", label, (unsigned long long)line, text);
    else
        fprintf(stderr, "%s: %s\n", label, text);
    if (r->notes == NOTES_MAX)
        fprintf(stderr, "(further notes are suppressed)\n");
}

/* ---- saving progress */

static bool save_progress(struct run *r) {
    const struct import_at next = {r->at.file, r->at.row + 1};
    const struct import_at mark = import_load_mark(r->load, next);
    r->saved_ms = admin_now_ms();
    if (import_at_cmp(mark, r->state.mark) < 0)
        return true; /* still skipping rows that an earlier run imported */
    uint64_t rows = r->rows;
    if (mark.file < r->files->count)
        rows = r->files->files[mark.file].rows_before + mark.row;
    if (import_state_pending(&r->state) > 0)
        progress_clear(&r->progress);
    return import_state_save(&r->state, mark, rows, r->files) == TC_OK;
}

static bool save_if_due(struct run *r) {
    if (import_state_pending(&r->state) >= PENDING_MAX)
        return import_load_drain(r->load) && save_progress(r);
    return admin_now_ms() - r->saved_ms < SAVE_MS || save_progress(r);
}

/* ---- one file */

static void add_bad_row(struct run *r, uint64_t line, const char *why) {
    import_state_bad(&r->state, r->at, line, why);
}

/* Return true if the file itself is defective, so that a retry cannot help. */
static bool is_file_defect(tc_err err) {
    return err == TC_ECORRUPT || err == TC_ETYPE || err == TC_ELIMIT;
}

/* Import the file's rows, except the first skip. Sets *ret_ended at the end of the file. */
static bool import_rows(struct run *r, struct transfer_rows *rows, struct transfer_source *source,
                        uint64_t skip, bool *ret_ended) {
    struct transfer_row row;
    uint64_t line = 0;
    while (!*r->stop) {
        tc_err err = transfer_rows_next(rows, &row);
        *ret_ended = err == TC_EEND;
        if (*ret_ended)
            return true;
        if (err != TC_OK && !transfer_rows_can_continue(err) && !is_file_defect(err)) {
            progress_clear(&r->progress);
            fprintf(stderr, "tercet import: %s: %s\n", r->files->files[r->at.file].label,
                    transfer_rows_why(rows));
            return false;
        }
        r->at.row++;
        if (r->at.row <= skip)
            continue;
        r->rows++;
        if (err != TC_OK && !transfer_rows_can_continue(err)) {
            struct tc_buf why = {0};
            tc_buf_printf(&why, "the file cannot be read from here on: %s",
                          transfer_rows_why(rows));
            tc_buf_append_u8(&why, 0);
            add_bad_row(r, line + 1, (const char *)why.data);
            tc_buf_deinit(&why);
            return true;
        }
        line = row.line;
        if (err != TC_OK)
            add_bad_row(r, row.line, transfer_rows_why(rows));
        else if (!import_load_add(r->load, &row.record, r->at, row.line)) {
            r->at.row--; /* the row was not imported */
            r->rows--;
            return false;
        }
        if (!save_if_due(r))
            return false;
        if (r->files->files[r->at.file].place)
            progress_update(&r->progress, r->rows, r->bytes + transfer_file_offset(source));
        else
            progress_update(&r->progress, r->rows, 0);
    }
    return true;
}

static bool import_one_file(struct run *r, uint64_t skip) {
    const struct import_file *f = &r->files->files[r->at.file];
    struct transfer_descriptor input;
    struct transfer_source *source = &input.source;
    if (f->place) {
        source = transfer_file_new(f->place, f->name, 0);
        transfer_file_expect_md5(source, f->md5);
    } else {
        transfer_descriptor_init(&input, STDIN_FILENO);
    }
    struct transfer_rows *rows = transfer_rows_new(source, &r->config);
    bool ended = false;
    bool ok = import_rows(r, rows, source, skip, &ended);
    if (ended && f->items != TRANSFER_ITEMS_UNKNOWN && f->items != r->at.row) {
        char why[128];
        (void)snprintf(why, sizeof why, "the manifest has %llu items for this file, which has %llu",
                       (unsigned long long)f->items, (unsigned long long)r->at.row);
        r->at.row++;
        r->rows++;
        add_bad_row(r, 0, why);
    }
    transfer_rows_free(rows);
    if (f->place)
        transfer_file_free(source);
    return ok;
}

/* ---- all files */

static bool import_all_files(struct run *r) {
    struct import_file *files = r->files->files;
    uint64_t skip = r->state.mark.row;
    r->rows = r->state.rows;
    for (size_t i = 0; i < r->state.mark.file; i++)
        r->bytes += files[i].bytes;
    progress_begin(&r->progress, r->rows, r->bytes);
    for (size_t i = r->state.mark.file; i < r->files->count; i++) {
        r->at = (struct import_at){i, 0};
        files[i].rows_before = r->rows - skip;
        if (!import_one_file(r, skip) || *r->stop)
            return false;
        skip = 0;
        r->bytes += files[i].bytes;
    }
    r->at = (struct import_at){r->files->count, 0};
    return import_load_drain(r->load) && save_progress(r);
}

static int print_outcome(struct run *r, const struct options *o, bool ok, uint64_t before) {
    const uint64_t bad_rows = r->state.bad;
    const double took = progress_seconds(&r->progress);
    const char *why = import_load_why(r->load);
    progress_clear(&r->progress);
    if (!ok && why[0])
        fprintf(stderr, "tercet import: %s: %s\n", o->table, why);
    if (!ok || *r->stop) {
        fprintf(stderr, "%s after %s rows%s\n", ok || *r->stop ? "stopped" : "failed",
                progress_count(r->state.rows).text,
                r->files->has_input ? "" : "; run the same command again to resume");
        return *r->stop ? INTERRUPT_EXIT_STATUS : 1;
    }
    import_state_end(&r->state);
    printf(
        "%s rows into %s in %.1f s, %s per second", progress_count(r->state.rows - bad_rows).text,
        o->table, took,
        progress_count((uint64_t)((double)(r->state.rows - before) / (took > 0.001 ? took : 0.001)))
            .text);
    if (bad_rows > 0)
        printf("; bad rows: %s, see %s", progress_count(bad_rows).text, r->state.bad_path);
    printf("\n");
    return bad_rows > 0 ? 1 : 0;
}

static int import_into_table(struct run *r, struct client *client, const struct table_info *table,
                             struct options *o) {
    if (import_state_open(&r->state, r->bad_path, table, r->files) != TC_OK)
        return 1;
    tc_err err = o->fresh ? TC_ENOTFOUND : import_state_load(&r->state);
    if (err == TC_ENOTFOUND) {
        import_state_begin(&r->state);
    } else if (err != TC_OK) {
        fprintf(stderr,
                "tercet import: %s belongs to an interrupted import of other files; finish that "
                "import, or start over with --fresh\n",
                r->state.state_name);
        return 1;
    } else {
        fprintf(stderr, "resuming after %s rows\n", progress_count(r->state.rows).text);
    }
    const uint64_t before = r->state.rows;
    r->load = import_load_new(client, table, (uint32_t)o->connections, &r->state);
    r->config.csv.attributes = table->attributes;
    r->config.csv.attribute_count = table->attribute_count;
    r->progress = (struct progress){
        .verb = "importing", .unit = "rows", .total = r->files->has_input ? 0 : r->files->bytes};
    r->saved_ms = admin_now_ms();
    bool ok = import_all_files(r);
    if (*r->stop || !ok)
        ok = import_load_drain(r->load) & save_progress(r) & ok;
    int status = print_outcome(r, o, ok, before);
    import_load_free(r->load);
    return status;
}

/* ---- options */

static bool set_format(struct run *r, const struct options *o) {
    const char *format = o->format ? o->format : "";
    r->config.codec = TRANSFER_ANY;
    r->config.format =
        !o->format || !strcmp(format, "csv") ? TRANSFER_FORMAT_CSV : TRANSFER_FORMAT_JSON;
    if (!o->format && !o->columns && !o->separator)
        r->config.format = TRANSFER_FORMAT_ANY;
    if (o->format && strcmp(format, "csv") != 0 && strcmp(format, "dynamodb-json") != 0) {
        fprintf(stderr, "tercet import: unknown format '%s'; use dynamodb-json or csv\n", format);
        return false;
    }
    if (o->separator) {
        const char *c = strcmp(o->separator, "tab") == 0 ? "\t" : o->separator;
        if (strlen(c) != 1 || !strchr(",;:|\t ", c[0])) {
            fprintf(stderr,
                    "tercet import: a separator is one of ',', ';', ':', '|', 'tab' or a space\n");
            return false;
        }
        r->config.csv.separator = c[0];
    }
    struct tc_slice rest = tc_slice_str(o->columns ? o->columns : "");
    while (rest.len > 0 && r->config.csv.name_count < COLUMNS_MAX)
        r->columns[r->config.csv.name_count++] = tc_slice_cut(&rest, ',');
    r->config.csv.names = r->config.csv.name_count > 0 ? r->columns : NULL;
    r->config.csv.note = print_note;
    r->config.csv.user = r;
    return true;
}

static tc_err find_table(struct client *client, const struct options *o, struct table_info *table) {
    tc_err err = table_info_get(client, o->table, table);
    if (err == TC_ENOTFOUND && o->create)
        return table_info_create(client, o->table, o->create, table);
    if (err == TC_ENOTFOUND)
        fprintf(stderr, "tercet import: there is no table %s; create it with --create KEY:TYPE\n",
                o->table);
    if (err == TC_OK && o->create && !table_info_has_keys(table, o->create)) {
        fprintf(stderr, "tercet import: the table %s already exists with a different key schema\n",
                o->table);
        return TC_EINVAL;
    }
    return err;
}

static int open_and_import(struct options *o) {
    struct run r = {.files = &o->files, .stop = interrupt_install()};
    struct table_info table = {0};
    char bad_path[300];
    if (!set_format(&r, o))
        return 2;
    (void)snprintf(bad_path, sizeof bad_path, "%s" TRANSFER_BAD_SUFFIX, o->table);
    r.bad_path = o->bad ? o->bad : bad_path;
    struct client *client = client_new(&o->target, (uint32_t)o->connections);
    int status = 1;
    if (find_table(client, o, &table) == TC_OK)
        status = import_into_table(&r, client, &table, o);
    if (r.state.place)
        import_state_deinit(&r.state);
    table_info_deinit(&table);
    client_free(client);
    return status;
}

static bool add_files(struct options *o, char **names, size_t count) {
    static struct posix_clock clock; /* an open bucket keeps pointers to both */
    static struct posix_fs fs;
    posix_clock_init(&clock);
    posix_fs_init(&fs);
    const struct objstore_url_env env = {.fs = &fs.fs,
                                         .clock = &clock.clock,
                                         .key_id = getenv("TERCET_S3_KEY_ID"),
                                         .secret = getenv("TERCET_S3_SECRET"),
                                         .seed = admin_now_ms()};
    for (size_t i = 0; i < count; i++)
        if (!import_files_add(&o->files, names[i], &env))
            return false;
    return true;
}

static int run_import(const struct command_call *call) {
    if (call->arg_count == 0)
        return command_usage_error(call,
                                   "give a file, a directory, a bucket, or - for standard input");
    if (options.table == NULL)
        return command_usage_error(call, "give the table with --table NAME");
    if (!table_info_is_name(options.table))
        return command_usage_error(
            call, "--table: a name has 3 to 255 letters, digits, underscores, hyphens or periods");
    client_target_init(&options.target);
    endpoint_apply_options(&options.target);
    int status = add_files(&options, call->args, call->arg_count) ? open_and_import(&options) : 1;
    import_files_deinit(&options.files);
    return status;
}

static const struct command_option import_option_table[] = {
    {"--table", .value = "NAME", .text = &options.table, .help = "Table to write to."},
    {"--create", .value = "KEY:TYPE[,KEY:TYPE]", .text = &options.create,
     .help = "Create the table with this partition key and optional sort key, if it does not "
             "exist. TYPE is S, N or B."},
    {"--format", .value = "NAME", .text = &options.format,
     .help = "File format: dynamodb-json or csv. Default: detected from the start of each file."},
    {"--columns", .value = "A,B,...", .text = &options.columns,
     .help = "Column names for CSV files that have no header line."},
    {"--separator", .value = "C", .text = &options.separator,
     .help = "CSV field separator: one character, or \"tab\". Default: detected from the header."},
    {"--bad-rows", .value = "FILE", .alias = "--bad", .text = &options.bad,
     .help = "File that lists each invalid row with its file, line and cause. Default: "
             "TABLE.bad-rows.csv."},
    {"--fresh", .flag = &options.fresh,
     .help = "Start from the beginning instead of resuming an interrupted import."},
    {"--connections", .value = "N", .number = &options.connections, .min = 1,
     .max = CONNECTIONS_MAX, .fallback = "16", .help = "Number of concurrent requests."},
    {0},
};

const struct command import_command = {
    .name = "import",
    .summary = "Import DynamoDB JSON or CSV files into a table.",
    .usage = "import FILE... --table NAME [options]",
    .description =
        "Write the items in the given files to a table. If the command is interrupted, "
        "run it again to resume.\n"
        "\n"
        "FILE is a file, a directory, s3://BUCKET/PREFIX[?endpoint=URL&...], or - for "
        "standard input. Files contain CSV, or DynamoDB JSON with one {\"Item\":{...}} "
        "per line, and may be compressed with gzip or zstd. To import an export, give the export's "
        "directory, its data/ subdirectory or its manifest-summary.json.\n"
        "\n" ENDPOINT_CREDENTIALS_HELP
        " Set TERCET_S3_KEY_ID and TERCET_S3_SECRET if a bucket needs different credentials.",
    .exit_status = "  0\tEvery row was imported.\n"
                   "  1\tSome rows were invalid, or the import failed.",
    .options = import_option_table,
    .args_max = COMMAND_ARGS_UNLIMITED,
    .shared_options = endpoint_option_table,
    .can_be_interrupted = true,
    .run = run_import,
};
