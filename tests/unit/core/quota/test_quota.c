#include "core/quota/share.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static const uint64_t S = 1000000000u;
static const struct quota_limit limit = {100000, 10000}; /* 100 units/s, 10 s of credit */

/* Send a report for the named router, which throttled refused_mu in the last 0.1 s. */
static struct quota_grant ask(struct quota *q, const char *name, uint64_t refused_mu,
                              uint64_t now) {
    struct quota_report r = {.router = tc_slice_str(name),
                             .refused_mu = refused_mu,
                             .since_first_ns = S / 10,
                             .knows_credit = true};
    return quota_take_report(q, &limit, &r, 2, now);
}

static void a_router_alone_gets_everything(void **state) {
    (void)state;
    struct quota q __attribute__((cleanup(quota_deinit))) = {0};
    assert_in_range(ask(&q, "a", 0, S).rate_mu, 100000, 100000);
    /* One second of credit has accrued. */
    assert_in_range(ask(&q, "a", 0, 2 * S).rate_mu, 100000, 130000);
}

/* The steady state of two routers that want 50 and 1,000 units a second. */
static void low_demand_is_fully_met(void **state) {
    (void)state;
    struct quota q __attribute__((cleanup(quota_deinit))) = {0};
    uint64_t little = 0, much = 0;
    for (uint64_t i = 1; i <= 40; i++) {
        struct quota_report a = {
            .router = TC_SLICE_LIT("a"), .refused_mu = i * 5000, .since_first_ns = S / 10};
        struct quota_report b = {
            .router = TC_SLICE_LIT("b"), .refused_mu = i * 100000, .since_first_ns = S / 10};
        little = quota_take_report(&q, &(struct quota_limit){100000, 0}, &a, 2, i * S / 10).rate_mu;
        much = quota_take_report(&q, &(struct quota_limit){100000, 0}, &b, 2, i * S / 10).rate_mu;
    }
    assert_in_range(little, 48000, 63000);
    assert_in_range(much, 45000, 55000);
}

static void an_unlimited_share_sends_no_reports(void **state) {
    (void)state;
    struct quota_share s;
    quota_share_init(&s, &(struct quota_limit){0, 0}, S);
    for (int i = 0; i < 1000; i++) {
        assert_true(quota_share_open(&s, S));
        quota_share_charge(&s, 5000, S);
    }
    assert_true(quota_share_due(&s, 10 * S) == UINT64_MAX);
}

static void a_share_out_of_tokens_reports_early(void **state) {
    (void)state;
    struct quota_share s;
    quota_share_init(&s, &limit, S);
    assert_true(quota_share_due(&s, S) == UINT64_MAX); /* no requests yet */
    assert_true(quota_share_open(&s, S));
    assert_true(quota_share_due(&s, S) <= S);
    struct quota_report r = quota_share_ask(&s, S);
    assert_false(r.knows_credit);
    quota_share_answered(&s, &(struct quota_grant){.rate_mu = 100000, .next_ms = 100}, 1, S);
    quota_share_charge(&s, 200000, S);
    assert_true(quota_share_due(&s, S) == 2 * S);
    assert_false(quota_share_open(&s, S));
    assert_true(quota_share_due(&s, S) == S + S / 10);
}

/* Return how many requests, at one per millisecond, a share admits in 10 s without a gac. */
static unsigned admitted_alone(uint32_t routers) {
    struct quota_share s;
    unsigned admitted = 0;
    quota_share_init(&s, &limit, S);
    for (uint64_t now = S; now < 11 * S; now += S / 1000) {
        if (quota_share_open(&s, now)) {
            quota_share_charge(&s, QUOTA_UNIT_MU, now);
            admitted++;
        }
        if (quota_share_due(&s, now) <= now) {
            (void)quota_share_ask(&s, now);
            quota_share_unanswered(&s, routers, now);
        }
    }
    return admitted;
}

static void a_share_without_gac_takes_twice_an_even_part(void **state) {
    (void)state;
    assert_in_range(admitted_alone(20), 100, 110);
    /* The whole limit if the router count is unknown. */
    assert_in_range(admitted_alone(0), 1000, 1060);
}

/* A higher limit takes effect before any gac has granted it. */
static void a_new_limit_applies_immediately(void **state) {
    (void)state;
    struct quota_share s;
    quota_share_init(&s, &limit, S);
    quota_share_charge(&s, 150000, S);
    assert_false(quota_share_open(&s, S));
    quota_share_set_limit(&s, &(struct quota_limit){10000000, 10000}, S);
    assert_true(quota_share_open(&s, S + S / 50));
}

static void ring_moves_only_the_dead_nodes_tables(void **state) {
    (void)state;
    const char *all[] = {"gac-a", "gac-b", "gac-c"}, *less[] = {"gac-a", "gac-c"};
    size_t owned[3] = {0};
    for (uint64_t id = 0; id < 3000; id++) {
        size_t pick = quota_ring_pick(id, all, 3, 0);
        size_t now = quota_ring_pick(id, less, 2, 0);
        owned[pick]++;
        if (pick != 1)
            assert_string_equal(all[pick], less[now]);
        assert_true(quota_ring_pick(id, all, 3, 1) != pick);
    }
    for (int i = 0; i < 3; i++)
        assert_true(owned[i] > 800);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_router_alone_gets_everything),
        cmocka_unit_test(low_demand_is_fully_met),
        cmocka_unit_test(an_unlimited_share_sends_no_reports),
        cmocka_unit_test(a_share_out_of_tokens_reports_early),
        cmocka_unit_test(a_share_without_gac_takes_twice_an_even_part),
        cmocka_unit_test(a_new_limit_applies_immediately),
        cmocka_unit_test(ring_moves_only_the_dead_nodes_tables),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
