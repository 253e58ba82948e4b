/* `tercet fault`: turns its options into one request of test mode, and prints the response. */
#include "cli/commands.h"
#include "cli/fault/fault_print.h"
#include "cli/local/local.h"
#include "cli/local/local_lock.h"
#include "cli/transfer/endpoint.h"

#include "core/json/json.h"
#include "http/apiclient/client.h"

#include <string.h>

#define UNSET UINT64_MAX

enum {
    PATIENCE_MS = 2000, /* for connecting; a test cluster is local */
};

static struct {
    const char *table, *operation, *probability, *data;
    uint64_t count, skip, seed, delay_ms, items, advance_s, time_s;
    bool paused, all, json;
} options = {.count = UNSET,
             .skip = UNSET,
             .seed = UNSET,
             .delay_ms = UNSET,
             .items = UNSET,
             .advance_s = UNSET,
             .time_s = UNSET};

enum action_bit {
    ADD = 1,
    LIST = 2,
    REMOVE = 4,
    INDEX_LAG = 8,
    TTL = 16,
};

static const struct action {
    const char *name, *operation;
    enum action_bit bit;
} actions[] = {
    {"add", "TercetTest.AddFault", ADD},
    {"list", "TercetTest.ListFaults", LIST},
    {"remove", "TercetTest.RemoveFaults", REMOVE},
    {"index-lag", "TercetTest.SetIndexLag", INDEX_LAG},
    {"ttl", "TercetTest.SetTtlClock", TTL},
};

/* The request member of each option, and the actions that accept it. */
static const struct member {
    const char *option, *name;
    unsigned actions;
    const char *const *text;
    const char *const *decimal;
    const uint64_t *number;
    const bool *flag;
} members[] = {
    {"--table", "TableName", ADD | REMOVE | INDEX_LAG | TTL, .text = &options.table},
    {"--operation", "Operation", ADD, .text = &options.operation},
    {"--count", "Count", ADD, .number = &options.count},
    {"--skip", "Skip", ADD, .number = &options.skip},
    {"--probability", "Probability", ADD, .decimal = &options.probability},
    {"--seed", "Seed", ADD, .number = &options.seed},
    {"--delay-ms", "DelayMs", ADD | INDEX_LAG, .number = &options.delay_ms},
    {"--items", "Items", ADD, .number = &options.items},
    {"--advance", "AdvanceSeconds", TTL, .number = &options.advance_s},
    {"--time", "Time", TTL, .number = &options.time_s},
    {"--pause", "Paused", TTL, .flag = &options.paused},
    {"--all", NULL, REMOVE, .flag = &options.all},
};

static bool is_given(const struct member *m) {
    return (m->text && *m->text) || (m->decimal && *m->decimal) ||
           (m->number && *m->number != UNSET) || (m->flag && *m->flag);
}

static bool is_json_number(const char *text) {
    struct tc_slice number;
    struct tc_arena arena = {0};
    struct json_reader r = json_reader(tc_slice_str(text), &arena, 1);
    const bool is_number = json_number(&r, &number) == TC_OK && json_end(&r) == TC_OK;
    tc_arena_deinit(&arena);
    return is_number;
}

/* These functions return 0, or the exit status of a usage error. */
static int add_options(const struct command_call *call, const struct action *a,
                       struct tc_buf *body) {
    for (const struct member *m = members; m < members + sizeof members / sizeof *members; m++) {
        if (!is_given(m))
            continue;
        if ((m->actions & a->bit) == 0)
            return command_usage_error(call, "`fault %s` does not take %s", a->name, m->option);
        const char *decimal = m->decimal ? *m->decimal : NULL;
        if (decimal && !is_json_number(decimal))
            return command_usage_error(call, "%s takes a number such as 0.25", m->option);
        if (m->text)
            json_add_text(body, m->name, *m->text);
        else if (decimal)
            json_add_raw(body, m->name, tc_slice_str(decimal));
        else if (m->number)
            json_add_u64(body, m->name, *m->number);
        else if (m->name)
            json_add_bool(body, m->name, /* v= */ true);
    }
    return 0;
}

static int add_kind(const struct command_call *call, const char *argument, struct tc_buf *body) {
    const char *kind = argument ? fault_kind_of_argument(argument) : NULL;
    if (kind == NULL)
        return command_usage_error(call, "`fault add` takes one of these kinds: throttle, "
                                         "unprocessed, latency, error-after-write, stale-read, "
                                         "conflict");
    json_add_text(body, "Kind", kind);
    return 0;
}

static int add_id(const struct command_call *call, const char *argument, struct tc_buf *body) {
    const int choices = (argument != NULL) + (options.table != NULL) + options.all;
    if (choices != 1 || (argument && command_parse_id(argument) == 0))
        return command_usage_error(call, "`fault remove` takes one of an id, --table and --all");
    if (argument)
        json_add_u64(body, "Id", command_parse_id(argument));
    return 0;
}

static int add_argument(const struct command_call *call, const struct action *a,
                        struct tc_buf *body) {
    const char *argument = call->arg_count > 1 ? call->args[1] : NULL;
    if (a->bit == ADD)
        return add_kind(call, argument, body);
    if (a->bit == REMOVE)
        return add_id(call, argument, body);
    if (argument)
        return command_usage_error(call, "`fault %s` takes no argument", a->name);
    if (a->bit != LIST && options.table == NULL)
        return command_usage_error(call, "`fault %s` requires --table", a->name);
    if (a->bit == INDEX_LAG && options.delay_ms == UNSET)
        return command_usage_error(call, "`fault index-lag` requires --delay-ms");
    return 0;
}

static int report(const struct client *client, const struct client_call *request) {
    const struct tc_slice response = tc_buf_slice(&request->response);
    if (request->status != 200) {
        const struct client_fault error = client_fault(request);
        (void)fprintf(stderr, "tercet fault: %s: %s\n",
                      request->status == 0 ? client_endpoint(client) : error.name, error.text);
        return 1;
    }
    if (options.json) {
        printf("%.*s\n", TC_SLICE_ARGS(response));
    } else if (fault_print(response) != TC_OK) {
        (void)fprintf(stderr, "tercet fault: %s sent an invalid response\n",
                      client_endpoint(client));
        return 1;
    }
    return 0;
}

/* The port of a cluster that has stopped may now belong to another one. */
static const char *local_endpoint(const char *data) {
    static struct layout l;
    static char url[128];
    if (!local_resolve(data, l.data) || layout_load(&l) != TC_OK || local_count_running(&l) == 0) {
        (void)fprintf(stderr,
                      "tercet fault: no cluster is running in %s; start one with `tercet local up "
                      "--test`\n",
                      data);
        return NULL;
    }
    (void)snprintf(url, sizeof url, "http://%s:%u", layout_router_host(&l), l.port);
    return url;
}

static int run_action(const struct command_call *call, const struct action *a) {
    struct client_target target;
    client_target_init(&target);
    const char *default_endpoint = target.endpoint;
    endpoint_apply_options(&target);
    if (options.data && target.endpoint != default_endpoint)
        return command_usage_error(call, "give either --data or --endpoint, not both");
    if (options.data && (target.endpoint = local_endpoint(options.data)) == NULL)
        return 1;
    struct client *client = client_new(&target, /* connections= */ 1);
    struct client_call request = {
        .operation = a->operation, .patience_ms = PATIENCE_MS, .at_most_once = true};
    json_begin(&request.body);
    int status = add_argument(call, a, &request.body);
    if (status == 0)
        status = add_options(call, a, &request.body);
    json_close(&request.body, "}");
    if (status == 0) {
        client_send_and_wait(client, &request);
        status = report(client, &request);
    }
    client_call_deinit(client, &request);
    client_free(client);
    return status;
}

static int run_fault(const struct command_call *call) {
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++)
        if (strcmp(call->args[0], actions[i].name) == 0)
            return run_action(call, &actions[i]);
    return command_usage_error(call, "unknown action: %s", call->args[0]);
}

#define NUMBER(name, placeholder, variable, least, text)                                           \
    {name,           .value = (placeholder), .number = &options.variable,                          \
     .min = (least), .max = INT64_MAX,       .help = (text)}

static const struct command_option fault_option_table[] = {
    {"--table", .value = "TABLE", .text = &options.table,
     .help = "Name or ARN of the table. For `add`, the default is every table."},
    {"--operation", .value = "NAME", .text = &options.operation,
     .help = "API operation, such as UpdateItem. Default: all to which the kind applies."},
    NUMBER("--count", "N", count, 1, "Fire this many times. Default: until the fault is removed."),
    NUMBER("--skip", "N", skip, 0, "Spare this many matching requests first."),
    {"--probability", .value = "P", .text = &options.probability,
     .help = "Fire for this fraction of the matching requests, such as 0.25. Default: for all."},
    NUMBER("--seed", "N", seed, 0, "Seed for --probability. Default: 0."),
    NUMBER("--delay-ms", "MS", delay_ms, 0,
           "The latency, the index lag, or how long an item stays stale after a write."),
    NUMBER("--items", "N", items, 1,
           "Items that a batch leaves unprocessed. Default: half of them, rounded down."),
    NUMBER("--advance", "SECONDS", advance_s, 0, "Move the TTL clock forward."),
    NUMBER("--time", "SECONDS", time_s, 0, "Set the TTL clock to this Unix time."),
    {"--pause", .flag = &options.paused, .help = "Expire no item until the next `fault ttl`."},
    {"--all", .flag = &options.all, .help = "Remove all faults, index lags and TTL clocks."},
    {"--data", .value = "DIR", .text = &options.data,
     .help = "Use the endpoint of the local cluster in this directory."},
    {"--json", .flag = &options.json, .help = "Print the response as JSON."},
    {0},
};

const struct command fault_command = {
    .name = "fault",
    .summary = "Make requests to a test cluster fail, lag or return stale items.",
    .usage = "fault add KIND [--table TABLE] [--operation NAME] [options]\n"
             "fault list\n"
             "fault remove ID | --table TABLE | --all\n"
             "fault index-lag --table TABLE --delay-ms MS\n"
             "fault ttl --table TABLE [--advance SECONDS | --time SECONDS] [--pause]",
    .description =
        "Manage the faults of a cluster that was started with `tercet local up --test`. `list` "
        "shows how often each has fired. `index-lag` delays the changes to a table's global "
        "indexes. `ttl` sets the clock by which a table's items expire, and returns when those "
        "that are due have been deleted.\n"
        "\n"
        "The kinds of `add` are:\n"
        "  throttle\tThe request is throttled.\n"
        "  unprocessed\tA batch returns its last items as unprocessed.\n"
        "  latency\tThe request waits for --delay-ms before it runs.\n"
        "  error-after-write\tThe write is applied, and the response is a server error.\n"
        "  stale-read\tAn eventually consistent read misses the latest write of each item.\n"
        "  conflict\tThe request conflicts with a transaction.",
    .exit_status = "  0\tThe request succeeded.\n"
                   "  1\tIt was rejected, or the endpoint is unreachable.",
    .options = fault_option_table,
    .shared_options = endpoint_option_table,
    .args_min = 1,
    .args_max = 2,
    .access = COMMAND_NO_CLUSTER,
    .run = run_fault,
};
