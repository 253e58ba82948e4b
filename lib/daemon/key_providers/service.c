#include "daemon/key_providers/service.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "core/json/json_view.h"
#include "objstore/http_call.h"

#include <stdio.h>

struct service_key {
    struct crypto_root_key base;
    struct rootkey_url url;
};

static void free_key(struct crypto_root_key *k) {
    free(TC_CONTAINER(k, struct service_key, base));
}

struct crypto_root_key *rootkey__service_new(const struct rootkey_url *url) {
    struct service_key *k = tc_malloc(sizeof *k);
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

struct tc_slice rootkey__call_string(struct rootkey__call *c, const char *path) {
    struct tc_slice value = tc_buf_slice(&c->response);
    for (struct tc_slice rest = tc_slice_str(path); rest.len > 0;)
        value = json_view_member(value, tc_slice_cut(&rest, '.'));
    struct json_cursor list = json_view_open(value, &c->arena);
    return json_view_text(!list.is_object && json_view_next(&list) ? list.value : value, &c->arena);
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
