#include "cli/bench/bench.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "test_commands.h"

enum {
    RECORDS = 1000,
    DRAWS = 100000,
};

static uint32_t ops[BENCH_OPS], asked[2 * RECORDS + DRAWS];

static void draw_requests(char workload, enum bench_distribution distribution) {
    struct bench_keys k;
    assert_true(bench_keys_init(&k, workload, RECORDS, 7));
    k.distribution = distribution;
    memset(ops, 0, sizeof ops);
    memset(asked, 0, sizeof asked);
    for (int i = 0; i < DRAWS; i++) {
        uint64_t record;
        enum bench_op op = bench_keys_next(&k, &record);
        assert_true(record < k.count);
        ops[op]++;
        asked[record] += op != BENCH_INSERT;
    }
}

static uint32_t highest_count(void) {
    uint32_t most = 0;
    for (int i = 0; i < RECORDS; i++)
        most = asked[i] > most ? asked[i] : most;
    return most;
}

void workloads_have_their_request_mix(void **state) {
    (void)state;
    draw_requests('a', BENCH_ZIPFIAN);
    assert_in_range(ops[BENCH_READ], DRAWS * 48 / 100, DRAWS * 52 / 100);
    assert_int_equal(ops[BENCH_READ] + ops[BENCH_UPDATE], DRAWS);
    assert_in_range(highest_count(), DRAWS / 10, DRAWS / 5); /* about 1 / zeta(1000, 0.99) */
    draw_requests('a', BENCH_UNIFORM);
    assert_in_range(highest_count(), DRAWS / RECORDS, DRAWS / RECORDS * 2);
    draw_requests('d', BENCH_LATEST); /* favors the inserted records over the loaded ones */
    assert_in_range(ops[BENCH_INSERT], DRAWS * 4 / 100, DRAWS * 6 / 100);
    assert_true(highest_count() < DRAWS / 50);
    struct bench_keys k;
    assert_false(bench_keys_init(&k, 'x', RECORDS, 7));
}

void titles_are_escaped(void **state) {
    (void)state;
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    const struct bench_second seconds[] = {{12000, 1, 30}, {0, 0, 0}};
    bench_plot(out, "<script>&", seconds, 2);
    fclose(out);
    assert_null(strstr(text, "<script>"));
    assert_non_null(strstr(text, "&#60;script>&#38;"));
    assert_null(strstr(text, "nan"));
    free(text);
}
