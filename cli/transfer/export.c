/* `tercet export`: write a table to files in the layout of DynamoDB's exports. */
#include "export.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "bucket_retry.h"
#include "cli/commands.h"
#include "endpoint.h"
#include "env/posix/posix.h"
#include "interrupt.h"
#include "transfer/find.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#define STATE_SUFFIX ".export-state.json"

enum {
    CONNECTIONS_MAX = 256,
    SEGMENTS_PER_CONNECTION = 4, /* segments differ in size, so a free connection takes the next */
    GZIP_LEVEL = 1,              /* takes a third of the time for a tenth more bytes */
};

struct options {
    const char *table, *to, *format, *compress;
    struct client_target target;
    uint64_t connections;
    bool fresh;
};

static struct options options;

/* The bucket and key prefix that the manifests refer to. */
struct bucket {
    char name[64];
    char folder[TRANSFER_NAME_BYTES_MAX];
};

static struct bucket bucket_of(const char *to) {
    struct bucket b = {"", ""};
    if (strncmp(to, "s3://", 5) != 0)
        return b;
    to += 5;
    size_t name = strcspn(to, "/?");
    (void)snprintf(b.name, sizeof b.name, "%.*s", (int)name, to);
    if (to[name] != '/')
        return b;
    const char *folder = to + name + 1;
    size_t len = strcspn(folder, "?");
    if (len > 0)
        (void)snprintf(b.folder, sizeof b.folder, "%.*s%s", (int)len, folder,
                       folder[len - 1] == '/' ? "" : "/");
    return b;
}

static uint64_t random_seed(void) {
    uint64_t seed = 0;
    TC_ASSERT(getrandom(&seed, sizeof seed, 0) == sizeof seed);
    return seed;
}

static struct transfer_export *open_export(struct export_run *run, const struct bucket *bucket) {
    size_t key_count = 0;
    for (size_t i = 0; i < run->table.attribute_count && i < 2; i++)
        if (run->table.attributes[i].key != TRANSFER_KEY_NONE)
            run->keys[key_count++] = run->table.attributes[i].name;
    const struct transfer_export_config config = {
        .place = run->place,
        .folder = "",
        .bucket_folder = bucket->folder,
        .id = run->id,
        .format = EXPORT_FORMATS[run->format].format,
        .csv_style = EXPORT_FORMATS[run->format].csv_style,
        .codec = run->codec,
        .level = run->codec == TRANSFER_GZIP ? GZIP_LEVEL : 0,
        .seed = random_seed(),
        .first_columns = run->keys,
        .first_column_count = key_count,
    };
    return transfer_export_new(&config);
}

/* ---- files left by an interrupted export */

struct leftovers {
    struct tc_slice files;
    struct tc_buf gone; /* NUL-terminated names of the files to delete */
};

static void collect_leftover(void *user, const char *name, uint64_t bytes) {
    struct leftovers *l = user;
    (void)bytes;
    if (!tc_slice_contains(l->files, tc_slice_str(name)))
        tc_buf_append(&l->gone, name, strlen(name) + 1);
}

/* The last file may have been written without being recorded in the state. Delete it, because
 * its items are read again. */
static tc_err remove_leftovers(struct export_run *run) {
    struct leftovers l = {.files = transfer_export_files(run->out)};
    char folder[128];
    (void)snprintf(folder, sizeof folder, TRANSFER_FOLDER "%s/data/", run->id);
    tc_err err = transfer_place_list(run->place, folder, collect_leftover, &l);
    for (size_t at = 0; at < l.gone.len && err == TC_OK;
         at += strlen((const char *)l.gone.data + at) + 1)
        err = transfer_place_remove(run->place, (const char *)l.gone.data + at);
    tc_buf_deinit(&l.gone);
    return err;
}

static tc_err begin_new(struct export_run *run, const struct options *o,
                        const struct bucket *bucket) {
    run->started_ms = posix_wall_ms();
    transfer_export_id(run->started_ms, (uint32_t)random_seed(), run->id);
    run->segment_count = (uint32_t)o->connections * SEGMENTS_PER_CONNECTION;
    run->segments = tc_calloc(run->segment_count, sizeof *run->segments);
    run->out = open_export(run, bucket);
    TC_TRY(transfer_export_begin(run->out));
    return export_state_save(run);
}

/* Resume an interrupted export or begin a new one. Errors are printed. */
static tc_err resume_or_begin(struct export_run *run, const struct options *o,
                              const struct bucket *bucket) {
    const size_t format = run->format;
    const enum transfer_codec codec = run->codec;
    struct tc_buf files = {0};
    uint64_t billed_bytes = 0;
    tc_err err = o->fresh ? TC_ENOTFOUND : export_state_load(run, &files, &billed_bytes);
    if (err == TC_ENOTFOUND) {
        err = begin_new(run, o, bucket);
    } else if (err == TC_OK && (run->format != format || (o->compress && run->codec != codec))) {
        fprintf(stderr, "tercet export: an interrupted export in this destination has a different "
                        "format; use the same options to resume it, or --fresh to start over\n");
        tc_buf_deinit(&files);
        return TC_EINVAL;
    } else if (err == TC_OK) {
        run->out = open_export(run, bucket);
        err = transfer_export_resume(run->out, tc_buf_slice(&files), billed_bytes);
        if (err == TC_OK)
            err = remove_leftovers(run);
        if (err == TC_OK)
            fprintf(stderr, "resuming export %s: %s items are already written\n", run->id,
                    progress_count(transfer_export_items(run->out, false)).text);
    }
    tc_buf_deinit(&files);
    if (err == TC_EINVAL)
        fprintf(stderr,
                "tercet export: %s in %s is not a valid state file for an export of this table; "
                "start over with --fresh\n",
                run->state_name, o->to);
    else if (err != TC_OK)
        fprintf(stderr, "tercet export: %s: %s\n", o->to, transfer_place_why(run->place, err));
    return err;
}

static tc_err finish_export(struct export_run *run, const struct bucket *bucket) {
    struct tc_buf arn = {0};
    tc_buf_append_slice(&arn, run->table.arn);
    tc_buf_printf(&arn, "/export/%s", run->id);
    struct transfer_summary s = {
        .export_arn = tc_buf_slice(&arn),
        .table_arn = run->table.arn,
        .table_id = run->table.id,
        .started_ms = run->started_ms,
        .ended_ms = posix_wall_ms(),
        .at_ms = run->started_ms,
        .bucket = tc_slice_str(bucket->name),
        .prefix = tc_slice(bucket->folder, bucket->folder[0] ? strlen(bucket->folder) - 1 : 0),
    };
    tc_err err = transfer_export_finish(run->out, &s);
    if (err == TC_OK)
        err = transfer_place_remove(run->place, run->state_name);
    if (err != TC_OK)
        fprintf(stderr, "tercet export: %s\n", transfer_place_why(run->place, err));
    tc_buf_deinit(&arn);
    return err;
}

static int export_table(struct export_run *run, const struct options *o) {
    const struct bucket bucket = bucket_of(o->to);
    const volatile int *interrupted = interrupt_install();
    bucket_retry_enable(run->place);
    if (resume_or_begin(run, o, &bucket) != TC_OK)
        return 1;
    run->progress =
        (struct progress){.verb = "exporting", .unit = "items", .total = run->table.items};
    uint64_t before = transfer_export_items(run->out, false);
    progress_begin(&run->progress, before, before);
    if (!export_scan(run, interrupted)) {
        fprintf(stderr, "Run the same command again to resume.\n");
        return 1;
    }
    for (uint32_t i = 0; i < run->segment_count; i++)
        if (!run->segments[i].done) {
            fprintf(stderr, "stopped after %s items; run the same command again to resume\n",
                    progress_count(transfer_export_items(run->out, false)).text);
            return INTERRUPT_EXIT_STATUS;
        }
    if (finish_export(run, &bucket) != TC_OK)
        return 1;
    const uint64_t items = transfer_export_items(run->out, false);
    const double took = progress_seconds(&run->progress);
    const size_t path = strcspn(o->to, strncmp(o->to, "s3://", 5) == 0 ? "?" : "");
    const double rate = (double)(items - before) / (took > 0.001 ? took : 0.001);
    printf("%s items (%s) in %.1f s, %s per second: %.*s%s" TRANSFER_FOLDER "%s%s\n",
           progress_count(items).text,
           progress_bytes(transfer_export_billed_bytes(run->out, false)).text, took,
           progress_count((uint64_t)rate).text, (int)path, o->to,
           path > 0 && o->to[path - 1] == '/' ? "" : "/", run->id, o->to + path);
    return 0;
}

/* ---- options */

static bool parse_format(const struct options *o, struct export_run *run) {
    const char *format = o->format ? o->format : "dynamodb-json";
    while (run->format < EXPORT_FORMAT_COUNT &&
           strcmp(format, EXPORT_FORMATS[run->format].name) != 0)
        run->format++;
    if (run->format == EXPORT_FORMAT_COUNT) {
        fprintf(stderr,
                "tercet export: unknown format '%s'; use dynamodb-json, ion, typed-csv, csv or "
                "raw-csv\n",
                format);
        return false;
    }
    const bool csv = EXPORT_FORMATS[run->format].format == TRANSFER_FORMAT_CSV;
    const char *compress = o->compress ? o->compress : csv ? "none" : "gzip";
    run->codec = strcmp(compress, "gzip") == 0   ? TRANSFER_GZIP
                 : strcmp(compress, "zstd") == 0 ? TRANSFER_ZSTD
                                                 : TRANSFER_PLAIN;
    if (run->codec == TRANSFER_PLAIN && strcmp(compress, "none") != 0) {
        fprintf(stderr, "tercet export: unknown compression '%s'; use gzip, zstd or none\n",
                compress);
        return false;
    }
    return true;
}

static int open_and_export(const struct options *o) {
    struct export_run run = {.connections = (uint32_t)o->connections};
    struct posix_clock clock;
    struct posix_fs fs;
    if (!parse_format(o, &run))
        return 2;
    posix_clock_init(&clock);
    posix_fs_init(&fs);
    const struct objstore_url_env env = {.fs = &fs.fs,
                                         .clock = &clock.clock,
                                         .key_id = getenv("TERCET_S3_KEY_ID"),
                                         .secret = getenv("TERCET_S3_SECRET"),
                                         .seed = random_seed()};
    run.client = client_new(&o->target, (uint32_t)o->connections);
    if (strncmp(o->to, "s3://", 5) == 0)
        (void)snprintf(run.state_name, sizeof run.state_name, "%s" STATE_SUFFIX, o->table);
    else
        transfer_own_file_name(o->table, STATE_SUFFIX, TRANSFER_STATE_NAME_BYTES_MAX,
                               run.state_name);
    int status = 1;
    tc_err err = table_info_get(run.client, o->table, &run.table);
    if (err == TC_ENOTFOUND)
        fprintf(stderr, "tercet export: there is no table %s\n", o->table);
    if (err == TC_OK) {
        err = transfer_place_open(o->to, true, &env, &run.place);
        if (err != TC_OK)
            fprintf(stderr, "tercet export: cannot write to %s: %s\n", o->to,
                    strncmp(o->to, "s3://", 5) == 0
                        ? "the URL is invalid, or there are no credentials for the bucket"
                        : strerrordesc_np(errno));
        else
            status = export_table(&run, o);
    }
    transfer_export_free(run.out);
    transfer_place_free(run.place);
    for (uint32_t i = 0; i < run.segment_count; i++)
        tc_buf_deinit(&run.segments[i].next);
    free(run.segments);
    table_info_deinit(&run.table);
    json_item_deinit(&run.reader);
    tc_arena_deinit(&run.arena);
    tc_buf_deinit(&run.item);
    client_free(run.client);
    return status;
}

static int run_export(const struct command_call *call) {
    options.table = call->args[0];
    if (!table_info_is_name(options.table))
        return command_usage_error(
            call, "a table name has 3 to 255 letters, digits, underscores, hyphens or periods");
    if (options.to == NULL || options.to[0] == '\0')
        return command_usage_error(call,
                                   "give a destination with --to DIR or --to s3://BUCKET/PREFIX");
    client_target_init(&options.target);
    endpoint_apply_options(&options.target);
    return open_and_export(&options);
}

static const struct command_option export_option_table[] = {
    {"--to", .value = "DESTINATION", .text = &options.to,
     .help = "A directory, or s3://BUCKET[/PREFIX][?endpoint=URL&region=NAME&...]."},
    {"--format", .value = "NAME", .text = &options.format, .fallback = "dynamodb-json",
     .help = "File format: dynamodb-json, ion or typed-csv, which are lossless; csv, which has no "
             "types; or raw-csv, which also does not escape spreadsheet formulas."},
    {"--compress", .value = "NAME", .text = &options.compress,
     .help = "Compression: gzip, zstd or none. Default: none for CSV, and otherwise gzip."},
    {"--fresh", .flag = &options.fresh,
     .help = "Start a new export instead of resuming an interrupted one. The old files are kept."},
    {"--connections", .value = "N", .number = &options.connections, .min = 1,
     .max = CONNECTIONS_MAX, .fallback = "8", .help = "Number of concurrent requests."},
    {0},
};

const struct command export_command = {
    .name = "export",
    .summary = "Export a table to files in a directory or an S3 bucket.",
    .usage = "export TABLE --to DESTINATION [options]",
    .description =
        "Scan a table and write its items to AWSDynamoDB/ID/ under the destination, in the layout "
        "of DynamoDB's exports. If the command is interrupted, run it again to resume.\n"
        "\n" ENDPOINT_CREDENTIALS_HELP
        " Set TERCET_S3_KEY_ID and TERCET_S3_SECRET if a bucket needs different credentials.",
    .exit_status = "  0\tThe export is complete.\n"
                   "  1\tThe export failed.",
    .options = export_option_table,
    .args_min = 1,
    .args_max = 1,
    .shared_options = endpoint_option_table,
    .can_be_interrupted = true,
    .run = run_export,
};
