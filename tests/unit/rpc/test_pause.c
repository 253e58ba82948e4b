/* Tests of streams that do not receive between a message and their next send. */
#include "fixture.h"
#include "rpc/poll.h"

#include <dlfcn.h>
#include <grpc/grpc.h>
#include <stdatomic.h>
#include <sys/socket.h>

enum {
    EXCHANGES = 400,
};

static atomic_int write_count;

/* This definition takes precedence over libc's, so it sees all of gRPC's writes. */
ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
    ssize_t (*next)(int, const struct msghdr *, int) = NULL;
    *(void **)&next = dlsym(RTLD_NEXT, "sendmsg");
    write_count++;
    return next(fd, message, flags);
}

static thread_local int sockets_without_event;
static thread_local bool events_arrive_during_waits;

/* Imitates ready sockets that hold no whole message. Each uses up one call that does not block. */
grpc_event grpc_completion_queue_next(grpc_completion_queue *cq, gpr_timespec deadline,
                                      void *reserved) {
    if (sockets_without_event > 0) {
        sockets_without_event--;
        return (grpc_event){.type = GRPC_QUEUE_TIMEOUT};
    }
    if (events_arrive_during_waits &&
        gpr_time_cmp(deadline, gpr_inf_past(deadline.clock_type)) == 0)
        return (grpc_event){.type = GRPC_QUEUE_TIMEOUT};
    grpc_event (*next)(grpc_completion_queue *, gpr_timespec, void *) = NULL;
    *(void **)&next = dlsym(RTLD_NEXT, "grpc_completion_queue_next");
    return next(cq, deadline, reserved);
}

struct pair {
    struct node *server, *client;
    struct rpc_peer *peer;
    struct tally tally;
    pthread_t poller;
    atomic_bool wakes_itself, stops;
    bool is_busy;
    bool is_idle; /* never finds a waiting message, which it would take for load */
};

static void *poll_server(void *arg) {
    struct pair *p = arg;
    events_arrive_during_waits = p->is_idle;
    rpc_poll_begin(p->server->rpc);
    while (!p->stops) {
        if (p->wakes_itself)
            rpc_poll_wake(p->server->rpc);
        sockets_without_event = p->is_busy ? 4 : 0;
        rpc_poll(p->server->rpc, p->is_busy ? 0 : UINT64_MAX);
        rpc_release(p->server->rpc);
    }
    rpc_poll_end(p->server->rpc);
    return NULL;
}

static void start_pair(struct pair *p) {
    p->server = node_start(&(struct node_options){.node = "server-a"});
    p->client = node_start(&(struct node_options){.node = "client-a"});
    node_serve(p->server, NULL, 0);
    tally_init(&p->tally);
    assert_int_equal(pthread_create(&p->poller, NULL, poll_server, p), 0);
    struct rpc_peer_config config = {.target = p->server->target,
                                     .heartbeat_ms = 100 * FIXTURE_WAIT_MS,
                                     .silence_ms = 100 * FIXTURE_WAIT_MS,
                                     .connect_ms = FIXTURE_WAIT_MS,
                                     .on_frames = tally_frames,
                                     .frames_precede_responses = true,
                                     .on_state = tally_state,
                                     .user = &p->tally};
    assert_int_equal(rpc_peer_open(p->client->rpc, &config, &p->peer), TC_OK);
    gate_wait_state(&p->tally, RPC_PEER_UP);
}

static void stop_polling(struct pair *p) {
    p->stops = true;
    rpc_poll_wake(p->server->rpc);
    pthread_join(p->poller, NULL);
}

static void stop_pair(struct pair *p) {
    stop_polling(p);
    node_stop(p->client);
    node_stop(p->server);
}

static void exchange(struct pair *p, int count) {
    int done = gate_read(&p->tally.gate, &p->tally.done);
    for (int i = 1; i <= count; i++) {
        assert_int_equal(
            rpc_peer_request(p->peer, KIND_ECHO, TC_SLICE_LIT("hello"), 0, tally_done, &p->tally),
            TC_OK);
        gate_wait(&p->tally.gate, &p->tally.done, done + i);
    }
}

/* Without the pauses, each side would also write a window update for each message. A server
 * pauses only under light load. */
void test_an_exchange_takes_two_writes(void **state) {
    (void)state;
    struct pair p = {.is_idle = true};
    start_pair(&p);
    int before = write_count;
    exchange(&p, EXCHANGES);
    assert_in_range(write_count - before, 2 * EXCHANGES, 5 * EXCHANGES / 2);
    stop_pair(&p);
}

/* The server postpones its receives for a send that never comes, and the client must keep receiving
 * while a response is due. */
void test_one_way_frames_pass_a_pause(void **state) {
    (void)state;
    struct pair p = {0};
    start_pair(&p);
    for (int i = 1; i <= 20; i++) {
        assert_int_equal(
            rpc_peer_request(p.peer, KIND_HOLD, TC_SLICE_EMPTY, 0, tally_done, &p.tally), TC_OK);
        gate_wait(&p.server->gate, &p.server->held_count, i);
    }
    for (int i = 1; i <= 20; i++) {
        assert_int_equal(rpc_conn_send(p.server->kept, KIND_NOTE, TC_SLICE_EMPTY), TC_OK);
        gate_wait(&p.tally.gate, &p.tally.notes, i);
    }
    stop_pair(&p);
}

void test_a_poller_that_wakes_itself_receives(void **state) {
    (void)state;
    struct pair p = {.wakes_itself = true};
    start_pair(&p);
    exchange(&p, 10);
    stop_pair(&p);
}

void test_a_busy_poller_looks_at_several_sockets(void **state) {
    (void)state;
    struct pair p = {.is_busy = true};
    start_pair(&p);
    exchange(&p, 10);
    stop_pair(&p);
}

void test_a_paused_peer_notices_the_end(void **state) {
    (void)state;
    struct pair p = {0};
    start_pair(&p);
    exchange(&p, 3);
    int changes = gate_read(&p.tally.gate, &p.tally.state_changes);
    stop_polling(&p);
    node_stop(p.server);
    gate_wait(&p.tally.gate, &p.tally.state_changes, changes + 1);
    node_stop(p.client);
}

/* Traffic replaces heartbeats only if it flows in both directions. */
void test_unanswered_traffic_keeps_the_heartbeats(void **state) {
    (void)state;
    struct pair w = {0};
    start_pair(&w);
    struct rpc_peer_config pc = {.target = w.server->target,
                                 .heartbeat_ms = 200,
                                 .silence_ms = 2 * FIXTURE_WAIT_MS,
                                 .connect_ms = FIXTURE_WAIT_MS};
    struct rpc_peer *p = NULL;
    assert_int_equal(rpc_peer_open(w.client->rpc, &pc, &p), TC_OK);
    struct rpc_peer_stats stats = {0};
    for (int sent = 1; stats.rtt_us == 0; sent++) {
        assert_int_equal(rpc_peer_send(p, KIND_HOLD, TC_SLICE_EMPTY), TC_OK);
        gate_wait(&w.server->gate, &w.server->held_count, sent);
        rpc_peer_stats(p, &stats);
    }
    stop_pair(&w);
}
