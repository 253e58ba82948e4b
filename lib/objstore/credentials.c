#include "objstore/credentials.h"

#include "crypto/secret.h"
#include "objstore/role.h"

#include <stdio.h>

#define RELOAD_INTERVAL_NS UINT64_C(1000000000)

/* The environment names one role for the process. With one cache, a store that is opened during an
 * outage of the provider has a key too. */
static struct objstore_role process_role = ROLE_INITIALIZER;

/* ---- parsing */

static struct tc_slice trim_blanks(struct tc_slice s) {
    while (s.len > 0 && (s.data[0] == ' ' || s.data[0] == '\t'))
        s = tc_slice_from(s, 1);
    while (s.len > 0 &&
           (s.data[s.len - 1] == ' ' || s.data[s.len - 1] == '\t' || s.data[s.len - 1] == '\r'))
        s.len--;
    return s;
}

/* Also accept "[profile NAME]", the form that ~/.aws/config uses. */
static bool is_profile_header(struct tc_slice line, const char *profile) {
    struct tc_slice name = trim_blanks(tc_slice_cut(&line, ']'));
    if (tc_slice_has_prefix(name, TC_SLICE_LIT("profile ")))
        name = trim_blanks(tc_slice_from(name, 8));
    return tc_slice_eq(name, tc_slice_str(profile));
}

static bool copy_value(struct tc_slice value, char *to, size_t cap) {
    if (value.len >= cap)
        return false;
    memcpy(to, value.data, value.len);
    to[value.len] = 0;
    return true;
}

static bool set_key_field(struct archive_key *k, struct tc_slice name, struct tc_slice value) {
    if (tc_slice_eq(name, TC_SLICE_LIT("aws_access_key_id")))
        return copy_value(value, k->id, sizeof k->id);
    if (tc_slice_eq(name, TC_SLICE_LIT("aws_secret_access_key")))
        return copy_value(value, k->secret, sizeof k->secret);
    if (tc_slice_eq(name, TC_SLICE_LIT("aws_session_token")))
        return copy_value(value, k->token, sizeof k->token);
    return true;
}

bool objstore_credentials_parse(struct tc_slice text, const char *profile,
                                struct archive_key *ret) {
    struct archive_key k = {0};
    bool ours = false, fits = true;
    if (tc_slice_has_prefix(text, TC_SLICE_LIT("\xef\xbb\xbf")))
        text = tc_slice_from(text, 3);
    while (text.len > 0 && fits) {
        struct tc_slice line = trim_blanks(tc_slice_cut(&text, '\n'));
        if (line.len == 0 || line.data[0] == '#' || line.data[0] == ';')
            continue;
        if (line.data[0] == '[') {
            ours = is_profile_header(tc_slice_from(line, 1), profile);
        } else if (ours) {
            struct tc_slice name = trim_blanks(tc_slice_cut(&line, '='));
            fits = set_key_field(&k, name, trim_blanks(line));
        }
    }
    bool complete = fits && k.id[0] && k.secret[0];
    if (complete)
        *ret = k;
    explicit_bzero(&k, sizeof k);
    return complete;
}

/* ---- the file */

tc_err role__read_file(struct tc_fs *fs, const char *path, struct tc_buf *ret_text) {
    struct tc_file *f = NULL;
    uint64_t size = 0;
    TC_TRY(tc_fs_open(fs, path, TC_FS_READ_ONLY, &f));
    tc_err err = tc_file_size(f, &size);
    if (err == TC_OK && size > OBJSTORE_CREDENTIALS_FILE_BYTES_MAX)
        err = TC_EINVAL;
    if (err == TC_OK && size > 0)
        err = tc_file_read_at(f, 0, tc_buf_extend(ret_text, (size_t)size), (size_t)size);
    tc_file_close(f);
    return err;
}

/* If the file is partly written or briefly missing, the previous key is kept. */
static tc_err read_profile(struct objstore_credentials *c) {
    struct tc_buf text = {0};
    c->read_ns = tc_clock_mono_ns(c->clock);
    tc_err err = role__read_file(c->fs, c->file, &text);
    if (err == TC_OK && !objstore_credentials_parse(tc_buf_slice(&text), c->profile, &c->key))
        err = TC_ENOTFOUND;
    crypto_wipe_buf(&text);
    return err;
}

/* ---- renewal */

bool objstore_credentials_reload(struct objstore_credentials *c) {
    struct archive_key old = c->key;
    if (c->role)
        TC_IGNORE(role__update(c, /* rejected= */ true));
    else if (c->file[0])
        TC_IGNORE(read_profile(c));
    bool changed = strcmp(old.id, c->key.id) != 0 || strcmp(old.secret, c->key.secret) != 0 ||
                   strcmp(old.token, c->key.token) != 0;
    explicit_bzero(&old, sizeof old);
    return changed;
}

tc_err objstore_credentials_refresh(struct objstore_credentials *c) {
    if (c->role)
        return role__update(c, /* rejected= */ false);
    if (c->file[0] && tc_clock_mono_ns(c->clock) - c->read_ns >= RELOAD_INTERVAL_NS)
        TC_IGNORE(read_profile(c));
    return TC_OK;
}

void objstore_credentials_set_reporter(objstore_renewal_reporter *report, void *user) {
    pthread_mutex_lock(&process_role.lock);
    process_role.report = report;
    process_role.report_user = user;
    pthread_mutex_unlock(&process_role.lock);
}

void objstore_credentials_wipe(struct objstore_credentials *c) {
    explicit_bzero(&c->key, sizeof c->key);
}

/* ---- choosing the source */

static bool is_set(const char *text) {
    return text != NULL && text[0] != 0;
}

const char *role__variable(const struct objstore_credentials *c, const char *name) {
    const char *value = c->variable ? c->variable(name) : NULL;
    return value ? value : "";
}

static bool copy_string(const char *from, char *to, size_t cap) {
    return copy_value(tc_slice_str(is_set(from) ? from : ""), to, cap);
}

static tc_err set_fixed_key(struct archive_key *k, const char *id, const char *secret,
                            const char *token) {
    bool fits = copy_string(id, k->id, sizeof k->id) &&
                copy_string(secret, k->secret, sizeof k->secret) &&
                copy_string(token, k->token, sizeof k->token);
    return fits ? TC_OK : TC_EINVAL;
}

static tc_err from_file(struct objstore_credentials *c, const char *file, const char *profile) {
    if (!copy_string(file, c->file, sizeof c->file) ||
        !copy_string(is_set(profile) ? profile : "default", c->profile, sizeof c->profile))
        return TC_EINVAL;
    return read_profile(c);
}

void objstore_credentials_use_role(const struct objstore_credentials_config *config,
                                   struct objstore_credentials *ret) {
    *ret = (struct objstore_credentials){.fs = config->fs,
                                         .clock = config->clock,
                                         .variable = config->variable,
                                         .role = &process_role};
}

tc_err objstore_credentials_find(const struct objstore_credentials_config *config,
                                 struct objstore_credentials *ret) {
    *ret = (struct objstore_credentials){
        .fs = config->fs, .clock = config->clock, .variable = config->variable};
    const char *id = role__variable(ret, "AWS_ACCESS_KEY_ID");
    const char *secret = role__variable(ret, "AWS_SECRET_ACCESS_KEY");
    const char *file = role__variable(ret, "AWS_SHARED_CREDENTIALS_FILE");
    if (is_set(config->file))
        return from_file(ret, config->file, config->profile);
    if (is_set(config->key_id) && is_set(config->secret))
        return set_fixed_key(&ret->key, config->key_id, config->secret,
                             role__variable(ret, "TERCET_S3_SESSION_TOKEN"));
    if (is_set(id) && is_set(secret))
        return set_fixed_key(&ret->key, id, secret, role__variable(ret, "AWS_SESSION_TOKEN"));
    if (is_set(file))
        return from_file(ret, file, role__variable(ret, "AWS_PROFILE"));
    if (role__kind(ret) == ROLE_NONE)
        return TC_EINVAL;
    ret->role = &process_role;
    return TC_OK;
}
