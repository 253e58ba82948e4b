/* Fuzzes what the console reads from an HTTP request. No input may yield a session or add a header
 * to the response, and accepted credentials must survive a round trip through the browser. */
#include "base/assert.h"
#include "console/assets/assets.h"
#include "console/guard/origin.h"
#include "console/guard/session.h"
#include "crypto/derive.h"
#include "iam/form.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_head(const struct http_head *head, const struct crypto_ring *ring,
                       struct tc_arena *arena) {
    struct session session;
    struct form query;
    const char *problem = NULL;
    struct tc_buf out = {0};
    (void)origin_is_same(head);
    (void)origin_host_allowed(head, head->query);
    (void)origin_hosts_valid(head->query);
    TC_ASSERT(!session_of_request(head, ring, 0, arena, &session));
    TC_ASSERT(form_parse(head->query, arena, &query, &problem) == TC_OK || problem != NULL);
    session_set_cookie(head, TC_SLICE_EMPTY, /* is_secure= */ false, &out);
    TC_ASSERT(memchr(out.data, '\n', out.len - 1) == NULL);
    (void)assets_get("", head->path, &out);
    tc_buf_deinit(&out);
}

static void check_round_trip(struct session sent, const struct crypto_ring *ring,
                             struct tc_arena *arena) {
    struct crypto_random_seeded random;
    struct tc_buf cookie = {0}, token = {0}, text = {0};
    struct http_head head;
    struct session got;
    sent.expires_ms = 1;
    session_encrypt(&sent, ring, crypto_random_seeded(&random, 1), &cookie, &token);
    tc_buf_printf(&text, "GET / HTTP/1.1\r\nHost: a:1\r\nCookie: tercet_session_1=%.*s\r\n",
                  TC_SLICE_ARGS(tc_buf_slice(&cookie)));
    tc_buf_printf(&text, "X-CSRF-Token: %.*s\r\nKey: %s\r\n\r\n",
                  TC_SLICE_ARGS(tc_buf_slice(&token)), sent.key_id);
    TC_ASSERT(http_head_parse(tc_buf_slice(&text), &head) == 0 && head.header_count == 4);
    TC_ASSERT(session_of_request(&head, ring, 0, arena, &got));
    TC_ASSERT(strcmp(got.key_id, sent.key_id) == 0 && strcmp(got.secret, sent.secret) == 0);
    TC_ASSERT(strcmp(got.token ? got.token : "", sent.token ? sent.token : "") == 0);
    tc_buf_deinit(&cookie);
    tc_buf_deinit(&token);
    tc_buf_deinit(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    const struct tc_slice input = tc_slice(data, len);
    struct crypto_ring *ring = crypto_ring_derive(TC_SLICE_LIT("fuzz"));
    struct tc_arena arena = {0};
    struct http_head head;
    struct session session;
    size_t head_len = http_head_end(input, 0);
    if (head_len > 0 && http_head_parse(tc_slice(data, head_len), &head) == 0)
        check_head(&head, ring, &arena);
    if (session_parse_credentials(tc_slice_from(input, head_len), &arena, &session) == NULL)
        check_round_trip(session, ring, &arena);
    tc_arena_deinit(&arena);
    crypto_ring_free(ring);
    return 0;
}
