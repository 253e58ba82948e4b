#include "stream/trigger/definition.h"

#include "stream/trigger/filter.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

enum {
    NAME_BYTES_MAX = 64,
    ARN_BYTES_MAX = 255,
    TOPIC_BYTES_MAX = 249,
    ENDPOINT_BYTES_MAX = 2048,
};

/* Other properties could weaken the delivery guarantees, or make librdkafka run programs. */
static const char *const kafka_properties[] = {
    "security.protocol", "sasl.mechanism",   "sasl.username",
    "sasl.password",     "ssl.ca.location",  "ssl.certificate.location",
    "ssl.key.location",  "ssl.key.password", "compression.type",
    "client.id",
};

static bool consists_of(const char *text, const char *characters, size_t bytes_max) {
    size_t len = strlen(text);
    return len > 0 && len <= bytes_max && strspn(text, characters) == len;
}

static bool is_url(const char *url, bool may_have_path) {
    if (strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
        return false;
    const char *host = strchr(url, '/') + 2, *path = host + strspn(host, NAME_CHARACTERS ":[]");
    if (path == host || host[0] == ':' ||
        !consists_of(url, NAME_CHARACTERS "~:/?[]@!$&'()*+,;=%", ENDPOINT_BYTES_MAX))
        return false;
    if (may_have_path && (path[0] == '/' || path[0] == '?'))
        return true;
    return path[0] == '\0' || strcmp(path, "/") == 0;
}

struct trigger_kinesis_arn trigger_kinesis_arn(const char *arn) {
    struct tc_slice rest = tc_slice_str(arn), parts[5];
    for (size_t i = 0; i < 5; i++)
        parts[i] = tc_slice_cut(&rest, ':');
    struct tc_slice type = tc_slice_cut(&rest, '/');
    bool valid = consists_of(arn, NAME_CHARACTERS ":/", ARN_BYTES_MAX) &&
                 tc_slice_eq(parts[0], TC_SLICE_LIT("arn")) &&
                 tc_slice_eq(parts[2], TC_SLICE_LIT("kinesis")) && parts[3].len > 0 &&
                 tc_slice_eq(type, TC_SLICE_LIT("stream")) && rest.len > 0;
    return valid ? (struct trigger_kinesis_arn){parts[3], rest} : (struct trigger_kinesis_arn){0};
}

const char *trigger_sink_name(Tercet__Pb__TriggerSink sink) {
    static const char *const names[] = {"webhook", "kafka", "kinesis"};
    return (size_t)sink < sizeof names / sizeof *names ? names[sink] : NULL;
}

static const char *check_kinesis(const char *name, const Tercet__Pb__TriggerRecord *d) {
    if (trigger_kinesis_arn(name).stream.len == 0)
        return "with --kinesis, the name must be arn:aws:kinesis:REGION:ACCOUNT:stream/NAME";
    if (!is_url(d->endpoint, /* may_have_path= */ false))
        return "--kinesis must be http://HOST[:PORT] or https://HOST[:PORT]";
    const bool has_key = d->kinesis_key_id[0] || d->kinesis_secret[0];
    if (has_key &&
        (!consists_of(d->kinesis_key_id, NAME_CHARACTERS, 128) || d->kinesis_secret[0] == '\0'))
        return "--credentials-file must have one line of the form ID:SECRET";
    if (d->batch_size > TRIGGER_KINESIS_BATCH_SIZE_MAX)
        return "with --kinesis, --batch-size must be at most 500";
    return NULL;
}

static const char *check_fields(const char *name, const Tercet__Pb__TriggerRecord *d) {
    if (trigger_sink_name(d->sink) == NULL)
        return "this version does not know the trigger's sink; upgrade it";
    if (d->id == 0 || d->batch_size == 0 || d->batch_size > TRIGGER_BATCH_SIZE_MAX ||
        d->timeout_ms == 0 || d->n_filters > TRIGGER_FILTERS_MAX)
        return "a number is out of range";
    if (d->failure_url[0] && !is_url(d->failure_url, /* may_have_path= */ true))
        return "--on-failure must be an http:// or https:// URL without a user name or password";
    if (d->sink == TERCET__PB__TRIGGER_SINK__SINK_KINESIS)
        return check_kinesis(name, d);
    if (!consists_of(name, NAME_CHARACTERS, NAME_BYTES_MAX))
        return "the name must have 1 to 64 letters, digits, dots, hyphens or underscores";
    if (!consists_of(d->table, NAME_CHARACTERS, ARN_BYTES_MAX))
        return "--table must name a table";
    if (d->sink == TERCET__PB__TRIGGER_SINK__SINK_WEBHOOK)
        return is_url(d->endpoint, /* may_have_path= */ true)
                   ? NULL
                   : "--webhook must be an http:// or https:// URL without a user name or password";
    if (!consists_of(d->endpoint, NAME_CHARACTERS ":[],", ENDPOINT_BYTES_MAX))
        return "--kafka must be a comma-separated list of HOST:PORT";
    if (!consists_of(d->topic, NAME_CHARACTERS, TOPIC_BYTES_MAX))
        return "--kafka needs a --topic of 1 to 249 letters, digits, dots, hyphens or underscores";
    return NULL;
}

static bool check_kafka_property(const char *line, size_t number, struct tc_buf *ret_problem) {
    const size_t count = sizeof kafka_properties / sizeof *kafka_properties;
    struct tc_slice value = tc_slice_str(line), name = tc_slice_cut(&value, '=');
    for (size_t i = 0; i < count; i++)
        if (value.len > 0 && tc_slice_eq(name, tc_slice_str(kafka_properties[i])))
            return true;
    tc_buf_printf(ret_problem,
                  "property %zu of --kafka-config must be NAME=VALUE, with one of the names",
                  number);
    for (size_t i = 0; i < count; i++)
        tc_buf_printf(ret_problem, "%s %s", i ? "," : "", kafka_properties[i]);
    return false;
}

bool trigger_definition_check(const char *name, const Tercet__Pb__TriggerRecord *d,
                              struct tc_buf *ret_problem) {
    const char *problem = check_fields(name, d);
    for (size_t i = 0; problem == NULL && i < d->n_filters; i++) {
        problem = trigger_filter_check(tc_slice_str(d->filters[i]));
        if (problem == NULL)
            problem = trigger_filter_check_fields(tc_slice_str(d->filters[i]));
        if (problem)
            tc_buf_printf(ret_problem, "--filter number %zu is invalid: ", i + 1);
    }
    if (problem) {
        tc_buf_append_str(ret_problem, problem);
        return false;
    }
    for (size_t i = 0; i < d->n_kafka_properties; i++)
        if (!check_kafka_property(d->kafka_properties[i], i + 1, ret_problem))
            return false;
    return true;
}

bool trigger_definition_reads(const char *name, const Tercet__Pb__TriggerRecord *d,
                              const Tercet__Pb__StreamRecord *stream) {
    const Tercet__Pb__Capture *c = stream->capture;
    if (d->sink == TERCET__PB__TRIGGER_SINK__SINK_KINESIS)
        return c->kind == TERCET__PB__CAPTURE_KIND__CAPTURE_KINESIS &&
               strcmp(c->kinesis_arn, name) == 0 &&
               (stream->disabled_ms == 0 || stream->disabled_ms >= d->created_ms);
    return c->kind == TERCET__PB__CAPTURE_KIND__CAPTURE_STREAM &&
           strcmp(stream->table, d->table) == 0 && c->id >= d->first_capture_id;
}
