/* The compact form of a signed JWT: HEADER.CLAIMS.SIGNATURE, each in base64url. */
#include "base/encode.h"
#include "core/number/number.h"
#include "iam/webid/webid_private.h"

enum {
    SUBJECT_BYTES_MAX = 512, /* OpenID Connect allows 255, but Kubernetes may use 339 */
};

struct tc_slice webid__trim(struct tc_slice text) {
    const struct tc_slice mark = TC_SLICE_LIT("\xef\xbb\xbf");
    if (tc_slice_has_prefix(text, mark))
        text = tc_slice_from(text, mark.len);
    while (text.len > 0 && text.data[0] <= ' ')
        text = tc_slice_from(text, 1);
    while (text.len > 0 && text.data[text.len - 1] <= ' ')
        text.len--;
    return text;
}

bool webid__is_printable(struct tc_slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] < ' ' || text.data[i] == 0x7f)
            return false;
    return text.len > 0;
}

bool webid__decode(struct tc_slice text, struct tc_arena *arena, struct tc_slice *ret_bytes) {
    uint8_t *bytes = tc_arena_alloc(arena, text.len * 3 / 4);
    size_t len;
    if (bytes == NULL || !tc_base64url_decode(text, bytes, &len))
        return false;
    *ret_bytes = tc_slice(bytes, len);
    return true;
}

static bool decode_object(struct tc_slice text, struct tc_arena *arena,
                          const struct json_node **ret_object) {
    struct tc_slice json;
    return webid__decode(text, arena, &json) &&
           json_node_parse(json, arena, ret_object, NULL) == TC_OK &&
           (*ret_object)->type == JSON_OBJECT;
}

/* The members that carry or locate a key (jwk, jku, x5c, x5u) are deliberately never read. Returns
 * the message for the client, or NULL if the header is valid. */
static const char *read_header(const struct json_node *header, struct webid_token *token) {
    const struct json_node *algorithm = json_node_get(header, "alg");
    if (!json_node_is(algorithm, "RS256") && !json_node_is(algorithm, "ES256"))
        return "The token must be signed with RS256 or ES256.";
    if (token->signature.len == 0)
        return "The token has no signature.";
    if (json_node_get(header, "crit"))
        return "The token requires an unsupported extension (crit).";
    token->algorithm = json_node_is(algorithm, "RS256") ? WEBID_RS256 : WEBID_ES256;
    token->key_id = json_node_string(header, "kid");
    return NULL;
}

static bool read_time(const struct json_node *claim, uint64_t *ret_s) {
    struct number n;
    return claim && claim->type == JSON_NUMBER && number_parse(claim->text, &n, NULL) == TC_OK &&
           number_ceil_u64(number_slice(&n), ret_s) == TC_OK;
}

static bool read_audiences(const struct json_node *claim, struct webid_token *token) {
    if (claim == NULL || json_node_list_count(claim) > WEBID_AUDIENCES_MAX)
        return false;
    JSON_NODE_EACH(item, claim) {
        if (item->type != JSON_STRING || !webid__is_printable(item->text))
            return false;
        token->audiences[token->audience_count++] = item->text;
    }
    return token->audience_count > 0;
}

static bool read_authorized_party(const struct json_node *claim, struct webid_token *token) {
    if (claim == NULL || claim->type == JSON_NULL)
        return true;
    token->authorized_party = claim->text;
    return claim->type == JSON_STRING && (claim->text.len == 0 || webid__is_printable(claim->text));
}

static const char *read_claims(const struct json_node *claims, struct webid_token *token) {
    token->issuer = json_node_string(claims, "iss");
    token->subject = json_node_string(claims, "sub");
    if (!webid__is_printable(token->issuer) ||
        !tc_slice_has_prefix(token->issuer, TC_SLICE_LIT("https://")))
        return "The token's issuer (iss) must be an https URL.";
    if (!webid__is_printable(token->subject) || token->subject.len > SUBJECT_BYTES_MAX)
        return "The token's subject (sub) is missing or invalid.";
    if (!read_audiences(json_node_get(claims, "aud"), token))
        return "The token's audience (aud) is missing or invalid.";
    if (!read_authorized_party(json_node_get(claims, "azp"), token))
        return "The token's authorized party (azp) is invalid.";
    if (!read_time(json_node_get(claims, "exp"), &token->expires_s))
        return "The token's expiration time (exp) is missing or invalid.";
    const struct json_node *start = json_node_get(claims, "nbf");
    if (start == NULL)
        start = json_node_get(claims, "iat");
    if (start && !read_time(start, &token->not_before_s))
        return "The token's start time (nbf or iat) is invalid.";
    return NULL;
}

enum webid_result webid_parse(struct tc_slice text, struct tc_arena *arena,
                              struct webid_token *ret_token, struct webid_diag *ret_diag) {
    *ret_diag = (struct webid_diag){0};
    if (text.len > WEBID_TOKEN_BYTES_MAX)
        return webid__reject(ret_diag, WEBID_INVALID, "The token is too long.");
    struct tc_slice rest = webid__trim(text);
    const struct tc_slice header_text = tc_slice_cut(&rest, '.');
    const struct tc_slice claims_text = tc_slice_cut(&rest, '.');
    const struct json_node *header, *claims;
    struct webid_token token = {0};
    if (!decode_object(header_text, arena, &header) ||
        !decode_object(claims_text, arena, &claims) ||
        !webid__decode(rest, arena, &token.signature))
        return webid__reject(ret_diag, WEBID_INVALID, "The ID Token provided is not a valid JWT.");
    token.signed_part = tc_slice(header_text.data, header_text.len + 1 + claims_text.len);
    const char *fault = read_header(header, &token);
    if (fault == NULL)
        fault = read_claims(claims, &token);
    if (fault)
        return webid__reject(ret_diag, WEBID_INVALID, fault);
    *ret_token = token;
    return WEBID_OK;
}
