#include "tests.h"

#include "daemon/daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TEST_OPTIONS(X)                                                                            \
    X(STRING, config, "", 0, 4096, "file", "further options")                                      \
    X(U64, cache_bytes, "1M", 1024, 1 << 30, "bytes", "memory for pages")                          \
    X(BOOL, fast, "false", 0, 0, "", "skip nothing")                                               \
    X(DURATION, interval_ms, "1s", 10, 3600000, "ms", "time between probes")                       \
    X(STRING, name, "none", 1, 8, "name", "a name")                                                \
    X(ADDRS, routers, "", 1, 3, "host:port,...", "routers to call")                                \
    X(ALIAS, pause_ms, "interval_ms", 0, 0, "", "")                                                \
    X(ALIAS, hasty, "fast", 0, 0, "", "")

DAEMON_OPTIONS(test_options, "Test", TEST_OPTIONS)

static tc_err parse(struct daemon_options *o, struct test_options *v, const char *const *args,
                    char **env) {
    char *argv[16];
    int argc = 0;
    for (; args[argc]; argc++)
        argv[argc] = (char *)(uintptr_t)args[argc];
    *o = (struct daemon_options){0};
    daemon_options_add(o, test_options_table(), v);
    return daemon_options_parse(o, argc, argv, env, NULL);
}

#define ARGS(...) ((const char *const[]){"prog", __VA_ARGS__, NULL})

void test_options_defaults(void **state) {
    (void)state;
    struct daemon_options o;
    struct test_options v;
    assert_int_equal(parse(&o, &v, (const char *const[]){"prog", NULL}, NULL), TC_OK);
    assert_int_equal(v.cache_bytes, 1 << 20);
    assert_int_equal(v.interval_ms, 1000);
    assert_false(v.fast);
    assert_string_equal(v.name, "none");
    assert_int_equal(v.routers.count, 0);
    daemon_options_deinit(&o);
}

void test_options_precedence(void **state) {
    (void)state;
    char path[] = "/tmp/tercet-options-XXXXXX";
    int fd = mkstemp(path);
    static const char text[] = "# a comment\nname = file\ninterval-ms = 2m\r\n\n"
                               "routers=a:1, \ncache_bytes = 2K";
    assert_true(fd >= 0 && write(fd, text, sizeof text - 1) == (ssize_t)sizeof text - 1);
    close(fd);
    char env_name[] = "TERCET_NAME=env", env_cache[] = "TERCET_CACHE_BYTES=3K";
    char env_other[] = "TERCET_UNKNOWN=1";
    char *env[] = {env_name, env_cache, env_other, NULL};
    struct daemon_options o;
    struct test_options v;
    /* The file's "a:1," is rejected, because a comma must be followed by another address. */
    assert_int_equal(parse(&o, &v, ARGS("--config", path), env), TC_EINVAL);
    assert_non_null(strstr((const char *)o.problem.data, "HOST:PORT"));
    daemon_options_deinit(&o);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs("name = file\ninterval-ms = 2m\nfast = yes\ncache_bytes = 2K\n", f);
    fclose(f);
    assert_int_equal(parse(&o, &v, ARGS("--cache-bytes=4K", "--config", path), env), TC_OK);
    assert_int_equal(v.cache_bytes, 4096);   /* flag */
    assert_string_equal(v.name, "env");      /* environment over file */
    assert_int_equal(v.interval_ms, 120000); /* file over default */
    assert_true(v.fast);
    daemon_options_deinit(&o);
    assert_int_equal(parse(&o, &v, ARGS("--no-fast", "--config", path), NULL), TC_OK);
    assert_false(v.fast);
    assert_string_equal(v.name, "file");
    daemon_options_deinit(&o);
    unlink(path);
}

static void expect_rejected(const char *const *args, const char *says) {
    struct daemon_options o;
    struct test_options v;
    assert_int_equal(parse(&o, &v, args, NULL), TC_EINVAL);
    tc_buf_append_u8(&o.problem, 0);
    if (strstr((const char *)o.problem.data, says) == NULL)
        fail_msg("'%s' does not say '%s'", (const char *)o.problem.data, says);
    daemon_options_deinit(&o);
}

void test_options_rejects_invalid_values(void **state) {
    (void)state;
    expect_rejected(ARGS("--nonsense"), "unknown option '--nonsense'");
    expect_rejected(ARGS("stray"), "unknown option 'stray'");
    expect_rejected(ARGS("--name"), "needs a value");
    expect_rejected(ARGS("--name", "123456789"), "1 to 8 bytes");
    expect_rejected(ARGS("--name="), "1 to 8 bytes");
    expect_rejected(ARGS("--cache-bytes", "1"), "1024 to 1073741824");
    expect_rejected(ARGS("--cache-bytes", "2G"), "1024 to 1073741824");
    expect_rejected(ARGS("--cache-bytes", "99999999999999999999"), "must be a number");
    expect_rejected(ARGS("--cache-bytes", "-5"), "must be a number");
    expect_rejected(ARGS("--interval-ms", "5 s"), "duration");
    expect_rejected(ARGS("--interval-ms", "2h"), "10 to 3600000 ms");
    expect_rejected(ARGS("--fast=maybe"), "true or false");
    expect_rejected(ARGS("--routers", "a"), "HOST:PORT");
    expect_rejected(ARGS("--routers", "a:1,b:2,c:3,d:4"), "HOST:PORT");
    expect_rejected(ARGS("--routers", "a:65536"), "HOST:PORT");
    expect_rejected(ARGS("--routers", ":1"), "HOST:PORT");
    expect_rejected(ARGS("--routers", ""), "HOST:PORT");
    expect_rejected(ARGS("--config", "/nonexistent/x"), "cannot read");
}

void test_options_help_and_list(void **state) {
    (void)state;
    struct daemon_options o;
    struct test_options v;
    assert_int_equal(parse(&o, &v, ARGS("--routers", "a:1,[::1]:2"), NULL), TC_OK);
    assert_int_equal(v.routers.count, 2);
    assert_string_equal(v.routers.items[1], "[::1]:2");
    struct tc_buf text = {0};
    daemon_options_help(&o, &text);
    daemon_options_list(&o, &text);
    tc_buf_append_u8(&text, 0);
    assert_non_null(strstr((const char *)text.data, "--cache-bytes bytes"));
    assert_non_null(strstr((const char *)text.data, "default 1s; 10 to 3600000 ms"));
    assert_non_null(
        strstr((const char *)text.data, "interval-ms\tduration\t1s\t10\t3600000\tms\t"));
    tc_buf_deinit(&text);
    daemon_options_deinit(&o);
}

static void expect_interval(const char *const *args, char **env, uint64_t interval_ms) {
    struct daemon_options o;
    struct test_options v;
    assert_int_equal(parse(&o, &v, args, env), TC_OK);
    assert_int_equal(v.interval_ms, interval_ms);
    daemon_options_deinit(&o);
}

void test_options_alias_sets_its_target(void **state) {
    (void)state;
    char path[] = "/tmp/tercet-options-XXXXXX";
    int fd = mkstemp(path);
    static const char text[] = "pause-ms = 2s\n";
    assert_true(fd >= 0 && write(fd, text, sizeof text - 1) == (ssize_t)sizeof text - 1);
    close(fd);
    char old_name[] = "TERCET_PAUSE_MS=3s", new_name[] = "TERCET_INTERVAL_MS=4s";
    char *old_env[] = {old_name, NULL}, *new_env[] = {new_name, NULL};
    expect_interval(ARGS("--config", path), NULL, 2000);
    expect_interval(ARGS("--config", path), old_env, 3000);
    /* The source decides which value wins, whichever name each source uses. */
    expect_interval(ARGS("--config", path), new_env, 4000);
    expect_interval(ARGS("--pause-ms", "5s"), new_env, 5000);
    expect_interval(ARGS("--interval-ms=6s"), old_env, 6000);
    /* Within the environment, the current name wins in either order. */
    expect_interval(ARGS("--config", path), (char *[]){old_name, new_name, NULL}, 4000);
    expect_interval(ARGS("--config", path), (char *[]){new_name, old_name, NULL}, 4000);
    unlink(path);
    expect_rejected(ARGS("--pause-ms", "2h"), "10 to 3600000 ms");

    struct daemon_options o;
    struct test_options v;
    assert_int_equal(parse(&o, &v, ARGS("--hasty"), NULL), TC_OK);
    assert_true(v.fast);
    daemon_options_deinit(&o);
    assert_int_equal(parse(&o, &v, ARGS("--fast", "--no-hasty"), NULL), TC_OK);
    assert_false(v.fast);
    daemon_options_deinit(&o);
}

void test_options_alias_is_listed_as_deprecated(void **state) {
    (void)state;
    struct daemon_options o = {0};
    struct test_options v;
    struct tc_buf text = {0};
    daemon_options_add(&o, test_options_table(), &v);
    daemon_options_help(&o, &text);
    daemon_options_list(&o, &text);
    tc_buf_append_u8(&text, 0);
    assert_non_null(strstr((const char *)text.data, "  deprecated alias of --fast\n"));
    assert_non_null(strstr((const char *)text.data, "\npause-ms\tduration\t1s\t10\t3600000\tms\t"
                                                    "deprecated alias of --interval-ms\n"));
    tc_buf_deinit(&text);
    daemon_options_deinit(&o);
}
