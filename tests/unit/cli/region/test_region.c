/* Merging the reports of replicators that each send a part of a table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/status/region_health.h"
#include "proto/arena.h"

static struct tc_arena arena;

static Tercet__Pb__ReplicatorStatus *report(const char *name, const char *problem,
                                            uint32_t figure) {
    Tercet__Pb__ReplicatorStatus s = TERCET__PB__REPLICATOR_STATUS__INIT;
    Tercet__Pb__RegionHealth region = TERCET__PB__REGION_HEALTH__INIT, *regions = &region;
    Tercet__Pb__GlobalTableHealth table = TERCET__PB__GLOBAL_TABLE_HEALTH__INIT, *tables = &table;
    Tercet__Pb__LinkHealth link = TERCET__PB__LINK_HEALTH__INIT, *links = &link;
    region.region = link.region = table.table = proto_arena_text(&arena, tc_slice_str(name));
    region.problem = link.problem = proto_arena_text(&arena, tc_slice_str(problem));
    region.clock_ahead_ms = -(int64_t)figure;
    link.backlog = link.latency_ms = table.floor_age_ms = link.fill_permille = figure;
    link.filling = figure > 0;
    s.n_regions = s.n_tables = table.n_links = 1;
    table.links = &links;
    s.regions = &regions;
    s.tables = &tables;
    return proto_arena_copy(&arena, &s.base);
}

static void a_healthy_replicator_hides_nothing(void **state) {
    (void)state;
    Tercet__Pb__ReplicatorStatus *s = NULL;
    region_health_merge(report("a", "", 0), &arena, &s);
    region_health_merge(report("a", "down", 700), &arena, &s);
    region_health_merge(report("b", "", 5), &arena, &s);
    region_health_merge(report("a", "", 200), &arena, &s);
    assert_int_equal(s->n_regions, 2);
    assert_int_equal(s->n_tables, 2);
    assert_string_equal(s->regions[0]->problem, "down");
    assert_true(s->regions[0]->clock_ahead_ms == -700);
    assert_int_equal(s->tables[0]->floor_age_ms, 700);
    const Tercet__Pb__LinkHealth *link = s->tables[0]->links[0];
    assert_string_equal(link->problem, "down");
    assert_int_equal(link->backlog, 900);
    assert_int_equal(link->latency_ms, 700);
    assert_true(link->filling);
    assert_int_equal(link->fill_permille, 200);
    tc_arena_deinit(&arena);
}

static void a_missing_link_or_table_is_a_problem(void **state) {
    (void)state;
    char a[] = "a", b[] = "b";
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT, *tables = &d;
    Tercet__Pb__GlobalState g = TERCET__PB__GLOBAL_STATE__INIT;
    Tercet__Pb__GlobalConfig config = TERCET__PB__GLOBAL_CONFIG__INIT;
    Tercet__Pb__GlobalMember self = TERCET__PB__GLOBAL_MEMBER__INIT, peer = self;
    Tercet__Pb__GlobalMember *members[] = {&self, &peer};
    Tercet__Pb__ReplicatorStatus *s = report("a", "", 0);
    g.self = self.number = 1;
    config.n_members = peer.number = 2;
    config.members = members;
    g.config = &config;
    d.global = &g;
    d.name = peer.region = a;
    region_health_mark_missing(s, &tables, 1, &arena);
    assert_string_equal(s->tables[0]->problem, "");
    peer.region = b;
    region_health_mark_missing(s, &tables, 1, &arena);
    assert_non_null(strstr(s->tables[0]->problem, "not sending to b"));
    d.name = b;
    region_health_mark_missing(s, &tables, 1, &arena);
    assert_int_equal(s->n_tables, 2);
    assert_non_null(strstr(s->tables[1]->problem, "not sending to b"));
    tc_arena_deinit(&arena);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_healthy_replicator_hides_nothing),
                                       cmocka_unit_test(a_missing_link_or_table_is_a_problem)};
    return cmocka_run_group_tests_name("cli_region", tests, NULL, NULL);
}
