/* restore_line: the first entries with which groups go on after a restore to a moment.
 *
 * What the archive has of a group beyond the moment is given up. So that the archive follows, each
 * group goes on with an entry of a new generation (docs/internals/protocols/recover.md), which is
 * archived like a leader's: the manifest then ends there, and the archive equals what was restored.
 * The system's own group also gets records of which no trace of the given-up time is left.
 *
 * Pure but for restore_line_offer. Entries are kept as one segment object
 * (engine/archive/segment.h).
 */
#ifndef TC_RECOVERY_RESTORE_TIMELINE_H
#define TC_RECOVERY_RESTORE_TIMELINE_H

#include "base/arena.h"
#include "core/entry/entry.h"
#include "proto/common.pb-c.h"

struct intake;
struct reference;

struct restore_line {
    const Tercet__Pb__Partition *partition;
    const char *table;
    uint64_t at_ms;                         /* writes count as of then */
    const struct entry_mutation *mutations; /* borrowed */
    size_t mutation_count;
};

/* Make the entries, let from apply them, and append them as an object.
 *   Errors   TC_ELIMIT  its generations are used up; those of reference_apply */
TC_MUST_USE tc_err restore_line_make(const struct restore_line *l, struct reference *from,
                                     struct tc_buf *ret_object);
/* Let from apply what was made before.
 *   Errors   TC_ECORRUPT  not such an object, or it does not continue from */
TC_MUST_USE tc_err restore_line_apply(struct tc_slice object, struct reference *from);
/* Archive it. May be repeated. why: for people.
 *   Errors   those of intake_take; TC_ECORRUPT  the archive does not take it */
TC_MUST_USE tc_err restore_line_offer(struct tc_slice object, struct intake *in,
                                      struct tc_buf *why);

/* Tables without indexes that autoadmin is to place again, empty and under new ids. */
struct restore_reset {
    struct tc_slice table_ids; /* uint64_t */
    uint64_t version;          /* their records get at least this version, to replace cached ones */
};

/* What the system's records must say differently: orders to split, merge and move groups began in
 * the time that is given up, and numbers from first_free on are the next ones. To be freed with
 * restore_records_free. */
struct restore_records {
    struct entry_mutation *mutations;
    size_t count;
    struct tc_arena arena; /* their bytes */
};
TC_MUST_USE tc_err restore_records_make(struct reference *system, uint64_t first_free,
                                        struct restore_reset reset, struct restore_records *ret);
void restore_records_free(struct restore_records *r);

#endif
