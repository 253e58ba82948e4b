/* progress: how far a long command is. A bar on a terminal, else a line now and then.
 *
 * On standard error, so that results can be piped. Threads: one.
 */
#ifndef TC_CLI_COMMON_PROGRESS_H
#define TC_CLI_COMMON_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

struct progress {
    const char *verb; /* "importing" */
    const char *unit; /* "rows" */
    uint64_t whole;   /* of done; 0: not known */
    /* private */
    bool terminal;
    uint64_t began_ms, told_ms;
    uint64_t first_count, first_done; /* of before: a resumed run does not claim them */
    uint64_t last_count, last_ms;
    double rate;
};

/* count and done: what an earlier run has done. */
void progress_begin(struct progress *p, uint64_t count, uint64_t done);
/* As often as you like: count of units, done of whole. */
void progress_tell(struct progress *p, uint64_t count, uint64_t done);
/* Take the bar away, before anything else is printed. */
void progress_clear(const struct progress *p);
double progress_seconds(const struct progress *p);

/* "1,234,567"; "12.3 MB". */
struct progress_text {
    char text[32];
};
struct progress_text progress_count(uint64_t n);
struct progress_text progress_bytes(uint64_t n);

#endif
