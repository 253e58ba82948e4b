/* suite: simulates every daemon of one or more clusters in one thread, in virtual time, from one
 * seed.
 *
 * Each simulated process runs the daemon's real main(), with its own options, shells, workers
 * and locks. Only the environment is simulated. A process can be killed between any two steps,
 * paused, or disconnected.
 *
 *   run.c      one run: start the cluster, inject faults, end them, check the result
 *   layout.c   the daemons and their options
 *   fault.c    random faults
 *   check.c    the checks at the end of a run
 *   os/        processes, threads (fibers under one scheduler), clocks, CPU time and disks
 *   net/       RPC, the HTTP server and libcurl over a network that delays and partitions
 *   client/    clients of the DynamoDB API, and the linearizability checker
 *   admin/     RPCs of an operator; random splits, merges and leadership transfers
 *   index/     the workload and the checks for secondary indexes
 *   scenario/  runs with a particular workload or a single kind of fault
 *   lifetime/  400 days of tables, backups and restores
 *   stream/    consumers of streams, their checks, and the streams scenario
 *   global/    regions and their replicas, and the global scenario
 *   tool/      the command line
 *
 * Regions: each cluster is a region, and all use the same node names. Requests, commands and
 * lookups go to the current region (suite.region). A fiber runs in its process's region, and an
 * event in the region that scheduled it.
 * Randomness: each component draws from its own stream (sim/kit/stream.h).
 * Threads: one. An OS process can hold only one suite, so each seed runs in a child process.
 * Memory: the memory of a killed daemon is leaked until that child process exits.
 */
#ifndef TC_SIM_SUITE_H
#define TC_SIM_SUITE_H

#include "base/buf.h"
#include "base/list.h"
#include "base/prng.h"
#include "env/sim/sim.h"
#include "sim/kit/heap.h"
#include "sim/kit/stream.h"

#include <stdio.h>

enum {
    SUITE_PROCS_MAX = 48,
    SUITE_REGIONS_MAX = 3,
    SUITE_ARGS_MAX = 48,
    SUITE_CLIENTS_MAX = 8,
    SUITE_KEYS_MAX = 8,
    SUITE_FAILURE_BYTES = 2048,
    SUITE_FIBER_NAME_BYTES = 24,
};

#define SUITE_MS UINT64_C(1000000)
#define SUITE_S  UINT64_C(1000000000)

struct suite;
struct suite_proc;
struct suite_fiber;

/* ---- os/fiber.c */

/* Start a thread of a simulated process. It runs until it parks and is never preempted. */
struct suite_fiber *suite_fiber_new(struct suite_proc *proc, const char *name,
                                    void *(*fn)(void *arg), void *arg);
/* Return the running fiber, or NULL on the scheduler's own stack. */
struct suite_fiber *suite_fiber_self(void);
struct suite_proc *suite_fiber_proc(const struct suite_fiber *f);
/* Wait for suite_wake on this address. Return false if virtual time reaches until_ns first. */
bool suite_park(const void *on, uint64_t until_ns);
void suite_sleep(uint64_t ns);
/* Wake the process's fibers that wait on the address: all, or the one that has waited longest. */
void suite_wake(struct suite_proc *proc, const void *on, bool all);
/* Wait for a fiber to end, and return its result. */
void *suite_fiber_join(struct suite_fiber *f);
/* Destroy all fibers of a process, without unwinding their stacks. */
void suite_fibers_drop(struct suite_proc *proc);
/* Run all ready fibers, then the next event. Return false if there is no event up to until_ns,
 * or if the run has failed. */
bool suite_step(struct suite *s, uint64_t until_ns);
/* Advance all clocks by ns without running anything, as if every machine were suspended. Events
 * that fall due in the meantime run at the end, in their order. */
void suite_skip(struct suite *s, uint64_t ns);

/* ---- os/cpu.c */

/* The CPU accounting of one thread. */
struct suite_cpu {
    int tid;             /* returned by gettid */
    uint64_t pending_ns; /* CPU time that was charged but has not passed yet */
    uint64_t starved_ns; /* total time spent waiting for a CPU */
};

struct suite_cpu *suite_fiber_cpu(struct suite_fiber *f);
/* Return the starved_ns of a thread, or 0 if the thread has ended. */
uint64_t suite_fiber_starved_ns(const struct suite_proc *p, int tid);
/* Charge ns of CPU time to the running fiber. No effect if its process has no cpu_slowness. */
void suite_cpu_charge(uint64_t ns);
/* Sleep for the charged CPU time. Other threads may run in the meantime. */
void suite_cpu_pay(void);

/* ---- os/proc.c */

/* One copy of a daemon's program: its main() and its zero-initialized static variables. */
struct suite_image {
    const char *kind;
    int (*main)(int argc, char **argv);
    uint8_t *bss;
    uint8_t *bss_end;
};

struct suite_proc {
    struct suite *suite;
    uint32_t id;
    const char *kind;
    char name[32];
    char label[48]; /* the name, after that of any region but the first */
    uint32_t region;
    char zone[2];
    struct suite_image image;
    struct tc_buf args; /* NUL-terminated strings */
    size_t arg_count;
    bool alive;
    bool stop_requested;
    int exit_code;        /* of the last main() that returned */
    uint64_t incarnation; /* incremented at every start and exit */
    uint64_t paused_until_ns;
    struct sim_fs *fs;     /* the disk of its node */
    bool power_loss_armed; /* the disk will lose power in an upcoming write */
    uint64_t slow_until_ns;
    uint64_t hangs_until_ns; /* until then, each sync of its disk takes a second */
    uint64_t reads_hang_until_ns;
    uint64_t archive_opens; /* files of the object store that it has opened */
    uint32_t cpu_slowness;  /* factor on charged CPU time; 0: code takes no time */
    uint64_t cpu_free_ns;   /* its CPU is busy until then */
    uint64_t opened_ns;     /* when it last finished opening a store */
    struct tc_prng prng;    /* for getrandom */
    uint64_t origin_ns;     /* of its monotonic clock */
    int32_t drift_ppm;
    int64_t wall_skew_ns;
    struct tc_list fibers;
    struct tc_list rpcs;      /* struct rpc of rpc_core.c */
    struct http_server *http; /* routers */
};

/* Add a process that runs the daemon of this kind. */
struct suite_proc *suite_proc_add(struct suite *s, const char *kind, const char *name, char zone);
struct suite_proc *suite_proc_add_program(struct suite *s, struct suite_image image,
                                          const char *name, char zone);
void suite_proc_arg(struct suite_proc *p, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void suite_proc_start(struct suite_proc *p);
/* Kill the process between two steps. With `power`, its disk also loses all unsynced data. */
void suite_proc_kill(struct suite_proc *p, bool power);
/* Send SIGTERM: the process drains and exits. */
void suite_proc_stop(struct suite_proc *p);
void suite_proc_pause(struct suite_proc *p, uint64_t ns);
struct suite_proc *suite_proc_find(struct suite *s, const char *name);
/* Return true if the process has this kind and is in the current region. */
bool suite_proc_is_local(const struct suite_proc *p, const char *kind);
bool suite_proc_is(const struct suite_proc *p, const char *kind);
/* Return a random live process, or NULL if a few draws find none. */
struct suite_proc *suite_proc_pick_alive(struct suite *s, struct tc_prng *prng);
/* Return the process of the running fiber, or NULL on the scheduler's stack. */
struct suite_proc *suite_proc_self(void);
uint64_t suite_proc_mono_ns(const struct suite_proc *p);
uint64_t suite_proc_wall_ns(const struct suite_proc *p);
/* Return the true time since 1970, which the clients use. */
uint64_t suite_true_ns(const struct suite *s);

/* ---- net/rpc_session.c */

struct suite_net {
    uint64_t delay_min_ns;
    uint64_t delay_max_ns;
    uint32_t stall_ppm; /* share of messages delayed by another stall_ns, as after packet loss */
    uint64_t stall_ns;
    bool cut[SUITE_PROCS_MAX][SUITE_PROCS_MAX]; /* [from][to] */
    uint64_t cut_ns[SUITE_PROCS_MAX][SUITE_PROCS_MAX];
    /* When one direction of a link is cut, the other one stalls after this time, because the
     * sender gets no acknowledgments and its window fills. 0: the directions are independent. */
    uint64_t window_ns;
    uint64_t region_delay_ns; /* added to each message between regions */
    uint32_t late_ppm;        /* share of requests between regions that arrive many seconds late */
    uint64_t replicated_rows; /* sent between regions so far */
};

bool suite_net_open(const struct suite *s, uint32_t from, uint32_t to);
uint64_t suite_net_delay_ns(struct suite *s);
void suite_net_cut(struct suite *s, uint32_t from, uint32_t to);
void suite_net_heal(struct suite *s);
/* Reset the connections of a dead process at their other ends. */
void suite_rpc_killed(struct suite_proc *p);

/* ---- net/http.c */

struct suite_response {
    unsigned status;
    uint64_t date_s; /* the Date header */
    struct tc_slice body;
};
typedef void (*suite_response_fn)(void *user, const struct suite_response *a);
/* Pass an HTTP request to a router; return false if the router is not listening. `done` runs on
 * the scheduler's stack when the response arrives, and never if the router dies first. The
 * client sets *hung_up when it closes the connection; pass NULL if it never does. */
bool suite_http_request(struct suite_proc *router, struct tc_slice head, struct tc_slice body,
                        const bool *hung_up, suite_response_fn done, void *user);

/* ---- events */

typedef void (*suite_fn)(struct suite *s, void *arg);
/* Run fn on the scheduler's stack after delay_ns. */
void suite_after(struct suite *s, uint64_t delay_ns, suite_fn fn, void *arg);
/* Run the simulation until the condition holds. Return false after ns, or if the run fails. */
bool suite_run_until(struct suite *s, uint64_t ns, bool (*holds)(struct suite *s));
/* Run the simulation for ns, or until the run fails. */
void suite_run_for(struct suite *s, uint64_t ns);

/* ---- one run */

enum suite_scenario {
    SCENARIO_NONE, /* random faults */
    SCENARIO_ONE_WAY,
    SCENARIO_ROLLING,
    SCENARIO_OVERLOAD,
    SCENARIO_HANGING,
    SCENARIO_SLOW_READS,
    SCENARIO_STORES,     /* random faults, with several stores in each storage process */
    SCENARIO_BANK,       /* random faults and transactions; see scenario/bank.h */
    SCENARIO_RESTORE,    /* random faults and restores; see scenario/restore.h */
    SCENARIO_ADMISSION,  /* only gacs and routers; see scenario/admission.h */
    SCENARIO_GAC_OUTAGE, /* the same, with one fixed load pattern */
    SCENARIO_LIFETIME,   /* 400 days with every feature; see lifetime/lifetime.h */
    SCENARIO_STREAMS,    /* random faults and consumers of streams; see stream/scenario.h */
    SCENARIO_GLOBAL,     /* a global table in two or three regions; see global/scenario.h */
    SCENARIO_BIT_FLIPS,  /* damage to items at each hop; see flips/flips.h */
};

/* The parameters of a run. Each seed draws its own sizes, timers and enabled faults. */
struct suite_swarm {
    uint32_t storage_count; /* 3 or 6: one or two per zone */
    uint32_t clients;
    uint32_t keys;
    uint64_t faults_ns; /* how long faults are injected */
    uint64_t fault_every_ns;
    uint64_t think_ns;
    uint64_t disk_sync_ns;
    uint32_t faults;             /* bits of enum suite_fault */
    uint64_t operation_every_ns; /* least time between split requests; 0: there are none */
    bool merges;                 /* some requests are merges */
    bool transfers;              /* the requests are leadership transfers instead */
    bool indexed;                /* the table has a local and a global index */
    bool index_cycles;           /* a second global index is repeatedly created and dropped */
    bool canary;                 /* the cluster has a canary */
    bool streams;                /* the cluster has two tercet-streams */
    uint32_t partition_bytes;    /* above which autoadmin splits a group; 0: the default */
    uint32_t vector_cache_bytes; /* of each storage node; 0: the default */
    uint32_t triggers;           /* tercet-trigger daemons in the first region */
    uint32_t replicators;        /* in each region */
    bool archive_gaps;           /* a full log drops unarchived entries */
    bool timed;      /* storage nodes have correct wall clocks, so log timestamps are true */
    uint32_t stores; /* in each storage process */
    uint32_t local_projection, global_projection; /* 0: ALL, 1: INCLUDE, 2: KEYS_ONLY */
};

struct suite_region {
    const char *name;
    struct sim_fs *archive_fs;      /* the object store's disk, which node faults do not affect */
    uint64_t archive_down_until_ns; /* until then every request to the object store fails */
    int64_t skew_ns;                /* of all its wall clocks, including those of its clients */
    uint64_t cut_until_ns[SUITE_REGIONS_MAX]; /* until then, its messages to a region are lost */
};

struct suite_clients;

struct suite {
    uint64_t seed;
    enum suite_scenario scenario;
    struct suite_swarm swarm;
    struct tc_prng scheduler_prng;
    struct tc_prng network_prng;
    struct tc_prng balancer_prng; /* chooses the router of each request */
    struct tc_prng fault_prng;
    struct tc_prng supervisor_prng; /* decides when dead processes restart */
    uint64_t now_ns;
    uint64_t skipped_ns; /* the part of now_ns that suite_skip added */
    struct sim_heap heap;
    struct tc_buf ready; /* struct suite_fiber *[] */
    struct suite_net net;
    struct suite_proc procs[SUITE_PROCS_MAX];
    uint32_t proc_count;
    struct suite_region regions[SUITE_REGIONS_MAX];
    uint32_t region_count;
    uint32_t region; /* the current one */
    struct suite_clients *clients;
    uint64_t hash; /* of all events and messages */
    uint64_t event_count;
    uint64_t switch_count;
    uint64_t message_count;
    uint64_t fault_count;
    uint64_t kill_count;
    uint64_t reshape_count;
    uint64_t canary_ok_count;    /* successful requests of the canary */
    uint64_t undecided;          /* histories that were too expensive to check */
    uint64_t timeout_elections;  /* during a scenario, because a leader was unreachable */
    uint64_t transfer_elections; /* during a scenario, because a leader resigned */
    uint64_t stall_ms;           /* longest time without a successful request to a partition */
    uint64_t overload_groups, overload_slowest_ms, overload_led_ms; /* scenario/overload.h */
    uint64_t
        clock_corrected_ns; /* when one badly wrong clock was corrected and another went wrong */
    const struct suite_proc *corrected_proc; /* the process whose clock was corrected */
    bool disk_lost;
    bool faults_ended;
    bool checking; /* faults have ended and the cluster has had time to recover */
    bool failed;
    char failure[SUITE_FAILURE_BYTES];
    bool trace;
    FILE *trace_to; /* stdout, which is redirected while the tercet command runs */
};

extern struct suite *suite_current;

static inline struct suite_region *suite_here(void) {
    return &suite_current->regions[suite_current->region];
}

/* Return true in the scenarios that use the sequential steps of lifetime/world.h. */
static inline bool suite_is_scripted(const struct suite *s) {
    return s->scenario == SCENARIO_LIFETIME || s->scenario == SCENARIO_GLOBAL ||
           s->scenario == SCENARIO_BIT_FLIPS;
}

void suite_fail(struct suite *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void suite_trace(struct suite *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void suite_hash(struct suite *s, const void *bytes, size_t len);
/* Create a disk with its own random stream, which decides what a crash loses. */
struct sim_fs *suite_disk_new(const struct suite *s, const char *owner);

/* layout.c */
struct suite_swarm suite_swarm_draw(uint64_t seed);
/* The scrubber's --snapshot-bytes in the lifetime and global scenarios. */
uint32_t suite_snapshot_bytes(const struct suite *s);
/* Start a cluster as a further region. */
void suite_layout(struct suite *s);
/* Instead of suite_layout: start `count` gacs and nothing else. */
void suite_layout_gacs(struct suite *s, uint32_t count);
/* fault.c */
void suite_faults_begin(struct suite *s);
void suite_faults_end(struct suite *s);
/* client/client.c */
void suite_clients_begin(struct suite *s);
/* Stop sending new requests. Return true if none is in flight. */
bool suite_clients_stop(struct suite *s);
/* check.c: check that the histories are linearizable and that the cluster has recovered. */
void suite_check(struct suite *s);
/* The part of suite_check that needs no clients: the catalog, the replicas and a scrub. */
void suite_check_cluster(struct suite *s);
/* Check that a scrub is clean. Return how many groups it compared with other regions. */
uint32_t suite_check_scrub(struct suite *s);
/* admin/reshape.c, admin/reshape_check.c */
void suite_reshape_begin(struct suite *s);
/* After suite_reshape_begin: request one split or merge now. */
void suite_reshape_once(struct suite *s);
/* Check that all splits and merges have finished and that the catalog matches the replicas. */
void suite_reshape_check(struct suite *s);
/* run.c */
struct suite_result {
    bool ok;
    uint64_t hash;
    uint64_t simulated_ns;
    uint64_t events, switches, messages, faults, kills, ops, unknowns, undecided, reshapes;
    uint64_t timeout_elections, transfer_elections, stall_ms;
    uint64_t overload_groups, overload_slowest_ms, overload_led_ms;
    char failure[SUITE_FAILURE_BYTES];
};
struct suite_result suite_run(uint64_t seed, enum suite_scenario scenario, bool trace);

#endif
