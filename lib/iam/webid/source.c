/* The operator's settings for an issuer, and the files that they name. */
#include "iam/webid/webid_private.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

tc_err webid__problem(struct webid_diag *diag, const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(diag->problem, sizeof diag->problem, fmt, args);
    va_end(args);
    return TC_EINVAL;
}

static tc_err read_file(const char *path, struct tc_buf *out, struct webid_diag *diag) {
    FILE *file = fopen(path, "rbe");
    if (file == NULL)
        return webid__problem(diag, "cannot open %s: %s", path, strerrordesc_np(errno));
    const size_t room = WEBID__DOCUMENT_BYTES_MAX + 1;
    tc_buf_clear(out);
    out->len = fread(tc_buf_reserve(out, room), 1, room, file);
    const int error = ferror(file) ? errno : out->len == room ? EFBIG : 0;
    (void)fclose(file);
    return error ? webid__problem(diag, "cannot read %s: %s", path, strerrordesc_np(error)) : TC_OK;
}

static tc_err read_bearer_token(const struct webid_source *source, struct tc_buf *out,
                                struct webid_diag *diag) {
    if (source->token_file == NULL)
        return TC_OK;
    TC_TRY(read_file(source->token_file, out, diag));
    if (!webid__is_printable(webid__trim(tc_buf_slice(out))))
        return webid__problem(diag, "%s must contain one line with a token", source->token_file);
    return TC_OK;
}

tc_err webid__source_read(const struct webid_source *source, struct tc_buf *out,
                          struct webid_diag *diag) {
    if (source->keys_file)
        return read_file(source->keys_file, out, diag);
    struct tc_buf token = {0};
    tc_err err = read_bearer_token(source, &token, diag);
    if (err == TC_OK)
        err = webid__fetch(source, webid__trim(tc_buf_slice(&token)), out, diag);
    tc_buf_deinit(&token);
    return err;
}

tc_err webid__source_apply(const struct webid_source *source, struct tc_slice document,
                           struct webid_keys *keys, struct webid_diag *diag) {
    const char *name = source->keys_file ? source->keys_file : source->issuer;
    if (!webid__keys_replace(keys, document))
        return webid__problem(diag, "%s does not provide a JSON key set (JWKS) of at most %d keys",
                              name, WEBID__KEYS_MAX);
    if (keys->count == 0)
        return webid__problem(diag, "%s has no key for ES256, or for RS256 with 2048 to 8192 bits",
                              name);
    return TC_OK;
}

/* ---- settings */

static tc_err parse_setting(char *text, struct webid_source *source, struct webid_diag *diag) {
    const char *name = strsep(&text, "=");
    const char **field = strcmp(name, "keys-file") == 0    ? &source->keys_file
                         : strcmp(name, "keys-url") == 0   ? &source->keys_url
                         : strcmp(name, "ca-file") == 0    ? &source->ca_file
                         : strcmp(name, "token-file") == 0 ? &source->token_file
                                                           : NULL;
    if (field == NULL)
        return webid__problem(
            diag, "unknown setting '%s'; use keys-file, keys-url, ca-file or token-file", name);
    if (text == NULL || *text == '\0' || *field)
        return webid__problem(diag, "%s needs exactly one value for %s", name, source->issuer);
    *field = text;
    return TC_OK;
}

static tc_err check_url(const char *url, struct webid_diag *diag) {
    if (url == NULL || tc_slice_has_prefix(tc_slice_str(url), TC_SLICE_LIT("https://")))
        return TC_OK;
    return webid__problem(diag, "'%s' must begin with https://", url);
}

static tc_err check_files(const struct webid_source *source, struct webid_diag *diag) {
    struct tc_buf content = {0};
    struct webid_keys keys = {0};
    tc_err err = read_bearer_token(source, &content, diag);
    if (err == TC_OK && source->ca_file)
        err = read_file(source->ca_file, &content, diag);
    if (err == TC_OK && source->keys_file)
        err = read_file(source->keys_file, &content, diag);
    if (err == TC_OK && source->keys_file)
        err = webid__source_apply(source, tc_buf_slice(&content), &keys, diag);
    webid__keys_deinit(&keys);
    tc_buf_deinit(&content);
    return err;
}

tc_err webid__source_parse(char *entry, struct webid_source *ret_source, struct webid_diag *diag) {
    struct webid_source source = {.issuer = strsep(&entry, ";")};
    TC_TRY(check_url(source.issuer, diag));
    while (entry)
        TC_TRY(parse_setting(strsep(&entry, ";"), &source, diag));
    TC_TRY(check_url(source.keys_url, diag));
    if (source.keys_file && (source.keys_url || source.ca_file || source.token_file))
        return webid__problem(diag, "keys-file excludes the other settings of %s", source.issuer);
    TC_TRY(check_files(&source, diag));
    *ret_source = source;
    return TC_OK;
}
