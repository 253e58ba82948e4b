/* A simulated process runs a daemon's main() on a fiber, with fresh static variables. */
#include "sim/suite/suite.h"

#include "base/assert.h"
#include "sim/suite/images.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define WALL_START_NS (UINT64_C(1700000000) * SUITE_S)

struct suite *suite_current;

struct suite_proc *suite_proc_self(void) {
    struct suite_fiber *f = suite_fiber_self();
    return f ? suite_fiber_proc(f) : NULL;
}

static uint64_t elapsed_ns(const struct suite_proc *p) {
    int64_t skew = (int64_t)(p->suite->now_ns / 1000000) * p->drift_ppm;
    return p->suite->now_ns + (uint64_t)skew;
}

uint64_t suite_proc_mono_ns(const struct suite_proc *p) {
    return p->origin_ns + elapsed_ns(p);
}

uint64_t suite_proc_wall_ns(const struct suite_proc *p) {
    uint64_t passed_ns = p->suite->swarm.timed ? p->suite->now_ns : elapsed_ns(p);
    return WALL_START_NS + passed_ns +
           (uint64_t)(p->wall_skew_ns + p->suite->regions[p->region].skew_ns);
}

uint64_t suite_true_ns(const struct suite *s) {
    return WALL_START_NS + s->now_ns;
}

/* The k-th process of a kind gets the k-th copy of its program. */
static struct suite_image image_of(const struct suite *s, const char *kind) {
    uint32_t before = 0;
    for (uint32_t i = 0; i < s->proc_count; i++)
        before += strcmp(s->procs[i].kind, kind) == 0;
    for (size_t i = 0; i < sizeof suite_images / sizeof suite_images[0]; i++)
        if (strcmp(suite_images[i].kind, kind) == 0 && before-- == 0)
            return suite_images[i];
    TC_ASSERT(!"more processes of a kind than copies of its program");
    return (struct suite_image){0};
}

/* The stream depends on the owner's name, not its process ID, so adding a process shifts none. */
static struct tc_prng stream_of(const struct suite *s, const char *owner, const char *component) {
    char name[64];
    snprintf(name, sizeof name, "%s %s", owner, component);
    return sim_stream(s->seed, name, 0);
}

struct sim_fs *suite_disk_new(const struct suite *s, const char *owner) {
    struct tc_prng prng = stream_of(s, owner, "disk");
    return sim_fs_new(tc_prng_u64(&prng));
}

struct suite_proc *suite_proc_add(struct suite *s, const char *kind, const char *name, char zone) {
    return suite_proc_add_program(s, image_of(s, kind), name, zone);
}

struct suite_proc *suite_proc_add_program(struct suite *s, struct suite_image image,
                                          const char *name, char zone) {
    TC_ASSERT(s->proc_count < SUITE_PROCS_MAX);
    struct suite_proc *p = &s->procs[s->proc_count];
    p->suite = s;
    p->id = s->proc_count++;
    p->kind = image.kind;
    p->image = image;
    snprintf(p->name, sizeof p->name, "%s", name);
    snprintf(p->label, sizeof p->label, "%s%s%s", s->region ? suite_here()->name : "",
             s->region ? "/" : "", name);
    p->region = s->region;
    p->zone[0] = zone;
    p->fs = suite_disk_new(s, p->label);
    p->prng = stream_of(s, p->label, "getrandom");
    struct tc_prng clock = stream_of(s, p->label, "clock");
    p->origin_ns = tc_prng_between(&clock, 1, 1000) * SUITE_S;
    p->drift_ppm = (int32_t)tc_prng_below(&clock, 8001) - 4000;
    if (suite_is_scripted(s)) /* over months, NTP corrects the rate of both clocks */
        p->drift_ppm = 0;
    tc_list_init(&p->fibers);
    tc_list_init(&p->rpcs);
    return p;
}

void suite_proc_arg(struct suite_proc *p, const char *fmt, ...) {
    char text[1024];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    TC_ASSERT(++p->arg_count < SUITE_ARGS_MAX);
    tc_buf_append(&p->args, text, strlen(text) + 1);
}

/* Zero the static variables, as the kernel does before main(). memset would touch the redzones
 * that AddressSanitizer puts between them. */
__attribute__((no_sanitize("address"))) static void zero_statics(struct suite_proc *p) {
#ifdef SUITE_SANITIZED
    for (volatile uint8_t *at = p->image.bss; at < p->image.bss_end; at++)
        *at = 0;
#else
    memset(p->image.bss, 0, (size_t)(p->image.bss_end - p->image.bss));
#endif
}

static void *process_main(void *arg) {
    struct suite_proc *p = arg;
    char *argv[SUITE_ARGS_MAX + 1];
    char *at = (char *)p->args.data;
    for (size_t i = 0; i < p->arg_count; i++, at += strlen(at) + 1)
        argv[i] = at;
    argv[p->arg_count] = NULL;
    int code = p->image.main((int)p->arg_count, argv);
    suite_trace(p->suite, "%s  exits with %d", p->label, code);
    p->exit_code = code;
    if (code != 0 && !p->stop_requested && p->suite->faults_ended)
        suite_fail(p->suite, "%s failed to start: exit code %d", p->label, code);
    p->alive = false;
    p->incarnation++;
    if (sim_fs_is_down(p->fs)) {
        sim_fs_crash(p->fs);
        p->power_loss_armed = false;
    }
    suite_rpc_killed(p);
    return NULL;
}

void suite_proc_start(struct suite_proc *p) {
    if (p->alive)
        return;
    zero_statics(p);
    p->alive = true;
    p->stop_requested = false;
    p->http = NULL;
    p->paused_until_ns = 0;
    p->cpu_free_ns = 0;
    p->incarnation++;
    tc_list_init(&p->fibers);
    suite_trace(p->suite, "%s  starts", p->label);
    (void)suite_fiber_new(p, "main", process_main, p);
}

void suite_proc_kill(struct suite_proc *p, bool power) {
    if (!p->alive)
        return;
    suite_trace(p->suite, "%s  dies (%s)", p->label, power ? "power" : "process");
    p->alive = false;
    p->incarnation++;
    p->suite->kill_count++;
    suite_fibers_drop(p);
    suite_rpc_killed(p);
    p->http = NULL;
    p->power_loss_armed = false;
    if (power)
        sim_fs_crash(p->fs);
    else
        sim_fs_restart(p->fs);
}

void suite_proc_stop(struct suite_proc *p) {
    p->stop_requested = true;
    suite_wake(p, &p->stop_requested, /* all= */ true);
}

static void end_pause(struct suite *s, void *arg) {
    (void)s, (void)arg; /* the event itself makes the scheduler check for ready fibers */
}

void suite_proc_pause(struct suite_proc *p, uint64_t ns) {
    suite_trace(p->suite, "%s  is paused for %lu ms", p->label, (unsigned long)(ns / SUITE_MS));
    p->paused_until_ns = p->suite->now_ns + ns;
    suite_after(p->suite, ns, end_pause, NULL);
}

struct suite_proc *suite_proc_find(struct suite *s, const char *name) {
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (s->procs[i].region == s->region && strcmp(s->procs[i].name, name) == 0)
            return &s->procs[i];
    return NULL;
}

bool suite_proc_is(const struct suite_proc *p, const char *kind) {
    return strcmp(p->kind, kind) == 0;
}

bool suite_proc_is_local(const struct suite_proc *p, const char *kind) {
    return p->region == p->suite->region && suite_proc_is(p, kind);
}

struct suite_proc *suite_proc_pick_alive(struct suite *s, struct tc_prng *prng) {
    for (uint32_t i = 0; i < 20; i++) {
        struct suite_proc *p = &s->procs[tc_prng_below(prng, s->proc_count)];
        if (p->alive)
            return p;
    }
    return NULL;
}
