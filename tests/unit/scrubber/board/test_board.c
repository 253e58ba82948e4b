/* Tests the result board, progress reporting, and the scrub thread's interruptible waits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "daemon/rpc/stop_token.h"
#include "scrubber/shell_board.h"
#include "scrubber/shell_progress.h"

#define CLEAN   TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
#define DAMAGED TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED

struct world {
    struct daemon_metrics *registry;
    struct scrubber_metrics metrics;
    struct board *board;
};

static int setup(void **state) {
    struct world *w = calloc(1, sizeof *w);
    w->registry = daemon_metrics_new();
    daemon_metrics_add(w->registry, scrubber_metrics_table(), &w->metrics);
    w->board = board_new(&w->metrics);
    *state = w;
    return 0;
}

static int teardown(void **state) {
    struct world *w = *state;
    board_free(w->board);
    daemon_metrics_free(w->registry);
    free(w);
    return 0;
}

/* Build a result by packing and unpacking it, so that free_unpacked can free it. */
static Tercet__Pb__ScrubGroup *make_result(uint64_t group_id, uint64_t ended_ms, bool damaged) {
    Tercet__Pb__ScrubCheck check = TERCET__PB__SCRUB_CHECK__INIT, *checks[] = {&check};
    Tercet__Pb__ScrubFinding finding = TERCET__PB__SCRUB_FINDING__INIT, *findings[] = {&finding};
    Tercet__Pb__ScrubGroup g = TERCET__PB__SCRUB_GROUP__INIT;
    uint8_t packed[512], key[2] = {0xab, 0x01};
    check.name = (char *)(uintptr_t)"pages";
    check.why = (char *)(uintptr_t)"a \"quoted\" reason\n";
    check.state = damaged ? DAMAGED : CLEAN;
    finding.check = check.name;
    finding.copy = (char *)(uintptr_t)"storage-b rid 2";
    finding.key = (ProtobufCBinaryData){.len = sizeof key, .data = key};
    g.group_id = group_id;
    g.ended_ms = ended_ms;
    g.n_checks = 1;
    g.checks = checks;
    g.n_findings = damaged;
    g.findings = findings;
    size_t len = tercet__pb__scrub_group__pack(&g, packed);
    return tercet__pb__scrub_group__unpack(NULL, len, packed);
}

static size_t count_groups(struct board *b, uint64_t group_id) {
    struct tc_buf packed = {0};
    board_pack(b, group_id, &packed);
    Tercet__Pb__ScrubRunReply *r =
        tercet__pb__scrub_run_reply__unpack(NULL, packed.len, packed.data);
    assert_non_null(r);
    size_t count = r->n_groups;
    tercet__pb__scrub_run_reply__free_unpacked(r, NULL);
    tc_buf_deinit(&packed);
    return count;
}

static bool json_has(struct board *b, const char *text) {
    struct tc_buf json = {0};
    board_json(b, &json);
    bool found = memmem(json.data, json.len, text, strlen(text)) != NULL;
    tc_buf_deinit(&json);
    return found;
}

static void only_a_clean_scrub_clears_a_difference_between_regions(void **state) {
    struct world *w = *state;
    Tercet__Pb__ScrubGroup *differs = make_result(5, 100, true),
                           *failed = make_result(5, 200, false);
    free(differs->checks[0]->name);
    differs->checks[0]->name = strdup(SCRUB_CHECK_REGIONS);
    failed->checks[0]->state = TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    board_post_take(w->board, differs, SCRUB_DEEP);
    board_post_take(w->board, failed, SCRUB_DEEP);
    assert_int_equal(daemon_metric_value(w->metrics.regions_differing_groups), 1);
    board_post_take(w->board, make_result(5, 300, false), SCRUB_DEEP);
    assert_int_equal(daemon_metric_value(w->metrics.regions_differing_groups), 0);
}

static void a_snapshot_that_fails_twice_is_reported(void **state) {
    struct world *w = *state;
    for (int run = 0; run < 3; run++) {
        Tercet__Pb__ScrubGroup *g = make_result(5, 100, false);
        g->archive = malloc(sizeof *g->archive);
        tercet__pb__scrub_archive__init(g->archive);
        g->archive->problem = strdup(run < 2 ? "access denied" : "");
        board_post_take(w->board, g, SCRUB_DEEP);
        assert_int_equal(daemon_metric_value(w->metrics.archive_failing_groups), run == 1);
    }
}

static void miss_comparison(struct board *b) {
    Tercet__Pb__ScrubGroup *g = make_result(5, 100, false);
    free(g->checks[0]->name);
    g->checks[0]->name = strdup(SCRUB_CHECK_REGIONS);
    g->checks[0]->state = TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    board_post_take(b, g, SCRUB_DEEP);
}

static void missed_comparisons_are_timed_from_the_first(void **state) {
    struct world *w = *state;
    miss_comparison(w->board);
    const uint64_t age_ns = board_not_compared_ns(w->board, UINT64_MAX);
    assert_true(age_ns > 0);
    miss_comparison(w->board);
    assert_int_equal(board_not_compared_ns(w->board, UINT64_MAX), age_ns);
    board_post_take(w->board, make_result(5, 300, false), SCRUB_DEEP);
    assert_int_equal(board_not_compared_ns(w->board, UINT64_MAX), 0);
}

static void a_quick_result_does_not_hide_a_deep_one(void **state) {
    struct world *w = *state;
    board_post_take(w->board, make_result(5, 100, true), SCRUB_DEEP);
    board_post_take(w->board, make_result(5, 200, false), SCRUB_QUICK);
    board_post_take(w->board, make_result(3, 200, false), SCRUB_QUICK);
    assert_int_equal(daemon_metric_value(w->metrics.groups_damaged), 1);
    assert_int_equal(daemon_metric_value(w->metrics.groups_clean), 1);
    assert_int_equal(count_groups(w->board, 0), 3);
    assert_int_equal(count_groups(w->board, 5), 2);
    assert_int_equal(count_groups(w->board, 9), 0);
    board_post_take(w->board, make_result(5, 300, false), SCRUB_DEEP);
    assert_int_equal(daemon_metric_value(w->metrics.groups_damaged), 0);
    assert_int_equal(daemon_metric_value(w->metrics.findings), 0);
    assert_true(json_has(w->board, "\"recent_findings\":[{\"gid\":5,\"ms\":100,"));
}

static void miss_check(struct board *b, uint64_t group_id, enum scrub_depth depth) {
    Tercet__Pb__ScrubGroup *g = make_result(group_id, 100, false);
    g->checks[0]->state = TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    board_post_take(b, g, depth);
}

static void a_new_group_gets_a_second_check(void **state) {
    struct world *w = *state;
    miss_check(w->board, 1, SCRUB_QUICK);
    miss_check(w->board, 2, SCRUB_DEEP);
    board_post_take(w->board, make_result(2, 200, false), SCRUB_QUICK);
    assert_int_equal(daemon_metric_value(w->metrics.groups_not_run), 0);
    assert_int_equal(daemon_metric_value(w->metrics.groups_clean), 0);
    miss_check(w->board, 1, SCRUB_QUICK);
    miss_check(w->board, 2, SCRUB_DEEP);
    assert_int_equal(daemon_metric_value(w->metrics.groups_not_run), 2);
    board_post_take(w->board, make_result(3, 200, false), SCRUB_QUICK);
    miss_check(w->board, 3, SCRUB_QUICK);
    assert_int_equal(daemon_metric_value(w->metrics.groups_not_run), 3);
}

static void the_job_in_progress_is_shown(void **state) {
    struct world *w = *state;
    assert_true(json_has(w->board, "\"job\":null"));
    board_job(w->board, "export", "music", 123);
    assert_true(
        json_has(w->board, "\"job\":{\"kind\":\"export\",\"table\":\"music\",\"began_ms\":123}"));
    board_job(w->board, "", "", 0);
    assert_true(json_has(w->board, "\"job\":null"));
}

static void json_is_escaped(void **state) {
    struct world *w = *state;
    board_post_take(w->board, make_result(5, 100, true), SCRUB_DEEP);
    board_problem(w->board, TC_SLICE_LIT("no response from storage \"x\""));
    assert_true(json_has(w->board, "a \\\"quoted\\\" reason\\n"));
    assert_true(json_has(w->board, "\"problem\":\"no response from storage \\\"x\\\"\""));
    assert_true(json_has(w->board, "\"key\":\"ab01\""));
}

/* A deleted group is dropped only after a run in which all nodes responded. */
static void groups_are_dropped_only_after_a_complete_run(void **state) {
    struct world *w = *state;
    board_post_take(w->board, make_result(1, 100, true), SCRUB_DEEP);
    uint64_t mark = board_run_begin(w->board);
    board_post_take(w->board, make_result(2, 50, false), SCRUB_DEEP); /* the wall clock went back */
    board_run_end(w->board, SCRUB_DEEP, 0);
    assert_int_equal(count_groups(w->board, 0), 2);
    board_run_end(w->board, SCRUB_DEEP, mark);
    assert_int_equal(count_groups(w->board, 0), 1);
    assert_int_equal(daemon_metric_value(w->metrics.groups_damaged), 0);
}

static Tercet__Pb__ScrubGroup *group_at(uint64_t group_id, uint64_t index, uint64_t ended_ms,
                                        bool damaged) {
    Tercet__Pb__ScrubGroup *g = make_result(group_id, ended_ms, damaged);
    g->index = index;
    return g;
}

/* The result of an idle group stays valid and on the board until it is too old. */
static void a_clean_result_is_kept_while_nothing_is_written(void **state) {
    struct world *w = *state;
    assert_false(board_keep(w->board, 1, 7, 150, 1000));
    board_post_take(w->board, group_at(1, 7, 100, false), SCRUB_DEEP);
    board_post_take(w->board, group_at(2, 7, 100, true), SCRUB_DEEP);
    board_post_take(w->board, group_at(3, 7, 100, false), SCRUB_QUICK);
    uint64_t mark = board_run_begin(w->board);
    assert_true(board_keep(w->board, 1, 7, 150, 1000));
    assert_false(board_keep(w->board, 1, 8, 150, 1000)); /* written to */
    assert_false(board_keep(w->board, 1, 0, 150, 1000)); /* not known to be idle */
    assert_false(board_keep(w->board, 1, 7, 1100, 1000));
    assert_false(board_keep(w->board, 2, 7, 150, 1000)); /* damage is rechecked */
    assert_true(board_keep(w->board, 3, 7, 150, 1000));
    board_run_end(w->board, SCRUB_DEEP, mark);
    assert_int_equal(count_groups(w->board, 1), 1);
    assert_int_equal(count_groups(w->board, 2), 0);
}

static void a_released_group_is_dropped_even_if_a_node_is_silent(void **state) {
    struct world *w = *state;
    board_post_take(w->board, make_result(1, 100, false), SCRUB_DEEP);
    board_post_take(w->board, make_result(2, 100, false), SCRUB_DEEP);
    board_release(w->board, 1);
    board_run_end(w->board, SCRUB_QUICK, 0);
    assert_int_equal(count_groups(w->board, 1), 0);
    assert_int_equal(count_groups(w->board, 2), 1);
}

static void the_backlog_is_shown(void **state) {
    struct world *w = *state;
    assert_int_equal(board_overdue_ms(w->board, 5000), 0);
    board_due(w->board, 3, 1000);
    assert_int_equal(board_overdue_ms(w->board, 5000), 4000);
    assert_int_equal(board_overdue_ms(w->board, 500), 0);
    assert_true(json_has(w->board, "\"scrubbers\":1,\"groups_due\":3,\"due_since_ms\":1000,"));
}

static void findings_are_bounded(void **state) {
    struct world *w = *state;
    for (uint64_t n = 0; n < 200; n++)
        board_post_take(w->board, make_result(1, n, true), SCRUB_DEEP);
    assert_true(json_has(w->board, "\"ms\":199,"));
    assert_true(json_has(w->board, "\"ms\":136,"));
    assert_false(json_has(w->board, "\"ms\":135,"));
}

static void *stop_thread(void *user) {
    stop_token_stop(user);
    return NULL;
}

static void stopping_interrupts_every_wait(void **state) {
    (void)state;
    struct stop_token *b = stop_token_new();
    pthread_t t;
    assert_true(stop_token_sleep(b, 0));
    assert_true(stop_token_sleep(b, 1));
    assert_int_equal(pthread_create(&t, NULL, stop_thread, b), 0);
    assert_false(stop_token_sleep(b, 3600000));
    pthread_join(t, NULL);
    assert_false(stop_token_sleep(b, 0));
    stop_token_unref(b);
}

/* A response that arrives after the caller has left causes no leak and no use after free. */
static void an_abandoned_call_cleans_up(void **state) {
    (void)state;
    struct rpc *rpc = NULL;
    struct rpc_config config = {.self = {"test", "scrubber", "scrubber-t", "a"}};
    struct stop_token *b = stop_token_new();
    struct tc_buf reply = {0};
    assert_int_equal(rpc_start(&config, &rpc), TC_OK);
    assert_int_equal(stop_token_call(b, rpc, "not an address", "/x", TC_SLICE_EMPTY, 1000, &reply),
                     TC_EINVAL);
    stop_token_stop(b);
    tc_err err = stop_token_call(b, rpc, "127.0.0.1:1", "/tercet.Storage/NodeInfo", TC_SLICE_EMPTY,
                                 60000, &reply);
    assert_true(err == TC_ECLOSED || err == TC_EUNAVAILABLE);
    stop_token_unref(b);
    rpc_stop(rpc);
    tc_buf_deinit(&reply);
}

/* ---- progress */

static Tercet__Pb__ScrubProgressReply *read_progress(struct progress *p, uint64_t now_ns) {
    struct tc_buf packed = {0};
    progress_pack(p, now_ns, &packed);
    Tercet__Pb__ScrubProgressReply *r =
        tercet__pb__scrub_progress_reply__unpack(NULL, packed.len, packed.data);
    assert_non_null(r);
    tc_buf_deinit(&packed);
    return r;
}

static void expect_progress(struct progress *p, uint64_t done, uint64_t group_id,
                            const char *waits_for, uint64_t waited_ms) {
    Tercet__Pb__ScrubProgressReply *r = read_progress(p, 5000000000);
    assert_true(r->running && r->demanded && r->total == 3);
    assert_int_equal(r->done, done);
    assert_int_equal(r->group_id, group_id);
    assert_string_equal(r->waits_for, waits_for);
    assert_int_equal(r->waited_ms, waited_ms);
    assert_int_equal(r->wait_max_ms, waits_for[0] ? 60000 : 0);
    tercet__pb__scrub_progress_reply__free_unpacked(r, NULL);
}

static void progress_is_reported(void **state) {
    (void)state;
    struct progress p;
    progress_init(&p);
    Tercet__Pb__ScrubProgressReply *r = read_progress(&p, 1);
    assert_false(r->running);
    tercet__pb__scrub_progress_reply__free_unpacked(r, NULL);
    progress_begin(&p, /* demanded= */ true, 2);
    progress_add_total(&p, 1);
    expect_progress(&p, 0, 0, "", 0);
    progress_next(&p, 101);
    progress_waits(&p, "the archive", 60000, 3000000000);
    expect_progress(&p, 0, 101, "the archive", 2000);
    progress_waits(&p, "", 0, 4000000000);
    expect_progress(&p, 0, 101, "", 0);
    progress_next(&p, 102);
    expect_progress(&p, 1, 102, "", 0);
    progress_end(&p);
    progress_begin(&p, /* demanded= */ true, 3); /* resets the previous run */
    expect_progress(&p, 0, 0, "", 0);
    progress_deinit(&p);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_snapshot_that_fails_twice_is_reported, setup, teardown),
        cmocka_unit_test_setup_teardown(a_quick_result_does_not_hide_a_deep_one, setup, teardown),
        cmocka_unit_test_setup_teardown(only_a_clean_scrub_clears_a_difference_between_regions,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(missed_comparisons_are_timed_from_the_first, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_new_group_gets_a_second_check, setup, teardown),
        cmocka_unit_test_setup_teardown(the_job_in_progress_is_shown, setup, teardown),
        cmocka_unit_test_setup_teardown(json_is_escaped, setup, teardown),
        cmocka_unit_test_setup_teardown(groups_are_dropped_only_after_a_complete_run, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(findings_are_bounded, setup, teardown),
        cmocka_unit_test_setup_teardown(a_clean_result_is_kept_while_nothing_is_written, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_released_group_is_dropped_even_if_a_node_is_silent, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_backlog_is_shown, setup, teardown),
        cmocka_unit_test(stopping_interrupts_every_wait),
        cmocka_unit_test(an_abandoned_call_cleans_up),
        cmocka_unit_test(progress_is_reported),
    };
    return cmocka_run_group_tests_name("board", tests, NULL, NULL);
}
