/* `tercet export`: a table into files, as DynamoDB's own exports are. */
#include "export.h"

#include "base/assert.h"
#include "bucket_retry.h"
#include "cli/commands.h"
#include "env/posix/posix.h"
#include "interrupt.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

static const char usage[] =
    "usage: tercet export TABLE --to WHERE [options]\n"
    "\n"
    "  WHERE: a directory, or s3://BUCKET[/FOLDER][?endpoint=URL&region=NAME&...]\n"
    "  Files lie there as DynamoDB's exports do, in AWSDynamoDB/ID/. After a stop the same "
    "command\n"
    "  goes on.\n"
    "\n"
    "  --format NAME        dynamodb-json (default) or csv\n"
    "  --compress NAME      gzip (default for dynamodb-json), zstd or none (default for csv)\n"
    "  --fresh              begin anew, though an export was stopped; its files stay\n"
    "  --endpoint URL       (default AWS_ENDPOINT_URL, or http://127.0.0.1:8000)\n"
    "  --connections N      (default 8)\n"
    "  --ca FILE            authority of an https endpoint\n"
    "\n"
    "  Credentials: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or those of `tercet local up`; "
    "for\n"
    "  a bucket also TERCET_S3_KEY_ID and TERCET_S3_SECRET.\n";

enum {
    CONNECTIONS_MAX = 256,
    SEGMENTS_PER_CONNECTION = 4, /* they differ in size: who is done takes another */
    LEVEL = 1,                   /* of gzip: a third of the time, a tenth more bytes */
};

struct options {
    const char *table, *to, *format, *compress;
    struct client_target target;
    uint32_t connections;
    bool fresh;
};

/* Bucket and folder of the manifests' keys. */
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
        .format = run->format,
        .codec = run->codec,
        .level = run->codec == TRANSFER_GZIP ? LEVEL : 0,
        .seed = random_seed(),
        .first_columns = run->keys,
        .first_column_count = key_count,
    };
    return transfer_export_new(&config);
}

/* ---- what a stopped export has left */

struct leftovers {
    struct tc_slice files;
    struct tc_buf gone; /* names, zero-ended */
};

static void visit(void *user, const char *name, uint64_t bytes) {
    struct leftovers *l = user;
    (void)bytes;
    if (!memmem(l->files.data, l->files.len, name, strlen(name)))
        tc_buf_append(&l->gone, name, strlen(name) + 1);
}

/* Its last file may be written and not be in its state: what that holds is read again. */
static tc_err remove_leftovers(struct export_run *run) {
    struct leftovers l = {.files = transfer_export_files(run->out)};
    char folder[128];
    (void)snprintf(folder, sizeof folder, TRANSFER_FOLDER "%s/data/", run->id);
    tc_err err = transfer_place_list(run->place, folder, visit, &l);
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
    run->segment_count = o->connections * SEGMENTS_PER_CONNECTION;
    run->segments = calloc(run->segment_count, sizeof *run->segments);
    TC_ASSERT(run->segments != NULL);
    run->out = open_export(run, bucket);
    TC_TRY(transfer_export_begin(run->out));
    return export_state_save(run);
}

/* Take up what was stopped, or begin. Errors are told. */
static tc_err begin(struct export_run *run, const struct options *o, const struct bucket *bucket) {
    const enum transfer_format format = run->format;
    const enum transfer_codec codec = run->codec;
    struct tc_buf files = {0};
    uint64_t billed_bytes = 0;
    tc_err err = o->fresh ? TC_ENOTFOUND : export_state_load(run, &files, &billed_bytes);
    if (err == TC_ENOTFOUND) {
        err = begin_new(run, o, bucket);
    } else if (err == TC_OK && (run->format != format || (o->compress && run->codec != codec))) {
        fprintf(stderr, "tercet export: an export of another format was stopped here: give the "
                        "same options to go on with it, or --fresh\n");
        tc_buf_deinit(&files);
        return TC_EINVAL;
    } else if (err == TC_OK) {
        run->out = open_export(run, bucket);
        err = transfer_export_resume(run->out, tc_buf_slice(&files), billed_bytes);
        if (err == TC_OK)
            err = remove_leftovers(run);
        if (err == TC_OK)
            fprintf(stderr, "going on with export %s: %s items are written\n", run->id,
                    progress_count(transfer_export_items(run->out, false)).text);
    }
    tc_buf_deinit(&files);
    if (err == TC_EINVAL)
        fprintf(stderr,
                "tercet export: %s in %s is no state of an export of this table: begin anew with "
                "--fresh\n",
                run->state_name, o->to);
    else if (err != TC_OK)
        fprintf(stderr, "tercet export: %s: %s\n", o->to, transfer_place_why(run->place, err));
    return err;
}

static tc_err finish(struct export_run *run, const struct bucket *bucket) {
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

static int run_all(struct export_run *run, const struct options *o) {
    const struct bucket bucket = bucket_of(o->to);
    bucket_retry_enable(run->place);
    if (begin(run, o, &bucket) != TC_OK)
        return 1;
    run->progress =
        (struct progress){.verb = "exporting", .unit = "items", .whole = run->table.items};
    uint64_t before = transfer_export_items(run->out, false);
    progress_begin(&run->progress, before, before);
    if (!export_scan(run, stop_asked())) {
        fprintf(stderr, "The same command goes on from here.\n");
        return 1;
    }
    for (uint32_t i = 0; i < run->segment_count; i++)
        if (!run->segments[i].done) {
            fprintf(stderr, "stopped; %s items are written, and the same command goes on\n",
                    progress_count(transfer_export_items(run->out, false)).text);
            return STOP_STATUS;
        }
    if (finish(run, &bucket) != TC_OK)
        return 1;
    const uint64_t items = transfer_export_items(run->out, false);
    const double took = progress_seconds(&run->progress);
    const size_t path = strcspn(o->to, strncmp(o->to, "s3://", 5) == 0 ? "?" : "");
    const double rate = (double)(items - before) / (took > 0.001 ? took : 0.001);
    printf("%s items (%s) in %.1f s, %s a second: %.*s%s" TRANSFER_FOLDER "%s%s\n",
           progress_count(items).text,
           progress_bytes(transfer_export_billed_bytes(run->out, false)).text, took,
           progress_count((uint64_t)rate).text, (int)path, o->to,
           path > 0 && o->to[path - 1] == '/' ? "" : "/", run->id, o->to + path);
    return 0;
}

/* ---- options */

static bool parse_names(const struct options *o, struct export_run *run) {
    const char *format = o->format ? o->format : "dynamodb-json";
    const bool csv = strcmp(format, "csv") == 0;
    const char *compress = o->compress ? o->compress : csv ? "none" : "gzip";
    run->format = csv ? TRANSFER_FORMAT_CSV : TRANSFER_FORMAT_JSON;
    run->codec = strcmp(compress, "gzip") == 0   ? TRANSFER_GZIP
                 : strcmp(compress, "zstd") == 0 ? TRANSFER_ZSTD
                                                 : TRANSFER_PLAIN;
    if (!csv && strcmp(format, "dynamodb-json") != 0) {
        fprintf(stderr, "tercet export: %s is no format: dynamodb-json or csv\n", format);
        return false;
    }
    if (run->codec == TRANSFER_PLAIN && strcmp(compress, "none") != 0) {
        fprintf(stderr, "tercet export: %s is no compression: gzip, zstd or none\n", compress);
        return false;
    }
    return true;
}

static int open_all(const struct options *o) {
    struct export_run run = {.connections = o->connections};
    struct posix_clock clock;
    struct posix_fs fs;
    if (!parse_names(o, &run))
        return 2;
    posix_clock_init(&clock);
    posix_fs_init(&fs);
    const struct archive_url_env env = {.fs = &fs.fs,
                                        .clock = &clock.clock,
                                        .key_id = getenv("TERCET_S3_KEY_ID"),
                                        .secret = getenv("TERCET_S3_SECRET"),
                                        .seed = random_seed()};
    run.client = client_new(&o->target, o->connections);
    (void)snprintf(run.state_name, sizeof run.state_name, "%s.export-state.json", o->table);
    int status = 1;
    tc_err err = described_get(run.client, o->table, &run.table);
    if (err == TC_ENOTFOUND)
        fprintf(stderr, "tercet export: there is no table %s\n", o->table);
    if (err == TC_OK) {
        err = transfer_place_open(o->to, true, &env, &run.place);
        if (err != TC_OK)
            fprintf(stderr, "tercet export: cannot write to %s: %s\n", o->to,
                    strncmp(o->to, "s3://", 5) == 0
                        ? "no such URL, or no credentials for the bucket"
                        : strerrordesc_np(errno));
        else
            status = run_all(&run, o);
    }
    transfer_export_free(run.out);
    transfer_place_free(run.place);
    for (uint32_t i = 0; i < run.segment_count; i++)
        tc_buf_deinit(&run.segments[i].next);
    free(run.segments);
    described_deinit(&run.table);
    json_item_deinit(&run.reader);
    tc_arena_deinit(&run.arena);
    tc_buf_deinit(&run.item);
    client_free(run.client);
    return status;
}

/* What the options lack; NULL: nothing. */
static const char *lacks(const struct options *o) {
    if (!o->table)
        return "which table?";
    if (!described_is_name(o->table))
        return "a table's name has 3 to 255 letters, digits, _ - and .";
    if (!o->to || !o->to[0])
        return "where to? --to DIR, or --to s3://BUCKET/PREFIX";
    if (o->connections < 1 || o->connections > CONNECTIONS_MAX)
        return "--connections: a number from 1 to 256";
    return NULL;
}

int ctl_export(int argc, char **argv) {
    struct options o = {.connections = 8};
    const char *connections = NULL;
    client_target_init(&o.target);
    if (ctl_help_asked(argc, argv)) {
        printf("%s", usage);
        return 0;
    }
    o.fresh = ctl_flag(&argc, argv, "--fresh");
    for (int i = 0; i < argc; i++) {
        if (ctl_option(argc, argv, &i, "--to", &o.to) ||
            ctl_option(argc, argv, &i, "--format", &o.format) ||
            ctl_option(argc, argv, &i, "--compress", &o.compress) ||
            ctl_option(argc, argv, &i, "--endpoint", &o.target.endpoint) ||
            ctl_option(argc, argv, &i, "--connections", &connections) ||
            ctl_option(argc, argv, &i, "--ca", &o.target.ca))
            continue;
        if (argv[i][0] == '-' || o.table) {
            fprintf(stderr, "tercet export: no option '%s'\n\n%s", argv[i], usage);
            return 2;
        }
        o.table = argv[i];
    }
    if (connections)
        o.connections = (uint32_t)strtoul(connections, NULL, 10);
    const char *missing = lacks(&o);
    if (missing) {
        fprintf(stderr, "tercet export: %s\n\n%s", missing, usage);
        return 2;
    }
    return open_all(&o);
}
