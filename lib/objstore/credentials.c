#include "objstore/credentials.h"

#include "base/buf.h"

#include <stdio.h>

#define AGAIN_NS UINT64_C(1000000000)

/* ---- parsing */

static struct tc_slice trim(struct tc_slice s) {
    while (s.len > 0 && (s.data[0] == ' ' || s.data[0] == '\t'))
        s = tc_slice_from(s, 1);
    while (s.len > 0 &&
           (s.data[s.len - 1] == ' ' || s.data[s.len - 1] == '\t' || s.data[s.len - 1] == '\r'))
        s.len--;
    return s;
}

/* Also accept "[profile NAME]", the form that ~/.aws/config uses. */
static bool names(struct tc_slice line, const char *profile) {
    struct tc_slice name = trim(tc_slice_cut(&line, ']'));
    if (tc_slice_has_prefix(name, TC_SLICE_LIT("profile ")))
        name = trim(tc_slice_from(name, 8));
    return tc_slice_eq(name, tc_slice_str(profile));
}

static bool keep(struct tc_slice value, char *to, size_t cap) {
    if (value.len >= cap)
        return false;
    memcpy(to, value.data, value.len);
    to[value.len] = 0;
    return true;
}

static bool set(struct archive_key *k, struct tc_slice name, struct tc_slice value) {
    if (tc_slice_eq(name, TC_SLICE_LIT("aws_access_key_id")))
        return keep(value, k->id, sizeof k->id);
    if (tc_slice_eq(name, TC_SLICE_LIT("aws_secret_access_key")))
        return keep(value, k->secret, sizeof k->secret);
    if (tc_slice_eq(name, TC_SLICE_LIT("aws_session_token")))
        return keep(value, k->token, sizeof k->token);
    return true;
}

bool archive_credentials_parse(struct tc_slice text, const char *profile, struct archive_key *ret) {
    struct archive_key k = {0};
    bool ours = false, fits = true;
    if (tc_slice_has_prefix(text, TC_SLICE_LIT("\xef\xbb\xbf")))
        text = tc_slice_from(text, 3);
    while (text.len > 0 && fits) {
        struct tc_slice line = trim(tc_slice_cut(&text, '\n'));
        if (line.len == 0 || line.data[0] == '#' || line.data[0] == ';')
            continue;
        if (line.data[0] == '[') {
            ours = names(tc_slice_from(line, 1), profile);
        } else if (ours) {
            struct tc_slice name = trim(tc_slice_cut(&line, '='));
            fits = set(&k, name, trim(line));
        }
    }
    bool whole = fits && k.id[0] && k.secret[0];
    if (whole)
        *ret = k;
    explicit_bzero(&k, sizeof k);
    return whole;
}

/* ---- the file */

static tc_err read_file(const struct archive_credentials *c, struct archive_key *ret) {
    struct tc_file *f = NULL;
    struct tc_buf text = {0};
    uint64_t size = 0;
    TC_TRY(tc_fs_open(c->fs, c->file, TC_FS_READ_ONLY, &f));
    tc_err err = tc_file_size(f, &size);
    if (err == TC_OK && size > ARCHIVE_CREDENTIALS_FILE_BYTES_MAX)
        err = TC_EINVAL;
    if (err == TC_OK && size > 0)
        err = tc_file_read_at(f, 0, tc_buf_extend(&text, (size_t)size), (size_t)size);
    tc_file_close(f);
    if (err == TC_OK && !archive_credentials_parse(tc_buf_slice(&text), c->profile, ret))
        err = TC_ENOTFOUND;
    if (text.len > 0)
        explicit_bzero(text.data, text.len);
    tc_buf_deinit(&text);
    return err;
}

/* If the file is partly written or briefly missing, the previous key is kept. */
bool archive_credentials_reload(struct archive_credentials *c) {
    struct archive_key k = {0};
    if (!c->file[0])
        return false;
    c->read_ns = tc_clock_mono_ns(c->clock);
    bool other = read_file(c, &k) == TC_OK &&
                 (strcmp(k.id, c->key.id) != 0 || strcmp(k.secret, c->key.secret) != 0 ||
                  strcmp(k.token, c->key.token) != 0);
    if (other)
        c->key = k;
    explicit_bzero(&k, sizeof k);
    return other;
}

const struct archive_key *archive_credentials_now(struct archive_credentials *c) {
    if (c->file[0] && tc_clock_mono_ns(c->clock) - c->read_ns >= AGAIN_NS)
        (void)archive_credentials_reload(c);
    return &c->key;
}

void archive_credentials_wipe(struct archive_credentials *c) {
    explicit_bzero(&c->key, sizeof c->key);
}

/* ---- choosing the source */

static bool given(const char *text) {
    return text != NULL && text[0] != 0;
}

static const char *get_variable(const struct archive_credentials_config *config, const char *name) {
    return config->variable ? config->variable(name) : NULL;
}

static bool copy(const char *from, char *to, size_t cap) {
    return keep(tc_slice_str(given(from) ? from : ""), to, cap);
}

static tc_err fixed(struct archive_key *k, const char *id, const char *secret, const char *token) {
    bool fits = copy(id, k->id, sizeof k->id) && copy(secret, k->secret, sizeof k->secret) &&
                copy(token, k->token, sizeof k->token);
    return fits ? TC_OK : TC_EINVAL;
}

static tc_err from_file(struct archive_credentials *c, const char *file, const char *profile) {
    if (!copy(file, c->file, sizeof c->file) ||
        !copy(given(profile) ? profile : "default", c->profile, sizeof c->profile))
        return TC_EINVAL;
    c->read_ns = tc_clock_mono_ns(c->clock);
    return read_file(c, &c->key);
}

tc_err archive_credentials_find(const struct archive_credentials_config *config,
                                struct archive_credentials *ret) {
    *ret = (struct archive_credentials){.fs = config->fs, .clock = config->clock};
    const char *id = get_variable(config, "AWS_ACCESS_KEY_ID");
    const char *secret = get_variable(config, "AWS_SECRET_ACCESS_KEY");
    const char *file = get_variable(config, "AWS_SHARED_CREDENTIALS_FILE");
    if (given(config->file))
        return from_file(ret, config->file, config->profile);
    if (given(config->key_id) && given(config->secret))
        return fixed(&ret->key, config->key_id, config->secret,
                     get_variable(config, "TERCET_S3_SESSION_TOKEN"));
    if (given(id) && given(secret))
        return fixed(&ret->key, id, secret, get_variable(config, "AWS_SESSION_TOKEN"));
    if (given(file))
        return from_file(ret, file, get_variable(config, "AWS_PROFILE"));
    return TC_EINVAL;
}
