/* How the S3 store handles the responses that S3's documentation allows. */
#include "test_s3.h"

#include "canned.h"
#include "env/posix/posix.h"
#include "objstore/s3.h"

#include <stdio.h>
#include <stdlib.h>

#define LISTING(inner) "<ListBucketResult>" inner "</ListBucketResult>"
#define KEY(name)      "<Contents><Key>t/" name "</Key><Size>1</Size></Contents>"
#define ERROR(code)    "<Error><Code>" code "</Code><Message>told</Message></Error>"
#define WHOLE          "<IsTruncated>false</IsTruncated>"

struct rig {
    struct canned server;
    struct canned other; /* the target of a redirect */
    struct posix_clock clock;
    struct objstore_credentials credentials;
    struct objstore *store;
    bool shared;
};

static struct rig *rig_new(void) {
    struct rig *r = calloc(1, sizeof *r);
    posix_clock_init(&r->clock);
    (void)snprintf(r->credentials.key.id, sizeof r->credentials.key.id, "id");
    (void)snprintf(r->credentials.key.secret, sizeof r->credentials.key.secret, "secret");
    canned_open(&r->server);
    canned_open(&r->other);
    return r;
}

#define ETAG "ETag: \"1\"\r\n"

static void add_response(struct rig *r, const char *status, const char *body) {
    canned_reply(&r->server, CANNED_KEEP_OPEN, status, ETAG, body);
}

/* Call this after adding the responses. */
static void start_servers(struct rig *r) {
    char endpoint[64];
    (void)snprintf(endpoint, sizeof endpoint, "http://127.0.0.1:%u", r->server.port);
    struct objstore_s3_config config = {.endpoint = endpoint,
                                        .bucket = "b",
                                        .region = "us-east-1",
                                        .prefix = "t/",
                                        .credentials = &r->credentials,
                                        .shared = r->shared,
                                        .deadline_ms = 20000,
                                        .clock = &r->clock.clock};
    OK(objstore_s3_new(&config, &r->store));
    canned_start(&r->server);
    canned_start(&r->other);
}

static void stop_servers(struct rig *r) {
    objstore_free(r->store);
    canned_stop(&r->server);
    canned_stop(&r->other);
}

static const char *recorded_request(const struct canned *c, size_t i) {
    assert_true(i < c->request_count);
    return (const char *)c->requests[i].data;
}

static void rig_free(struct rig *r) {
    assert_int_equal(r->server.request_count, r->server.answer_count);
    assert_int_equal(r->other.request_count, r->other.answer_count);
    canned_free(&r->server);
    canned_free(&r->other);
    free(r);
}

static void expect_substring(const char *text, const char *part) {
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" is not in \"%s\"", part, text);
}

static void join_keys(void *user, const char *key, uint64_t size_bytes) {
    tc_buf_printf(user, "%s=%llu,", key, (unsigned long long)size_bytes);
}

static void expect_list(struct rig *r, const char *want, bool want_more) {
    struct tc_buf got = {0};
    bool more = !want_more;
    OK(objstore_list(r->store, "g/", NULL, join_keys, &got, &more));
    tc_buf_append_u8(&got, 0);
    assert_string_equal((const char *)got.data, want);
    assert_int_equal(more, want_more);
    tc_buf_deinit(&got);
}

/* ---- listings */

static void test_error_inside_a_200(void **state) {
    (void)state;
    struct rig *r = rig_new();
    bool more = false;
    add_response(r, "200 OK", ERROR("InternalError"));
    add_response(r, "200 OK", "<ListBucketResult>" WHOLE); /* truncated */
    add_response(r, "200 OK", LISTING(KEY("g/a") WHOLE));
    add_response(r, "200 OK", ERROR("AccessDenied"));
    start_servers(r);
    expect_list(r, "g/a=1,", false);
    assert_int_equal(objstore_list(r->store, "g/", NULL, join_keys, NULL, &more), TC_EUNAVAILABLE);
    expect_substring(objstore_error_text(r->store, TC_EUNAVAILABLE),
                     "GET returned 200 AccessDenied (told): grant the access key s3:");
    stop_servers(r);
    rig_free(r);
}

static void test_listing_continues_after_empty_pages(void **state) {
    (void)state;
    struct rig *r = rig_new();
    add_response(
        r, "200 OK",
        LISTING(
            "<IsTruncated>true</IsTruncated><NextContinuationToken>a/+b</NextContinuationToken>"));
    add_response(r, "200 OK", /* only keys that are not Tercet's */
                 LISTING(KEY("g/x y") "<IsTruncated>true</IsTruncated>"
                                      "<NextContinuationToken>c</NextContinuationToken>"));
    add_response(r, "200 OK",
                 LISTING(KEY("g/z") "<IsTruncated>true</IsTruncated>"
                                    "<NextContinuationToken>d</NextContinuationToken>"));
    start_servers(r);
    expect_list(r, "g/z=1,", true);
    stop_servers(r);
    expect_substring(
        recorded_request(&r->server, 1),
        "GET /b?continuation-token=a%2F%2Bb&list-type=2&max-keys=1000&prefix=t%2Fg%2F ");
    expect_substring(recorded_request(&r->server, 2), "?continuation-token=c&");
    rig_free(r);
}

static void test_listings_without_progress(void **state) {
    (void)state;
    struct rig *r = rig_new();
    bool more = false;
    struct tc_buf got = {0};
    add_response(r, "200 OK", LISTING("<IsTruncated>true</IsTruncated>"));
    add_response(r, "200 OK", LISTING(KEY("g/a") WHOLE));
    start_servers(r);
    assert_int_equal(objstore_list(r->store, "g/", NULL, join_keys, &got, &more), TC_EUNAVAILABLE);
    expect_substring(objstore_error_text(r->store, TC_EUNAVAILABLE),
                     "has no new continuation token");
    assert_int_equal(objstore_list(r->store, "g/", "g/a", join_keys, &got, &more), TC_EUNAVAILABLE);
    expect_substring(objstore_error_text(r->store, TC_EUNAVAILABLE),
                     "begins before the requested start key");
    assert_int_equal(got.len, 0);
    stop_servers(r);
    rig_free(r);
}

/* ---- puts */

/* The put reuses the first call's connection. The server stores the object and closes the
 * connection without responding, so libcurl resends the request. */
static void test_own_put_exists(void **state) {
    (void)state;
    struct rig *r = rig_new();
    add_response(r, "200 OK", LISTING(WHOLE));
    canned_reply(&r->server, CANNED_NO_RESPONSE, "", "", "");
    add_response(r, "412 Precondition Failed", ERROR("PreconditionFailed"));
    add_response(r, "200 OK", "mine");
    add_response(r, "412 Precondition Failed", ERROR("PreconditionFailed"));
    add_response(r, "200 OK", "theirs");
    start_servers(r);
    expect_list(r, "", false);
    OK(objstore_put(r->store, "g/a", TC_SLICE_LIT("mine")));
    assert_int_equal(objstore_put(r->store, "g/a", TC_SLICE_LIT("mine")), TC_EEXISTS);
    stop_servers(r);
    expect_substring(recorded_request(&r->server, 1), "PUT /b/t/g/a ");
    expect_substring(recorded_request(&r->server, 2), "PUT /b/t/g/a ");
    expect_substring(recorded_request(&r->server, 2), "if-none-match: *");
    rig_free(r);
}

/* Run one put against one response, and check the result. */
static void put_once(const char *status, const char *head, const char *body, tc_err want,
                     const char *why) {
    struct rig *r = rig_new();
    canned_reply(&r->server, CANNED_KEEP_OPEN, status, head, body);
    start_servers(r);
    assert_int_equal(objstore_put(r->store, "a", TC_SLICE_LIT("x")), want);
    expect_substring(objstore_error_text(r->store, want), why);
    stop_servers(r);
    rig_free(r);
}

/* An error that only an operator can fix is not retried, and its message says what to do. */
static void test_permanent_errors(void **state) {
    (void)state;
    put_once(
        "400 Bad Request", "", ERROR("ExpiredToken"), TC_EUNAVAILABLE,
        "PUT returned 400 ExpiredToken (told): the session has expired; provide new credentials");
    put_once("403 Forbidden", "", ERROR("RequestTimeTooSkewed"), TC_EUNAVAILABLE,
             "correct this machine's clock");
    put_once("404 Not Found", "", ERROR("XAdminUserNotFound"), TC_EUNAVAILABLE,
             "the server does not know the access key; check its ID");
    put_once("403 Forbidden", "", "", TC_EUNAVAILABLE,
             "PUT returned 403: check the access key's permissions");
    put_once("404 Not Found", "", ERROR("NoSuchBucket"), TC_EUNAVAILABLE, "create the bucket");
    put_once("404 Not Found", "", "<html>nothing</html>", TC_EUNAVAILABLE,
             "the endpoint is an S3 server");
    put_once(
        "301 Moved Permanently", "x-amz-bucket-region: eu-west-1\r\n",
        "<Error><Code>PermanentRedirect</Code><Endpoint>b.s3.eu-west-1.amazonaws.com</Endpoint>"
        "</Error>",
        TC_EUNAVAILABLE,
        "the bucket's region is eu-west-1; the server redirects to b.s3.eu-west-1.amazonaws.com: "
        "set the bucket's "
        "own endpoint and region in the URL");
    put_once("400 Bad Request", "",
             "<Error><Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region></Error>",
             TC_EUNAVAILABLE, "region is eu-west-1: set the bucket's region in the archive's URL");
}

/* Every response has the server's time. If the server rejects the client's time, the request is
 * signed again with the server's. */
static void test_signed_by_the_servers_clock(void **state) {
    (void)state;
    struct rig *r = rig_new();
    canned_reply(&r->server, CANNED_KEEP_OPEN, "403 Forbidden",
                 "Date: Tue, 02 Jan 2035 03:04:05 GMT\r\n", ERROR("RequestTimeTooSkewed"));
    add_response(r, "200 OK", "");
    add_response(r, "200 OK", "");
    start_servers(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("x")));
    OK(objstore_put(r->store, "b", TC_SLICE_LIT("x")));
    stop_servers(r);
    expect_substring(recorded_request(&r->server, 1), "x-amz-date: 20350102T0304");
    expect_substring(recorded_request(&r->server, 2), "x-amz-date: 20350102T0304");
    rig_free(r);
}

static void test_transient_errors(void **state) {
    (void)state;
    struct rig *r = rig_new();
    canned_reply(&r->server, CANNED_CLOSE, "400 Bad Request", "", ERROR("RequestTimeout"));
    add_response(r, "400 Bad Request", ERROR("BadDigest"));
    add_response(r, "409 Conflict", ERROR("ConditionalRequestConflict"));
    add_response(r, "503 Slow Down", ERROR("SlowDown"));
    add_response(r, "200 OK", ERROR("InternalError"));
    add_response(r, "200 OK", "");
    start_servers(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("x")));
    stop_servers(r);
    rig_free(r);
}

/* ---- reads */

static void test_not_found_must_name_the_object(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf out = {0};
    add_response(r, "404 Not Found", ERROR("NoSuchKey"));
    add_response(r, "404 Not Found", "");
    add_response(r, "404 Not Found", ERROR("NoSuchBucket"));
    start_servers(r);
    assert_int_equal(objstore_get(r->store, "a", &out), TC_ENOTFOUND);
    assert_int_equal(objstore_get(r->store, "a", &out), TC_EUNAVAILABLE);
    assert_int_equal(objstore_get(r->store, "a", &out), TC_EUNAVAILABLE);
    stop_servers(r);
    rig_free(r);
}

static void expect_failed_head(struct rig *r, tc_err err, bool is_transient) {
    uint64_t bytes = 0;
    assert_int_equal(objstore_head(r->store, "a", &bytes), err);
    assert_int_equal(objstore_is_transient(r->store, err), is_transient);
}

/* The rows run in order on one store. Each HEAD has no body, and is followed by a GET. */
static void test_which_refusals_of_a_bucket_are_final(void **state) {
    (void)state;
    static const struct {
        const char *head, *get, *body;
        tc_err err;
        bool is_transient;
    } ROWS[] = {
        {"400 No", "400 No", ERROR("ExpiredToken"), TC_EUNAVAILABLE, true},
        {"403 No", "403 No", ERROR("RequestTimeTooSkewed"), TC_EUNAVAILABLE, true},
        {"403 No", "403 No", ERROR("InvalidAccessKeyId"), TC_EAUTH, false},
        {"404 No", "404 No", "no route", TC_EUNAVAILABLE, false},
        {"404 No", "206 OK", "x", TC_EUNAVAILABLE, true}, /* the first success */
        {"403 No", "403 No", ERROR("InvalidAccessKeyId"), TC_EUNAVAILABLE, true},
        {"404 No", "404 No", "no route", TC_EUNAVAILABLE, true},
        {"403 No", "403 No", ERROR("AccessDenied"), TC_EAUTH, false},
        {"404 No", "404 No", ERROR("NoSuchBucket"), TC_EUNAVAILABLE, false},
        {"404 No", "404 No", ERROR("NoSuchKey"), TC_ENOTFOUND, false},
        {"501 No", "501 No", ERROR("ExpiredToken"), TC_EUNAVAILABLE, true},
        {"501 No", "501 No", ERROR("NotImplemented"), TC_EUNAVAILABLE, false},
    };
    struct rig *r = rig_new();
    r->shared = true;
    for (size_t i = 0; i < sizeof ROWS / sizeof *ROWS; i++) {
        add_response(r, ROWS[i].head, "");
        add_response(r, ROWS[i].get, ROWS[i].body);
    }
    start_servers(r);
    for (size_t i = 0; i < sizeof ROWS / sizeof *ROWS; i++)
        expect_failed_head(r, ROWS[i].err, ROWS[i].is_transient);
    stop_servers(r);
    rig_free(r);
}

/* A captive portal's response is neither taken for an object nor for a successful put. */
static void test_response_from_a_captive_portal(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf out = {0};
    for (int i = 0; i < 6 + 1 + 1; i++)
        canned_reply(&r->server, CANNED_KEEP_OPEN, "200 OK", i == 7 ? ETAG : "",
                     "<html>Welcome</html>");
    add_response(r, "200 OK", "content");
    start_servers(r);
    assert_int_equal(objstore_put(r->store, "a", TC_SLICE_LIT("x")), TC_EUNAVAILABLE);
    expect_substring(objstore_error_text(r->store, TC_EUNAVAILABLE),
                     "PUT returned 200: the response is not from an S3 server");
    /* After six failed attempts the next call makes only one. A response with an ETag is an
     * object. */
    assert_int_equal(objstore_get(r->store, "a", &out), TC_EUNAVAILABLE);
    OK(objstore_get(r->store, "a", &out));
    OK(objstore_get(r->store, "a", &out));
    tc_buf_deinit(&out);
    stop_servers(r);
    rig_free(r);
}

static void test_checksums(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf out = {0};
    char right[9], head[96];
    s3__crc32c(TC_SLICE_LIT("abc"), right);
    (void)snprintf(head, sizeof head, ETAG "x-amz-checksum-crc32c: %s\r\n", right);
    canned_reply(&r->server, CANNED_KEEP_OPEN, "200 OK", head, "abc");
    canned_reply(&r->server, CANNED_KEEP_OPEN, "200 OK", head, "abd");
    canned_reply(&r->server, CANNED_KEEP_OPEN, "200 OK",
                 ETAG "x-amz-checksum-crc32c: AAAAAA==-3\r\n", "abc");
    canned_reply(&r->server, CANNED_KEEP_OPEN, "200 OK",
                 ETAG "x-amz-checksum-crc32c: AAAAAA==\r\nx-amz-checksum-type: COMPOSITE\r\n",
                 "abc");
    start_servers(r);
    OK(objstore_get(r->store, "a", &out));
    assert_int_equal(objstore_get(r->store, "a", &out), TC_ECORRUPT);
    OK(objstore_get(r->store, "a", &out)); /* a multipart checksum is ignored */
    OK(objstore_get(r->store, "a", &out));
    assert_int_equal(out.len, 9);
    tc_buf_deinit(&out);
    stop_servers(r);
    rig_free(r);
}

/* ---- redirects, sessions */

static void test_redirect_is_followed_once(void **state) {
    (void)state;
    struct rig *r = rig_new();
    char head[128], host[64];
    (void)snprintf(head, sizeof head,
                   "Location: http://127.0.0.1:%u/b/t/a?rk=1\r\nx-amz-bucket-region: eu-west-1\r\n",
                   r->other.port);
    canned_reply(&r->server, CANNED_KEEP_OPEN, "307 Temporary Redirect", head,
                 ERROR("TemporaryRedirect"));
    canned_reply(&r->other, CANNED_KEEP_OPEN, "200 OK", ETAG, "");
    add_response(r, "200 OK", "");
    start_servers(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("content")));
    OK(objstore_put(r->store, "b", TC_SLICE_LIT("content")));
    stop_servers(r);
    (void)snprintf(host, sizeof host, "Host: 127.0.0.1:%u\r\n", r->other.port);
    expect_substring(recorded_request(&r->other, 0), "PUT /b/t/a?rk=1 ");
    expect_substring(recorded_request(&r->other, 0), host);
    expect_substring(recorded_request(&r->other, 0),
                     "/eu-west-1/s3/aws4_request"); /* signed for the new region */
    expect_substring(recorded_request(&r->other, 0), "\r\n\r\ncontent");
    expect_substring(recorded_request(&r->server, 1), "PUT /b/t/b ");
    rig_free(r);
}

static void test_redirect_to_another_host_is_rejected(void **state) {
    (void)state;
    struct rig *r = rig_new();
    char head[128];
    (void)snprintf(head, sizeof head, "Location: http://localhost:%u/b/t/a\r\n", r->other.port);
    canned_reply(&r->server, CANNED_KEEP_OPEN, "307 Temporary Redirect", head,
                 ERROR("TemporaryRedirect"));
    start_servers(r);
    assert_int_equal(objstore_put(r->store, "a", TC_SLICE_LIT("x")), TC_EUNAVAILABLE);
    expect_substring(objstore_error_text(r->store, TC_EUNAVAILABLE),
                     "not allowed for this endpoint");
    stop_servers(r);
    assert_int_equal(r->other.connection_count, 0);
    rig_free(r);
}

void test_redirect_hosts(void **state) {
    (void)state;
    static const struct {
        const char *endpoint, *to;
        bool may;
    } CASES[] = {
        {"s3.amazonaws.com", "b.s3.eu-west-1.amazonaws.com", true},
        {"s3.amazonaws.com", "b.s3-eu-west-1.amazonaws.com", true},
        {"s3.us-east-1.amazonaws.com", "s3.dualstack.eu-west-1.amazonaws.com", true},
        {"s3.amazonaws.com", "s3.AMAZONAWS.com", true},
        {"s3.amazonaws.com", "s3-1.eu-west-1.elb.amazonaws.com", false},
        {"s3.amazonaws.com", "ec2-1-2-3-4.compute-1.amazonaws.com", false},
        {"s3.amazonaws.com", "s3.amazonaws.com.example.org", false},
        {"s3.example.org", "b.s3.example.org", true},
        {"s3.example.org", "bs3.example.org", false},
        {"s3.example.org", "other.example.org", false},
        {"s3.example.org", "10.0.0.1", false},
        {"10.0.0.1", "10.0.0.1", true},
        {"0.0.1", "10.0.0.1", false},
        {"127.0.0.1", "localhost", false},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++)
        if (s3__may_redirect(CASES[i].endpoint, CASES[i].to) != CASES[i].may)
            fail_msg("from %s to %s", CASES[i].endpoint, CASES[i].to);
}

static void test_session(void **state) {
    (void)state;
    struct rig *r = rig_new();
    add_response(r, "200 OK", "");
    (void)snprintf(r->credentials.key.token, sizeof r->credentials.key.token, "session/+=");
    start_servers(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("x")));
    stop_servers(r);
    expect_substring(recorded_request(&r->server, 0), "x-amz-security-token: session/+=\r\n");
    expect_substring(recorded_request(&r->server, 0),
                     "x-amz-date;x-amz-security-token,"); /* signed */
    rig_free(r);
}

static void test_ignored_range_and_if_match(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf got = {0};
    const struct tc_slice text = TC_SLICE_LIT("xy");
    add_response(r, "200 OK", "xy"); /* the whole object, which has the length of the range */
    add_response(r, "200 OK", "");
    add_response(r, "412 Precondition Failed", ERROR("PreconditionFailed"));
    add_response(r, "204 No Content", "");
    add_response(r, "200 OK", ""); /* If-Match is ignored only for the deleted probe object */
    start_servers(r);
    assert_int_equal(objstore_get_range(r->store, "a", 1, 2, &got), TC_EINTERNAL);
    assert_null(got.data);
    assert_int_equal(objstore_replace(r->store, "a", &text, text), TC_EUNSUPPORTED);
    stop_servers(r);
    rig_free(r);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pages),
        cmocka_unit_test(test_invalid_pages),
        cmocka_unit_test(test_errors),
        cmocka_unit_test(test_credentials_text),
        cmocka_unit_test(test_credentials_order),
        cmocka_unit_test(test_credentials_file_is_read_again),
        cmocka_unit_test(test_redirect_hosts),
        cmocka_unit_test(test_error_inside_a_200),
        cmocka_unit_test(test_listing_continues_after_empty_pages),
        cmocka_unit_test(test_listings_without_progress),
        cmocka_unit_test(test_own_put_exists),
        cmocka_unit_test(test_permanent_errors),
        cmocka_unit_test(test_signed_by_the_servers_clock),
        cmocka_unit_test(test_transient_errors),
        cmocka_unit_test(test_not_found_must_name_the_object),
        cmocka_unit_test(test_response_from_a_captive_portal),
        cmocka_unit_test(test_which_refusals_of_a_bucket_are_final),
        cmocka_unit_test(test_checksums),
        cmocka_unit_test(test_redirect_is_followed_once),
        cmocka_unit_test(test_redirect_to_another_host_is_rejected),
        cmocka_unit_test(test_session),
        cmocka_unit_test(test_ignored_range_and_if_match),
        cmocka_unit_test(test_role_addresses),
        cmocka_unit_test(test_role_responses),
        cmocka_unit_test(test_role_renewal),
        cmocka_unit_test(test_role_failures),
        cmocka_unit_test(test_role_is_shared_by_threads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
