/* The effect and the causes that follow from the reports of three machines. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/status/status.h"
#include "daemon/kinds.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBES(router, outcome)                                                                    \
    "tercet_canary_requests_total{router=\"" router "\",outcome=\"" outcome "\"} 20\n"
#define BALANCER(outcome)                                                                          \
    "tercet_canary_balancer_requests_total{address=\"lb:443\",outcome=\"" outcome "\"} 20\n"
#define DISK(fill, led)     "tercet_storage_disk_fill " #fill "\ntercet_storage_replicas_led " #led
#define EXPECT(effect, ...) expect(effect, (const char *[]){__VA_ARGS__, NULL})
#define TEST(name)          cmocka_unit_test_setup_teardown(name, set_up, tear_down)

static struct status status;

static void add(const char *role, const char *suffix, int machine) {
    struct status_daemon *d = status_add_daemon(&status);
    snprintf(d->role, sizeof d->role, "%s", role);
    snprintf(d->node, sizeof d->node, "%s-%s", role, suffix);
    snprintf(d->address, sizeof d->address, "10.0.0.%d:7000", machine);
    d->zone[0] = suffix[0];
    d->report = tercet__pb__health_reply__unpack(NULL, 0, (const uint8_t *)"");
    d->report->ready = true;
}

static int set_up(void **state) {
    (void)state;
    status = (struct status){.is_complete = true, .now_s = 1000, .groups = 9};
    for (int i = 0; i < 3; i++)
        for (enum daemon_id id = 0; id < DAEMON_KIND_COUNT; id++)
            add(daemon_kinds[id].name, (char[]){(char)('a' + i), '\0'}, i + 1);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    status_deinit(&status);
    return 0;
}

static void silence(const char *nodes, enum status_contact contact) {
    for (struct status_daemon *d = status.daemons; d < status.daemons + status.daemon_count; d++) {
        if (fnmatch(nodes, d->node, 0) != 0)
            continue;
        tercet__pb__health_reply__free_unpacked(d->report, NULL);
        d->report = NULL;
        d->err = TC_EUNAVAILABLE;
        d->contact = contact;
    }
}

static void report(const char *nodes, const char *metrics) {
    for (struct status_daemon *d = status.daemons; d < status.daemons + status.daemon_count; d++) {
        if (d->report == NULL || fnmatch(nodes, d->node, 0) != 0)
            continue;
        if (d->report->metrics != protobuf_c_empty_string)
            free(d->report->metrics);
        d->report->metrics = strdup(metrics);
    }
}

static void lose_all_leaders(void) {
    status.leaderless_groups = status.groups;
    report("storage-*", "tercet_storage_replicas_leaderless 9");
    report("router-*",
           "tercet_router_serving 0\ntercet_router_table_failing_ppm{table=\"t\"} 31169");
    report("canary-*", PROBES("a", "timeout") PROBES("b", "timeout") PROBES("c", "timeout"));
    report("autoadmin-*", "tercet_autoadmin_holder 0");
    report("scrubber-*", "tercet_scrubber_moment_seconds 99");
}

static void assert_matches(const char *text, const char *pattern) {
    if (fnmatch(pattern, text, 0) != 0)
        fail_msg("\"%s\" does not match \"%s\"", text, pattern);
}

/* The patterns are for the effect and then for every cause. */
static void expect(enum status_effect effect, const char *const *patterns) {
    status.finding_count = 0;
    status_check(&status);
    assert_matches(status.diagnosis.effect_text, *patterns++);
    assert_int_equal(status.diagnosis.effect, effect);
    for (size_t i = 0; i < status.diagnosis.cause_count; i++, patterns++)
        assert_matches(status.diagnosis.causes[i].text, *patterns ? *patterns : "(no cause)");
    assert_null(*patterns);
    for (size_t i = 0; i < status_problem_count(&status); i++)
        assert_true(status.findings[i].cause < status.diagnosis.cause_count);
}

static void a_dead_machine_is_one_cause_and_hides_no_other(void **state) {
    (void)state;
    EXPECT(STATUS_SERVED, "All tables are served.");
    silence("*-b", STATUS_UNREACHABLE);
    report("storage-*", "tercet_storage_groups_short 4");
    report("canary-*", PROBES("a", "ok") PROBES("b", "timeout") PROBES("c", "ok"));
    EXPECT(STATUS_SERVED, "All tables are served. Clients of router-b need another router.",
           "Machine 10.0.0.2 is down or unreachable.");
    silence("gac-a", STATUS_STOPPED);
    report("storage-c", "tercet_storage_clock_wrong 1");
    EXPECT(STATUS_SERVED, "All*", "Machine*", "gac-a is down.", "storage-c: its clock*");
    report("canary-*", PROBES("a", "ok") PROBES("b", "timeout") PROBES("c", "timeout"));
    EXPECT(STATUS_UNKNOWN, "Some requests may*", "canary-a and canary-c: *", "Machine*", "gac-a*",
           "storage-c*");
}

#define RECOVERED(address) PROBES(address, "unreachable") PROBES(address, "ok")
#define JUST_STARTED       "tercet_router_uptime_seconds 5\nprocess_start_time_seconds 995\n"

static void probes_from_before_a_restart_are_not_blamed_on_working_routers(void **state) {
    (void)state;
    report("router-a", JUST_STARTED);
    report("canary-*", RECOVERED("10.0.0.1:8000") PROBES("10.0.0.2:8000", "ok"));
    EXPECT(STATUS_UNKNOWN, "*while a router was down.", "canary-a, *");
    assert_matches(status.diagnosis.causes[0].action, "Run `*status*` again*");
    report("canary-*", RECOVERED("router-a:8000"));
    EXPECT(STATUS_UNKNOWN, "*while a router was down.", "canary-a, *");
}

static void a_restart_excuses_no_other_probes(void **state) {
    (void)state;
    const char *blamed = "*probes of working routers have failed.";
    report("router-a", JUST_STARTED);
    report("canary-*", PROBES("10.0.0.1:8000", "ok") RECOVERED("10.0.0.2:8000"));
    EXPECT(STATUS_UNKNOWN, blamed, "canary-a, *");
    assert_matches(status.diagnosis.causes[0].action, "Check the canary's log*");
    report("canary-*", RECOVERED("10.0.0.1:8000") RECOVERED("10.0.0.1:8001"));
    EXPECT(STATUS_UNKNOWN, blamed, "canary-a, *");

    report("canary-*", RECOVERED("10.0.0.1:8000"));
    report("router-a", "tercet_router_uptime_seconds 100\nprocess_start_time_seconds 995");
    EXPECT(STATUS_UNKNOWN, blamed, "canary-a, *");
    report("router-a", JUST_STARTED "process_recent_crashes 3");
    EXPECT(STATUS_UNKNOWN, blamed, "canary-a, *", "router-a: it has crashed 3 times*");
}

static void the_largest_dead_part_is_named(void **state) {
    (void)state;
    add("storage", "b2", 4);
    silence("*-b*", STATUS_STOPPED);
    EXPECT(STATUS_SERVED, "All*", "Zone b is down.");
    silence("*", STATUS_STOPPED);
    EXPECT(STATUS_OUTAGE, "Nothing is served.", "The whole cluster is down.");
}

static void a_lost_quorum_explains_its_symptoms(void **state) {
    (void)state;
    silence("storage-[bc]", STATUS_STOPPED);
    status.leaderless_groups = 2; /* before any metric shows it */
    EXPECT(STATUS_PARTIAL, "*2 of 9 partitions have no leader.",
           "storage-b and storage-c are down.");
    lose_all_leaders();
    EXPECT(STATUS_OUTAGE, "Nothing is served.", "storage-b and storage-c are down.");
    assert_matches(status.diagnosis.causes[0].action,
                   "*`ssh root@10.0.0.2 systemctl start tercet@storage`*");
    assert_string_equal(status.diagnosis.causes[0].runbook, "docs/runbooks/lost-quorum.md");
}

static void one_dead_node_does_not_explain_a_lost_quorum(void **state) {
    (void)state;
    silence("storage-b", STATUS_STOPPED);
    lose_all_leaders();
    EXPECT(STATUS_OUTAGE, "Nothing*", "storage-a and storage-c: *no leader.", "storage-b is down.");
}

static void an_isolated_node_is_no_outage(void **state) {
    (void)state;
    report("storage-*", "tercet_storage_groups_short 4");
    report("storage-c", "tercet_storage_replicas_leaderless 9");
    report("router-c", "tercet_router_identity_age_seconds 99");
    EXPECT(STATUS_SERVED, "All tables are served.", "storage-c cannot reach the leaders*");
}

static void the_most_urgent_cause_comes_first(void **state) {
    (void)state;
    const char *earlier = "tercet_router_request_seconds_bucket{op=\"GetItem\",le=\"+Inf\"} 1";
    status.daemons[DAEMON_ROUTER].report->counters_recent = strdup(earlier);
    report("router-a", "tercet_router_request_seconds_bucket{op=\"GetItem\",le=\"+Inf\"} 9");
    report("storage-a", "tercet_storage_clock_wrong 1");
    EXPECT(STATUS_DEGRADED, "*were slow.", "storage-a: its clock*", "router-a: *");
    silence("storage-a", STATUS_HUNG);
    silence("router-*", STATUS_STOPPED);
    EXPECT(STATUS_OUTAGE, "Nothing is served.", "router-a, router-b and router-c are down.",
           "storage-a is accepting*");
    assert_int_equal(status.findings[0].cause, 1);
}

static void a_daemon_that_is_cut_off_may_be_the_active_one(void **state) {
    (void)state;
    report("autoadmin-*", "tercet_autoadmin_holder 0");
    report("scrubber-*", "tercet_scrubber_jobs_enabled 0");
    silence("backup-a", STATUS_STOPPED);
    silence("*-[bc]", STATUS_CUT_OFF);
    EXPECT(STATUS_SERVED, "All tables are served.", "*", "*");
    silence("autoadmin-[bc]", STATUS_STOPPED);
    silence("backup-[bc]", STATUS_STOPPED);
    status.finding_count = 0;
    status_check(&status);
    assert_matches(status.diagnosis.effect_text, "*cannot be created*restores wait.");
}

static void an_autoadmin_of_another_cluster_is_not_the_active_one(void **state) {
    (void)state;
    report("autoadmin-*", "tercet_autoadmin_holder 0");
    silence("autoadmin-c", STATUS_RUNNING);
    status_check(&status);
    assert_null(strstr(status.diagnosis.effect_text, "cannot be created"));
    for (size_t i = 0; i < status.daemon_count; i++)
        if (status.daemons[i].report == NULL)
            status.daemons[i].err = TC_EAUTH;
    status.finding_count = 0;
    status_check(&status);
    assert_matches(status.diagnosis.effect_text, "*tables cannot be created or deleted.");
}

static void routers_that_are_cut_off_may_be_serving(void **state) {
    (void)state;
    report("router-*", "tercet_router_serving 0");
    silence("*-[bc]", STATUS_CUT_OFF);
    status_check(&status);
    assert_int_equal(status.diagnosis.effect, STATUS_UNKNOWN);
    for (size_t i = 0; i < status.finding_count; i++)
        assert_null(strstr(status.findings[i].text, "nothing is served"));
}

static void an_observer_that_is_cut_off_claims_no_outage(void **state) {
    (void)state;
    silence("*-[bc]", STATUS_CUT_OFF);
    status.leaderless_groups = 6; /* their leaders are on the other machines */
    EXPECT(STATUS_SERVED, "All tables are served.",
           "Machines * are running, but unreachable from here.");
    silence("*-[bc]", STATUS_UNREACHABLE);
    lose_all_leaders();
    EXPECT(STATUS_UNKNOWN, "*unknown whether clients reach the others.",
           "Machines 10.0.0.2 and 10.0.0.3 *");
    silence("*", STATUS_UNREACHABLE);
    status.groups = status.leaderless_groups = 0;
    EXPECT(STATUS_UNKNOWN, "It is unknown*", "The whole cluster is down or unreachable.");
    silence("*", STATUS_HUNG);
    status.certificate_end_s = 999;
    EXPECT(STATUS_UNKNOWN, "It is unknown*", "The certificate * has expired*");
}

static void groups_may_have_vanished_with_three_nodes(void **state) {
    (void)state;
    add("storage", "a2", 4);
    add("storage", "b2", 5);
    add("storage", "c2", 6);
    silence("*2", STATUS_STOPPED);
    EXPECT(STATUS_UNKNOWN, "*too few storage nodes respond.", "storage-a2, *");
    report("autoadmin-a", "tercet_autoadmin_holder 1\ntercet_autoadmin_nodes_silent 3");
    EXPECT(STATUS_SERVED, "All tables are served.", "storage-a2, *");
}

static void a_full_disk_matters_while_its_node_leads(void **state) {
    (void)state;
    report("storage-*", DISK(0, 4));
    report("storage-b", DISK(3, 0));
    EXPECT(STATUS_SERVED, "All tables are served.", "storage-b: the disk is so full*");
    report("storage-b", DISK(3, 1));
    EXPECT(STATUS_PARTIAL, "*but some writes are rejected.", "storage-b: *");
    report("storage-*", DISK(3, 3));
    EXPECT(STATUS_PARTIAL, "*but writes are rejected.", "storage-a, storage-b and storage-c: *");
}

static void a_chain_of_symptoms_ends_at_its_cause(void **state) {
    (void)state;
    silence("archiver-*", STATUS_STOPPED);
    report("storage-*", "tercet_storage_archive_late_seconds 99");
    EXPECT(STATUS_DEGRADED, "*but new writes are not backed up.", "archiver-a, *");
    report("storage-a", "tercet_storage_refused_full_total 9\n" DISK(0, 3));
    report("router-*", "tercet_router_failed_total 9");
    EXPECT(STATUS_PARTIAL, "*some writes are rejected.", "archiver-a, *");
}

static void one_ready_archiver_is_enough(void **state) {
    (void)state;
    status.daemons[DAEMON_ARCHIVER].report->ready = false;
    EXPECT(STATUS_SERVED, "All tables are served.", "archiver-a is not ready*");
    silence("archiver-[bc]", STATUS_STOPPED);
    EXPECT(STATUS_DEGRADED, "*not backed up.", "archiver-a is not ready*", "archiver-b and *");
}

static void an_unreachable_archive_explains_unready_streams_daemons(void **state) {
    (void)state;
    status.daemons[DAEMON_STREAMS].report->ready = false;
    EXPECT(STATUS_SERVED, "All tables are served.", "streams-a is not ready*");
    status.daemons[DAEMON_ARCHIVER].report->ready = false;
    EXPECT(STATUS_SERVED, "All tables are served.", "archiver-a is not ready*");
}

static void the_balancer_is_blamed_only_if_routers_work(void **state) {
    (void)state;
    report("canary-*", PROBES("a", "ok") BALANCER("unreachable"));
    EXPECT(STATUS_OUTAGE, "*through the load balancer*", "*load balancer lb:443*");
    report("router-a", "tercet_router_failed_total 9");
    EXPECT(STATUS_OUTAGE, "*through the load balancer*", "*load balancer lb:443*", "router-a: *");
    silence("router-*", STATUS_STOPPED);
    report("canary-*", PROBES("a", "ok") PROBES("a", "unreachable") BALANCER("unreachable"));
    EXPECT(STATUS_OUTAGE, "Nothing is served.", "router-a, *");
}

static void the_failing_one_of_two_balancers_is_named(void **state) {
    (void)state;
    report(
        "canary-*",
        "tercet_canary_balancer_requests_total{address=\"good:443\",outcome=\"ok\"} 20\n" BALANCER(
            "timeout") BALANCER("unreachable") PROBES("a", "ok"));
    EXPECT(STATUS_PARTIAL, "Some requests through*", "*40 of the last 40 *balancer lb:443 failed.");
    assert_int_equal(status_problem_count(&status), 3);
}

static void stopped_nodes_come_before_a_hung_one(void **state) {
    (void)state;
    silence("storage-a", STATUS_HUNG);
    silence("storage-[bc]", STATUS_STOPPED);
    status.groups = 0;
    EXPECT(STATUS_OUTAGE, "Nothing is served.", "storage-b and storage-c are down.", "storage-a*");
}

static void no_restart_is_advised_without_the_root_key(void **state) {
    (void)state;
    silence("storage-b", STATUS_HUNG);
    report("storage-*", "tercet_root_key_failing{key=\"k\",role=\"primary\"} 1");
    EXPECT(STATUS_SERVED, "All*", "storage-b*", "*root key k is unusable*");
    assert_matches(status.diagnosis.causes[0].action, "Restore access to the root key first*");
}

static void a_global_table_has_a_stricter_objective(void **state) {
    (void)state;
    report("router-a", "tercet_router_table_failing_ppm{table=\"t\"} 11");
    EXPECT(STATUS_SERVED, "All tables are served.");
    report("autoadmin-b", "tercet_autoadmin_table_global{table=\"t\"} 1");
    EXPECT(STATUS_PARTIAL, "Some requests have failed*", "router-a: 0.0011 % of the requests *");
}

static void commands_fit_the_deployment(void **state) {
    (void)state;
    status.deployment.kind = DEPLOYMENT_COMPOSE;
    report("storage-a", "tercet_storage_groups_short 1");
    EXPECT(STATUS_SERVED, "All*", "storage-a: *");
    assert_matches(status.diagnosis.causes[0].action, "* `docker/cluster.sh tercet heal --watch`.");
    silence("*-c", STATUS_STOPPED);
    EXPECT(STATUS_SERVED, "All*", "Zone c is down.");
    assert_matches(status.diagnosis.causes[0].action, "* `docker/*`.");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(a_dead_machine_is_one_cause_and_hides_no_other),
        TEST(the_largest_dead_part_is_named),
        TEST(a_lost_quorum_explains_its_symptoms),
        TEST(one_dead_node_does_not_explain_a_lost_quorum),
        TEST(an_isolated_node_is_no_outage),
        TEST(the_most_urgent_cause_comes_first),
        TEST(a_daemon_that_is_cut_off_may_be_the_active_one),
        TEST(an_autoadmin_of_another_cluster_is_not_the_active_one),
        TEST(routers_that_are_cut_off_may_be_serving),
        TEST(an_observer_that_is_cut_off_claims_no_outage),
        TEST(groups_may_have_vanished_with_three_nodes),
        TEST(a_full_disk_matters_while_its_node_leads),
        TEST(a_chain_of_symptoms_ends_at_its_cause),
        TEST(one_ready_archiver_is_enough),
        TEST(an_unreachable_archive_explains_unready_streams_daemons),
        TEST(the_balancer_is_blamed_only_if_routers_work),
        TEST(the_failing_one_of_two_balancers_is_named),
        TEST(stopped_nodes_come_before_a_hung_one),
        TEST(no_restart_is_advised_without_the_root_key),
        TEST(a_global_table_has_a_stricter_objective),
        TEST(a_restart_excuses_no_other_probes),
        TEST(probes_from_before_a_restart_are_not_blamed_on_working_routers),
        TEST(commands_fit_the_deployment),
    };
    return cmocka_run_group_tests_name("diagnosis", tests, NULL, NULL);
}
