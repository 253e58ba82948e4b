/* Fixture: a snapshot of six nodes, two per zone, with one group unless a test adds more. */
#ifndef TC_TEST_PLAN_HEAL_CLUSTER_H
#define TC_TEST_PLAN_HEAL_CLUSTER_H

#include "core/plan/heal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum {
    A1,
    A2,
    B1,
    B2,
    C1,
    C2,
    NODES,
    GROUPS_MAX = 200,
};

extern struct plan_node nodes[NODES];
extern struct plan_group groups[GROUPS_MAX];
extern struct plan_partition records[GROUPS_MAX];
extern struct plan_order order;
extern struct plan_snapshot s;
extern struct plan_out out;

/* Give group i a storage replica on each of the nodes. Replica 1, on the first node, leads. */
void set_group(uint32_t i, uint32_t a, uint32_t b, uint32_t c);
int setup(void **state);
void nothing(void); /* expect an empty plan */

#define TEST(name) cmocka_unit_test_setup(name, setup)

int test_leaders(void);
int test_leader_zone(void);

#endif
