/* Runs jobs in the scrubber as a fallback, in clusters that have never had a tercet-backup. */
#ifndef TC_SERVICES_SCRUBBER_SHELL_JOBS_H
#define TC_SERVICES_SCRUBBER_SHELL_JOBS_H

#include "jobs/runner/jobs.h"
#include "scrubber/shell_run.h"

struct fallback {
    struct jobs_options options;
    struct board *board;
    struct scrubber_metrics *metrics;
    struct job_runner *runner; /* NULL with --jobs never; the caller stops and frees it */
};

/* Return false and append the reason if --jobs or --buckets is invalid. */
bool fallback_check(const struct scrubber_options *o, struct tc_buf *ret_problem);
/* Errors: those of jobs_start. */
TC_MUST_USE tc_err fallback_start(struct fallback *f, const struct run_config *config);

#endif
