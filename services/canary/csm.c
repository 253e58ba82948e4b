#include "csm.h"

#include "base/assert.h"
#include "core/json/json_fields.h"

#include <ctype.h>

enum {
    ATTEMPTS_MAX = 100000,
    LATENCY_MS_MAX = 86400000,
};

struct event {
    struct tc_slice type, service, api, client, aws_exception, sdk_exception;
    uint64_t version, attempts, latency_ms, status;
};

static const char *client_label(struct csm_clients *clients, struct tc_slice id) {
    if (id.len == 0)
        return "default";
    char name[CSM_CLIENT_BYTES_MAX + 1] = "";
    for (size_t i = 0; i < id.len && i < CSM_CLIENT_BYTES_MAX; i++) {
        const uint8_t c = id.data[i];
        name[i] = (char)(isalnum(c) || c == '.' || c == '-' ? c : '_');
    }
    for (size_t i = 0; i < clients->count; i++)
        if (strcmp(clients->names[i], name) == 0)
            return clients->names[i];
    if (clients->count == CSM_CLIENTS_MAX)
        return "other";
    return memcpy(clients->names[clients->count++], name, sizeof name);
}

static const char *operation_label(struct tc_slice api) {
    static const char *const names[] = {
#define OP(name, ...) #name,
#include "schema/operations.inc"
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (tc_slice_eq(api, tc_slice_str(names[i])))
            return names[i];
    return "other";
}

static bool is_throttling(struct tc_slice exception) {
    return tc_slice_eq(exception, TC_SLICE_LIT("ProvisionedThroughputExceededException")) ||
           tc_slice_eq(exception, TC_SLICE_LIT("ThrottlingException")) ||
           tc_slice_eq(exception, TC_SLICE_LIT("RequestLimitExceeded"));
}

static enum csm_outcome outcome_of(const struct event *e) {
    if (e->status >= 500)
        return CSM_SERVER_ERROR;
    if (e->status >= 300)
        return is_throttling(e->aws_exception) ? CSM_THROTTLED : CSM_CLIENT_ERROR;
    return e->status < 200 || e->sdk_exception.len > 0 ? CSM_NO_RESPONSE : CSM_OK;
}

tc_err csm_decode(struct tc_slice datagram, struct csm_clients *clients, struct tc_arena *scratch,
                  struct csm_call *ret_call) {
    struct event e = {0};
    const struct json_field fields[] = {
        {"Version", .number = &e.version},
        {"Type", .text = &e.type},
        {"Service", .text = &e.service},
        {"Api", .text = &e.api},
        {"ClientId", .text = &e.client},
        {"AttemptCount", .number = &e.attempts},
        {"Latency", .number = &e.latency_ms},
        {"FinalHttpStatusCode", .number = &e.status},
        {"FinalAwsException", .text = &e.aws_exception},
        {"FinalSdkException", .text = &e.sdk_exception},
        {0},
    };
    if (datagram.len > CSM_DATAGRAM_BYTES_MAX ||
        json_fields_read(datagram, scratch, fields) != TC_OK || e.version != 1 ||
        e.attempts > ATTEMPTS_MAX || e.latency_ms > LATENCY_MS_MAX)
        return TC_EINVAL;
    /* A call without attempts has failed inside the SDK, for example for lack of credentials. */
    if (!tc_slice_eq(e.type, TC_SLICE_LIT("ApiCall")) ||
        !tc_slice_eq(e.service, TC_SLICE_LIT("DynamoDB")) || e.attempts == 0)
        return TC_EUNSUPPORTED;
    *ret_call = (struct csm_call){.client = client_label(clients, e.client),
                                  .operation = operation_label(e.api),
                                  .outcome = outcome_of(&e),
                                  .retries = e.attempts - 1,
                                  .latency_ms = e.latency_ms};
    return TC_OK;
}

const char *csm_outcome_name(enum csm_outcome outcome) {
    static const char *const names[CSM_OUTCOME_COUNT] = {
        [CSM_OK] = "ok",
        [CSM_THROTTLED] = "throttled",
        [CSM_CLIENT_ERROR] = "client_error",
        [CSM_SERVER_ERROR] = "server_error",
        [CSM_NO_RESPONSE] = "no_response",
    };
    TC_ASSERT(outcome < CSM_OUTCOME_COUNT);
    return names[outcome];
}
