/* Finds the leader of group 1, and retries a request until the leader responds. */
#include "cluster/catalog/catalog_private.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "env/posix/millis.h"
#include "proto/bytes.h"
#include "rpc/message.h"

#include <pthread.h>
#include <sys/random.h>

enum {
    ATTEMPT_MS = 1000,
    PAUSE_MS = 30,
    WALK_MAX = 16,      /* up to this many nodes are simply tried in turn */
    SEARCH_WINDOW = 64, /* nodes that a search asks at once */
    SEARCH_MS = 300,
};

/* A request that a thread is waiting for. The callback copies the response into it. */
struct wait {
    pthread_mutex_t lock;
    pthread_cond_t done_cond;
    bool done;
    tc_err err;
    bool from_peer;
    struct tc_buf payload;
};

static void on_response(void *user, const struct rpc_reply *reply) {
    struct wait *w = user;
    pthread_mutex_lock(&w->lock);
    w->err = reply->err;
    w->from_peer = reply->from_peer;
    if (reply->from_peer)
        tc_buf_append_slice(&w->payload, reply->payload);
    w->done = true;
    pthread_cond_signal(&w->done_cond);
    pthread_mutex_unlock(&w->lock);
}

/* If the request cannot be sent, w holds the error. `peer` may be NULL. */
static void begin_call(struct wait *w, struct rpc_peer *peer, uint32_t kind,
                       const ProtobufCMessage *message, uint32_t deadline_ms) {
    *w = (struct wait){.lock = PTHREAD_MUTEX_INITIALIZER, .done_cond = PTHREAD_COND_INITIALIZER};
    tc_err err = peer ? rpc_peer_request_message(peer, kind, message, deadline_ms, on_response, w)
                      : TC_EUNAVAILABLE;
    if (err != TC_OK)
        on_response(w, &(struct rpc_reply){.err = err});
}

/* The caller frees *ret_reply, which is NULL if there is no response that can be decoded. */
static tc_err end_call(struct wait *w, const ProtobufCMessageDescriptor *reply_type,
                       ProtobufCMessage **ret_reply) {
    pthread_mutex_lock(&w->lock);
    while (!w->done)
        pthread_cond_wait(&w->done_cond, &w->lock);
    pthread_mutex_unlock(&w->lock);
    *ret_reply =
        w->from_peer ? proto_unpack(reply_type, NULL, w->payload.len, w->payload.data) : NULL;
    tc_buf_deinit(&w->payload);
    return w->err;
}

/* Return NULL if the address is invalid. */
static struct rpc_peer *open_peer(const struct catalog *s, size_t index) {
    const struct rpc_peer_config config = {.target = s->addrs[index], .is_background = true};
    struct rpc_peer *peer = NULL;
    return rpc_peer_open(s->rpc, &config, &peer) == TC_OK ? peer : NULL;
}

static const Tercet__Pb__Partition *routing_hint_of(const ProtobufCMessage *reply) {
    const Tercet__Pb__Partition *moved = NULL;
    if (reply && reply->descriptor == &tercet__pb__item_reply__descriptor)
        moved = ((const Tercet__Pb__ItemReply *)reply)->moved;
    else if (reply)
        moved = ((const Tercet__Pb__RangeReply *)reply)->moved;
    return moved && moved->group_id == SYSTEM_GID ? moved : NULL;
}

/* ---- choosing the next node */

/* Remember the members. Return true if the hint names a leader to try next: another node, or the
 * current one with another epoch. Moving on from that leader could lead to an obsolete replica,
 * which would send the request back with the old epoch for ever. */
static bool follow_hint(struct catalog *s, const Tercet__Pb__Partition *moved) {
    const size_t asked = s->leader_index;
    const bool new_epoch = moved->epoch != s->epoch;
    bool found = false;
    s->epoch = moved->epoch;
    s->member_count = 0;
    for (size_t i = 0; i < moved->n_members; i++) {
        const size_t index = catalog__index_of(s, moved->members[i]->addr);
        if (index < s->addr_count && s->member_count < CATALOG_MEMBERS_MAX)
            s->members[s->member_count++] = index;
        if (index < s->addr_count && moved->members[i]->replica_id == moved->leader_replica_id) {
            s->leader_index = index;
            found = index != asked || new_epoch;
        }
    }
    return found;
}

/* Ask the nodes from `first` on whether they have a replica of group 1, and switch to the first
 * that has, or to the leader that it names. Return the number of nodes asked. */
static size_t search_window(struct catalog *s, size_t first, bool *ret_found) {
    struct rpc_peer *peers[SEARCH_WINDOW];
    struct wait waits[SEARCH_WINDOW];
    Tercet__Pb__RangeRequest request = TERCET__PB__RANGE_REQUEST__INIT;
    const size_t count = min_u64(SEARCH_WINDOW, s->addr_count - first);
    request.group_id = SYSTEM_GID;
    request.epoch = UINT64_MAX; /* even the leader rejects this, and responds with the members */
    request.consistent = true;
    request.limit = 1;
    for (size_t i = 0; i < count; i++) {
        peers[i] = open_peer(s, first + i);
        begin_call(&waits[i], peers[i], TERCET__PB__FRAME_KIND__FRAME_RANGE, &request.base,
                   SEARCH_MS);
    }
    for (size_t i = 0; i < count; i++) {
        ProtobufCMessage *reply;
        (void)end_call(&waits[i], &tercet__pb__range_reply__descriptor, &reply);
        const Tercet__Pb__Partition *hint = routing_hint_of(reply);
        if (!*ret_found && hint) {
            *ret_found = true;
            s->leader_index = first + i;
            (void)follow_hint(s, hint);
        }
        protobuf_c_message_free_unpacked(reply, NULL);
        rpc_peer_close(peers[i]);
    }
    return count;
}

/* A search starts at a random node. A caller that uses a new catalog for each request would
 * otherwise always time out on the same slow nodes, or find the same obsolete replica. */
static void search(struct catalog *s, uint64_t until_ns) {
    bool found = false;
    uint32_t start;
    if (getrandom(&start, sizeof start, 0) != (ssize_t)sizeof start)
        start = 0;
    for (size_t asked = 0; asked < s->addr_count && !found && posix_mono_ns() < until_ns;)
        asked += search_window(s, (start + asked) % s->addr_count, &found);
}

static void switch_to_next_node(struct catalog *s, const Tercet__Pb__Partition *moved,
                                uint64_t until_ns) {
    TC_ASSERT(s->addr_count > 0); /* checked by catalog__call_leader */
    if (moved && follow_hint(s, moved))
        return;
    if (s->addr_count > WALK_MAX && s->members_tried < s->member_count) {
        s->leader_index = s->members[s->members_tried++];
        return;
    }
    s->members_tried = 0;
    s->leader_index = (s->leader_index + 1) % s->addr_count;
    if (s->addr_count > WALK_MAX)
        search(s, until_ns);
}

/* ---- retrying */

static bool should_retry(tc_err err, uint64_t until_ns) {
    enum tc_err_class class = tc_err_class(err);
    return class != TC_CLASS_NONE && posix_mono_ns() < until_ns;
}

static uint64_t deadline_ns(void) {
    return posix_mono_ns() + (uint64_t)CATALOG_DEADLINE_MS * 1000000u;
}

tc_err catalog__call_leader(struct catalog *s, const struct catalog_request *q,
                            ProtobufCMessage **ret_reply) {
    uint64_t until_ns = deadline_ns();
    *ret_reply = NULL;
    if (s->addr_count == 0)
        return TC_EINVAL;
    s->members_tried = 0;
    for (;;) {
        struct rpc_peer **peer = &s->peers[s->leader_index];
        struct wait w;
        if (*peer == NULL)
            *peer = open_peer(s, s->leader_index);
        *q->epoch = s->epoch;
        begin_call(&w, *peer, q->kind, q->message, ATTEMPT_MS);
        tc_err err = end_call(&w, q->reply_type, ret_reply);
        if (err == TC_OK || !should_retry(err, until_ns))
            return err;
        switch_to_next_node(s, routing_hint_of(*ret_reply), until_ns);
        protobuf_c_message_free_unpacked(*ret_reply, NULL);
        posix_sleep_ms(PAUSE_MS);
    }
}
