/* Dispatches HTTP requests: API calls, health checks, CORS preflights, and errors of the HTTP
 * server. */
#include "base/assert.h"
#include "base/bytes.h"
#include "router/api/api_private.h"

static void send_response(struct api *a, struct http_request *r, unsigned status,
                          const char *type) {
    char id[API_REQUEST_ID_CHARS + 1];
    api__request_id(&a->threads[r->loop_index].ids, id);
    api__respond(r, status, type, id);
}

static void not_found(struct api *a, struct http_request *r) {
    tc_buf_append_str(&r->answer, "<UnknownOperationException/>\n");
    send_response(a, r, 404, "application/xml");
}

static void handle_get(struct api *a, struct http_request *r) {
    struct tc_slice path = r->head->path;
    unsigned status = 200;
    if (tc_slice_eq(path, TC_SLICE_LIT("/")) && a->config.is_test) {
        /* Launchers of DynamoDB Local wait for this status. jest-dynamodb never reads the
         * response, so Jest cannot exit until the server closes the connection. */
        status = 400;
        r->close_after = true;
        api_error_write(&r->answer, API_MISSING_AUTHENTICATION_TOKEN,
                        TC_SLICE_LIT("Request is missing Authentication Token"), TC_SLICE_EMPTY);
    } else if (tc_slice_eq(path, TC_SLICE_LIT("/"))) {
        tc_buf_printf(&r->answer, "healthy: dynamodb.%s.amazonaws.com ", a->config.region);
    } else if (tc_slice_eq(path, TC_SLICE_LIT("/livez"))) {
        tc_buf_append_str(&r->answer, "ok\n");
    } else if (tc_slice_eq(path, TC_SLICE_LIT("/readyz"))) {
        const struct api_executor *e = &a->config.executor;
        bool ready = e->ready == NULL || e->ready(e->user, &r->answer);
        status = ready ? 200 : 503;
        tc_buf_append_str(&r->answer, ready ? "ready\n" : "\n");
    } else {
        not_found(a, r);
        return;
    }
    send_response(a, r, status, "text/plain; charset=utf-8");
}

/* Respond to a request that the HTTP server has rejected. */
static void handle_fault(struct api *a, struct http_request *r) {
    static const struct {
        unsigned status;
        enum api_error error;
        const char *text;
    } faults[] = {
        {413, API_REQUEST_ENTITY_TOO_LARGE, "Request body is larger than 16 MB"},
        {503, API_SERVICE_UNAVAILABLE, "Too many large requests at once"},
        {408, API_REQUEST_TIMEOUT, "The request did not arrive in time"},
        {0, API_SERIALIZATION, "The request is not valid HTTP/1.1"},
    };
    size_t i = 0;
    while (faults[i].status != 0 && faults[i].status != r->fault_status)
        i++;
    api_error_write(&r->answer, faults[i].error, tc_slice_str(faults[i].text), TC_SLICE_EMPTY);
    send_response(a, r, r->fault_status, "application/x-amz-json-1.0");
}

/* Return the Content-Type without its parameters, or an empty slice. */
static struct tc_slice media_type(const struct http_head *head) {
    struct tc_slice type;
    if (!http_head_get(head, TC_SLICE_LIT("content-type"), &type))
        return TC_SLICE_EMPTY;
    for (size_t i = 0; i < type.len; i++)
        if (type.data[i] == ';' || type.data[i] == ' ')
            type.len = i;
    return type;
}

/* Return the request's JSON media type as a static string, or NULL if it is not supported. */
static const char *json_type(const struct http_head *head) {
    static const char *const types[] = {"application/x-amz-json-1.0", "application/x-amz-json-1.1",
                                        "application/json"};
    const struct tc_slice type = media_type(head);
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
        if (tc_ascii_eq(type, tc_slice_str(types[i])))
            return types[i];
    return NULL;
}

/* Copy a request header's value into a response header, or use `otherwise` if it is absent. */
static void echo_header(struct http_request *r, const char *name, struct tc_slice asked,
                        const char *otherwise) {
    struct tc_slice value = tc_slice_str(otherwise);
    (void)http_head_get(r->head, asked, &value);
    tc_buf_append_str(&r->headers, name);
    tc_buf_append_slice(&r->headers, value);
    tc_buf_append_str(&r->headers, "\r\n");
}

/* Any origin may call the API, because the signature protects the data. The CRC header is not
 * exposed to browsers: it covers the compressed body, and scripts see only the decompressed one. */
static void allow_origin(struct http_request *r) {
    struct tc_slice origin;
    if (!http_head_get(r->head, TC_SLICE_LIT("origin"), &origin))
        return;
    tc_buf_append_str(&r->headers, "Access-Control-Allow-Origin: *\r\n"
                                   "Access-Control-Expose-Headers: x-amzn-requestid, date\r\n");
    if (!tc_slice_eq(r->head->method, TC_SLICE_LIT("OPTIONS")))
        return;
    echo_header(r, "Access-Control-Allow-Methods: ", TC_SLICE_LIT("access-control-request-method"),
                "GET, POST");
    echo_header(r, "Access-Control-Allow-Headers: ", TC_SLICE_LIT("access-control-request-headers"),
                "authorization, content-type, x-amz-target, x-amz-date, x-amz-content-sha256, "
                "x-amz-security-token, x-amz-user-agent, amz-sdk-invocation-id, amz-sdk-request");
    tc_buf_append_str(&r->headers, "Access-Control-Max-Age: 172800\r\n");
}

/* Return the media type of an API call, or NULL if the request is not one. A request with
 * X-Amz-Target is accepted on any path, since proxies may add a prefix. It needs no Content-Type if
 * its body is empty. */
static const char *call_type(const struct http_request *r) {
    struct tc_slice target;
    bool named = http_head_get(r->head, TC_SLICE_LIT("x-amz-target"), &target);
    if (!tc_slice_eq(r->head->method, TC_SLICE_LIT("POST")))
        return NULL;
    if (!named && tc_slice_has_prefix(r->head->path, TC_SLICE_LIT(API_TEST_PATH)))
        return "application/json"; /* `curl -d` labels its body as a form */
    if (!named && !tc_slice_eq(r->head->path, TC_SLICE_LIT("/")))
        return NULL;
    const char *type = json_type(r->head);
    return type == NULL && named && r->body.len == 0 ? "application/json" : type;
}

/* Return true for a posted form that names an action, as IAM and STS calls do. */
static bool is_query(const struct http_request *r) {
    if (!tc_slice_eq(r->head->method, TC_SLICE_LIT("POST")) ||
        !tc_ascii_eq(media_type(r->head), TC_SLICE_LIT("application/x-www-form-urlencoded")))
        return false;
    return tc_slice_contains(r->body, TC_SLICE_LIT("Action="));
}

void api_handle(void *user, struct http_request *r) {
    struct api *a = user;
    TC_ASSERT(r->loop_index < a->config.loop_count);
    if (r->fault_status != 0) {
        handle_fault(a, r);
        return;
    }
    const char *type = call_type(r);
    allow_origin(r);
    const char *error_type = api__reject_unserved(a, r);
    if (error_type != NULL)
        send_response(a, r, api_error_status(API_UNKNOWN_OPERATION), error_type);
    else if (type != NULL)
        api__call(a, r, type);
    else if (a->config.identities != NULL && is_query(r))
        api__query(a, r);
    else if (tc_slice_eq(r->head->method, TC_SLICE_LIT("OPTIONS")))
        send_response(a, r, 200, "text/plain; charset=utf-8");
    else if (tc_slice_eq(r->head->method, TC_SLICE_LIT("GET")) ||
             tc_slice_eq(r->head->method, TC_SLICE_LIT("HEAD")))
        handle_get(a, r); /* the server leaves the body out of answers to HEAD */
    else
        not_found(a, r);
}
