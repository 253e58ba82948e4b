#include "session.h"

#include "core/json/json_view.h"
#include "terminal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum {
    POLL_MS = 100,
    PATIENCE_MS = 30000,
    FIRST_PATIENCE_MS = 3000, /* a wrong endpoint should fail quickly */
    MESSAGE_BYTES = 4096,
};

tc_err sql_fail(const struct sql_session *s, const char *format, ...) {
    char text[MESSAGE_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    struct tc_buf line = {0};
    tc_buf_append_str(&line, s->is_interactive ? "error: " : "tercet sql: ");
    if (s->source && s->line > 0) {
        sql_render_text(&line, tc_slice_str(s->source));
        tc_buf_printf(&line, ", line %" PRIu64 ": ", s->line);
    }
    sql_render_text(&line, tc_slice_str(text));
    (void)fflush(stdout);
    fprintf(stderr, "%.*s\n", TC_SLICE_ARGS(tc_buf_slice(&line)));
    tc_buf_deinit(&line);
    return TC_EINVAL;
}

tc_err sql_flush(const struct sql_session *s) {
    if (fflush(stdout) == 0 && !ferror(stdout))
        return TC_OK;
    const int cause = errno;
    clearerr(stdout);
    if (sql_is_interrupted())
        return TC_EEND;
    return sql_fail(s, "cannot write the output: %s", strerrordesc_np(cause));
}

static void print_cancellation_reasons(const struct sql_session *s, struct tc_slice response) {
    struct tc_arena arena = {0};
    struct json_cursor c = json_view_open(json_view_get(response, "CancellationReasons"), &arena);
    for (size_t n = 1; json_view_next(&c); n++) {
        struct tc_slice text = json_view_text(json_view_get(c.value, "Message"), &arena);
        if (text.len > 0)
            sql_fail(s, "statement %zu of the transaction: %.*s", n, TC_SLICE_ARGS(text));
    }
    tc_arena_deinit(&arena);
}

static tc_err check_response(const struct sql_session *s, const struct client_call *call) {
    const char *endpoint = client_endpoint(s->client);
    const struct tc_slice response = json_view_document(tc_buf_slice(&call->response));
    if (call->status == 200 && json_view_type(response) == JSON_OBJECT)
        return TC_OK;
    const struct client_fault f = client_fault(call);
    if (call->status == 0)
        return sql_fail(s,
                        "no response from %s: %s; check --endpoint and that the cluster is running",
                        endpoint, f.text);
    if (!f.name[0])
        return sql_fail(s, "unexpected response with HTTP status %ld; check that %s is a router",
                        call->status, endpoint);
    sql_fail(s, "%s: %s", f.name, f.text);
    print_cancellation_reasons(s, response);
    return TC_EINVAL;
}

static void set_done(struct client_call *call) {
    *(bool *)call->user = true;
}

tc_err sql_request(struct sql_session *s, const char *operation, enum sql_effect effect,
                   struct tc_buf *message) {
    bool is_done = false;
    struct client_call call = {.operation = operation,
                               .body = *message,
                               .patience_ms = s->has_connected ? PATIENCE_MS : FIRST_PATIENCE_MS,
                               .at_most_once = effect == SQL_WRITE,
                               .done = set_done,
                               .user = &is_done};
    client_send(s->client, &call, /* delay_ms= */ 0);
    while (!is_done && !sql_is_interrupted())
        client_poll(s->client, POLL_MS);
    s->has_connected = call.status != 0;
    tc_err err;
    if (effect == SQL_OPTIONAL_READ && call.status != 200)
        err = TC_EUNAVAILABLE;
    else if (!is_done)
        err = sql_fail(s, "interrupted");
    else
        err = check_response(s, &call);
    const bool writes = effect == SQL_WRITE || effect == SQL_IDEMPOTENT_WRITE;
    if (err != TC_OK && writes && call.attempts_not_rejected > 0)
        sql_fail(s, "the write may have been applied; read the data before you repeat it");
    *message = call.response;
    call.response = (struct tc_buf){0};
    client_call_deinit(s->client, &call);
    return err;
}
