/* Passes requests that take long to hash, decode or send to the pool. */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "daemon/compute/compute.h"
#include "env/posix/posix.h"
#include "http/server/http_gzip.h"
#include "router/api/api_private.h"

enum {
    BATCH_BYTES_MIN = 2048, /* each of a batch's keys becomes a storage request */
    NAME_SEARCH_BYTES = 64 << 10,
    WAIT_MS_MAX = 8000, /* a write must not start long after its client has given up */
    /* A client that closes only its sending side looks like one that has left. It is served unless
     * there is a backlog of this length. */
    HUNG_UP_WAIT_MS_MAX = 100,
};

struct large_request {
    struct compute_job job;
    struct api_request *req;
    void (*serve)(struct api_request *req);
};

static bool is_batch(const struct api_request *req) {
    return req->op->op == API_OP_BATCH_GET_ITEM || req->op->op == API_OP_BATCH_WRITE_ITEM;
}

static bool is_compressed(const struct api_request *req) {
    struct tc_slice coding;
    return http_head_get(req->http->head, TC_SLICE_LIT("content-encoding"), &coding) &&
           tc_ascii_eq(coding, TC_SLICE_LIT("gzip"));
}

static bool is_large(const struct api_request *req) {
    return req->http->body.len >= (is_batch(req) ? BATCH_BYTES_MIN : COMPUTE_BYTES_MIN) ||
           is_compressed(req);
}

/* Return the first string after `member`, or an empty slice. */
static struct tc_slice string_after(struct tc_slice json, struct tc_slice member) {
    struct tc_slice rest = tc_slice_after(json, member);
    (void)tc_slice_cut(&rest, '"');
    return tc_slice_cut(&rest, '"');
}

/* The body is not decoded yet, so this is a guess. It only decides in which queue the request
 * waits. SDKs put the name before or after the item. Requests without one share a queue. */
static struct tc_slice guess_table(const struct api_request *req, struct tc_slice body) {
    const struct tc_slice member =
        is_batch(req) ? TC_SLICE_LIT("\"RequestItems\"") : TC_SLICE_LIT("\"TableName\"");
    if (body.len <= NAME_SEARCH_BYTES)
        return string_after(body, member);
    const struct tc_slice name = string_after(tc_slice(body.data, NAME_SEARCH_BYTES), member);
    return name.len ? name
                    : string_after(tc_slice_from(body, body.len - NAME_SEARCH_BYTES), member);
}

/* This runs on the loop, so it decompresses only as much as a small request has. */
static uint64_t queue_of(const struct api_request *req) {
    struct tc_slice body = req->http->body;
    struct tc_buf start = {0};
    if (is_compressed(req)) {
        body.len = min_u64(body.len, COMPUTE_BYTES_MIN);
        TC_IGNORE(http_gzip_decompress(body, COMPUTE_BYTES_MIN, &start)); /* a part is enough */
        body = tc_buf_slice(&start);
    }
    const uint64_t queue = tc_hash64(guess_table(req, body), 0);
    tc_buf_deinit(&start);
    return queue;
}

static bool has_waited_too_long(const struct api_request *req) {
    const uint64_t waited_ms = (posix_mono_ns() - req->started_ns) / 1000000;
    return waited_ms > WAIT_MS_MAX || (waited_ms > HUNG_UP_WAIT_MS_MAX && api_is_abandoned(req));
}

static void serve_in_pool(struct compute_job *job, unsigned thread_index) {
    const struct large_request *large = TC_CONTAINER(job, struct large_request, job);
    large->req->thread_index = large->req->api->config.loop_count + thread_index;
    if (has_waited_too_long(large->req))
        api_fail(large->req, API_SERVICE_UNAVAILABLE, "Too many large requests at once");
    else
        large->serve(large->req);
}

static bool submit_request(struct api_request *req, void (*serve)(struct api_request *req)) {
    struct large_request *large = tc_arena_calloc(req->arena, 1, sizeof *large);
    TC_ASSERT(large != NULL); /* nothing has been decoded into the arena yet */
    *large = (struct large_request){{.run = serve_in_pool, .owner = queue_of(req)}, req, serve};
    return compute_pool_submit(req->api->config.pool, &large->job);
}

void api__schedule(struct api_request *req, void (*serve)(struct api_request *req)) {
    if (!is_large(req) || !submit_request(req, serve))
        serve(req);
}

bool api_is_abandoned(const struct api_request *req) {
    return req->thread_index < req->api->config.loop_count ? http_request_hung_up(req->http)
                                                           : http_request_is_abandoned(req->http);
}
