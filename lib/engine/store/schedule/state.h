/* State that the schedule submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_SCHEDULE_STATE_H
#define TC_ENGINE_STORE_SCHEDULE_STATE_H

#include "base/list.h"
#include "base/map.h"
#include "core/turns/turns.h"
#include <stddef.h>
#include <stdint.h>

/* Where a follower is in its search for a leader; see election.h. */
enum election_phase {
    ELECTION_NONE,
    ELECTION_PAUSED,    /* the leader's node may come back: no tick before election_ns */
    ELECTION_WAITING,   /* waiting for an election slot: no tick */
    ELECTION_SEARCHING, /* holds a slot and searches for a leader */
};

/* Work of a replica that waits for its table's turn; see turns.h. */
struct store_turn {
    struct turns_entry entry;
    struct replica *r;
    void (*run)(struct store_turn *turn);
    size_t write_bytes; /* what it may propose; see window.h */
};

/* The large writes of one table; see window.h. */
struct store_window {
    struct turns_account waiting;
    size_t starting_bytes; /* of the writes that have entered and are not proposed yet */
    size_t proposed_bytes;
    uint64_t group_id; /* of the last proposal */
    uint64_t index;
    uint64_t reopens_ns;
};

/* The kinds of background work. A replica has at most one turn queued for each. */
enum store_chore {
    STORE_CHORE_APPLY,
    STORE_CHORE_BACKFILL,
    STORE_CHORE_EXPIRE,
    STORE_CHORE_JOBS,
    STORE_CHORE_COUNT,
};

struct store_time {
    struct turns turns;
    struct turns windows;      /* those with waiting writes */
    struct tc_map tenants;     /* table id -> struct store_tenant */
    struct turns_use heaviest; /* the highest store_tenant.use, also of a deleted table */
    struct tc_list held_jobs;
    unsigned depth;    /* of the calls of store__work_begin */
    uint64_t began_ns; /* of the outermost one */
    uint64_t clock_reads;
    uint64_t round;
    uint64_t round_ns; /* charged in this round */
};

struct replica_schedule {
    struct store_tenant *tenant; /* NULL until the replica has worked */
    struct store_turn chores[STORE_CHORE_COUNT];
    uint64_t used_ns;           /* charged since it was opened */
    uint64_t deadline_ns;       /* when Paxos needs its next tick */
    size_t heap_at;             /* position in the deadline heap; 0: not in it */
    struct tc_list active_link; /* in store_schedule.active */
    uint64_t active_until_ns;
    bool touched; /* set by every event; cleared when report/info.c has cached the replica's info */
    enum election_phase election;
    bool election_urgent; /* a request is waiting for the group */
    bool election_lost;   /* the previous search found no leader */
    uint64_t election_ns; /* end of the pause, or start of the search */
    struct tc_list election_link;
};

struct store_elections {
    struct tc_list waiting;
    struct tc_list searching; /* oldest first */
    size_t searching_count;
    size_t slots;       /* maximum number of concurrent searches */
    uint64_t slowed_ns; /* when `slots` was last halved */
};

struct store_schedule {
    struct replica **heap; /* min-heap by deadline, in elements 1 to count */
    size_t count;
    size_t cap;
    struct tc_list active;
    bool busy;   /* an active replica has work in progress, or had an event since the last tick */
    bool behind; /* a replica has committed entries left to apply */
    uint64_t ticked_ns;
    size_t sweep_at; /* index of the next replica to sweep */
    uint64_t sweep_ns;
    uint64_t upkeep_ns;   /* time of the next upkeep of the active replicas */
    size_t recheck_count; /* replicas left to recheck after a node came or went */
    size_t recheck_at;
    size_t degraded_count; /* groups led by this store that lack members */
    bool backlogged;       /* the shell has a backlog */
    bool starving;         /* the process is short of CPU time */
    uint64_t measured_ns;  /* when `starving` was last computed */
    uint64_t starved_ns;   /* value of env.starved_ns at that time */
    struct store_elections elections;
    struct store_time time;
};

#endif
