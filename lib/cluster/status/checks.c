#include "cluster/status/status_private.h"

#include "base/array.h"
#include "cluster/status/samples.h"
#include "daemon/config/extra_nodes.h"
#include "daemon/kinds.h"

struct status_daemon *status_add_daemon(struct status *s) {
    TC_RESIZE(s->daemons, s->daemon_count + 1);
    s->daemons[s->daemon_count] = (struct status_daemon){.err = TC_OK};
    return &s->daemons[s->daemon_count++];
}

void status_deinit(struct status *s) {
    for (size_t i = 0; i < s->daemon_count; i++)
        if (s->daemons[i].report)
            tercet__pb__health_reply__free_unpacked(s->daemons[i].report, NULL);
    free(s->daemons);
    free(s->findings);
    tc_arena_deinit(&s->arena);
    s->replication = NULL;
    s->daemons = NULL;
    s->findings = NULL;
    s->daemon_count = s->finding_count = s->groups = s->leaderless_groups = 0;
    s->diagnosis = (struct status_diagnosis){0};
}

size_t status_problem_count(const struct status *s) {
    size_t count = 0;
    for (size_t i = 0; i < s->finding_count; i++)
        count += s->findings[i].is_problem;
    return count;
}

struct status_count status_count(const struct status *s, const char *role, const char *zone) {
    struct status_count count = {0};
    for (size_t i = 0; i < s->daemon_count; i++) {
        const struct status_daemon *d = &s->daemons[i];
        if (strcmp(d->role, role) != 0 || (zone && strcmp(d->zone, zone) != 0))
            continue;
        count.expected++;
        count.responding += d->report != NULL;
        count.ready += d->report && d->report->ready;
    }
    return count;
}

struct status_range status_range(const struct status *s, const char *metric) {
    struct status_range r = {.max_node = ""};
    for (size_t i = 0; i < s->daemon_count; i++) {
        const char *text = s->daemons[i].report ? s->daemons[i].report->metrics : "";
        for (struct sample one; samples_next(&text, metric, &one); r.count++) {
            if (r.count == 0 || one.value < r.min)
                r.min = one.value;
            if (r.count == 0 || one.value > r.max) {
                r.max = one.value;
                r.max_node = s->daemons[i].node;
            }
            r.sum += one.value;
        }
    }
    return r;
}

bool status_is_test(const struct status *s) {
    return status_range(s, "tercet_router_test_mode").max > 0;
}

/* ---- problems */

static void check_responds(struct status *s, const struct status_daemon *d) {
    static const struct status_advice
        down = {"TercetDaemonDown", "Start the daemon, or check its log for why it exited.",
                "docs/runbooks/daemon-down.md"},
        node_down = {"TercetDaemonDown",
                     "Start the storage node, or replace its machine if it is lost.",
                     "docs/runbooks/lost-node.md"},
        old = {"", "Finish the upgrade; until then, use `tercet nodes` and `tercet heal`.",
               "docs/operating/deployment.md"};
    if (d->err == TC_EUNSUPPORTED)
        status__add_for(s, d, true, &old, "%s runs a release that cannot report its health",
                        d->node);
    else if (d->report == NULL)
        status__add_for(s, d, true, strcmp(d->role, "storage") == 0 ? &node_down : &down,
                        "%s does not respond at %s: %s", d->node, d->address,
                        d->contact == STATUS_DISPLACED ? "another daemon does"
                        : d->err == TC_EUNAVAILABLE    ? "no connection"
                                                       : tc_err_text(d->err));
}

/* Prefer a daemon that still works, because its role is then not really gone. */
static const struct status_daemon *example_of(const struct status *s, const char *role) {
    const struct status_daemon *example = NULL;
    for (size_t i = 0; i < s->daemon_count; i++)
        if (status__has_role(&s->daemons[i], role) &&
            (example == NULL || !status__is_lost(&s->daemons[i]) ||
             (status__is_lost(example) && s->daemons[i].contact == STATUS_STOPPED)))
            example = &s->daemons[i];
    return example;
}

static void check_roles(struct status *s) {
    static const struct status_advice
        gone = {"TercetKindGone", "Start a daemon of this role.", "docs/runbooks/daemon-down.md"},
        unknown = {"",
                   "Run `tercet init DIRECTORY` and the commands that it prints, and then run "
                   "`tercet status` without --storage.",
                   "docs/operating/deployment.md"},
        unlisted = {"", "List the daemons in the console's --daemons-file.",
                    "docs/operating/console.md"};
    if (!s->is_complete) {
        status_add(s, true, s->is_console ? &unlisted : &unknown,
                   "only storage nodes were checked: there is no list of daemons");
        return;
    }
    for (enum daemon_id id = 0; id < DAEMON_KIND_COUNT; id++) {
        struct status_count count = status_count(s, daemon_kinds[id].name, NULL);
        const bool is_optional = daemon_kinds[id].is_optional || status_is_test(s);
        if (count.responding == 0 && (count.expected > 0 || !is_optional))
            status__add_for(s, example_of(s, daemon_kinds[id].name), true, &gone, "no %s responds",
                            daemon_kinds[id].name);
    }
}

static bool is_zero_everywhere(const struct status *s, const char *metric) {
    struct status_range r = status_range(s, metric);
    return r.count > 0 && r.max == 0;
}

/* Return true if a daemon with this role runs, and may do its work, but does not respond here. One
 * that rejects this process's credentials belongs to another cluster. */
static bool may_work_unseen(const struct status *s, const char *role) {
    for (const struct status_daemon *d = s->daemons; d < s->daemons + s->daemon_count; d++)
        if (status__has_role(d, role) && d->report == NULL && !status__is_lost(d) &&
            d->err != TC_EAUTH)
            return true;
    return false;
}

static void check_services(struct status *s) {
    static const struct status_advice
        unserved = {"TercetNothingServed", "Check that storage nodes in two zones are running.",
                    "docs/runbooks/failing-requests.md"},
        no_admin = {"TercetNoAutoadmin",
                    "Check that an autoadmin reaches the storage nodes and logs no damaged record.",
                    "docs/runbooks/daemon-down.md"},
        no_jobs = {"TercetNoJobRunner",
                   "Start tercet-backup, or check its log for why it is waiting.",
                   "docs/runbooks/job-stalled.md"};
    if (is_zero_everywhere(s, "tercet_router_serving"))
        status_add(s, true, &unserved, "%s",
                   may_work_unseen(s, "router")
                       ? "no router that responds here reaches a storage leader"
                       : "no router reaches a storage leader, so nothing is served");
    if (is_zero_everywhere(s, "tercet_autoadmin_holder") && !may_work_unseen(s, "autoadmin"))
        status_add(s, true, &no_admin, "no autoadmin is active, so lost replicas are not replaced");
    if (is_zero_everywhere(s, "tercet_scrubber_jobs_enabled") &&
        status_count(s, "backup", NULL).ready == 0 && !may_work_unseen(s, "backup"))
        status_add(s, true, &no_jobs, "no daemon runs backups, restores, exports and imports");
}

static void check_ready(struct status *s, const struct status_daemon *d) {
    static const struct status_advice unready = {
        "TercetDaemonNotReady",
        "Fix the cause that the daemon reports, and check its log for details.",
        "docs/runbooks/daemon-down.md"};
    static const struct status_advice no_archive = {
        "TercetDaemonNotReady",
        "Make the object store usable again, and check the archiver's log for details.",
        "docs/runbooks/archive-down.md"};
    if (d->report && !d->report->ready)
        status__add_for(s, d, true, status__has_role(d, "archiver") ? &no_archive : &unready,
                        "%s is not ready: %s", d->node, d->report->why_not_ready);
}

/* The endpoint and the path of a directory may differ between machines, but not bucket and prefix.
 */
static void check_same_archive(struct status *s) {
    static const struct status_advice split = {
        "", "Stop the daemons with the wrong --archive, and correct it.",
        "docs/runbooks/archive-down.md"};
    const struct status_daemon *first = NULL;
    for (const struct status_daemon *d = s->daemons; d < s->daemons + s->daemon_count; d++) {
        if (d->report == NULL || strncmp(d->report->archive, "s3://", 5) != 0)
            continue;
        first = first ? first : d;
        const char *ours = d->report->archive, *theirs = first->report->archive;
        struct tc_slice a = tc_slice(theirs, strcspn(theirs, "?")),
                        b = tc_slice(ours, strcspn(ours, "?"));
        if (!tc_slice_eq(a, b))
            status_add(s, true, &split, "%s uses the archive %.*s, but %s uses %.*s", first->node,
                       TC_SLICE_ARGS(a), d->node, TC_SLICE_ARGS(b));
    }
}

static void check_config(struct status *s, const struct status_daemon *d) {
    static const struct status_advice
        broken = {"", "Correct the file before the daemon restarts.",
                  "docs/operating/deployment.md"},
        pending = {"", "Restart the daemon; restart storage nodes one at a time.",
                   "docs/operating/deployment.md"};
    if (d->report && d->report->config_problem[0])
        status__add_for(s, d, true, &broken,
                        "%s would fail to restart with its current configuration: %s", d->node,
                        d->report->config_problem);
    if (d->report && d->report->pending_options[0])
        status_add(s, false, &pending, "%s has changed settings that are not in effect: %s",
                   d->node, d->report->pending_options);
}

/* ---- warnings */

/* One console is enough, because no request depends on it. */
static void warn_of_single_instances(struct status *s) {
    static const struct status_advice single = {
        "",
        "Add a second instance. `tercet init` does so if the archive and the buckets are on S3; in "
        "Compose, run `docker/cluster.sh scale SERVICE 2`.",
        "docs/operating/deployment.md"};
    static const struct status_advice alone = {
        "", "Add two machines with `tercet init DIRECTORY b=HOST c=HOST`.",
        "docs/operating/one-machine.md"};
    for (size_t i = 0; i < s->daemon_count; i++) {
        if (!daemon_is_extra_node(s->daemons[i].node))
            continue;
        status_add(
            s, false, &alone,
            "one machine runs three storage nodes, so the cluster does not survive its loss");
        return;
    }
    for (enum daemon_id id = 0; id < DAEMON_KIND_COUNT && s->is_complete && !s->is_local; id++)
        if (status_count(s, daemon_kinds[id].name, NULL).expected == 1 && id != DAEMON_CONSOLE)
            status_add(s, false, &single, "there is only one %s, so it cannot fail over",
                       daemon_kinds[id].name);
}

static void warn_of_mixed_versions(struct status *s) {
    static const struct status_advice mixed = {"", "Finish the upgrade, or roll it back.",
                                               "docs/operating/deployment.md"};
    const struct status_daemon *first = NULL;
    for (const struct status_daemon *d = s->daemons; d < s->daemons + s->daemon_count; d++) {
        if (d->report == NULL)
            continue;
        first = first ? first : d;
        if (strcmp(d->report->version, first->report->version) == 0)
            continue;
        status_add(s, false, &mixed, "%s runs %s, but %s runs %s", first->node,
                   first->report->version, d->node, d->report->version);
        return;
    }
}

static void warn_of_public_secret(struct status *s) {
    static const struct status_advice open = {
        "", "Set `auth = strict` and a credentials file for the routers.",
        "docs/operating/deployment.md"};
    struct status_range r = status_range(s, "tercet_router_public_secret");
    if (r.max > 0 && !status_is_test(s))
        status_add(s, false, &open,
                   "%s accepts clients from other machines with a publicly known secret",
                   r.max_node);
}

static void warn_of_overprovisioning(struct status *s) {
    static const struct status_advice excess = {
        "", "Add storage nodes to every zone, or lower the provisioned throughput.",
        "docs/runbooks/overloaded-node.md"};
    double provisioned = status_range(s, "tercet_autoadmin_provisioned_units").max;
    double capacity = status_range(s, "tercet_autoadmin_zone_down_capacity_units").max;
    if (capacity > 0 && provisioned > capacity)
        status_add(s, false, &excess,
                   "tables and indexes are provisioned for %.0f read units per second, which is "
                   "%.0f (%.0f %%) more than the estimated %.0f that the cluster can serve with "
                   "one zone down or from its leader zone; a write unit counts as three read units",
                   provisioned, provisioned - capacity, (provisioned / capacity - 1) * 100,
                   capacity);
}

void status_check(struct status *s) {
    for (size_t i = 0; i < s->daemon_count; i++)
        check_responds(s, &s->daemons[i]);
    check_roles(s);
    check_same_archive(s);
    status_check_reports(s);
    check_services(s);
    for (size_t i = 0; i < s->daemon_count; i++)
        check_ready(s, &s->daemons[i]);
    for (size_t i = 0; i < s->daemon_count; i++)
        check_config(s, &s->daemons[i]);
    warn_of_single_instances(s);
    warn_of_mixed_versions(s);
    warn_of_public_secret(s);
    warn_of_overprovisioning(s);
    status_diagnose(s);
}
