/* Configuration files are parsed correctly, whether typed by hand, saved on Windows or copied from
 * a web page. */
#include "tests.h"

#include "daemon/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONFIG_OPTIONS(X)                                                                          \
    X(STRING, config, "", 0, 4096, "file", "further options")                                      \
    X(STRING, data, "", 0, 64, "directory", "files")                                               \
    X(STRING, node, "", 0, 64, "name", "this node")                                                \
    X(BOOL, fast, "false", 0, 0, "", "skip nothing")                                               \
    X(ADDRS, memds, "", 1, 3, "host:port,...", "whom to ask")

DAEMON_OPTIONS(config_options, "Test", CONFIG_OPTIONS)

static const char *daemon_of_file;
static char node_flag[32] = "--node=";

static const char *problem(struct daemon_options *o) {
    tc_buf_append_u8(&o->problem, 0);
    return (const char *)o->problem.data;
}

static tc_err parse(const char *text, size_t len, struct daemon_options *o,
                    struct config_options *v) {
    char path[] = "/tmp/tercet-config-XXXXXX", program[] = "prog", flag[] = "--config";
    char *argv[] = {program, flag, path, node_flag, NULL};
    int fd = mkstemp(path);
    assert_true(fd >= 0 && write(fd, text, len) == (ssize_t)len);
    close(fd);
    *o = (struct daemon_options){.daemon = daemon_of_file};
    daemon_options_add(o, config_options_table(), v);
    tc_err err = daemon_options_parse(o, 4, argv, NULL, NULL);
    unlink(path);
    return err;
}

static void reads(const char *text, const char *data, const char *second) {
    struct daemon_options o;
    struct config_options v;
    if (parse(text, strlen(text), &o, &v) != TC_OK)
        fail_msg("'%s': %.*s", text, (int)o.problem.len, (const char *)o.problem.data);
    assert_string_equal(v.data, data);
    assert_true(v.fast);
    assert_int_equal(v.memds.count, 2);
    assert_string_equal(v.memds.items[1], second);
    daemon_options_deinit(&o);
}

void test_config_syntax_variants(void **state) {
    (void)state;
    reads("data = /srv/a b\nfast = true\nmemds = a:1,b:2\n", "/srv/a b", "b:2");
    reads("\xef\xbb\xbf"
          "data=/srv/a\r\nfast=True\r\nmemds=a:1,b:2",
          "/srv/a", "b:2");
    reads("data = /srv/a\rfast = on\rmemds = a:1, b:2\r", "/srv/a", "b:2");
    reads("data = \"/srv/a # b \" # ours\nfast = 'YES'\nmemds = \"a:1,b:2\"\n", "/srv/a # b ",
          "b:2");
    reads("data = /srv/a#b\t# ours\nfast = 1 #\nmemds =\xc2\xa0"
          "a:1,b:2\xc2\xa0\n",
          "/srv/a#b", "b:2");
    reads("data = it's \"fine\"\nfast = 1\nmemds = a:1 , b:2\n", "it's \"fine\"", "b:2");
    reads("data = 'a' and 'b'\nfast = 1\nmemds = a:1,b:2\n", "'a' and 'b'", "b:2");
}

void test_config_shared_by_daemons(void **state) {
    (void)state;
    const char text[] = "memds = a:1,b:2\nhttp-listen = 0.0.0.0:8000 # the router's\n"
                        "[ router ] # by itself\ndata = /srv/r\nfast = nonsense\n"
                        "[storage]\nfast = 1\ndata = /srv/s\n[canary]\ndata = /srv/c\n";
    struct daemon_options o;
    struct config_options v;
    daemon_of_file = "storage";
    reads(text, "/srv/s", "b:2");
    daemon_of_file = "router";
    assert_int_equal(parse(text, strlen(text), &o, &v), TC_EINVAL);
    assert_non_null(strstr(problem(&o), ":5: --fast is 'nonsense'"));
    daemon_options_deinit(&o);
    daemon_of_file = NULL;
    assert_int_equal(parse("[storag]\n", 9, &o, &v), TC_EINVAL);
    assert_non_null(strstr(problem(&o), ":1: 'storag' is not a valid section"));
    daemon_options_deinit(&o);
    assert_int_equal(parse("[storage]\nhtpt-listen = x\n", 26, &o, &v), TC_EINVAL);
    assert_non_null(strstr(problem(&o), ":2: 'htpt-listen' is not a known option"));
    daemon_options_deinit(&o);
}

void test_config_extra_nodes(void **state) {
    (void)state;
    const char text[] = "[storage]\nnode = storage-a\nmemds = a:1,b:2\nfast = 1\ndata = /srv/a\n"
                        "[storage-extra1]\ndata = /srv/extra\n[storage-extra2]\nfast = 0\n";
    struct daemon_options o;
    struct config_options v;
    daemon_of_file = "storage";
    reads(text, "/srv/a", "b:2");
    snprintf(node_flag, sizeof node_flag, "--node=storage-extra1");
    reads(text, "/srv/extra", "b:2");
    snprintf(node_flag, sizeof node_flag, "--node=storage-extra2");
    assert_int_equal(parse(text, strlen(text), &o, &v), TC_EINVAL);
    assert_non_null(strstr(problem(&o), "no section [storage-extra2] that sets `data`"));
    daemon_options_deinit(&o);
    snprintf(node_flag, sizeof node_flag, "--node=");
    daemon_of_file = NULL;
}

/* Expect this warning, or none if expected is NULL. */
static void expect_warning(const char *daemon, const char *text, const char *expected) {
    struct daemon_options o;
    struct config_options v;
    daemon_of_file = daemon;
    assert_int_equal(parse(text, strlen(text), &o, &v), TC_OK);
    daemon_of_file = NULL;
    tc_buf_append_u8(&o.warnings, 0);
    const char *warnings = (const char *)o.warnings.data;
    if (expected ? strstr(warnings, expected) == NULL : warnings[0] != 0)
        fail_msg("the warnings are '%s'", warnings);
    daemon_options_deinit(&o);
}

void test_config_misplaced_option(void **state) {
    (void)state;
    expect_warning(
        "storage", "[storage]\nauth = strict\n",
        ":2: 'auth' has no effect in [storage], because tercet-storage has no such option; move "
        "it below [router] or above the first section\n");
    expect_warning("router", "[gac]\nmemds = a:1\n", ":2: 'memds' has no effect in [gac]");
    expect_warning("router", "auth = strict\n[storage]\nmemds = a:1\ndata = /srv\n", NULL);
    expect_warning("canary", "[storage]\nauth = strict\n", NULL);
}

static void says(const char *text, size_t len, const char *problem) {
    struct daemon_options o;
    struct config_options v;
    assert_int_equal(parse(text, len, &o, &v), TC_EINVAL);
    tc_buf_append_u8(&o.problem, 0);
    if (strstr((const char *)o.problem.data, problem) == NULL)
        fail_msg("'%s' does not say '%s'", (const char *)o.problem.data, problem);
    daemon_options_deinit(&o);
}

#define SAYS(text, problem) says(text, sizeof(text) - 1, problem)

void test_config_rejects_invalid_files(void **state) {
    (void)state;
    static const char utf16[] = "\xff\xfe"
                                "d\0a\0t\0a\0=\0x\0";
    SAYS(utf16, "save it as UTF-8");
    SAYS("data = /a\r\n\r\nnonsense = 1\r\n", ":3: 'nonsense' is not a known option");
    SAYS("memds = a:1 b:2\n", "HOST:PORT");
    SAYS("memds = \"\"\n", "HOST:PORT");
}
