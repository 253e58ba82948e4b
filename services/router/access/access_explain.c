/* Decides a request for another principal without executing it, for `tercet access explain`. The
 * router's README describes the protocol. */
#include "router/access/access_private.h"

#include "base/utf8.h"
#include "core/json/json.h"
#include "iam/explain.h"
#include "router/api/api_identities.h"

#include <arpa/inet.h>

#define PRINCIPAL_HEADER "X-Amz-Tercet-Principal"
#define SOURCE_IP_HEADER "X-Amz-Tercet-Source-Ip"

struct access_explaining {
    struct iam_caller *principal;
    struct tc_buf checks;
};

static enum api_error fail(struct tc_buf *ret_message, enum api_error error, const char *text) {
    tc_buf_append_str(ret_message, text);
    return error;
}

static bool is_address(struct access_request *a, struct tc_slice text) {
    const char *string = (const char *)ACCESS_JOIN(a, text, TC_SLICE_LIT("\0")).data;
    struct in6_addr address;
    return inet_pton(AF_INET, string, &address) == 1 || inet_pton(AF_INET6, string, &address) == 1;
}

static enum api_error become(struct access_request *a, const struct iam_caller *asker,
                             struct tc_slice name, struct tc_buf *ret_message) {
    struct iam_reply reply = {0};
    struct iam_caller *principal = iam_caller_simulate(asker, access__origin(a), name, &reply);
    enum api_error error = reply.error == IAM_ACCESS_DENIED ? API_ACCESS_DENIED : API_VALIDATION;
    tc_buf_append_slice(ret_message, tc_buf_slice(&reply.text));
    iam_reply_deinit(&reply);
    if (principal == NULL)
        return error;
    a->explaining = access__alloc(a, sizeof *a->explaining);
    a->caller = a->explaining->principal = principal;
    principal->explanation = &a->explaining->checks;
    return API_OK;
}

static enum api_error become_as_root(struct access_request *a, struct tc_slice name,
                                     struct tc_buf *ret_message) {
    struct iam_account *account = api_account(a->req);
    if (account == NULL)
        return fail(ret_message, API_SERVICE_UNAVAILABLE,
                    "The router has not loaded the identities yet; retry the request");
    struct iam_caller *root = iam_caller_new(account, NULL);
    enum api_error error = become(a, root, name, ret_message);
    iam_caller_free(root);
    iam_account_unref(account);
    return error;
}

enum api_error access_explain_begin(struct access_request *a, struct tc_buf *ret_message) {
    const struct http_head *head = a->req->http->head;
    struct tc_slice source_ip;
    bool has_source = http_head_get(head, TC_SLICE_LIT(SOURCE_IP_HEADER), &source_ip);
    if (a->req->is_canary)
        return fail(ret_message, API_ACCESS_DENIED, "The canaries' key cannot explain requests");
    if (!http_head_get(head, TC_SLICE_LIT(PRINCIPAL_HEADER), &a->explained) ||
        !tc_utf8_valid(a->explained))
        return fail(ret_message, API_VALIDATION, PRINCIPAL_HEADER " must name a user or a role");
    if (has_source && !is_address(a, source_ip))
        return fail(ret_message, API_VALIDATION, "The source IP must be an IPv4 or IPv6 address");
    enum api_error error = a->caller ? become(a, a->caller, a->explained, ret_message)
                                     : become_as_root(a, a->explained, ret_message);
    if (error == API_OK && has_source)
        access__origin(a)->source_ip = source_ip;
    return error;
}

void access_explain_end(struct access_request *a) {
    struct access_explaining *x = a->explaining;
    struct tc_buf *out = a->req->out;
    json_begin(out);
    json_add_bool(out, "Allowed", a->denied == NULL && a->invalid_statement.len == 0);
    json_add_string(out, "Principal", x->principal->principal.arn);
    if (a->denied || a->invalid_statement.len > 0)
        json_add_string(out, "Message", a->denied ? a->denied->denial : a->invalid_statement);
    json_add_array(out, "Checks");
    tc_buf_append_slice(out, tc_buf_slice(&x->checks));
    json_close(out, "]}");
    tc_buf_deinit(&x->checks);
    iam_caller_free(x->principal);
    a->caller = a->req->caller;
    a->explaining = NULL;
    a->denied = NULL;
}
