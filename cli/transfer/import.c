/* `tercet import`: files into a table. */
#include "import.h"

#include "base/assert.h"
#include "cli/commands.h"
#include "env/posix/posix.h"
#include "cli/local/process.h"
#include "interrupt.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const char usage[] =
    "usage: tercet import FILE... --table NAME [options]\n"
    "\n"
    "  FILE: a file, a directory, s3://BUCKET/PREFIX[?endpoint=URL&...], or - for standard input.\n"
    "  DynamoDB JSON ({\"Item\":{...}} a line) or CSV, plain, .gz or .zst; of an export its "
    "folder,\n"
    "  its data folder or its manifest-summary.json. After a stop the same command goes on.\n"
    "\n"
    "  --create KEY:TYPE[,KEY:TYPE]  make the table if it is not there; TYPE is S, N or B\n"
    "  --format NAME        dynamodb-json or csv (default: by what the file begins with)\n"
    "  --columns A,B,...    names of a CSV's columns, where no line of it has them\n"
    "  --separator C        of a CSV (default: found by the header); \"tab\"\n"
    "  --bad FILE           bad rows: file, line, cause (default TABLE.bad-rows.csv)\n"
    "  --fresh              begin anew, though an import was stopped\n"
    "  --endpoint URL       (default AWS_ENDPOINT_URL, or http://127.0.0.1:8000)\n"
    "  --connections N      (default 16)\n"
    "  --ca FILE            authority of an https endpoint\n"
    "\n"
    "  Credentials: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or those of `tercet local up`; "
    "for\n"
    "  a bucket also TERCET_S3_KEY_ID and TERCET_S3_SECRET. Exit status 1: rows were bad.\n";

enum {
    CONNECTIONS_MAX = 256,
    COLUMNS_MAX = API_CSV_COLUMNS_MAX,
    SAVE_MS = 2000,
    PENDING_MAX = 50000,
    NOTES_MAX = 20, /* of one run */
};

struct options {
    const char *table, *create, *format, *columns, *separator, *bad;
    struct client_target target;
    uint32_t connections;
    bool fresh;
    struct import_files files;
};

struct run {
    struct import_files *files;
    const char *bad_path;
    struct import_load *load;
    struct import_state state;
    struct transfer_rows_config config;
    struct tc_slice columns[COLUMNS_MAX];
    struct progress progress;
    struct import_at at; /* the last row that was read */
    uint64_t rows;       /* read, of all files */
    uint64_t bytes;      /* of the files before this one */
    uint64_t saved_ms;
    int notes;
    const volatile int *stop;
};

static void note(void *user, uint64_t line, const char *text) {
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
        fprintf(stderr, "(no more of such notes)\n");
}

/* ---- how far it is */

static bool save(struct run *r) {
    const struct import_at next = {r->at.file, r->at.row + 1};
    const struct import_at mark = import_load_mark(r->load, next);
    r->saved_ms = process_now_ms();
    if (import_at_cmp(mark, r->state.mark) < 0)
        return true; /* rows that an earlier run has done are being passed over */
    uint64_t rows = r->rows;
    if (mark.file < r->files->count)
        rows = r->files->files[mark.file].rows_before + mark.row;
    if (import_state_pending(&r->state) > 0)
        progress_clear(&r->progress);
    return import_state_save(&r->state, mark, rows, r->files) == TC_OK;
}

static bool save_in_time(struct run *r) {
    if (import_state_pending(&r->state) >= PENDING_MAX)
        return import_load_drain(r->load) && save(r);
    return process_now_ms() - r->saved_ms < SAVE_MS || save(r);
}

/* ---- one file */

static void bad(struct run *r, uint64_t line, const char *why) {
    import_state_bad(&r->state, r->at, line, why);
}

/* What no other try can change: the file itself is not as it ought to be. */
static bool is_in_file(tc_err err) {
    return err == TC_ECORRUPT || err == TC_ETYPE || err == TC_ELIMIT;
}

/* Rows from r->at on, which are done up to `skip`. ret_ended: the file was read to its end. */
static bool take_rows(struct run *r, struct transfer_rows *rows, struct transfer_source *source,
                      uint64_t skip, bool *ret_ended) {
    struct transfer_row row;
    uint64_t line = 0;
    while (!*r->stop) {
        tc_err err = transfer_rows_next(rows, &row);
        *ret_ended = err == TC_EEND;
        if (*ret_ended)
            return true;
        if (err != TC_OK && !transfer_rows_go_on(err) && !is_in_file(err)) {
            progress_clear(&r->progress);
            fprintf(stderr, "tercet import: %s: %s\n", r->files->files[r->at.file].label,
                    transfer_rows_why(rows));
            return false;
        }
        r->at.row++;
        if (r->at.row <= skip)
            continue;
        r->rows++;
        if (err != TC_OK && !transfer_rows_go_on(err)) {
            struct tc_buf why = {0};
            tc_buf_printf(&why, "the file cannot be read from here on: %s",
                          transfer_rows_why(rows));
            tc_buf_append_u8(&why, 0);
            bad(r, line + 1, (const char *)why.data);
            tc_buf_deinit(&why);
            return true;
        }
        line = row.line;
        if (err != TC_OK)
            bad(r, row.line, transfer_rows_why(rows));
        else if (!import_load_add(r->load, &row.record, r->at, row.line)) {
            r->at.row--; /* it is not done */
            r->rows--;
            return false;
        }
        if (!save_in_time(r))
            return false;
        if (r->files->files[r->at.file].place)
            progress_tell(&r->progress, r->rows, r->bytes + transfer_file_offset(source));
        else
            progress_tell(&r->progress, r->rows, 0);
    }
    return true;
}

static bool take_file(struct run *r, uint64_t skip) {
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
    bool ok = take_rows(r, rows, source, skip, &ended);
    if (ended && f->items != TRANSFER_ITEMS_UNKNOWN && f->items != r->at.row) {
        char why[128];
        (void)snprintf(why, sizeof why, "the manifest has %llu items for this file, which has %llu",
                       (unsigned long long)f->items, (unsigned long long)r->at.row);
        r->at.row++;
        r->rows++;
        bad(r, 0, why);
    }
    transfer_rows_free(rows);
    if (f->place)
        transfer_file_free(source);
    return ok;
}

/* ---- all of them */

static bool take_files(struct run *r) {
    struct import_file *files = r->files->files;
    uint64_t skip = r->state.mark.row;
    r->rows = r->state.rows;
    for (size_t i = 0; i < r->state.mark.file; i++)
        r->bytes += files[i].bytes;
    progress_begin(&r->progress, r->rows, r->bytes);
    for (size_t i = r->state.mark.file; i < r->files->count; i++) {
        r->at = (struct import_at){i, 0};
        files[i].rows_before = r->rows - skip;
        if (!take_file(r, skip) || *r->stop)
            return false;
        skip = 0;
        r->bytes += files[i].bytes;
    }
    r->at = (struct import_at){r->files->count, 0};
    return import_load_drain(r->load) && save(r);
}

static int conclude(struct run *r, const struct options *o, bool ok, uint64_t before) {
    const uint64_t bad_rows = r->state.bad;
    const double took = progress_seconds(&r->progress);
    const char *why = import_load_why(r->load);
    progress_clear(&r->progress);
    if (!ok && why[0])
        fprintf(stderr, "tercet import: %s: %s\n", o->table, why);
    if (!ok || *r->stop) {
        fprintf(stderr, "%s after %s rows%s\n", ok || *r->stop ? "stopped" : "given up",
                progress_count(r->state.rows).text,
                r->files->has_input ? "" : "; the same command goes on from there");
        return *r->stop ? STOP_STATUS : 1;
    }
    import_state_end(&r->state);
    printf(
        "%s rows into %s in %.1f s, %s a second", progress_count(r->state.rows - bad_rows).text,
        o->table, took,
        progress_count((uint64_t)((double)(r->state.rows - before) / (took > 0.001 ? took : 0.001)))
            .text);
    if (bad_rows > 0)
        printf("; bad rows: %s, see %s", progress_count(bad_rows).text, r->state.bad_path);
    printf("\n");
    return bad_rows > 0 ? 1 : 0;
}

static int run_all(struct run *r, struct client *client, const struct described *table,
                   struct options *o) {
    if (import_state_open(&r->state, r->bad_path, table, r->files) != TC_OK)
        return 1;
    tc_err err = o->fresh ? TC_ENOTFOUND : import_state_load(&r->state);
    if (err == TC_ENOTFOUND) {
        import_state_begin(&r->state);
    } else if (err != TC_OK) {
        fprintf(
            stderr,
            "tercet import: %s is of an import of other files that was stopped: finish that, or "
            "begin with --fresh\n",
            r->state.state_name);
        return 1;
    } else {
        fprintf(stderr, "going on after %s rows\n", progress_count(r->state.rows).text);
    }
    const uint64_t before = r->state.rows;
    r->load = import_load_new(client, table, o->connections, &r->state);
    r->config.csv.attributes = table->attributes;
    r->config.csv.attribute_count = table->attribute_count;
    r->progress = (struct progress){
        .verb = "importing", .unit = "rows", .whole = r->files->has_input ? 0 : r->files->bytes};
    r->saved_ms = process_now_ms();
    bool ok = take_files(r);
    if (*r->stop || !ok)
        ok = import_load_drain(r->load) & save(r) & ok;
    int status = conclude(r, o, ok, before);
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
        fprintf(stderr, "tercet import: %s is no format: dynamodb-json or csv\n", format);
        return false;
    }
    if (o->separator) {
        const char *c = strcmp(o->separator, "tab") == 0 ? "\t" : o->separator;
        if (strlen(c) != 1 || !strchr(",;:|\t ", c[0])) {
            fprintf(stderr, "tercet import: a separator is one of , ; : | tab or a space\n");
            return false;
        }
        r->config.csv.separator = c[0];
    }
    struct tc_slice rest = tc_slice_str(o->columns ? o->columns : "");
    while (rest.len > 0 && r->config.csv.name_count < COLUMNS_MAX)
        r->columns[r->config.csv.name_count++] = tc_slice_cut(&rest, ',');
    r->config.csv.names = r->config.csv.name_count > 0 ? r->columns : NULL;
    r->config.csv.note = note;
    r->config.csv.user = r;
    return true;
}

static tc_err find_table(struct client *client, const struct options *o, struct described *table) {
    tc_err err = described_get(client, o->table, table);
    if (err == TC_ENOTFOUND && o->create)
        return described_create(client, o->table, o->create, table);
    if (err == TC_ENOTFOUND)
        fprintf(stderr, "tercet import: there is no table %s: make it with --create KEY:TYPE\n",
                o->table);
    if (err == TC_OK && o->create && !described_has_keys(table, o->create)) {
        fprintf(stderr, "tercet import: there is a table %s, with other keys\n", o->table);
        return TC_EINVAL;
    }
    return err;
}

static int open_all(struct options *o) {
    struct run r = {.files = &o->files, .stop = stop_asked()};
    struct described table = {0};
    char bad_path[300];
    if (!set_format(&r, o))
        return 2;
    (void)snprintf(bad_path, sizeof bad_path, "%s" TRANSFER_BAD_SUFFIX, o->table);
    r.bad_path = o->bad ? o->bad : bad_path;
    struct client *client = client_new(&o->target, o->connections);
    int status = 1;
    if (find_table(client, o, &table) == TC_OK)
        status = run_all(&r, client, &table, o);
    if (r.state.place)
        import_state_deinit(&r.state);
    described_deinit(&table);
    client_free(client);
    return status;
}

static bool add_files(struct options *o, char **names, int count) {
    static struct posix_clock clock; /* buckets use both as long as they are open */
    static struct posix_fs fs;
    posix_clock_init(&clock);
    posix_fs_init(&fs);
    const struct archive_url_env env = {.fs = &fs.fs,
                                        .clock = &clock.clock,
                                        .key_id = getenv("TERCET_S3_KEY_ID"),
                                        .secret = getenv("TERCET_S3_SECRET"),
                                        .seed = process_now_ms()};
    for (int i = 0; i < count; i++)
        if (!import_files_add(&o->files, names[i], &env))
            return false;
    return true;
}

/* What the options lack; NULL: nothing. */
static const char *lacks(const struct options *o, int names) {
    if (names == 0)
        return "what is to be read? A file, a folder, a bucket, or - for standard input";
    if (!o->table)
        return "into which table? --table NAME";
    if (!described_is_name(o->table))
        return "--table: a name has 3 to 255 letters, digits, _ - and .";
    if (o->connections < 1 || o->connections > CONNECTIONS_MAX)
        return "--connections: a number from 1 to 256";
    return NULL;
}

int ctl_import(int argc, char **argv) {
    struct options o = {.connections = 16};
    const char *connections = NULL;
    int names = 0;
    client_target_init(&o.target);
    if (ctl_help_asked(argc, argv)) {
        printf("%s", usage);
        return 0;
    }
    o.fresh = ctl_flag(&argc, argv, "--fresh");
    for (int i = 0; i < argc; i++) {
        if (ctl_option(argc, argv, &i, "--table", &o.table) ||
            ctl_option(argc, argv, &i, "--create", &o.create) ||
            ctl_option(argc, argv, &i, "--format", &o.format) ||
            ctl_option(argc, argv, &i, "--columns", &o.columns) ||
            ctl_option(argc, argv, &i, "--separator", &o.separator) ||
            ctl_option(argc, argv, &i, "--bad", &o.bad) ||
            ctl_option(argc, argv, &i, "--endpoint", &o.target.endpoint) ||
            ctl_option(argc, argv, &i, "--connections", &connections) ||
            ctl_option(argc, argv, &i, "--ca", &o.target.ca))
            continue;
        if (argv[i][0] == '-' && argv[i][1]) {
            fprintf(stderr, "tercet import: no option '%s'\n\n%s", argv[i], usage);
            return 2;
        }
        argv[names++] = argv[i];
    }
    if (connections)
        o.connections = (uint32_t)strtoul(connections, NULL, 10);
    const char *missing = lacks(&o, names);
    if (missing) {
        fprintf(stderr, "tercet import: %s\n\n%s", missing, usage);
        return 2;
    }
    int status = add_files(&o, argv, names) ? open_all(&o) : 1;
    import_files_deinit(&o.files);
    return status;
}
