/* An on-demand table with two daily peaks, of 10,000 and 8,000 writes per second, spread evenly
 * over its keys. core/plan splits a partition that is hot or has no room for twice its load, and
 * merges partitions that have been cold for a long time. A split takes five seconds. */
#include "base/mutant.h"
#include "capacity.h"
#include "core/plan/plan_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    STEP_S = 5,
    DAY_S = 24 * 3600,
    DAYS = 4, /* the first two are a warm-up */
    PEAK = 10000,
    PARTITION_CAPACITY = 1000,
    HALF_S = 60,
    SPLIT_LOAD = 800,
    SPLIT_S = 10,
    COLD_LOAD = 250,
    SAVED_S = 300,
};

struct partition {
    uint64_t group_id, first, last; /* `first` and `last` bound its hash range */
    double saved;                   /* units in its burst reserve */
    double half_s;        /* load has been above half of PARTITION_CAPACITY since this time */
    double hot_s, warm_s; /* above SPLIT_LOAD since hot_s; last above COLD_LOAD at warm_s */
};

struct table {
    struct partition at[PLAN_PARTITIONS_PER_TABLE_MAX];
    uint32_t count;
    uint64_t next_id;
    double now_s, asked, refused;
    unsigned splits, merges;
};

static double demand_at(double now_s) {
    double hour = now_s / 3600 - 24 * (double)(uint64_t)(now_s / DAY_S);
    return hour >= 8 && hour < 10 ? PEAK : hour >= 18 && hour < 20 ? 8000 : 500;
}

static double key_share(const struct partition *p) {
    return ((double)(p->last - p->first) + 1) / 18446744073709551616.0;
}

static bool serve_step(struct table *t) {
    bool counts = t->now_s >= 2 * DAY_S;
    for (uint32_t i = 0; i < t->count; i++) {
        struct partition *p = &t->at[i];
        double load = demand_at(t->now_s) * key_share(p);
        double left = p->saved + (PARTITION_CAPACITY - load) * STEP_S;
        t->asked += counts ? load * STEP_S : 0;
        t->refused += counts && left < 0 ? -left : 0;
        p->saved = left < 0                              ? 0
                   : left > SAVED_S * PARTITION_CAPACITY ? SAVED_S * PARTITION_CAPACITY
                                                         : left;
        if (load < SPLIT_LOAD)
            p->hot_s = t->now_s;
        if (2 * load < PARTITION_CAPACITY)
            p->half_s = t->now_s;
        if (load >= COLD_LOAD)
            p->warm_s = t->now_s;
    }
    return counts;
}

static uint32_t place_of(const struct table *t, uint64_t group_id) {
    uint32_t i = 0;
    while (i < t->count && t->at[i].group_id != group_id)
        i++;
    return i;
}

static void apply_split(struct table *t, const struct plan_action *a, bool counts) {
    uint32_t i = place_of(t, a->group_id);
    if (i == t->count || t->count == PLAN_PARTITIONS_PER_TABLE_MAX)
        return;
    memmove(&t->at[i + 1], &t->at[i], (t->count - i) * sizeof t->at[0]);
    t->count++;
    struct partition *left = &t->at[i], *right = left + 1;
    uint64_t middle = left->first + (left->last - left->first) / 2;
    left->last = middle;
    right->first = middle + 1;
    left->group_id = t->next_id++;
    right->group_id = t->next_id++;
    left->saved = right->saved = left->saved / 2;
    left->hot_s = right->hot_s = left->warm_s = right->warm_s = t->now_s;
    left->half_s = right->half_s = t->now_s;
    t->splits += counts;
}

static void apply_merge(struct table *t, const struct plan_action *a, bool counts) {
    uint32_t i = place_of(t, a->group_id);
    if (i + 1 >= t->count || t->at[i + 1].group_id != a->right_group_id)
        return;
    t->at[i].last = t->at[i + 1].last;
    t->at[i].group_id = t->next_id++;
    t->at[i].hot_s = t->at[i].warm_s = t->now_s;
    memmove(&t->at[i + 1], &t->at[i + 2], (t->count - i - 2) * sizeof t->at[0]);
    t->count--;
    t->merges += counts;
}

static int by_group_id(const void *a, const void *b) {
    const struct plan_replica *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

static int by_record_id(const void *a, const void *b) {
    const struct plan_partition *x = a, *y = b;
    return (x->group_id > y->group_id) - (x->group_id < y->group_id);
}

/* A partition counts as cold only after a full day, because the table's peaks recur daily. */
static void run_planner(const struct table *t, struct plan_out *out) {
    static struct plan_replica leaders[PLAN_PARTITIONS_PER_TABLE_MAX];
    static struct plan_partition records[PLAN_PARTITIONS_PER_TABLE_MAX];
    static uint64_t group_ids[PLAN_PARTITIONS_PER_TABLE_MAX];
    double cold_after_s = TC_MUTANT("merge-too-early") ? 600 : DAY_S;
    for (uint32_t i = 0; i < t->count; i++) {
        const struct partition *p = &t->at[i];
        bool hot = t->now_s - p->hot_s >= SPLIT_S, half = t->now_s - p->half_s >= HALF_S;
        group_ids[i] = p->group_id;
        records[i] = (struct plan_partition){
            .group_id = p->group_id, .first_hash = p->first, .last_hash = p->last};
        leaders[i] = (struct plan_replica){.group_id = p->group_id,
                                           .leader = true,
                                           .split_key = hot ? TC_SLICE_LIT("k") : TC_SLICE_EMPTY,
                                           .room_key = half ? TC_SLICE_LIT("k") : TC_SLICE_EMPTY,
                                           .cold = t->now_s - p->warm_s >= cold_after_s};
    }
    qsort(leaders, t->count, sizeof leaders[0], by_group_id);
    qsort(records, t->count, sizeof records[0], by_record_id);
    const struct plan_table table = {.status = PLAN_ACTIVE,
                                     .on_demand = true,
                                     .group_ids = group_ids,
                                     .group_id_count = t->count};
    const struct plan_snapshot s = {.replicas = leaders,
                                    .replica_count = t->count,
                                    .partitions = records,
                                    .partition_count = t->count,
                                    .tables = &table,
                                    .table_count = 1};
    *out = (struct plan_out){0};
    plan__grow_busy(&s, 0, out);
}

bool scene_growth(uint64_t seed) {
    static struct plan_out out;
    static struct table t;
    (void)seed; /* this scene is not random */
    t = (struct table){.count = 1, .next_id = 2, .at[0] = {.group_id = 1, .last = UINT64_MAX}};
    for (t.now_s = 0; t.now_s < DAYS * DAY_S; t.now_s += STEP_S) {
        bool counts = serve_step(&t);
        run_planner(&t, &out);
        for (uint32_t i = 0; i < out.count; i++)
            if (out.actions[i].type == PLAN_SPLIT)
                apply_split(&t, &out.actions[i], counts);
            else if (out.actions[i].type == PLAN_MERGE)
                apply_merge(&t, &out.actions[i], counts);
    }
    double throttled = t.refused / t.asked, changes = (t.splits + t.merges) / (DAYS - 2.0);
    printf("%-40s %10s %10s %10s\n", "a table with two peaks a day", "throttled", "changes/day",
           "partitions");
    printf("%-40s %8.2f %% %11.0f %10u\n", "", 100 * throttled, changes, t.count);
    bool ok = capacity_within("throttled", throttled, 0.001);
    for (uint32_t i = 0; i < t.count && ok; i++)
        ok = capacity_within("a partition's share of twice the peak",
                             2 * PEAK * key_share(&t.at[i]), PARTITION_CAPACITY);
    return capacity_within("splits and merges a day", changes, 4) && ok;
}
