/* trim: what a restore point needs of a group's archive, and the removal of everything else.
 *
 * A restore point needs the newest snapshot that holds no later write, and the log from there to
 * the point; without such a snapshot it needs the log from its beginning. archive_extent_at
 * computes this for restores and for trimming alike. What no restore point needs leaves the
 * manifest: log becomes a cut, and the objects are listed as waste until they may be deleted. Times
 * are those of writes, by the log's clock.
 *
 * Pure. The newest segment always stays.
 */
#ifndef TC_ENGINE_ARCHIVE_TRIM_H
#define TC_ENGINE_ARCHIVE_TRIM_H

#include "engine/archive/manifest.h"

/* The part of a group's archive that one restore point reads. */
struct archive_extent {
    uint64_t snapshot; /* log index of the snapshot that it starts from; 0: the log's beginning */
    uint64_t last;     /* it reads the log after the snapshot up to this index */
};

/* The extent of the restore point at the end of at_ms. Snapshots above index_max are not used. The
 * result describes the segments that the manifest still has: a cut may have held more writes. */
struct archive_extent archive_extent_at(const struct archive_manifest *m, uint64_t at_ms,
                                        uint64_t index_max);
/* Return true if one of the extents reads the segment or snapshot that w describes. */
bool archive_extents_read(const struct archive_extent *extents, size_t count,
                          const struct archive_waste *w);

/* The restore points that must be kept. */
struct archive_moments {
    uint64_t since_ms;     /* every moment from then on */
    const uint64_t *at_ms; /* and these, in any order */
    size_t at_count;
    const struct archive_extent *pins; /* and what the restore plans of backups name */
    size_t pin_count;
};

/* Take away what is not needed. Snapshots above sound_index stay, and count for no moment: they
 * were not read back yet. now_ms  when the objects became waste Result  something was taken away */
bool archive_trim(struct archive_manifest *m, const struct archive_moments *moments,
                  uint64_t sound_index, uint64_t now_ms);
/* Add objects that a manifest never named, or does not name any more.
 *   Errors  TC_ELIMIT */
TC_MUST_USE tc_err archive_trim_note(struct archive_manifest *m, const struct archive_waste *w);
/* Is it waste, and not named all the same? */
bool archive_trim_may_delete(const struct archive_manifest *m, const struct archive_waste *w);
/* Is it remembered as waste? Of a snapshot the number of parts does not matter. */
bool archive_trim_is_waste(const struct archive_manifest *m, const struct archive_waste *w);
/* Some moment is served only by the log's beginning, and so by what the group's parents hold. */
bool archive_trim_needs_parents(const struct archive_manifest *m,
                                const struct archive_moments *moments);
/* From then on every moment can be restored; 0: since the log began. Of a group that has parents
 * only its own log counts. */
uint64_t archive_trim_restorable_ms(const struct archive_manifest *m);

#endif
