#include "shell_credentials.h"

#include "base/alloc.h"
#include "http/sigv4/key_list.h"

#include <stdio.h>
#include <sys/stat.h>

enum {
    FILE_BYTES_MAX = 1024 * 1024
};

static tc_err read_file(const char *path, struct tc_buf *out) {
    struct stat st;
    FILE *f = fopen(path, "r");
    if (f == NULL)
        return TC_ENOTFOUND;
    tc_err err = TC_OK;
    if (fstat(fileno(f), &st) != 0 || (st.st_mode & 077) != 0)
        err = TC_EAUTH;
    if (err == TC_OK)
        out->len = fread(tc_buf_reserve(out, FILE_BYTES_MAX), 1, FILE_BYTES_MAX, f);
    if (err == TC_OK && !feof(f)) /* a part of the file could end in a part of a secret */
        err = TC_EIO;
    fclose(f);
    return err;
}

static tc_err add_key(struct credentials *c, struct tc_slice id, struct tc_slice secret) {
    if (id.len == 0 || secret.len == 0 || c->keys.count == API_CREDENTIALS_MAX)
        return TC_EINVAL;
    c->list[c->keys.count++] = (struct api_credential){id, secret};
    return TC_OK;
}

static tc_err parse_keys(struct credentials *c) {
    struct tc_slice rest = tc_buf_slice(&c->text);
    struct sigv4_credentials key;
    tc_err err;
    while ((err = sigv4_key_list_next(&rest, &key)) == TC_OK)
        TC_TRY(add_key(c, key.key_id, key.secret));
    return err == TC_ENOTFOUND && c->keys.count > 0 ? TC_OK : TC_EINVAL;
}

bool credentials_has_public(const struct credentials *c) {
    for (size_t i = 0; i < c->keys.count; i++)
        if (tc_slice_eq(c->list[i].secret, TC_SLICE_LIT("tercet-local-secret")))
            return true;
    return false;
}

/* The canary's key is added last, because --auth local lets unknown key ids use the first
 * secret. */
static tc_err add_canary(struct credentials *c, const char *text, struct tc_buf *ret_why) {
    size_t at = c->keys.count;
    if (text[0] == '\0')
        return TC_OK;
    tc_buf_append_str(&c->canary_text, text);
    struct tc_slice secret = tc_buf_slice(&c->canary_text);
    const struct tc_slice id = tc_slice_cut(&secret, ':');
    bool valid = add_key(c, id, secret) == TC_OK;
    for (size_t i = 0; valid && i < at; i++)
        valid = !tc_slice_eq(c->list[i].key_id, c->list[at].key_id);
    if (!valid) {
        tc_buf_append_str(ret_why,
                          "--canary-credentials: expected ID:SECRET, with an ID that no other "
                          "key uses");
        return TC_EINVAL;
    }
    c->keys.canary_key_id = c->list[at].key_id;
    return TC_OK;
}

tc_err credentials_load(struct credentials **newest, const struct router_options *o,
                        struct tc_buf *ret_why) {
    const char *text = o->credentials, *file = o->credentials_file;
    struct credentials *c = tc_calloc(1, sizeof *c);
    tc_err err = TC_OK;
    if (file[0])
        err = read_file(file, &c->text);
    else
        tc_buf_append_str(&c->text, text);
    if (err == TC_EAUTH)
        tc_buf_append_str(ret_why,
                          "--credentials-file: other users can access the file; run chmod 600 "
                          "on it");
    else if (err == TC_EIO)
        tc_buf_append_str(
            ret_why, "--credentials-file: cannot read the file, which must be smaller than 1 MiB");
    else if (err != TC_OK)
        tc_buf_append_str(ret_why,
                          "--credentials-file: cannot open the file; check its path and owner");
    else if ((err = parse_keys(c)) != TC_OK)
        tc_buf_printf(ret_why,
                      "%s: expected 1 to %d access keys of the form ID:SECRET, and comments only "
                      "on lines of their own",
                      file[0] ? "--credentials-file" : "--credentials", API_CREDENTIALS_MAX);
    else
        err = add_canary(c, o->canary_credentials, ret_why);
    if (err != TC_OK) {
        credentials_free(c);
        return TC_EINVAL;
    }
    c->keys.list = c->list;
    c->older = *newest;
    *newest = c;
    return TC_OK;
}

void credentials_free(struct credentials *newest) {
    while (newest) {
        struct credentials *older = newest->older;
        tc_buf_deinit(&newest->text);
        tc_buf_deinit(&newest->canary_text);
        free(newest);
        newest = older;
    }
}
