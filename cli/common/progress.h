/* Shows the progress of a long command, as a bar on a terminal and as occasional lines elsewhere.
 * The output goes to standard error, so that results can be piped. These functions are not
 * thread-safe. */
#ifndef TC_CLI_COMMON_PROGRESS_H
#define TC_CLI_COMMON_PROGRESS_H

#include <stdint.h>

struct progress {
    const char *verb; /* "importing" */
    const char *unit; /* "rows" */
    uint64_t total;   /* the value of `done` at 100 %; 0 if unknown */
    const char *note; /* ends the line; may be NULL */
    /* private */
    bool terminal;
    uint64_t began_ms, printed_ms;
    uint64_t first_count, first_done; /* from an earlier run; excluded from the estimates */
    uint64_t last_count, last_ms;
    double rate;
};

/* Start reporting. `count` and `done` are as in progress_update, and describe the work that an
 * earlier run has already completed. */
void progress_begin(struct progress *p, uint64_t count, uint64_t done);
/* Report progress. `count` is how many of `p->unit` (rows, for example) have been processed so far.
 * `done` is the amount of work completed, on the same scale as `p->total`. Output is rate-limited,
 * so this may be called often. */
void progress_update(struct progress *p, uint64_t count, uint64_t done);
/* Erase the bar. Call this before printing anything else. */
void progress_clear(const struct progress *p);
double progress_seconds(const struct progress *p);

/* Format a count as "1,234,567", or a size as "12.3 MB". */
struct progress_text {
    char text[32];
};
struct progress_text progress_count(uint64_t n);
struct progress_text progress_bytes(uint64_t n);

#endif
