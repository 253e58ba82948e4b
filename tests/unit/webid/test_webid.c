/* Tokens, and the key cache with a key file. tests/integration/access covers discovery. */
#include "../../common/base64url.h"
#include "iam/webid/webid.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>

#include <cmocka.h>

#define ISSUER       "https://issuer.invalid"
#define KEYS_FILE    "keys.json"
#define RS256        "{\"alg\":\"RS256\",\"kid\":\"k\"}"
#define ES256        "{\"alg\":\"ES256\",\"kid\":\"k\"}"
#define CLAIMS(more) "{\"iss\":\"" ISSUER "\",\"sub\":\"pod\"," more "}"
#define VALID        CLAIMS("\"aud\":\"tercet\",\"exp\":1001")

static EVP_PKEY *rsa, *ec, *other_ec;
static struct webid *webid;
static thread_local struct webid_diag diag;
static uint64_t now_s;

static void append_parameter(struct tc_buf *out, const char *member, EVP_PKEY *key,
                             const char *name, int len) {
    BIGNUM *value = NULL;
    uint8_t bytes[256];
    assert_true(EVP_PKEY_get_bn_param(key, name, &value));
    assert_int_equal(BN_bn2binpad(value, bytes, len), len);
    tc_buf_printf(out, ",\"%s\":\"", member);
    append_base64url(out, tc_slice(bytes, (size_t)len));
    tc_buf_append_u8(out, '"');
    BN_free(value);
}

static void write_keys(struct tc_slice text) {
    FILE *file = fopen(KEYS_FILE, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(text.data, 1, text.len, file), text.len);
    assert_int_equal(fclose(file), 0);
}

static void publish(EVP_PKEY *key, const char *members) {
    struct tc_buf out = {0};
    tc_buf_printf(&out, "\xef\xbb\xbf{\"keys\":[{\"kty\":\"OKP\"},{%s\"kid\":\"k\",", members);
    if (EVP_PKEY_is_a(key, "RSA")) {
        tc_buf_append_str(&out, "\"kty\":\"RSA\",\"e\":\"AQAB\"");
        append_parameter(&out, "n", key, OSSL_PKEY_PARAM_RSA_N, 256);
    } else {
        tc_buf_append_str(&out, "\"kty\":\"EC\",\"crv\":\"P-256\"");
        append_parameter(&out, "x", key, OSSL_PKEY_PARAM_EC_PUB_X, 32);
        append_parameter(&out, "y", key, OSSL_PKEY_PARAM_EC_PUB_Y, 32);
    }
    tc_buf_append_str(&out, "}]}\r\n");
    write_keys(tc_buf_slice(&out));
    tc_buf_deinit(&out);
}

static void start(EVP_PKEY *key) {
    webid_free(webid);
    publish(key, "");
    assert_int_equal(webid_new(ISSUER ";keys-file=" KEYS_FILE, &webid, &diag), TC_OK);
}

/* `text` ends with the second dot. */
static void append_signature(struct tc_buf *text, EVP_PKEY *key) {
    uint8_t bytes[256];
    size_t len = sizeof bytes;
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    assert_int_equal(EVP_DigestSignInit(ctx, NULL, EVP_sha256(), NULL, key), 1);
    assert_int_equal(EVP_DigestSign(ctx, bytes, &len, text->data, text->len - 1), 1);
    EVP_MD_CTX_free(ctx);
    if (EVP_PKEY_is_a(key, "EC")) {
        const uint8_t *der = bytes;
        ECDSA_SIG *pair = d2i_ECDSA_SIG(NULL, &der, (long)len);
        BN_bn2binpad(ECDSA_SIG_get0_r(pair), bytes, 32);
        BN_bn2binpad(ECDSA_SIG_get0_s(pair), bytes + 32, 32);
        ECDSA_SIG_free(pair);
        len = 64;
    }
    append_base64url(text, tc_slice(bytes, len));
}

static struct tc_buf new_token(const char *header, const char *claims, EVP_PKEY *key) {
    struct tc_buf text = {0};
    append_base64url(&text, tc_slice_str(header));
    tc_buf_append_u8(&text, '.');
    append_base64url(&text, tc_slice_str(claims));
    tc_buf_append_u8(&text, '.');
    if (key)
        append_signature(&text, key);
    return text;
}

static enum webid_result check_text(struct tc_slice text) {
    const struct tc_slice audiences[] = {TC_SLICE_LIT("sts"), TC_SLICE_LIT("tercet")};
    const struct webid_expected expected = {.issuer = TC_SLICE_LIT(ISSUER),
                                            .audiences = audiences,
                                            .audience_count = 2,
                                            .wall_s = 1000,
                                            .now_ns = now_s * 1000000000};
    struct tc_arena arena = {0};
    struct webid_token token;
    struct tc_slice audience;
    enum webid_result result = webid_parse(text, &arena, &token, &diag);
    if (result == WEBID_OK)
        result = webid_verify(webid, &token, &expected, &audience, &diag);
    if (result == WEBID_OK)
        assert_true(tc_slice_eq(audience, audiences[1]));
    tc_arena_deinit(&arena);
    return result;
}

static enum webid_result check(const char *header, const char *claims, EVP_PKEY *key) {
    struct tc_buf text = new_token(header, claims, key);
    tc_buf_append_str(&text, "\r\n");
    const enum webid_result result = check_text(tc_buf_slice(&text));
    tc_buf_deinit(&text);
    return result;
}

static void expect_invalid(const char *header, const char *claims, EVP_PKEY *key, const char *why) {
    if (check(header, claims, key) != WEBID_INVALID || strstr(diag.message, why) == NULL)
        fail_msg("%s %s: expected '%s'", header, claims, why);
}

static void claims_are_checked(void **state) {
    (void)state;
    start(ec);
    assert_int_equal(check(ES256, VALID, ec), WEBID_OK);
    assert_int_equal(
        check(ES256, CLAIMS("\"aud\":[\"a\",\"tercet\"],\"exp\":2e3,\"nbf\":1060"), ec), WEBID_OK);
    assert_int_equal(check(ES256, CLAIMS("\"aud\":\"tercet\",\"exp\":1000"), ec), WEBID_EXPIRED);
    expect_invalid(ES256, CLAIMS("\"aud\":\"tercet\",\"exp\":2000,\"nbf\":1061"), ec, "yet");
    expect_invalid(ES256, CLAIMS("\"aud\":\"tercet\",\"exp\":2000,\"iat\":1061"), ec, "yet");
    expect_invalid(ES256, CLAIMS("\"aud\":\"tercet\""), ec, "(exp)");
    expect_invalid(ES256, CLAIMS("\"aud\":\"tercet\",\"exp\":-1"), ec, "(exp)");
    expect_invalid(ES256, CLAIMS("\"aud\":\"tercet2\",\"exp\":2000"), ec, "audience");
    expect_invalid(ES256, CLAIMS("\"aud\":[],\"exp\":2000"), ec, "(aud)");
    expect_invalid(ES256, CLAIMS("\"aud\":\"tercet\",\"exp\":2000,\"s\\u0075b\":\"x\""), ec, "JWT");
    expect_invalid(ES256, "{\"iss\":\"" ISSUER "\",\"sub\":\"a\\u0000b\"}", ec, "(sub)");
    expect_invalid(ES256,
                   "{\"iss\":\"" ISSUER "/x\",\"sub\":\"a\",\"aud\":\"tercet\",\"exp\":2000}", ec,
                   "Incorrect token issuer");
}

static void only_the_algorithm_of_the_key_is_accepted(void **state) {
    (void)state;
    start(rsa);
    assert_int_equal(check(RS256, VALID, rsa), WEBID_OK);
    assert_int_equal(check("{\"alg\":\"RS256\"}", VALID, rsa), WEBID_OK);
    expect_invalid(RS256, VALID, NULL, "no signature");
    expect_invalid("{\"alg\":\"none\"}", VALID, NULL, "RS256 or ES256");
    expect_invalid("{\"alg\":\"HS256\"}", VALID, rsa, "RS256 or ES256");
    expect_invalid("{\"alg\":\"RS256\",\"crit\":[\"b64\"]}", VALID, rsa, "crit");
    expect_invalid("{\"alg\":\"RS256\",\"kid\":\"other\"}", VALID, rsa, "does not match");
    expect_invalid(ES256, VALID, rsa, "does not match");
}

static void every_change_invalidates_a_token(void **state) {
    (void)state;
    for (int is_rsa = 0; is_rsa < 2; is_rsa++) {
        start(is_rsa ? rsa : ec);
        struct tc_buf text = is_rsa ? new_token(RS256, VALID, rsa) : new_token(ES256, VALID, ec);
        for (size_t i = 0; i < text.len; i++) {
            assert_int_equal(check_text(tc_slice(text.data, i)), WEBID_INVALID);
            text.data[i] ^= 1;
            assert_int_equal(check_text(tc_buf_slice(&text)), WEBID_INVALID);
            text.data[i] ^= 1;
        }
        assert_int_equal(check_text(tc_buf_slice(&text)), WEBID_OK);
        uint8_t *signature = (uint8_t *)memrchr(text.data, '.', text.len) + 1;
        memset(signature, 'A', (size_t)(text.data + text.len - signature)); /* all zeros */
        assert_int_equal(check_text(tc_buf_slice(&text)), WEBID_INVALID);
        tc_buf_deinit(&text);
    }
}

static void keys_are_reloaded_at_a_limited_rate(void **state) {
    (void)state;
    start(ec);
    assert_int_equal(check(ES256, VALID, ec), WEBID_OK);
    publish(other_ec, "");
    now_s += WEBID_RETRY_S - 1;
    assert_int_equal(check(ES256, VALID, other_ec), WEBID_INVALID);
    now_s++;
    assert_int_equal(check(ES256, VALID, other_ec), WEBID_OK);
    assert_int_equal(check(ES256, VALID, ec), WEBID_INVALID);

    write_keys(TC_SLICE_LIT("{\"keys\":[]}"));
    now_s += WEBID_REFRESH_S - 1;
    assert_int_equal(check(ES256, VALID, other_ec), WEBID_OK);
    now_s++;
    assert_int_equal(check(ES256, VALID, other_ec), WEBID_UNREACHABLE);
}

static void cached_keys_outlive_their_source(void **state) {
    (void)state;
    start(ec);
    assert_int_equal(check(ES256, VALID, ec), WEBID_OK);
    write_keys(TC_SLICE_LIT("<html>"));
    now_s += WEBID_REFRESH_S;
    assert_int_equal(check(ES256, VALID, ec), WEBID_OK);
    assert_non_null(strstr(diag.problem, "JWKS"));
    assert_int_equal(check(ES256, VALID, other_ec), WEBID_UNREACHABLE);
    assert_string_equal(diag.problem, "");
}

static void cached_keys_expire(void **state) {
    cached_keys_outlive_their_source(state);
    now_s += WEBID_KEYS_AGE_MAX_S - WEBID_REFRESH_S - 1;
    assert_int_equal(check(ES256, VALID, ec), WEBID_OK);
    now_s++;
    assert_int_equal(check(ES256, VALID, ec), WEBID_UNREACHABLE);
    publish(ec, "");
    now_s += WEBID_RETRY_S;
    assert_int_equal(check(ES256, VALID, ec), WEBID_OK);
}

static void *check_in_background(void *ret_result) {
    *(enum webid_result *)ret_result = check(ES256, VALID, ec);
    return NULL;
}

static void a_source_that_hangs_blocks_one_thread(void **state) {
    cached_keys_outlive_their_source(state);
    assert_int_equal(remove(KEYS_FILE), 0);
    assert_int_equal(mkfifo(KEYS_FILE, 0600), 0);
    now_s += WEBID_RETRY_S;
    pthread_t loader;
    enum webid_result result = WEBID_INVALID;
    assert_int_equal(pthread_create(&loader, NULL, check_in_background, &result), 0);
    FILE *source = fopen(KEYS_FILE, "w"); /* returns once the loader has opened it */
    assert_non_null(source);
    assert_int_equal(remove(KEYS_FILE), 0);
    assert_int_equal(check(ES256, VALID, ec), WEBID_OK);
    assert_int_equal(check(ES256, VALID, other_ec), WEBID_UNREACHABLE);
    assert_int_equal(fclose(source), 0);
    assert_int_equal(pthread_join(loader, NULL), 0);
    assert_int_equal(result, WEBID_OK);
}

static void expect_unusable(const char *sources, const char *why) {
    struct webid *unused;
    if (webid_new(sources, &unused, &diag) != TC_EINVAL || strstr(diag.problem, why) == NULL)
        fail_msg("%s: got '%s'", sources, diag.problem);
}

static void unusable_sources_are_reported(void **state) {
    (void)state;
    expect_unusable("http://issuer.invalid", "https://");
    expect_unusable(ISSUER ";keys-url=http://issuer.invalid", "https://");
    expect_unusable(ISSUER ", " ISSUER, "twice");
    expect_unusable(ISSUER ";key=x", "unknown setting 'key'");
    expect_unusable(ISSUER ";ca-file", "one value");
    expect_unusable(ISSUER ";ca-file=absent", "cannot open absent");
    expect_unusable(ISSUER ";keys-file=.", "directory");
    expect_unusable(ISSUER ";keys-file=a;ca-file=b", "excludes");
    write_keys(TC_SLICE_LIT("two\nlines"));
    expect_unusable(ISSUER ";token-file=" KEYS_FILE, "one line");
    publish(rsa, "\"use\":\"enc\",");
    expect_unusable(ISSUER ";keys-file=" KEYS_FILE, "has no key");
    publish(rsa, "\"alg\":\"PS256\",");
    expect_unusable(ISSUER ";keys-file=" KEYS_FILE, "has no key");
    EVP_PKEY *weak = EVP_RSA_gen(1024);
    publish(weak, "");
    EVP_PKEY_free(weak);
    expect_unusable(ISSUER ";keys-file=" KEYS_FILE, "has no key");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(claims_are_checked),
        cmocka_unit_test(only_the_algorithm_of_the_key_is_accepted),
        cmocka_unit_test(every_change_invalidates_a_token),
        cmocka_unit_test(keys_are_reloaded_at_a_limited_rate),
        cmocka_unit_test(cached_keys_outlive_their_source),
        cmocka_unit_test(cached_keys_expire),
        cmocka_unit_test(a_source_that_hangs_blocks_one_thread),
        cmocka_unit_test(unusable_sources_are_reported),
    };
    rsa = EVP_RSA_gen(2048);
    ec = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    other_ec = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    (void)remove(KEYS_FILE);
    webid_free(webid);
    EVP_PKEY_free(other_ec);
    EVP_PKEY_free(ec);
    EVP_PKEY_free(rsa);
    return failed;
}
