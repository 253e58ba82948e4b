/* The list of findings, and the texts that describe them. */
#include "cluster/status/status_private.h"

#include "base/array.h"
#include "proto/arena.h"

#include <stdarg.h>
#include <stdio.h>

/* A text may quote an object store, or a backup's name. */
__attribute__((format(printf, 3, 0))) static void
format_printable(char *text, size_t bytes, const char *format, va_list args) {
    (void)vsnprintf(text, bytes, format, args);
    for (char *c = text; *c; c++)
        if ((unsigned char)*c < ' ' || (unsigned char)*c > '~')
            *c = '?';
}

static char *insert_finding(struct status *s, const struct status_daemon *d, bool is_problem,
                            const struct status_advice *advice) {
    TC_RESIZE(s->findings, s->finding_count + 1);
    size_t at = is_problem ? status_problem_count(s) : s->finding_count;
    struct status_finding *f = &s->findings[at];
    memmove(f + 1, f, (s->finding_count++ - at) * sizeof *f);
    *f = (struct status_finding){is_problem, *advice, .daemon = d, .cause = STATUS_NO_CAUSE};
    return f->text;
}

void status_add(struct status *s, bool is_problem, const struct status_advice *advice,
                const char *format, ...) {
    va_list args;
    va_start(args, format);
    format_printable(insert_finding(s, NULL, is_problem, advice), STATUS_TEXT_BYTES, format, args);
    va_end(args);
}

void status__add_for(struct status *s, const struct status_daemon *d, bool is_problem,
                     const struct status_advice *advice, const char *format, ...) {
    va_list args;
    va_start(args, format);
    format_printable(insert_finding(s, d, is_problem, advice), STATUS_TEXT_BYTES, format, args);
    va_end(args);
}

const struct status_finding *status__find(const struct status *s, const char *alert,
                                          const char *role) {
    for (size_t i = 0; i < s->finding_count; i++) {
        const struct status_finding *f = &s->findings[i];
        if (f->is_problem && status__has_alert(f, alert) &&
            (role == NULL || status__has_role(f->daemon, role)))
            return f;
    }
    return NULL;
}

size_t status__lost_count(const struct status *s, const char *role) {
    size_t count = 0;
    for (size_t i = 0; i < s->daemon_count; i++)
        count += status__has_role(&s->daemons[i], role) && status__is_lost(&s->daemons[i]);
    return count;
}

/* Bytes above 0x7f stay, because a command may contain the name of a directory. */
const char *status__text(struct status *s, const char *format, ...) {
    char text[DEPLOYMENT_TEXT_BYTES + STATUS_TEXT_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    for (char *c = text; *c; c++)
        if ((unsigned char)*c < ' ')
            *c = '?';
    return proto_arena_text(&s->arena, tc_slice_str(text));
}

void status__names_add(struct status__names *names, struct tc_slice name) {
    for (size_t i = 0; i < names->count; i++)
        if (tc_slice_eq(names->at[i], name))
            return;
    TC_GROW(names->at, names->count);
    names->at[names->count++] = name;
}

const char *status__names_finish(struct status *s, struct status__names *names) {
    const char *text = "";
    for (size_t i = 0; i < names->count && i < STATUS__NAMES_SHOWN_MAX; i++) {
        const char *separator = i == 0 ? "" : i + 1 < names->count ? ", " : " and ";
        text = status__text(s, "%s%s%.*s", text, separator, TC_SLICE_ARGS(names->at[i]));
    }
    if (names->count > STATUS__NAMES_SHOWN_MAX)
        text = status__text(s, "%s and %zu more", text, names->count - STATUS__NAMES_SHOWN_MAX);
    free(names->at);
    names->at = NULL;
    return text;
}
