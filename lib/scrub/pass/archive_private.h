/* What the archive's part of a pass is made of; see pass_private.h. */
#ifndef TC_SCRUB_PASS_ARCHIVE_PRIVATE_H
#define TC_SCRUB_PASS_ARCHIVE_PRIVATE_H

#include "engine/archive/tails.h"
#include "scrub/pass/pass_private.h"

/* An empty reference, if the mark is set and archived; else the check says why there is none. */
void pass__archive_begin(struct pass *p, const struct archive_manifest *m);
/* Drop the reference and say why there is none. */
void pass__archive_give_up(struct pass *p, const char *why);
/* Read one object and hold it against the checksum the manifest has of it. TC_ECORRUPT: missing or
 * damaged, and a finding names it. */
tc_err pass__archive_read(struct pass *p, const char *key, uint32_t crc, struct tc_buf *object);
/* All that is archived of a group, as archive_log_load tells. */
TC_MUST_USE tc_err pass__archive_log(const struct pass *p, uint64_t group_id,
                                     struct archive_manifest *ret_manifest);
/* Read and decode one segment of m; it lies in p's buffers or in m. TC_ECORRUPT: a finding was
 * added. */
tc_err pass__archive_load(struct pass *p, const struct archive_manifest *m,
                          const struct archive_segment_ref *ref,
                          struct archive_segment *ret_segment);
/* Read one segment of m and feed the reference its entries up to last. TC_ECORRUPT: a finding was
 * added; others: the segment could not be read. */
tc_err pass__archive_segment(struct pass *p, const struct archive_manifest *m,
                             const struct archive_segment_ref *ref, uint64_t last);
/* The last segment that begins by then; times rise. Of one that was cut off when a group went on
 * below its archive's end, the time of the newest write is not known. */
size_t pass__archive_begun(const struct archive_manifest *m, uint64_t at_ms);
/* The first segment that may hold the entry which ended the log. Segments say when their newest
 * write came, but not when a split or merge ended the log: that stands in the last one, or before
 * some that only say who led. */
size_t pass__archive_end(const struct archive_manifest *m);
/* Feed p's reference the log that m names, up to last. TC_ENOTFOUND: it does not lead there. After
 * TC_ECORRUPT there may be no reference any more. */
tc_err pass__archive_replay(struct pass *p, const struct archive_manifest *m, uint64_t last);
/* The group of m was split off another one or merged from two: begin the reference with what their
 * archive holds up to their ends, and what their own parents' holds. */
void pass__archive_line(struct pass *p, const struct archive_manifest *m);
/* The newest sound snapshot at or below the mark becomes the reference's start. Older ones are read
 * if that was not done lately. */
tc_err pass__archive_snapshots(struct pass *p, const struct archive_manifest *m);
/* Read one snapshot of group group_id; feed: into the reference, which is empty. TC_ECORRUPT: a
 * finding was added. After an error the reference is of no use. */
tc_err pass__archive_snapshot(struct pass *p, uint64_t group_id,
                              const struct archive_snapshot_ref *ref, bool feed);

/* Put what the manifest names into the result, in place of what stood there. */
void pass__archive_tell(struct pass *p, const struct archive_manifest *m);
/* Why a snapshot that was due was not written. */
void pass__archive_tell_problem(struct pass *p, const char *why);

#endif
