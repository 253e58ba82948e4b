#include "scrub/run/run_private.h"

#include "base/alloc.h"
#include "base/assert.h"

#include <stdarg.h>
#include <stdio.h>

enum {
    TEXT_BYTES_MAX = 512,
    CHECKS_MAX = 8,
};

static char *format_text(const char *fmt, va_list args) {
    char text[TEXT_BYTES_MAX];
    (void)vsnprintf(text, sizeof text, fmt, args);
    return tc_strdup(text);
}

static Tercet__Pb__ScrubCheck *find_check(const Tercet__Pb__ScrubGroup *g, const char *name) {
    for (size_t i = 0; i < g->n_checks; i++)
        if (strcmp(g->checks[i]->name, name) == 0)
            return g->checks[i];
    return NULL;
}

static Tercet__Pb__ScrubCheck *new_check(Tercet__Pb__ScrubGroup *g, const char *name) {
    if (g->checks == NULL)
        g->checks = tc_calloc(CHECKS_MAX, sizeof(Tercet__Pb__ScrubCheck *));
    Tercet__Pb__ScrubCheck *c = tc_calloc(1, sizeof *c);
    TC_ASSERT(g->n_checks < CHECKS_MAX);
    tercet__pb__scrub_check__init(c);
    c->name = tc_strdup(name);
    c->why = NULL;
    g->checks[g->n_checks++] = c;
    return c;
}

void scrub__set_check(struct scrub_run *p, const char *name, Tercet__Pb__ScrubState state,
                      const char *fmt, ...) {
    Tercet__Pb__ScrubCheck *c = find_check(p->out, name);
    if (c && state != TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED)
        return;
    if (c == NULL)
        c = new_check(p->out, name);
    free(c->why);
    c->state = state;
    va_list args;
    va_start(args, fmt);
    c->why = format_text(fmt, args);
    va_end(args);
}

Tercet__Pb__ScrubFinding *scrub__add_finding(struct scrub_run *p, const char *check,
                                             const char *copy, const char *fmt, ...) {
    Tercet__Pb__ScrubGroup *g = p->out;
    p->archive_findings += strcmp(check, "archive") == 0;
    if (g->n_findings >= SCRUB_FINDINGS_MAX)
        return NULL;
    if (g->findings == NULL)
        g->findings = tc_calloc(SCRUB_FINDINGS_MAX, sizeof(Tercet__Pb__ScrubFinding *));
    Tercet__Pb__ScrubFinding *f = tc_calloc(1, sizeof *f);
    tercet__pb__scrub_finding__init(f);
    f->check = tc_strdup(check);
    f->copy = tc_strdup(copy);
    va_list args;
    va_start(args, fmt);
    f->what = format_text(fmt, args);
    va_end(args);
    g->findings[g->n_findings++] = f;
    return f;
}

bool scrub__is_clean(const struct scrub_run *p, const char *name) {
    const Tercet__Pb__ScrubCheck *c = find_check(p->out, name);
    return c && c->state == TERCET__PB__SCRUB_STATE__SCRUB_CLEAN;
}

const char *scrub__check_reason(const struct scrub_run *p, const char *name) {
    const Tercet__Pb__ScrubCheck *c = find_check(p->out, name);
    return c ? c->why : "no result";
}

void scrub__report_wait(const struct scrub_run *p, uint32_t max_ms, const char *fmt, ...) {
    char text[TEXT_BYTES_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    if (p->env->on_wait)
        p->env->on_wait(p->env->user, text, max_ms);
}

void scrub__report_wait_end(const struct scrub_run *p) {
    if (p->env->on_wait)
        p->env->on_wait(p->env->user, "", 0);
}

ProtobufCBinaryData scrub__dup_bytes(struct tc_slice s) {
    ProtobufCBinaryData b = {.len = s.len, .data = NULL};
    if (s.len == 0)
        return b;
    b.data = tc_malloc(s.len);
    memcpy(b.data, s.data, s.len);
    return b;
}

size_t scrub__count_findings(const struct scrub_run *p, const char *check) {
    size_t count = 0;
    for (size_t i = 0; i < p->out->n_findings; i++)
        count += strcmp(p->out->findings[i]->check, check) == 0;
    return count;
}

Tercet__Pb__ScrubState scrub_group_state(const Tercet__Pb__ScrubGroup *g) {
    Tercet__Pb__ScrubState worst =
        g->n_checks ? TERCET__PB__SCRUB_STATE__SCRUB_CLEAN : TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    for (size_t i = 0; i < g->n_checks; i++) {
        if (strcmp(g->checks[i]->name, SCRUB_CHECK_REGIONS) == 0)
            continue;
        if (g->checks[i]->state == TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED)
            return TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED;
        if (g->checks[i]->state != TERCET__PB__SCRUB_STATE__SCRUB_CLEAN)
            worst = TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    }
    return worst;
}

Tercet__Pb__ScrubState scrub_regions_state(const Tercet__Pb__ScrubGroup *g) {
    const Tercet__Pb__ScrubCheck *c = find_check(g, SCRUB_CHECK_REGIONS);
    return c ? c->state : TERCET__PB__SCRUB_STATE__SCRUB_CLEAN;
}
