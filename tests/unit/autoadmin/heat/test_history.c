/* The heat history, observed through its heatmaps. */
#include "autoadmin/heat/history.h"
#include "core/heat/heat.h"
#include "proto/bytes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

enum {
    TABLE = 7,
    HOUR_TICKS = 3600000 / HISTORY_TICK_MS,
    PARTITIONS = 4096,
};

static struct history h;
static struct tc_arena arena;

static int setup(void **state) {
    (void)state;
    h.now = 10 * HOUR_TICKS;
    return 0;
}

static int teardown(void **state) {
    (void)state;
    history_deinit(&h);
    tc_arena_deinit(&arena);
    return 0;
}

/* Give a table one partition, or two if there is a boundary. */
static void set_layout(uint64_t table_id, uint64_t first_group, const char *boundary) {
    const struct history_partition at[] = {{first_group, TC_SLICE_EMPTY},
                                           {first_group + 1, tc_slice_str(boundary)}};
    history_set_layout(&h, table_id, &(struct history_layout){first_group, at, *boundary ? 2 : 1});
}

static void add_writes(uint64_t table_id, const char *start, uint64_t units) {
    const Tercet__Pb__ReplicaActivity a = {
        .table_id = table_id, .start = proto_bytes(tc_slice_str(start)), .write_mu = units * 1000};
    history_add(&h, &a, HISTORY_TICK_MS);
}

static void add_hot_item(const char *key, uint32_t permille) {
    const Tercet__Pb__ReplicaActivity a = {.table_id = TABLE,
                                           .split_kind = 1 + HEAT_ITEM,
                                           .top_key = proto_bytes(tc_slice_str(key)),
                                           .top_permille = permille};
    h.now++;
    history_add(&h, &a, HISTORY_TICK_MS);
}

static const Tercet__Pb__Heatmap *heatmap(uint64_t minutes) {
    const Tercet__Pb__HeatmapRequest request = {.table_id = TABLE, .span_ms = minutes * 60000};
    return history_heatmap(&h, &request, (uint64_t)h.now * HISTORY_TICK_MS, &arena);
}

static uint64_t written(const Tercet__Pb__HeatBand *band) {
    float units = 0;
    for (size_t i = 0; i < band->n_cells; i++)
        units += band->cells[i]->write_units;
    return (uint64_t)units;
}

static void replicas_add_up_and_a_late_report_is_spread(void **state) {
    (void)state;
    Tercet__Pb__ReplicaActivity a = {.table_id = TABLE,
                                     .read_mu = 8000,
                                     .throttled_by_partition = 4,
                                     .throttled_by_node = 2,
                                     .load_permille = 900};
    set_layout(TABLE, 1, "");
    history_add(&h, &a, HISTORY_TICK_MS);
    a.load_permille = 100;
    history_add(&h, &a, 2 * HISTORY_TICK_MS - 1);
    history_add(&h, &a, HISTORY_INTERVAL_MS_MAX + 1);
    const Tercet__Pb__HeatBand *band = heatmap(10)->bands[0];
    assert_int_equal(band->n_cells, 2);
    assert_float_equal(band->cells[0]->read_units, 4, 0);
    assert_int_equal(band->cells[1]->column, HISTORY_COLUMNS - 1);
    assert_float_equal(band->cells[1]->read_units, 12, 0);
    assert_float_equal(band->cells[1]->throttled_by_partition, 6, 0);
    assert_float_equal(band->cells[1]->throttled_by_node, 3, 0);
    assert_int_equal(band->cells[1]->load_permille, 900);
}

static void splits_and_merges_are_marked_and_lose_no_traffic(void **state) {
    (void)state;
    set_layout(TABLE, 1, "");
    add_writes(TABLE, "m", 5); /* a child reports before the layout has changed */
    set_layout(TABLE, 2, "m");
    h.now++;
    add_writes(TABLE, "m", 3);
    set_layout(TABLE, 2, "m");
    set_layout(TABLE, 4, "");
    const Tercet__Pb__Heatmap *map = heatmap(10);
    assert_int_equal(map->n_bands, 4);
    const Tercet__Pb__HeatBand *right = map->bands[2], *parent = map->bands[3];
    assert_true(parent->group_id == 1 && parent->first_row == 0 && parent->end_row == 2);
    assert_true(right->group_id == 3 && right->first_row == 1 && right->from_ms == parent->to_ms);
    assert_true(written(parent) == 5 && written(right) == 3);
    assert_int_equal(map->n_events, 2);
    assert_int_equal(map->events[0]->kind, TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_SPLIT);
    assert_int_equal(map->events[1]->kind, TERCET__PB__HEAT_EVENT_KIND__HEAT_EVENT_MERGE);
    assert_true(map->events[0]->row == 1 && map->events[0]->from_ms == parent->to_ms);

    h.now += HISTORY_COLUMNS;
    assert_true(heatmap(10)->n_rows == 1 && heatmap(10)->n_events == 0);
    assert_true(heatmap(60)->n_rows == 2 && heatmap(60)->n_events == 2);
}

static void events_continue_and_each_kind_is_bounded(void **state) {
    (void)state;
    set_layout(TABLE, 1, "m");
    history_add_refusal(&h, TABLE, 2, "too many partitions");
    history_add_refusal(&h, TABLE, 99, "an unknown group");
    add_hot_item("a", 900);
    add_hot_item("a", 800);
    const Tercet__Pb__Heatmap *map = heatmap(10);
    assert_int_equal(map->n_events, 3);
    assert_string_equal(map->events[1]->reason, "one item is hot");
    assert_int_equal(map->events[1]->to_ms - map->events[1]->from_ms, HISTORY_TICK_MS);
    assert_int_equal(map->events[2]->permille, 900);
    for (char key = 1; key < 100; key++)
        add_hot_item((char[]){key, 0}, 500);
    assert_int_equal(heatmap(60)->n_events, 2 + HISTORY_EVENTS_MAX);
    assert_string_equal(heatmap(60)->events[0]->reason, "too many partitions");
}

static void memory_stops_growing_and_an_idle_table_takes_none(void **state) {
    (void)state;
    size_t bytes[12];
    set_layout(TABLE, 1, "");
    for (size_t hour = 0; hour < 12; hour++) {
        set_layout(TABLE, 2 + 2 * hour, hour % 2 ? "" : "m");
        for (int tick = 0; tick < HOUR_TICKS; tick++) {
            h.now++;
            add_writes(TABLE, "", 1);
            bytes[hour] = history_trim(&h, SIZE_MAX);
        }
    }
    assert_int_equal(bytes[11], bytes[7]);
    assert_int_equal(written(heatmap(10)->bands[0]), HOUR_TICKS / 6);
    assert_int_equal(written(heatmap(60)->bands[0]), HOUR_TICKS);
    assert_int_equal(written(heatmap(360)->bands[0]), HOUR_TICKS);
    h.now += 6 * HOUR_TICKS;
    assert_int_equal(history_trim(&h, SIZE_MAX), 0);
    assert_int_equal(heatmap(360)->n_rows, 0);
}

static void the_busiest_tables_stay_within_the_budget(void **state) {
    (void)state;
    for (uint64_t id = 1; id <= 10000; id++) {
        set_layout(id, 1, "");
        add_writes(id, "", 10001 - id);
    }
    size_t budget = history_trim(&h, SIZE_MAX) / 10;
    assert_int_equal(history_trim(&h, budget), budget);
    assert_true(history_version(&h, 1000) != 0 && history_version(&h, 1001) == 0);
}

static void a_large_table_is_folded_into_even_rows(void **state) {
    (void)state;
    static struct history_partition at[PARTITIONS];
    static char keys[PARTITIONS][8];
    for (unsigned i = 0; i < PARTITIONS; i++) {
        if (i > 0)
            snprintf(keys[i], sizeof keys[i], "%04u", i);
        at[i] = (struct history_partition){i + 1, tc_slice_str(keys[i])};
    }
    history_set_layout(&h, TABLE, &(struct history_layout){1, at, PARTITIONS});
    for (size_t i = 0; i < PARTITIONS; i++)
        add_writes(TABLE, keys[i], 1);
    const Tercet__Pb__Heatmap *map = heatmap(10);
    assert_true(map->n_rows == HISTORY_ROWS_MAX && map->n_bands == HISTORY_ROWS_MAX);
    for (size_t i = 0; i < map->n_bands; i++)
        assert_int_equal(written(map->bands[i]), PARTITIONS / HISTORY_ROWS_MAX);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(replicas_add_up_and_a_late_report_is_spread),
        TEST(splits_and_merges_are_marked_and_lose_no_traffic),
        TEST(events_continue_and_each_kind_is_bounded),
        TEST(memory_stops_growing_and_an_idle_table_takes_none),
        TEST(the_busiest_tables_stay_within_the_budget),
        TEST(a_large_table_is_folded_into_even_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
