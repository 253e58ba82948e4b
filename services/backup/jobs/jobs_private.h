/* jobs, private: what its files share. */
#ifndef TC_SERVICES_BACKUP_JOBS_PRIVATE_H
#define TC_SERVICES_BACKUP_JOBS_PRIVATE_H

#include "backup/jobs/jobs.h"
#include "backup/queue/queue.h"
#include "catalog/stores.h"
#include "daemon/rpc/bell.h"
#include "env/posix/posix.h"
#include "proto/recovery.pb-c.h"
#include "restore/past/past.h"
#include "transfer/place.h"

#include <pthread.h>

/* A record that a job is about. */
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
    struct bell *bell;
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *store;   /* the archive; NULL: none configured */
    char dir[TC_FS_PATH_MAX]; /* for scratch files */
    struct pass_env env;
    struct catalog_stores stores;
    struct catalog catalog;  /* of stores, once some are known */
    struct pass_nodes nodes; /* their responses at the start of the attempt */
    enum job_need serves;    /* the kind of step that this worker runs */
    bool restore_failed;     /* set by jobs__restore for the event that ends the attempt */

    /* The rest belongs to the scheduling code. */
    struct job_runner *runner;
    pthread_t thread;
    bool started;
    bool connected;
    bool moved;        /* the catalog still uses an earlier list of stores */
    uint64_t found_ms; /* latest refresh of that list */
    uint64_t cpu_ns;   /* this thread's CPU time at the start of the attempt */
    bool low_priority;
    struct job *job; /* NULL: idle */
    struct job_record record;
    struct job_lease lease;
    uint64_t began_ms; /* wall clock; 0: the attempt has not begun its work */
};

/* ---- worker.c */
/* Return true if this worker may continue: it has not lost its lease and is not shutting down.
 * Blocks while the lease is unconfirmed. Cheap enough to call in a loop; counts as progress. */
bool jobs__go_on(struct jobs *j);
/* Write the message if the record is as it was read; r has the new version then. */
TC_MUST_USE tc_err jobs__write(struct jobs *j, struct job_record *r,
                               const ProtobufCMessage *message);
/* Delete the record if it is as it was read. Errors: those of catalog_delete. */
TC_MUST_USE tc_err jobs__delete(struct jobs *j, const struct job_record *r);
uint64_t jobs__now_ms(const struct jobs *j);
/* Refresh the list of storage nodes that the catalog uses. */
void jobs__find_stores(struct jobs *j);

/* ---- followers.c */
/* Wait up to two seconds until the table's followers have applied what its leaders have. */
void jobs__await_followers(struct jobs *j, const Tercet__Pb__TableDescriptor *d);

/* ---- fence.c */
/* Get the ticket that this worker's Fill requests to a group's leader must carry. It invalidates
 * every Fill that is still in flight.
 *   Errors   TC_ECLOSED  the job's record has changed, and jobs__go_on is false from now on;
 *            those of the call and of the catalog */
TC_MUST_USE tc_err jobs__fill_ticket(struct jobs *j, const char *addr, uint64_t group_id,
                                     uint64_t *ret_ticket);

/* ---- backup.c */
/* Return the step that jobs__backup would run next. A quick step runs without a lease, so several
 * daemons may run it at the same time. */
enum job_need jobs__backup_needs(const Tercet__Pb__BackupRecord *b, uint64_t now_ms);
/* Open the backup or the point in time that a table is restored from. Errors: as past_open. */
TC_MUST_USE tc_err jobs__open_source(struct jobs *j, const Tercet__Pb__TableSource *s,
                                     struct past **ret_past, struct tc_buf *ret_why);

/* ---- one file each. Done or failed, the record says so; else they come again. */
void jobs__restore(struct jobs *j, struct job_record *r, Tercet__Pb__TableDescriptor *d);
void jobs__backup(struct jobs *j, struct job_record *r, Tercet__Pb__BackupRecord *b);
void jobs__export(struct jobs *j, struct job_record *r, Tercet__Pb__ExportRecord *e);
/* table: the record of its new table. */
void jobs__import(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i,
                  struct job_record *table, Tercet__Pb__TableDescriptor *d);
/* For an import whose ended_ms says that nothing more is read: let its table serve, then tell the
 * end. To be called until the record's state is one of an end. d: NULL if the table is gone. */
void jobs__import_end(struct jobs *j, struct job_record *r, Tercet__Pb__ImportRecord *i,
                      struct job_record *table, Tercet__Pb__TableDescriptor *d);

/* ---- buckets.c */
/* Open the bucket that an export or import names. Its requests are retried for five minutes after
 * transient failures. ret_code, ret_why: of a failure, as the API reports it. */
TC_MUST_USE tc_err jobs__bucket(struct jobs *j, const char *bucket, bool create,
                                struct transfer_place **ret_place, const char **ret_code,
                                struct tc_buf *ret_why);
/* What the API calls a failure there; other: if nothing tells. why is what the place said. */
const char *jobs__bucket_code(tc_err err, const char *why, const char *other);

#endif
