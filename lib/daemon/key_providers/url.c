#include "daemon/key_providers/url.h"

#include "base/bytes.h"
#include "crypto/root.h"

#include <stdio.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

enum {
    KEY_BYTES_MAX = CRYPTO_ROOT_NAME_BYTES - 16, /* leaves room for the kind */
};

static bool fail(struct tc_buf *ret_why, const char *text) {
    tc_buf_append_str(ret_why, text);
    return false;
}

static bool consists_of(const char *text, const char *characters) {
    return text[strspn(text, characters)] == 0;
}

static void set_part(char part[ROOTKEY_PART_BYTES], struct tc_slice value) {
    snprintf(part, ROOTKEY_PART_BYTES, "%.*s", TC_SLICE_ARGS(value));
}

/* Return the field for the parameter that *text begins with, and advance *text to its value. */
static char *find_parameter(struct rootkey_url *u, struct tc_slice *text) {
    if (tc_slice_skip(text, "endpoint="))
        return u->endpoint;
    if (tc_slice_skip(text, "ca="))
        return u->ca;
    if (u->kind == ROOTKEY_KMS && tc_slice_skip(text, "credentials="))
        return u->credentials;
    if (u->kind == ROOTKEY_KMS && tc_slice_skip(text, "profile="))
        return u->profile;
    if (u->kind == ROOTKEY_VAULT && tc_slice_skip(text, "token-file="))
        return u->token_file;
    if (u->kind == ROOTKEY_VAULT && tc_slice_skip(text, "namespace="))
        return u->vault_namespace;
    return NULL;
}

static bool parse_key_and_query(struct tc_slice text, struct rootkey_url *u) {
    set_part(u->key, tc_slice_cut(&text, '?'));
    while (text.len > 0) {
        struct tc_slice parameter = tc_slice_cut(&text, '&');
        char *part = find_parameter(u, &parameter);
        if (part == NULL || part[0] || parameter.len == 0)
            return false;
        set_part(part, parameter);
    }
    return true;
}

static bool finish_endpoint(char *endpoint, struct tc_buf *ret_why) {
    size_t len = strlen(endpoint);
    if (len > 0 && endpoint[len - 1] == '/')
        endpoint[len - 1] = 0;
    struct tc_slice host = tc_slice_str(endpoint);
    if ((tc_slice_skip(&host, "https://") || tc_slice_skip(&host, "http://")) && host.len > 0 &&
        consists_of((const char *)host.data, NAME_CHARACTERS ":[]"))
        return true;
    return fail(ret_why, "give the address of the key service as endpoint=https://HOST[:PORT]");
}

/* An alias is not accepted, because pointing it at another key would lock the cluster out. */
static bool parse_kms(struct tc_slice text, struct rootkey_url *u, struct tc_buf *ret_why) {
    if (!parse_key_and_query(text, u) || (u->profile[0] && !u->credentials[0]))
        return fail(ret_why, "aws-kms: accepts endpoint=URL, ca=FILE and "
                             "credentials=FILE[&profile=NAME], once each");
    struct tc_slice arn = tc_slice_str(u->key);
    bool valid = arn.len <= KEY_BYTES_MAX && consists_of(u->key, NAME_CHARACTERS ":/") &&
                 tc_slice_skip(&arn, "arn:");
    struct tc_slice partition = tc_slice_cut(&arn, ':');
    valid = valid && tc_slice_skip(&arn, "kms:");
    struct tc_slice region = tc_slice_cut(&arn, ':'), account = tc_slice_cut(&arn, ':');
    if (!valid || !region.len || !account.len || !tc_slice_skip(&arn, "key/") || !arn.len)
        return fail(ret_why, "aws-kms: needs the ARN of a key, not an alias or an id, as in "
                             "aws-kms:arn:aws:kms:REGION:ACCOUNT:key/ID");
    set_part(u->region, region);
    if (!u->endpoint[0])
        snprintf(u->endpoint, sizeof u->endpoint, "https://kms.%.*s.amazonaws.com%s",
                 TC_SLICE_ARGS(region),
                 tc_slice_eq(partition, TC_SLICE_LIT("aws-cn")) ? ".cn" : "");
    return finish_endpoint(u->endpoint, ret_why);
}

static bool parse_vault(struct tc_slice text, struct rootkey_url *u, struct tc_buf *ret_why) {
    if (!parse_key_and_query(text, u) || !consists_of(u->vault_namespace, NAME_CHARACTERS "/"))
        return fail(ret_why, "vault: accepts endpoint=URL, token-file=FILE, namespace=NAME and "
                             "ca=FILE, once each");
    const char *slash = strrchr(u->key, '/');
    if (slash == NULL || u->key[0] == '/' || !slash[1] ||
        !consists_of(u->key, NAME_CHARACTERS "/") ||
        strlen(u->vault_namespace) + strlen(u->key) > KEY_BYTES_MAX)
        return fail(ret_why, "vault: needs the mount and the name of a transit key, as in "
                             "vault:transit/tercet?endpoint=https://HOST:8200");
    return finish_endpoint(u->endpoint, ret_why);
}

static bool parse_path(struct tc_slice text, struct rootkey_url *u, struct tc_buf *ret_why) {
    set_part(u->key, text);
    return u->key[0] || fail(ret_why, "the path of the key file is missing");
}

bool rootkey_url_next(struct tc_slice *list, struct rootkey_url *ret_url, struct tc_buf *ret_why) {
    static const struct {
        const char *prefix;
        enum rootkey_kind kind;
        bool (*parse)(struct tc_slice text, struct rootkey_url *u, struct tc_buf *ret_why);
    } forms[] = {
        {"file:", ROOTKEY_FILE, parse_path},
        {"recovery:", ROOTKEY_RECOVERY, parse_path},
        {ROOTKEY_KMS_PREFIX, ROOTKEY_KMS, parse_kms},
        {"vault:", ROOTKEY_VAULT, parse_vault},
    };
    struct tc_slice text = tc_slice_cut(list, ',');
    while (tc_slice_skip(list, " "))
        continue;
    *ret_url = (struct rootkey_url){.kind = ROOTKEY_DEVELOPMENT};
    if (text.len >= ROOTKEY_PART_BYTES)
        return fail(ret_why, "the URL is too long");
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] < ' ')
            return fail(ret_why, "the URL contains a control character");
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++)
        if (tc_slice_skip(&text, forms[i].prefix)) {
            ret_url->kind = forms[i].kind;
            return forms[i].parse(text, ret_url, ret_why);
        }
    return tc_slice_eq(text, TC_SLICE_LIT(CRYPTO_DEVELOPMENT_KEY_NAME)) ||
           fail(ret_why, "a root key is file:PATH, aws-kms:ARN, vault:MOUNT/KEY?endpoint=URL, "
                         "recovery:PATH or development");
}

void rootkey_url_kms_names(const char *urls, const char *declared,
                           char ret_names[ROOTKEY_KMS_NAMES_BYTES]) {
    struct tc_slice list = tc_slice_str(urls);
    struct tc_buf why = {0};
    struct rootkey_url first;
    const char *own = "";
    if (rootkey_url_next(&list, &first, &why))
        own = first.kind == ROOTKEY_KMS ? first.key : first.kind == ROOTKEY_DEVELOPMENT ? "*" : "";
    snprintf(ret_names, ROOTKEY_KMS_NAMES_BYTES, "%s,%s", own, declared);
    tc_buf_deinit(&why);
}
