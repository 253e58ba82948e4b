/* The roster's pings, against simulated daemons whose addresses are their numbers. */
#include "cluster/catalog/fan.h"
#include "cluster/status/roster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum {
    SMALL = 20,
    LARGE = 120,
    TURNS = 4,
};

static tc_err faults[LARGE];
static size_t ping_count;
static uint32_t handshake_ms; /* 0 if the connections exist */

static tc_err fault_of(const char *address) {
    return faults[strtoul(address, NULL, 10)];
}

bool __wrap_rpc_unary_connected(struct rpc *rpc, const char *target) {
    (void)rpc;
    return handshake_ms == 0 && fault_of(target) != TC_EUNAVAILABLE;
}

void __wrap_catalog_fan(const struct catalog_fan *fan, const char *const *addrs, size_t count,
                        struct catalog_response *ret_responses) {
    for (size_t i = 0; i < count; i++) {
        if (addrs[i] == NULL)
            continue;
        ping_count++;
        ret_responses[i].err = fault_of(addrs[i]) == TC_OK ? TC_EUNSUPPORTED : fault_of(addrs[i]);
        if (fan->deadline_ms < handshake_ms)
            ret_responses[i].err = TC_EUNAVAILABLE;
    }
}

/* Ping the first daemons, and return the number whose reported state is not their real one. */
static size_t count_misreported(struct roster *r, size_t count) {
    char addresses[LARGE][24];
    struct roster_member members[LARGE];
    size_t wrong = 0;
    for (size_t i = 0; i < count; i++) {
        snprintf(addresses[i], sizeof addresses[i], "%zu", i);
        members[i] = (struct roster_member){.address = addresses[i]};
    }
    roster_ping(r, (struct roster_members){members, count});
    for (size_t i = 0; i < count; i++)
        wrong += members[i].err != faults[i];
    return wrong;
}

/* Each daemon's fault must be reported by the given call, and from then on until it ends. */
static void expect_noticed(size_t count, tc_err fault, int calls) {
    struct roster *r = roster_new(&(struct roster_config){.daemons_file = ""});
    for (size_t victim = 0; victim < count; victim++) {
        faults[victim] = fault;
        for (int call = 1; call < calls + 2 * TURNS; call++)
            assert_true(count_misreported(r, count) == 0 || call < calls);
        faults[victim] = TC_OK;
        assert_int_equal(count_misreported(r, count), 0);
    }
    roster_free(r);
}

static void faults_are_noticed_in_time(void **state) {
    (void)state;
    expect_noticed(SMALL, TC_ETIMEOUT, 1);
    expect_noticed(LARGE, TC_EUNAVAILABLE, 1);
    expect_noticed(LARGE, TC_ETIMEOUT, TURNS);
    expect_noticed(LARGE, TC_EAUTH, TURNS);
}

static void a_large_cluster_is_pinged_in_turns(void **state) {
    (void)state;
    struct roster *r = roster_new(&(struct roster_config){.daemons_file = ""});
    ping_count = 0;
    assert_int_equal(count_misreported(r, LARGE), 0);
    assert_int_equal(ping_count, LARGE / TURNS);
    roster_free(r);
}

static void slow_first_handshakes_are_no_outage(void **state) {
    (void)state;
    struct roster *r = roster_new(&(struct roster_config){.daemons_file = ""});
    handshake_ms = 2000;
    assert_int_equal(count_misreported(r, LARGE), 0);
    handshake_ms = 0;
    roster_free(r);
}

/* The console's connector pings too, and discards the results. */
static void another_caller_hides_no_fault(void **state) {
    (void)state;
    struct roster *r = roster_new(&(struct roster_config){.daemons_file = ""});
    faults[0] = TC_ETIMEOUT;
    (void)count_misreported(r, LARGE); /* takes the turn of daemon 0 */
    assert_int_equal(count_misreported(r, LARGE), 0);
    faults[0] = TC_OK;
    roster_free(r);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(faults_are_noticed_in_time),
                                       cmocka_unit_test(a_large_cluster_is_pinged_in_turns),
                                       cmocka_unit_test(another_caller_hides_no_fault),
                                       cmocka_unit_test(slow_first_handshakes_are_no_outage)};
    return cmocka_run_group_tests_name("roster", tests, NULL, NULL);
}
