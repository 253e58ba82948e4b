/* The state of a job worker, and the private functions that the individual jobs use. */
#ifndef TC_JOBS_RUNNER_JOBS_PRIVATE_H
#define TC_JOBS_RUNNER_JOBS_PRIVATE_H

#include "cluster/catalog/stores.h"
#include "daemon/rpc/stop_token.h"
#include "env/posix/posix.h"
#include "jobs/queue/queue.h"
#include "jobs/runner/jobs.h"
#include "proto/bulk.pb-c.h"
#include "proto/recovery.pb-c.h"
#include "restore/history/history.h"
#include "transfer/io/place.h"

#include <pthread.h>

/* The system table record that describes a job. */
struct job_record {
    const char *kind;
    struct tc_slice name;
    uint64_t version;
};

struct job_lease {
    bool held;
    bool lost;               /* another worker or an old scrubber has taken over */
    uint64_t valid_until_ms; /* monotonic; the job pauses here until a renewal succeeds */
    char name[32];
    char holder[160]; /* node name and a random number, unique to this attempt */
};

/* One worker thread. It shares no connection, cache or scratch file with the others. */
struct jobs {
    struct jobs_config config;
    struct stop_token *stop_token;
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *store;   /* the archive; NULL: none configured */
    char dir[TC_FS_PATH_MAX]; /* for scratch files */
    struct scrub_env env;
    struct catalog catalog;   /* connection to `stores`, once any are known */
    struct scrub_nodes nodes; /* NodeInfo responses from the start of the attempt */
    enum job_need serves;     /* the kind of step that this worker runs */
    bool restore_failed;      /* set by jobs__restore for the event that ends the attempt */

    /* The rest belongs to the scheduling code. */
    struct job_runner *runner;
    pthread_t thread;
    bool started;
    uint64_t cpu_ns; /* this thread's CPU time at the start of the attempt */
    bool low_priority;
    struct job *job; /* NULL: idle */
    struct job_record record;
    struct job_lease lease;
    uint64_t began_ms; /* wall clock; 0: the attempt has not begun its work */
};

/* ---- worker.c */
/* Return true if this worker may continue: it has not lost its lease and is not shutting down.
 * Blocks while the lease is unconfirmed. Cheap enough to call in a loop; counts as progress. */
bool jobs__may_continue(struct jobs *j);
uint64_t jobs__now_ms(const struct jobs *j);
/* Monotonic time. */
uint64_t jobs__mono_ms(void);
/* Refresh the list of storage nodes that the catalog uses. */
void jobs__find_stores(struct jobs *j);

/* ---- record.c */
/* Write the record if its version is still r->version, and update r->version. */
TC_MUST_USE tc_err jobs__write(struct jobs *j, struct job_record *r,
                               const ProtobufCMessage *message);
/* Like jobs__write, but wait out an outage of the system tables and resolve an unknown outcome, so
 * that the job keeps its work. The message must differ from the stored one in more than a version:
 * a successor's fence rewrites the record unchanged, and would be mistaken for this write. */
TC_MUST_USE tc_err jobs__advance(struct jobs *j, struct job_record *r,
                                 const ProtobufCMessage *message);
/* Delete the record if its version is still r->version. Errors: those of catalog_delete. */
TC_MUST_USE tc_err jobs__delete(struct jobs *j, const struct job_record *r);

/* ---- followers.c */
/* Wait until the global indexes have their rows, or until none has made progress for 30 s.
 *   Errors   TC_ECLOSED  the job must stop */
TC_MUST_USE tc_err jobs__await_indexes(struct jobs *j, const Tercet__Pb__TableDescriptor *d);
/* Wait up to two seconds for the followers of the table and its indexes to catch up. */
void jobs__await_followers(struct jobs *j, const Tercet__Pb__TableDescriptor *d);

/* ---- fence.c */
/* Get the ticket that this worker's Fill requests to a group's leader must carry. A new ticket
 * invalidates every Fill that is still in flight.
 *
 * Errors  TC_ECLOSED  the job's record has changed; jobs__may_continue returns false from now on
 *         those of the call and of the catalog
 */
TC_MUST_USE tc_err jobs__fill_ticket(struct jobs *j, const char *addr, uint64_t group_id,
                                     uint64_t *ret_ticket);

/* ---- backup.c */
/* Return the step that jobs__backup would run next. A quick step runs without a lease, so several
 * daemons may run it at the same time. */
enum job_need jobs__backup_needs(const Tercet__Pb__BackupRecord *b, uint64_t now_ms);
/* Delete a backup, unless a restore from it is in progress. Return true if it was deleted. */
bool jobs__delete_unused_backup(struct jobs *j, const struct job_record *r);
/* Open the backup or the point in time that a table is restored from. Errors: as
 * restore_history_open. */
TC_MUST_USE tc_err jobs__open_source(struct jobs *j, const Tercet__Pb__TableSource *s,
                                     struct restore_history **ret_history, struct tc_buf *ret_why);

/* Run one step of a job. Success or permanent failure is written to the record. If the record shows
 * neither, the step is retried later. */
void jobs__restore(struct jobs *j, struct job_record *r, Tercet__Pb__TableDescriptor *d);
void jobs__backup(struct jobs *j, struct job_record *r, Tercet__Pb__BackupRecord *b);
void jobs__export(struct jobs *j, struct job_record *r, Tercet__Pb__ExportRecord *e);
void jobs__bulk(struct jobs *j, struct job_record *r, const Tercet__Pb__BulkRecord *b);
/* `d` describes the table that the import fills, and `table` identifies that table's system
 * record. */
void jobs__import(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i,
                  struct job_record *table, Tercet__Pb__TableDescriptor *d);
/* Finish an import that has stopped reading (ended_ms is set): hand its table over to autoadmin,
 * which makes the table ACTIVE or deletes it, and then record the import's final state. Call this
 * until the record has a final state. `d` is NULL if the table no longer exists. */
void jobs__import_end(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i,
                      struct job_record *table, Tercet__Pb__TableDescriptor *d);

/* ---- buckets.c */
/* Open the bucket of an export or import. Requests that fail transiently are retried for up to five
 * minutes. On failure, ret_code and ret_why receive the API's failure code and message.
 */
TC_MUST_USE tc_err jobs__open_bucket(struct jobs *j, const char *bucket, bool create,
                                     struct transfer_place **ret_place, const char **ret_code,
                                     struct tc_buf *ret_why);
/* Return true if the error shows that an object is missing or invalid. */
bool jobs__is_about_object(tc_err err);
/* Return the API's failure code for a bucket error with message `why`. `other` is the code for a
 * missing or invalid object. */
const char *jobs__bucket_code(tc_err err, const char *why, const char *other);

#endif
