#include "origin.h"

#define DIGITS         "0123456789"
#define LOOPBACK_HOSTS "localhost,127.0.0.1,[::1]"

enum {
    PORT_DIGITS_MAX = 5,
};

/* Return the offset of the first byte from `at` on that is not in `set`, ignoring case. */
static size_t skip(struct tc_slice text, size_t at, const char *set) {
    while (at < text.len && text.data[at] != 0 && strchr(set, tc_ascii_lower(text.data[at])))
        at++;
    return at;
}

static size_t host_length(struct tc_slice text) {
    if (!tc_slice_has_prefix(text, TC_SLICE_LIT("[")))
        return skip(text, 0, DIGITS "abcdefghijklmnopqrstuvwxyz-._");
    size_t end = skip(text, 1, DIGITS "abcdef:.");
    return end < text.len && text.data[end] == ']' ? end + 1 : 0;
}

bool origin_parse_authority(struct tc_slice text, struct origin_authority *ret_authority) {
    size_t len = host_length(text);
    struct tc_slice port = tc_slice_from(text, len);
    if (len == 0 || tc_slice_cut(&port, ':').len > 0 || port.len > PORT_DIGITS_MAX ||
        skip(port, 0, DIGITS) < port.len)
        return false;
    *ret_authority = (struct origin_authority){tc_slice(text.data, len), port};
    return true;
}

bool origin_hosts_valid(struct tc_slice hosts) {
    while (hosts.len > 0) {
        struct tc_slice host = http_trim_blanks(tc_slice_cut(&hosts, ','));
        if (host.len == 0 || host_length(host) < host.len)
            return false;
    }
    return true;
}

static bool is_listed(struct tc_slice host, struct tc_slice hosts) {
    while (hosts.len > 0)
        if (tc_ascii_eq(host, http_trim_blanks(tc_slice_cut(&hosts, ','))))
            return true;
    return false;
}

bool origin_host_allowed(const struct http_head *head, struct tc_slice hosts) {
    struct tc_slice text;
    struct origin_authority a;
    return http_head_get(head, TC_SLICE_LIT("host"), &text) && origin_parse_authority(text, &a) &&
           (is_listed(a.host, TC_SLICE_LIT(LOOPBACK_HOSTS)) || is_listed(a.host, hosts));
}

static bool is_url_of(struct tc_slice url, struct tc_slice scheme, struct tc_slice host) {
    return tc_slice_has_prefix(url, scheme) && tc_ascii_eq(tc_slice_from(url, scheme.len), host);
}

bool origin_is_same(const struct http_head *head) {
    struct tc_slice site, origin, host;
    if (http_head_get(head, TC_SLICE_LIT("sec-fetch-site"), &site) &&
        !tc_slice_eq(site, TC_SLICE_LIT("same-origin")))
        return false;
    if (!http_head_get(head, TC_SLICE_LIT("origin"), &origin))
        return true;
    /* Either scheme is accepted, because a proxy may terminate TLS. */
    return http_head_get(head, TC_SLICE_LIT("host"), &host) &&
           (is_url_of(origin, TC_SLICE_LIT("http://"), host) ||
            is_url_of(origin, TC_SLICE_LIT("https://"), host));
}
