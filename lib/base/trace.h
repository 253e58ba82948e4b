/* tc_trace: lets pure code log its decisions, one per line, in the form "fact -> consequence".
 *
 * Tests match these lines, so keep their wording stable. Never include secrets or item data. With a
 * NULL sink or callback, a trace statement costs one branch.
 */
#ifndef TC_BASE_TRACE_H
#define TC_BASE_TRACE_H

#include <stddef.h>

struct tc_trace {
    void (*line)(void *user, const char *text);
    void *user;
};

void tc_trace_printf(const struct tc_trace *t, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

#define TC_TRACE(t, ...)                                                                           \
    do {                                                                                           \
        if ((t) != NULL && (t)->line != NULL)                                                      \
            tc_trace_printf((t), __VA_ARGS__);                                                     \
    } while (0)

#endif
