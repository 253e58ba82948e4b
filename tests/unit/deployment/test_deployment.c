/* Recognizing a deployment, and the commands for each kind. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cluster/status/deployment.h"

#include <string.h>

#define RECOGNIZE(...) deployment_recognize(&(struct deployment_facts){__VA_ARGS__})
#define POD_ADDRESS    "tercet-storage-a-0.tercet-storage.db.svc.cluster.local:7100"
#define PAGE           "docs/runbooks/drain.md"

static const struct deployment_daemon nodes[] = {
    {"storage", "storage-a", "a", "10.0.0.1:7110"},
    {"storage", "storage-a-2", "a", "[fd00::2]:7110"},
    {"storage", "storage-b2", "b", "127.0.0.1:7110"},
    {"storage", "storage-extra1", "extra1", "db1:7130"},
};

static void expect(struct deployment_text found, const char *wanted) {
    assert_string_equal(found.text, wanted);
}

static void systemd_commands_run_on_the_daemons_machine(void **state) {
    (void)state;
    const struct deployment d =
        RECOGNIZE(.storage = "a.b.c.svc.example.org:7110", .has_docs = true);
    assert_string_equal(deployment_name(&d), "systemd");
    expect(deployment_start(&d, &nodes[0]), "ssh root@10.0.0.1 systemctl start tercet@storage");
    expect(deployment_log(&d, &nodes[1]), "ssh root@fd00::2 journalctl -n 50 -u tercet@storage");
    expect(deployment_restart(&d, &nodes[2]), "systemctl restart tercet@storage");
    expect(deployment_start(&d, &nodes[3]), "ssh root@db1 systemctl start tercet@storage-extra1");
    expect(deployment_add(&d, "storage", nodes, 4), "tercet init DIRECTORY b=HOST c=HOST");
    expect(deployment_page(&d, PAGE), "/usr/share/tercet/" PAGE);
}

static void local_commands_name_the_directory(void **state) {
    (void)state;
    struct deployment d = RECOGNIZE(.local_directory = "/Ann's db", .is_compose_container = true);
    expect(deployment_start(&d, &nodes[0]), "tercet local start storage-a --data '/Ann'\\''s db'");
    d.is_default = true;
    expect(deployment_add(&d, "storage", nodes, 3), "tercet local up --nodes-per-zone 3");
    expect(deployment_add(&d, "router", NULL, 0), "");
    expect(deployment_page(&d, PAGE), PAGE);
}

static void compose_commands_name_the_service(void **state) {
    (void)state;
    const struct deployment d = RECOGNIZE(.is_compose_container = true, .has_docs = true);
    const struct deployment_daemon routers[] = {{.role = "router", .node = "router-a"},
                                                {.role = "router", .node = "router"},
                                                {.role = "router", .node = "router-2"}};
    assert_int_equal(RECOGNIZE(.cluster = "compose").kind, DEPLOYMENT_COMPOSE);
    expect(deployment_start(&d, &nodes[1]), "docker/compose.sh up -d --no-deps storage-a");
    expect(deployment_log(&d, &nodes[2]), "docker/compose.sh logs --tail 50 storage-b2");
    expect(deployment_add(&d, "router", routers, 3), "docker/cluster.sh scale router 3");
    expect(deployment_tercet(&d, "heal"), "docker/cluster.sh tercet heal");
    expect(deployment_page(&d, PAGE), PAGE);
}

static void compose_finds_the_service_of_a_silent_store_in_its_address(void **state) {
    (void)state;
    const struct deployment d = RECOGNIZE(.is_compose_container = true);
    const char *const addresses[] = {"my-storage-storage-b-2:7000", "tercet_storage-b_1:7000",
                                     "storage-b:7000"};
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++)
        expect(deployment_start(
                   &d, &(struct deployment_daemon){"storage", addresses[i], "", addresses[i]}),
               "docker/compose.sh up -d --no-deps storage-b");
}

static void kubernetes_is_recognized_by_its_addresses(void **state) {
    (void)state;
    struct deployment d = RECOGNIZE(.storage = POD_ADDRESS);
    expect(deployment_restart(&d,
                              &(struct deployment_daemon){"storage", POD_ADDRESS, "", POD_ADDRESS}),
           "kubectl -n db delete pod tercet-storage-a-0");
    expect(deployment_tercet(&d, "heal"), "kubectl -n db exec tercet-storage-a-0 -- tercet heal");
    expect(deployment_add(&d, "storage", nodes, 3),
           "helm upgrade tercet deploy/helm/tercet -n db --reset-then-reuse-values --timeout 1h "
           "--set storage.replicasPerZone=3");
    d = RECOGNIZE(.storage = "x-tercet-storage-a-0.x-tercet-storage.db.svc.cluster.local:7100");
    assert_non_null(strstr(deployment_add(&d, "gac", NULL, 0).text, "helm upgrade RELEASE "));
}

static void a_reported_name_stays_one_word(void **state) {
    (void)state;
    const struct deployment d = RECOGNIZE(.is_compose_container = true);
    expect(deployment_restart(&d, &(struct deployment_daemon){.role = "gac", .node = "a; b"}),
           "docker/compose.sh restart 'a; b'");
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(systemd_commands_run_on_the_daemons_machine),
        cmocka_unit_test(local_commands_name_the_directory),
        cmocka_unit_test(compose_commands_name_the_service),
        cmocka_unit_test(compose_finds_the_service_of_a_silent_store_in_its_address),
        cmocka_unit_test(kubernetes_is_recognized_by_its_addresses),
        cmocka_unit_test(a_reported_name_stays_one_word),
    };
    return cmocka_run_group_tests_name("deployment", tests, NULL, NULL);
}
