#include "replicator/rules/forward.h"

#include "core/json/json.h"
#include "proto/bytes.h"

#include <strings.h>

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define SERVICE      "DynamoDB_20120810."

static bool is_one_of(struct tc_slice name, const char *const *names) {
    for (; *names; names++)
        if (strlen(*names) == name.len &&
            strncasecmp(*names, (const char *)name.data, name.len) == 0)
            return true;
    return false;
}

bool forward_keeps_header(const char *name) {
    static const char *const hop_by_hop[] = {
        "connection",          "content-length",   "expect", "keep-alive",
        "proxy-authorization", "proxy-connection", "te",     "trailer",
        "transfer-encoding",   "upgrade",          NULL};
    return !is_one_of(tc_slice_str(name), hop_by_hop);
}

/* Return the member that names the operation's table, or NULL if it may not be forwarded. */
static const char *table_member_of(const char *target) {
    static const struct {
        const char *name, *member;
    } operations[] = {
#define OP(name, id, shape, execute, forward_by, ...) {#name, forward_by},
#include "schema/operations.inc"
    };
    if (strncmp(target, SERVICE, strlen(SERVICE)) != 0)
        return NULL;
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++)
        if (strcasecmp(target + strlen(SERVICE), operations[i].name) == 0)
            return operations[i].member;
    return NULL;
}

static bool is_valid_header(const Tercet__Pb__Tag *h) {
    for (const unsigned char *c = (const unsigned char *)h->value; *c; c++)
        if ((*c < ' ' && *c != '\t') || *c == 0x7f)
            return false;
    return h->key[0] && h->key[strspn(h->key, ALPHANUMERIC "!#$%&'*+-.^_`|~")] == '\0';
}

/* Behind a load balancer, any other path may lead to another service. */
static bool is_valid_target(const char *target) {
    return target[0] == '/' && (target[1] == '\0' || target[1] == '?') &&
           target[strspn(target, ALPHANUMERIC "/?&=%-._~+,;")] == '\0';
}

/* An ARN is arn:PARTITION:dynamodb:REGION:ACCOUNT:table/NAME, possibly with a backup or index. */
static bool is_table(struct tc_slice text, const char *table) {
    if (tc_slice_has_prefix(text, TC_SLICE_LIT("arn:"))) {
        for (int i = 0; i < 5; i++)
            (void)tc_slice_cut(&text, ':');
        return tc_slice_eq(tc_slice_cut(&text, '/'), TC_SLICE_LIT("table")) &&
               tc_slice_eq(tc_slice_cut(&text, '/'), tc_slice_str(table));
    }
    return tc_slice_eq(text, tc_slice_str(table));
}

/* Every occurrence of the member is checked, whichever of them the router would use. */
static tc_err check_body(struct json_reader *r, const char *member, const char *table) {
    const char *const members[] = {member, NULL};
    bool found = false, more;
    struct tc_slice key, value;
    TC_TRY(json_object_begin(r));
    for (;;) {
        TC_TRY(json_object_next(r, &more, &key));
        if (!more)
            return found ? json_end(r) : TC_EINVAL;
        if (!is_one_of(key, members))
            TC_TRY(json_skip(r));
        else if (json_string(r, &value) != TC_OK || !is_table(value, table))
            return TC_EINVAL;
        found = found || tc_slice_eq(key, tc_slice_str(member));
    }
}

const char *forward_check(const Tercet__Pb__RegionForward *request, const char *table) {
    size_t head_bytes = strlen(request->target), operations = 0;
    const char *member = NULL;
    if (!is_valid_target(request->target))
        return "its path must be /, with an optional query";
    for (size_t i = 0; i < request->n_headers; i++) {
        const Tercet__Pb__Tag *h = request->headers[i];
        if (!is_valid_header(h))
            return "it has an invalid header";
        if (strcasecmp(h->key, FORWARD_ORIGIN_HEADER) == 0)
            return "it has been forwarded before";
        if (strcasecmp(h->key, "x-amz-target") == 0) {
            member = table_member_of(h->value);
            operations++;
        }
        head_bytes += strlen(h->key) + strlen(h->value) + strlen(": \r\n");
    }
    if (head_bytes > FORWARD_HEAD_BYTES_MAX || request->body.len > FORWARD_BODY_BYTES_MAX)
        return "it is too large";
    if (operations != 1 || member == NULL)
        return "it is not a table management operation";
    struct tc_arena arena = {0};
    struct json_reader r = json_reader(proto_slice(request->body), &arena, JSON_DEPTH_MAX);
    const tc_err err = check_body(&r, member, table);
    tc_arena_deinit(&arena);
    return err == TC_OK ? NULL : "its body does not name the shared table";
}
