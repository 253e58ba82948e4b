/* `tercet access explain`: has a router authorize a request without executing it. */
#include "cli/commands.h"
#include "cli/common/printable.h"
#include "cli/transfer/endpoint.h"
#include "explanation.h"
#include "http/apiclient/client.h"

#include <ctype.h>
#include <errno.h>

#define FILE_SCHEME     "file://"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum {
    EXIT_DENIED = 1,
    EXIT_NO_DECISION = COMMAND_EXIT_USAGE, /* a script must not mistake it for a denial */
    PATIENCE_MS = 3000,
    REQUEST_BYTES_MAX = 16 << 20,
};

static struct {
    const char *source_ip;
    bool json;
} options;

/* Return the reason for a failure, or NULL. */
static const char *read_file(const char *path, struct tc_buf *body) {
    FILE *f = fopen(path, "re");
    if (!f)
        return strerrordesc_np(errno);
    body->len = fread(tc_buf_reserve(body, REQUEST_BYTES_MAX + 1), 1, REQUEST_BYTES_MAX + 1, f);
    const char *problem = ferror(f) ? strerrordesc_np(errno) : NULL;
    (void)fclose(f);
    if (body->len > REQUEST_BYTES_MAX)
        return "a request is at most 16 MiB";
    if (memchr(body->data, 0, body->len))
        return "it is not UTF-8 text; save it as UTF-8";
    if (tc_slice_has_prefix(tc_buf_slice(body), TC_SLICE_LIT(BYTE_ORDER_MARK)))
        memset(body->data, ' ', strlen(BYTE_ORDER_MARK));
    return problem;
}

static bool read_request(const char *argument, struct tc_buf *body) {
    const char *problem = NULL;
    if (tc_slice_has_prefix(tc_slice_str(argument), TC_SLICE_LIT(FILE_SCHEME)))
        problem = read_file(argument + strlen(FILE_SCHEME), body);
    else
        tc_buf_append_str(body, argument);
    if (problem)
        printable_fprintf(stderr, "tercet access: cannot read %s: %s\n", argument, problem);
    return !problem;
}

static int report_failure(const struct client_call *request, const char *endpoint) {
    const struct client_fault f = client_fault(request);
    printable_fprintf(stderr, "tercet access: %s did not explain the request: %s%s%s\n", endpoint,
                      f.name, f.name[0] && f.text[0] ? ": " : "", f.text);
    if (strcmp(f.name, "UnknownOperationException") == 0)
        fputs(
            "Name a DynamoDB operation, such as GetItem, and check that the router is upgraded.\n",
            stderr);
    else if (strcmp(f.name, "SerializationException") == 0)
        fputs("REQUEST must be the operation's JSON body, or " FILE_SCHEME "PATH.\n", stderr);
    return EXIT_NO_DECISION;
}

static int report(const struct client_call *request, const char *endpoint) {
    struct tc_arena arena = {0};
    const struct json_node *root = NULL, *allowed = NULL;
    if (request->status == 200 &&
        json_node_parse(tc_buf_slice(&request->response), &arena, &root, NULL) == TC_OK)
        allowed = json_node_get(root, "Allowed");
    int status = allowed && allowed->type == JSON_TRUE ? 0 : EXIT_DENIED;
    if (!allowed)
        status = report_failure(request, endpoint);
    else if (options.json)
        printf("%.*s\n", TC_SLICE_ARGS(root->raw));
    else
        explanation_print(root, status == 0);
    tc_arena_deinit(&arena);
    return status;
}

/* These arguments become HTTP headers. */
static bool is_word(const char *text) {
    size_t len = 0;
    while (isgraph((unsigned char)text[len]))
        len++;
    return len > 0 && text[len] == 0;
}

static int run_access(const struct command_call *call) {
    if (strcmp(call->args[0], "explain") != 0)
        return command_usage_error(call, "expected `explain PRINCIPAL OPERATION [REQUEST]`");
    const char *principal = call->args[1], *operation = call->args[2];
    if (!is_word(principal) || (!strpbrk(principal, "/:") && strcmp(principal, "root") != 0))
        return command_usage_error(call, "PRINCIPAL must be user/NAME, role/NAME, root or an ARN");
    if (!is_word(operation))
        return command_usage_error(call, "OPERATION must be a name such as GetItem");
    if (options.source_ip && !is_word(options.source_ip))
        return command_usage_error(call, "--source-ip must be an IPv4 or IPv6 address");
    struct client_target target;
    client_target_init(&target);
    endpoint_apply_options(&target);
    target.explain_principal = principal;
    target.explain_source_ip = options.source_ip;

    struct client *client = client_new(&target, /* connections= */ 1);
    struct client_call request = {.operation = operation, .patience_ms = PATIENCE_MS};
    int status = EXIT_NO_DECISION;
    if (read_request(call->arg_count > 3 && call->args[3][0] ? call->args[3] : "{}",
                     &request.body)) {
        client_send_and_wait(client, &request);
        status = report(&request, target.endpoint);
    }
    client_call_deinit(client, &request);
    client_free(client);
    return status;
}

static const struct command_option access_option_table[] = {
    {"--source-ip", .value = "ADDRESS", .text = &options.source_ip,
     .help = "Value of aws:SourceIp. Default: the address from which this command connects."},
    {"--json", .flag = &options.json, .help = "Print the explanation as JSON."},
    {0},
};

const struct command access_command = {
    .name = "access",
    .summary = "Show which policy statement allows or denies a request.",
    .usage = "access explain PRINCIPAL OPERATION [REQUEST] [options]",
    .description =
        "Have a router authorize a DynamoDB request for a principal, without executing it. The "
        "router derives the condition keys from the request, and applies the table's resource "
        "policy and tags.\n"
        "\n"
        "  PRINCIPAL\tuser/NAME, group/NAME, role/NAME, root, or an ARN.\n"
        "  OPERATION\tA DynamoDB operation, such as GetItem.\n"
        "  REQUEST\tThe JSON body of the request, or " FILE_SCHEME "PATH. Default: {}.\n"
        "\n" ENDPOINT_CREDENTIALS_HELP " They need iam:SimulatePrincipalPolicy on the principal.",
    .exit_status = "  0\tThe request would be allowed.\n"
                   "  1\tThe request would be denied. Any failure to decide it has status 2.",
    .options = access_option_table,
    .shared_options = endpoint_option_table,
    .args_min = 3,
    .args_max = 4,
    .run = run_access,
};
