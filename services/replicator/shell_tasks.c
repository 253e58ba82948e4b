/* The blocking I/O of tasks (global_task_env), and the threads that run background tasks. */
#include "shell.h"

#include "base/minmax.h"
#include "cluster/route/route.h"
#include "daemon/rpc/certificate.h"
#include "env/posix/millis.h"
#include "proto/storage.pb-c.h"

#include <stdarg.h>
#include <stdio.h>

enum {
    RETRY_MS_MIN = 50,
    UNREACHABLE_MS = 10000, /* longer than an election in the system group */
    IDENTIFY_MS = 60000,
    LIMITS_KEPT_MS = 60000,
};

/* ---- tasks */

static void suspend_task(void *user) {
    struct shell_thread *thread = user;
    pthread_cond_wait(&thread->resumed, &thread->shell->lock);
}

static void resume_task(void *thread) {
    pthread_cond_signal(&((struct shell_thread *)thread)->resumed);
}

static bool pause_task(void *user, uint64_t ms) {
    struct shell_thread *thread = user;
    struct shell *s = thread->shell;
    const uint64_t until_ms = posix_mono_ms() + ms;
    while (!s->stopping && daemon_cond_wait(&thread->resumed, &s->lock, until_ms)) {
    }
    return !s->stopping;
}

struct global_task shell_task(struct shell_thread *thread) {
    static const struct global_task_env env = {
        .suspend = suspend_task, .resume = resume_task, .pause = pause_task};
    return (struct global_task){.service = thread->shell->service,
                                .env = &env,
                                .user = thread,
                                .catalog = catalog_shared_io(&thread->shell->catalog)};
}

tc_err shell_fail(struct global_task *t, tc_err err, const char *format, ...) {
    va_list args;
    va_start(args, format);
    (void)vsnprintf(t->problem, sizeof t->problem, format, args);
    va_end(args);
    return err;
}

/* ---- the poller */

static tc_err read_kind(struct global_task *t, const char *kind,
                        struct catalog_records *ret_records) {
    tc_err err = t->catalog.read(t->catalog.user, kind, "", "", &t->arena, ret_records);
    if (err != TC_OK)
        (void)shell_fail(t, err, "cannot read the system tables; check the storage nodes");
    return err;
}

tc_err shell_reload_peers(struct global_task *t) {
    struct shell *s = shell_of(t);
    const uint64_t number = ++s->peers_read;
    struct catalog_records records;
    TC_TRY(read_kind(t, SYSTEM_KIND_REGION, &records));
    if (number > s->peers_used && !s->stopping) {
        s->peers_used = number;
        shell_set_peers(s, &records);
    }
    return TC_OK;
}

static tc_err identify_cluster(struct global_task *t) {
    Tercet__Pb__RegionRecord *self = &shell_of(t)->self;
    struct catalog_records records;
    TC_TRY(read_kind(t, SYSTEM_KIND_DIRECTORY, &records));
    const Tercet__Pb__Directory *directory =
        proto_arena_unpack(&t->arena, &tercet__pb__directory__descriptor,
                           records.count ? records.at[0].data : TC_SLICE_EMPTY);
    if (directory && directory->cluster_id != 0)
        self->cluster_id = directory->cluster_id;
    if (self->cluster_id == 0)
        return shell_fail(t, TC_EUNAVAILABLE, "the cluster has no id yet; check tercet-autoadmin");
    return TC_OK;
}

/* No peer accepts an expired certificate, so the lease must lapse for another daemon to take over.
 */
static tc_err check_certificate(struct global_task *t) {
    const int64_t end_ns = daemon_certificate_expiry_ns(shell_of(t)->options.region_cert);
    if (end_ns > 0 && (uint64_t)end_ns / 1000000 < posix_wall_ms())
        return shell_fail(t, TC_EAUTH,
                          "--region-cert has expired; run `tercet certificates renew`");
    return TC_OK;
}

static tc_err poll_cluster(struct global_task *t, uint64_t *identify_ms) {
    struct shell *s = shell_of(t);
    const bool routes = route_ready(s->route);
    tc_buf_clear(&s->ca_pem);
    rpc_region_own_ca(s->region_rpc, &s->ca_pem);
    tc_buf_append_u8(&s->ca_pem, 0);
    s->self.ca_pem = (char *)s->ca_pem.data;
    shell_forget_limits(s, LIMITS_KEPT_MS);
    if (posix_mono_ms() >= *identify_ms) {
        TC_TRY(identify_cluster(t));
        *identify_ms = posix_mono_ms() + IDENTIFY_MS;
    }
    TC_TRY(shell_reload_peers(t));
    if (!routes)
        return shell_fail(t, TC_EUNAVAILABLE, "no memds node has responded yet; check --memds");
    TC_TRY(check_certificate(t));
    return global_poll(t);
}

void shell_run_poller(void *thread) {
    struct shell *s = ((struct shell_thread *)thread)->shell;
    uint64_t pause_ms = 0, first_try_ms = 0, identify_ms = 0;
    bool ok = false, logged = false;
    pthread_mutex_lock(&s->lock);
    while (pause_task(thread, pause_ms)) {
        struct global_task t = shell_task(thread);
        first_try_ms = ok || first_try_ms == 0 ? posix_mono_ms() : first_try_ms;
        ok = poll_cluster(&t, &identify_ms) == TC_OK;
        const uint64_t failing_ms = posix_mono_ms() - first_try_ms;
        if (ok || s->not_ready[0] || failing_ms >= UNREACHABLE_MS)
            (void)snprintf(s->not_ready, sizeof s->not_ready, "%s", ok ? "" : t.problem);
        if (!ok && !logged && failing_ms >= UNREACHABLE_MS)
            DAEMON_WARN(s->daemon->log, "not ready: cause=\"%s\"", t.problem);
        logged = !ok && failing_ms >= UNREACHABLE_MS;
        pause_ms = ok ? GLOBAL_POLL_MS - posix_mono_ms() % GLOBAL_POLL_MS
                      : min_u64(RETRY_MS_MIN + failing_ms / 4, GLOBAL_POLL_MS);
        tc_arena_deinit(&t.arena);
    }
    struct global_task t = shell_task(thread);
    if (ok)
        TC_IGNORE(global_resign(&t)); /* otherwise the lease expires */
    s->catalog.closed = true;
    tc_arena_deinit(&t.arena);
    pthread_mutex_unlock(&s->lock);
}

/* ---- the maintainers */

void shell_run_maintainer(void *thread) {
    struct shell *s = ((struct shell_thread *)thread)->shell;
    pthread_mutex_lock(&s->lock);
    while (!s->stopping) {
        struct global_task t = shell_task(thread);
        uint64_t next_ms = 0;
        const tc_err err = global_maintain(&t, &next_ms);
        tc_arena_deinit(&t.arena);
        if (s->stopping)
            break;
        if (err != TC_OK)
            DAEMON_WARN(s->daemon->log, "work on a global table will be retried: cause=\"%s\"",
                        t.problem[0] ? t.problem : tc_err_text(err));
        (void)daemon_cond_wait(&s->maintenance_due, &s->lock, next_ms);
    }
    pthread_mutex_unlock(&s->lock);
}
