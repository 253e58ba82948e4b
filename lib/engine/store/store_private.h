/* store, inside: what one store holds, and what its files offer each other. */
#ifndef TC_ENGINE_STORE_PRIVATE_H
#define TC_ENGINE_STORE_PRIVATE_H

#include "base/arena.h"
#include "base/map.h"
#include "core/clocks/clocks.h"
#include "core/disk/disk.h"
#include "core/fair/fair.h"
#include "core/paxos/paxos.h"
#include "core/paxos/room.h"
#include "engine/store/replica_state.h"
#include "engine/store/request/decide.h"
#include "engine/store/runtime/wire.h"
#include "engine/store/store.h"
#include "engine/wal/wal.h"
#include "env/clock.h"
#include "proto/bytes.h"

enum {
    STORE_SCRATCH_BYTES_MAX = 8 << 20, /* one evaluation */
    STORE_JOBS_COUNT_MAX = 256,        /* queued for the worker; more wait for the next tick */
    STORE_SEND_WINDOW_COUNT = 4,       /* snapshot chunks without an ack */
};

#define STORE_MS_NS 1000000u

/* The part of the log that is being written and synced. */
struct store_batch {
    struct wal_batch *wal; /* NULL: none is out */
};

struct support;
struct txn_ask;

/* Who is to be looked at, and when; see due.h. */
struct store_due {
    struct replica **heap; /* [1, count], by deadline */
    size_t count;
    size_t cap;
    struct tc_list active;
    bool busy;   /* something goes on in an active one, or happened since the last tick */
    bool behind; /* one has not applied all that is committed, likewise */
    uint64_t ticked_ns;
    size_t sweep_at; /* replica that is swept next */
    uint64_t sweep_ns;
    uint64_t upkeep_ns; /* of the active ones */
    size_t hurry;       /* replicas that must still look again */
    size_t hurry_at;
    size_t shorts; /* groups led here that lack members */
    bool pressed;  /* the shell is behind with its work */
    bool starving; /* this process is: see due.c */
    uint64_t judged_ns;
    uint64_t starved_ns; /* env.starved_ns then */
};

/* Whose turn it is to look for a leader; see election.h. */
struct store_elections {
    struct tc_list waiting;
    struct tc_list looking; /* oldest first */
    size_t looking_count;
    size_t seats;
    uint64_t slowed_ns; /* seats were taken away last then */
};

/* What this node can take; see request/crowd.h. */
struct store_crowd {
    struct fair fair;
    uint64_t at_ns;     /* the last step */
    uint64_t waited_ns; /* the shortest that a request waited since; UINT64_MAX: none came */
    uint64_t round_ns;  /* how long the work in progress has taken; busy_ns includes it */
    uint64_t busy_ns;   /* spent on requests and messages since */
    uint64_t busy;      /* part of the time, over a minute, in millionths */
    bool is_short;      /* somebody has a rate */
};

struct store {
    struct store_env env;
    struct store_options options;
    char dir[512];
    char node[STORE_NAME_BYTES_MAX];
    char zone[STORE_NAME_BYTES_MAX];
    char addr[STORE_ADDR_BYTES_MAX];
    uint8_t uuid[STORE_UUID_BYTES];
    uint32_t clock_id;
    uint64_t boot;
    uint64_t opened_ns;
    struct wal *wal;
    struct store_batch *batch;
    uint64_t durable_lsn;
    uint64_t taken_lsn;       /* newest one of the batches that were taken */
    struct tc_map links;      /* store's uuid -> struct store_link; see link.h */
    uint64_t queue_max_bytes; /* queued for the log, above which requests and messages wait */
    uint64_t proposed_bytes;  /* taken in and not yet with the log */
    uint64_t clock_mono_ns;   /* at the last look: both clocks must move alike */
    uint64_t clock_wall_ns;
    struct clocks clocks; /* those of the peers; see clock.h */
    enum clocks_state clock_state;
    bool clock_known;
    uint64_t clock_answered_ns; /* when another process first answered a beat; 0: none has */
    uint64_t clock_now_ns;      /* of the latest tick */
    uint64_t clock_tick_ns;
    uint64_t clock_report_ns;
    uint64_t clock_keep_ns;
    struct disk disk;
    bool disk_failed; /* since the store was opened */
    uint64_t disk_tick_ns;
    uint64_t starved_ns; /* env.starved_ns at starved_at_ns */
    uint64_t starved_at_ns;
    bool failed;               /* the log is lost to this process */
    struct btree_pool *trees;  /* memory and open files of all B-trees */
    struct replica **replicas; /* ascending group_id */
    size_t replica_count;
    struct tc_map by_group_id; /* group_id -> struct replica */
    struct store_due due;
    struct store_elections elections;
    struct tc_list offers; /* replicas that may have something for the archiver */
    struct support *support;
    struct paxos_room *room;           /* of all groups' steps */
    struct store_addresses *addresses; /* NULL before the store has a name */
    struct store_rollback *rollback;   /* see members/rollback.h */
    struct store_witness *witness;     /* see members/witness.h */
    bool appended;                     /* a replica has appended entries in this process */
    struct tc_list effects_ready;
    struct tc_list effects_held;
    struct tc_list jobs;      /* waiting for the worker */
    struct tc_list slow_jobs; /* one of them at each upkeep */
    size_t job_count;
    struct tc_arena scratch; /* reset by each evaluation */
    struct tc_buf body;      /* of the newest write, while it is encoded */
    struct store_counters counters;
    size_t insight_rings; /* see request/insight.h */
    uint64_t insight_sweep_ns;
    struct tc_list flush_waiting;
    struct store_wire_out *wire_out; /* scratch of one send and one receipt */
    struct store_wire_in *wire_in;
    struct paxos_entry *wire_entries;
    uint64_t upkeep_ns;         /* when the upkeep runs next */
    uint64_t few_checkpoint_ns; /* no checkpoint of a few entries before */
    size_t push_at;             /* replica whose partition is told to memds next */
    struct tc_buf tables_at; /* system group's leader: key of the table told last; empty: begin */
    uint64_t digest_sum;
    uint64_t watched_ns; /* see watch.c */
    uint64_t info_ns;    /* when a busy node last told everything */
    uint64_t lookup_ns;  /* no replica that is alone asks about its group before */
    size_t rest_at;      /* replica that gives back its idle memory at rest_ns */
    uint64_t rest_ns;
    uint64_t relieve_ns;               /* when a full log is looked after next */
    uint64_t prepare_ns;               /* no segment is made before */
    bool preparing;                    /* a segment is being made */
    struct store_directory *directory; /* never NULL */
    struct tc_list calls;              /* to other nodes, not answered yet; see call.h */
    size_t call_count;
    uint64_t next_call;
    struct tc_list outboxes;   /* groups led here that have rows for global indexes */
    uint64_t outbox_ns;        /* when they are looked at next */
    struct tc_list deliveries; /* such rows on their way */
    size_t delivery_count;
    uint64_t delivery_bytes;
    uint64_t next_delivery;
    struct tc_list txn_asks; /* questions about transactions without an answer; see txn/recover.c */
    size_t txn_ask_count;
    uint64_t next_txn_ask;
    const struct txn_ask *txn_read; /* the read that comes again; NULL: none */
    struct store_crowd crowd;
    uint64_t asked_ns; /* when a client last asked a replica of this store */
    uint64_t fill_ns;  /* from then on a busy node takes first items of a table again */
};

struct store_job {
    struct tc_list link;
    struct replica *r; /* NULL: of the store */
    bool cancelled;    /* never ran: release what it holds, nothing else */
    void (*run)(struct store_job *j);
    void (*done)(struct store *s, struct store_job *j); /* frees it */
};

/* ---- effect.c */
void store__reply(struct store *s, uint64_t token, tc_err err, const ProtobufCMessage *msg);
void store__reply_packed(struct store *s, uint64_t token, tc_err err, struct tc_slice payload);
void store__send(struct store *s, enum store_effect_type type, const char *addr, uint64_t after_lsn,
                 const ProtobufCMessage *msg);
/* Queue an empty STORE_SEND; the caller appends to its payload. */
struct store_effect *store__send_begin(struct store *s, const char *addr, uint64_t after_lsn);
void store__push(struct store *s, const Tercet__Pb__PushRequest *msg);
/* Rows of one index on their way to its groups. */
void store__index_send(struct store *s, uint64_t token, uint64_t table_id,
                       const Tercet__Pb__IndexRequest *msg);
void store__txn_send(struct store *s, uint64_t token, uint64_t table_id,
                     const Tercet__Pb__TxnRequest *msg);
/* Takes the payload. */
void store__call_send(struct store *s, const struct store_effect *call);
void store__effects_release(struct store *s);
void store__effects_deinit(struct store *s);

/* ---- job.c */
/* Queue a job whose struct starts with store_job. */
void store__job_add(struct store *s, struct replica *r, struct store_job *j);
/* The same for a part of long work that has time: one of them goes to the worker at each upkeep. */
void store__job_add_slow(struct store *s, struct replica *r, struct store_job *j);
void store__jobs_tick(struct store *s);
void store__jobs_cancel(struct store *s);

/* ---- open.c */
/* Continue under a boot number above the current one and above seen, durably.
 *   Errors   TC_EIO, TC_EFULL */
TC_MUST_USE tc_err store__raise_boot(struct store *s, uint64_t seen);

/* ---- store.c */
/* Compare how far both clocks moved: a virtual machine that was paused finds wall time ahead. Then
 * every lease and grant is void. Call before a lease is relied on. */
void store__check_clocks(struct store *s);
/* Room for entries that peers or the archive have, in the log's queue and in its segments. */
bool store__log_has_room(const struct store *s);
/* Bytes on their way into the log. */
uint64_t store__log_bytes_coming(const struct store *s);
/* Hand every queued proposal to its group. */
void store__flush(struct store *s);
/* The log cannot be trusted any more: remembered, and told to the shell by store_batch_done. */
void store__fail(struct store *s, const char *why);
/* The same because the disk failed a write, which is recorded for the next start (disk.h). */
void store__fail_write(struct store *s, const char *why);

/* ---- shared by all */
static inline uint64_t store__now_ns(const struct store *s) {
    return tc_clock_mono_ns(s->env.clock);
}
/* What the own clock of the wall says, which may be wrong by anything. */
static inline uint64_t store__own_wall_ns(const struct store *s) {
    return tc_clock_wall(s->env.clock).unix_ns;
}
/* The time, by the clocks of all nodes. */
static inline uint64_t store__wall_ns(const struct store *s) {
    return clocks_wall_ns(&s->clocks, store__now_ns(s), store__own_wall_ns(s));
}
static inline struct replica *store__find(const struct store *s, uint64_t group_id) {
    return tc_map_get(&s->by_group_id, tc_map_u64_key(&group_id));
}
/* A uuid or a request id: 16 bytes by chance. */
static inline void store__random_id(const struct store *s, uint8_t id[STORE_UUID_BYTES]) {
    for (size_t i = 0; i < STORE_UUID_BYTES; i += 8) {
        uint64_t bits = s->env.random(s->env.user);
        memcpy(id + i, &bits, sizeof bits);
    }
}
static inline uint64_t store__earlier(uint64_t a_ns, uint64_t b_ns) {
    return a_ns < b_ns ? a_ns : b_ns;
}

#endif
