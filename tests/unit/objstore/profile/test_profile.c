/* Tests of AWS profiles. The processes are real, and the files and the clock are simulated. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "env/sim/sim.h"
#include "objstore/profile_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define SECOND_NS   UINT64_C(1000000000)
#define START_S     UINT64_C(1893456000) /* 2030-01-01T00:00:00Z */
#define CREDENTIALS "credentials"
#define CONFIG      "config"
#define KEY(id)     "aws_access_key_id = " id "\naws_secret_access_key = secret-" id "\n"
#define OUTPUT(id, more)                                                                           \
    "{\"Version\": 1, \"AccessKeyId\": \"" id "\", \"SecretAccessKey\": \"secret-" id "\"" more "}"
#define UNTIL(time) ", \"SessionToken\": \"hush\", \"Expiration\": \"2030-01-01T" time "Z\""
#define SCRIPT      "[profile p]\ncredential_process = sh -c 'eval \"$SCRIPT\"' --password=hush\n"

static struct {
    struct sim_fs *disk;
    struct sim_clock clock;
    struct objstore_profile *profile;
    struct tc_buf why;
    unsigned reports;
} world;

static void write_file(const char *path, const char *text) {
    struct tc_file *f = NULL;
    assert_int_equal(tc_fs_open(sim_fs_fs(world.disk), path, TC_FS_CREATE, &f), TC_OK);
    assert_int_equal(tc_file_truncate(f, 0), TC_OK);
    if (text[0])
        assert_int_equal(tc_file_write_at(f, 0, text, strlen(text)), TC_OK);
    tc_file_close(f);
}

static int set_up(void **state) {
    (void)state;
    clearenv();
    setenv("PATH", "/usr/bin:/bin", 1);
    setenv("AWS_SHARED_CREDENTIALS_FILE", CREDENTIALS, 1);
    setenv("AWS_CONFIG_FILE", CONFIG, 1);
    memset(&world, 0, sizeof world);
    world.disk = sim_fs_new(1);
    sim_clock_init(&world.clock, SECOND_NS, START_S * SECOND_NS);
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    objstore_profile_free(world.profile);
    tc_buf_deinit(&world.why);
    sim_fs_free(world.disk);
    return waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD ? 0 : -1;
}

static const char *variable(const char *name) {
    return getenv(name);
}

static void count_report(void *user, const char *why, uint64_t left_s) {
    (void)user, (void)why, (void)left_s;
    world.reports++;
}

static struct objstore_profile *open_profile(const char *name) {
    const struct objstore_profile_config config = {.fs = sim_fs_fs(world.disk),
                                                   .clock = &world.clock.clock,
                                                   .name = name,
                                                   .variable = variable,
                                                   .report = count_report};
    objstore_profile_free(world.profile);
    tc_buf_clear(&world.why);
    world.profile = objstore_profile_open(&config, &world.why);
    tc_buf_append_u8(&world.why, 0);
    return world.profile;
}

static void assert_says(const char *text, const char *part) {
    if (!strstr(text, part) || strstr(text, "secret-") || strstr(text, "hush"))
        fail_msg("\"%s\" lacks \"%s\", or has a secret", text, part);
}

static void assert_key(const char *name, const char *id) {
    if (!open_profile(name))
        fail_msg("%s", (const char *)world.why.data);
    assert_string_equal(world.profile->key.id, id);
}

static void assert_rejected(const char *name, const char *part) {
    assert_null(open_profile(name));
    assert_says((const char *)world.why.data, part);
}

static tc_err refresh_after(uint64_t seconds, bool rejected) {
    world.clock.now_ns += seconds * SECOND_NS;
    return objstore_profile_refresh(world.profile, rejected);
}

/* Refresh until the process has been collected. The clock advances only once it has exited, so that
 * a slow machine changes nothing. */
static tc_err finish_process(tc_err err) {
    siginfo_t info;
    while (waitid(P_ALL, 0, &info, WEXITED | WNOWAIT) == 0) {
        world.clock.now_ns += SECOND_NS / 100;
        err = refresh_after(0, false);
    }
    return err;
}

static tc_err run_script(const char *script, uint64_t after_s, bool rejected) {
    setenv("SCRIPT", script, 1);
    return finish_process(refresh_after(after_s, rejected));
}

static void open_script(void) {
    write_file(CONFIG, SCRIPT);
    assert_key("p", "");
}

/* ---- files */

static void test_files_as_people_save_them(void **state) {
    (void)state;
    static const char *const TEXTS[] = {
        "[p]\naws_access_key_id=a\naws_secret_access_key=s/+=",
        "\xef\xbb\xbf[p]\r\naws_access_key_id = a\r\naws_secret_access_key = s/+=\r\n",
        "[p]\raws_access_key_id = a\raws_secret_access_key = s/+=\r",
        "# x\n\n [ p ] ; x\n\tAWS_ACCESS_KEY_ID : a \n  ; x\n\tAws_Secret_Access_Key=\"s/+=\"\n",
        "[p]\naws_access_key_id = a # old: b\naws_secret_access_key = 's/+=' ; new\n",
        "[p]\naws_access_key_id=a\ns3 =\n  aws_access_key_id=b\n\n  "
        "x=y\naws_secret_access_key=s/+=",
        "[q]\nnonsense\n[p]\naws_access_key_id=a\naws_secret_access_key=s/+=\n[pp]\n" KEY("b"),
    };
    for (size_t i = 0; i < sizeof TEXTS / sizeof *TEXTS; i++) {
        write_file(CREDENTIALS, TEXTS[i]);
        assert_key("p", "a");
        assert_string_equal(world.profile->key.secret, "s/+=");
    }
}

static void test_mistakes_are_named(void **state) {
    (void)state;
    static const char *const CASES[][3] = {
        {"", "", "the profile p is in neither credentials nor config"},
        {"[profile p]\n" KEY("a"), "", "must be [p]"},
        {"", "[p]\n" KEY("a"), "must be [profile p]"},
        {"", "[profile p]\nregion = r\n", "neither aws_access_key_id nor credential_process"},
        {"[p]\naws_access_key_id = a\n", "", "needs both"},
        {KEY("a"), "", "credentials: line 1: the file must begin with a header"},
        {"", "\r\n[profile p\r\n", "config: line 2: the header has no closing bracket"},
        {"[p]\n" KEY("a") "hush\n", "", "line 4: a setting must have the form"},
        {"[p]\n" KEY("a") "[p]\n" KEY("b"), "", "line 5: aws_access_key_id is set twice"},
        {"[p]\noutput = json\n " KEY("a"), "", "line 3: the indentation"},
        {"[p]\naws_session_token = hush\xc2\xa0\n", "", "not ASCII"},
        {"[p]\nregion\xc2\xa0= r\n", "", "line 2: the name contains"},
        {"[p]\n" KEY("a"), "[profile p]\nrole_arn = arn:aws:iam::1:role/r\n",
         "`credential_process = aws configure export-credentials --profile p --format process`"},
        {"", "[profile p]\nsso_session = s\nsso_role_name = r\n", "uses SSO"},
        {"", "[profile p]\nlogin_session = arn\n", "uses login_session"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        write_file(CREDENTIALS, CASES[i][0]);
        write_file(CONFIG, CASES[i][1]);
        assert_rejected("p", CASES[i][2]);
    }
    struct profile_section section;
    tc_buf_clear(&world.why);
    assert_false(profile__parse(TC_SLICE_LIT("\xff\xfe[\0p\0]\0"), PROFILE_CONFIG, "p", &section,
                                &world.why));
    tc_buf_append_u8(&world.why, 0);
    assert_says((const char *)world.why.data, "UTF-16");
}

static void test_order_within_a_profile(void **state) {
    (void)state;
    setenv("HOME", "/home/me", 1);
    write_file(CONFIG, "[profile \"my work\"]\nregion = r1\nca_bundle = ~/my ca.pem\ns3 =\n"
                       "  region = r2\n" KEY("a") "[sso-session my work]\nsso_role_name = x\n");
    assert_key("my work", "a");
    assert_string_equal(world.profile->region, "r1");
    assert_string_equal(world.profile->ca_bundle, "/home/me/my ca.pem");
    write_file(CONFIG, SCRIPT "region = r1\naws_session_token = other\n" KEY("a"));
    assert_int_equal(open_profile("p")->source, OBJSTORE_KEY_PROCESS);
    write_file(CREDENTIALS, "[p]\nregion = r3\n" KEY("b"));
    assert_key("p", "b");
    assert_string_equal(world.profile->key.token, "");
    assert_string_equal(world.profile->region, "r3");
}

static void test_order_without_a_name(void **state) {
    (void)state;
    assert_int_equal(open_profile(NULL)->source, OBJSTORE_KEY_NONE);
    write_file(CONFIG, "[default]\nregion = r\n");
    setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "token", 1);
    assert_int_equal(open_profile("")->source, OBJSTORE_KEY_ROLE);
    assert_string_equal(world.profile->region, "r");
    assert_int_equal(refresh_after(0, false), TC_EAUTH);
    assert_says(world.profile->problem, "AWS_ROLE_ARN");
    write_file(CREDENTIALS, "[default]\n" KEY("a") "[p]\n" KEY("b"));
    assert_key(NULL, "a");
    setenv("AWS_PROFILE", "typo", 1);
    assert_rejected(NULL, "the profile typo");
    setenv("AWS_PROFILE", "p", 1);
    assert_key(NULL, "b");
    setenv("AWS_ACCESS_KEY_ID", "c", 1);
    assert_rejected(NULL, "AWS_SECRET_ACCESS_KEY must be set too");
    setenv("AWS_SECRET_ACCESS_KEY", "secret-c\r", 1);
    assert_rejected(NULL, "AWS_SECRET_ACCESS_KEY must be one line");
    setenv("AWS_SECRET_ACCESS_KEY", "secret-c", 1);
    setenv("AWS_SESSION_TOKEN", "hush", 1);
    assert_key(NULL, "c");
    assert_string_equal(world.profile->key.token, "hush");
    assert_key("default", "a");
    assert_string_equal(world.profile->key.token, "");
}

static void test_a_rewritten_file(void **state) {
    (void)state;
    write_file(CREDENTIALS, "[p]\naws_session_token = hush\n" KEY("a"));
    write_file(CONFIG, "[profile p]\n" KEY("other"));
    assert_key("p", "a");
    static const char *const PARTIAL[] = {"", "[p", "[p]\naws_access_key_id = b\n"};
    for (size_t i = 0; i < sizeof PARTIAL / sizeof *PARTIAL; i++) {
        write_file(CREDENTIALS, PARTIAL[i]);
        assert_int_equal(refresh_after(1, false), TC_OK);
        assert_string_equal(world.profile->key.id, "a");
    }
    assert_says(world.profile->problem, "needs both");
    write_file(CREDENTIALS, "[p]\n" KEY("b"));
    assert_int_equal(refresh_after(1, false), TC_OK);
    assert_string_equal(world.profile->key.id, "b");
    assert_string_equal(world.profile->key.token, "");
    assert_string_equal(world.profile->problem, "");

    write_file(CREDENTIALS, "");
    write_file(CONFIG, SCRIPT);
    assert_int_equal(run_script("echo '" OUTPUT("c", "") "'", 0, true), TC_OK);
    assert_string_equal(world.profile->key.id, "c");
}

/* ---- processes */

static void test_words(void **state) {
    (void)state;
    static const char *const CASES[][2] = {
        {"a  b\t$c ~ #d", "a|b|$c|~|#d|"},
        {"\"/a b/c\" '' x'y z'\\ w", "/a b/c||xy z w|"},
        {"\"a\\\"\\\\\\n\" 'b\\'", "a\"\\\\n|b\\|"},
        {"\r\n  a \\\r\n # x\n  b", "a|b|"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        tc_buf_clear(&world.why);
        size_t count = profile__split(tc_slice_str(CASES[i][0]), &world.why);
        for (size_t at = 0; at < world.why.len; at++)
            if (world.why.data[at] == 0)
                world.why.data[at] = '|', count--;
        tc_buf_append_u8(&world.why, 0);
        assert_string_equal((const char *)world.why.data, CASES[i][1]);
        assert_int_equal(count, 0);
    }
}

static void test_expirations(void **state) {
    (void)state;
    static const char *const OUTPUTS[] = {
        OUTPUT("a", UNTIL("00:00:00.999")),
        OUTPUT("a", ", \"Expiration\": \"2030-01-01T02:00:00+02:00\", \"SessionToken\": null"),
        "\xef\xbb\xbf" OUTPUT("a", ", \"Expiration\": \"2030-01-01 00:00:00+00:00\"") "\r\n",
    };
    for (size_t i = 0; i < sizeof OUTPUTS / sizeof *OUTPUTS; i++) {
        struct archive_key key;
        int64_t expiration_s = 0;
        assert_null(role__parse_process(tc_slice_str(OUTPUTS[i]), &key, &expiration_s));
        assert_int_equal(expiration_s, START_S);
    }
}

static void test_renewal(void **state) {
    (void)state;
    open_script();
    assert_int_equal(run_script("echo '" OUTPUT("a", UNTIL("01:00:00")) "'", 0, false), TC_OK);
    assert_string_equal(world.profile->key.token, "hush");
    assert_int_equal(run_script("exit 3", 2690, false), TC_OK);
    assert_int_equal(world.reports, 0);
    assert_int_equal(run_script("exit 3", 20, false), TC_OK);
    assert_int_equal(run_script("exit 3", 20, false), TC_OK);
    assert_int_equal(world.reports, 1);
    assert_int_equal(run_script("exit 3", 20, false), TC_OK);
    assert_int_equal(world.reports, 2);
    assert_string_equal(world.profile->key.id, "a");
    assert_int_equal(run_script("exit 3", 900, false), TC_EUNAVAILABLE);

    assert_int_equal(run_script("echo '" OUTPUT("b", "") "'", 2, false), TC_OK);
    assert_string_equal(world.profile->problem, "");
    assert_int_equal(run_script("echo '" OUTPUT("c", "") "'", 1, true), TC_OK);
    assert_int_equal(run_script("echo '" OUTPUT("c", "") "'", 86400, false), TC_OK);
    assert_string_equal(world.profile->key.id, "b");
    assert_int_equal(run_script("echo '" OUTPUT("c", "") "'", 0, true), TC_OK);
    assert_string_equal(world.profile->key.id, "c");
}

static void test_failing_processes(void **state) {
    (void)state;
    static const char *const CASES[][2] = {
        {"printf '1\\n2\\n\\n3\\nsign in' >&2; exit 7", "sh exited with status 7: 2: 3: sign in"},
        {"seq 9999 >&2; exit 1", "status 1: 9997: 9998: 9999"},
        {"echo no vault >&2; exit 127", "run sh: a program was not found (status 127): no vault"},
        {"kill -9 $$", "sh was ended by signal 9"},
        {"echo Welcome '" OUTPUT("a", "") "'", "no valid JSON object"},
        {"echo '" OUTPUT("a", "") "' >&2", "(a line that may hold a key)"},
        {"echo '" OUTPUT("a", "") "'; echo + s=secret-a >&2; exit 1", "may hold a key"},
        {"echo '{\"Version\": 2}'", "no valid Version"},
        {"echo '{\"Version\": 1, \"AccessKeyId\": \"a\"}'", "no valid SecretAccessKey"},
        {"printf %s '" OUTPUT("a", ", \"SessionToken\": \"x\\r\\ny\"") "'",
         "no valid SessionToken"},
        {"echo '" OUTPUT("a", ", \"Expiration\": 1893459600") "'", "no valid Expiration"},
        {"echo '" OUTPUT("a", UNTIL("00:00:00")) "'", "expired credentials"},
        {"seq 9999", "printed 32768 bytes or more"},
    };
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        open_script();
        assert_int_equal(run_script(CASES[i][0], 0, false), TC_EUNAVAILABLE);
        assert_says(world.profile->problem, CASES[i][1]);
    }
    static const char *const COMMANDS[][2] = {
        {"[default]\ncredential_process = ~/keys hush\n", "write the full path"},
        {"[default]\ncredential_process = PASSWORD=hush keys\n", "put env before"},
        {"[default]\ncredential_process = /bin/sh -c 'exit 127'\n", "sh exited with status 127"},
        {"[default]\ncredential_process = keys 'hush\n", "closing quotation mark"},
    };
    for (size_t i = 0; i < sizeof COMMANDS / sizeof *COMMANDS; i++) {
        write_file(CONFIG, COMMANDS[i][0]);
        assert_key(NULL, "");
        assert_int_equal(finish_process(refresh_after(0, false)), TC_EUNAVAILABLE);
        assert_says(world.profile->problem, COMMANDS[i][1]);
    }
}

static void test_a_hanging_process_blocks_nothing(void **state) {
    (void)state;
    open_script();
    assert_int_equal(run_script("echo '" OUTPUT("a", UNTIL("01:00:00")) "'", 0, false), TC_OK);
    setenv("SCRIPT", "exec sleep 1000", 1);
    assert_int_equal(refresh_after(2800, false), TC_OK);
    assert_int_equal(refresh_after(OBJSTORE_PROCESS_TIMEOUT_S - 1, false), TC_OK);
    assert_int_equal(world.reports, 0);
    assert_int_equal(refresh_after(1, false), TC_OK);
    assert_says(world.profile->problem, "sh did not finish in 60 s");
    assert_string_equal(world.profile->key.id, "a");
    assert_int_equal(refresh_after(900, false), TC_EBUSY); /* tear_down checks that it is killed */
}

static void test_a_process_inherits_no_descriptor(void **state) {
    (void)state;
    const int fd = open("/dev/null", O_RDONLY);
    assert_int_equal(dup2(fd, 99), 99);
    open_script();
    assert_int_equal(
        run_script("test -e /dev/fd/1 -a ! -e /dev/fd/99 && echo '" OUTPUT("a", "") "'", 0, false),
        TC_OK);
    close(99);
    close(fd);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(test_files_as_people_save_them),
        TEST(test_mistakes_are_named),
        TEST(test_order_within_a_profile),
        TEST(test_order_without_a_name),
        TEST(test_a_rewritten_file),
        TEST(test_words),
        TEST(test_expirations),
        TEST(test_renewal),
        TEST(test_failing_processes),
        TEST(test_a_hanging_process_blocks_nothing),
        TEST(test_a_process_inherits_no_descriptor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
