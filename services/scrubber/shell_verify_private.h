/* The internal state of one round of test restores. */
#ifndef TC_SERVICES_SCRUBBER_SHELL_VERIFY_PRIVATE_H
#define TC_SERVICES_SCRUBBER_SHELL_VERIFY_PRIVATE_H

#include "proto/recovery.pb-c.h"
#include "scrubber/shell_verify.h"

/* What a test restore tests: a backup, or the recovery window of a table. The records are those
 * that were read at the start of the round. */
struct subject {
    struct tc_slice name;               /* name of the record that stores the result */
    uint64_t version;                   /* version of that record; 0: it does not exist yet */
    Tercet__Pb__BackupRecord *backup;   /* NULL: a recovery window */
    Tercet__Pb__TableDescriptor *table; /* only for a recovery window */
    Tercet__Pb__WindowCheck *check;     /* only for a recovery window */
    uint64_t due_ms;
};

struct round {
    struct work *work;
    struct tc_arena arena;
    struct subject *subjects; /* sorted by due_ms */
    size_t count;
    /* The response for a round that a client requested; such a round tests everything. NULL for a
     * periodic round. */
    struct tc_buf *reply;
};

/* ---- shell_verify_subjects.c */
/* Read the records, and delete the results of recovery windows that no longer exist. Call
 * verify__end even after an error. */
TC_MUST_USE tc_err verify__begin(struct round *r);
void verify__end(struct round *r);
/* Set the gauges from the subjects. */
void verify__publish(const struct round *r);
/* Set due_ms from the last result. */
void verify__schedule(const struct round *r, struct subject *s);
/* Get the range of the table's restore points that can be tested now. Return false if it is empty.
 */
bool verify__window(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms, uint64_t *ret_first_ms,
                    uint64_t *ret_last_ms);

/* Test the subject, store the result in its record, and update the subject. */
void verify__test(struct round *r, struct subject *s);

#endif
