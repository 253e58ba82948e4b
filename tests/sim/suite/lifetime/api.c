#include "sim/suite/lifetime/api.h"

#include "base/assert.h"
#include "core/json/json.h"
#include "sim/suite/client/client.h"
#include "sim/suite/lifetime/world.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_NS (150 * SUITE_MS)

/* ---- JSON */

__attribute__((format(printf, 2, 0))) static void append_json(struct tc_buf *b, const char *fmt,
                                                              va_list args) {
    char *text = NULL;
    int len = vasprintf(&text, fmt, args);
    TC_ASSERT(len >= 0);
    for (int i = 0; i < len; i++)
        tc_buf_append_u8(b, text[i] == '\'' ? '"' : (uint8_t)text[i]);
    free(text);
}

void life_json_append(struct tc_buf *b, const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    append_json(b, fmt, args);
    va_end(args);
}

static struct tc_slice find_member(struct tc_slice object, struct tc_slice name) {
    struct tc_arena arena = {0};
    struct json_reader r = json_reader(object, &arena, JSON_DEPTH_MAX);
    struct tc_slice key, value, found = TC_SLICE_EMPTY;
    bool more = object.len > 0 && json_object_begin(&r) == TC_OK;
    while (more && found.len == 0 && json_object_next(&r, &more, &key) == TC_OK && more &&
           json_raw(&r, &value) == TC_OK)
        if (tc_slice_eq(key, name))
            found = value;
    tc_arena_deinit(&arena);
    return found;
}

struct tc_slice life_json_get(struct tc_slice json, const char *path) {
    while (*path) {
        size_t len = strcspn(path, ".");
        json = find_member(json, tc_slice(path, len));
        path += len + (path[len] == '.');
    }
    return json.len >= 2 && json.data[0] == '"' ? tc_slice(json.data + 1, json.len - 2) : json;
}

bool life_json_is(struct tc_slice json, const char *path, const char *text) {
    return tc_slice_eq(life_json_get(json, path), tc_slice_str(text));
}

uint64_t life_json_ms(struct tc_slice json, const char *path) {
    char text[40];
    snprintf(text, sizeof text, "0%.*s", TC_SLICE_ARGS(life_json_get(json, path)));
    return (uint64_t)(strtod(text, NULL) * 1000 + 0.5);
}

uint64_t life_json_u64(struct tc_slice json, const char *path) {
    return life_json_ms(json, path) / 1000;
}

struct tc_slice life_json_at(struct tc_slice array, size_t i) {
    struct tc_arena arena = {0};
    struct json_reader r = json_reader(array, &arena, JSON_DEPTH_MAX);
    struct tc_slice value = TC_SLICE_EMPTY;
    bool more = array.len > 0 && json_array_begin(&r) == TC_OK;
    for (size_t k = 0; more && k <= i; k++)
        more = json_array_next(&r, &more) == TC_OK && more && json_raw(&r, &value) == TC_OK;
    tc_arena_deinit(&arena);
    return more ? value : TC_SLICE_EMPTY;
}

/* ---- requests */

bool life_call_contains(const struct life_call *c, const char *text) {
    for (size_t len; *text && c->response.len > 0; text += len + (text[len] == '|')) {
        len = strcspn(text, "|");
        if (memmem(c->response.data, c->response.len, text, len))
            return true;
    }
    return false;
}

struct tc_slice life_call_get(const struct life_call *c, const char *path) {
    return life_json_get(tc_buf_slice(&c->response), path);
}

static bool is_transient(const struct life_call *c) {
    return life_call_contains(c, "Throttling|ProvisionedThroughputExceeded|RequestLimitExceeded|"
                                 "TransactionConflict");
}

static void send_attempt(struct suite *s, void *arg);

static void on_response(void *user, enum suite_outcome outcome, struct tc_slice body) {
    struct life_call *c = user;
    tc_buf_clear(&c->response);
    tc_buf_append_slice(&c->response, body);
    c->retried |= outcome == OUTCOME_UNKNOWN;
    suite_current->clients->unknown += outcome == OUTCOME_UNKNOWN;
    if (outcome == OUTCOME_UNKNOWN || (outcome != OUTCOME_OK && is_transient(c))) {
        suite_after(suite_current, RETRY_NS, send_attempt, c);
        return;
    }
    c->ok = outcome == OUTCOME_OK;
    c->done = true;
    suite_current->clients->ok += c->ok;
    c->span.until_ms = life_now_ms();
}

static void send_attempt(struct suite *s, void *arg) {
    struct life_call *c = arg;
    suite_call(s, c->operation, tc_buf_slice(&c->request), on_response, c);
}

void life_call_start(struct life_call *c, const char *operation, const char *fmt, ...) {
    va_list args;
    struct tc_buf request = {0}; /* the arguments may point into the previous response */
    va_start(args, fmt);
    append_json(&request, fmt, args);
    va_end(args);
    life_call_deinit(c);
    *c = (struct life_call){
        .operation = operation, .request = request, .span.from_ms = life_now_ms()};
    if (!suite_current->failed)
        send_attempt(suite_current, c);
}

bool life_call_wait(struct life_call *c) {
    uint64_t until_ns = suite_current->now_ns + LIFE_TIMEOUT_NS;
    while (!c->done && suite_step(suite_current, until_ns)) {
    }
    if (!c->done)
        suite_fail(suite_current, "%s %.*s keeps failing: %.*s", c->operation,
                   TC_SLICE_ARGS(tc_buf_slice(&c->request)),
                   TC_SLICE_ARGS(tc_buf_slice(&c->response)));
    return c->ok && !suite_current->failed;
}

bool life_call_require(struct life_call *c, const char *already) {
    if (!life_call_wait(c) && !(c->retried && already && life_call_contains(c, already)))
        suite_fail(suite_current, "%s %.*s was rejected: %.*s", c->operation,
                   TC_SLICE_ARGS(tc_buf_slice(&c->request)),
                   TC_SLICE_ARGS(tc_buf_slice(&c->response)));
    return !suite_current->failed;
}

void life_call_deinit(struct life_call *c) {
    tc_buf_deinit(&c->request);
    tc_buf_deinit(&c->response);
}
