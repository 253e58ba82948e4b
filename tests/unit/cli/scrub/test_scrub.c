/* The progress lines and the final advice of a scrub. */
#include "cli/archive/scrub_wait.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static char *text(const char *literal) {
    return (char *)(uintptr_t)literal;
}

static struct scrub_reporter teller;

/* Assert the line that is printed at this time; "" means none. */
static void expect_line(const Tercet__Pb__ScrubProgressReply *p, uint64_t now_ms,
                        const char *want) {
    struct tc_buf out = {0};
    scrub_report(&teller, p, now_ms, &out);
    tc_buf_append_u8(&out, 0);
    assert_string_equal((const char *)out.data, want);
    tc_buf_deinit(&out);
}

static void a_wait_is_reported_immediately_and_repeated(void **state) {
    (void)state;
    Tercet__Pb__ScrubProgressReply p = TERCET__PB__SCRUB_PROGRESS_REPLY__INIT;
    teller = (struct scrub_reporter){0};
    expect_line(&p, 250, ""); /* not begun */
    p.running = p.demanded = true;
    p.total = 17;
    expect_line(&p, 500, "tercet: listing the groups on the storage nodes\n");
    p.group_id = 101;
    expect_line(&p, 750, ""); /* normal progress */
    p.waits_for = text("the archive to reach index 9 (it has 5)");
    p.wait_max_ms = 60000;
    expect_line(
        &p, 1000,
        "tercet: group 101, 1 of 17: waiting for the archive to reach index 9 (it has 5), 0 s so "
        "far, 60 s at most\n");
    p.waited_ms = 4990;
    expect_line(&p, 5999, "");
    expect_line(
        &p, 6000,
        "tercet: group 101, 1 of 17: waiting for the archive to reach index 9 (it has 5), 4 s so "
        "far, 60 s at most\n");
    p.group_id = 102; /* the next one waits too */
    p.done = 1;
    p.waited_ms = 0;
    p.waits_for = text("rid 3 to apply index 9");
    p.wait_max_ms = 10000;
    expect_line(&p, 6200,
                "tercet: group 102, 2 of 17: waiting for rid 3 to apply index 9, 0 s so far, 10 s "
                "at most\n");
    p.waits_for = text("the archive to reach index 9 (it has 5)");
    p.wait_max_ms = 2000; /* and then for something else */
    expect_line(
        &p, 6250,
        "tercet: group 102, 2 of 17: waiting for the archive to reach index 9 (it has 5), 0 s so "
        "far, 2 s at most\n");
    p.waits_for = text("");
    p.group_id = 103;
    p.done = 2;
    expect_line(&p, 6500, "");
    expect_line(&p, 11250, "tercet: group 103, 3 of 17\n");
    p.done = 17; /* a split made one more */
    p.demanded = false;
    expect_line(&p, 16250, "tercet: waiting for the scheduled scrub run: group 103, 17 of 17\n");
}

static bool has(const Tercet__Pb__ScrubRunReply *r, const char *part) {
    struct tc_buf out = {0};
    scrub_advice(r, &(struct deployment){0}, &out);
    tc_buf_append_u8(&out, 0);
    const char *said = (const char *)out.data;
    bool found = part[0] ? strstr(said, part) != NULL : said[0] == 0;
    tc_buf_deinit(&out);
    return found;
}

static void the_end_says_what_to_do_next(void **state) {
    (void)state;
    Tercet__Pb__ScrubCheck checks[2] = {TERCET__PB__SCRUB_CHECK__INIT,
                                        TERCET__PB__SCRUB_CHECK__INIT},
                           *list[] = {&checks[0], &checks[1]};
    Tercet__Pb__ScrubGroup g = TERCET__PB__SCRUB_GROUP__INIT, *groups[] = {&g, &g};
    Tercet__Pb__ScrubRunReply r = TERCET__PB__SCRUB_RUN_REPLY__INIT;
    checks[0].name = text("vectors");
    checks[1].name = text("reference");
    checks[0].why = text("no leader took the mark");
    checks[1].why = text("archived to 5, the mark is at 9");
    checks[0].state = checks[1].state = TERCET__PB__SCRUB_STATE__SCRUB_CLEAN;
    g.checks = list;
    g.n_checks = 2;
    r.groups = groups;
    r.n_groups = 2;
    assert_true(has(&r, ""));
    checks[1].state = TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    assert_true(has(&r, "2 of 2 groups were not compared with the archive (archived to 5, the mark "
                        "is at 9). Check that the archivers are running"));
    assert_true(has(&r, "docs/runbooks/archive-down.md"));
    assert_false(has(&r, "tercet partitions"));
    checks[0].state = TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN;
    assert_true(has(&r, "did not run (no leader took the mark)"));
    checks[0].state = TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED;
    assert_true(has(&r, "docs/runbooks/damaged-page.md"));
    checks[1].state = TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED;
    assert_true(has(&r, "restore the named object"));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wait_is_reported_immediately_and_repeated),
        cmocka_unit_test(the_end_says_what_to_do_next),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
