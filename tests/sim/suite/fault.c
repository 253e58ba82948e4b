/* Random faults, and the supervisor that restarts dead processes. */
#include "sim/suite/suite.h"

#include <string.h>

enum suite_fault {
    FAULT_KILL_STORAGE,
    FAULT_POWER_STORAGE,
    FAULT_POWER_LATER, /* in the middle of one of its next writes */
    FAULT_POWER_ALL,
    FAULT_LOSE_DISK,  /* at most once per run, and only if two other copies remain */
    FAULT_KILL_OTHER, /* router, memds, gac, archiver, scrubber, autoadmin */
    FAULT_STOP,       /* SIGTERM */
    FAULT_PAUSE,
    FAULT_CUT_IN,
    FAULT_CUT_OUT,
    FAULT_CUT_LINK,
    FAULT_HEAL,
    FAULT_SLOW,
    FAULT_WALL,
    FAULT_ARCHIVE, /* the archiver is disconnected from all other daemons */
    FAULT_KINDS,
};

#define SUPERVISE_NS (250 * SUITE_MS)

static uint64_t draw_below(struct suite *s, uint64_t bound) {
    return tc_prng_below(&s->fault_prng, bound);
}

static struct suite_proc *pick_proc(struct suite *s, bool storage) {
    for (;;) {
        struct suite_proc *p = &s->procs[draw_below(s, s->proc_count)];
        if (suite_proc_is(p, "storage") == storage)
            return p;
    }
}

static void cut_all(struct suite *s, const struct suite_proc *p, bool in, bool out) {
    for (uint32_t i = 0; i < s->proc_count; i++) {
        if (i == p->id)
            continue;
        s->net.cut[i][p->id] |= in;
        s->net.cut[p->id][i] |= out;
    }
}

/* ---- which disks can be lost safely */

/* Counts the complete copies of a group's B-tree on the other storage nodes. */
struct copies {
    struct suite *suite;
    const struct suite_proc *lost;
    const char *tree;
    uint32_t others;
    bool enough;
};

static void count_tree(void *user, const char *name) {
    struct copies *c = user;
    c->others += strcmp(name, c->tree) == 0;
}

static void count_other_copies(void *user, const char *name) {
    struct copies *c = user;
    size_t len = strlen(name);
    if (len < 5 || strcmp(name + len - 5, ".tree") != 0)
        return;
    c->tree = name;
    c->others = 0;
    for (uint32_t i = 0; i < c->suite->proc_count; i++) {
        struct suite_proc *p = &c->suite->procs[i];
        if (suite_proc_is(p, "storage") && p != c->lost)
            TC_IGNORE(tc_fs_list(sim_fs_fs(p->fs), "d", count_tree, c));
    }
    c->enough = c->enough && c->others >= 2;
}

/* A group that was created while a node was down has only two copies. It is not expected to
 * survive the loss of one of them. */
static bool has_two_other_copies(struct suite *s, const struct suite_proc *lost) {
    struct copies c = {.suite = s, .lost = lost, .enough = true};
    TC_IGNORE(tc_fs_list(sim_fs_fs(lost->fs), "d", count_other_copies, &c));
    return c.enough;
}

static void cut_all_power(struct suite *s) {
    for (uint32_t i = 0; i < s->proc_count; i++)
        suite_proc_kill(&s->procs[i], /* power= */ true);
}

static bool has_large_skew(const struct suite_proc *p) {
    int64_t near_ns = 100 * (int64_t)SUITE_S;
    return p->wall_skew_ns < -near_ns || p->wall_skew_ns > near_ns;
}

/* Set a wall clock up to 100 s wrong, or wrong by hours or years. At most one clock has such a
 * large error, and it keeps the error after the faults have ended. */
static void jump_wall_clock(struct suite *s, struct suite_proc *p) {
    static const int64_t far_s[] = {7200, -7200, 315360000, -315360000};
    if (s->swarm.timed && suite_proc_is(p, "storage"))
        return;
    uint64_t draw = draw_below(s, 200 * SUITE_S);
    p->wall_skew_ns = (int64_t)draw - (int64_t)(100 * SUITE_S);
    if (draw % 3 == 0) {
        for (uint32_t i = 0; i < s->proc_count; i++)
            if (has_large_skew(&s->procs[i])) {
                s->procs[i].wall_skew_ns = 0;
                s->clock_corrected_ns = s->now_ns;
                s->corrected_proc = &s->procs[i];
            }
        p->wall_skew_ns = far_s[draw / 3 % 4] * (int64_t)SUITE_S;
    }
    suite_trace(s, "the wall clock of %s jumps: %lld s off", p->name,
                (long long)(p->wall_skew_ns / (int64_t)SUITE_S));
}

static void inject_fault(struct suite *s, enum suite_fault kind) {
    struct suite_proc *p = pick_proc(s, kind != FAULT_KILL_OTHER);
    struct suite_proc *other = &s->procs[draw_below(s, s->proc_count)];
    switch (kind) {
    case FAULT_KILL_STORAGE:
    case FAULT_KILL_OTHER:
        suite_proc_kill(p, /* power= */ false);
        break;
    case FAULT_POWER_STORAGE:
        suite_proc_kill(p, /* power= */ true);
        break;
    case FAULT_POWER_LATER:
        suite_trace(s, "%s  will lose power in a write", p->name);
        if (p->alive) {
            sim_fs_crash_after(p->fs, draw_below(s, 40));
            p->power_loss_armed = true;
        }
        break;
    case FAULT_POWER_ALL:
        if (draw_below(s, 4) == 0)
            cut_all_power(s);
        break;
    case FAULT_LOSE_DISK:
        if (s->disk_lost || draw_below(s, 3) != 0 || !has_two_other_copies(s, p))
            break;
        s->disk_lost = true;
        suite_proc_kill(p, /* power= */ true);
        suite_trace(s, "%s  has lost its disk", p->name);
        sim_fs_wipe(p->fs);
        break;
    case FAULT_STOP:
        suite_trace(s, "%s  receives SIGTERM", other->name);
        suite_proc_stop(other);
        break;
    case FAULT_PAUSE:
        suite_proc_pause(other, (50 + draw_below(s, 3000)) * SUITE_MS);
        break;
    case FAULT_CUT_IN:
    case FAULT_CUT_OUT:
        suite_trace(s, "%s  is cut off (%s)", p->name, kind == FAULT_CUT_IN ? "in" : "out");
        cut_all(s, p, kind == FAULT_CUT_IN, kind == FAULT_CUT_OUT);
        break;
    case FAULT_CUT_LINK:
        suite_trace(s, "link %s to %s is cut", p->name, other->name);
        if (p != other)
            suite_net_cut(s, p->id, other->id);
        break;
    case FAULT_HEAL:
        suite_trace(s, "all links are restored");
        suite_net_heal(s);
        break;
    case FAULT_SLOW:
        suite_trace(s, "the disk of %s is slow", p->name);
        p->slow_until_ns = s->now_ns + (100 + draw_below(s, 2000)) * SUITE_MS;
        break;
    case FAULT_WALL:
        jump_wall_clock(s, other);
        break;
    case FAULT_ARCHIVE:
        cut_all(s, suite_proc_find(s, "archiver-a"), true, true);
        suite_trace(s, "the archiver is unreachable");
        break;
    case FAULT_KINDS:
        break;
    }
}

static void next_fault(struct suite *s, void *arg) {
    (void)arg;
    if (s->faults_ended)
        return;
    enum suite_fault kind = (enum suite_fault)draw_below(s, FAULT_KINDS);
    if (kind == FAULT_HEAL || s->swarm.faults >> kind & 1) {
        s->fault_count++;
        inject_fault(s, kind);
    }
    suite_after(s, 1 + draw_below(s, 2 * s->swarm.fault_every_ns), next_fault, NULL);
}

/* Restart dead processes after a random delay, as systemd or a container engine would. */
static void restart_dead_procs(struct suite *s, void *arg) {
    (void)arg;
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (!s->procs[i].alive && (s->faults_ended || tc_prng_chance(&s->supervisor_prng, 1, 6)))
            suite_proc_start(&s->procs[i]);
    suite_after(s, SUPERVISE_NS, restart_dead_procs, NULL);
}

void suite_faults_begin(struct suite *s) {
    suite_after(s, s->swarm.fault_every_ns, next_fault, NULL);
    suite_after(s, SUPERVISE_NS, restart_dead_procs, NULL);
}

void suite_faults_end(struct suite *s) {
    suite_trace(s, "---- faults end");
    s->faults_ended = true;
    suite_net_heal(s);
    for (uint32_t i = 0; i < s->proc_count; i++) {
        if (s->procs[i].power_loss_armed) /* the fatal write has not happened yet */
            suite_proc_kill(&s->procs[i], /* power= */ true);
        if (s->procs[i]
                .power_loss_armed) { /* the process is down; disarm its disk for the next start */
            sim_fs_restart(s->procs[i].fs);
            s->procs[i].power_loss_armed = false;
        }
        s->procs[i].slow_until_ns = 0;
        if (!has_large_skew(&s->procs[i]))
            s->procs[i].wall_skew_ns = 0;
    }
}
