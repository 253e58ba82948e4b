/* shell_verify, private: one round of test restores. */
#ifndef TC_SERVICES_SCRUBBER_SHELL_VERIFY_PRIVATE_H
#define TC_SERVICES_SCRUBBER_SHELL_VERIFY_PRIVATE_H

#include "proto/recovery.pb-c.h"
#include "scrubber/shell_verify.h"

/* A backup, or the recovery window of a table. Its records are those read when the round began. */
struct subject {
    struct tc_slice name;               /* of the record that takes the result */
    uint64_t version;                   /* of that record; 0: there is none yet */
    Tercet__Pb__BackupRecord *backup;   /* NULL: a recovery window */
    Tercet__Pb__TableDescriptor *table; /* of a window */
    Tercet__Pb__WindowCheck *check;     /* of a window */
    uint64_t due_ms;
};

struct round {
    struct work *work;
    struct catalog catalog;
    bool connected;
    struct tc_arena arena;
    struct subject *subjects; /* the longest overdue first */
    size_t count;
    struct tc_buf *reply; /* of a requested round, which tests everything; NULL: a periodic one */
};

/* shell_verify_subjects.c */
/* Read the records, and delete results of windows that no longer exist. End r also after an error.
 */
TC_MUST_USE tc_err verify__begin(struct round *r);
void verify__end(struct round *r);
/* Set the gauges from the subjects. */
void verify__publish(const struct round *r);
/* Set due_ms from the last result. */
void verify__schedule(const struct round *r, struct subject *s);
/* The restore points of the table that can be tested now; false: there is none. */
bool verify__window(const Tercet__Pb__TableDescriptor *d, uint64_t now_ms, uint64_t *ret_first_ms,
                    uint64_t *ret_last_ms);

/* shell_verify_restore.c: test the subject, record the result and update the subject. */
void verify__test(struct round *r, struct subject *s);

#endif
