/* /api/session */
#include "server_private.h"

#include "cluster/emit/emit.h"
#include "env/posix/posix.h"

static bool header_starts_with(const struct job *j, const char *name, struct tc_slice prefix) {
    const char *value = job_header(j, name);
    return value && tc_slice_has_prefix(tc_slice_str(value), prefix);
}

static void set_cookie(struct job *j, struct tc_slice cookie) {
    bool is_secure = j->peer.is_secure || header_starts_with(j, "origin", TC_SLICE_LIT("https:"));
    session_set_cookie(j->http->head, cookie, is_secure, &j->http->headers);
}

static void write_identity(struct job *j, const struct permit *permit, struct tc_slice csrf_token) {
    emit_redirect(&j->http->answer);
    emit_object(NULL);
    if (csrf_token.len > 0)
        emit_slice("csrfToken", csrf_token);
    emit_text("arn", permit->arn);
    emit_text("region", j->server->config.options->region);
    emit_text("cluster", j->server->config.daemon->common.cluster);
    emit_end();
    emit_redirect(NULL);
}

void serve_sign_in(struct job *j) {
    const struct server_config *config = &j->server->config;
    /* There is no CSRF token yet, but a form on another site cannot send this media type. */
    const char *problem = header_starts_with(j, "content-type", TC_SLICE_LIT(JSON_TYPE))
                              ? session_parse_credentials(j->http->body, j->arena, &j->session)
                              : "The Content-Type must be " JSON_TYPE ".";
    if (problem) {
        job_fail(j, failure_invalid(problem));
        return;
    }
    const struct permit *permit = permit_sign_in(j);
    if (permit == NULL)
        return;
    struct tc_buf cookie = {0}, csrf_token = {0};
    j->session.expires_ms = posix_wall_ms() + config->options->session_lifetime_ms;
    session_encrypt(&j->session, config->session_keys, crypto_random_system(), &cookie,
                    &csrf_token);
    set_cookie(j, tc_buf_slice(&cookie));
    write_identity(j, permit, tc_buf_slice(&csrf_token));
    tc_buf_deinit(&cookie);
    tc_buf_deinit(&csrf_token);
}

void serve_identity(struct job *j) {
    const struct permit *permit = permit_sign_in(j);
    if (permit)
        write_identity(j, permit, TC_SLICE_EMPTY);
}

void serve_sign_out(struct job *j) {
    set_cookie(j, TC_SLICE_EMPTY);
    tc_buf_append_str(&j->http->answer, "{}");
}
