#include "shell_api.h"

#include "base/minmax.h"
#include "http/sigv4/key_list.h"

#include <stdio.h>

enum {
    RESPONSE_BYTES_MAX = 32 << 20, /* JSON can be many times larger than the items in it */
    READ_TIMEOUT_MS = 30000,
    ROUTERS_TRIED_MAX = 3,
    KEY_FILE_BYTES_MAX = 1 << 20,
};

static bool read_first_key(const char *path, struct access_key *ret) {
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;
    struct tc_buf text = {0};
    text.len = fread(tc_buf_reserve(&text, KEY_FILE_BYTES_MAX), 1, KEY_FILE_BYTES_MAX, file);
    (void)fclose(file);
    struct tc_slice rest = tc_buf_slice(&text);
    struct sigv4_credentials key;
    bool found = sigv4_key_list_next(&rest, &key) == TC_OK && key.key_id.len < sizeof ret->id &&
                 key.secret.len < sizeof ret->secret;
    if (found) {
        snprintf(ret->id, sizeof ret->id, "%.*s", TC_SLICE_ARGS(key.key_id));
        snprintf(ret->secret, sizeof ret->secret, "%.*s", TC_SLICE_ARGS(key.secret));
    }
    tc_buf_deinit(&text);
    return found;
}

tc_err api_load_key(struct context *c) {
    const char *path = c->options.credentials_file;
    struct access_key key;
    snprintf(key.id, sizeof key.id, "%s", c->options.access_key);
    snprintf(key.secret, sizeof key.secret, "%s", c->options.secret_key);
    if (path[0] && !read_first_key(path, &key)) {
        DAEMON_ERROR(c->log,
                     "--credentials-file is unreadable or does not begin with a key: file=\"%s\"",
                     path);
        return TC_EINVAL;
    }
    pthread_mutex_lock(&c->key_lock);
    c->key = key;
    pthread_mutex_unlock(&c->key_lock);
    return TC_OK;
}

static const char *router_of(const struct context *c, const struct api_call *call) {
    return c->options.routers.items[call->router % c->options.routers.count];
}

void api_start(struct context *c, struct http *h, struct api_call *call, const char *operation) {
    const struct trigger_options *o = &c->options;
    char url[512];
    call->operation = operation;
    call->router = c->router;
    snprintf(url, sizeof url, "%s://%s", o->https ? "https" : "http", router_of(c, call));
    pthread_mutex_lock(&c->key_lock);
    const struct access_key key = c->key;
    pthread_mutex_unlock(&c->key_lock);
    /* Only these two can wait for the archive. For the others, a router that hangs must be replaced
     * before the leases run out. */
    bool is_read =
        strcmp(operation, "GetRecords") == 0 || strcmp(operation, "GetShardIterator") == 0;
    struct client_connection *connection = &call->http.connection;
    connection->target = (struct client_target){.endpoint = url,
                                                .region = o->region,
                                                .means_endpoint = true,
                                                .ca = o->https_ca[0] ? o->https_ca : NULL,
                                                .key_id = key.id,
                                                .secret = key.secret};
    connection->http.request.response_bytes_max = RESPONSE_BYTES_MAX;
    connection->http.request.timeout_ms = is_read ? READ_TIMEOUT_MS : o->shard_lease_ms / 3;
    /* The router rejects a request that could not be signed, and api_result logs that. */
    TC_IGNORE(client_connection_prepare(connection, h->signer, operation,
                                        tc_buf_slice(&call->http.body), posix_wall_ms() / 1000));
    http_start(h, &call->http);
    /* These pointed to local variables. */
    connection->target = (struct client_target){0};
    connection->http.request.url = NULL;
}

tc_err api_result(struct context *c, const struct api_call *call) {
    static const struct {
        const char *name;
        tc_err err;
    } expected[] = {
        {"ResourceNotFoundException", TC_ENOTFOUND},
        {"TrimmedDataAccessException", TC_ENOTFOUND},
        {"ResourceInUseException", TC_EEXISTS},
        {"ConditionalCheckFailedException", TC_ECONDITION},
        {"ExpiredIteratorException", TC_ESTALE},
    };
    const long status = call->http.status;
    if (status == 200)
        return TC_OK;
    const struct client_fault fault = client_fault_parse(tc_buf_slice(&call->http.response));
    for (size_t i = 0; status == 400 && i < sizeof expected / sizeof *expected; i++)
        if (strcmp(fault.name, expected[i].name) == 0)
            return expected[i].err;
    DAEMON_WARN(c->log,
                "a request to a router failed and will be retried: router=%s op=%s "
                "err=\"%s\" detail=\"%.200s\"",
                router_of(c, call), call->operation, http_problem(&call->http).text, fault.text);
    if (strcmp(fault.name, "ValidationException") == 0)
        return TC_ESTALE;
    size_t failed = call->router;
    (void)atomic_compare_exchange_strong(&c->router, &failed, failed + 1);
    return TC_EUNAVAILABLE;
}

tc_err api_check_parsed(struct context *c, const struct api_call *call, tc_err err) {
    if (err != TC_OK)
        DAEMON_ERROR(c->log, "a response is malformed; check --routers: router=%s op=%s",
                     router_of(c, call), call->operation);
    return err;
}

tc_err api_request(struct api_session *s, const char *operation) {
    const size_t tries = min_u64(s->context->options.routers.count, ROUTERS_TRIED_MAX);
    tc_err err = TC_EUNAVAILABLE;
    for (size_t i = 0; i < tries && err == TC_EUNAVAILABLE && !s->stopping; i++) {
        http_reset(&s->http, &s->call.http);
        tc_buf_append_slice(&s->call.http.body, tc_buf_slice(&s->request));
        api_start(s->context, &s->http, &s->call, operation);
        while (!s->call.http.done && !s->stopping)
            http_poll(&s->http, READ_TIMEOUT_MS);
        if (s->call.http.done)
            err = api_result(s->context, &s->call);
    }
    tc_buf_clear(&s->request);
    return err;
}
