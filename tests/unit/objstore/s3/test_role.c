/* Roles. Only the tests with a rig make requests, and only to the rig's loopback server. */
#include "test_s3.h"

#include "canned.h"
#include "env/sim/sim.h"
#include "objstore/role.h"

#include <stdio.h>
#include <stdlib.h>

#define WEB             "AWS_WEB_IDENTITY_TOKEN_FILE", "token", "AWS_ROLE_ARN", "arn:role/a+b"
#define FULL            "AWS_CONTAINER_CREDENTIALS_FULL_URI"
#define RELATIVE        "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
#define SET(...)        (variables = (const char *const[]){__VA_ARGS__, NULL})
#define HAS(text, part) assert_non_null(strstr((const char *)(text), part))
#define DATE            "Date: Tue, 01 Jan 2030 00:00:00 GMT\r\n"
#define IN_AN_HOUR      "2030-01-01T01:00:00Z"
#define XML(id)                                                                                    \
    "<R><Credentials><AccessKeyId>" id "</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"        \
    "<SessionToken>t</SessionToken><Expiration>" IN_AN_HOUR "</Expiration></Credentials></R>"
#define JSON(id, time)                                                                             \
    "{\"AccessKeyId\":\"" id "\",\"SecretAccessKey\":\"s\",\"Token\":\"t\",\"Expiration\":\"" time \
    "\"}"

static const char *const *variables; /* name, value, ... NULL */

static const char *variable(const char *name) {
    for (size_t i = 0; variables[i]; i += 2)
        if (strcmp(variables[i], name) == 0)
            return variables[i + 1];
    return NULL;
}

void test_role_addresses(void **state) {
    (void)state;
    static const struct {
        const char *url; /* "" if the variables are rejected */
        const char *variables[9];
    } CASES[] = {
        {"https://sts.amazonaws.com", {WEB, FULL, "https://agent"}},
        {"https://sts.eu-west-1.amazonaws.com",
         {WEB, "AWS_REGION", "eu-west-1", "AWS_DEFAULT_REGION", "x"}},
        {"https://sts.cn-north-1.amazonaws.com.cn", {WEB, "AWS_DEFAULT_REGION", "cn-north-1"}},
        {"http://b", {WEB, "AWS_ENDPOINT_URL", "http://a", "AWS_ENDPOINT_URL_STS", "http://b"}},
        {"http://a", {WEB, "AWS_ENDPOINT_URL", "http://a"}},
        {"", {WEB, "AWS_REGION", "example.org/"}},
        {"", {WEB, "AWS_ENDPOINT_URL_STS", "file:///token"}},
        {"", {"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}},
        {"http://169.254.170.2/v2/id", {RELATIVE, "/v2/id", FULL, "https://agent"}},
        {"", {RELATIVE, "@example.org/"}},
        {"http://169.254.170.23/v1", {FULL, "http://169.254.170.23/v1"}},
        {"http://[fd00:ec2::23]/v1", {FULL, "http://[fd00:ec2::23]/v1"}},
        {"http://127.1.2.3:80", {FULL, "http://127.1.2.3:80"}},
        {"http://[::1]:80", {FULL, "http://[::1]:80"}},
        {"http://localhost", {FULL, "http://localhost"}},
        {"https://example.org", {FULL, "https://example.org"}},
        {"", {FULL, "http://example.org"}},
        {"", {FULL, "http://169.254.170.24"}},
        {"", {FULL, "http://127.0.0.1.example.org"}},
        {"", {FULL, "http://localhost:80@example.org"}},
        {"", {FULL, "ftp://localhost"}},
    };
    const struct objstore_credentials c = {.variable = variable};
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        struct role_provider p;
        variables = CASES[i].variables;
        assert_string_equal(role__provider(&c, &p) ? "" : p.url, CASES[i].url);
    }
}

void test_role_responses(void **state) {
    (void)state;
    static const char *const CASES[][2] = {
        {JSON("a", "1970-01-01T00:01:00Z"), ""},
        {JSON("a", "1970-01-01T02:01:00.123456+02:00"), ""},
        {JSON("a", "1970-01-01T00:01:00"), "Expiration"},
        {JSON("a\\r\\nHost: b", IN_AN_HOUR), "AccessKeyId"},
        {JSON("a\\u0000", IN_AN_HOUR), "AccessKeyId"},
        {"{\"AccessKeyId\":\"a\"}", "SecretAccessKey"},
        {XML("a</AccessKeyId><AccessKeyId>b"), "AccessKeyId"},
        {"<Truncated>" XML("a"), "AccessKeyId"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        struct archive_key key;
        int64_t expiration_s = 0;
        const enum role_kind kind = CASES[i][0][0] == '<' ? ROLE_WEB_IDENTITY : ROLE_CONTAINER;
        const char *invalid = role__parse(kind, tc_slice_str(CASES[i][0]), &key, &expiration_s);
        assert_string_equal(invalid ? invalid : "", CASES[i][1]);
        assert_true(invalid || expiration_s == 60);
    }
}

struct rig {
    struct canned server;
    char url[64];
    struct sim_fs *disk;
    struct sim_clock clock; /* its wall time is decades behind the server's */
    struct objstore_role role;
    struct objstore_credentials c;
};

static struct rig *rig_new(void) {
    struct rig *r = calloc(1, sizeof *r);
    canned_open(&r->server);
    snprintf(r->url, sizeof r->url, "http://127.0.0.1:%u/path", r->server.port);
    r->disk = sim_fs_new(1);
    sim_clock_init(&r->clock, 0, 1);
    r->role = (struct objstore_role)ROLE_INITIALIZER;
    r->c = (struct objstore_credentials){
        .fs = sim_fs_fs(r->disk), .clock = &r->clock.clock, .variable = variable, .role = &r->role};
    return r;
}

static void rig_free(struct rig *r) {
    variables = NULL;
    canned_free(&r->server);
    sim_fs_free(r->disk);
    free(r);
}

static void reply(struct rig *r, const char *status, const char *body) {
    canned_reply(&r->server, CANNED_CLOSE, status, DATE, body);
}

/* Check the key's id after a success, and otherwise a part of the explanation. */
static void expect_at(struct rig *r, uint64_t now_s, tc_err err, const char *text) {
    r->clock.now_ns = now_s * 1000000000;
    assert_int_equal(objstore_credentials_refresh(&r->c), err);
    HAS(err == TC_OK ? r->c.key.id : r->c.why, text);
}

static void note_report(void *reports, const char *why, uint64_t left_s) {
    HAS(why, "cannot get web identity credentials");
    tc_buf_printf(reports, "%u ", (unsigned)left_s);
}

void test_role_renewal(void **state) {
    (void)state;
    struct rig *r = rig_new();
    struct tc_buf reports = {0};
    r->role.report = note_report;
    r->role.report_user = &reports;
    SET(WEB, "AWS_ENDPOINT_URL_STS", r->url);
    reply(r, "200 OK", XML("first"));
    reply(r, "503 Unavailable", "");
    reply(r, "200 OK", XML("second"));
    reply(r, "200 OK", "<R><AccessKeyId>partial</AccessKeyId></R>");
    reply(r, "403 Forbidden",
          "<R><Error><Code>AccessDenied</Code><Message>no</Message></Error></R>");
    reply(r, "200 OK", XML("third"));
    reply(r, "200 OK", XML("fourth"));
    canned_start(&r->server);
    write_text(r->c.fs, "token", "a&b\n");
    expect_at(r, 0, TC_OK, "first");
    expect_at(r, 2699, TC_OK, "first");
    expect_at(r, 2700, TC_OK, "first"); /* the renewal fails */
    expect_at(r, 2729, TC_OK, "first");
    write_text(r->c.fs, "token", "rotated");
    expect_at(r, 2730, TC_OK, "second");
    expect_at(r, 6329, TC_OK, "second");
    expect_at(r, 6330, TC_EUNAVAILABLE, "status 403: AccessDenied: no");
    expect_at(r, 6330, TC_EUNAVAILABLE, "AccessDenied"); /* without a request */
    expect_at(r, 6332, TC_OK, "third");
    assert_false(objstore_credentials_reload(&r->c));
    expect_at(r, 6362, TC_OK, "third");
    assert_true(objstore_credentials_reload(&r->c));
    canned_stop(&r->server);
    assert_int_equal(r->server.request_count, 7);
    HAS(r->server.requests[0].data,
        "&RoleArn=arn%3Arole%2Fa%2Bb&RoleSessionName=tercet&WebIdentityToken=a%26b");
    HAS(r->server.requests[2].data, "WebIdentityToken=rotated");
    assert_true(tc_slice_eq(tc_buf_slice(&reports), TC_SLICE_LIT("900 1 ")));
    tc_buf_deinit(&reports);
    rig_free(r);
}

void test_role_failures(void **state) {
    (void)state;
    struct rig *r = rig_new();
    SET(FULL, r->url, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "token",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN", "unused");
    reply(r, "401 Unauthorized", "{\"code\":\"Bad\",\"message\":\"hush-0123456789ab... is bad\"}");
    reply(r, "404 Not Found", "no association\n");
    reply(r, "200 OK", JSON("old", "2029-12-31T23:59:59Z"));
    reply(r, "200 OK", JSON("brief", "2030-01-01T00:01:00Z"));
    reply(r, "200 OK", JSON("next", IN_AN_HOUR));
    canned_start(&r->server);
    expect_at(r, 0, TC_EAUTH, "cannot read the token file token");
    write_text(r->c.fs, "token", "two\nlines");
    expect_at(r, 2, TC_EAUTH, "must be one line");
    write_text(r->c.fs, "token", "hush-0123456789abcdef\n");
    expect_at(r, 4, TC_EAUTH, "status 401: Bad");
    assert_null(strstr(r->c.why, "hush"));
    expect_at(r, 6, TC_EUNAVAILABLE, "status 404: no association");
    expect_at(r, 8, TC_EUNAVAILABLE, "expired credentials");
    expect_at(r, 10, TC_OK, "brief");
    expect_at(r, 39, TC_OK, "brief");
    expect_at(r, 40, TC_OK, "next");
    canned_stop(&r->server);
    HAS(r->server.requests[0].data, "GET /path ");
    HAS(r->server.requests[0].data, "Authorization: hush-0123456789abcdef\r\n");
    rig_free(r);
}

static void *refresh(void *credentials) {
    return objstore_credentials_refresh(credentials) == TC_OK ? credentials : NULL;
}

void test_role_is_shared_by_threads(void **state) {
    (void)state;
    enum {
        THREADS = 8
    };
    pthread_t threads[THREADS];
    struct objstore_credentials copies[THREADS];
    struct rig *r = rig_new();
    SET(FULL, r->url);
    reply(r, "200 OK", JSON("shared", IN_AN_HOUR));
    canned_start(&r->server);
    for (size_t i = 0; i < THREADS; i++) {
        copies[i] = r->c;
        assert_int_equal(pthread_create(&threads[i], NULL, refresh, &copies[i]), 0);
    }
    for (size_t i = 0; i < THREADS; i++) {
        pthread_join(threads[i], NULL);
        assert_string_equal(copies[i].key.id, "shared");
    }
    canned_stop(&r->server);
    assert_int_equal(r->server.request_count, 1);
    rig_free(r);
}
