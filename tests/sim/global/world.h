/* The state of one run: up to four regions, each with real replicators, a model of the system
 * records, and a model of one table's groups (README.md). */
#ifndef TC_SIM_GLOBAL_WORLD_H
#define TC_SIM_GLOBAL_WORLD_H

#include "base/assert.h"
#include "base/minmax.h"
#include "base/prng.h"
#include "base/probe.h"
#include "core/global/rules.h"
#include "replicator/global/member/config.h"
#include "replicator/global/service.h"
#include "sim/global/task.h"

#define TABLE_NAME         "orders"
#define TABLE_STATUS(name) TERCET__PB__TABLE_STATUS__TABLE_##name
#define HOUR_MS            UINT64_C(3600000)
#define NS_PER_MS          UINT64_C(1000000)
#define EACH_REGION(r)                                                                             \
    struct region *r = world.regions;                                                              \
    r < world.regions + world.region_count;                                                        \
    r++

enum {
    KEYS = 8,
    REGIONS_MAX = 4,
    REPLICATORS_MAX = 2,
    RECORDS_MAX = 64,
};

struct write {
    const struct write *previous; /* of the same key, in any region */
    struct global_item row;
    uint64_t global_id, epoch;
};

/* One key in one group. Items point into world.arena. */
struct cell {
    struct global_item stored;
    uint64_t locked_until_ms;         /* a transaction then writes the item; 0: no lock */
    uint64_t locked_ns, locked_epoch; /* of the entry that took the lock */
    /* Only for the checker, which must remember versions after their rows are deleted. */
    struct global_item newest;
    const struct write *own; /* the latest local write */
    uint64_t floor_ns;
};

/* A group after one entry. Only the cells in its range are used. */
struct entry {
    uint64_t index, time_ns;
    unsigned written; /* bitmap of the keys that got a version in this entry */
    struct global_group row;
    struct cell cells[KEYS];
};

struct group {
    uint64_t id, generation;
    unsigned first, end; /* its keys */
    struct entry now;
    struct tc_buf log; /* of struct entry, from `base` to `now` */
    uint64_t base, trimmed, archived;
    bool hurries;
    uint64_t sealed_until_ms; /* it is then merged into its left neighbor; 0: not sealed */
    uint64_t down_until_ms;
};

struct records {
    struct system_record at[RECORDS_MAX]; /* by kind and name; the bytes are in world.arena */
    size_t count;
    uint64_t index;
};

/* What a restore brings back. */
struct cluster {
    struct records records;
    uint64_t table_id;         /* 0: there are no groups */
    struct group groups[KEYS]; /* by first key; unused ones have the id 0 */
};

struct replicator {
    struct region *region;
    struct global_service *service;
    struct task *ticker, *maintainer;
    bool has_work, dead;
    uint64_t paused_until_ms;
    size_t users; /* tasks and calls */
};

struct region {
    const char *name;
    unsigned number;
    struct cluster now, restore_point;
    struct records archived_records;
    uint64_t records_generation;
    uint64_t lost_floor_ns; /* the highest in a progress record that was rewound */
    bool records_hurry;
    const Tercet__Pb__TableDescriptor *table; /* the decoded record, or NULL */
    struct replicator *replicators[REPLICATORS_MAX];
    unsigned replicator_count;
    struct tc_buf tails; /* of struct task *: those that wait for a write */
    uint64_t clock_ms;   /* added to the virtual time */
    uint64_t cut_until_ms[REGIONS_MAX], rows_cut_until_ms[REGIONS_MAX]; /* by destination */
    uint64_t records_down_until_ms, archive_down_until_ms, throttled_until_ms;
    unsigned restores;
};

struct world {
    uint64_t seed;
    const char *scenario; /* NULL: a random subset of all faults */
    bool traces;
    struct tc_prng prng;
    struct tc_arena arena;
    struct region regions[REGIONS_MAX];
    unsigned region_count;
    struct tc_slice keys[KEYS + 1]; /* ascending; the last one is empty */
    uint8_t key_values[KEYS];
    uint64_t next_id;

    uint64_t floor_interval_ms, memory_bytes, lan_ms, wan_ms, write_gap_ms, clock_step_ms;
    unsigned mishap_permille; /* of messages: lost or held back */
    unsigned duplicate_permille;
    unsigned aim_permille; /* of the steps of membership changes: followed by a fault */
    uint32_t faults;       /* bitmap of the enabled ones */
    bool lazy_records;     /* the system records are archived only on request */
    bool faulty, ending;
    /* For scripts. The requests are delivered when this is NULL again, or when the script ends. */
    bool (*withholds)(const Tercet__Pb__GroupRequest *request);
    bool replays_rows; /* groups receive all rows again when the script ends */

    const struct write *writes[KEYS]; /* the latest ones */
    uint64_t highest_ns;              /* of any entry or version */
    uint64_t rows_sent;
    unsigned disasters;               /* forced removals, restores and lost system records */
    uint64_t updated_id, updated_wcu; /* the highest acknowledged setting, and its global table */
};

extern struct world world;

static inline uint64_t draw(uint64_t low, uint64_t high) {
    return tc_prng_between(&world.prng, low, high);
}

static inline bool one_in(uint64_t n) {
    return draw(1, n) == 1;
}

static inline bool mishap(void) {
    return world.faulty && draw(1, 1000) <= world.mishap_permille;
}

static inline unsigned any_key(void) {
    return (unsigned)draw(0, KEYS - 1);
}

static inline struct region *any_region(void) {
    return &world.regions[draw(0, world.region_count - 1)];
}

static inline bool lasts(uint64_t until_ms) {
    return world.faulty && task_now_ms() < until_ms;
}

static inline uint64_t wall_ms(const struct region *r) {
    return r->clock_ms + task_now_ms();
}

static inline const Tercet__Pb__GlobalState *state_of(const struct region *r) {
    return r->table != NULL ? r->table->global : NULL;
}

/* ---- run.c */

void run_seed(uint64_t seed, const char *scenario, bool traces);
/* These block until the replica is active, or until all regions are at rest. */
void run_add_replica(struct region *r);
void run_until_rest(void);

/* ---- scripts.c */

typedef void script_fn(void);
/* Return NULL if the name is NULL, or is not that of a script. */
script_fn *script_named(const char *name);

/* ---- trace.c */

void trace(const struct region *r, const char *format, ...) __attribute__((format(printf, 2, 3)));
void trace_record(const struct region *r, const struct system_record *record);
void trace_entry(const struct region *r, const struct group *g, const char *cause, unsigned keys);
[[noreturn]] void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* ---- items.c */

void items_init(void);
/* Return the number of the first key that is not below this one, or KEYS. */
unsigned key_number(struct tc_slice key);
/* Return an item that differs from all others. 0 means that it does not expire. */
struct tc_slice item_new(unsigned key, uint64_t expires_ns);
uint64_t item_id(struct tc_slice item);
uint64_t item_expires_ns(struct tc_slice item); /* UINT64_MAX: never */

/* ---- records.c */

/* Return a record with the version 0 if there is none. */
struct system_record records_get(const struct region *r, const char *kind, const char *name);
/* The version 0 deletes the record. */
tc_err records_put(struct region *r, struct system_record record, uint64_t expected);
void records_rewind(struct region *r, const struct records *to);
void records_archive(struct region *r);
const Tercet__Pb__GlobalProgress *records_progress(const struct region *r);
Tercet__Pb__TableDescriptor *table_copy(const struct region *r);
void table_save(struct region *r, Tercet__Pb__TableDescriptor *d);
/* Take one step of autoadmin and tercet-streams. */
void table_administer(struct region *r);

/* ---- group.c */

/* The region must have groups. */
struct group *group_of(struct region *r, unsigned key);
const struct entry *group_entry(const struct group *g, uint64_t index);
/* Log the changes that were made to g->now. `keys` is a bitmap of the items that were stored. */
void group_log(struct region *r, struct group *g, const char *cause, unsigned keys);
void group_store(struct region *r, unsigned key, struct global_item row);
bool group_is_writable(const struct group *g);
/* Return the time of the group's position. */
uint64_t group_settled_ns(const struct group *g);
void group_write(struct region *r, unsigned key, struct tc_slice item, const char *cause);
/* Write, delete or lock the key as a client would, if the region allows it. */
void group_client_write(struct region *r, unsigned key);
/* Take one step of the leaders' own work: archiving, commits, TTL, purges and merges. */
void groups_work(struct region *r);

/* ---- lineage.c */

void groups_create(struct region *r, uint64_t table_id);
void groups_delete(struct region *r);
void group_split(struct region *r, unsigned key);
void group_merge(struct region *r, struct group *right);
/* Continue in a new generation after an earlier entry. */
void group_recover(struct region *r, struct group *g, struct entry survivor);

/* ---- requests.c */

/* Serve a GroupRequest. A tail blocks. */
tc_err group_serve(struct region *r, uint64_t table_id, const Tercet__Pb__GroupRequest *request,
                   Tercet__Pb__GroupReply *reply, struct tc_arena *arena);

/* ---- network.c: the functions of global_env, whose `user` is a replicator */

void network_call_group(void *user, uint64_t table_id, const Tercet__Pb__GroupRequest *request,
                        global_group_done *done, void *arg);
void network_call_region(void *user, const char *region, const Tercet__Pb__RegionRequest *request,
                         uint32_t deadline_ms, global_region_done *done, void *arg);

/* ---- replicator.c */

/* These do nothing if the replicator is already in that state. */
void replicator_start(struct region *r, unsigned slot);
void replicator_kill(struct region *r, unsigned slot);
/* Block while it is paused, and return false if it is dead. */
bool replicator_runs(const struct replicator *p);
void replicator_release(struct replicator *p);
/* Let any replicator of the region serve the request. Return NULL after an error. */
Tercet__Pb__RegionReply *replicator_serve(struct region *r, const char *from,
                                          const Tercet__Pb__RegionRequest *request,
                                          struct tc_arena *arena);

/* ---- operator.c: requests to the region, which block */

bool operator_change(struct region *r, Tercet__Pb__RegionChangeKind kind,
                     const struct region *member);
void operator_add(struct region *r, struct region *added);
void operator_create(struct region *r);
void operator_delete(struct region *r);
void operator_disassociate(struct region *r);
void operator_force(struct region *r);
void operator_update(struct region *r);
void operator_hold(struct region *r);
/* Do what the region's problem report asks for, if anything. */
void operator_repair(struct region *r);

/* ---- faults.c */

/* Enable the faults of world.scenario. Return false if there is no such scenario. */
bool faults_choose(void);
void fault_start(struct region *r);
void fault_restore(struct region *r, const struct cluster *point);
/* The region has just taken a step of a membership change. */
void fault_aim(struct region *r);

/* ---- check.c */

bool region_serves(const struct region *r);
void check_store(struct region *r, unsigned key, struct global_item row);
/* Call after a delayed write has replaced `old`. It was decided at decided_ns, or with 0 as soon as
 * `old` was written. */
void check_delayed(struct region *r, unsigned key, struct global_item old, uint64_t decided_ns);
void check_expiry(struct region *r, unsigned key);
void check_floors(struct region *r);
/* Called before the table's record is replaced by one with this state, which may be NULL. */
void check_transition(struct region *r, const Tercet__Pb__GlobalState *next);
/* Return what keeps the region from being at rest, or NULL. */
const char *check_rest(struct region *r);
void check_history(struct region *r);

#endif
