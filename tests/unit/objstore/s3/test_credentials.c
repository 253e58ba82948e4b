#include "test_s3.h"

#include "env/sim/sim.h"
#include "objstore/credentials.h"

#include <string.h>

#define FILE_TEXT                                                                                  \
    "# written by a tool\n[default]\naws_access_key_id = first\naws_secret_access_key=one=1\r\n\n" \
    "[profile other]\n  aws_access_key_id=second\n; no\naws_session_token = t/+=\n"                \
    "aws_secret_access_key = two\nregion = x\n[half]\naws_access_key_id = third\n"

void test_credentials_text(void **state) {
    (void)state;
    struct archive_key k;
    struct tc_slice text = TC_SLICE_LIT(FILE_TEXT);
    assert_true(objstore_credentials_parse(text, "default", &k));
    assert_string_equal(k.id, "first");
    assert_string_equal(k.secret, "one=1");
    assert_string_equal(k.token, "");
    assert_true(objstore_credentials_parse(text, "other", &k));
    assert_string_equal(k.secret, "two");
    assert_string_equal(k.token, "t/+=");
    assert_false(objstore_credentials_parse(text, "half", &k));
    assert_false(objstore_credentials_parse(text, "none", &k));
}

static const char *const *variables; /* name, value, ... NULL */

static const char *variable(const char *name) {
    for (size_t i = 0; variables[i]; i += 2)
        if (strcmp(variables[i], name) == 0)
            return variables[i + 1];
    return NULL;
}

void write_text(struct tc_fs *fs, const char *path, const char *text) {
    struct tc_file *f = NULL;
    OK(tc_fs_open(fs, path, TC_FS_CREATE, &f));
    OK(tc_file_truncate(f, 0));
    OK(tc_file_write_at(f, 0, text, strlen(text)));
    tc_file_close(f);
}

void test_credentials_order(void **state) {
    (void)state;
    struct sim_fs *disk = sim_fs_new(1);
    struct sim_clock clock;
    sim_clock_init(&clock, 1, 1);
    write_text(sim_fs_fs(disk), "keys", FILE_TEXT);
    static const char *const NONE[] = {NULL};
    static const char *const ALL[] = {"AWS_ACCESS_KEY_ID",
                                      "env",
                                      "AWS_SECRET_ACCESS_KEY",
                                      "s",
                                      "AWS_SESSION_TOKEN",
                                      "session",
                                      "TERCET_S3_SESSION_TOKEN",
                                      "own session",
                                      "AWS_SHARED_CREDENTIALS_FILE",
                                      "keys",
                                      NULL};
    static const char *const SHARED[] = {
        "AWS_SHARED_CREDENTIALS_FILE", "keys",  "AWS_PROFILE", "other",
        "AWS_WEB_IDENTITY_TOKEN_FILE", "token", NULL};
    struct objstore_credentials c;
    struct objstore_credentials_config config = {
        .fs = sim_fs_fs(disk), .clock = &clock.clock, .variable = variable};
    variables = NONE;
    assert_int_equal(objstore_credentials_find(&config, &c), TC_EINVAL);
    variables = SHARED;
    OK(objstore_credentials_find(&config, &c));
    assert_string_equal(c.key.id, "second");
    assert_null(c.role);
    variables = ALL;
    OK(objstore_credentials_find(&config, &c));
    assert_string_equal(c.key.id, "env");
    assert_string_equal(c.key.token, "session");
    config.key_id = "own";
    config.secret = "s";
    OK(objstore_credentials_find(&config, &c));
    assert_string_equal(c.key.id, "own");
    assert_string_equal(c.key.token, "own session");
    config.file = "keys";
    OK(objstore_credentials_find(&config, &c));
    assert_string_equal(c.key.id, "first");
    config.profile = "half";
    assert_int_equal(objstore_credentials_find(&config, &c), TC_ENOTFOUND);
    config.file = "no such file";
    assert_int_equal(objstore_credentials_find(&config, &c), TC_ENOTFOUND);
    sim_fs_free(disk);
}

static const char *current_id(struct objstore_credentials *c) {
    OK(objstore_credentials_refresh(c));
    return c->key.id;
}

void test_credentials_file_is_read_again(void **state) {
    (void)state;
    struct sim_fs *disk = sim_fs_new(1);
    struct sim_clock clock;
    sim_clock_init(&clock, 1, 1);
    write_text(sim_fs_fs(disk), "keys",
               "[default]\naws_access_key_id=a\naws_secret_access_key=b\n");
    struct objstore_credentials c;
    struct objstore_credentials_config config = {
        .fs = sim_fs_fs(disk), .clock = &clock.clock, .file = "keys"};
    OK(objstore_credentials_find(&config, &c));
    /* Partly written. */
    write_text(sim_fs_fs(disk), "keys", "[default]\naws_access_key_id=new\naws_secret");
    clock.now_ns += 2000000000;
    assert_string_equal(current_id(&c), "a");
    write_text(sim_fs_fs(disk), "keys",
               "[default]\naws_access_key_id=new\naws_secret_access_key=b\n");
    assert_string_equal(current_id(&c), "a"); /* not reloaded yet */
    clock.now_ns += 2000000000;
    assert_string_equal(current_id(&c), "new");
    assert_false(objstore_credentials_reload(&c));
    write_text(sim_fs_fs(disk), "keys",
               "[default]\naws_access_key_id=newer\naws_secret_access_key=b\n");
    assert_true(objstore_credentials_reload(&c));
    objstore_credentials_wipe(&c);
    sim_fs_free(disk);
}
