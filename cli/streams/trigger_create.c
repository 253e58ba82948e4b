#include "trigger_create.h"

#include "base/assert.h"
#include "cli/common/connect.h"
#include "cli/common/root_key.h"
#include "cluster/emit/emit.h"
#include "trigger_store.h"

#include <errno.h>
#include <sys/random.h>

#define SPACES          " \t\r\n"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum {
    FILE_BYTES_MAX = 32 << 10,
    SECRET_BYTES_MIN = 16,
    KAFKA_PROPERTIES_MAX = 32,
    RETRIES_MAX = 10000,
};

static struct {
    const char *table, *webhook, *kafka, *topic, *kinesis, *position, *retries, *on_failure;
    const char *secret_file, *credentials_file, *kafka_config, *ca_file, *root_key;
    struct command_list filters;
    uint64_t batch_size, window_ms, timeout_s, record_age_s;
    bool bisect, replace;
} options;

/* The definition points into the options and into these files. */
static struct trigger_request request;
static struct {
    char secret[FILE_BYTES_MAX], credentials[FILE_BYTES_MAX], kafka[FILE_BYTES_MAX],
        ca[FILE_BYTES_MAX];
    char *properties[KAFKA_PROPERTIES_MAX];
} files;

const struct command_option trigger_create_option_table[] = {
    {"--table", .value = "TABLE", .text = &options.table, .form = COMMAND_SECOND_FORM,
     .help = "The table whose stream is delivered."},
    {"--webhook", .value = "URL", .text = &options.webhook, .form = COMMAND_SECOND_FORM,
     .help = "POST each batch to this URL, as a Lambda event."},
    {"--secret-file", .value = "FILE", .text = &options.secret_file, .form = COMMAND_SECOND_FORM,
     .help = "Sign the requests to --webhook and --on-failure with the key in this file, which "
             "must have at least 16 characters."},
    {"--kafka", .value = "BROKERS", .text = &options.kafka, .form = COMMAND_SECOND_FORM,
     .help = "Send each record to Kafka. BROKERS is a comma-separated list of HOST:PORT."},
    {"--topic", .value = "TOPIC", .text = &options.topic, .form = COMMAND_SECOND_FORM,
     .help = "The Kafka topic."},
    {"--kafka-config", .value = "FILE", .text = &options.kafka_config, .form = COMMAND_SECOND_FORM,
     .help = "Kafka settings for TLS, SASL and compression, with one NAME=VALUE per line."},
    {"--kinesis", .value = "URL", .text = &options.kinesis, .form = COMMAND_SECOND_FORM,
     .help = "The endpoint that serves the Kinesis stream ARN."},
    {"--credentials-file", .value = "FILE", .text = &options.credentials_file,
     .form = COMMAND_SECOND_FORM,
     .help = "The access key for Kinesis, as one line of the form ID:SECRET. Default: the web "
             "identity or container credentials of tercet-trigger."},
    {"--endpoint-ca", .value = "FILE", .text = &options.ca_file, .form = COMMAND_SECOND_FORM,
     .help =
         "Certificate authority of the trigger's HTTPS URLs. Default: the system's authorities."},
    {"--starting-position", .value = "POSITION", .text = &options.position,
     .form = COMMAND_SECOND_FORM,
     .help = "LATEST for new changes only, or TRIM_HORIZON to begin with the stream's oldest "
             "record. Default: LATEST."},
    {"--filter", .value = "PATTERN", .list = &options.filters, .max = TRIGGER_FILTERS_MAX,
     .form = COMMAND_SECOND_FORM,
     .help = "Deliver only records that match this Lambda event pattern. If the option is "
             "repeated, a record must match one of the patterns."},
    {"--batch-size", .value = "N", .number = &options.batch_size, .fallback = "100", .min = 1,
     .max = TRIGGER_BATCH_SIZE_MAX, .form = COMMAND_SECOND_FORM,
     .help = "The largest number of records in a batch."},
    {"--batch-window-ms", .value = "N", .number = &options.window_ms, .fallback = "0",
     .max = 300000, .form = COMMAND_SECOND_FORM, .help = "How long to wait for a batch to fill."},
    {"--timeout", .value = "SECONDS", .number = &options.timeout_s, .fallback = "30", .min = 1,
     .max = 900, .form = COMMAND_SECOND_FORM,
     .help = "How long to wait for the receiver to acknowledge a batch."},
    {"--maximum-retry-attempts", .value = "N", .text = &options.retries,
     .form = COMMAND_SECOND_FORM,
     .help = "Drop a batch after this many retries. Default: retry until its records expire."},
    {"--maximum-record-age", .value = "SECONDS", .number = &options.record_age_s, .min = 1,
     .max = 604800, .form = COMMAND_SECOND_FORM,
     .help = "Drop records that are older than this. Default: no limit."},
    {"--bisect-batch-on-error", .flag = &options.bisect, .form = COMMAND_SECOND_FORM,
     .help = "Split a failed batch in half, until the failing record is alone."},
    {"--on-failure", .value = "URL", .text = &options.on_failure, .form = COMMAND_SECOND_FORM,
     .help = "POST a report of each dropped batch to this URL."},
    {"--root-key", .value = "URLS", .text = &options.root_key, .form = COMMAND_SECOND_FORM,
     .help = CLI_ROOT_KEY_HELP " They protect the trigger's secrets."},
    {"--replace", .flag = &options.replace, .form = COMMAND_SECOND_FORM,
     .help = "Replace all settings of an existing trigger, and keep its position in the stream."},
    {0},
};

static char *or_empty(const char *text) {
    return (char *)(text ? text : "");
}

static bool is_https(const char *url) {
    return url && strncmp(url, "https:", 6) == 0;
}

static bool is_position(const char *name) {
    return strcmp(options.position ? options.position : "LATEST", name) == 0;
}

static const char *check_options(void) {
    if (!!options.webhook + !!options.kafka + !!options.kinesis != 1)
        return "give exactly one of --webhook, --kafka and --kinesis";
    if (options.kinesis && (options.table || options.position))
        return "--kinesis takes no --table or --starting-position; call "
               "EnableKinesisStreamingDestination for each table";
    if (!options.kafka && (options.topic || options.kafka_config))
        return "--topic and --kafka-config need --kafka";
    if (!options.kinesis && options.credentials_file)
        return "--credentials-file needs --kinesis";
    if (options.secret_file && !options.webhook && !options.on_failure)
        return "--secret-file needs --webhook or --on-failure";
    if (options.ca_file && !is_https(options.webhook) && !is_https(options.kinesis) &&
        !is_https(options.on_failure))
        return "--endpoint-ca needs an https:// URL";
    if (options.on_failure && !options.retries && !options.record_age_s)
        return "--on-failure needs --maximum-retry-attempts or --maximum-record-age";
    if (options.record_age_s && options.window_ms >= options.record_age_s * 1000)
        return "--batch-window-ms must be shorter than --maximum-record-age";
    if (options.replace && options.position)
        return "--replace keeps the trigger's position, and takes no --starting-position";
    if (!is_position("LATEST") && !is_position("TRIM_HORIZON"))
        return "--starting-position must be LATEST or TRIM_HORIZON";
    uint64_t retries = options.retries ? command_parse_id(options.retries) : 0;
    if (retries > RETRIES_MAX ||
        (options.retries && retries == 0 && strcmp(options.retries, "0") != 0))
        return "--maximum-retry-attempts must be a number from 0 to 10000";
    return NULL;
}

/* Remove the white space around the text, in place. */
static char *trim(char *text) {
    const char *start = text + strspn(text, SPACES);
    size_t len = strlen(start);
    while (len > 0 && strchr(SPACES, start[len - 1]))
        len--;
    memmove(text, start, len);
    text[len] = '\0';
    return text;
}

/* Read a text file without its byte order mark and the white space around it. A NULL path leaves
 * the text empty. */
static bool read_file(const char *path, char ret_text[FILE_BYTES_MAX]) {
    if (path == NULL)
        return true;
    FILE *f = fopen(path, "re");
    size_t len = f ? fread(ret_text, 1, FILE_BYTES_MAX, f) : 0;
    const char *problem = f == NULL || ferror(f) ? strerrordesc_np(errno) : NULL;
    if (f)
        (void)fclose(f);
    if (len == FILE_BYTES_MAX || memchr(ret_text, 0, len))
        problem = "it must be a UTF-8 text file of less than 32 KiB";
    if (problem) {
        fprintf(stderr, "tercet trigger: cannot read %s: %s\n", path, problem);
        return false;
    }
    ret_text[len] = '\0';
    if (tc_slice_has_prefix(tc_slice_str(ret_text), TC_SLICE_LIT(BYTE_ORDER_MARK)))
        memset(ret_text, ' ', strlen(BYTE_ORDER_MARK));
    (void)trim(ret_text);
    return true;
}

static const char *apply_files(Tercet__Pb__TriggerRecord *d) {
    if (options.secret_file && strlen(files.secret) < SECRET_BYTES_MIN)
        return "--secret-file must hold at least 16 characters; `openssl rand -hex 32` makes a key";
    if (options.ca_file && !strstr(files.ca, "-----BEGIN CERTIFICATE-----"))
        return "--endpoint-ca must be a PEM file with a certificate";
    d->signing_secret = files.secret;
    d->ca_pem = files.ca;
    char *rest = files.credentials;
    d->kinesis_key_id = trim(strsep(&rest, ":"));
    d->kinesis_secret = or_empty(rest && !strpbrk(rest, "\r\n") ? trim(rest) : NULL);
    if (options.credentials_file && d->kinesis_secret[0] == '\0')
        return "--credentials-file must have one line of the form ID:SECRET";
    d->kafka_properties = files.properties;
    for (rest = files.kafka; rest;) {
        char *line = trim(strsep(&rest, "\r\n"));
        if (line[0] == '\0' || line[0] == '#')
            continue;
        if (d->n_kafka_properties == KAFKA_PROPERTIES_MAX)
            return "--kafka-config has too many properties";
        files.properties[d->n_kafka_properties++] = line;
    }
    return NULL;
}

static void apply_options(Tercet__Pb__TriggerRecord *d) {
    tercet__pb__trigger_record__init(d);
    ssize_t got = getrandom(&d->id, sizeof d->id, 0);
    TC_ASSERT(got == (ssize_t)sizeof d->id);
    d->endpoint = or_empty(options.webhook);
    if (options.kafka) {
        d->sink = TERCET__PB__TRIGGER_SINK__SINK_KAFKA;
        d->endpoint = or_empty(options.kafka);
    } else if (options.kinesis) {
        d->sink = TERCET__PB__TRIGGER_SINK__SINK_KINESIS;
        d->endpoint = or_empty(options.kinesis);
    }
    d->table = or_empty(options.table);
    d->topic = or_empty(options.topic);
    d->failure_url = or_empty(options.on_failure);
    d->filters = (char **)options.filters.items;
    d->n_filters = options.filters.count;
    d->batch_size = (uint32_t)options.batch_size;
    d->window_ms = (uint32_t)options.window_ms;
    d->timeout_ms = (uint32_t)options.timeout_s * 1000;
    d->attempts_max = options.retries ? (uint32_t)command_parse_id(options.retries) + 1 : 0;
    d->record_age_max_s = (uint32_t)options.record_age_s;
    d->bisect = options.bisect;
}

static int store_request(const struct command_call *call) {
    struct view v;
    bool stored = view_open_or_report(&v, call->cluster) && trigger_store(&v, &request);
    view_close(&v);
    if (!stored)
        return 1;
    const char *verb = request.replace ? "replaced" : "created";
    if (call->json) {
        emit_object(NULL);
        emit_text(verb, request.name);
        emit_end();
    } else {
        printf("%s trigger %s; %s\n", verb, request.name,
               options.kinesis && !request.replace
                   ? "connect tables to it with EnableKinesisStreamingDestination"
                   : "tercet-trigger picks it up within a few seconds");
    }
    return 0;
}

int trigger_create(const struct command_call *call) {
    const char *problem = check_options();
    if (problem)
        return command_usage_error(call, "%s", problem);
    if (!read_file(options.secret_file, files.secret) ||
        !read_file(options.credentials_file, files.credentials) ||
        !read_file(options.kafka_config, files.kafka) || !read_file(options.ca_file, files.ca))
        return 1;
    request = (struct trigger_request){.name = call->args[1],
                                       .root_key = options.root_key,
                                       .latest = !options.kinesis && is_position("LATEST"),
                                       .replace = options.replace};
    apply_options(&request.definition);
    problem = apply_files(&request.definition);
    if (problem)
        return command_usage_error(call, "%s", problem);
    struct tc_buf why = {0};
    int code = trigger_definition_check(request.name, &request.definition, &why)
                   ? connect_and_run(call, COMMAND_CHANGES_CLUSTER, store_request)
                   : command_usage_error(call, "%.*s", TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
    return code;
}
