/* Random faults during an episode. Each ends automatically within seconds. */
#include "base/minmax.h"
#include "base/probe.h"
#include "sim/suite/global/episode.h"

enum fault {
    FAULT_CUT_ONE_WAY,
    FAULT_CUT_BOTH_WAYS,
    FAULT_KILL_REPLICATOR,
    FAULT_PAUSE_REPLICATOR,
    FAULT_KILL_STORAGE, /* calm regions get no faults from here on */
    FAULT_KILL_ANY,
    FAULT_OUTAGE,
    FAULT_RESHAPE,
    FAULT_KINDS,
};

enum {
    FAULTS_MAX = 14, /* in an episode, so that requests for changes succeed eventually */
    DURATION_MAX_MS = 3000,
    AIM_MAX_MS = 150,
    LATE_PPM = 10000,
};

static struct {
    uintptr_t generation; /* ends the timers of earlier episodes */
    uint32_t random_left, aimed_left;
} faults;

static uint32_t draw_below(uint64_t bound) {
    return (uint32_t)tc_prng_below(&life.suite->fault_prng, bound);
}

/* With kind NULL, return any daemon of the current region. */
static struct suite_proc *pick_daemon(const char *kind) {
    for (;;) {
        struct suite_proc *p = &life.suite->procs[draw_below(life.suite->proc_count)];
        if (suite_proc_is_local(p, kind ? kind : p->kind) && !suite_proc_is(p, "tool"))
            return p;
    }
}

static void cut_link(uint32_t from, uint32_t to, uint64_t until_ns) {
    struct suite *s = life.suite;
    uint64_t *cut = &s->regions[from].cut_until_ns[to];
    *cut = max_u64(*cut, until_ns);
    suite_trace(s, "the link from %s to %s is cut", s->regions[from].name, s->regions[to].name);
}

void episode_cut_links(uint32_t from, uint32_t to) {
    for (uint32_t i = 0; i < life.suite->region_count; i++)
        for (uint32_t k = 0; k < life.suite->region_count; k++)
            if (i != k && from >> i & 1 && to >> k & 1)
                cut_link(i, k, UINT64_MAX);
}

void episode_restore_links(void) {
    suite_trace(life.suite, "all links are restored");
    for (uint32_t i = 0; i < SUITE_REGIONS_MAX; i++)
        for (uint32_t k = 0; k < SUITE_REGIONS_MAX; k++)
            life.suite->regions[i].cut_until_ns[k] = 0;
}

static void inject_fault(struct suite *s, void *arg) {
    if ((uintptr_t)arg != faults.generation)
        return;
    const uint32_t other = (s->region + 1 + draw_below(s->region_count - 1)) % s->region_count;
    const uint32_t kinds = episode.calm >> s->region & 1 ? FAULT_KILL_STORAGE : FAULT_KINDS + 3;
    const enum fault kind = (enum fault)min_u64(draw_below(kinds), FAULT_RESHAPE);
    const uint64_t ms = (uint64_t)draw_below(DURATION_MAX_MS) * (draw_below(10) == 0 ? 5 : 1);
    const uint64_t until_ns = s->now_ns + ms * SUITE_MS;
    if (!(s->swarm.faults >> kind & 1))
        return;
    s->fault_count++;
    switch (kind) {
    case FAULT_CUT_ONE_WAY:
    case FAULT_CUT_BOTH_WAYS:
        cut_link(s->region, other, until_ns);
        if (kind == FAULT_CUT_BOTH_WAYS)
            cut_link(other, s->region, until_ns);
        break;
    case FAULT_KILL_REPLICATOR:
        life_stop_for(pick_daemon("replicator"), ms);
        break;
    case FAULT_PAUSE_REPLICATOR:
        suite_proc_pause(pick_daemon("replicator"), ms * SUITE_MS);
        break;
    case FAULT_KILL_STORAGE:
    case FAULT_KILL_ANY:
        life_stop_for(pick_daemon(kind == FAULT_KILL_ANY ? NULL : "storage"), ms);
        break;
    case FAULT_OUTAGE:
        suite_trace(s, "the object store of %s is down for %lu ms", suite_here()->name,
                    (unsigned long)ms);
        suite_here()->archive_down_until_ns = until_ns;
        break;
    case FAULT_RESHAPE:
    case FAULT_KINDS:
        suite_reshape_once(s);
        break;
    }
}

static void inject_periodically(struct suite *s, void *arg) {
    if ((uintptr_t)arg != faults.generation || faults.random_left == 0)
        return;
    faults.random_left--;
    s->region = draw_below(s->region_count);
    inject_fault(s, arg);
    suite_after(s, draw_below(2000) * SUITE_MS, inject_periodically, arg);
}

void episode_faults_aim(void) {
    if (faults.aimed_left == 0 || draw_below(2) == 0)
        return;
    faults.aimed_left--;
    TC_PROBE("regions: a fault is aimed at a step of a change");
    suite_after(life.suite, draw_below(AIM_MAX_MS * SUITE_MS) >> draw_below(4), inject_fault,
                (void *)faults.generation);
}

void episode_faults_start(void) {
    faults.random_left = draw_below(FAULTS_MAX);
    faults.aimed_left = draw_below(FAULTS_MAX / 2);
    life.suite->net.late_ppm = draw_below(2) * LATE_PPM;
    suite_after(life.suite, 0, inject_periodically, (void *)faults.generation);
}

void episode_faults_stop(void) {
    suite_trace(life.suite, "---- faults end");
    faults.generation++;
    faults.aimed_left = 0;
    life.suite->net.late_ppm = 0;
    episode_restore_links();
    REGIONS_EACH(regions_all()) {
        life_heal();
    }
}
