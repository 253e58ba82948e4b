#include "daemon/key_providers/service.h"

#include "base/assert.h"
#include "core/json/json.h"
#include "objstore/http_call.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    RESPONSE_DEPTH_MAX = 16,
};

struct service_key {
    struct crypto_root_key base;
    struct rootkey_url url;
};

static void free_key(struct crypto_root_key *k) {
    free(TC_CONTAINER(k, struct service_key, base));
}

struct crypto_root_key *rootkey__service_new(const struct rootkey_url *url) {
    struct service_key *k = malloc(sizeof *k);
    TC_ASSERT(k != NULL);
    *k = (struct service_key){.base.free = free_key, .url = *url};
    return &k->base;
}

const struct rootkey_url *rootkey__service_url(const struct crypto_root_key *k) {
    return &TC_CONTAINER(k, struct service_key, base)->url;
}

struct rootkey__call rootkey__call_begin(const struct crypto_root_key *k, struct tc_buf *ret_why) {
    struct rootkey__call c = {.url = rootkey__service_url(k), .why = ret_why};
    tc_buf_reserve(&c.request, OBJSTORE_HTTP_BODY_BYTES_MAX);
    return c;
}

void rootkey__call_end(struct rootkey__call *c) {
    http_exchange_close(&c->http);
    crypto_wipe_buf(&c->request);
    crypto_wipe_buf(&c->response);
    tc_arena_deinit(&c->arena);
}

tc_err rootkey__call_header(struct rootkey__call *c, struct tc_slice name, struct tc_slice value) {
    if (!objstore_http_is_printable(value)) {
        tc_buf_printf(c->why, "the value for %.*s must be one line of ASCII text",
                      TC_SLICE_ARGS(name));
        return TC_EUNAVAILABLE;
    }
    http_exchange_add_header(&c->http, name, value);
    return TC_OK;
}

tc_err rootkey__call_post(struct rootkey__call *c, const char *path) {
    char url[3 * ROOTKEY_PART_BYTES];
    snprintf(url, sizeof url, "%s%s", c->url->endpoint, path);
    objstore_http_call(&c->http, url, c->url->ca, tc_buf_slice(&c->request), &c->response);
    c->status = c->http.result.status;
    if (c->status != 0)
        return TC_OK;
    tc_buf_printf(c->why, "the key service at %s is unreachable", c->url->endpoint);
    objstore_http_quote(c->why, tc_slice_str(c->http.result.detail));
    return TC_EUNAVAILABLE;
}

static tc_err enter_member(struct json_reader *r, struct tc_slice name) {
    TC_TRY(json_object_begin(r));
    for (;;) {
        struct tc_slice key;
        bool more = false;
        TC_TRY(json_object_next(r, &more, &key));
        if (!more)
            return TC_ENOTFOUND;
        if (tc_slice_eq(key, name))
            return TC_OK;
        TC_TRY(json_skip(r));
    }
}

static tc_err find_string(struct json_reader *r, struct tc_slice path, struct tc_slice *ret_text) {
    bool more = true;
    while (path.len > 0)
        TC_TRY(enter_member(r, tc_slice_cut(&path, '.')));
    if (json_peek(r) == JSON_ARRAY) {
        TC_TRY(json_array_begin(r));
        TC_TRY(json_array_next(r, &more));
    }
    return more ? json_string(r, ret_text) : TC_ENOTFOUND;
}

struct tc_slice rootkey__call_string(struct rootkey__call *c, const char *path) {
    struct json_reader r = json_reader(tc_buf_slice(&c->response), &c->arena, RESPONSE_DEPTH_MAX);
    struct tc_slice text;
    return find_string(&r, tc_slice_str(path), &text) == TC_OK ? text : TC_SLICE_EMPTY;
}

static tc_err fail_as_malformed(struct rootkey__call *c, const char *path) {
    tc_buf_printf(c->why, "the response of %s has no valid %s; check the endpoint",
                  c->url->endpoint, path);
    return TC_EUNAVAILABLE;
}

tc_err rootkey__call_key(struct rootkey__call *c, const char *path, struct crypto_key *ret_key) {
    struct tc_slice text = rootkey__call_string(c, path);
    bool valid = rootkey__decode_key(text, ret_key);
    crypto_wipe((void *)text.data, text.len); /* it may be in the arena */
    return valid ? TC_OK : fail_as_malformed(c, path);
}

tc_err rootkey__call_wrapped(struct rootkey__call *c, const char *path,
                             struct tc_buf *ret_wrapped) {
    struct tc_slice text = rootkey__call_string(c, path);
    if (text.len == 0 || text.len > CRYPTO_ROOT_WRAPPED_BYTES_MAX)
        return fail_as_malformed(c, path);
    tc_buf_append_slice(ret_wrapped, text);
    return TC_OK;
}

void rootkey__call_explain(struct rootkey__call *c, const char *const *paths) {
    tc_buf_printf(c->why, "the key service at %s returned status %ld", c->url->endpoint, c->status);
    for (; *paths; paths++)
        objstore_http_quote(c->why, rootkey__call_string(c, *paths));
}
