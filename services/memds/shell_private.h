/* State and functions shared by the shell_*.c files of memds. */
#ifndef TC_SERVICES_MEMDS_SHELL_PRIVATE_H
#define TC_SERVICES_MEMDS_SHELL_PRIVATE_H

#include "core/addrbook/addrbook.h"
#include "core/clocks/follower.h"
#include "daemon/rpc/peers.h"
#include "daemon/worker.h"
#include "env/posix/posix.h"
#include "iam/mirror/mirror.h"
#include "memds/map/map.h"
#include "memds/shell.h"
#include "rpc/message.h"

#include <pthread.h>

enum {
    SHELL_MAILBOX_COUNT_MAX = 4096, /* batches; further requests are rejected with TC_EBUSY */
    SHELL_BATCHES_PER_POLL = 64,    /* batches handled between two polls of rpc */
    SHELL_SYNC_DEADLINE_MS = 2000,
    SHELL_PURGE_INTERVAL_MS = 5000,
    SHELL_PURGE_BACKLOG_MS = 100, /* the interval while more tombstones have expired */
};

/* Commands to the worker. Sync rounds run only between SHELL_ROUNDS_ON and SHELL_ROUNDS_OFF,
 * because the state needed to handle the peers' responses exists only during that time. */
enum shell_command {
    SHELL_NO_COMMAND,
    SHELL_ROUNDS_ON,
    SHELL_ROUNDS_OFF,
};

/* A mailbox entry. Exactly one of `frames` (from a client), `ask` and `order` is set. */
struct shell_event {
    struct rpc_frames *frames;
    struct shell_sync_request *ask;
    enum shell_command order;
};

/* One sync request to a peer. Its event is posted when the response arrives. */
struct shell_sync_request {
    struct shell_event event;
    struct shell_peer *peer;
    struct rpc_frames *frames; /* keeps payload alive; NULL if there was no response */
    struct tc_slice payload;
    tc_err err;
    size_t prefix_len;
    uint8_t prefix[];
};

/* One slot in the peer list, and its synchronization round. The round is with the peer that
 * occupied the slot when the round began. */
struct shell_peer {
    struct shell *shell;
    char target[RPC_NAME_BYTES_MAX];
    struct perkle_sync round;
    uint64_t next_ns;      /* when the next round begins */
    uint64_t equal_rounds; /* consecutive rounds that found no difference */
    bool running;
    bool broken;   /* send no more requests in this round */
    bool all_warm; /* every response of this round came from a warm map */
    struct map_time began;
    uint64_t told_ms_ago; /* the highest value in this round's responses */
    struct daemon_metric *rounds;
    struct daemon_metric *failures;
    struct daemon_metric *records;
};

struct shell {
    struct shell_config config;
    struct daemon_worker *worker;
    struct rpc_server *server;
    struct map map; /* this and the fields below, up to `lock`, belong to the worker */
    struct tc_buf out;
    struct clocks_follower clock; /* the storage nodes' wall time */
    struct tc_buf prefix;
    uint64_t purge_ns;
    bool reported_warm;
    bool rounds_on;
    struct daemon_peers *streams; /* the worker must not use it while rounds are off */
    struct shell_peer peers[DAEMON_ADDRS_MAX];
    struct daemon_metric *taken;
    struct daemon_metric *stale;
    struct daemon_metric *refused;
    pthread_mutex_t lock; /* guards the fields below */
    struct addrbook addresses;
    struct mirror identities;
    pthread_cond_t quiet;
    struct shell_view view;
    bool rounds_off;
    size_t pull_count; /* calls of shell__addresses_pull in flight */
};

/* shell_clock.c: return the storage nodes' Unix time in ms, or this node's own time if no storage
 * node has reported one. This time determines when tombstones expire, and is passed on to
 * routers. */
uint64_t shell__wall_ms(const struct shell *s);
void shell__wall_learn(struct shell *s, uint64_t wall_ms);

/* shell_serve.c: respond to every frame of the batch and drop the reference. */
void shell__serve(struct shell *s, struct rpc_frames *frames, struct map_time now);

/* shell_addresses.c: the handler of RPC_CLUSTER_ADDRESSES. */
void shell__addresses(void *user, struct rpc_call *call, struct tc_slice payload);
/* Request the peer's address book and merge it into this one. */
void shell__addresses_pull(struct shell *s, const char *target);

/* shell_identities.c: the handler of RPC_IDENTITIES_EXCHANGE. */
void shell__identities(void *user, struct rpc_call *call, struct tc_slice payload);

/* shell_peer.c */
TC_MUST_USE tc_err shell__peers_open(struct shell *s);
void shell__peers_close(struct shell *s);
/* Stop starting rounds and abandon those in progress. Runs on the worker. */
void shell__peers_stop_rounds(struct shell *s);
/* Abandon the rounds in progress, because the map was discarded. */
void shell__peers_abandon_rounds(struct shell *s);
/* Merge a peer's response and free the request. */
void shell__peer_response(struct shell *s, struct shell_sync_request *ask);
/* Start the rounds that are due, and return the monotonic time of the next one. */
uint64_t shell__peers_step(struct shell *s, struct map_time now);

#endif
