/* Builds the URLs of requests, and decides which redirects may be followed. */
#include "objstore/s3.h"

#include <stdio.h>
#include <strings.h>

bool s3__target_host(bool tls, const char *host, size_t len, char ret_scheme_host[512],
                     char ret_host[512]) {
    if (len == 0 || len >= S3_NAME_BYTES_MAX * 2 - 16)
        return false;
    for (size_t i = 0; i < len; i++)
        if (host[i] <= ' ' || host[i] == '@' || host[i] == '\\' || (unsigned char)host[i] > '~')
            return false;
    (void)snprintf(ret_host, S3_NAME_BYTES_MAX * 2, "%.*s", (int)len, host);
    (void)snprintf(ret_scheme_host, S3_NAME_BYTES_MAX * 2, "%s%.*s", tls ? "https://" : "http://",
                   (int)len, host);
    /* HTTP clients omit a default port from the Host header, so the signature must omit it too. */
    const char *port = tls ? ":443" : ":80";
    size_t n = strlen(port);
    if (len > n && strcmp(ret_host + len - n, port) == 0)
        ret_host[len - n] = 0;
    return true;
}

/* Percent-encode text as it is both sent and signed. Tercet's own keys need no escapes. `to` has
 * S3_PATH_BYTES_MAX bytes. */
static size_t append_path(char *to, size_t at, const char *text) {
    for (; *text && at + 4 < S3_PATH_BYTES_MAX; text++) {
        const char c = *text;
        const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                           (c >= '0' && c <= '9') || strchr("-._~/", c) != NULL;
        if (plain)
            to[at++] = c;
        else
            at += (size_t)snprintf(to + at, 4, "%%%02X", (unsigned)(uint8_t)c);
    }
    to[at] = 0;
    return at;
}

void s3__target_of(const struct objstore_s3 *s, const struct s3_request *req,
                   struct s3_target *ret) {
    const char *bucket_part = s->virtual_host ? "" : s->bucket;
    const char *slash = s->virtual_host || !*req->key ? "" : "/";
    memcpy(ret->scheme_host, s->scheme_host, sizeof ret->scheme_host);
    memcpy(ret->host, s->host, sizeof ret->host);
    memcpy(ret->region, s->region, sizeof ret->region);
    size_t at = append_path(ret->path, 0, "/");
    at = append_path(ret->path, at, bucket_part);
    at = append_path(ret->path, at, slash);
    if (*req->key)
        at = append_path(ret->path, at, s->prefix);
    (void)append_path(ret->path, at, req->key);
    (void)snprintf(ret->query, sizeof ret->query, "%s", req->query);
}

/* ---- redirects */

static bool ends_with(const char *text, const char *end) {
    size_t n = strlen(text), m = strlen(end);
    return n >= m && strcasecmp(text + n - m, end) == 0;
}

/* Return the length of the host before Amazon's domain, or 0 if it is not in that domain. */
static size_t amazon_prefix_length(const char *host) {
    static const char *const DOMAINS[] = {".amazonaws.com", ".amazonaws.com.cn"};
    for (size_t i = 0; i < sizeof DOMAINS / sizeof *DOMAINS; i++)
        if (ends_with(host, DOMAINS[i]))
            return strlen(host) - strlen(DOMAINS[i]);
    return 0;
}

/* Return the last label before *end, and move *end before that label. */
static struct tc_slice last_label(const char *host, size_t *end) {
    size_t from = *end;
    while (from > 0 && host[from - 1] != '.')
        from--;
    struct tc_slice label = tc_slice(host + from, *end - from);
    *end = from > 0 ? from - 1 : 0;
    return label;
}

static bool label_is(struct tc_slice label, const char *text) {
    return label.len == strlen(text) && strncasecmp((const char *)label.data, text, label.len) == 0;
}

/* Match [bucket.]s3, s3-REGION, s3.REGION or s3.dualstack.REGION before Amazon's domain. Only the
 * last labels are checked, because customers choose the first ones. */
static bool is_amazon_s3(const char *host) {
    size_t end = amazon_prefix_length(host);
    if (end == 0)
        return false;
    struct tc_slice last = last_label(host, &end);
    if (label_is(last, "s3") ||
        (last.len > 3 && strncasecmp((const char *)last.data, "s3-", 3) == 0))
        return true;
    struct tc_slice before = last_label(host, &end);
    return label_is(before, "s3") ||
           (label_is(before, "dualstack") && label_is(last_label(host, &end), "s3"));
}

static bool is_ip_address(const char *host) {
    return host[strspn(host, "0123456789.")] == 0 || strchr(host, ':') || host[0] == '[';
}

bool s3__may_redirect(const char *endpoint_host, const char *to_host) {
    size_t n = strlen(endpoint_host), m = strlen(to_host);
    if (strcasecmp(endpoint_host, to_host) == 0)
        return true;
    bool below = m > n && to_host[m - n - 1] == '.' && ends_with(to_host, endpoint_host);
    return (below && !is_ip_address(endpoint_host)) ||
           (is_amazon_s3(endpoint_host) && is_amazon_s3(to_host));
}

size_t s3__host_length(const char *host, size_t len) {
    const char *bracket = host[0] == '[' ? memchr(host, ']', len) : NULL;
    if (bracket)
        return (size_t)(bracket - host) + 1;
    const char *colon = memchr(host, ':', len);
    return colon ? (size_t)(colon - host) : len;
}

/* Apply the location's scheme and host. *rest receives the remainder of the location. */
static bool follow_host(const struct objstore_s3 *s, const char *location, struct s3_target *to,
                        const char **rest) {
    bool tls = strncasecmp(location, "https://", 8) == 0;
    bool was_tls = strncmp(s->scheme_host, "https://", 8) == 0;
    if (!tls && (was_tls || strncasecmp(location, "http://", 7) != 0))
        return false; /* never redirect from HTTPS to HTTP */
    const char *host = location + (tls ? 8 : 7);
    size_t len = strcspn(host, "/?#");
    char name[S3_NAME_BYTES_MAX];
    size_t name_len = s3__host_length(host, len);
    if (name_len == 0 || name_len >= sizeof name)
        return false;
    memcpy(name, host, name_len);
    name[name_len] = 0;
    *rest = host + len;
    return s3__may_redirect(s->endpoint_host, name) &&
           s3__target_host(tls, host, len, to->scheme_host, to->host);
}

static bool is_printable(const char *text, size_t len) {
    for (size_t i = 0; i < len; i++)
        if (text[i] <= ' ' || text[i] > '~')
            return false;
    return true;
}

bool s3__target_follow(const struct objstore_s3 *s, const struct s3_response *a,
                       struct s3_target *to) {
    struct s3_target next = *to;
    const char *rest = a->location;
    if (rest[0] != '/' && !follow_host(s, a->location, &next, &rest))
        return false;
    size_t path = strcspn(rest, "?#");
    size_t query = rest[path] == '?' ? strcspn(rest + path + 1, "#") : 0;
    if (path >= sizeof next.path || query >= sizeof next.query || !is_printable(rest, path + query))
        return false;
    (void)snprintf(next.path, sizeof next.path, "%.*s", path ? (int)path : 1, path ? rest : "/");
    if (query > 0)
        (void)snprintf(next.query, sizeof next.query, "%.*s", (int)query, rest + path + 1);
    if (a->bucket_region[0])
        memcpy(next.region, a->bucket_region, sizeof next.region);
    *to = next;
    return true;
}
