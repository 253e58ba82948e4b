/* Tests of reloading options at run time, and of the machine checks of --check-config. */
#include "tests.h"

#include "daemon/config/check.h"
#include "daemon/config/reload.h"
#include "daemon/listen.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RELOAD_OPTIONS(X)                                                                          \
    X(STRING, keys, "a", 0, 100, "text", "live")                                                   \
    X(ADDRS, friends, "", 0, 4, "host:port,...", "live")                                           \
    X(U64, size, "1", 0, 100, "n", "takes a restart")                                              \
    X(STRING, config, "", 0, 400, "file", "more options")                                          \
    X(STRING, data, "", 0, 400, "directory", "files")                                              \
    X(ADDRS, test_listen, "", 0, 1, "host:port", "served here")

DAEMON_OPTIONS(reload_options, "Reload", RELOAD_OPTIONS)

static void write_file(const char *path, const char *text) {
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

static void says(const struct tc_buf *b, const char *text) {
    assert_int_equal(b->len, strlen(text));
    assert_memory_equal(b->len ? (const char *)b->data : "", text, b->len);
}

void test_reload(void **state) {
    (void)state;
    static const char *const live[] = {"keys", "friends", NULL};
    struct reload_options o;
    struct daemon_options parse = {0};
    char path[64], arg[96];
    snprintf(path, sizeof path, "/tmp/tercet-reload-%d", getpid());
    snprintf(arg, sizeof arg, "--config=%s", path);
    char *argv[] = {(char *)(uintptr_t)"x", arg, NULL};
    write_file(path, "keys = one\nfriends = h:1\nsize = 7\n");
    daemon_options_add(&parse, reload_options_table(), &o);
    assert_int_equal(daemon_options_parse(&parse, 2, argv, NULL, NULL), TC_OK);
    const char *old = o.keys;

    struct daemon_reload r = {0};
    assert_int_equal(daemon_options_reload(&parse, 2, argv, NULL, NULL, live, &r), TC_OK);
    says(&r.changed, "");
    says(&r.waiting, "");
    assert_ptr_equal(o.keys, old);

    write_file(path, "keys = two\nfriends = h:1,i:2\nsize = 8\n");
    assert_int_equal(daemon_options_reload(&parse, 2, argv, NULL, NULL, live, &r), TC_OK);
    says(&r.changed, "--keys,--friends");
    says(&r.waiting, "--size");
    assert_string_equal(o.keys, "two");
    assert_string_equal(old, "one"); /* the old string must stay valid */
    assert_int_equal(o.friends.count, 2);
    assert_string_equal(o.friends.items[1], "i:2");
    assert_int_equal(o.size, 7);
    daemon_reload_deinit(&r);
    r = (struct daemon_reload){0};

    write_file(path, "keys = three\nsize = 101\n");
    assert_int_equal(daemon_options_reload(&parse, 2, argv, NULL, NULL, live, &r), TC_EINVAL);
    assert_non_null(memmem(r.problem.data, r.problem.len, "--size", 6));
    assert_string_equal(o.keys, "two");
    daemon_reload_deinit(&r);
    daemon_options_deinit(&parse);
    unlink(path);
}

/* Return true if the daemon would start. *ret_problem receives the findings. */
static bool would_start(const char *arg, bool keeps_files, struct tc_buf *ret_problem) {
    struct reload_options o;
    struct daemon_options parse = {0};
    struct tc_buf warning = {0};
    char *argv[] = {(char *)(uintptr_t)"x", (char *)(uintptr_t)arg, NULL};
    daemon_options_add(&parse, reload_options_table(), &o);
    assert_int_equal(daemon_options_parse(&parse, 2, argv, NULL, NULL), TC_OK);
    tc_buf_clear(ret_problem);
    tc_err err = daemon_check_machine(&parse, keeps_files, ret_problem, &warning);
    tc_buf_append_slice(ret_problem, tc_buf_slice(&warning));
    tc_buf_append_u8(ret_problem, 0);
    tc_buf_deinit(&warning);
    daemon_options_deinit(&parse);
    return err == TC_OK;
}

void test_check_machine(void **state) {
    (void)state;
    struct tc_buf why = {0};
    assert_true(would_start("--test-listen=127.0.0.1:0", true, &why));
    assert_true(would_start("--test-listen=localhost:1", true, &why));
    assert_true(would_start("--test-listen=0.0.0.0:65535", true, &why));
    assert_string_equal((char *)why.data, "");
    assert_false(would_start("--test-listen=no-such-host.invalid:7000", true, &why));
    assert_non_null(strstr((char *)why.data, "--test-listen: 'no-such-host.invalid:7000': "));
    assert_true(would_start("--test-listen=192.0.2.1:7000", true, &why));
    assert_non_null(strstr((char *)why.data, "this machine has no such address"));
    assert_true(would_start("--friends=no-such-host.invalid:7000", true, &why));
    assert_non_null(strstr((char *)why.data, "--friends: "));
    assert_true(would_start("--data=/tmp/tercet-made-at-the-start", true, &why));
    assert_false(would_start("--data=/no/such/folder", true, &why));
    assert_non_null(strstr((char *)why.data, "cannot be created in '/no/such'"));
    assert_true(would_start("--data=/no/such/folder", false, &why));
    assert_false(would_start("--data=/dev/null", true, &why));
    tc_buf_deinit(&why);
}

void test_listen(void **state) {
    (void)state;
    char host[64];
    uint16_t port = 0;
    assert_int_equal(daemon_listen_numeric("localhost:70", host, &port, NULL), TC_OK);
    assert_string_equal(host, "127.0.0.1");
    assert_int_equal(port, 70);
    assert_int_equal(daemon_listen_numeric("[::1]:71", host, &port, NULL), TC_OK);
    assert_string_equal(host, "::1");
    assert_int_equal(port, 71);
    assert_int_equal(daemon_listen_numeric("nothing", host, &port, NULL), TC_EINVAL);
}
