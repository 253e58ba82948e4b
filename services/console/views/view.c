#include "view.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    MESSAGE_BYTES_MAX = 1024,
};

tc_err view_fail(struct view *v, tc_err err, const char *format, ...) {
    char message[MESSAGE_BYTES_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    v->problem.len = 0;
    tc_buf_append_str(&v->problem, message);
    return err;
}

tc_err view_number(struct view *v, const char *name, uint64_t min, uint64_t max, uint64_t *value) {
    const char *text = form_get(&v->query, name);
    if (text == NULL)
        return TC_OK;
    char *end = NULL;
    errno = 0;
    uint64_t number = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end || errno || number < min || number > max)
        return view_fail(v, TC_EINVAL,
                         "The parameter '%s' must be a number from %" PRIu64 " to %" PRIu64 ".",
                         name, min, max);
    *value = number;
    return TC_OK;
}
