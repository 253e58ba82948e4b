/* A test cluster of three stores and a spare, on simulated disks and connected by direct calls in
 * virtual time. Every message is encoded and decoded, so the wire codecs are tested too. */
#ifndef TEST_STORE_CLUSTER_H
#define TEST_STORE_CLUSTER_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/map.h"
#include "engine/store/store.h"
#include "env/sim/sim.h"

enum {
    NODES = 3,
    SPARE = NODES, /* an extra store that starts without replicas */
    ALL_NODES,
    GID = 7,
};

struct reply {
    tc_err err;
    struct tc_buf payload;
};

struct node {
    struct cluster *cluster;
    struct sim_fs *fs;
    struct store *store; /* NULL while the node is down */
    struct store_env env;
    struct tc_prng prng;
    struct tc_list inbox;
    uint8_t uuid[STORE_UUID_BYTES];
    bool cut;                  /* partitioned: no message arrives or leaves */
    bool full;                 /* the directory lists it as full */
    bool reads_hang;           /* the reader threads make no progress */
    bool jobs_hang;            /* the disk threads make no progress */
    bool saves_hang;           /* no small file is saved */
    uint64_t background_syncs; /* made by jobs and log batches, and not by the store thread */
    uint32_t disk_ms;          /* extra latency of every WAL batch */
    struct store_batch *batch; /* held by the WAL thread until batch_ns */
    uint64_t batch_ns;
    uint64_t reads_after_jobs; /* made by the store thread when it took the result of a job */
    struct tc_list jobs;       /* struct late_job, held by the disk thread */
};

struct cluster {
    struct node nodes[ALL_NODES];
    struct sim_clock clock;
    struct store_options options;
    struct tc_map replies; /* token -> struct reply */
    uint64_t next_token;
    uint64_t epoch;    /* sent with each request; initially 1; 0 matches any epoch */
    uint64_t table_id; /* of new groups */
    uint64_t next_id;
    uint64_t pushes;
    struct tc_prng prng;
    uint32_t disk_max_ms; /* maximum random latency of batches and jobs; 0 for none */
    bool jobs_hang;       /* on every node */
    /* Called when a store sends rows to a global index. If NULL, the rows are rejected. */
    void (*on_rows)(struct cluster *c, struct node *from, const struct store_effect *e);
    /* Called when a store sends a transaction request to another group. If NULL, the request is
     * lost. */
    void (*on_txn)(struct cluster *c, struct node *from, const struct store_effect *e);
    uint32_t format_level; /* announced in the node directory; 0 means the first level */
    Tercet__Pb__EncryptionTarget *encryption; /* sent with directories and new groups */
    bool first_two_share_a_process;           /* node 1 must then start after node 0 */
    bool one_round; /* deliver requests in a single round, as a daemon may */
    /* Share of messages that are lost. If it is not 0, the same share is duplicated and all
     * messages are delayed randomly. */
    uint32_t loss_permille;
};

void cluster_init(struct cluster *c, uint64_t seed, const struct store_options *options);
void cluster_deinit(struct cluster *c);
void cluster_run(struct cluster *c, uint64_t ms);
/* End the node's round, check its invariants, and perform the effects that are ready. */
void cluster_drain(struct cluster *c, struct node *n);
/* Complete a STORE_INDEX effect with the result `err` for every row. */
void cluster_refuse_rows(struct node *n, const struct store_effect *e, tc_err err);
/* Run until a leader serves requests, and return its node number. */
int cluster_wait_leader(struct cluster *c);
int cluster_leader(struct cluster *c); /* -1 if no leader is serving */
void cluster_create_group(struct cluster *c);
void cluster_create_group_as(struct cluster *c, uint64_t group_id);
void cluster_stop(struct cluster *c, int n, bool power_loss);
void cluster_start(struct cluster *c, int n);
/* Send the directory of all nodes to every running node. */
void cluster_report_directory(struct cluster *c, uint64_t version);
/* Send one request for schema version 1, which has a TTL attribute. */
tc_err cluster_enable_ttl(struct cluster *c, int n, uint64_t group_id);
/* Run for 3 s, then assert that all replicas have the same applied index, item count and size. */
void cluster_assert_equal(struct cluster *c);

/* A client request. cluster_send() returns a token, and cluster_wait() waits for its response. */
struct op {
    Tercet__Pb__ItemOp op;
    int key;
    const char *value; /* for PUT, the value of attribute a */
    uint32_t want;
    bool consistent;
    bool if_absent; /* condition: the item does not exist */
    bool if_value;  /* condition: attribute a equals `expect` */
    const char *expect;
    uint64_t id;        /* request id; 0 generates a new one */
    const char *update; /* update expression without value placeholders, or NULL */
    uint32_t insight;
    Tercet__Pb__RefusedKey *refused;
};
uint64_t cluster_send(struct cluster *c, int node, const struct op *op);
const struct reply *cluster_wait(struct cluster *c, uint64_t token);
const struct reply *cluster_peek(struct cluster *c, uint64_t token);
tc_err cluster_do(struct cluster *c, int node, const struct op *op);
/* Put an item through the current leader, with retries. Asserts success. */
void cluster_put(struct cluster *c, int key, const char *value);
/* Decode a response. The caller frees it with tercet__pb__..._free_unpacked(). */
Tercet__Pb__ItemReply *cluster_item_reply(const struct reply *r);
Tercet__Pb__RangeReply *cluster_range(struct cluster *c, int node,
                                      const Tercet__Pb__RangeRequest *req, tc_err *ret_err);
/* Append the storage key of "key-N", or the item with that key and attribute a = value. */
void cluster_make_key(struct tc_buf *out, int key);
void cluster_make_item(struct tc_buf *out, int key, const char *value);
/* Return attribute a from a strongly consistent read, or NULL if it is missing. The result is valid
 * until the next call. */
const char *cluster_get(struct cluster *c, int key);
Tercet__Pb__NodeInfoReply *cluster_info(struct cluster *c, int n);
/* Give the store a copy of the request. */
void cluster_send_item(struct store *s, uint64_t token, const Tercet__Pb__ItemRequest *req);
/* Replace `out` with the store's next packed SegmentOffer, or return TC_EEND. */
tc_err cluster_next_offer(struct store *s, struct tc_buf *out, uint64_t *ret_group_id);

#endif
