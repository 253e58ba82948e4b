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
    struct archive_credentials credentials;
    struct objstore *store;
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

static void reply(struct rig *r, const char *status, const char *body) {
    canned_reply(&r->server, CANNED_WHOLE, status, ETAG, body);
}

/* Call this after adding the responses. */
static void start(struct rig *r) {
    char endpoint[64];
    (void)snprintf(endpoint, sizeof endpoint, "http://127.0.0.1:%u", r->server.port);
    struct objstore_s3_config config = {.endpoint = endpoint,
                                        .bucket = "b",
                                        .region = "us-east-1",
                                        .prefix = "t/",
                                        .credentials = &r->credentials,
                                        .deadline_ms = 20000,
                                        .clock = &r->clock.clock};
    OK(objstore_s3_new(&config, &r->store));
    canned_start(&r->server);
    canned_start(&r->other);
}

static void stop(struct rig *r) {
    objstore_free(r->store);
    canned_stop(&r->server);
    canned_stop(&r->other);
}

static const char *request(const struct canned *c, size_t i) {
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

static void has(const char *text, const char *part) {
    if (strstr(text, part) == NULL)
        fail_msg("\"%s\" is not in \"%s\"", part, text);
}

static void join(void *user, const char *key, uint64_t size_bytes) {
    tc_buf_printf(user, "%s=%llu,", key, (unsigned long long)size_bytes);
}

static void expect_list(struct rig *r, const char *want, bool want_more) {
    struct tc_buf got = {0};
    bool more = !want_more;
    OK(objstore_list(r->store, "g/", NULL, join, &got, &more));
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
    reply(r, "200 OK", ERROR("InternalError"));
    reply(r, "200 OK", "<ListBucketResult>" WHOLE); /* truncated */
    reply(r, "200 OK", LISTING(KEY("g/a") WHOLE));
    reply(r, "200 OK", ERROR("AccessDenied"));
    start(r);
    expect_list(r, "g/a=1,", false);
    assert_int_equal(objstore_list(r->store, "g/", NULL, join, NULL, &more), TC_EAUTH);
    has(objstore_why(r->store, TC_EAUTH),
        "GET returned 200 AccessDenied (told): grant the access key s3:");
    stop(r);
    rig_free(r);
}

static void test_empty_pages_go_on(void **state) {
    (void)state;
    struct rig *r = rig_new();
    reply(
        r, "200 OK",
        LISTING(
            "<IsTruncated>true</IsTruncated><NextContinuationToken>a/+b</NextContinuationToken>"));
    reply(r, "200 OK", /* only keys that are not Tercet's */
          LISTING(KEY("g/x y") "<IsTruncated>true</IsTruncated>"
                               "<NextContinuationToken>c</NextContinuationToken>"));
    reply(r, "200 OK",
          LISTING(KEY("g/z") "<IsTruncated>true</IsTruncated>"
                             "<NextContinuationToken>d</NextContinuationToken>"));
    start(r);
    expect_list(r, "g/z=1,", true);
    stop(r);
    has(request(&r->server, 1),
        "GET /b?continuation-token=a%2F%2Bb&list-type=2&max-keys=1000&prefix=t%2Fg%2F ");
    has(request(&r->server, 2), "?continuation-token=c&");
    rig_free(r);
}

static void test_listings_that_lead_nowhere(void **state) {
    (void)state;
    struct rig *r = rig_new();
    bool more = false;
    struct tc_buf got = {0};
    reply(r, "200 OK", LISTING("<IsTruncated>true</IsTruncated>"));
    reply(r, "200 OK", LISTING(KEY("g/a") WHOLE));
    start(r);
    assert_int_equal(objstore_list(r->store, "g/", NULL, join, &got, &more), TC_EUNAVAILABLE);
    has(objstore_why(r->store, TC_EUNAVAILABLE), "has no new continuation token");
    assert_int_equal(objstore_list(r->store, "g/", "g/a", join, &got, &more), TC_EUNAVAILABLE);
    has(objstore_why(r->store, TC_EUNAVAILABLE), "begins before the requested start key");
    assert_int_equal(got.len, 0);
    stop(r);
    rig_free(r);
}

/* ---- puts */

/* The put reuses the first call's connection. The server stores the object and closes the
 * connection without responding, so libcurl resends the request. */
static void test_own_put_exists(void **state) {
    (void)state;
    struct rig *r = rig_new();
    reply(r, "200 OK", LISTING(WHOLE));
    canned_reply(&r->server, CANNED_SILENT, "", "", "");
    reply(r, "412 Precondition Failed", ERROR("PreconditionFailed"));
    reply(r, "200 OK", "mine");
    reply(r, "412 Precondition Failed", ERROR("PreconditionFailed"));
    reply(r, "200 OK", "theirs");
    start(r);
    expect_list(r, "", false);
    OK(objstore_put(r->store, "g/a", TC_SLICE_LIT("mine")));
    assert_int_equal(objstore_put(r->store, "g/a", TC_SLICE_LIT("mine")), TC_EEXISTS);
    stop(r);
    has(request(&r->server, 1), "PUT /b/t/g/a ");
    has(request(&r->server, 2), "PUT /b/t/g/a ");
    has(request(&r->server, 2), "if-none-match: *");
    rig_free(r);
}

/* Run one put against one response, and check the result. */
static void put_once(const char *status, const char *head, const char *body, tc_err want,
                     const char *why) {
    struct rig *r = rig_new();
    canned_reply(&r->server, CANNED_WHOLE, status, head, body);
    start(r);
    assert_int_equal(objstore_put(r->store, "a", TC_SLICE_LIT("x")), want);
    has(objstore_why(r->store, want), why);
    stop(r);
    rig_free(r);
}

/* An error that only an operator can fix is not retried, and its message says what to do. */
static void test_refusals(void **state) {
    (void)state;
    put_once(
        "400 Bad Request", "", ERROR("ExpiredToken"), TC_EAUTH,
        "PUT returned 400 ExpiredToken (told): the session has expired; provide new credentials");
    put_once("403 Forbidden", "", ERROR("RequestTimeTooSkewed"), TC_EAUTH,
             "correct this machine's clock");
    put_once("403 Forbidden", "", "", TC_EAUTH,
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
    canned_reply(&r->server, CANNED_WHOLE, "403 Forbidden",
                 "Date: Tue, 02 Jan 2035 03:04:05 GMT\r\n", ERROR("RequestTimeTooSkewed"));
    reply(r, "200 OK", "");
    reply(r, "200 OK", "");
    start(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("x")));
    OK(objstore_put(r->store, "b", TC_SLICE_LIT("x")));
    stop(r);
    has(request(&r->server, 1), "x-amz-date: 20350102T0304");
    has(request(&r->server, 2), "x-amz-date: 20350102T0304");
    rig_free(r);
}

static void test_passing_faults(void **state) {
    (void)state;
    struct rig *r = rig_new();
    canned_reply(&r->server, CANNED_CLOSE, "400 Bad Request", "", ERROR("RequestTimeout"));
    reply(r, "400 Bad Request", ERROR("BadDigest"));
    reply(r, "409 Conflict", ERROR("ConditionalRequestConflict"));
    reply(r, "503 Slow Down", ERROR("SlowDown"));
    reply(r, "200 OK", ERROR("InternalError"));
    reply(r, "200 OK", "");
    start(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("x")));
    stop(r);
    rig_free(r);
}

/* ---- reads */

static void test_absent_is_said(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf out = {0};
    reply(r, "404 Not Found", ERROR("NoSuchKey"));
    reply(r, "404 Not Found", "");
    reply(r, "404 Not Found", ERROR("NoSuchBucket"));
    start(r);
    assert_int_equal(objstore_get(r->store, "a", &out), TC_ENOTFOUND);
    assert_int_equal(objstore_get(r->store, "a", &out), TC_EUNAVAILABLE);
    assert_int_equal(objstore_get(r->store, "a", &out), TC_EUNAVAILABLE);
    stop(r);
    rig_free(r);
}

/* A captive portal's response is neither taken for an object nor for a successful put. */
static void test_something_else_answers(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf out = {0};
    for (int i = 0; i < 6 + 1 + 1; i++)
        canned_reply(&r->server, CANNED_WHOLE, "200 OK", i == 7 ? ETAG : "",
                     "<html>Welcome</html>");
    reply(r, "200 OK", "content");
    start(r);
    assert_int_equal(objstore_put(r->store, "a", TC_SLICE_LIT("x")), TC_EUNAVAILABLE);
    has(objstore_why(r->store, TC_EUNAVAILABLE),
        "PUT returned 200: the response is not from an S3 server");
    /* After six failed attempts the next call makes only one. A response with an ETag is an
     * object. */
    assert_int_equal(objstore_get(r->store, "a", &out), TC_EUNAVAILABLE);
    OK(objstore_get(r->store, "a", &out));
    OK(objstore_get(r->store, "a", &out));
    tc_buf_deinit(&out);
    stop(r);
    rig_free(r);
}

static void test_checksums(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf out = {0};
    char right[9], head[96];
    s3__crc32c(TC_SLICE_LIT("abc"), right);
    (void)snprintf(head, sizeof head, ETAG "x-amz-checksum-crc32c: %s\r\n", right);
    canned_reply(&r->server, CANNED_WHOLE, "200 OK", head, "abc");
    canned_reply(&r->server, CANNED_WHOLE, "200 OK", head, "abd");
    canned_reply(&r->server, CANNED_WHOLE, "200 OK", ETAG "x-amz-checksum-crc32c: AAAAAA==-3\r\n",
                 "abc");
    canned_reply(&r->server, CANNED_WHOLE, "200 OK",
                 ETAG "x-amz-checksum-crc32c: AAAAAA==\r\nx-amz-checksum-type: COMPOSITE\r\n",
                 "abc");
    start(r);
    OK(objstore_get(r->store, "a", &out));
    assert_int_equal(objstore_get(r->store, "a", &out), TC_ECORRUPT);
    OK(objstore_get(r->store, "a", &out)); /* a multipart checksum is ignored */
    OK(objstore_get(r->store, "a", &out));
    assert_int_equal(out.len, 9);
    tc_buf_deinit(&out);
    stop(r);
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
    canned_reply(&r->server, CANNED_WHOLE, "307 Temporary Redirect", head,
                 ERROR("TemporaryRedirect"));
    canned_reply(&r->other, CANNED_WHOLE, "200 OK", ETAG, "");
    reply(r, "200 OK", "");
    start(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("content")));
    OK(objstore_put(r->store, "b", TC_SLICE_LIT("content")));
    stop(r);
    (void)snprintf(host, sizeof host, "Host: 127.0.0.1:%u\r\n", r->other.port);
    has(request(&r->other, 0), "PUT /b/t/a?rk=1 ");
    has(request(&r->other, 0), host);
    has(request(&r->other, 0), "/eu-west-1/s3/aws4_request"); /* signed for the new region */
    has(request(&r->other, 0), "\r\n\r\ncontent");
    has(request(&r->server, 1), "PUT /b/t/b ");
    rig_free(r);
}

static void test_redirect_elsewhere_is_refused(void **state) {
    (void)state;
    struct rig *r = rig_new();
    char head[128];
    (void)snprintf(head, sizeof head, "Location: http://localhost:%u/b/t/a\r\n", r->other.port);
    canned_reply(&r->server, CANNED_WHOLE, "307 Temporary Redirect", head,
                 ERROR("TemporaryRedirect"));
    start(r);
    assert_int_equal(objstore_put(r->store, "a", TC_SLICE_LIT("x")), TC_EUNAVAILABLE);
    has(objstore_why(r->store, TC_EUNAVAILABLE), "not allowed for this endpoint");
    stop(r);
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
    reply(r, "200 OK", "");
    (void)snprintf(r->credentials.key.token, sizeof r->credentials.key.token, "session/+=");
    start(r);
    OK(objstore_put(r->store, "a", TC_SLICE_LIT("x")));
    stop(r);
    has(request(&r->server, 0), "x-amz-security-token: session/+=\r\n");
    has(request(&r->server, 0), "x-amz-date;x-amz-security-token,"); /* signed */
    rig_free(r);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_pages),
        cmocka_unit_test(test_pages_that_are_none),
        cmocka_unit_test(test_errors),
        cmocka_unit_test(test_credentials_text),
        cmocka_unit_test(test_credentials_order),
        cmocka_unit_test(test_credentials_file_is_read_again),
        cmocka_unit_test(test_redirect_hosts),
        cmocka_unit_test(test_error_inside_a_200),
        cmocka_unit_test(test_empty_pages_go_on),
        cmocka_unit_test(test_listings_that_lead_nowhere),
        cmocka_unit_test(test_own_put_exists),
        cmocka_unit_test(test_refusals),
        cmocka_unit_test(test_signed_by_the_servers_clock),
        cmocka_unit_test(test_passing_faults),
        cmocka_unit_test(test_absent_is_said),
        cmocka_unit_test(test_something_else_answers),
        cmocka_unit_test(test_checksums),
        cmocka_unit_test(test_redirect_is_followed_once),
        cmocka_unit_test(test_redirect_elsewhere_is_refused),
        cmocka_unit_test(test_session),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
