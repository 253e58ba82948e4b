/* Loopback nodes for the RPC tests: an echo server, and a client that counts its responses. */
#ifndef TC_TESTS_RPC_FIXTURE_H
#define TC_TESTS_RPC_FIXTURE_H

#include "rpc/message.h"
#include "rpc/unary.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>

enum {
    FIXTURE_WAIT_MS = 20000, /* so long that only a hang reaches it */
    KIND_ECHO = 10,          /* the server responds immediately with the same payload */
    KIND_HOLD = 11,          /* the server never responds */
    KIND_FAIL = 12,          /* the server responds with TC_ECONDITION and the payload */
    KIND_FLOOD = 13,         /* the server fills its outbox, then responds with 1 MiB */
    KIND_NOTE = 20,          /* one-way; the server sends it back one-way */
};

struct gate {
    pthread_mutex_t lock;
    pthread_cond_t changed;
};

struct node {
    struct rpc *rpc;
    struct rpc_server *server;
    struct rpc_conn *kept; /* a reference to the connection that sent KIND_HOLD */
    struct rpc_call *held; /* the pending call of the Hold method */
    char target[64];
    int opened, closed, notes, held_count;
    char peer_node[RPC_NAME_BYTES_MAX];
    char log[512]; /* the last line */
    struct gate gate;
};

struct tally {
    struct gate gate;
    int done, ok, failed, notes;
    bool blocked; /* makes tally_frames block */
    tc_err last_err;
    bool last_from_peer;
    uint64_t last_len;
    uint8_t last_byte;
    enum rpc_peer_state state;
    int state_changes;
};

struct node_options {
    const char *cluster;
    const char *node;
    struct rpc_tls tls;
    const char *listen; /* NULL picks a free port */
    bool any_cluster;
    bool default_connect_wait; /* otherwise calls wait FIXTURE_WAIT_MS for a handshake */
    uint32_t threads;
    uint32_t idle_ms;
};

struct node *node_start(const struct node_options *o);
/* An idle_ms of 0 means FIXTURE_WAIT_MS, so that streams do not time out on a busy machine. */
void node_serve(struct node *n, const char *listen, uint32_t idle_ms);
void node_stop(struct node *n);
/* Return true if the node's last log line contains text. */
bool node_logged(struct node *n, const char *text);

void tally_init(struct tally *t);
void tally_done(void *user, const struct rpc_reply *reply);
void tally_frames(void *user, struct rpc_peer *peer, struct rpc_frames *frames);
void tally_state(void *user, struct rpc_peer *peer, enum rpc_peer_state state);
void gate_init(struct gate *g);
/* Wait until *value >= least under the gate; fails the test after FIXTURE_WAIT_MS. */
void gate_wait(struct gate *g, const int *value, int least);
int gate_read(struct gate *g, const int *value);
void gate_wait_state(struct tally *t, enum rpc_peer_state state);

struct rpc_peer *peer_to(struct node *client, const struct node *server, struct tally *t,
                         uint32_t frames_max);

/* Run a script in the folder, and return its wait status. */
int shell(const char *folder, const char *script);

/* test_region.c: runs a group of its own, and returns the number of failures. */
int run_region_tests(void);

/* test_control.c: unary calls, addresses, TLS. */
void test_unary(void **state);
void test_bind(void **state);
void test_mutual_tls(void **state);
void test_roles(void **state);
void test_tls_files_change(void **state);

/* test_connect.c */
void test_slow_handshake_of_a_call(void **state);
void test_slow_handshake_of_a_peer(void **state);

/* test_heartbeat.c */
void test_idle_stream_is_closed(void **state);
void test_unused_stream(void **state);
void test_background_stream(void **state);

/* test_names.c */
void test_a_stream_ends_only_if_its_name_has_another_address(void **state);
void test_calls_reconnect_if_their_name_has_another_address(void **state);
void test_a_stop_does_not_wait_for_a_lookup(void **state);

/* test_pause.c */
void test_an_exchange_takes_two_writes(void **state);
void test_one_way_frames_pass_a_pause(void **state);
void test_a_poller_that_wakes_itself_receives(void **state);
void test_a_busy_poller_looks_at_several_sockets(void **state);
void test_a_paused_peer_notices_the_end(void **state);
void test_unanswered_traffic_keeps_the_heartbeats(void **state);

/* test_poll.c */
void test_poll_echo(void **state);
void test_poll_blocking_calls(void **state);
void test_poll_wake(void **state);

#endif
