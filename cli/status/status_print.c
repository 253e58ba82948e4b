#include "status.h"

#include "cli/common/json.h"
#include "cli/common/samples.h"
#include "cli/region/region_health.h"
#include "crypto/root.h"

#include <math.h>
#include <stdio.h>

enum {
    FINDINGS_SHOWN_MAX = 12, /* as text, so that the output fits on a screen */
    GLOBAL_TABLES_SHOWN_MAX = 4,
    ROLES_PER_LINE = 6,
};

/* The figures of the summary. NAN: no daemon that knows the figure has responded. */
struct summary {
    double leaderless_replicas, short_groups, led_groups;
    double restore_point_age_s, scrub_age_s, verification_age_s;
    double fullest_disk_percent, largest_clock_offset_s, certificate_days;
    double jobs_running, jobs_waiting;
    double streams, iterator_age_s, trigger_iterator_age_s;
    const char *fullest_node;
};

static double if_known(struct status_range r, double value) {
    return r.count > 0 ? value : NAN;
}

static double age_s(const struct status *s, const char *metric) {
    double at_s = status_range(s, metric).max;
    return at_s > 0 ? fmax(s->now_s - at_s, 0) : NAN;
}

static double certificate_days(const struct status *s) {
    double first_s = NAN;
    for (size_t i = 0; i < s->daemon_count; i++) {
        double end_s = status_certificate_end_s(&s->daemons[i]);
        first_s = end_s != 0 ? fmin(first_s, end_s) : first_s;
    }
    return floor((first_s - s->now_s) / 86400);
}

static bool uses_development_key(const struct status_daemon *d) {
    return d->report &&
           strstr(d->report->metrics, "{key=\"" CRYPTO_DEVELOPMENT_KEY_NAME "\",role=\"primary\"}");
}

struct encryption_summary {
    const char *code; /* for --json */
    const char *text;
};

/* This relies on the daemons that respond. `tercet encryption status` is conclusive. */
static struct encryption_summary summarize_encryption(const struct status *s) {
    if (status_count(s, "storage", NULL).responding == 0)
        return (struct encryption_summary){"unknown", "unknown"};
    if (status_range(s, "tercet_storage_key_generation").max == 0)
        return (struct encryption_summary){"off", "off"};
    for (size_t i = 0; i < s->daemon_count; i++)
        if (uses_development_key(&s->daemons[i]))
            return (struct encryption_summary){"development",
                                               "on, but the development key protects nothing"};
    if (status_range(s, "tercet_storage_plain_stores").sum > 0)
        return (struct encryption_summary){"migrating", "on, but stores still hold plain data"};
    if (status_range(s, "tercet_archiver_encryption_incomplete").sum > 0)
        return (struct encryption_summary){
            "migrating",
            "on, but the archive holds plain data until `tercet encryption enable` succeeds"};
    if (status_range(s, "tercet_storage_rekey_pending").sum > 0)
        return (struct encryption_summary){"rotating", "on; stores are moving to a new key"};
    return (struct encryption_summary){"on", "on"};
}

static struct summary summarize(const struct status *s) {
    struct status_range led = status_range(s, "tercet_storage_replicas_led"),
                        point = status_range(s, "tercet_scrubber_moment_seconds"),
                        disk = status_range(s, "tercet_storage_disk_used_permille"),
                        clock = status_range(s, "tercet_storage_clock_offset_seconds"),
                        running = status_range(s, "tercet_backup_jobs_running"),
                        waiting = status_range(s, "tercet_backup_jobs_waiting"),
                        fallback = status_range(s, "tercet_scrubber_job_running"),
                        streams = status_range(s, "tercet_streams_streams"),
                        consumers = status_range(s, "tercet_streams_iterator_age_seconds"),
                        triggers = status_range(s, "tercet_trigger_iterator_age_seconds");
    /* Each daemon counts the jobs that others run as waiting. */
    double unfinished = waiting.count ? (waiting.sum + running.sum) / (double)waiting.count : 0;
    return (struct summary){
        .leaderless_replicas =
            if_known(led, status_range(s, "tercet_storage_replicas_leaderless").sum),
        .short_groups = if_known(led, status_range(s, "tercet_storage_groups_short").sum),
        .led_groups = if_known(led, led.sum),
        .restore_point_age_s = point.min < 0 ? NAN : if_known(point, point.min),
        .scrub_age_s = age_s(s, "tercet_scrubber_deep_pass_end_seconds"),
        .verification_age_s = age_s(s, "tercet_scrubber_test_restore_last_seconds"),
        .fullest_disk_percent = if_known(disk, disk.max / 10),
        .fullest_node = disk.max_node,
        .largest_clock_offset_s = if_known(clock, fmax(fabs(clock.max), fabs(clock.min))),
        .certificate_days = certificate_days(s),
        .jobs_running = running.count + fallback.count ? running.sum + fallback.sum : NAN,
        .jobs_waiting = fmax(round(unfinished - running.sum), 0),
        .streams = if_known(streams, streams.max),
        .iterator_age_s = if_known(consumers, consumers.max),
        .trigger_iterator_age_s = if_known(triggers, triggers.max),
    };
}

static bool is_first_of_zone(const struct status *s, size_t at) {
    const struct status_daemon *d = &s->daemons[at];
    for (size_t i = 0; i < at; i++)
        if (strcmp(s->daemons[i].role, "storage") == 0 && strcmp(s->daemons[i].zone, d->zone) == 0)
            return false;
    return strcmp(d->role, "storage") == 0;
}

static bool is_first_of_version(const struct status *s, size_t at) {
    const Tercet__Pb__HealthReply *r = s->daemons[at].report;
    for (size_t i = 0; r && i < at; i++)
        if (s->daemons[i].report && strcmp(s->daemons[i].report->version, r->version) == 0)
            return false;
    return r != NULL;
}

/* ---- text */

static void print_label(const char *label) {
    printf("\n  %-15s", label);
}

static void print_age(const char *label, double seconds, const char *suffix, const char *unknown) {
    print_label(label);
    if (isnan(seconds))
        printf("%s", unknown);
    else if (seconds < 120)
        printf("%.0f s %s", seconds, suffix);
    else
        printf(seconds < 7200 ? "%.0f min %s" : "%.0f h %s", seconds / (seconds < 7200 ? 60 : 3600),
               suffix);
}

/* Print the label. If the figure is unknown, print the placeholder and return false. */
static bool begin_line(const char *label, double figure, const char *unknown) {
    print_label(label);
    printf("%s", isnan(figure) ? unknown : "");
    return !isnan(figure);
}

static void print_daemons(const struct status *s) {
    const char *separator = "";
    print_label("zones");
    for (size_t i = 0; i < s->daemon_count; i++) {
        if (!is_first_of_zone(s, i))
            continue;
        const char *zone = s->daemons[i].zone;
        struct status_count count = status_count(s, "storage", zone);
        printf("%s%s %zu/%zu", separator, zone[0] ? zone : "unknown", count.ready, count.expected);
        separator = ", ";
    }
    printf(" storage nodes are ready");
    for (size_t i = 0; s->is_complete && status_roles[i]; i++) {
        struct status_count count = status_count(s, status_roles[i], NULL);
        if (count.expected == 0 && strcmp(status_roles[i], "replicator") == 0)
            continue; /* the cluster is not a region */
        if (i % ROLES_PER_LINE == 0)
            print_label(i == 0 ? "ready daemons" : "");
        printf("%s%s %zu/%zu", i % ROLES_PER_LINE ? ", " : "", status_roles[i], count.ready,
               count.expected);
    }
}

static void print_summary(const struct status *s, const struct summary *m) {
    if (begin_line("quorum", m->led_groups, "unknown, because no storage node responds"))
        printf("%.0f groups have a leader, of which %.0f are under-replicated; "
               "leaderless replicas: %.0f",
               m->led_groups, m->short_groups, m->leaderless_replicas);
    print_daemons(s);
    print_age("restore point", m->restore_point_age_s, "old", "unknown");
    print_age("full scrub", m->scrub_age_s, "ago", "none since the scrubbers started");
    print_age("test restore", m->verification_age_s, "ago", "none recorded");
    if (begin_line("disks", m->fullest_disk_percent, "unknown"))
        printf("%.0f %% full at most (%s)", m->fullest_disk_percent, m->fullest_node);
    if (begin_line("clocks", m->largest_clock_offset_s, "unknown"))
        printf("the largest offset seen is %.3f s", m->largest_clock_offset_s);
    if (begin_line("certificates", m->certificate_days, "none"))
        printf("the first one expires in %.0f days", m->certificate_days);
    print_label("encryption");
    printf("%s", summarize_encryption(s).text);
    if (begin_line("jobs", m->jobs_running, "unknown"))
        printf("%.0f running, %.0f waiting", m->jobs_running, m->jobs_waiting);
    if (begin_line("streams", m->streams, "unknown"))
        printf("%.0f; the greatest iterator age is %.0f s", m->streams, m->iterator_age_s);
    if (!isnan(m->trigger_iterator_age_s))
        printf("; triggers are at most %.0f s behind", m->trigger_iterator_age_s);
    print_label("versions");
    for (size_t i = 0, count = 0; i < s->daemon_count; i++)
        if (is_first_of_version(s, i))
            printf("%s%s", count++ ? ", " : "", s->daemons[i].report->version);
    printf("\n");
}

static void print_text(const struct status *s, const struct summary *m) {
    size_t problems = status_problem_count(s);
    if (problems == 0)
        printf("The cluster '%s' is healthy.\n", s->cluster);
    else
        printf("The cluster '%s' has %zu problem%s.\n", s->cluster, problems,
               problems == 1 ? "" : "s");
    print_summary(s, m);
    if (s->replication) {
        printf("\n");
        region_health_print(s->replication, GLOBAL_TABLES_SHOWN_MAX);
    }
    for (size_t i = 0; i < s->finding_count && i < FINDINGS_SHOWN_MAX; i++)
        printf("%s%s: %s\n", i ? "" : "\n", s->findings[i].is_problem ? "Problem" : "Warning",
               s->findings[i].text);
    if (s->finding_count > FINDINGS_SHOWN_MAX)
        printf("There are %zu more, which --json lists.\n", s->finding_count - FINDINGS_SHOWN_MAX);
    if (s->finding_count > 0)
        printf("\n"
               "To resolve the first one: %s\n"
               "See %s\n",
               s->findings[0].advice.action, s->findings[0].advice.runbook);
}

/* ---- JSON */

static void print_json_findings(const struct status *s, const char *key, bool is_problem) {
    emit_array(key);
    for (size_t i = 0; i < s->finding_count; i++) {
        const struct status_finding *f = &s->findings[i];
        if (f->is_problem != is_problem)
            continue;
        emit_object(NULL);
        emit_text("text", f->text);
        emit_text("alert", f->advice.alert);
        emit_text("action", f->advice.action);
        emit_text("runbook", f->advice.runbook);
        emit_end();
    }
    emit_end();
}

static void print_json_daemon(const struct status_daemon *d) {
    emit_object(NULL);
    emit_text("role", d->role);
    emit_text("node", d->node);
    emit_text("zone", d->zone);
    emit_text("address", d->address);
    emit_text("version", d->report ? d->report->version : "");
    emit_bool("responds", d->report != NULL);
    emit_bool("ready", d->report && d->report->ready);
    emit_end();
}

static void print_json(const struct status *s, const struct summary *m) {
    emit_object(NULL);
    emit_text("cluster", s->cluster);
    emit_bool("healthy", status_problem_count(s) == 0);
    emit_rounded("groups_with_leader", m->led_groups);
    emit_rounded("groups_lacking_replica", m->short_groups);
    emit_rounded("replicas_without_leader", m->leaderless_replicas);
    emit_rounded("restore_point_age_s", m->restore_point_age_s);
    emit_rounded("full_scrub_age_s", m->scrub_age_s);
    emit_rounded("test_restore_age_s", m->verification_age_s);
    emit_rounded("fullest_disk_percent", m->fullest_disk_percent);
    emit_rounded("largest_clock_offset_s", m->largest_clock_offset_s);
    emit_rounded("certificate_days", m->certificate_days);
    emit_text("encryption", summarize_encryption(s).code);
    emit_rounded("jobs_running", m->jobs_running);
    emit_rounded("jobs_waiting", isnan(m->jobs_running) ? NAN : m->jobs_waiting);
    emit_rounded("streams", m->streams);
    emit_rounded("iterator_age_s", m->iterator_age_s);
    emit_rounded("trigger_iterator_age_s", m->trigger_iterator_age_s);
    region_health_emit(s->replication);
    print_json_findings(s, "problems", /* is_problem= */ true);
    print_json_findings(s, "warnings", /* is_problem= */ false);
    emit_array("daemons");
    for (size_t i = 0; i < s->daemon_count; i++)
        print_json_daemon(&s->daemons[i]);
    emit_end();
    emit_end();
}

void status_print(const struct status *s, bool json) {
    const struct summary m = summarize(s);
    if (json)
        print_json(s, &m);
    else
        print_text(s, &m);
}
