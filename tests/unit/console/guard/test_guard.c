/* The console's checks of hosts, origins, sessions and paths. */
#include "console/assets/assets.h"
#include "console/assets/embedded.h"
#include "console/guard/origin.h"
#include "console/guard/session.h"
#include "crypto/derive.h"
#include "http/sigv4/sigv4.h"
#include "iam/sts/token.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define EACH(item, ...)                                                                            \
    for (const char *const *(item) = (const char *const[]){__VA_ARGS__, NULL}; *(item); (item)++)

static struct http_head head_for(const char *host) {
    return (struct http_head){.headers = {{TC_SLICE_LIT("Host"), tc_slice_str(host)}},
                              .header_count = 1};
}

static void add(struct http_head *head, const char *name, struct tc_slice value) {
    head->headers[head->header_count++] = (struct http_header){tc_slice_str(name), value};
}

static bool allows_host(const char *host) {
    const struct http_head head = head_for(host);
    return origin_host_allowed(&head, TC_SLICE_LIT("db.example, [fd00::1]"));
}

static void only_listed_hosts_are_allowed(void **state) {
    (void)state;
    EACH(host, "localhost", "LOCALHOST:1", "127.0.0.1:65535", "[::1]:80", "db.example",
         "[fd00::1]") {
        assert_true(allows_host(*host));
    }
    EACH(host, "", ":80", "localhost.example", "a.db.example", "localhost:80@a.example",
         "localhost:123456", "localhost:1;a", "[::1", "[::1]a", "localhost,db.example") {
        assert_false(allows_host(*host));
    }
    assert_true(origin_hosts_valid(TC_SLICE_LIT("db.example, [fd00::1]")));
    EACH(list, "*", "a:80", "https://a", "a,,b", "fd00::1") {
        assert_false(origin_hosts_valid(tc_slice_str(*list)));
    }
}

static bool is_same(const char *name, const char *value) {
    struct http_head head = head_for("localhost:8003");
    add(&head, name, tc_slice_str(value));
    return origin_is_same(&head);
}

static void another_port_is_another_origin(void **state) {
    (void)state;
    assert_true(is_same("Origin", "http://localhost:8003"));
    assert_true(is_same("Origin", "https://localhost:8003"));
    EACH(origin, "", "null", "http://localhost", "http://localhost:80030", "ftp://localhost:8003") {
        assert_false(is_same("Origin", *origin));
    }
    assert_true(is_same("Sec-Fetch-Site", "same-origin"));
    assert_false(is_same("Sec-Fetch-Site", "same-site"));
}

static const char *filled(struct tc_arena *arena, char c, size_t len) {
    return memset(tc_arena_calloc(arena, len + 1, 1), c, len);
}

static void a_session_needs_both_parts_the_key_and_time(void **state) {
    (void)state;
    struct tc_arena arena = {0};
    struct crypto_ring *ring = crypto_ring_derive(TC_SLICE_LIT("one"));
    struct crypto_ring *other = crypto_ring_derive(TC_SLICE_LIT("two"));
    struct crypto_random_seeded random;
    const struct session longest = {filled(&arena, 'k', SIGV4_KEY_ID_BYTES_MAX),
                                    filled(&arena, 's', SIGV4_SECRET_BYTES_MAX),
                                    filled(&arena, '.', STS_TOKEN_CHARS_MAX), 100};
    struct tc_buf cookie = {0}, token = {0}, line = {0};
    session_encrypt(&longest, ring, crypto_random_seeded(&random, 1), &cookie, &token);
    tc_buf_append_str(&line, "a; tercet_session_80=AAAA; tercet_session_80=");
    size_t start = line.len;
    tc_buf_append_slice(&line, tc_buf_slice(&cookie));
    struct http_head head = head_for("localhost:80");
    struct session s = {0};
    add(&head, "Cookie", tc_buf_slice(&line));
    assert_false(session_of_request(&head, ring, 99, &arena, &s));
    add(&head, "X-CSRF-Token", tc_buf_slice(&token));
    assert_true(session_of_request(&head, ring, 99, &arena, &s));
    assert_string_equal(s.key_id, longest.key_id);
    assert_string_equal(s.secret, longest.secret);
    assert_string_equal(s.token, longest.token);
    assert_false(session_of_request(&head, ring, 100, &arena, &s));
    assert_false(session_of_request(&head, other, 99, &arena, &s));
    for (size_t i = start; i < line.len; i++) {
        line.data[i] ^= 0x20;
        assert_false(session_of_request(&head, ring, 99, &arena, &s));
        line.data[i] ^= 0x20;
    }
    token.data[token.len - 1] ^= 1;
    assert_false(session_of_request(&head, ring, 99, &arena, &s));
    tc_buf_deinit(&cookie);
    tc_buf_deinit(&token);
    tc_buf_deinit(&line);
    crypto_ring_free(ring);
    crypto_ring_free(other);
    tc_arena_deinit(&arena);
}

static void assets_are_built_in(void **state) {
    (void)state;
    struct tc_buf out = {0};
    EACH(path, "/tsconfig.json", "/README.md", "/lib", "/lib/../index.html", "/missing.js") {
        assert_null(assets_get("", tc_slice_str(*path), &out));
    }
    assert_string_equal(assets_get("", TC_SLICE_LIT("/"), &out), "text/html; charset=utf-8");
    assert_true(tc_slice_has_prefix(tc_buf_slice(&out), TC_SLICE_LIT("<!doctype html>")));
    for (const struct asset *a = assets_embedded; a->path; a++)
        if (assets_get("", tc_slice_str(a->path), &out) == NULL)
            fail_msg("%s cannot be served; its path must have exactly one period", a->path);
    tc_buf_deinit(&out);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_listed_hosts_are_allowed),
        cmocka_unit_test(another_port_is_another_origin),
        cmocka_unit_test(a_session_needs_both_parts_the_key_and_time),
        cmocka_unit_test(assets_are_built_in),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
