/* shell_work: passes over all groups, as the scrub thread makes them: what a pass sees of the
 * outside, what is left alone, where results and progress go.
 *
 * Threads: the scrub thread's, but for progress, which anybody may read.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_WORK_H
#define TC_SERVICES_SCRUBBER_SHELL_WORK_H

#include "catalog/stores.h"
#include "daemon/rpc/bell.h"
#include "engine/archive/timeline.h"
#include "env/posix/posix.h"
#include "scrubber/shell_progress.h"
#include "scrubber/shell_records.h"
#include "scrubber/shell_run.h"

struct work {
    struct run_config config;
    struct bell *bell; /* a reference */
    struct posix_fs fs;
    struct posix_clock clock;
    struct objstore *store; /* NULL: none configured */
    struct pass_seen *seen; /* of its objects */
    struct records records; /* what is said about it */
    uint64_t swept_ns;      /* when ended groups were looked for; 0: not yet */
    bool system_is_clean;   /* group 1, the last time it was scrubbed in full */
    uint64_t whole_ms;      /* the moment that a lost cluster would be brought back to */
    bool shared;            /* "if absent" holds there: the archiver is not the only writer */
    struct pass_env env;
    struct archive_timeline timeline;
    bool owns_archive;            /* as checked at the start of this pass */
    uint64_t rested_ns;           /* since then it works */
    bool hurries;                 /* somebody waits for this pass */
    struct catalog_stores stores; /* looked for at the beginning of each pass */
    struct progress progress;
};

struct work_what {
    uint64_t group_id; /* 0: every group */
    enum pass_depth depth;
    bool demanded; /* idle groups too */
};

/* Errors: TC_EINVAL (archive URL); nothing is held then. */
TC_MUST_USE tc_err work_init(struct work *w, const struct run_config *config);
void work_deinit(struct work *w);
/* False: the stop came first. */
bool work_pass(struct work *w, const struct work_what *what);

#endif
