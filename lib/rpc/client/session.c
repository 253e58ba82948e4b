#include "rpc/client/peer_private.h"

#include "base/alloc.h"
#include "proto/common.pb-c.h"
#include "proto/methods.h"

#include <grpc/byte_buffer.h>
#include <grpc/slice.h>
#include <stdio.h>

static struct rpc__session *session_of(struct rpc__stream *s) {
    return TC_CONTAINER(s, struct rpc__session, stream);
}

/* Describe why the stream ended, for the operator. */
static void describe_end(const struct rpc__session *s, char *to, size_t to_bytes) {
    char details[96];
    rpc__slice_text(s->details, details, sizeof details);
    for (char *c = details; *c; c++)
        if (*c < ' ' || *c == '"' || *c == 0x7f)
            *c = '\'';
    snprintf(to, to_bytes, "%s", details[0] ? details : "stream ended");
}

static grpc_connectivity_state state_of(struct rpc__peer_channel channel) {
    return grpc_channel_check_connectivity_state(channel.handle, /* try_to_connect= */ 0);
}

bool rpc__session_connecting(const struct rpc__session *s) {
    return state_of(s->channel) == GRPC_CHANNEL_CONNECTING;
}

/* Leaves a running handshake to the next session, and closes any other channel. */
static void release_channel(struct rpc__session *s) {
    struct rpc_peer *p = s->peer;
    if (!rpc__session_connecting(s)) {
        grpc_channel_destroy(s->channel.handle);
        return;
    }
    pthread_mutex_lock(&p->lock);
    TC_ASSERT(p->unfinished.handle == NULL);
    p->unfinished = s->channel;
    pthread_mutex_unlock(&p->lock);
}

/* gRPC's handshake timeout does not cover name resolution, so the age is also checked here. */
static bool worth_continuing(struct rpc__peer_channel channel, uint64_t now_ns) {
    grpc_connectivity_state state = state_of(channel);
    bool recent = now_ns - channel.created_ns < (uint64_t)RPC__HANDSHAKE_TIMEOUT_MS * 1000000U;
    return state == GRPC_CHANNEL_READY || (state == GRPC_CHANNEL_CONNECTING && recent);
}

static struct rpc__peer_channel take_channel(struct rpc_peer *p, uint64_t now_ns) {
    pthread_mutex_lock(&p->lock);
    struct rpc__peer_channel channel = p->unfinished;
    p->unfinished.handle = NULL;
    pthread_mutex_unlock(&p->lock);
    if (channel.handle && worth_continuing(channel, now_ns))
        return channel;
    if (channel.handle)
        grpc_channel_destroy(channel.handle);
    return (struct rpc__peer_channel){rpc__channel_new(p->rpc, p->target), now_ns};
}

static void on_gone(struct rpc__stream *stream) {
    struct rpc__session *s = session_of(stream);
    char why[96];
    describe_end(s, why, sizeof why);
    release_channel(s); /* before the next session is scheduled */
    s->peer->name_failed_at = rpc__name_check_failed_at(s->name_check);
    rpc__name_check_end(s->name_check);
    rpc__peer_lost(s->peer, s, why);
    grpc_metadata_array_destroy(&s->trailing);
    grpc_slice_unref(s->details);
    struct rpc_peer *p = s->peer;
    free(s);
    rpc__peer_unref(p);
}

static void on_ended(struct rpc__tag *tag, bool ok) {
    struct rpc__session *s = TC_CONTAINER(tag, struct rpc__session, ended);
    (void)ok;
    rpc__stream_cancel(&s->stream, GRPC_STATUS_CANCELLED, "ended");
    rpc__stream_op_done(&s->stream);
}

static bool session_refused(struct rpc__session *s, const char *why) {
    struct rpc_peer *p = s->peer;
    RPC__COUNT(p->rpc, hello_refused, 1);
    pthread_mutex_lock(&p->lock);
    snprintf(p->problem, sizeof p->problem, "refused: %s", why);
    s->refused = true;
    pthread_mutex_unlock(&p->lock);
    return false;
}

static bool handle_hello(struct rpc__session *s, struct rpc_frames *frames) {
    struct rpc__hello hello = {0};
    char why[112] = "";
    tc_err err = rpc__hello_check(s->peer->rpc, frames, &hello, why, sizeof why);
    rpc_frames_unref(frames);
    if (err != TC_OK)
        return session_refused(s, why);
    if (s->peer->node[0] != '\0' && strcmp(s->peer->node, hello.node) != 0) {
        snprintf(why, sizeof why, "node '%.40s', expected '%.40s'", hello.node, s->peer->node);
        return session_refused(s, why);
    }
    s->greeted = true;
    s->role = rpc__role_of(s->stream.call);
    s->name_check = rpc__name_check_start(s->peer->target, s->stream.call, s->peer->name_failed_at);
    rpc__peer_up(s->peer, s);
    return true;
}

static bool keep_unsolicited(void *user, const struct rpc_frame *f) {
    (void)user;
    return !f->reply && f->kind != TERCET__PB__FRAME_KIND__FRAME_PING;
}

/* Pass the frames that are not responses to on_frames. A response callback may have kept a
 * reference to the batch, so a message with both kinds is filtered into a separate view. */
static void deliver_unsolicited(struct rpc_peer *p, struct rpc_frames *frames) {
    size_t count = 0;
    for (size_t i = 0; i < frames->count; i++)
        count += keep_unsolicited(NULL, &frames->frames[i]);
    if (count == 0 || p->config.on_frames == NULL)
        rpc_frames_unref(frames);
    else if (count == frames->count)
        p->config.on_frames(p->config.user, p, frames);
    else
        p->config.on_frames(p->config.user, p,
                            rpc__frames_view_take(frames, keep_unsolicited, NULL));
}

static bool on_message(struct rpc__stream *stream, struct rpc_frames *frames) {
    struct rpc__session *s = session_of(stream);
    if (!s->greeted)
        return handle_hello(s, frames);
    frames->peer = s->peer;
    frames->role = s->role;
    rpc__peer_replies(s->peer, frames);
    deliver_unsolicited(s->peer, frames);
    return true;
}

static void on_sent(struct rpc__stream *stream, uint64_t release_bytes) {
    struct rpc_peer *p = session_of(stream)->peer;
    TC_ASSERT(p->window.bytes >= release_bytes);
    p->window.bytes -= release_bytes;
}

static bool expects_nothing(struct rpc__stream *stream) {
    const struct rpc__session *s = session_of(stream);
    const struct rpc_peer_config *config = &s->peer->config;
    return s->unanswered_count == 0 &&
           (config->on_frames == NULL || config->frames_precede_responses);
}

static struct rpc__session *create_session(struct rpc_peer *p) {
    struct rpc__session *s = tc_calloc(1, sizeof *s);
    s->peer = p;
    s->started_ns = rpc__now_ns();
    s->details = grpc_empty_slice();
    s->ended.fn = on_ended;
    grpc_metadata_array_init(&s->trailing);
    rpc__stream_init(&s->stream, p->rpc, &p->lock);
    s->stream.on_message = on_message;
    s->stream.on_sent = on_sent;
    s->stream.on_gone = on_gone;
    s->stream.expects_nothing = expects_nothing;
    s->stream.receives_initial = true;
    s->stream.sending = true; /* our Hello */
    s->stream.ops = 3;        /* the two batches below, and this function */
    s->channel = take_channel(p, s->started_ns);
    s->stream.call =
        grpc_channel_create_call(s->channel.handle, NULL, GRPC_PROPAGATE_DEFAULTS, p->rpc->cq,
                                 grpc_slice_from_static_string(RPC_STREAM_OPEN), NULL,
                                 gpr_inf_future(GPR_CLOCK_REALTIME), NULL);
    grpc_slice hello =
        grpc_slice_from_copied_buffer((const char *)p->rpc->hello.data, p->rpc->hello.len);
    s->stream.send_buffer = grpc_raw_byte_buffer_create(&hello, 1);
    grpc_slice_unref(hello);
    return s;
}

static void start_batches(struct rpc__session *s) {
    grpc_op status = {.op = GRPC_OP_RECV_STATUS_ON_CLIENT};
    status.data.recv_status_on_client.trailing_metadata = &s->trailing;
    status.data.recv_status_on_client.status = &s->status;
    status.data.recv_status_on_client.status_details = &s->details;
    rpc__stream_start(&s->stream, &status, 1, &s->ended);
    grpc_op send[2] = {{.op = GRPC_OP_SEND_INITIAL_METADATA}, {.op = GRPC_OP_SEND_MESSAGE}};
    send[1].data.send_message.send_message = s->stream.send_buffer;
    rpc__stream_start(&s->stream, send, 2, &s->stream.sent);
    rpc__stream_receive(&s->stream);
}

void rpc__session_start(struct rpc_peer *p) {
    struct rpc__session *s = create_session(p);
    pthread_mutex_lock(&p->lock);
    bool go = p->state == RPC_PEER_CONNECTING;
    s->number = ++p->session_number;
    p->session = go ? s : NULL;
    s->stream.over = !go;
    p->refs++;
    pthread_mutex_unlock(&p->lock);
    start_batches(s);
    if (!go)
        grpc_call_cancel(s->stream.call, NULL);
    rpc__stream_op_done(&s->stream);
}
