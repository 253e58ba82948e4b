#include "view.h"

#include "console/cache/cache.h"
#include "proto/arena.h"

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

struct sharing {
    const struct view *view;
    const struct view_shared *shared;
};

/* The data of a failed load is its message. */
static void load_shared(void *user, struct cache_value *value) {
    const struct sharing *s = user;
    struct view v = *s->view;
    v.arena = &value->arena;
    v.holds = &value->holds;
    v.query = (struct form){0};
    v.table = NULL;
    v.shows_keys = v.shows_all_tables = false;
    v.problem = (struct tc_buf){0};
    value->err = s->shared->load(&v, &value->data);
    if (value->err != TC_OK)
        value->data = proto_arena_text(v.arena, tc_buf_slice(&v.problem));
    tc_buf_deinit(&v.problem);
}

tc_err view_share(struct view *v, const struct view_shared *shared, const void **ret_value) {
    char key[sizeof "shared 0x0123456789abcdef"];
    snprintf(key, sizeof key, "shared %p", (const void *)shared);
    struct sharing sharing = {v, shared};
    const struct cache_request request = {tc_slice_str(key), shared->age_ms_max, load_shared,
                                          &sharing};
    const struct cache_value *value = cache_get(v->cache, &request, v->holds);
    if (value->err != TC_OK)
        return view_fail(v, value->err, "%s", (const char *)value->data);
    *ret_value = value->data;
    return TC_OK;
}
