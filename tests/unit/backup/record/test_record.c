/* A job survives a failed write of its progress, but still notices a successor. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "jobs/runner/jobs_private.h"

enum {
    VERSION = 7,
};

static struct faults {
    int lost_requests, lost_responses, failed_reads;
    uint64_t fences; /* by successors, during the first pause */
    bool stopping;
} faults;
static uint64_t stored_version;
static struct tc_buf stored;

tc_err __wrap_catalog_write(struct catalog *s, const struct system_record *r, uint64_t expected) {
    (void)s;
    if (faults.lost_requests-- > 0)
        return TC_EUNKNOWN;
    if (expected != stored_version)
        return TC_ESTALE;
    stored_version = r->version;
    tc_buf_clear(&stored);
    tc_buf_append_slice(&stored, r->data);
    return faults.lost_responses-- > 0 ? TC_EUNKNOWN : TC_OK;
}

tc_err __wrap_catalog_get(struct catalog *s, const char *kind, struct tc_slice name,
                          struct tc_arena *arena, struct system_record *ret_record) {
    (void)s;
    (void)arena;
    if (faults.failed_reads-- > 0)
        return TC_EUNAVAILABLE;
    *ret_record =
        (struct system_record){tc_slice_str(kind), name, stored_version, tc_buf_slice(&stored)};
    return TC_OK;
}

static bool pause_job(void *user, uint32_t ms) {
    (void)user;
    (void)ms;
    stored_version += faults.fences;
    faults.fences = 0;
    return !faults.stopping;
}

static void expect(tc_err expected, struct faults given) {
    struct jobs worker = {.env.pause = pause_job};
    struct job_record record = {SYSTEM_KIND_EXPORT, TC_SLICE_LIT("export"), VERSION};
    Tercet__Pb__ExportRecord progress = TERCET__PB__EXPORT_RECORD__INIT;
    progress.items = 100;
    faults = given;
    stored_version = VERSION;
    assert_int_equal(jobs__advance(&worker, &record, &progress.base), expected);
    assert_int_equal(record.version, expected == TC_OK ? stored_version : VERSION);
    tc_buf_deinit(&stored);
}

static void an_unknown_outcome_is_resolved(void **state) {
    (void)state;
    expect(TC_OK, (struct faults){.lost_requests = 2});
    expect(TC_OK, (struct faults){.lost_responses = 1});
    expect(TC_OK, (struct faults){.lost_responses = 1, .failed_reads = 2});
}

static void a_fence_is_not_adopted(void **state) {
    (void)state;
    expect(TC_ESTALE, (struct faults){.lost_requests = 1, .fences = 1});
    expect(TC_ESTALE, (struct faults){.lost_responses = 1, .fences = 1});
}

static void retries_end(void **state) {
    (void)state;
    expect(TC_ECLOSED, (struct faults){.lost_requests = 1, .stopping = true});
    expect(TC_EUNKNOWN, (struct faults){.lost_requests = 1000});
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unknown_outcome_is_resolved),
        cmocka_unit_test(a_fence_is_not_adopted),
        cmocka_unit_test(retries_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
