/* The core simulator: one replication group (core/paxos) on a few stores, in virtual time.
 *
 * The simulator drives the core as the daemon does: it steps the state machine, writes to a
 * simulated disk, sends messages once their writes are durable, applies entries and reports back.
 * The network, clocks, clients and faults all derive from one seed, and the checkers run after
 * every step.
 *
 * A node is one store. It holds at most one replica, whose replica ID never changes. A simulated
 * administrator replaces, moves and heals replicas, using the same information as the real one.
 *
 * There is one thread and no global state except tc_mutant. A failed check ends the run and sets
 * `failure`. The declarations below are grouped by source file. */
#ifndef TC_SIM_CLUSTER_H
#define TC_SIM_CLUSTER_H

#include "base/buf.h"
#include "base/prng.h"
#include "base/trace.h"
#include "core/paxos/paxos.h"
#include "core/support/support.h"
#include "sim/kit/clock.h"
#include "sim/kit/heap.h"
#include "sim/kit/history.h"
#include "sim/kit/net.h"

enum {
    SIM_NODES_MAX = 9,
    SIM_RIDS_MAX = 512,
    SIM_KEYS = 6,
    SIM_CLIENTS_MAX = 8,
    SIM_UNITS_MAX = 2048,  /* writes that are not yet durable */
    SIM_WAITING_MAX = 512, /* client writes waiting for commit on one node */
    SIM_TEXT_MAX = 256,
    SIM_IN_FLIGHT_MAX = 20000, /* more messages than this count as a storm (rule 7) */
    SIM_SIBLINGS_MAX = 3,
};

#define SIM_MS 1000000u

/* ---- disk ------------------------------------------------------------------------------------ */

struct sim_unit {
    uint64_t seq;
    bool hardstate;
    uint64_t promised;
    struct tc_buf appends; /* struct paxos_entry[]; holds references to the bodies */
    struct tc_buf repairs;
};

struct sim_state {
    uint64_t applied;
    uint64_t chain; /* chain hash of the log at `applied` */
    uint64_t version[SIM_KEYS];
    uint64_t value[SIM_KEYS];
    uint64_t sum; /* checksum of every entry applied */
};

struct sim_disk {
    uint64_t promised;
    struct paxos_mark base;
    struct quorum_config config; /* the configuration at base */
    bool log_only;               /* there is no B-tree, so `checkpoint` is meaningless */
    struct tc_buf log;           /* struct paxos_entry[] from base.index + 1; holds references */
    struct sim_state checkpoint;
    struct sim_unit units[SIM_UNITS_MAX]; /* ring of pending writes, oldest first */
    size_t unit_head;
    size_t unit_count;
    uint64_t syncing_seq; /* last write covered by the sync in progress; 0: none */
};

/* ---- nodes ----------------------------------------------------------------------------------- */

struct sim_msg; /* a message with its entries and configuration */

struct sim_held {
    uint64_t after_seq;
    struct sim_msg *msg;
};

struct sim_waiting {
    uint64_t index;
    uint64_t ballot;
    uint32_t client;
    uint64_t op_id;
};

struct sim_node {
    uint32_t replica_id; /* 0: this store holds no replica */
    bool up;
    uint32_t boot;
    uint64_t paused_until_ns; /* in virtual time */
    struct paxos *paxos;
    struct sim_clock clock;
    struct tc_trace trace;
    struct sim_cluster *cluster;
    struct sim_disk disk;
    struct sim_state state;
    struct tc_buf held; /* struct sim_held[]: messages waiting for a sync */
    struct sim_waiting waiting[SIM_WAITING_MAX];
    size_t waiting_count;
    uint64_t tick_at_ns; /* virtual time of the scheduled tick */
    uint64_t durable_seq;
    uint64_t checked_commit;
    uint64_t sent_promise;   /* highest promise that this node has sent */
    uint64_t owned;          /* highest index committed and durable here; must never be lost */
    bool snapshot_in_flight; /* a snapshot is in flight to this node */
    bool wants_tree;         /* being promoted to STORAGE, so snapshots include the B-tree */
    bool patient;            /* scripts: its timers are stopped while it is a follower */
    struct support *support; /* main group only; NULL: groups send their own heartbeats */
    uint64_t beats_at_ns;    /* virtual time of the next support tick */
    uint64_t sync_since_ns;
    bool stuck_disk; /* scripts: no sync completes while this is set */
    bool given_up;   /* an operator declared it lost, so the checkers ignore it */
};

struct sim_client {
    bool active;
    uint64_t op_id; /* the operation in flight; 0: none */
    struct sim_op op;
    uint32_t target;
    uint64_t invoked_ns;
    uint64_t known[SIM_KEYS]; /* versions this client has seen, for conditional writes */
    uint64_t done_count;
};

/* ---- cluster --------------------------------------------------------------------------------- */

/* The swarm of a seed: which faults are enabled, and all sizes and timings. */
struct sim_swarm {
    uint32_t nodes;   /* number of stores */
    uint32_t members; /* initial members: the first stores, with replica IDs from 1 */
    uint32_t clients;
    uint64_t safety_ns; /* length of the phase with faults */
    uint64_t think_max_ns;
    uint64_t tree_max_ns; /* maximum duration of a B-tree transfer */
    uint64_t sync_min_ns;
    uint64_t sync_max_ns;
    uint64_t fault_every_ns; /* mean interval between faults; 0: no faults */
    bool crashes;
    bool pauses;
    bool partitions;
    bool leader_targeted;
    bool resigns;
    bool grudges; /* a partition followed by crashes, so that active grants are forgotten */
    bool kills_new_leaders;
    bool trims;
    bool rot;
    bool slow_disk;
    bool replaces; /* the administrator replaces dead members by log replicas and heals those */
    bool moves;    /* the administrator moves healthy members at random */
    bool lost_disks;
    bool long_deaths; /* nodes stay down long enough to be replaced */
    bool gray_links;  /* one direction of one link fails for a long time */
    uint32_t drift_ppm;
    bool beats;         /* nodes send heartbeats on behalf of their groups (core/support) */
    uint32_t siblings;  /* additional groups on the same nodes */
    bool loses_quorum;  /* a quorum is lost after the faults, and an operator forces recovery */
    bool single_stream; /* scripts: use one random stream, on which their recorded traces depend */
    struct sim_net_options net;
    struct paxos_options paxos;
};

#define SIM_NO_VICTIM UINT32_MAX /* as a victim: the newcomer is added and replaces no member */

/* The administrator's membership change in progress. There is none if victim is 0. */
struct sim_change {
    uint32_t victim; /* replica ID, like `newcomer` */
    uint32_t newcomer;
    bool move;      /* the victim is healthy, so the newcomer gets a B-tree first */
    uint64_t match; /* the newcomer's match index; since_ns is when it last advanced */
    uint64_t since_ns;
};

/* Callbacks that observe every step of every node, in order (tests/model/trace). */
struct sim_observer {
    void *user;
    void (*start)(void *user, uint32_t node, const struct paxos_recovery *r);
    void (*crash)(void *user, uint32_t node);
    void (*durable)(void *user, uint32_t node, uint64_t seq); /* called before any consequence */
    void (*step)(void *user, uint32_t node, const struct paxos_event *ev,
                 const struct paxos_out *out, const struct paxos_status *after);
    void (*launch)(void *user, uint32_t node, const struct paxos_msg *msg);
};

/* Each component draws from its own random stream, so that an extra draw in one component does not
 * change what the others do. The comments say what the index of a stream is; the default is 0. */
enum sim_stream_kind {
    SIM_STREAM_NETWORK,
    SIM_STREAM_FAULTS,
    SIM_STREAM_ADMIN,
    SIM_STREAM_LOST_QUORUM,
    SIM_STREAM_CLOCK,       /* node */
    SIM_STREAM_PAXOS,       /* node */
    SIM_STREAM_SYNC,        /* node */
    SIM_STREAM_DISK_DAMAGE, /* node */
    SIM_STREAM_UPKEEP,      /* node */
    SIM_STREAM_TRANSFER,    /* receiving node */
    SIM_STREAM_WRITE_SIZE,  /* client */
    SIM_STREAM_OPERATIONS,  /* client */
    SIM_STREAM_CLIENT,      /* client: target node, delays and pauses */
    SIM_STREAM_COUNT,
};

struct sim_cluster {
    uint64_t seed;
    const struct sim_observer *observer; /* may be NULL */
    uint32_t group;
    struct sim_cluster *main; /* the group that owns the shared nodes; may be this one */
    struct sim_cluster *siblings[SIM_SIBLINGS_MAX];
    uint32_t sibling_count;
    struct tc_prng beat_prng;
    struct sim_swarm swarm;
    struct tc_prng streams[SIM_STREAM_COUNT][SIM_NODES_MAX];
    uint64_t now_ns;
    struct sim_heap heap;
    struct sim_net net;
    struct sim_node nodes[SIM_NODES_MAX];
    struct sim_client clients[SIM_CLIENTS_MAX];
    struct quorum_config config; /* the initial configuration */
    uint32_t next_replica_id;
    uint32_t restate_count; /* counts administrator polls; see RESTATE_EVERY */
    bool forcing;           /* a forced recovery has started and has no leader yet */
    bool forced;
    uint32_t lost_replica_id; /* the last member whose disk was lost */
    struct sim_disk lost; /* its disk, kept because its acknowledgements may still be in flight */
    struct sim_change change;
    struct tc_buf archive; /* struct paxos_entry[] from index 1; holds references */
    struct sim_history history;
    uint64_t next_op_id;
    bool calm;                               /* the faults have ended and liveness is checked */
    bool hold[SIM_NODES_MAX][SIM_NODES_MAX]; /* scripts: park this link's messages */
    struct tc_buf parked;                    /* struct sim_event[] */

    /* The entries that any replica has committed, from index 1. */
    struct tc_buf chosen; /* struct sim_chosen[] */
    uint64_t chosen_lead_ballot;
    struct quorum_config chosen_config; /* the latest committed configuration */

    bool failed;
    char failure[SIM_TEXT_MAX];
    uint64_t hash; /* hash of all events so far */
    uint64_t event_count;
    uint64_t acked_count;
    uint64_t election_count;
    uint64_t in_flight;
    uint64_t sent_count;                         /* messages sent by this group's members */
    void (*trace)(void *user, const char *line); /* NULL: tracing is off */
    void *trace_user;
};

struct sim_chosen {
    uint64_t chain;
    uint64_t ballot;
    uint32_t key;    /* UINT32_MAX: not a write */
    uint64_t before; /* version that this write replaced */
    uint64_t sum;    /* state checksum after applying it; 0: not applied anywhere yet */
};

void sim_cluster_init(struct sim_cluster *c, uint64_t seed, const struct sim_swarm *swarm);
void sim_cluster_deinit(struct sim_cluster *c);
struct tc_prng *sim_prng(struct sim_cluster *c, enum sim_stream_kind kind, uint32_t index);
/* Handle all events of the next ns nanoseconds, or stop at a failure. */
void sim_cluster_run_for(struct sim_cluster *c, uint64_t ns);
/* Handle the next event. Returns false at until_ns, after a failure, or when no event is left. */
bool sim_cluster_next(struct sim_cluster *c, uint64_t until_ns);
void sim_fail(struct sim_cluster *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void sim_note(struct sim_cluster *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Scripts: deliver the parked messages of a link. */
void sim_release(struct sim_cluster *c, uint32_t from, uint32_t to);

/* The kinds of event in the heap. */
enum sim_kind {
    SIM_EV_TICK,
    SIM_EV_MESSAGE,
    SIM_EV_SYNCED,
    SIM_EV_THINK,
    SIM_EV_REQUEST,
    SIM_EV_REPLY,
    SIM_EV_FAULT,
    SIM_EV_CRASH,
    SIM_EV_HEAL,
    SIM_EV_START,
    SIM_EV_SNAPSHOT,
    SIM_EV_UPKEEP, /* checkpoint, archive, trim */
    SIM_EV_RESTORE,
    SIM_EV_ADMIN,
    SIM_EV_BEATS, /* a node's heartbeats are due */
    SIM_EV_BEAT,
    SIM_EV_ACK,
};

void sim_schedule(struct sim_cluster *c, enum sim_kind kind, uint32_t node, uint64_t delay_ns,
                  uint64_t arg, void *data);

/* node.c */
void sim_node_start(struct sim_cluster *c, uint32_t node);
void sim_node_crash(struct sim_cluster *c, uint32_t node);
void sim_node_pause(struct sim_cluster *c, uint32_t node, uint64_t for_ns);
tc_err sim_node_step(struct sim_cluster *c, uint32_t node, struct paxos_event *ev,
                     struct paxos_out *out);
void sim_node_message(struct sim_cluster *c, uint32_t node, struct sim_msg *msg);
void sim_node_synced(struct sim_cluster *c, uint32_t node, uint64_t boot);
struct paxos_status sim_node_status(const struct sim_cluster *c, uint32_t node);
uint64_t sim_node_now(const struct sim_cluster *c, uint32_t node);
/* Return the node that leads with the highest ballot, or -1. */
int sim_leader(const struct sim_cluster *c);

/* store.c */
/* Return the store that holds this replica, or -1. */
int sim_store_of(const struct sim_cluster *c, uint32_t replica_id);
/* Create and start a replica on a free store, with an empty log and no B-tree. Returns its new
 * replica ID. */
uint32_t sim_store_create(struct sim_cluster *c, uint32_t node);
/* Delete the replica and all its durable state, which frees the store. */
void sim_store_wipe(struct sim_cluster *c, uint32_t node);
/* Replace the node's disk with an empty one, which frees the store. */
void sim_store_lose(struct sim_cluster *c, uint32_t node);
/* Return true if the other members are a quorum that has every committed entry, and one of them has
 * a B-tree. */
bool sim_store_may_lose(const struct sim_cluster *c, uint32_t node);

/* ship.c */
/* Start the snapshot transfers and archive reads that a step requested. */
void sim_ship(struct sim_cluster *c, uint32_t node, const struct paxos_out *out);
/* Send a snapshot from node to `to`: the start of the log, and the B-tree if `tree`. */
void sim_ship_snapshot(struct sim_cluster *c, uint32_t node, uint32_t to, bool tree);
/* Have the leader send a new B-tree to node, whose own is unusable. */
void sim_ship_replace_tree(struct sim_cluster *c, uint32_t node);
void sim_ship_arrives(struct sim_cluster *c, uint32_t node, void *snapshot);
void sim_ship_restore(struct sim_cluster *c, uint32_t node, void *wanted);
/* Checkpoint the node, archive all but the last `lag` applied entries if it leads, and trim its
 * log, leaving `keep` more entries than necessary. */
void sim_node_upkeep(struct sim_cluster *c, uint32_t node, uint64_t lag, uint64_t keep);
uint64_t sim_archived(const struct sim_cluster *c);

/* admin.c */
void sim_admin(struct sim_cluster *c);
/* Propose at node the joint configuration that replaces victim with newcomer. */
tc_err sim_admin_replace(struct sim_cluster *c, uint32_t node, uint32_t victim, uint32_t newcomer,
                         enum quorum_role role);
/* Propose the promotion of a log replica to a storage replica. */
tc_err sim_admin_upgrade(struct sim_cluster *c, uint32_t node, uint32_t replica_id);
tc_err sim_admin_learn(struct sim_cluster *c, uint32_t node, uint32_t replica_id);

/* heartbeats.c: nodes shared by several groups. The main group owns the links, faults and support
 * machines. Its siblings run alongside it in the same virtual time. */
void sim_siblings_init(struct sim_cluster *c);
void sim_siblings_deinit(struct sim_cluster *c);
/* Run every sibling up to until_ns, with the main group's network partitions. */
void sim_siblings_run(struct sim_cluster *c, uint64_t until_ns);
/* Hooks called before and after the main group's replica starts or crashes. */
void sim_beats_start(struct sim_cluster *c, uint32_t node);
void sim_beats_started(struct sim_cluster *c, uint32_t node);
void sim_beats_crash(struct sim_cluster *c, uint32_t node);
void sim_beats_crashed(struct sim_cluster *c, uint32_t node);
void sim_beats_due(struct sim_cluster *c, uint32_t node, uint64_t boot);
void sim_beats_recv(struct sim_cluster *c, struct sim_event *ev);
/* Check that every idle group becomes quiet and stays quiet. */
void sim_check_quiet(struct sim_cluster *c);

/* recover.c */
/* Force node to lead without the listed replica IDs, telling it where the archive ends. */
tc_err sim_force(struct sim_cluster *c, uint32_t node, const uint32_t *lost, size_t lost_count);
/* Call when the forced node leads. Chosen entries that no survivor has stop counting as chosen. */
void sim_forced(struct sim_cluster *c, uint32_t node);
/* Lose a quorum at the start of the calm phase, force recovery, and restart some lost nodes. */
void sim_lose_quorum(struct sim_cluster *c);

/* message.c */
struct sim_msg *sim_msg_copy(const struct paxos_msg *m);
struct sim_msg *sim_msg_ref(struct sim_msg *m);
void sim_msg_unref(struct sim_msg *m);
const struct paxos_msg *sim_msg_get(const struct sim_msg *m);

/* disk.c */
void sim_disk_deinit(struct sim_disk *d);
struct paxos_entry *sim_disk_entry(const struct sim_disk *d, uint64_t index);
uint64_t sim_disk_last(const struct sim_disk *d);
void sim_disk_write(struct sim_disk *d, const struct paxos_out *out);
/* Make all writes up to seq durable. */
void sim_disk_sync(struct sim_disk *d, uint64_t seq);
/* Simulate a power loss: a random prefix of the unsynced writes survives. */
void sim_disk_crash(struct sim_disk *d, struct tc_prng *prng);
void sim_disk_trim(struct sim_disk *d, struct paxos_mark base, const struct quorum_config *config);
/* Install a snapshot. The log starts at base, and its later entries are kept if they continue from
 * base. `state` becomes the checkpoint; it is NULL if the snapshot has no B-tree. */
void sim_disk_install(struct sim_disk *d, struct paxos_mark base,
                      const struct quorum_config *config, const struct sim_state *state);
/* Drop the entries from index on. Only the mutant truncate-corrupt-entry does this. */
void sim_disk_cut(struct sim_disk *d, uint64_t index);
/* Return true if the entry with this chain hash is durable, in the log or in the checkpoint. */
bool sim_disk_holds(const struct sim_disk *d, uint64_t index, uint64_t chain);

/* machine.c */
struct tc_blob *sim_body(uint32_t key, uint64_t value, size_t extra);
void sim_apply(struct sim_state *s, const struct paxos_entry *e, uint32_t *ret_key,
               uint64_t *ret_before);

/* client.c */
/* Start the next operation. op_id is the operation that timed out, or 0 if none is in flight. */
void sim_client_think(struct sim_cluster *c, uint32_t client, uint64_t op_id);
void sim_client_request(struct sim_cluster *c, uint32_t node, uint32_t client, uint64_t op_id);
void sim_client_reply(struct sim_cluster *c, void *reply);
void sim_client_applied(struct sim_cluster *c, uint32_t node, const struct paxos_entry *e,
                        uint64_t before);

/* check.c */
void sim_check_step(struct sim_cluster *c, uint32_t node, const struct paxos_out *out);
void sim_check_applied(struct sim_cluster *c, uint32_t node, const struct paxos_entry *e,
                       uint32_t key, uint64_t before);
/* The lease oracle (I6): when node serves a strong read at ballot, no LEAD of a higher ballot may
 * be committed. Pass the ballot from before the step. A resignation in the same step comes after
 * the read, so the successor also leads after the read. */
void sim_check_read(struct sim_cluster *c, uint32_t node, uint64_t ballot);
void sim_check_acked(struct sim_cluster *c, uint32_t node, uint64_t index);
/* Check that e is the next entry that the archive may store (I9). */
void sim_check_archived(struct sim_cluster *c, const struct paxos_entry *e);
/* Check that a starting replica still has its promise and its committed entries. */
void sim_check_start(struct sim_cluster *c, uint32_t node);
/* Check at the end that every removed replica that can reach a member knows of its removal. */
void sim_check_removed(struct sim_cluster *c);
const struct sim_chosen *sim_chosen_at(const struct sim_cluster *c, uint64_t index);

/* fault.c */
struct sim_swarm sim_swarm_draw(uint64_t seed);
/* Inject a new random fault (stage 0), or the second half of a grudge (stage 1). */
void sim_fault(struct sim_cluster *c, uint64_t stage);
void sim_new_leader(struct sim_cluster *c, uint32_t node);
void sim_calm(struct sim_cluster *c);

/* run.c: runs both phases of one seed. */
struct sim_result {
    bool ok;
    char failure[SIM_TEXT_MAX];
    uint64_t hash;
    uint64_t event_count;
    uint64_t acked_count;
    uint64_t election_count;
    uint64_t simulated_ns;
};
struct sim_result sim_run_swarm(uint64_t seed, const struct sim_swarm *swarm,
                                const struct sim_observer *observer,
                                void (*trace)(void *user, const char *line), void *user);
struct sim_result sim_run(uint64_t seed, void (*trace)(void *user, const char *line), void *user);

#endif
