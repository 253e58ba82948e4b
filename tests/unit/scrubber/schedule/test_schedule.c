/* Tests when a subject is due for a deep scrub, and in which order due subjects are taken. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "scrub/schedule/schedule.h"

enum {
    SUBJECTS = 4, /* their IDs are 1 to SUBJECTS */
    STORED = 1000,
    AGE_MAX_MS = 100000,
};

struct rig {
    struct scrub_schedule *schedule;
    struct scrub_subject subjects[SUBJECTS + 1]; /* each position is one unit written */
    uint64_t count;
    uint64_t needs_upkeep; /* an ID */
    uint64_t unknown;      /* an ID */
    bool is_partial;
    uint64_t measured;
    uint64_t forgotten;
    uint64_t now_ms;
};

static bool measure(void *user, const struct scrub_subject *subject, uint64_t since_position,
                    struct scrub_backlog *ret_backlog) {
    struct rig *r = user;
    r->measured++;
    *ret_backlog = (struct scrub_backlog){.written = subject->position - since_position,
                                          .stored = STORED,
                                          .needs_upkeep = subject->id == r->needs_upkeep,
                                          .is_partial = r->is_partial};
    return subject->id != r->unknown;
}

static void forget(void *user, uint64_t id) {
    ((struct rig *)user)->forgotten = id;
}

static struct scrub_queue plan(struct rig *r, bool is_complete) {
    scrub_schedule_begin(r->schedule);
    r->now_ms++;
    for (uint64_t id = 1; id <= r->count; id++)
        scrub_schedule_add(r->schedule, &r->subjects[id], r->now_ms);
    scrub_schedule_end(r->schedule, is_complete);
    return scrub_schedule_queue(r->schedule);
}

static void record(struct rig *r, uint64_t id, enum scrub_outcome outcome) {
    scrub_schedule_record(r->schedule, id, r->subjects[id].position, outcome, r->now_ms);
}

/* Scrub everything that is due, and return a bit for each ID. */
static unsigned run(struct rig *r) {
    unsigned ids = 0;
    for (struct scrub_queue q = plan(r, true); q.count > 0; q = scrub_schedule_queue(r->schedule)) {
        ids |= 1u << q.next_id;
        record(r, q.next_id, SCRUB_OUTCOME_CLEAN);
        scrub_schedule_pop(r->schedule);
    }
    return ids;
}

static int setup(void **state) {
    static struct rig r;
    r = (struct rig){.count = SUBJECTS, .now_ms = 1000};
    r.schedule = scrub_schedule_new(&(struct scrub_schedule_config){
        .age_max_ms = AGE_MAX_MS, .measure = measure, .forget = forget, .user = &r});
    for (uint64_t id = 1; id <= SUBJECTS; id++)
        r.subjects[id] = (struct scrub_subject){.id = id, .position = 5000, .written_percent = 10};
    *state = &r;
    return 0;
}

static int teardown(void **state) {
    scrub_schedule_free(((struct rig *)*state)->schedule);
    return 0;
}

static void the_number_of_scrubs_follows_the_writes(void **state) {
    struct rig *r = *state;
    uint64_t scrubs[SUBJECTS + 1] = {0};
    assert_int_equal(run(r), 0x1e);
    r->subjects[4].written_percent = 0;
    for (int round = 0; round < 100; round++) {
        r->subjects[2].position += STORED / 100;
        r->subjects[3].position += STORED / 20;
        r->subjects[4].position += 1;
        unsigned ids = run(r);
        for (uint64_t id = 1; id <= SUBJECTS; id++)
            scrubs[id] += ids >> id & 1;
    }
    assert_true(scrubs[1] == 0 && scrubs[2] == 10 && scrubs[3] == 50 && scrubs[4] == 100);
    assert_int_equal(r->measured, 200); /* never the idle one */
}

static void a_result_expires(void **state) {
    struct rig *r = *state;
    (void)run(r);
    r->now_ms += AGE_MAX_MS - 2;
    assert_int_equal(run(r), 0);
    assert_int_equal(run(r), 0x1e);
    r->now_ms -= 500; /* the clock was wrong */
    assert_int_equal(run(r), 0x1e);
    scrub_schedule_reset(r->schedule);
    assert_int_equal(run(r), 0x1e);
}

static void a_small_backlog_can_need_attention(void **state) {
    struct rig *r = *state;
    (void)run(r);
    r->needs_upkeep = 1;
    r->unknown = 2;
    r->subjects[1].position++;
    r->subjects[2].position++;
    r->subjects[3].position--; /* its log was rewound */
    r->subjects[4].position++;
    r->is_partial = true;
    assert_int_equal(run(r), 0x0e);
    r->needs_upkeep = 4; /* the archive has caught up */
    assert_int_equal(run(r), 0x10);
}

static void problems_are_checked_until_they_are_gone(void **state) {
    struct rig *r = *state;
    (void)run(r);
    scrub_schedule_record_damage(r->schedule, 1);
    record(r, 1, SCRUB_OUTCOME_NOT_RUN);
    record(r, 2, SCRUB_OUTCOME_NOT_RUN);
    record(r, 3, SCRUB_OUTCOME_NOT_RUN);
    r->subjects[3].delays_retry = true;
    r->subjects[4].is_suspect = true;
    assert_true(scrub_schedule_is_damaged(r->schedule, 1));
    assert_false(scrub_schedule_is_damaged(r->schedule, 2));
    assert_int_equal(run(r), 0x16);
    assert_false(scrub_schedule_is_damaged(r->schedule, 1));
    r->subjects[3].delays_retry = r->subjects[4].is_suspect = false;
    assert_int_equal(run(r), 0x08);
}

/* After a start everything is due, but a group that needs a snapshot must not wait for the rest. */
static void upkeep_overtakes_routine_scrubs(void **state) {
    struct rig *r = *state;
    struct scrub_queue q = plan(r, true);
    const uint64_t began_ms = r->now_ms;
    assert_true(q.count == SUBJECTS && q.next_is_routine && r->measured == 0);
    r->needs_upkeep = q.next_id % SUBJECTS + 1;
    for (uint64_t id = 1; id <= SUBJECTS; id++)
        r->subjects[id].position++;
    q = plan(r, true);
    assert_true(q.next_id == r->needs_upkeep && !q.next_is_routine && q.since_ms == began_ms);
    scrub_schedule_pop(r->schedule);
    q = scrub_schedule_queue(r->schedule);
    assert_true(q.count == SUBJECTS - 1 && q.next_is_routine && q.since_ms == began_ms);
    assert_int_equal(plan(r, true).count, SUBJECTS); /* none has a result yet */
}

static void only_a_complete_plan_removes_subjects(void **state) {
    struct rig *r = *state;
    (void)run(r);
    r->count--;
    (void)plan(r, false);
    assert_int_equal(r->forgotten, 0);
    (void)plan(r, true);
    assert_int_equal(r->forgotten, SUBJECTS);
    r->count++;
    assert_int_equal(run(r), 1u << SUBJECTS);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_number_of_scrubs_follows_the_writes, setup, teardown),
        cmocka_unit_test_setup_teardown(a_result_expires, setup, teardown),
        cmocka_unit_test_setup_teardown(a_small_backlog_can_need_attention, setup, teardown),
        cmocka_unit_test_setup_teardown(problems_are_checked_until_they_are_gone, setup, teardown),
        cmocka_unit_test_setup_teardown(upkeep_overtakes_routine_scrubs, setup, teardown),
        cmocka_unit_test_setup_teardown(only_a_complete_plan_removes_subjects, setup, teardown),
    };
    return cmocka_run_group_tests_name("schedule", tests, NULL, NULL);
}
