/* Fixture: three zones with one node each, and a fourth node in zone c. */
#ifndef TERCET_TESTS_PLAN_NODES_H
#define TERCET_TESTS_PLAN_NODES_H

#include "core/plan/place.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define S(text) TC_SLICE_LIT(text)

static struct plan_node nodes[4];
static struct plan_out out;

static struct plan_snapshot three_nodes(void) {
    nodes[0] = (struct plan_node){.name = S("sa"), .zone = S("a"), .alive = true};
    nodes[1] = (struct plan_node){.name = S("sb"), .zone = S("b"), .alive = true};
    nodes[2] = (struct plan_node){.name = S("sc"), .zone = S("c"), .alive = true};
    nodes[3] = (struct plan_node){.name = S("sc2"), .zone = S("c"), .alive = true};
    return (struct plan_snapshot){.nodes = nodes, .node_count = 3, .next_id = PLAN_FIRST_ID};
}

static inline void read_table(struct plan_snapshot *s, struct plan_table *t,
                              struct plan_partition *p) {
    s->tables_read = true;
    s->tables = t;
    s->table_count = 1;
    s->partitions = p;
    s->partition_count = p != NULL;
}

static inline void halts(const struct plan_snapshot *s) {
    plan_step(s, &out);
    assert_int_equal(out.count, 0);
    assert_non_null(out.halted);
}

/* Return the node of a new group's last member. */
static inline uint32_t last_node(const struct plan_snapshot *s) {
    static struct plan_placer placer;
    uint32_t at[PLAN_REPLICAS_PER_GROUP];
    plan_placer_init(&placer, s);
    assert_true(plan_placer_pick(&placer, at));
    return at[PLAN_REPLICAS_PER_GROUP - 1];
}

#endif
