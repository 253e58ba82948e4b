#include "http/sigv4/sigv4_private.h"

#define ALGORITHM "AWS4-HMAC-SHA256"

bool sigv4__has_header(const struct sigv4_request *r, struct tc_slice name) {
    for (size_t i = 0; i < r->header_count; i++)
        if (tc_ascii_eq(r->headers[i].name, name))
            return true;
    return false;
}

bool sigv4__one_header(const struct sigv4_request *r, struct tc_slice name,
                       struct tc_slice *ret_value) {
    size_t found = 0;
    struct tc_slice value = TC_SLICE_EMPTY;
    for (size_t i = 0; i < r->header_count; i++)
        if (tc_ascii_eq(r->headers[i].name, name)) {
            value = r->headers[i].value;
            found++;
        }
    if (found != 1)
        return false;
    *ret_value = value;
    return true;
}

static bool is_separator(uint8_t c) {
    return c == ' ' || c == '\t' || c == ',';
}

/* Return the next part of the header, or an empty slice at the end. Clients separate parts by
 * commas, blanks or both. */
static struct tc_slice next_part(struct tc_slice *rest) {
    while (rest->len && is_separator(rest->data[0]))
        *rest = tc_slice_from(*rest, 1);
    size_t len = 0;
    while (len < rest->len && !is_separator(rest->data[len]))
        len++;
    struct tc_slice part = tc_slice(rest->data, len);
    *rest = tc_slice_from(*rest, len);
    return part;
}

static bool all_digits(struct tc_slice s) {
    for (size_t i = 0; i < s.len; i++)
        if (s.data[i] < '0' || s.data[i] > '9')
            return false;
    return s.len > 0;
}

/* Parse KEY/yyyymmdd/region/service/aws4_request from the end, because a key id may contain
 * slashes. */
static tc_err parse_credential(struct tc_slice text, struct sigv4_auth *auth) {
    struct tc_slice parts[4]; /* terminator, service, region, date */
    for (size_t i = 0; i < 4; i++) {
        size_t at = text.len;
        while (at > 0 && text.data[at - 1] != '/')
            at--;
        if (at == 0)
            return TC_EINVAL;
        parts[i] = tc_slice_from(text, at);
        text.len = at - 1;
    }
    if (!tc_slice_eq(parts[0], TC_SLICE_LIT("aws4_request")) || parts[1].len == 0 ||
        parts[1].len > SIGV4_SCOPE_PART_BYTES_MAX || parts[2].len == 0 ||
        parts[2].len > SIGV4_SCOPE_PART_BYTES_MAX || parts[3].len != SIGV4__DATE_CHARS ||
        !all_digits(parts[3]) || text.len == 0 || text.len > SIGV4_KEY_ID_BYTES_MAX)
        return TC_EINVAL;
    auth->key_id = text;
    auth->date = parts[3];
    auth->region = parts[2];
    auth->service = parts[1];
    return TC_OK;
}

/* Parse one "Name=value" of the header. Each name may appear only once. */
static tc_err parse_part(struct tc_slice part, struct sigv4_auth *auth) {
    struct tc_slice value = part;
    struct tc_slice name = tc_slice_cut(&value, '=');
    if (value.len == 0)
        return TC_EINVAL;
    if (tc_slice_eq(name, TC_SLICE_LIT("Credential")) && auth->key_id.len == 0)
        return parse_credential(value, auth);
    if (tc_slice_eq(name, TC_SLICE_LIT("SignedHeaders")) && auth->signed_headers.len == 0) {
        auth->signed_headers = value;
        return TC_OK;
    }
    if (tc_slice_eq(name, TC_SLICE_LIT("Signature")) && auth->signature.len == 0) {
        auth->signature = value;
        return TC_OK;
    }
    return TC_EINVAL;
}

static bool is_complete(const struct sigv4_auth *auth) {
    return auth->key_id.len && auth->signed_headers.len && auth->signature.len;
}

tc_err sigv4__parse_header(struct tc_slice authorization, struct sigv4_auth *ret_auth) {
    struct sigv4_auth auth = {0};
    struct tc_slice rest = authorization;
    if (!tc_slice_has_prefix(rest, TC_SLICE_LIT(ALGORITHM)))
        return TC_EINVAL;
    rest = tc_slice_from(rest, sizeof ALGORITHM - 1);
    if (rest.len == 0 || (rest.data[0] != ' ' && rest.data[0] != '\t'))
        return TC_EINVAL;
    for (struct tc_slice part = next_part(&rest); part.len > 0; part = next_part(&rest))
        TC_TRY(parse_part(part, &auth));
    if (!is_complete(&auth))
        return TC_EINVAL;
    *ret_auth = auth;
    return TC_OK;
}

static tc_err parse_expires(struct tc_slice text, uint64_t *ret_s) {
    uint64_t value = 0;
    if (!all_digits(text) || text.len > 6)
        return TC_EINVAL;
    for (size_t i = 0; i < text.len; i++)
        value = value * 10 + (uint64_t)(text.data[i] - '0');
    if (value == 0 || value > SIGV4_PRESIGN_S_MAX)
        return TC_EINVAL;
    *ret_s = value;
    return TC_OK;
}

/* Parse one query parameter of the signature. Other parameters are ignored. */
static tc_err parse_param(struct tc_slice name, struct tc_slice value, struct sigv4_auth *auth,
                          bool *found) {
    if (tc_slice_eq(name, TC_SLICE_LIT("X-Amz-Algorithm"))) {
        *found = true;
        return tc_slice_eq(value, TC_SLICE_LIT(ALGORITHM)) ? TC_OK : TC_EINVAL;
    }
    if (tc_slice_eq(name, TC_SLICE_LIT("X-Amz-Credential")))
        return auth->key_id.len ? TC_EINVAL : parse_credential(value, auth);
    if (tc_slice_eq(name, TC_SLICE_LIT("X-Amz-Expires")))
        return auth->expires_s ? TC_EINVAL : parse_expires(value, &auth->expires_s);
    struct tc_slice *field = NULL;
    if (tc_slice_eq(name, TC_SLICE_LIT("X-Amz-SignedHeaders")))
        field = &auth->signed_headers;
    else if (tc_slice_eq(name, TC_SLICE_LIT("X-Amz-Signature")))
        field = &auth->signature;
    else if (tc_slice_eq(name, TC_SLICE_LIT("X-Amz-Date")))
        field = &auth->timestamp;
    if (field == NULL)
        return TC_OK;
    if (field->len || value.len == 0)
        return TC_EINVAL;
    *field = value;
    return TC_OK;
}

tc_err sigv4__parse_query(struct tc_slice query, struct tc_buf *scratch,
                          struct sigv4_auth *ret_auth) {
    struct sigv4_auth auth = {.in_query = true};
    bool found = false;
    /* Decoding never lengthens, so one reservation keeps every view into scratch valid. */
    tc_buf_clear(scratch);
    (void)tc_buf_reserve(scratch, query.len + 1);
    while (query.len) {
        struct tc_slice value = tc_slice_cut(&query, '&');
        struct tc_slice name = tc_slice_cut(&value, '=');
        size_t start = scratch->len;
        TC_TRY(sigv4__percent_decode(value, scratch));
        TC_TRY(parse_param(name, tc_slice(scratch->data + start, scratch->len - start), &auth,
                           &found));
    }
    if (!found)
        return TC_ENOTFOUND;
    if (!is_complete(&auth) || !auth.timestamp.len)
        return TC_EINVAL;
    *ret_auth = auth;
    return TC_OK;
}
