/* A seeded simulation of one trigger. world.c models a table's streams, the checkpoint table and a
 * receiver, and checks the guarantees. daemon.c drives the real planner and tasks against them. */
#ifndef TC_TESTS_TRIGGER_WORLD_H
#define TC_TESTS_TRIGGER_WORLD_H

#include "stream/trigger/task.h"

enum {
    TICK_MS = 20,
    LEASE_MS = 1500,
    ROUND_MS = LEASE_MS / 3,
    SHARDS_MAX = 16,
    RECORDS_MAX = 1024,
    DAEMON_COUNT = 2,
    KEY_COUNT = 8,
};

struct record {
    size_t shard;
    uint64_t key, time_ms;
    bool wanted; /* it passes the filter, and is not before the starting position */
    bool filtered;
    bool poison;              /* the receiver always rejects it */
    bool handled;             /* the receiver or the failure destination has accepted it */
    uint64_t acknowledged_to; /* the last job that was told so */
};

struct shard {
    struct trigger_shard listed;
    uint64_t first_key, end_key;
    bool closed, has_children;
    uint64_t changed_ms; /* when it was closed, or its row was written */
    struct trigger_lease row;
};

struct job {
    bool exists;
    uint64_t id;
    struct trigger_task task;
    uint64_t save_applies_ms, save_returns_ms, work_returns_ms; /* 0: nothing is pending */
    tc_err save_result;
};

struct daemon {
    struct trigger_watch watch;
    struct trigger_lease heartbeat;
    uint64_t down_until_ms, round_ms;
    bool scanned; /* the second half of the round is next */
    struct job jobs[SHARDS_MAX];
};

struct world {
    struct tc_prng prng;
    uint64_t now_ms, outage_until_ms;
    bool faulty, may_lose;
    uint64_t job_count;
    size_t request_records_max; /* the receiver finds larger requests too large */
    Tercet__Pb__TriggerRecord definition;
    struct shard shards[SHARDS_MAX];
    size_t shard_count, expired_count; /* shards expire in order */
    struct record records[RECORDS_MAX];
    size_t record_count;
    struct daemon daemons[DAEMON_COUNT];
    bool expired_unfinished, alarmed;
    const char *violation;
};

/* Returns the first violated guarantee, or NULL. */
const char *world_run(uint64_t seed);
void world_check(struct world *w, bool holds, const char *violation);
/* True once in `rarity` calls, until the faults end. */
bool world_fault(struct world *w, uint64_t rarity);
size_t world_shard_of(const struct trigger_key *key);
tc_err world_save(struct world *w, const struct trigger_task *t);
/* Perform the task's LOCATE, READ, DELIVER or REPORT, and pass the result to it. */
void world_serve(struct world *w, struct job *j);

void daemon_tick(struct world *w, struct daemon *d);
void daemon_kill(struct daemon *d);

#endif
