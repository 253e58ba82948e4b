/* The simulated network and its streams: delays, stalls, heartbeat timeouts and resets. */
#include "sim/suite/net/wire.h"

#include "base/assert.h"

#include <stdlib.h>

#define FLUSH_NS     UINT64_C(20000) /* frames queued within this time leave together */
#define STALLED_NS   (100 * SUITE_MS)
#define HEARTBEAT_NS SUITE_S

static struct tc_list sessions = {&sessions, &sessions};

/* ---- the network */

bool suite_net_open(const struct suite *s, uint32_t from, uint32_t to) {
    return !s->net.cut[from][to] &&
           s->now_ns >= s->regions[s->procs[from].region].cut_until_ns[s->procs[to].region];
}

void suite_net_cut(struct suite *s, uint32_t from, uint32_t to) {
    s->net.cut[from][to] = true;
    s->net.cut_ns[from][to] = s->now_ns;
}

/* Return true if the sender's window is full because its acknowledgments are being lost. */
static bool window_full(const struct suite *s, uint32_t from, uint32_t to) {
    return s->net.window_ns != 0 && s->net.cut[to][from] &&
           s->now_ns >= s->net.cut_ns[to][from] + s->net.window_ns;
}

uint64_t suite_net_delay_ns(struct suite *s) {
    uint64_t ns = tc_prng_between(&s->network_prng, s->net.delay_min_ns, s->net.delay_max_ns);
    return tc_prng_chance(&s->network_prng, s->net.stall_ppm, 1000000) ? ns + s->net.stall_ns : ns;
}

void suite_net_heal(struct suite *s) {
    for (uint32_t i = 0; i < SUITE_PROCS_MAX; i++)
        for (uint32_t k = 0; k < SUITE_PROCS_MAX; k++)
            s->net.cut[i][k] = false;
}

static bool is_direction_open(const struct wire_session *w, enum wire_direction direction) {
    uint32_t from = w->ends[direction == WIRE_UP ? 0 : 1],
             to = w->ends[direction == WIRE_UP ? 1 : 0];
    return suite_net_open(suite_current, from, to) && !window_full(suite_current, from, to);
}

/* ---- ends */

static bool end_alive(const struct wire_session *w, int end) {
    const struct suite_proc *p = &suite_current->procs[w->ends[end]];
    bool present = end == 0 ? w->peer != NULL : w->conn != NULL;
    return present && p->alive && p->incarnation == w->incarnations[end];
}

static void lose_peer(void *arg) {
    struct wire_session *w = arg;
    struct rpc_peer *p = w->peer;
    w->peer = NULL;
    if (p)
        wire_peer_lost(p, w);
}

static void lose_conn(void *arg) {
    struct wire_session *w = arg;
    struct rpc_conn *c = w->conn;
    w->conn = NULL;
    if (c)
        wire_conn_lost(c);
}

static void lose_end(struct wire_session *w, int end) {
    if (!end_alive(w, end))
        return;
    if (end == 0)
        wire_post(w->peer->rpc, lose_peer, w);
    else
        wire_post(w->conn->server->rpc, lose_conn, w);
}

struct reset {
    struct wire_session *w;
    int end;
};

static void reset_arrives(struct suite *s, void *arg) {
    struct reset *r = arg;
    enum wire_direction direction = r->end == 1 ? WIRE_UP : WIRE_DOWN;
    (void)s;
    if (is_direction_open(r->w, direction))
        lose_end(r->w, r->end);
    free(r);
}

static void send_reset(struct wire_session *w, int other) {
    struct reset *r = calloc(1, sizeof *r);
    TC_ASSERT(r != NULL);
    *r = (struct reset){w, other};
    suite_after(suite_current, suite_net_delay_ns(suite_current), reset_arrives, r);
}

void wire_session_leave(struct wire_session *w, enum wire_direction from_end) {
    if (from_end == WIRE_UP)
        w->peer = NULL;
    else
        w->conn = NULL;
    wire_frames_drop(&w->outbox[from_end]);
    send_reset(w, from_end == WIRE_UP ? 1 : 0);
}

void suite_rpc_killed(struct suite_proc *p) {
    for (struct tc_list *l = sessions.next; l != &sessions; l = l->next) {
        struct wire_session *w = TC_CONTAINER(l, struct wire_session, link);
        for (int end = 0; end < 2; end++)
            if (w->ends[end] == p->id && end_alive(w, 1 - end))
                send_reset(w, 1 - end);
    }
    wire_calls_killed(p);
    tc_list_init(&p->rpcs);
}

/* ---- heartbeats */

static bool can_heartbeat(const struct wire_session *w, int end) {
    const struct suite_proc *p = &suite_current->procs[w->ends[end]];
    return end_alive(w, end) && p->paused_until_ns <= suite_current->now_ns;
}

static void check_heartbeats(struct suite *s, void *arg) {
    struct wire_session *w = arg;
    bool up = can_heartbeat(w, 0) && is_direction_open(w, WIRE_UP);
    bool down = up && can_heartbeat(w, 1) && is_direction_open(w, WIRE_DOWN);
    if (up)
        w->heard_ns[1] = s->now_ns;
    if (down)
        w->heard_ns[0] = s->now_ns;
    if (can_heartbeat(w, 0) && s->now_ns - w->heard_ns[0] > 3 * SUITE_S)
        lose_end(w, 0);
    if (can_heartbeat(w, 1) && s->now_ns - w->heard_ns[1] > 5 * SUITE_S)
        lose_end(w, 1);
    if (end_alive(w, 0) || end_alive(w, 1))
        suite_after(s, HEARTBEAT_NS, check_heartbeats, w);
    else
        tc_list_remove(&w->link);
}

struct wire_session *wire_session_new(struct rpc_peer *peer, struct rpc_server *server) {
    struct wire_session *w = calloc(1, sizeof *w);
    TC_ASSERT(w != NULL);
    w->ends[0] = peer->rpc->proc->id;
    w->ends[1] = server->rpc->proc->id;
    w->incarnations[0] = peer->rpc->proc->incarnation;
    w->incarnations[1] = server->rpc->proc->incarnation;
    w->peer = peer;
    w->heard_ns[0] = w->heard_ns[1] = suite_current->now_ns;
    for (int i = 0; i < 2; i++) {
        tc_list_init(&w->outbox[i]);
        tc_list_init(&w->in_flight[i]);
    }
    tc_list_push_back(&sessions, &w->link);
    w->conn = wire_conn_new(server, peer->rpc, w);
    suite_after(suite_current, HEARTBEAT_NS, check_heartbeats, w);
    return w;
}

/* ---- messages */

struct delivery {
    struct wire_session *w;
    struct rpc_frames *frames;
};

static void deliver_up(void *arg) {
    struct delivery *d = arg;
    struct rpc_conn *c = d->w->conn;
    if (c && c->server->config.on_frames) {
        d->frames->conn = rpc_conn_ref(c);
        if (strcmp(c->identity.daemon, "router") == 0)
            d->frames->role = RPC_ROLE_ROUTER;
        c->server->config.on_frames(c->server->config.user, c, d->frames);
    } else {
        rpc_frames_unref(d->frames);
    }
    free(d);
}

static void deliver_down(void *arg) {
    struct delivery *d = arg;
    if (d->w->peer)
        wire_peer_take(d->w->peer, d->frames);
    else
        rpc_frames_unref(d->frames);
    free(d);
}

static void deliver_frames(struct wire_session *w, enum wire_direction direction,
                           struct rpc_frames *frames) {
    struct delivery *d = calloc(1, sizeof *d);
    TC_ASSERT(d != NULL);
    *d = (struct delivery){w, frames};
    frames->received_ns =
        suite_proc_mono_ns(&suite_current->procs[w->ends[direction == WIRE_UP ? 1 : 0]]);
    suite_current->message_count++;
    for (size_t i = 0; i < frames->count; i++)
        suite_hash(suite_current, frames->frames[i].payload.data, frames->frames[i].payload.len);
    w->heard_ns[direction == WIRE_UP ? 1 : 0] = suite_current->now_ns;
    if (direction == WIRE_UP)
        wire_post(w->conn->server->rpc, deliver_up, d);
    else
        wire_post(w->peer->rpc, deliver_down, d);
}

static void receive_packet(struct wire_session *w, enum wire_direction direction);

static void arrive_up(struct suite *s, void *arg) {
    (void)s;
    receive_packet(arg, WIRE_UP);
}

static void arrive_down(struct suite *s, void *arg) {
    (void)s;
    receive_packet(arg, WIRE_DOWN);
}

static void arrive_after(struct wire_session *w, enum wire_direction direction, uint64_t ns) {
    suite_after(suite_current, ns, direction == WIRE_UP ? arrive_up : arrive_down, w);
}

/* Return the delay until a stalled direction is retried. TCP doubles it each time. */
static uint64_t next_try_ns(struct wire_session *w, enum wire_direction direction) {
    if (suite_current->net.window_ns == 0)
        return STALLED_NS;
    uint64_t last_ns = w->stalled_ns[direction];
    w->stalled_ns[direction] = last_ns ? 2 * last_ns : 2 * STALLED_NS;
    return w->stalled_ns[direction];
}

/* Deliver the oldest packet in flight. If the link is cut, all later packets wait behind it. */
static void receive_packet(struct wire_session *w, enum wire_direction direction) {
    if (tc_list_empty(&w->in_flight[direction]))
        return;
    struct wire_packet *p = TC_CONTAINER(w->in_flight[direction].next, struct wire_packet, link);
    if (p->at_ns > suite_current->now_ns)
        return; /* a stale event; this packet has its own */
    if (end_alive(w, direction == WIRE_UP ? 1 : 0) && !is_direction_open(w, direction)) {
        arrive_after(w, direction, next_try_ns(w, direction));
        return;
    }
    w->stalled_ns[direction] = 0;
    tc_list_remove(&p->link);
    if (end_alive(w, direction == WIRE_UP ? 1 : 0))
        deliver_frames(w, direction, p->frames);
    else
        rpc_frames_unref(p->frames);
    free(p);
    if (!tc_list_empty(&w->in_flight[direction]))
        arrive_after(w, direction, 0);
}

static void flush_outbox(struct wire_session *w, enum wire_direction direction) {
    w->flushing[direction] = false;
    if (!end_alive(w, direction == WIRE_UP ? 0 : 1) || tc_list_empty(&w->outbox[direction]))
        return;
    struct wire_packet *p = calloc(1, sizeof *p);
    TC_ASSERT(p != NULL);
    p->frames = wire_frames_take(&w->outbox[direction]);
    if (direction == WIRE_UP)
        wire_peer_sent(w->peer, p->frames);
    p->at_ns = suite_current->now_ns + suite_net_delay_ns(suite_current);
    if (!tc_list_empty(&w->in_flight[direction])) {
        struct wire_packet *last =
            TC_CONTAINER(w->in_flight[direction].prev, struct wire_packet, link);
        p->at_ns = p->at_ns > last->at_ns ? p->at_ns : last->at_ns;
    }
    tc_list_push_back(&w->in_flight[direction], &p->link);
    arrive_after(w, direction, p->at_ns - suite_current->now_ns);
}

static void flush_up(struct suite *s, void *arg) {
    (void)s;
    flush_outbox(arg, WIRE_UP);
}

static void flush_down(struct suite *s, void *arg) {
    (void)s;
    flush_outbox(arg, WIRE_DOWN);
}

void wire_session_push(struct wire_session *w, enum wire_direction direction,
                       struct wire_frame *f) {
    tc_list_push_back(&w->outbox[direction], &f->link);
    if (w->flushing[direction])
        return;
    w->flushing[direction] = true;
    suite_after(suite_current, FLUSH_NS, direction == WIRE_UP ? flush_up : flush_down, w);
}
