/* Derives the provider of a role's key from the environment, and checks its address. */
#include "objstore/role.h"

#include "http/client/url.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

#define RELATIVE_URI   "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
#define FULL_URI       "AWS_CONTAINER_CREDENTIALS_FULL_URI"
#define ECS_AGENT      "169.254.170.2"
#define EKS_AGENT      "169.254.170.23"
#define EKS_AGENT_IPV6 "[fd00:ec2::23]"

static const char *first_set(const struct objstore_credentials *c, const char *name,
                             const char *other_name) {
    const char *value = role__variable(c, name);
    return value[0] ? value : role__variable(c, other_name);
}

enum role_kind role__kind(const struct objstore_credentials *c) {
    if (role__variable(c, "AWS_WEB_IDENTITY_TOKEN_FILE")[0])
        return ROLE_WEB_IDENTITY;
    return first_set(c, RELATIVE_URI, FULL_URI)[0] ? ROLE_CONTAINER : ROLE_NONE;
}

static bool uses_tls(const struct role_provider *p) {
    return strncasecmp(p->url, "https://", 8) == 0;
}

static bool set_url(struct role_provider *p, const char *start, const char *rest) {
    if ((size_t)snprintf(p->url, sizeof p->url, "%s%s", start, rest) >= sizeof p->url ||
        (!uses_tls(p) && strncasecmp(p->url, "http://", 7) != 0))
        return false;
    return http_url_host(p->url, p->host, sizeof p->host);
}

static const char *find_sts(const struct objstore_credentials *c, struct role_provider *p) {
    const char *endpoint = first_set(c, "AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL");
    const char *region = first_set(c, "AWS_REGION", "AWS_DEFAULT_REGION");
    if (!role__variable(c, "AWS_ROLE_ARN")[0])
        return "AWS_WEB_IDENTITY_TOKEN_FILE is set, so AWS_ROLE_ARN must be set too";
    if (endpoint[0])
        return set_url(p, endpoint, "")
                   ? NULL
                   : "AWS_ENDPOINT_URL_STS or AWS_ENDPOINT_URL is not an HTTP or HTTPS URL";
    char host[sizeof p->host];
    const size_t len = strspn(region, "abcdefghijklmnopqrstuvwxyz0123456789-");
    snprintf(host, sizeof host, "sts.%.*s%samazonaws.com%s", SIGV4_SCOPE_PART_BYTES_MAX, region,
             len > 0 ? "." : "", strncmp(region, "cn-", 3) == 0 ? ".cn" : "");
    if (region[len] || len > SIGV4_SCOPE_PART_BYTES_MAX || !set_url(p, "https://", host))
        return "AWS_REGION or AWS_DEFAULT_REGION is not the name of a region";
    return NULL;
}

static bool is_on_this_machine(const char *host) {
    static const char *const HOSTS[] = {"localhost", "[::1]", ECS_AGENT, EKS_AGENT, EKS_AGENT_IPV6};
    uint8_t address[4];
    for (size_t i = 0; i < sizeof HOSTS / sizeof *HOSTS; i++)
        if (strcasecmp(host, HOSTS[i]) == 0)
            return true;
    return inet_pton(AF_INET, host, address) == 1 && address[0] == IN_LOOPBACKNET;
}

static const char *find_agent(const struct objstore_credentials *c, struct role_provider *p) {
    const char *path = role__variable(c, RELATIVE_URI);
    if (path[0]) {
        const bool valid = path[0] == '/' && set_url(p, "http://" ECS_AGENT, path);
        return valid ? NULL : RELATIVE_URI " must be a path that begins with /";
    }
    if (!set_url(p, role__variable(c, FULL_URI), ""))
        return FULL_URI " is not an HTTP or HTTPS URL";
    if (!uses_tls(p) && !is_on_this_machine(p->host))
        return FULL_URI
            " must use HTTPS, a loopback address, or the address of the ECS or EKS agent";
    return NULL;
}

const char *role__provider(const struct objstore_credentials *c, struct role_provider *ret) {
    *ret = (struct role_provider){.kind = role__kind(c)};
    if (ret->kind == ROLE_NONE)
        return "the process has no role; set AWS_WEB_IDENTITY_TOKEN_FILE or " FULL_URI;
    return ret->kind == ROLE_WEB_IDENTITY ? find_sts(c, ret) : find_agent(c, ret);
}
