/* Which service the scaling advice names, and whether it offers another instance. */
#include "cluster/status/load.h"
#include "proto/bytes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define HOT    "tercet_storage_busy_permille 900\ntercet_storage_busiest_partition_permille 800\n"
#define SPREAD "tercet_storage_busy_permille 900\ntercet_storage_busiest_partition_permille 200\n"
#define COLD   "tercet_storage_refused_cold_total 9\ntercet_storage_reads_queued 99\n"
#define SHEDS  "tercet_storage_throttled_node_total 9\ntercet_storage_extra_refused_permille 300\n"

struct daemon_case {
    const char *role, *thread; /* without a thread, it runs an older release */
    double running, waiting, idle, limit;
    const char *metrics;
    bool is_down;
    bool has_pool; /* three such threads */
};

/* The advice must name the first daemon, if any. */
static const struct load_case {
    const char *name;
    struct daemon_case daemons[2];
    enum load_limit limit;
    enum deployment_kind deployment;
    const char *command; /* a part of it; NULL if there must be none */
} cases[] = {
    {"busy routers",
     {{"router", "http", 0.95, .idle = 4}, {"storage", "store", 0.5, .idle = 4}},
     LOAD_INSTANCES,
     DEPLOYMENT_COMPOSE,
     .command = "router"},
    {"a router waits for storage",
     {{"storage", "store", 0.95, .idle = 4, .metrics = SPREAD}, {"router", "http", 0.2, .idle = 4}},
     LOAD_INSTANCES,
     DEPLOYMENT_KUBERNETES,
     .command = "storage.replicasPerZone=2"},
    {"a CPU quota",
     {{"router", "http", 0.24, .idle = 4, .limit = 0.25}},
     LOAD_INSTANCES,
     .command = "tercet init"},
    {"load shedding",
     {{"storage", "store", 0.7, .idle = 4, .metrics = SHEDS}},
     LOAD_INSTANCES,
     .command = "tercet init"},
    {"a hot partition",
     {{"storage", "store", 0.95, .idle = 4, .metrics = HOT}},
     .limit = LOAD_PARTITION},
    {"a hot partition on a busy machine",
     {{"storage", "store", 0.2, 0.75, .metrics = HOT}},
     .limit = LOAD_PARTITION},
    {"a starved store with one active table",
     {{"storage", "store", 0.05, 0.9, .metrics = HOT}},
     LOAD_MACHINE,
     .deployment = DEPLOYMENT_COMPOSE},
    {"cold reads", {{"storage", "store", 0.1, .idle = 4, .metrics = COLD}}, .limit = LOAD_DISK},
    {"the only machine is full",
     {{"router", "http", 0.5, .waiting = 0.45}, {"storage", "store", 0.1, .waiting = 0.87}},
     LOAD_MACHINE,
     .deployment = DEPLOYMENT_COMPOSE},
    {"one of several machines is full",
     {{"router", "http", 0.5, .waiting = 0.5}},
     LOAD_MACHINE,
     .command = "=HOST"},
    {"a starved pool",
     {{"router", "compute", 0.02, 0.97, .has_pool = true}},
     LOAD_MACHINE,
     .deployment = DEPLOYMENT_LOCAL},
    {"clients use one router",
     {{"router", "http", 0.99, .idle = 0}, {"router", "http", 0.01, .idle = 4}},
     .limit = LOAD_IMBALANCE},
    {"the other router is down",
     {{"router", "http", 0.99, .idle = 4}, {"router", .is_down = true}},
     .limit = LOAD_INSTANCES},
    {"idle beside busy loops",
     {{"storage", "store", 0.01, 0.95, .metrics = SHEDS}},
     .limit = LOAD_NONE},
    {"background work",
     {{"storage", "compact", 1, .limit = 1}, {"scrubber", "scrub", 1, .idle = 4}},
     .limit = LOAD_NONE},
    {"an older release", {{"storage", .metrics = HOT}}, .limit = LOAD_NONE},
};

static void add_daemon(struct status *s, const struct daemon_case *c) {
    Tercet__Pb__HealthReply report = TERCET__PB__HEALTH_REPLY__INIT;
    Tercet__Pb__CpuUsage usage = TERCET__PB__CPU_USAGE__INIT;
    Tercet__Pb__ThreadUsage thread = TERCET__PB__THREAD_USAGE__INIT;
    Tercet__Pb__ThreadUsage *threads[] = {&thread, &thread, &thread};
    thread.name = (char *)(uintptr_t)c->thread;
    thread.running = c->running;
    thread.waiting = c->waiting;
    usage.limit = c->limit > 0 ? c->limit : 8;
    usage.machine_idle = c->idle;
    usage.threads = threads;
    usage.n_threads = c->has_pool ? 3 : 1;
    usage.used = c->running * (double)usage.n_threads;
    report.ready = true;
    report.metrics = (char *)(uintptr_t)c->metrics;
    report.usage = c->thread ? &usage : NULL;
    status_expect(s, c->role, s->daemon_count ? "second" : "first", "a", "127.0.0.1:1");
    if (!c->is_down)
        s->daemons[s->daemon_count - 1].report = (Tercet__Pb__HealthReply *)proto_dup(&report.base);
}

static void test_advice(void **state) {
    (void)state;
    for (const struct load_case *c = cases; c < cases + sizeof cases / sizeof cases[0]; c++) {
        struct status s = {.deployment.kind = c->deployment};
        for (size_t i = 0; i < 2 && c->daemons[i].role; i++)
            add_daemon(&s, &c->daemons[i]);
        const struct load_advice a = load_assess(&s).advice;
        if (a.limit != c->limit || (a.limit != LOAD_NONE && strcmp(a.node, "first") != 0) ||
            (c->command ? !strstr(a.command.text, c->command) : a.command.text[0] != '\0'))
            fail_msg("%s: %s %s %s", c->name, a.text, a.action, a.command.text);
        status_deinit(&s);
    }
}

static bool is_action_the_advice(const char *alert, double running) {
    const struct status_finding problem = {
        .is_problem = true, .advice = {alert, "Investigate.", "README.md"}, .text = "a problem"};
    struct status s = {0};
    add_daemon(&s, &(struct daemon_case){"storage", "store", running, .idle = 4});
    const char *action = status_advise(&s, &problem).action;
    const bool is_advice = strstr(action, "first is saturated. Add a storage node") != NULL;
    status_deinit(&s);
    return is_advice;
}

static void test_advice_is_the_action_for_slow_and_failing_requests(void **state) {
    static const char *const alerts[] = {"TercetRouterSlow", "TercetNodeOverloaded",
                                         "TercetTableUnavailable", "TercetRouterErrors"};
    (void)state;
    for (size_t i = 0; i < sizeof alerts / sizeof alerts[0]; i++) {
        assert_true(is_action_the_advice(alerts[i], /* running= */ 0.95));
        assert_false(is_action_the_advice(alerts[i], /* running= */ 0.5));
    }
    assert_false(is_action_the_advice("TercetGroupsLeaderless", /* running= */ 0.95));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_advice),
        cmocka_unit_test(test_advice_is_the_action_for_slow_and_failing_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
