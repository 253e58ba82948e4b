/* Folds symptoms under their causes. Problems are linked through conditions: a problem produces
 * some, and becomes a symptom of an earlier problem that has produced one that explains it. */
#include "cluster/status/status_private.h"

#include "cluster/emit/emit.h"
#include "cluster/status/load.h"

#include <ctype.h>

enum {
    SYMPTOMS_EMITTED_MAX = 20,
};

enum condition {
    NO_REPLICA = 1 << 0,
    NO_MAJORITY = 1 << 1,
    NO_LEADER = 1 << 2,
    NO_ROUTES = 1 << 3,
    NO_ROUTER = 1 << 4, /* at least one router is unusable */
    NO_ARCHIVE = 1 << 5,
    NO_JOBS = 1 << 6,
    NO_AUTOADMIN = 1 << 7,
    NO_STREAMS = 1 << 8,
    NO_REGION = 1 << 9,
    NO_KEY = 1 << 10,
    NO_COPY = 1 << 11,
    NO_SPACE = 1 << 12,
    ERRORS = 1 << 13,
    DELAYS = 1 << 14,
    NO_SERVICE = 1 << 15, /* all routers are unusable */
    /* These explain only problems of the same daemon. */
    SILENT = 1 << 16,
    FULL_DISK = 1 << 17,
    BAD_DISK = 1 << 18,
    FENCED = 1 << 19,
    LOCKED_OUT = 1 << 20,
    SAME_DAEMON = SILENT | FULL_DISK | BAD_DISK | FENCED | LOCKED_OUT,
    ISOLATED = 1 << 21, /* counts as NO_LEADER in the same zone */
};

/* A row follows the rows that produce what explains it. A problem without a row is a cause. */
static const struct link {
    const char *alert;
    const char *role; /* of the problem's daemon; NULL: any */
    unsigned explained_by, produces;
} links[] = {
    {"TercetKindGone", "storage", SILENT, NO_LEADER},
    {"TercetKindGone", "router", SILENT, NO_SERVICE | NO_STREAMS},
    {"TercetKindGone", "memds", SILENT, NO_ROUTES | ERRORS},
    {"TercetKindGone", "archiver", SILENT, NO_ARCHIVE},
    {"TercetKindGone", "backup", SILENT, NO_JOBS},
    {"TercetKindGone", "streams", SILENT, NO_STREAMS},
    {"TercetKindGone", "replicator", SILENT, NO_REGION},
    {"TercetKindGone", NULL, SILENT, 0},
    {"TercetRootKeyUnusable", NULL, 0, NO_KEY | LOCKED_OUT},
    {"TercetCertificateEnded", NULL, 0, 0},
    {"TercetGroupsDiverged", NULL, 0, FENCED | NO_REPLICA | NO_MAJORITY},
    {"TercetStoreRolledBack", NULL, 0, FENCED | NO_REPLICA | NO_MAJORITY},
    {"TercetGroupsBehindArchive", NULL, FENCED, FENCED | NO_MAJORITY},
    {"TercetDiskHangs", NULL, 0, BAD_DISK | NO_REPLICA | DELAYS},
    {"TercetDiskFailed", NULL, BAD_DISK, BAD_DISK},
    {"TercetDiskSlow", NULL, BAD_DISK, BAD_DISK | DELAYS},
    {"TercetStoreDrains", NULL, BAD_DISK, NO_SPACE},
    {"TercetDiskNoWrites", NULL, FULL_DISK, FULL_DISK | ERRORS},
    {"TercetDiskNoLeaders", NULL, FULL_DISK, FULL_DISK},
    {"TercetDiskNoNewReplicas", NULL, FULL_DISK, NO_SPACE},
    {"TercetNodeOverloaded", NULL, 0, DELAYS},
    {"TercetGroupsLeaderless", NULL, NO_MAJORITY | BAD_DISK, FENCED | NO_REPLICA | DELAYS},
    {"TercetDaemonNotReady", "storage", FENCED, NO_REPLICA},
    {"TercetGroupsShort", NULL, NO_REPLICA | NO_SPACE, NO_REPLICA},
    {"TercetGroupBlocked", NULL, NO_REPLICA | NO_SPACE, 0},
    {"TercetHealingHalted", NULL, NO_REPLICA | NO_SPACE, 0},
    {"TercetDaemonNotReady", "memds", NO_LEADER, NO_ROUTES},
    {"TercetNothingServed", NULL, NO_LEADER | NO_ROUTES, NO_ROUTES | ERRORS},
    {"TercetDaemonNotReady", "router", NO_LEADER | NO_ROUTES | LOCKED_OUT, NO_ROUTER | ERRORS},
    {"TercetNoAutoadmin", NULL, NO_LEADER | NO_AUTOADMIN, 0},
    {"TercetTransactionStuck", NULL, NO_LEADER, 0},
    {"TercetIdentitiesStale", NULL, NO_LEADER | NO_ROUTES, 0},
    {"TercetIdentitiesUnavailable", NULL, NO_LEADER | NO_KEY, ERRORS},
    {"TercetKeyChangeStalled", NULL, NO_KEY | FULL_DISK, 0},
    {"TercetDaemonNotReady", "archiver", LOCKED_OUT, NO_ARCHIVE},
    {"TercetArchiveFails", NULL, NO_ARCHIVE, NO_ARCHIVE},
    {"TercetBundlesNotDeleted", NULL, NO_ARCHIVE, 0},
    {"TercetArchiveLate", NULL, NO_ARCHIVE | NO_LEADER, NO_ARCHIVE},
    {"TercetMomentOld", NULL, NO_ARCHIVE | NO_LEADER | NO_MAJORITY, NO_COPY},
    {"TercetLogFull", NULL, NO_ARCHIVE | FULL_DISK, ERRORS},
    {"TercetDaemonNotReady", "scrubber", LOCKED_OUT, 0},
    {"TercetDaemonNotReady", "backup", NO_LEADER | LOCKED_OUT, NO_JOBS},
    {"TercetDaemonNotReady", "streams", NO_LEADER | NO_ARCHIVE | LOCKED_OUT, 0},
    {"TercetDaemonNotReady", NULL, NO_LEADER | LOCKED_OUT, 0},
    {"TercetNoJobRunner", NULL, NO_JOBS, NO_JOBS},
    {"TercetJobStalled", NULL, NO_LEADER | NO_ARCHIVE, NO_JOBS},
    {"TercetBackupOverdue", NULL, NO_LEADER | NO_ARCHIVE | NO_JOBS, 0},
    {"TercetCopyFails", NULL, NO_ARCHIVE, NO_COPY},
    {"TercetCopyOld", NULL, NO_LEADER | NO_COPY, 0},
    {"TercetSnapshotsFail", NULL, NO_LEADER | NO_ARCHIVE, 0},
    {"TercetScrubNotRun", NULL, NO_REPLICA | NO_ARCHIVE, 0},
    {"TercetStreamStalled", NULL, NO_LEADER | NO_ARCHIVE, NO_STREAMS},
    {"TercetTriggerFails", NULL, 0, NO_STREAMS},
    {"TercetIteratorAgeHigh", NULL, NO_LEADER | NO_STREAMS, 0},
    {"TercetRegionUnreachable", NULL, 0, NO_REGION},
    {"TercetGlobalTableStalled", NULL, NO_LEADER | NO_REGION, NO_REGION},
    {"TercetReplicationBacklog", NULL, NO_LEADER | NO_REGION, NO_REGION},
    {"TercetReplicationSlow", NULL, NO_LEADER | NO_REGION, 0},
    {"TercetFloorOld", NULL, NO_LEADER | NO_REGION, 0},
    {"TercetRegionsNotCompared", NULL, NO_LEADER | NO_REGION, 0},
    {"TercetTableUnavailable", NULL, NO_LEADER | ERRORS, ERRORS},
    {"TercetRouterErrors", NULL, NO_LEADER | NO_STREAMS | ERRORS, ERRORS},
    {"TercetRouterSlow", NULL, NO_LEADER | ERRORS | DELAYS, 0},
    {"TercetCanaryFails", NULL, NO_LEADER | NO_SERVICE | ERRORS, 0},
    {"TercetLoadBalancerFails", NULL, NO_SERVICE, 0},
};

struct folding {
    struct status *status;
    size_t count;       /* of the problems, which are the first findings */
    unsigned *produced; /* by each of them */
    bool lacks_leaders;
    size_t lost_nodes;
};

/* ---- conditions that depend on more than the alert */

static unsigned produced_by_silence(const struct folding *g, const struct status_daemon *d) {
    if (status__has_role(d, "storage") && status__is_lost(d))
        return SILENT | NO_REPLICA | DELAYS |
               (g->lost_nodes > 1 && g->lacks_leaders ? NO_MAJORITY | NO_LEADER : 0);
    return SILENT | (status__has_role(d, "router") ? NO_ROUTER : 0) |
           (status__has_role(d, "autoadmin") ? NO_AUTOADMIN : 0);
}

static unsigned also_produced(const struct folding *g, const struct status_finding *f) {
    if (status__has_alert(f, "TercetGroupsLeaderless"))
        return g->lacks_leaders ? NO_LEADER : ISOLATED;
    if (!status__has_alert(f, "TercetCertificateEnded") ||
        !status__has_expired_https(g->status, f->daemon))
        return 0;
    const size_t routers = status_count(g->status, "router", NULL).expected;
    return status__unusable_routers(g->status) == routers ? NO_SERVICE : NO_ROUTER;
}

/* A load balancer passes on the failures behind it. One that fails every probe while most direct
 * probes succeed has a fault of its own. */
static unsigned behind_balancer(const struct status_daemon *canary) {
    const struct status__probes direct = status__probes(canary, STATUS__ROUTER_PROBES, "");
    if (status__probes(canary, STATUS__BALANCER_PROBES, "").ok > 0)
        return NO_LEADER | ERRORS | NO_ROUTER;
    return direct.failed > direct.ok ? NO_LEADER | ERRORS : 0;
}

static unsigned also_explained_by(struct status *s, const struct status_finding *f) {
    if (status__has_alert(f, "TercetLoadBalancerFails"))
        return behind_balancer(f->daemon);
    if (!status__has_alert(f, "TercetCanaryFails"))
        return 0;
    return status__failing_routers(s, f->daemon) <= status__unusable_routers(s) ? NO_ROUTER | DELAYS
                                                                                : 0;
}

/* ---- causes */

/* Return the text without its daemon's name, or NULL unless it has the form "node: text". */
static const char *predicate_of(const struct status_finding *f) {
    const size_t len = f->daemon ? strlen(f->daemon->node) : 0;
    return len > 0 && strncmp(f->text, f->daemon->node, len) == 0 && f->text[len] == ':'
               ? f->text + len
               : NULL;
}

/* Rewrite the `tercet` command in an action for the deployment. */
static const char *fit_command(struct status *s, const char *action) {
    const char *start = strstr(action, "`tercet "), *end = start ? strchr(start + 1, '`') : NULL;
    if (end == NULL || strstr(start, "`tercet init") == start)
        return action;
    const char *first = start + strlen("`tercet ");
    const char *arguments = status__text(s, "%.*s", (int)(end - first), first);
    if (strstr(arguments, "certificates") == arguments) /* it works on files, not on a cluster */
        return s->deployment.kind == DEPLOYMENT_SYSTEMD ? action
               : s->deployment.kind == DEPLOYMENT_COMPOSE
                   ? "Run `docker/cluster.sh certificates renew`."
                   : "Replace the certificate.";
    return status__text(s, "%.*s`%s%s", (int)(start - action), action,
                        deployment_tercet(&s->deployment, arguments).text, end);
}

static bool may_result_from_load(const struct status_finding *f) {
    return status__has_alert(f, "TercetRouterSlow") ||
           status__has_alert(f, "TercetNodeOverloaded") ||
           status__has_alert(f, "TercetTableUnavailable") ||
           status__has_alert(f, "TercetRouterErrors");
}

/* If slow, throttled or failing requests have a known bottleneck, relieving it is the action. */
static const char *action_for(struct status *s, const struct status_finding *f) {
    if (!may_result_from_load(f))
        return fit_command(s, f->advice.action);
    const struct load_advice a = load_assess(s).advice;
    if (a.limit == LOAD_NONE || (strcmp(a.role, "storage") != 0 && strcmp(a.role, "router") != 0))
        return fit_command(s, f->advice.action);
    if (a.command.text[0])
        return status__text(s, "%s is saturated. %s Run `%s`.", a.node, a.action, a.command.text);
    return status__text(s, "%s is saturated. %s", a.node, a.action);
}

struct status_cause status_advise(struct status *s, const struct status_finding *f) {
    const bool begins_with_word = strncmp(f->text, "no ", 3) == 0 ||
                                  strncmp(f->text, "the ", 4) == 0 ||
                                  strncmp(f->text, "only ", 5) == 0;
    struct status_cause cause = {
        .text = status__text(s, "%c%s.", begins_with_word ? toupper(f->text[0]) : f->text[0],
                             f->text + 1),
        .alert = f->advice.alert,
        .action = action_for(s, f),
        .runbook = status__text(s, "%s", deployment_page(&s->deployment, f->advice.runbook).text)};
    if (f->daemon && strstr(cause.action, " log for ")) {
        const struct deployment_daemon target = status__target(f->daemon);
        cause.action = status__text(s, "%.*s: `%s`.", (int)strlen(cause.action) - 1, cause.action,
                                    deployment_log(&s->deployment, &target).text);
    }
    return cause;
}

static bool is_alike(const struct status_finding *a, const struct status_finding *b) {
    if (!status__has_alert(a, b->advice.alert) || strcmp(a->advice.action, b->advice.action) != 0)
        return false;
    return !status__has_alert(a, "TercetDaemonNotReady") ||
           status__has_role(a->daemon, b->daemon->role);
}

/* Return the conditions of a problem that reach the daemon `d`, which may be NULL. */
static unsigned conditions_at(const struct folding *g, size_t problem,
                              const struct status_daemon *d) {
    const struct status_daemon *source = g->status->findings[problem].daemon;
    unsigned conditions = g->produced[problem];
    if ((conditions & ISOLATED) && d && strcmp(d->zone, source->zone) == 0)
        conditions |= NO_LEADER;
    return d == source ? conditions : conditions & ~(unsigned)SAME_DAEMON;
}

static void assign_cause(const struct folding *g, struct status_finding *f, unsigned explained_by) {
    struct status *s = g->status;
    for (size_t i = 0; i < g->count && f->cause == STATUS_NO_CAUSE; i++)
        if (conditions_at(g, i, f->daemon) & explained_by)
            f->cause = s->findings[i].cause;
    for (size_t i = 0; i < g->count && f->cause == STATUS_NO_CAUSE; i++)
        if (!s->findings[i].is_symptom && is_alike(&s->findings[i], f))
            f->cause = s->findings[i].cause;
    if (f->cause != STATUS_NO_CAUSE)
        return;
    f->is_symptom = false;
    f->cause = s->diagnosis.cause_count++;
    s->diagnosis.causes[f->cause] = status_advise(s, f);
}

static void apply_link(const struct folding *g, const struct link *link) {
    for (size_t i = 0; i < g->count; i++) {
        struct status_finding *f = &g->status->findings[i];
        if (f->cause != STATUS_NO_CAUSE || !status__has_alert(f, link->alert) ||
            (link->role && !status__has_role(f->daemon, link->role)))
            continue;
        assign_cause(g, f, link->explained_by | also_explained_by(g->status, f));
        /* A daemon that only this process cannot reach explains nothing in the cluster. */
        if (f->daemon == NULL || f->daemon->report || status__is_lost(f->daemon))
            g->produced[i] = link->produces | also_produced(g, f);
    }
}

/* If several daemons report the cause in the same words, name all of them in its text. */
static void name_reporters(const struct folding *g, size_t cause) {
    struct status *s = g->status;
    struct status__names names = {0};
    const char *predicate = NULL;
    bool is_isolated = false;
    for (struct status_finding *f = s->findings; f < s->findings + g->count; f++) {
        const char *own = f->cause == cause ? predicate_of(f) : NULL;
        if (own == NULL || (predicate ? strcmp(own, predicate) != 0 : f->is_symptom))
            continue;
        predicate = own;
        is_isolated = g->produced[f - s->findings] & ISOLATED;
        status__names_add(&names, tc_slice_str(f->daemon->node));
        f->is_symptom = names.count > STATUS__NAMES_SHOWN_MAX;
    }
    if (is_isolated)
        predicate = " cannot reach the leaders on other storage nodes";
    if (predicate)
        s->diagnosis.causes[cause].text =
            status__text(s, "%s%s.", status__names_finish(s, &names), predicate);
}

static void move_to_front(const struct folding *g, size_t cause) {
    struct status_cause *causes = g->status->diagnosis.causes, moved = causes[cause];
    memmove(causes + 1, causes, cause * sizeof *causes);
    causes[0] = moved;
    for (struct status_finding *f = g->status->findings; f < g->status->findings + g->count; f++)
        f->cause = f->cause == cause ? 0 : f->cause + (f->cause < cause);
}

void status_diagnose(struct status *s) {
    struct folding g = {s, status_problem_count(s), .lacks_leaders = status__lacks_leaders(s),
                        .lost_nodes = status__lost_count(s, "storage")};
    g.produced = tc_arena_calloc(&s->arena, g.count + 1, sizeof *g.produced);
    s->diagnosis = (struct status_diagnosis){
        .causes = tc_arena_calloc(&s->arena, g.count + 1, sizeof *s->diagnosis.causes)};
    for (size_t i = 0; i < g.count; i++) {
        s->findings[i].cause = STATUS_NO_CAUSE;
        s->findings[i].is_symptom = true;
        if (status__has_alert(&s->findings[i], "TercetDaemonDown"))
            g.produced[i] = produced_by_silence(&g, s->findings[i].daemon);
    }
    status__explain_silence(s);
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++)
        apply_link(&g, &links[i]);
    for (size_t i = 0; i < g.count; i++)
        assign_cause(&g, &s->findings[i], /* explained_by= */ 0);
    for (size_t i = 0; i < s->diagnosis.cause_count; i++)
        name_reporters(&g, i);
    const struct status__verdict verdict = status__find_effect(s);
    s->diagnosis.effect = verdict.effect;
    s->diagnosis.effect_text = verdict.text;
    if (verdict.evidence)
        move_to_front(&g, verdict.evidence->cause);
    /* Unexplained latency is less urgent than any fault. */
    if (s->diagnosis.cause_count > 1 &&
        strcmp(s->diagnosis.causes[0].alert, "TercetRouterSlow") == 0)
        move_to_front(&g, 1);
}

/* ---- JSON */

static void emit_cause(const struct status *s, size_t index) {
    const struct status_cause *cause = &s->diagnosis.causes[index];
    size_t count = 0;
    emit_object(NULL);
    emit_text("text", cause->text);
    emit_text("alert", cause->alert);
    emit_text("action", cause->action);
    emit_text("runbook", cause->runbook);
    emit_array("symptoms");
    for (const struct status_finding *f = s->findings; f < s->findings + s->finding_count; f++)
        if (f->cause == index && f->is_symptom && ++count <= SYMPTOMS_EMITTED_MAX)
            emit_text(NULL, f->text);
    emit_end();
    emit_uint("symptom_count", count);
    emit_end();
}

void status_emit_diagnosis(const struct status *s) {
    static const char *const codes[] = {[STATUS_UNKNOWN] = "unknown",
                                        [STATUS_SERVED] = "served",
                                        [STATUS_DEGRADED] = "degraded",
                                        [STATUS_PARTIAL] = "partial",
                                        [STATUS_OUTAGE] = "outage"};
    emit_object("effect");
    emit_text("code", codes[s->diagnosis.effect]);
    emit_text("text", s->diagnosis.effect_text);
    emit_end();
    emit_array("causes");
    for (size_t i = 0; i < s->diagnosis.cause_count; i++)
        emit_cause(s, i);
    emit_end();
}
