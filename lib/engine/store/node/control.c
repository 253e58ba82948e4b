#include "engine/store/node/control.h"

#include "base/assert.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/lifecycle/lifecycle.h"
#include "engine/store/runtime/save.h"

#include <stdlib.h>

/* Returns TC_EPENDING to be called again, with `resumed` set, after the next save for its group. */
typedef tc_err attempt_fn(struct store *s, const void *request, bool resumed);

struct control {
    struct tc_list link;
    attempt_fn *attempt;
    uint64_t group_id;
    const ProtobufCMessage *request; /* owned while the request waits */
    uint64_t token;
    tc_err *result; /* of a blocking call, which has no token */
};

/* ---- waiting */

static void respond(struct store *s, const struct control *c, tc_err err) {
    if (c->result)
        *c->result = err;
    else
        store__reply(s, c->token, err, /* msg= */ NULL);
}

static void end_wait(struct store *s, struct control *c) {
    tc_list_remove(&c->link);
    s->control.count--;
    protobuf_c_message_free_unpacked((ProtobufCMessage *)(uintptr_t)c->request, NULL);
    free(c);
}

/* Returns the waiting copy of the request, or NULL if it already has its response. */
static struct control *submit(struct store *s, const struct control *c) {
    tc_err err = s->control.count < STORE_CONTROLS_MAX
                     ? c->attempt(s, c->request, /* resumed= */ false)
                     : TC_EBUSY;
    if (err != TC_EPENDING) {
        respond(s, c, err);
        return NULL;
    }
    struct control *waiting = malloc(sizeof *waiting);
    TC_ASSERT(waiting != NULL);
    *waiting = *c;
    waiting->request = proto_dup(c->request);
    tc_list_init(&waiting->link);
    tc_list_push_back(&s->control.waiting, &waiting->link);
    s->control.count++;
    return waiting;
}

static void run_async(struct store *s, uint64_t token, struct control c) {
    c.token = token;
    (void)submit(s, &c);
}

static tc_err run_blocking(struct store *s, struct control c) {
    tc_err err = TC_EPENDING;
    c.result = &err;
    struct control *waiting = submit(s, &c);
    while (err == TC_EPENDING && store__save_run_next(s))
        continue;
    if (waiting == NULL || err != TC_EPENDING)
        return err;
    end_wait(s, waiting); /* another thread has the save that it waits for */
    return TC_EBUSY;
}

void store__control_resume(struct store *s, uint64_t group_id, tc_err err) {
    for (struct tc_list *at = s->control.waiting.next; at != &s->control.waiting;) {
        struct control *c = TC_CONTAINER(at, struct control, link);
        at = at->next;
        if (c->group_id != group_id)
            continue;
        tc_err result = err == TC_OK ? c->attempt(s, c->request, /* resumed= */ true) : err;
        if (result == TC_EPENDING)
            continue;
        respond(s, c, result);
        end_wait(s, c);
    }
}

/* ---- the requests */

static tc_err attempt_create(struct store *s, const void *request, bool resumed) {
    const Tercet__Pb__CreateReplicaRequest *req = request;
    const struct replica *r = resumed ? store__find(s, req->partition->group_id) : NULL;
    if (r && r->replica_id == req->replica_id && r->fence == FENCE_NONE)
        return TC_OK;
    return store__replica_create(s, req);
}

static tc_err attempt_delete(struct store *s, const void *request, bool resumed) {
    tc_err err = store__replica_delete_request(s, request);
    return resumed && err == TC_ENOTFOUND ? TC_OK : err;
}

static tc_err attempt_directory(struct store *s, const void *request, bool resumed) {
    (void)resumed;
    return store__directory_set(s, request);
}

static struct control creation(const Tercet__Pb__CreateReplicaRequest *req) {
    return (struct control){.attempt = attempt_create,
                            .group_id = req->partition ? req->partition->group_id : 0,
                            .request = &req->base};
}

static struct control deletion(const Tercet__Pb__DeleteReplicaRequest *req) {
    return (struct control){
        .attempt = attempt_delete, .group_id = req->group_id, .request = &req->base};
}

static struct control directory_update(const Tercet__Pb__Directory *directory) {
    return (struct control){.attempt = attempt_directory, .request = &directory->base};
}

void store_create_replica_async(struct store *s, uint64_t token,
                                const Tercet__Pb__CreateReplicaRequest *req) {
    run_async(s, token, creation(req));
}

void store_delete_request_async(struct store *s, uint64_t token,
                                const Tercet__Pb__DeleteReplicaRequest *req) {
    run_async(s, token, deletion(req));
}

void store_set_directory_async(struct store *s, uint64_t token,
                               const Tercet__Pb__Directory *directory) {
    run_async(s, token, directory_update(directory));
}

tc_err store_create_replica(struct store *s, const Tercet__Pb__CreateReplicaRequest *req) {
    return run_blocking(s, creation(req));
}

tc_err store_delete_request(struct store *s, const Tercet__Pb__DeleteReplicaRequest *req) {
    return run_blocking(s, deletion(req));
}

tc_err store_delete_replica(struct store *s, uint64_t group_id) {
    Tercet__Pb__DeleteReplicaRequest req = TERCET__PB__DELETE_REPLICA_REQUEST__INIT;
    req.group_id = group_id;
    return store_delete_request(s, &req);
}

tc_err store_set_directory(struct store *s, const Tercet__Pb__Directory *directory) {
    return run_blocking(s, directory_update(directory));
}
