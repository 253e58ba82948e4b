/* copy: brings a second archive up to the latest restore point of a first one, which may be in use
 * (docs/internals/formats/archive.md#copies).
 *
 * The source is only read. The target gets the objects that it lacks, and then moves to the new
 * restore point in one step. After a failure or a crash at any point, it can be restored either to
 * its previous restore point or to the new one, and the next run reuses the objects that it has.
 *
 * Calls block. Memory holds the bundled tails, one manifest or plan, one object, the keys of one
 * group, and with `prunes` a set of all keys.
 */
#ifndef TC_RESTORE_COPY_COPY_H
#define TC_RESTORE_COPY_COPY_H

#include "objstore/objstore.h"

struct objstore_keys;

/* The caller zeroes the struct and sets the fields up to `user`. */
struct archive_copy {
    struct objstore *source;
    struct objstore_keys *source_keys; /* those of `source`; NULL if it cannot decrypt */
    struct objstore *target;
    uint64_t run_id; /* random */
    bool verifies;   /* read the objects that the target already has, and replace damaged ones */
    bool prunes;     /* delete the objects that the source no longer needs */
    bool allows_partial; /* move to the new restore point although older history has defects */
    /* For the scratch file of a large catalog. If scratch_fs is NULL, the catalog is not read, and
     * a backup whose plan is lost goes unnoticed. */
    struct tc_fs *scratch_fs;
    const char *scratch_dir;
    /* Called before each object is read. It returns false to end the run. May be NULL. */
    bool (*may_continue)(void *user);
    /* Called after each object, with the number of groups done. May be NULL. */
    void (*progress)(void *user, uint64_t done, uint64_t total);
    void *user;

    bool is_encrypted; /* the source had a key ring at the start, which the target then shares */
    uint64_t point_ms; /* the restore point that was copied */
    uint64_t objects;  /* that were written */
    uint64_t bytes;
    uint64_t repaired;
    uint64_t pruned;
    struct tc_buf defects; /* what the source lacks, one per line */
    struct tc_buf why;     /* the cause of a failure */
};

/* Errors   TC_EEXISTS    the target is neither empty nor an older copy of this source, or it
 *                        is plain and the source was encrypted during the run
 *          TC_ENOTFOUND  the source has no restore point
 *          TC_ECORRUPT   the source has defects
 *          TC_EBUSY      another run has taken over the target
 *          TC_ESTALE     an undo of a restore has not finished in the source
 *          TC_ECLOSED    may_continue has returned false
 *          those of objstore */
TC_MUST_USE tc_err archive_copy_run(struct archive_copy *c);
void archive_copy_deinit(struct archive_copy *c);

/* Complete a run that was interrupted after its commit. Call this before restoring from any archive
 * that may be a copy. It writes nothing if there is no such run.
 *   Errors   TC_ECORRUPT  out_damage, which may be NULL, names the object and the remedies
 *            those of objstore */
TC_MUST_USE tc_err archive_copy_finish(struct objstore *target, struct tc_buf *out_damage);

#endif
