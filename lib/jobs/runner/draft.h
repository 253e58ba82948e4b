/* A draft is a saved list of an export's data files. Committing a draft is the commit point of the
 * export.
 *
 * A bucket has no fencing, so a worker that lost its lease may still write any file that it was
 * about to write. That is harmless if all workers write the same content under any given file name.
 * This holds for data files, because their names are derived from their content. To make it hold
 * for the manifests, a worker saves its list of data files as a draft and commits the draft by
 * storing its name in the export's record. All workers then write the manifests from that draft.
 */
#ifndef TC_JOBS_RUNNER_DRAFT_H
#define TC_JOBS_RUNNER_DRAFT_H

#include "jobs/runner/jobs_private.h"
#include "transfer/export.h"

struct draft {
    struct transfer_place *place;
    char dir[2 * TRANSFER_NAME_BYTES_MAX]; /* the export's directory, with a trailing slash */
};

void draft_init(struct draft *d, struct transfer_place *place, const char *prefix, const char *id);
/* Save the list of the files that `out` has written. Errors: those of `d->place`. */
TC_MUST_USE tc_err draft_save(const struct draft *d, uint64_t number,
                              const struct transfer_export *out);
/* Set up a newly created `out` to continue from the committed draft.
 * Errors: TC_ENOTFOUND if no draft is committed or its file is missing or damaged; otherwise
 * those of `d->place`. */
TC_MUST_USE tc_err draft_resume(const struct draft *d, const Tercet__Pb__ExportRecord *e,
                                struct transfer_export *out);
/* Remove all drafts, and any data files from earlier attempts that `out` does not list. Call this
 * after the export is recorded as complete. Errors are ignored, because no manifest names these
 * files. */
void draft_clean(const struct draft *d, const struct transfer_export *out);

#endif
