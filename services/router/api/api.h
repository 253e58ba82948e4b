/* The API between HTTP and execution: authenticates, decodes, hands typed requests to an executor
 * and turns its results into answers.
 *
 *   http thread:  api_handle -> signature -> decode -> executor.execute(user, req)
 *   any thread:   executor writes the body with api_write_* into req->out, then api_complete(req);
 *                 or api_fail(req, error, text)
 *
 * Threads: api_handle runs on the HTTP loop threads, with state of its own per loop; completion may
 * come from any thread, during execute or later, exactly once per request.
 * Memory: req, its input and req->arena live until completion. Only who executes a request may
 * allocate from its arena.
 */
#ifndef TC_ROUTER_API_H
#define TC_ROUTER_API_H

#include "router/api/api_error.h"
#include "router/api/api_op.h"
#include "router/api/api_types.h"
#include "router/api/api_write.h"
#include "router/http/http_server.h"

enum {
    API_REQUEST_ID_CHARS = 52,
    API_CREDENTIALS_MAX = 1024,
    API_ARENA_BYTES_MAX = 64 * 1024 * 1024, /* of one request */
};

struct api;

struct api_request {
    const struct api_op_info *op;
    const void *input; /* the struct of the operation, api_types.h */
    struct tc_arena *arena;
    struct tc_buf *out;       /* the answer's body; empty at first */
    struct tc_slice key_id;   /* who signed */
    bool is_canary;           /* key_id is the canary_key_id */
    struct tc_slice region;   /* as signed; for ARNs */
    const char *content_type; /* of the answer: that of the request */
    struct tc_slice host;     /* Host header; for DescribeEndpoints */
    unsigned loop_index;
    char request_id[API_REQUEST_ID_CHARS + 1];
    uint64_t started_ns; /* monotonic */
    struct api *api;
    struct http_request *http;
    const char *table; /* the one that it is about, as the executor found it, or NULL */
    void *exec;        /* the executor's */
};

/* The other side of the API. execute must complete every request, at once or later. ready_why
 * appends why requests cannot be served now, or returns true; NULL: always ready. */
struct api_executor {
    void (*execute)(void *user, struct api_request *req);
    bool (*ready)(void *user, struct tc_buf *ret_why);
    void *user;
};

/* One finished request, for metrics and logs; called on the completing thread. error API_OK: 200 */
struct api_observer {
    void (*done)(void *user, const struct api_request *req, enum api_error error);
    void *user;
};

struct api_credential {
    struct tc_slice key_id;
    struct tc_slice secret;
};

/* What requests may be signed with. One key id may stand for several secrets, while one is replaced
 * by another. */
struct api_credentials {
    const struct api_credential *list;
    size_t count;
    /* This key id may only create, read and write the canaries' tables. It may be empty. */
    struct tc_slice canary_key_id;
};

struct api_config {
    const struct api_credential *credentials; /* borrowed for the life of the api */
    size_t credential_count;
    /* Accept a key id that is not listed, if it signed with the first credential's secret or with
     * the key id itself as secret. For local development. */
    bool accept_unknown_keys;
    const char *region; /* shown by GET / */
    unsigned loop_count;
    struct api_executor executor;
    struct api_observer observer; /* done NULL: none */
    /* Unix time; NULL: the system's clock. 0: nobody has told it yet. Then the system's clock may
     * find a signature good, but none too old or too new: clients are asked to try again. */
    uint64_t (*now_s)(void *user);
    void *now_user;
};

struct api *api_new(const struct api_config *config);
/* In the place of the ones before, from the next request on; borrowed for the life of the api, as
 * those before still are. Any thread. */
void api_set_credentials(struct api *a, const struct api_credentials *credentials);
/* Every request must have been completed. NULL is a no-op. */
void api_free(struct api *a);
/* The http_handler; user is the struct api. */
void api_handle(void *user, struct http_request *r);

/* Count what was written to req->out so far against the router's response memory. False: there is
 * no room, and the executor should fail the request with API_SERVICE_UNAVAILABLE. */
bool api_reserve_output(struct api_request *req);
#define API_NO_MEMORY_TEXT "Too many large responses at once; retry the request"

/* Answer 200 with what was written to req->out. req is gone afterwards. When response memory is
 * exhausted, the result of a read or an exception is replaced by ServiceUnavailable; the result of
 * a write never is. */
void api_complete(struct api_request *req);
/* Answer with an exception; what was written to req->out is dropped. */
void api_fail(struct api_request *req, enum api_error error, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* What is wrong with a request by itself, whatever its table: the service counts such faults of
 * PutItem, UpdateItem and DeleteItem ("1 validation error detected: ..."), and no others'. */
void api_fail_request(struct api_request *req, enum api_error error, struct tc_slice text);
/* The same with a text of any bytes and further members (JSON beginning with a comma). */
void api_fail_with(struct api_request *req, enum api_error error, struct tc_slice text,
                   struct tc_slice more_members);

#endif
