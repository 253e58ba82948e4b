/* The endpoints that pass a request's body on: to a router, or to the file converter. */
#include "server_private.h"

#include "console/convert/convert.h"
#include "proto/arena.h"

#include <stdio.h>

enum {
    TARGET_BYTES_MAX = 128,
};

static void forward(struct job *j, struct upstream_call call) {
    call.request.body = j->http->body;
    call.response = &j->http->answer;
    j->http->status = upstream_send(j, &call);
    if (j->http->status == 0)
        job_fail(j, failure_unavailable(proto_arena_text(j->arena, tc_buf_slice(call.response))));
}

static void forward_operation(struct job *j, bool is_explain) {
    char target[TARGET_BYTES_MAX];
    snprintf(target, sizeof target, "%s%s.%s", is_explain ? CLIENT_EXPLAIN_PREFIX : "",
             client_api_of(j->name), j->name);
    forward(j, (struct upstream_call){.request = {.service = "dynamodb", .target = target},
                                      .is_explain = is_explain});
}

void serve_operation(struct job *j) {
    forward_operation(j, /* is_explain= */ false);
}

void serve_explain(struct job *j) {
    forward_operation(j, /* is_explain= */ true);
}

void serve_form(struct job *j) {
    j->media_type = "text/xml";
    forward(j, (struct upstream_call){.request = {.service = j->endpoint}});
}

void serve_convert(struct job *j) {
    j->http->status = convert_run(tc_slice_str(j->name), j->http->body, &j->http->answer);
}
