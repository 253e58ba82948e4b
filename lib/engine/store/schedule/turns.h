/* Divides the time of the store's thread among its tables (core/turns).
 *
 * Everything that a replica does is timed and charged to its table: requests, replication and
 * background work. A global index counts as a table. A request runs on arrival while the round is
 * short, and otherwise waits for its table's turn. Each round ends with a few turns of one slice
 * each, so new inputs wait for about a millisecond however much work is queued.
 */
#ifndef TC_ENGINE_STORE_SCHEDULE_TURNS_H
#define TC_ENGINE_STORE_SCHEDULE_TURNS_H

#include "engine/store/store_private.h"

/* What the replicas of one table have in common on this store. */
struct store_tenant {
    struct turns_account account;
    struct turns_use use; /* over seconds, for request/overload.h */
    struct store_window window;
    struct store_parked *holder; /* the request that holds items (request/park.h), or NULL */
    uint64_t table_id;
    size_t replica_count;
    size_t queued_bytes; /* of its requests that have not started */
    uint64_t round;
    uint64_t round_ns; /* used in that round */
};

struct store_tenant *store__tenant(struct replica *r);
/* Cancel the chores of a replica that is being freed. It must have no other queued turns. */
void store__turns_drop(struct replica *r);

/* ---- timing */

/* Charge the time between these calls to the replica. Pairs may nest, and the outermost counts. */
void store__work_begin(struct replica *r);
void store__work_end(struct replica *r);
/* Return how long the work in progress has taken. */
uint64_t store__work_ns(struct store *s);
/* Return true if that work has used its slice and `extra_ns`, and should continue in a later turn.
 */
bool store__slice_is_over(struct store *s, uint64_t extra_ns);
/* Charge time of the store's thread that the caller has measured. */
void store__work_charge(struct replica *r, uint64_t ns, uint64_t now_ns);
/* Charge time of another thread. It delays the table's turns, but cannot get it throttled. */
void store__job_charge(struct replica *r, uint64_t ns);

/* ---- waiting for a turn */

/* Return true if a new request may run without waiting. */
bool store__turn_is_now(struct replica *r);
/* Queue a turn whose `r` and `run` are set. turns_cancel removes it. */
void store__turn_queue(struct store_turn *turn, enum turns_kind kind);
/* Call `run` in a turn of the replica's table, unless this chore is queued already. The replica may
 * be in any state by then. */
void store__chore_queue(struct replica *r, enum store_chore chore,
                        void (*run)(struct store_turn *turn));
/* Like store__job_add, but the job is handed to its thread only in a turn of the table. */
void store__job_add_in_turn(struct replica *r, struct store_job *j);
/* Hand out all such jobs now. */
void store__turns_release_jobs(struct store *s);

/* Run the turns that end a round. */
void store__turns_run(struct store *s);

#endif
