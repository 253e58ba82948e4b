/* Parses the responses of STS, which are XML, and of container agents and credential processes,
 * which are JSON. */
#include "objstore/role.h"

#include "base/bytes.h"
#include "core/json/json_node.h"
#include "objstore/http_call.h"
#include "objstore/s3_xml.h"

#include <stdio.h>
#include <time.h>

enum {
    TOKEN_EXCERPT_BYTES = 16, /* a text that shares this many bytes with a token quotes it */
};

static bool find_json_text(struct tc_slice body, const char *name, char *to, size_t cap) {
    struct tc_arena arena = {0};
    const struct json_node *root = NULL;
    struct tc_slice text = TC_SLICE_EMPTY;
    if (json_node_parse(body, &arena, &root, NULL) == TC_OK)
        text = json_node_string(root, name);
    const bool found = text.len > 0 && text.len < cap && !memchr(text.data, 0, text.len);
    if (found) {
        memcpy(to, text.data, text.len);
        to[text.len] = 0;
    }
    tc_arena_deinit(&arena);
    return found;
}

static bool find_text(enum role_kind kind, struct tc_slice body, const char *name, char *to,
                      size_t cap) {
    return kind == ROLE_WEB_IDENTITY ? s3_xml_text(body, name, to, cap)
                                     : find_json_text(body, name, to, cap);
}

/* Parse a time of RFC 3339, and drop any fraction of a second. */
static bool parse_time(const char *text, int64_t *ret_s) {
    struct tm time = {0}, zone = {0};
    const char *at = strptime(text, "%Y-%m-%dT%H:%M:%S", &time);
    if (at && *at == '.')
        at += 1 + strspn(at + 1, "0123456789");
    at = at ? strptime(at, "%z", &zone) : NULL;
    if (at == NULL || *at)
        return false;
    *ret_s = timegm(&time) - zone.tm_gmtoff;
    return true;
}

const char *role__parse(enum role_kind kind, struct tc_slice body, struct archive_key *ret_key,
                        int64_t *ret_expiration_s) {
    char expiration[64] = "";
    const struct {
        const char *name;
        char *text;
        size_t cap;
    } fields[] = {
        {"AccessKeyId", ret_key->id, sizeof ret_key->id},
        {"SecretAccessKey", ret_key->secret, sizeof ret_key->secret},
        {kind == ROLE_WEB_IDENTITY ? "SessionToken" : "Token", ret_key->token,
         sizeof ret_key->token},
        {"Expiration", expiration, sizeof expiration},
    };
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (!find_text(kind, body, fields[i].name, fields[i].text, fields[i].cap) ||
            !objstore_http_is_printable(tc_slice_str(fields[i].text)))
            return fields[i].name;
    return parse_time(expiration, ret_expiration_s) ? NULL : "Expiration";
}

/* A member that is absent, null or empty leaves `to` empty. Return false if it is invalid. */
static bool copy_member(const struct json_node *root, const char *name, char *to, size_t cap) {
    const struct json_node *member = json_node_get(root, name);
    to[0] = 0;
    if (member == NULL || member->type == JSON_NULL)
        return true;
    if (member->type != JSON_STRING || member->text.len >= cap ||
        !objstore_http_is_printable(member->text))
        return false;
    (void)snprintf(to, cap, "%.*s", TC_SLICE_ARGS(member->text));
    return true;
}

static const char *read_process_output(const struct json_node *root, struct archive_key *key,
                                       int64_t *ret_expiration_s) {
    const struct json_node *version = json_node_get(root, "Version");
    char expiration[64] = "";
    if (version == NULL || !tc_slice_eq(version->raw, TC_SLICE_LIT("1")))
        return "Version, which must be the number 1";
    if (!copy_member(root, "AccessKeyId", key->id, sizeof key->id) || !key->id[0])
        return "AccessKeyId";
    if (!copy_member(root, "SecretAccessKey", key->secret, sizeof key->secret) || !key->secret[0])
        return "SecretAccessKey";
    if (!copy_member(root, "SessionToken", key->token, sizeof key->token))
        return "SessionToken";
    const bool is_text = copy_member(root, "Expiration", expiration, sizeof expiration);
    char *space = strchr(expiration, ' '); /* RFC 3339 allows it, and Python prints it */
    if (space)
        *space = 'T';
    *ret_expiration_s = INT64_MAX;
    if (!is_text || (expiration[0] && !parse_time(expiration, ret_expiration_s)))
        return "Expiration, which must be a time such as 2030-01-31T12:00:00Z";
    return NULL;
}

const char *role__parse_process(struct tc_slice output, struct archive_key *ret_key,
                                int64_t *ret_expiration_s) {
    struct tc_arena arena = {0};
    const struct json_node *root = NULL;
    const char *invalid = "JSON object, which must be all that it prints";
    if (json_node_parse(output, &arena, &root, NULL) == TC_OK && root->type == JSON_OBJECT)
        invalid = read_process_output(root, ret_key, ret_expiration_s);
    tc_arena_deinit(&arena);
    return invalid;
}

bool role__quotes(struct tc_slice text, struct tc_slice secret) {
    const size_t len = secret.len < TOKEN_EXCERPT_BYTES ? secret.len : TOKEN_EXCERPT_BYTES;
    for (size_t at = 0; len > 0 && at + len <= text.len; at++)
        if (tc_slice_contains(secret, tc_slice(text.data + at, len)))
            return true;
    return false;
}

static void quote_unless_secret(struct tc_buf *why, struct tc_slice text, struct tc_slice token) {
    if (role__quotes(text, token))
        tc_buf_append_str(why, ": (a message that quotes the token)");
    else
        objstore_http_quote(why, text);
}

void role__explain(enum role_kind kind, struct tc_slice body, struct tc_slice token,
                   struct tc_buf *why) {
    static const char *const NAMES[] = {"Code", "code", "Message", "message"};
    char text[S3_TOKEN_BYTES_MAX + 1];
    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++)
        if (find_text(kind, body, NAMES[i], text, sizeof text))
            quote_unless_secret(why, tc_slice_str(text), token);
    /* Agents also respond in plain text. A document is never quoted, because it may hold a key. */
    if (body.len > 0 && !memchr(body.data, '{', body.len) && !memchr(body.data, '<', body.len))
        quote_unless_secret(why, tc_slice_cut(&body, '\n'), token);
}
