/* One day of nine nodes in three zones with 36 groups. Each group's load drifts and is four times
 * as high for 20 minutes at a random time. core/plan runs every 10 s to transfer leaderships and
 * move replicas. Copying a replica takes two minutes. */
#include "base/mutant.h"
#include "base/prng.h"
#include "capacity.h"
#include "core/plan/heal.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    NODES = 9,
    GROUPS = 36,
    STEP_S = 10,
    STEPS = 24 * 3600 / STEP_S,
    COPY_S = 120,
    UNDONE_S = 1800,
    FIRST_ID = 100,
    SPLIT_LOAD = 800,
    PEAK_S = 1200,
    ROOM = 3, /* number of fully loaded partitions that a node can lead */
};

struct group {
    double base, now, steady; /* load, in thousandths of a partition's capacity */
    double peak_s;            /* start of its peak */
    uint32_t node[3], leader; /* `leader` is an index into `node` */
    uint64_t term_s, copy_s;  /* start of the leader's term; end of the copy in progress */
    uint32_t to, from_member;
    uint64_t moved_s[3];
    uint32_t last_leader; /* the leader before the last transfer */
};

struct day {
    struct tc_prng prng;
    struct group groups[GROUPS];
    struct plan_node nodes[NODES];
    struct plan_replica replicas[GROUPS * 3];
    struct plan_group seen[GROUPS];
    struct plan_partition records[GROUPS];
    struct plan_out out;
    char names[NODES][4];
    unsigned transfers, moves, undone;
    unsigned hot_moves; /* moves of groups that need a split, which a move delays */
    double uneven;      /* load of the busiest node divided by the mean, summed over all steps */
    double now_s;
};

static double draw_normal(struct tc_prng *prng) {
    double sum = -6;
    for (int i = 0; i < 12; i++)
        sum += (double)tc_prng_below(prng, UINT32_MAX) / UINT32_MAX;
    return sum;
}

static void init_day(struct day *d, uint64_t seed) {
    d->prng = tc_prng(seed);
    for (uint32_t i = 0; i < NODES; i++) {
        (void)snprintf(d->names[i], sizeof d->names[i], "%c%u", 'a' + (char)(i % 3), i / 3 % 10);
        d->nodes[i] = (struct plan_node){.name = tc_slice_str(d->names[i]),
                                         .zone = tc_slice((const uint8_t *)d->names[i], 1),
                                         .store = tc_slice_str(d->names[i]),
                                         .alive = true,
                                         .uptime_ms = 1000000000};
    }
    for (uint32_t i = 0; i < GROUPS; i++) {
        struct group *g = &d->groups[i];
        *g = (struct group){.base = 150 * exp(0.8 * draw_normal(&d->prng)), .leader = i % 3};
        g->peak_s = (double)tc_prng_below(&d->prng, 24 * 3600);
        for (uint32_t k = 0; k < 3; k++)
            g->node[k] = k + 3 * (uint32_t)tc_prng_below(&d->prng, 3);
    }
}

static void drift_loads(struct day *d) {
    for (uint32_t i = 0; i < GROUPS; i++) {
        struct group *g = &d->groups[i];
        g->base *= exp(0.01 * draw_normal(&d->prng));
        g->base = fmin(fmax(g->base, 10), 600);
        bool peak = d->now_s >= g->peak_s && d->now_s < g->peak_s + PEAK_S;
        double wanted = g->base * (peak ? 4 : 1) * exp(0.3 * draw_normal(&d->prng)); /* noise */
        g->now = fmin(wanted, 1500);
        g->steady += (g->now - g->steady) * STEP_S / 60;
    }
}

/* A group puts three times as much load on its leader's node as on a follower's. */
static void sum_node_loads(const struct day *d, double loads[NODES]) {
    memset(loads, 0, NODES * sizeof *loads);
    for (uint32_t i = 0; i < GROUPS; i++)
        for (uint32_t k = 0; k < 3; k++)
            loads[d->groups[i].node[k]] +=
                d->groups[i].steady / ROOM * (k == d->groups[i].leader ? 1 : 1.0 / 3);
}

static struct plan_snapshot build_snapshot(struct day *d) {
    double loads[NODES];
    sum_node_loads(d, loads);
    for (uint32_t i = 0; i < NODES; i++)
        d->nodes[i].busy = (uint32_t)fmin(loads[i], 1000);
    for (uint32_t i = 0; i < GROUPS; i++) {
        const struct group *g = &d->groups[i];
        struct plan_group *to = &d->seen[i];
        uint64_t term_s = (uint64_t)d->now_s - g->term_s;
        *to = (struct plan_group){
            .group_id = FIRST_ID + i,
            .leader_replica_id = g->leader + 1,
            .leader_node = g->node[g->leader],
            .member_count = 3,
            .load = (uint32_t)(TC_MUTANT("balance-by-instant-load") ? g->now : g->steady),
            .term_ms = 1 + (TC_MUTANT("balance-by-instant-load") ? 1000000 : term_s * 1000),
            .changing = d->now_s < (double)g->copy_s,
            .change_node = d->now_s < (double)g->copy_s ? g->to : PLAN_NODE_NONE};
        d->records[i] = (struct plan_partition){.group_id = FIRST_ID + i};
        for (uint32_t k = 0; k < 3; k++) {
            to->members[k] = (struct plan_member){.replica_id = k + 1,
                                                  .node = d->nodes[g->node[k]].name,
                                                  .node_index = g->node[k],
                                                  .zone = d->nodes[g->node[k]].zone};
            d->replicas[i * 3 + k] =
                (struct plan_replica){.node_index = g->node[k],
                                      .group_id = FIRST_ID + i,
                                      .leader = k == g->leader,
                                      .here_ms = ((uint64_t)d->now_s - g->moved_s[k]) * 1000};
        }
    }
    return (struct plan_snapshot){.nodes = d->nodes,
                                  .node_count = NODES,
                                  .replicas = d->replicas,
                                  .replica_count = GROUPS * 3,
                                  .tables_read = true,
                                  .partitions = d->records,
                                  .partition_count = GROUPS,
                                  .groups = d->seen,
                                  .group_count = GROUPS,
                                  .pace = {.changes_max = 4, .changes_per_node_max = 1}};
}

static void apply_action(struct day *d, const struct plan_action *a) {
    struct group *g = &d->groups[a->group_id - FIRST_ID];
    uint64_t now_s = (uint64_t)d->now_s;
    if (a->type == PLAN_TRANSFER) {
        uint32_t to = a->replica_id - 1;
        d->undone += g->term_s > 0 && to == g->last_leader && now_s < g->term_s + UNDONE_S;
        g->last_leader = g->leader;
        g->leader = to;
        g->term_s = now_s;
        d->transfers++;
    } else if (a->type == PLAN_CHANGE_REPLICA) {
        g->to = a->node_index;
        g->from_member = a->replica_id - 1;
        g->copy_s = now_s + COPY_S;
        d->moves++;
        d->hot_moves += g->steady >= SPLIT_LOAD;
    }
}

static void finish_copies(struct day *d) {
    for (uint32_t i = 0; i < GROUPS; i++) {
        struct group *g = &d->groups[i];
        if (g->copy_s == 0 || d->now_s < (double)g->copy_s)
            continue;
        g->node[g->from_member] = g->to;
        g->moved_s[g->from_member] = (uint64_t)d->now_s;
        g->copy_s = 0;
    }
}

static void note_evenness(struct day *d) {
    double loads[NODES], sum = 0, most = 0;
    sum_node_loads(d, loads);
    for (uint32_t i = 0; i < NODES; i++) {
        sum += loads[i];
        most = fmax(most, loads[i]);
    }
    d->uneven += most * NODES / sum;
}

bool scene_balance(uint64_t seed) {
    struct day *d = calloc(1, sizeof *d);
    if (d == NULL)
        return false;
    init_day(d, seed);
    for (unsigned step = 1; step <= STEPS; step++) {
        d->now_s = (double)step * STEP_S;
        drift_loads(d);
        finish_copies(d);
        d->out = (struct plan_out){0};
        struct plan_snapshot s = build_snapshot(d);
        plan_heal(&s, &d->out);
        for (uint32_t i = 0; i < d->out.count; i++)
            apply_action(d, &d->out.actions[i]);
        note_evenness(d);
    }
    double uneven = d->uneven / STEPS, undone = (double)d->undone / (d->transfers + 1);
    printf("%-40s %10s %10s %10s %10s\n", "nine nodes, a day", "max/mean", "transfers", "undone",
           "moves");
    printf("%-40s %10.2f %10u %8.0f %% %10u\n", "", uneven, d->transfers, 100 * undone, d->moves);
    bool ok = capacity_within("busiest node's load over the mean", uneven, 1.2);
    ok = capacity_within("transfers", d->transfers, 900) && ok;
    ok = capacity_within("moves", d->moves, 200) && ok;
    ok = capacity_within("moves that delay a split", d->hot_moves, 0) && ok;
    free(d);
    return capacity_within("undone", undone, 0.45) && ok;
}
