/* Daemons that fail to respond in the same way become one cause, which is named after the largest
 * part of the cluster that they make up. */
#include "cluster/status/status_private.h"

enum scope {
    ROLE,
    MACHINE,
    ZONE,
    CLUSTER,
};

struct silence {
    enum scope scope;
    const struct status_finding *first; /* of a storage node, if there is one */
    struct status__names names;
};

/* The address of a container or a pod does not identify its machine. */
static bool has_machines(const struct status *s) {
    return s->deployment.kind == DEPLOYMENT_SYSTEMD && !s->is_local;
}

static struct tc_slice name_in(enum scope scope, const struct status_daemon *d) {
    return scope == MACHINE ? status__host(d)
                            : tc_slice_str(scope == ROLE   ? d->node
                                           : scope == ZONE ? d->zone
                                                           : "cluster");
}

/* Return the number of daemons in this part of the cluster if all are as silent as `d`, else 0. A
 * console does not count as a survivor of the cluster that it reports on. */
static size_t silent_size(const struct status *s, enum scope scope, const struct status_daemon *d) {
    const struct tc_slice name = name_in(scope, d);
    size_t size = 0;
    for (const struct status_daemon *o = s->daemons; o < s->daemons + s->daemon_count; o++) {
        if (name.len == 0 || !tc_slice_eq(name_in(scope, o), name) ||
            (scope == CLUSTER && o->report && status__has_role(o, "console")))
            continue;
        if (o->report || o->contact != d->contact)
            return 0;
        size++;
    }
    return size;
}

static enum scope scope_of(const struct status *s, const struct status_daemon *d) {
    if (!s->is_complete || d->contact == STATUS_DISPLACED)
        return ROLE;
    if (silent_size(s, CLUSTER, d) > 0)
        return CLUSTER;
    const size_t machine = has_machines(s) ? silent_size(s, MACHINE, d) : 0;
    const size_t zone = silent_size(s, ZONE, d);
    return zone > machine && zone > 1 ? ZONE : machine > 1 ? MACHINE : ROLE;
}

static const char *subject_of(struct status *s, struct silence *g) {
    const char *names = status__names_finish(s, &g->names), *plural = g->names.count > 1 ? "s" : "";
    if (g->scope == ROLE || g->scope == CLUSTER)
        return g->scope == ROLE ? names : "The whole cluster";
    return status__text(s, "%s%s %s", g->scope == ZONE ? "Zone" : "Machine", plural, names);
}

static const char *describe(struct status *s, struct silence *g) {
    const char *subject = subject_of(s, g), *is = g->names.count > 1 ? "are" : "is";
    switch (g->first->daemon->contact) {
    case STATUS_STOPPED:
        return status__text(
            s, g->scope == MACHINE ? "%s %s up, but running no daemon." : "%s %s down.", subject,
            is);
    case STATUS_HUNG:
        return status__text(s, "%s %s accepting connections, but not responding.", subject, is);
    case STATUS_DISPLACED:
        return status__text(s, "%s %s down, and another daemon has taken the address %s.", subject,
                            is, g->first->daemon->address);
    case STATUS_CUT_OFF:
        return status__text(s, "%s %s running, but unreachable from here.", subject, is);
    case STATUS_RUNNING:
        return status__text(s, "%s %s running, but not responding to this check.", subject, is);
    case STATUS_UNREACHABLE:
        break;
    }
    return status__text(s, "%s %s down or unreachable.", subject, is);
}

static const char *start_action(struct status *s, const struct silence *g) {
    const struct status_daemon *d = g->first->daemon;
    const struct deployment_daemon target = status__target(d);
    const char *rest = g->names.count > 1 ? ", and then the others" : "";
    if (s->deployment.kind == DEPLOYMENT_KUBERNETES)
        return status__text(s, "Find the pods that are not running with `%s`.",
                            deployment_start_all(&s->deployment, d->address).text);
    if (g->scope == ROLE)
        return status__text(s, "Start %s with `%s`%s.", d->node,
                            deployment_start(&s->deployment, &target).text, rest);
    const bool is_spread = has_machines(s) && (g->scope != MACHINE || g->names.count > 1);
    return status__text(s, "Start the daemons %s `%s`.",
                        is_spread ? "on each machine, as in" : "with",
                        deployment_start_all(&s->deployment, d->address).text);
}

static const char *choose_action(struct status *s, const struct silence *g) {
    const struct status_daemon *d = g->first->daemon;
    const struct deployment_daemon target = status__target(d);
    if (d->contact == STATUS_CUT_OFF || (d->contact == STATUS_UNREACHABLE && g->scope == CLUSTER))
        return status__text(s, "Check the network and the firewalls between here and %s.",
                            d->address);
    if (d->contact == STATUS_UNREACHABLE && has_machines(s))
        return status__text(
            s, "Check the power and the network of %.*s, and replace the machine if it is lost.",
            TC_SLICE_ARGS(status__host(d)));
    /* Many daemons rarely hang together, but they share a certificate. */
    if (d->contact == STATUS_RUNNING || (d->contact == STATUS_HUNG && g->scope != ROLE))
        return status__text(s, "Look for a rejected certificate or cluster name with `%s`.",
                            deployment_log(&s->deployment, &target).text);
    if (status__has_role(d, "storage") && status__find(s, "TercetRootKeyUnusable", NULL))
        return "Restore access to the root key first, because a storage node needs it to start.";
    if (d->contact == STATUS_HUNG)
        return status__text(s, "Restart %s with `%s`.", d->node,
                            deployment_restart(&s->deployment, &target).text);
    return start_action(s, g);
}

static bool is_unexplained(const struct status_finding *f) {
    return f->cause == STATUS_NO_CAUSE && status__has_alert(f, "TercetDaemonDown");
}

static void add_cause(struct status *s, const struct status_finding *first) {
    struct silence g = {.scope = scope_of(s, first->daemon), .first = first};
    for (struct status_finding *f = s->findings; f < s->findings + s->finding_count; f++) {
        if (!is_unexplained(f) || f->daemon->contact != first->daemon->contact ||
            (g.scope == ROLE && !status__has_role(f->daemon, first->daemon->role)) ||
            scope_of(s, f->daemon) != g.scope)
            continue;
        f->cause = s->diagnosis.cause_count;
        status__names_add(&g.names, name_in(g.scope, f->daemon));
    }
    struct status_cause cause = status_advise(s, first);
    cause.text = describe(s, &g);
    cause.action = choose_action(s, &g);
    if (g.scope == CLUSTER || !status__is_lost(first->daemon))
        cause.runbook = status__text(
            s, "%s", deployment_page(&s->deployment, "docs/runbooks/daemon-down.md").text);
    else if (status__has_role(first->daemon, "storage") && status__lacks_leaders(s))
        cause.runbook = status__text(
            s, "%s", deployment_page(&s->deployment, "docs/runbooks/lost-quorum.md").text);
    s->diagnosis.causes[s->diagnosis.cause_count++] = cause;
}

/* Without a valid certificate, this process cannot talk to the daemons that run. */
static void blame_own_certificate(struct status *s) {
    static const struct status_finding expired = {
        .text = "the certificate for connections to the daemons has expired on this machine",
        .advice = {"TercetCertificateEnded", "Run `tercet certificates renew DIRECTORY` now.",
                   "docs/runbooks/certificates.md"}};
    bool is_to_blame = false;
    for (struct status_finding *f = s->findings; f < s->findings + s->finding_count; f++) {
        if (!is_unexplained(f) || f->daemon->contact != STATUS_HUNG)
            continue;
        f->cause = s->diagnosis.cause_count;
        is_to_blame = true;
    }
    if (is_to_blame)
        s->diagnosis.causes[s->diagnosis.cause_count++] = status_advise(s, &expired);
}

/* The order of causes. Starting a node is safer than restarting one that may only be slow. */
enum rank {
    ABSENT_NODE,
    HUNG_NODE,
    OTHER_DAEMON,
    RANK_COUNT,
};

static enum rank rank_of(const struct status_daemon *d) {
    if (!status__has_role(d, "storage"))
        return OTHER_DAEMON;
    return status__is_lost(d) && d->contact != STATUS_HUNG ? ABSENT_NODE : HUNG_NODE;
}

void status__explain_silence(struct status *s) {
    if (s->certificate_end_s > 0 && s->certificate_end_s <= s->now_s)
        blame_own_certificate(s);
    for (enum rank rank = 0; rank < RANK_COUNT; rank++)
        for (size_t i = 0; i < s->finding_count; i++)
            if (is_unexplained(&s->findings[i]) && rank_of(s->findings[i].daemon) == rank)
                add_cause(s, &s->findings[i]);
}
