/* A history records how far one store has written its log, in a form that can distinguish two
 * copies of the store's data directory (docs/internals/protocols/rollback.md).
 *
 * A history is a list of runs. Each process that opens the store and appends log entries adds one
 * run. A run consists of a random id and the range of log sequence numbers (lsn) that the process
 * made durable. Given two histories of one store, normally one is a prefix of the other. If not,
 * the store was started from an old copy and has written since.
 *
 * These functions do no I/O. The encoding is described in docs/internals/formats/store.md.
 */
#ifndef TC_ENGINE_STORE_ROLLBACK_HISTORY_H
#define TC_ENGINE_STORE_ROLLBACK_HISTORY_H

#include "base/buf.h"
#include "base/reader.h"

enum {
    HISTORY_UUID_BYTES = 16,
    HISTORY_RUNS_MAX = 8, /* the oldest run is dropped */
};

struct history_run {
    uint64_t id;
    uint64_t start_lsn; /* the run wrote (start_lsn, end_lsn] */
    uint64_t end_lsn;
};

struct history {
    uint8_t store[HISTORY_UUID_BYTES];
    uint64_t boot; /* the highest boot number that the store is known to have used */
    /* The store increments `era` after it has handled a rollback, and then starts a new list of
     * runs. */
    uint32_t era;
    uint32_t diverged; /* 1 + the newest era in which two copies both wrote; 0: none */
    uint32_t resolved; /* the value of `diverged` that an operator has dealt with */
    uint32_t run_count;
    struct history_run runs[HISTORY_RUNS_MAX]; /* oldest first */
};

/* The result of comparing two histories. HISTORY_DIVERGED equals HISTORY_AHEAD | HISTORY_BEHIND. */
enum history_order {
    HISTORY_EQUAL = 0,
    HISTORY_AHEAD = 1,    /* the first history has writes that the second lacks */
    HISTORY_BEHIND = 2,   /* the second has writes that the first lacks */
    HISTORY_DIVERGED = 3, /* both */
};

/* Compare two histories of one store. If their `era` fields differ, the history with the higher era
 * is ahead. */
enum history_order store__history_compare(const struct history *a, const struct history *b);
/* Merge `other` into `known`. Both must describe the same store. Returns true if `known`
 * changed. */
bool store__history_merge(struct history *known, const struct history *other);
/* Append an empty run that starts at `lsn`. */
void store__history_begin_run(struct history *h, uint64_t id, uint64_t lsn);
/* Return the last lsn of the newest run, or 0 if there are no runs. */
uint64_t store__history_end_lsn(const struct history *h);

void store__history_encode(const struct history *h, struct tc_buf *out);
/* Decode one history from untrusted bytes. Returns false if they are not a valid history. */
bool store__history_decode(struct tc_reader *r, struct history *ret_history);

#endif
