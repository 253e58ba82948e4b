/* `tercet streams tail`: print the records of a table's stream, through the public API. */
#include "base/map.h"
#include "cli/commands.h"
#include "cli/transfer/endpoint.h"
#include "core/json/json_view.h"
#include "env/posix/millis.h"
#include "http/apiclient/client.h"
#include "stream/trigger/consumer.h"

enum {
    POLL_MS = 250,
    FIRST_PATIENCE_MS = 3000, /* a wrong endpoint should fail quickly */
};

static struct {
    bool from_start;
    uint64_t limit;
} options;

struct reader {
    struct trigger_shard_info shard;
    struct trigger_position position;
    char iterator[TRIGGER_ITERATOR_BYTES];
};

struct tail {
    struct client *client;
    struct client_call call;
    char arn[TRIGGER_ARN_BYTES];
    struct tc_buf readers; /* of struct reader; none is an ancestor of another */
    uint64_t printed;
    bool missed_records;
};

static struct reader *reader_at(const struct tail *t, size_t index) {
    return (struct reader *)(void *)t->readers.data + index;
}

static size_t reader_count(const struct tail *t) {
    return t->readers.len / sizeof(struct reader);
}

static struct tc_slice response(const struct tail *t) {
    return tc_buf_slice(&t->call.response);
}

/* Send and clear the call's body. Errors: TC_ESTALE (the iterator has expired); TC_ENOTFOUND
 * (records are lost) and TC_EIO, which are printed */
static tc_err request(struct tail *t, const char *operation) {
    t->call.operation = operation;
    client_send_and_wait(t->client, &t->call);
    tc_buf_clear(&t->call.body);
    if (t->call.status == 200)
        return TC_OK;
    const struct client_fault f = client_fault(&t->call);
    if (strcmp(f.name, "ExpiredIteratorException") == 0)
        return TC_ESTALE;
    fprintf(stderr, "tercet streams: %s at %s failed: %s%s%s\n", operation,
            client_endpoint(t->client), f.name, f.name[0] ? ": " : "", f.text);
    return strcmp(f.name, "TrimmedDataAccessException") == 0 ? TC_ENOTFOUND : TC_EIO;
}

static tc_err find_stream(struct tail *t, const char *table) {
    json_begin(&t->call.body);
    json_add_text(&t->call.body, "TableName", table);
    json_close(&t->call.body, "}");
    t->call.patience_ms = FIRST_PATIENCE_MS;
    TC_TRY(request(t, "DescribeTable"));
    t->call.patience_ms = CLIENT_PATIENCE_MS;
    struct tc_slice description = json_view_get(json_view_document(response(t)), "Table");
    if (description.len == 0)
        return TC_EINVAL;
    if (json_view_copy(json_view_get(description, "LatestStreamArn"), t->arn, sizeof t->arn))
        return TC_OK;
    fprintf(stderr,
            "tercet streams: table '%s' has no stream; enable one with the "
            "StreamSpecification of UpdateTable\n",
            table);
    return TC_ENOTFOUND;
}

/* Append the stream's shards, or only the children of `parent`, as struct trigger_shard_info. */
static tc_err list_shards(struct tail *t, const char *parent, struct tc_buf *shards) {
    struct trigger_listing page = {0};
    do {
        trigger_put_describe(&t->call.body, t->arn, page.enabling ? "" : page.after, parent);
        TC_TRY(request(t, "DescribeStream"));
        TC_TRY(trigger_parse_listing(response(t), &page));
        if (page.enabling)
            posix_sleep_ms(POLL_MS);
        else
            tc_buf_append(shards, page.shards, page.count * sizeof *page.shards);
    } while (page.enabling || page.after[0]);
    return TC_OK;
}

static tc_err request_iterator(struct tail *t, struct reader *r) {
    trigger_put_locate(&t->call.body, t->arn, r->shard.id, &r->position);
    if (r->position.latest) /* if this iterator expires, the next one must not skip records */
        r->position = (struct trigger_position){.time_s = posix_wall_ms() / 1000};
    TC_TRY(request(t, "GetShardIterator"));
    return trigger_parse_iterator(response(t), r->iterator);
}

/* Continue after the lost records that the last response reports. The reader gets no iterator if
 * nothing is left of its shard. */
static tc_err pass_gap(struct tail *t, struct reader *r) {
    tc_err err = TC_ENOTFOUND;
    fprintf(stderr, "tercet streams: records of %s are lost; continuing after them\n", r->shard.id);
    t->missed_records = true;
    r->iterator[0] = '\0';
    while (err == TC_ENOTFOUND) {
        r->position.after = trigger_parse_gap_end(response(t));
        err = r->position.after.text[0] ? request_iterator(t, r) : TC_OK;
    }
    return err;
}

static tc_err locate(struct tail *t, struct reader *r) {
    const tc_err err = request_iterator(t, r);
    return err == TC_ENOTFOUND ? pass_gap(t, r) : err;
}

/* Start to read the listed shards, except those that will be reached from a listed ancestor. */
static tc_err add_readers(struct tail *t, const char *parent, bool latest) {
    struct tc_buf list = {0};
    struct tc_map covered = {0};
    tc_err err = list_shards(t, parent, &list);
    struct trigger_shard_info *shards = (struct trigger_shard_info *)(void *)list.data;
    for (size_t i = 0; err == TC_OK && i < list.len / sizeof *shards; i++) {
        struct reader r = {.shard = shards[i], .position.latest = latest};
        if (tc_map_get(&covered, tc_slice_str(r.shard.parent)) == NULL) {
            if (latest && r.shard.last.text[0])
                continue;
            err = locate(t, &r);
            tc_buf_append(&t->readers, &r, sizeof r);
        }
        (void)tc_map_put(&covered, tc_slice_str(r.shard.id), &shards[i]);
    }
    tc_map_deinit(&covered);
    tc_buf_deinit(&list);
    return err;
}

/* Print the reader's next page. Returns TC_EEND when --limit is reached. */
static tc_err print_page(struct tail *t, struct reader *r) {
    trigger_put_read(&t->call.body, r->iterator);
    tc_err err = request(t, "GetRecords");
    if (err == TC_ENOTFOUND)
        return pass_gap(t, r);
    if (err != TC_OK)
        return err == TC_ESTALE ? locate(t, r) : err;
    struct tc_arena arena = {0};
    struct trigger_page page = {0};
    err = trigger_parse_page(response(t), &arena, &page);
    for (size_t i = 0; err == TC_OK && i < page.count; i++) {
        printf("%.*s\n", TC_SLICE_ARGS(page.records[i].json));
        r->position.after = page.records[i].sequence;
        if (++t->printed == options.limit)
            err = TC_EEND;
    }
    memcpy(r->iterator, page.next, sizeof r->iterator);
    tc_arena_deinit(&arena);
    if (fflush(stdout) == 0 && !ferror(stdout))
        return err;
    perror("tercet streams: cannot write the output");
    return TC_EIO;
}

static tc_err follow(struct tail *t, const char *table) {
    TC_TRY(find_stream(t, table));
    TC_TRY(add_readers(t, /* parent= */ "", !options.from_start));
    fprintf(stderr, "reading %s\n", t->arn);
    while (reader_count(t) > 0) {
        const uint64_t printed = t->printed;
        for (size_t i = 0; i < reader_count(t);) {
            struct reader *r = reader_at(t, i);
            if (r->iterator[0])
                TC_TRY(print_page(t, r));
            if (r->iterator[0]) {
                i++;
                continue;
            }
            const struct trigger_shard_info ended = r->shard;
            memmove(r, reader_at(t, reader_count(t) - 1), sizeof *r);
            t->readers.len -= sizeof *r;
            TC_TRY(add_readers(t, ended.id, /* latest= */ false));
        }
        if (t->printed == printed)
            posix_sleep_ms(POLL_MS);
    }
    fputs("the stream is disabled, and has no further records\n", stderr);
    return TC_EEND;
}

static int run_streams(const struct command_call *call) {
    if (strcmp(call->args[0], "tail") != 0)
        return command_usage_error(call, "expected `tail TABLE`");
    struct client_target target;
    client_target_init(&target);
    endpoint_apply_options(&target);
    struct tail t = {.client = client_new(&target, /* connections= */ 1)};
    tc_err err = follow(&t, call->args[1]);
    if (err == TC_EINVAL || err == TC_ESTALE)
        fprintf(stderr,
                "tercet streams: the response to %s is malformed; check that %s is a router\n",
                t.call.operation, target.endpoint);
    client_call_deinit(t.client, &t.call);
    client_free(t.client);
    tc_buf_deinit(&t.readers);
    return err == TC_EEND && !t.missed_records ? 0 : 1;
}

static const struct command_option streams_option_table[] = {
    {"--from-start", .flag = &options.from_start,
     .help = "Begin with the stream's oldest record instead of the next change."},
    {"--limit", .value = "N", .number = &options.limit, .min = 1, .max = UINT32_MAX,
     .help = "Exit after this many records."},
    {0},
};

const struct command streams_command = {
    .name = "streams",
    .summary = "Print the changes of a table as they happen.",
    .usage = "streams tail TABLE [options]",
    .description = "Print each record of the table's latest stream as one line of JSON, in the "
                   "format of GetRecords. The changes of one item appear in order. The command "
                   "runs until it is interrupted or the stream is disabled.\n"
                   "\n" ENDPOINT_CREDENTIALS_HELP,
    .exit_status = "  0\tThe stream has ended, or --limit was reached.\n"
                   "  1\tThe table has no stream, or the stream could not be read completely.",
    .options = streams_option_table,
    .shared_options = endpoint_option_table,
    .args_min = 2,
    .args_max = 2,
    .access = COMMAND_NO_CLUSTER,
    .run = run_streams,
};
