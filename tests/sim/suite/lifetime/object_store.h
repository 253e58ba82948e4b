/* object_store: the archive and the bucket fail as an S3 server does.
 *
 * The simulated server replaces only the HTTP exchange, so the real S3 client classifies and
 * retries its responses.
 */
#ifndef TC_SIM_SUITE_LIFETIME_OBJECT_STORE_H
#define TC_SIM_SUITE_LIFETIME_OBJECT_STORE_H

#include "objstore/s3.h"
#include "sim/suite/lifetime/api.h"

/* ---- s3_faults.c */

/* Make all requests to the current region's object store fail with one random error. */
void life_s3_fail_for(uint32_t ms);
/* Return true during such an outage, unless its error is one of a directory. */
bool life_s3_is_failing(void);
/* Open a client of the server. Only the shared bucket has objects. */
struct objstore *life_s3_open(bool shared);
/* Call before starting a job that uses the bucket. Sometimes schedules an outage. */
void life_job_begin(void);
/* Return true if the job that `c` describes has failed, and had to: since life_job_begin the bucket
 * has returned a permanent error, and the job does not blame its input. */
bool life_job_was_refused(const struct life_call *c);

/* ---- archive_store.c */

#define LIFE_COPY_DIRECTORY "archive-copy"

/* Let this many further puts and removals in the archive's copy succeed, and fail the others. */
void life_interrupt_copy_after(uint32_t changes);

/* ---- act_archive.c */

void life_act_copy_archive(void);
void life_act_lose_archive(void);
/* Run `tercet archive copy`, which must succeed. */
void life_copy_archive(void);
/* Run it, and usually interrupt it. Returns true if it has finished. */
bool life_try_copy_archive(void);
void life_discard_copy(void);
/* Lose the archive, and put its copy in its place. */
void life_switch_to_copy(bool keeps_original);
/* Restore the cluster from a copy whose first run was interrupted. If the command rejects that
 * copy, use the original, which must have been kept. */
void life_restore_first_copy(void);

/* ---- bucket.c */

void life_bucket_serve(const struct s3_request *req, struct s3_response *response);

/* ---- act_rollback.c */

void life_act_roll_back_disk(void);

#endif
