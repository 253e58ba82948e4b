/* The view "health": the diagnosis, findings, load, daemons and summary of `tercet status`. */
#include "list.h"

#include "availability.h"
#include "cluster/status/load.h"
#include "cluster/status/monitor.h"
#include "cluster/status/samples.h"
#include "daemon/rpc/certificate.h"

#include <math.h>
#include <pthread.h>

enum {
    FINDINGS_MAX = 200,
};

/* A ping decides whether the last reports are still valid, which view_share cannot express. */
static struct monitor monitor;
static pthread_mutex_t monitor_lock = PTHREAD_MUTEX_INITIALIZER;

static void emit_findings(struct status *s) {
    size_t problems = status_problem_count(s);
    emit_uint("problems", problems);
    emit_uint("warnings", s->finding_count - problems);
    emit_array("findings"); /* only the warnings, because the causes cover the problems */
    for (size_t i = problems; i < s->finding_count && i < problems + FINDINGS_MAX; i++) {
        const struct status_finding *f = &s->findings[i];
        const struct status_cause advised = status_advise(s, f);
        emit_object(NULL);
        emit_text("text", advised.text);
        emit_text("alert", advised.alert);
        emit_text("action", advised.action);
        emit_text("runbook", f->advice.runbook);
        emit_end();
    }
    emit_end();
}

static void emit_daemon(const struct status_daemon *d) {
    const char *metrics = d->report ? d->report->metrics : "";
    struct sample disk;
    bool has_disk = samples_next(&metrics, "tercet_storage_disk_used_permille", &disk);
    emit_object(NULL);
    emit_text("role", d->role);
    emit_text("node", d->node);
    emit_text("zone", d->zone);
    emit_text("address", d->address);
    emit_text("version", d->report ? d->report->version : "");
    emit_text("state", d->report == NULL ? "down" : d->report->ready ? "ready" : "unready");
    emit_rounded("diskUsed", has_disk ? disk.value / 1000 : NAN);
    emit_end();
}

static void emit_summary(const struct status_summary *m, const char *encryption) {
    emit_object("summary");
    emit_rounded("groups", m->led_groups);
    emit_rounded("shortGroups", m->short_groups);
    emit_rounded("restorePointAgeS", m->restore_point_age_s);
    emit_rounded("scrubAgeS", m->scrub_age_s);
    emit_rounded("testRestoreAgeS", m->verification_age_s);
    emit_rounded("fullestDiskPercent", m->fullest_disk_percent);
    emit_text("fullestNode", m->fullest_node);
    emit_rounded("clockOffsetS", m->largest_clock_offset_s);
    emit_rounded("certificateDays", m->certificate_days);
    emit_rounded("jobsRunning", m->jobs_running);
    emit_rounded("jobsWaiting", m->jobs_waiting);
    emit_rounded("streams", m->streams);
    emit_text("encryption", encryption);
    emit_end();
}

static void emit_add_commands(const struct status *s) {
    emit_object("addCommands");
    for (size_t kind = 0; kind < DAEMON_KIND_COUNT; kind++) {
        const char *role = daemon_kinds[kind].name;
        if (status_count(s, role, /* zone= */ NULL).expected > 0)
            emit_text(role, load_add_command(s, role).text);
    }
    emit_end();
}

tc_err view_health(struct view *v) {
    struct status *s = &monitor.status;
    pthread_mutex_lock(&monitor_lock);
    monitor.rpc = v->rpc;
    monitor.roster = v->roster;
    monitor.is_local = v->local;
    monitor.deployment = *v->deployment;
    const int64_t own_ns = daemon_certificate_expiry_ns(v->tls_cert),
                  ca_ns = daemon_certificate_expiry_ns(v->tls_ca);
    monitor.certificate_end_s = fmin((double)own_ns, (double)ca_ns) / 1e9;
    monitor_update(&monitor);
    emit_object(NULL);
    emit_uint("reportedMs", (uint64_t)(s->now_s * 1000));
    status_emit_diagnosis(s);
    emit_findings(s);
    emit_rounded("availability", floor(availability_of_clients(s) * 1000) / 1000);
    load_emit(s);
    emit_add_commands(s);
    emit_summary(&monitor.summary, status_encryption(s).text);
    emit_array("daemons");
    for (size_t i = 0; i < s->daemon_count; i++)
        emit_daemon(&s->daemons[i]);
    emit_end();
    emit_end();
    pthread_mutex_unlock(&monitor_lock);
    return TC_OK;
}
