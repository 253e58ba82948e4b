/* trim: finds the parts of a group's archive that restore points need, and removes the rest.
 *
 * A restore point needs two things: the newest snapshot that contains no write after the point,
 * and the log from that snapshot to the point. If there is no such snapshot, the restore point
 * needs the log from the beginning. Restores and trimming both use archive_extent_at to compute
 * this. Anything that no restore point needs is removed from the manifest: its log range is
 * recorded as a cut, and its objects are listed as garbage (struct archive_garbage) until they
 * may be deleted. All times are write times from the log.
 *
 * The functions do no I/O. The newest segment is never trimmed.
 */
#ifndef TC_ENGINE_ARCHIVE_TRIM_H
#define TC_ENGINE_ARCHIVE_TRIM_H

#include "engine/archive/manifest.h"

/* The part of a group's archive that one restore point reads. */
struct archive_extent {
    uint64_t snapshot; /* log index of the snapshot that it starts from; 0: the log's beginning */
    uint64_t last;     /* last index that is read from the log after the snapshot */
};

/* Return the extent needed to restore to the end of the millisecond `at_ms`. Snapshots above
 * `index_max` are not used. The result is based only on the segments that the manifest still
 * lists, so it does not account for writes in a range that was trimmed (a cut). */
struct archive_extent archive_extent_at(const struct archive_manifest *m, uint64_t at_ms,
                                        uint64_t index_max);
/* Return true if one of the extents needs the segment or snapshot that `w` describes. */
bool archive_extents_read(const struct archive_extent *extents, size_t count,
                          const struct archive_garbage *w);

/* The restore points that must be kept. */
struct archive_restore_points {
    uint64_t since_ms;     /* every point in time from this one on */
    const uint64_t *at_ms; /* individual points in time, in any order */
    size_t at_count;
    const struct archive_extent *pins; /* extents used by the restore plans of backups */
    size_t pin_count;
};

/* Remove what no restore point needs, and return true if the manifest changed. Snapshots with a log
 * index above sound_index have not been verified yet. They are kept, but are not used as the
 * starting snapshot of any restore point. now_ms is recorded as the time at which the objects
 * became garbage. */
bool archive_trim(struct archive_manifest *m, const struct archive_restore_points *moments,
                  uint64_t sound_index, uint64_t now_ms);
/* Add `w` to the manifest's garbage list. Use this for objects that the manifest does not list.
 *   Errors   TC_ELIMIT */
TC_MUST_USE tc_err archive_trim_add_garbage(struct archive_manifest *m,
                                            const struct archive_garbage *w);
/* Return true if the manifest does not list this garbage as a live segment or snapshot. */
bool archive_trim_may_delete(const struct archive_manifest *m, const struct archive_garbage *w);
/* Return true if `w` is recorded as garbage. A snapshot's number of parts is not compared. */
bool archive_trim_is_garbage(const struct archive_manifest *m, const struct archive_garbage *w);
/* Return true if any restore point has no snapshot to start from. Such a point needs the group's
 * log from the beginning, and also the archives of the group's parents. */
bool archive_trim_needs_parents(const struct archive_manifest *m,
                                const struct archive_restore_points *moments);
/* Return the earliest time T such that the group can be restored to any point at or after T. Return
 * 0 if that holds from the beginning of the log. The logs of parent groups are not considered. */
uint64_t archive_trim_restorable_ms(const struct archive_manifest *m);

#endif
