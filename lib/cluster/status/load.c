#include "cluster/status/load.h"

#include "base/alloc.h"
#include "cluster/emit/emit.h"
#include "cluster/status/samples.h"

#include <math.h>
#include <stdio.h>

/* A daemon that uses fewer CPUs is idle, however long its timers wait beside busy programs. */
#define WORKING_MIN    0.04
#define SPARE_CPUS_MIN 0.5 /* that a further instance needs */
#define ROOMY_MAX      0.5 /* saturation of an instance that could take over load */
#define BALANCED_MIN   0.7 /* mean saturation above which balancing gains little */
#define HOT_SHARE_MIN  0.7 /* of a store's work */
#define HOT_CPUS_MIN   0.1 /* a store that gets fewer on a full machine is starved, not hot */

/* The other services work through their queues as fast as they can, or do not share their work. */
static const unsigned scalable = DAEMON_BIT(DAEMON_STORAGE) | DAEMON_BIT(DAEMON_ROUTER) |
                                 DAEMON_BIT(DAEMON_MEMDS) | DAEMON_BIT(DAEMON_GAC) |
                                 DAEMON_BIT(DAEMON_ARCHIVER) | DAEMON_BIT(DAEMON_STREAMS) |
                                 DAEMON_BIT(DAEMON_TRIGGER) | DAEMON_BIT(DAEMON_REPLICATOR);

/* ---- one daemon */

struct instance {
    const struct status_daemon *daemon;
    double saturation;
    double running; /* CPUs used by the threads that serve requests */
};

static bool has_role(const struct status_daemon *d, const char *role) {
    return strcmp(d->role, role) == 0;
}

static bool has_increased(const struct status_daemon *d, const char *counter) {
    return samples_value(d->report->metrics, counter) >
           samples_value(d->report->counters_recent, counter);
}

static bool waits_for_disk(const struct status_daemon *d) {
    return has_increased(d, "tercet_storage_refused_cold_total") &&
           samples_value(d->report->metrics, "tercet_storage_reads_queued") > 0;
}

static bool sheds_load(const struct status_daemon *d) {
    return has_increased(d, "tercet_storage_throttled_node_total") &&
           samples_value(d->report->metrics, "tercet_storage_extra_refused_permille") > 0;
}

static bool has_hot_partition(const struct status_daemon *d) {
    return samples_value(d->report->metrics, "tercet_storage_busiest_partition_permille") >
           HOT_SHARE_MIN * samples_value(d->report->metrics, "tercet_storage_busy_permille");
}

static bool has_spare_cpu(const struct status_daemon *d) {
    return d->report->usage->machine_idle >= fmin(SPARE_CPUS_MIN, d->report->usage->limit);
}

/* A storage node's other threads, such as compaction, are busy for long periods at any load. */
static bool serves_requests(const struct status_daemon *d, const Tercet__Pb__ThreadUsage *t) {
    return !has_role(d, "storage") || strcmp(t->name, "store") == 0 || strcmp(t->name, "log") == 0;
}

static struct instance measure(const struct status_daemon *d) {
    const Tercet__Pb__CpuUsage *u = d->report->usage;
    struct instance in = {.daemon = d};
    double busiest = 0, busiest_with_waits = 0;
    for (size_t i = 0; i < u->n_threads; i++) {
        const Tercet__Pb__ThreadUsage *t = u->threads[i];
        if (!serves_requests(d, t))
            continue;
        busiest = fmax(busiest, t->running);
        busiest_with_waits = fmax(busiest_with_waits, t->running + t->waiting);
        in.running += t->running;
    }
    in.saturation = in.running >= WORKING_MIN ? busiest_with_waits : busiest;
    if (u->limit > 0 && in.running >= u->used / 2)
        in.saturation = fmax(in.saturation, u->used / u->limit);
    if (in.saturation > 1 || waits_for_disk(d) || (in.running >= WORKING_MIN && sheds_load(d)))
        in.saturation = 1;
    return in;
}

/* On a full machine several daemons wait for a CPU, and the one that runs most is the cause.
 * Clients wait for storage nodes and routers, so these come before other services. */
static double urgency(struct instance in) {
    if (in.daemon == NULL || in.saturation < LOAD_SATURATED)
        return 0;
    const bool is_on_request_path = has_role(in.daemon, "storage") || has_role(in.daemon, "router");
    return in.saturation + fmin(in.running, 1) + (is_on_request_path ? 2 : 0);
}

/* ---- the advice */

static bool is_measured(const struct status_daemon *d, const char *role) {
    return has_role(d, role) && d->report && d->report->usage;
}

static bool is_imbalanced(const struct status *s, const char *role) {
    double sum = 0, count = 0;
    bool has_room = false;
    for (const struct status_daemon *d = s->daemons; d < s->daemons + s->daemon_count; d++) {
        if (!is_measured(d, role) || !d->report->ready)
            continue;
        const double saturation = measure(d).saturation;
        has_room |= saturation < ROOMY_MAX && has_spare_cpu(d);
        sum += saturation;
        count++;
    }
    return has_room && sum < BALANCED_MIN * count;
}

static enum load_limit limit_of(const struct status *s, const struct status_daemon *d) {
    if (waits_for_disk(d))
        return LOAD_DISK;
    if (has_hot_partition(d) && (has_spare_cpu(d) || measure(d).running >= HOT_CPUS_MIN))
        return LOAD_PARTITION;
    if (is_imbalanced(s, d->role))
        return LOAD_IMBALANCE;
    return has_spare_cpu(d) ? LOAD_INSTANCES : LOAD_MACHINE;
}

struct deployment_text load_add_command(const struct status *s, const char *role) {
    struct deployment_daemon *existing = tc_calloc(s->daemon_count, sizeof *existing);
    size_t count = 0;
    for (const struct status_daemon *d = s->daemons; d < s->daemons + s->daemon_count; d++)
        if (has_role(d, role))
            existing[count++] = (struct deployment_daemon){d->role, d->node, d->zone, d->address};
    const struct deployment_text command = deployment_add(&s->deployment, role, existing, count);
    free(existing);
    return command;
}

static const struct {
    const char *name, *reason;
} limits[] = {
    [LOAD_INSTANCES] = {"instances", "the service has too few instances"},
    [LOAD_MACHINE] = {"machine", "its machine has no spare CPU"},
    [LOAD_PARTITION] = {"partition", "most of its work is for one partition"},
    [LOAD_IMBALANCE] = {"imbalance", "other instances have little to do"},
    [LOAD_DISK] = {"disk", "its reads wait for the disk"},
};

/* The action is `text`, followed by a `tercet` command if `inspect` has its arguments. */
struct remedy {
    const char *text;
    const char *inspect;
    bool adds_instance;
};

static struct remedy remedy_for_imbalance(const struct status_daemon *d) {
    if (has_role(d, "storage"))
        return (struct remedy){"Wait for autoadmin to move load to other nodes. If this persists, "
                               "add a node to that zone. See the load with",
                               .inspect = "top"};
    if (has_role(d, "router"))
        return (struct remedy){.text = "Spread the clients' connections over all routers."};
    return (struct remedy){"Give that instance more CPU, or look for one busy table with",
                           .inspect = "top"};
}

static struct remedy remedy_for(const struct status *s, const struct status_daemon *d,
                                enum load_limit limit) {
    const bool is_one_machine =
        s->deployment.kind == DEPLOYMENT_LOCAL || s->deployment.kind == DEPLOYMENT_COMPOSE;
    const struct status_count count = status_count(s, d->role, /* zone= */ NULL);
    if (limit == LOAD_DISK)
        return (struct remedy){.text = "Raise --cache-bytes, or use a faster disk."};
    if (limit == LOAD_PARTITION)
        return (struct remedy){
            "More nodes do not help until the partition is split or the requests "
            "use more keys. Find it with",
            .inspect = "hot"};
    if (limit == LOAD_IMBALANCE)
        return remedy_for_imbalance(d);
    if (limit == LOAD_MACHINE && is_one_machine)
        return (struct remedy){.text = "Another instance on this machine would not help. Stop "
                                       "other programs, or use a machine with more CPUs."};
    if (count.ready < count.expected)
        return (struct remedy){.text =
                                   "Bring back the instances that are down before you add any."};
    if (limit == LOAD_MACHINE)
        return (struct remedy){"Stop other programs there, or add instances on other machines.",
                               .adds_instance = true};
    return (struct remedy){has_role(d, "storage") ? "Add a storage node to each zone."
                                                  : "Add an instance.",
                           .adds_instance = true};
}

static void advise(const struct status *s, struct instance in, struct load_advice *a) {
    const struct status_daemon *d = in.daemon;
    *a = (struct load_advice){.limit = limit_of(s, d), .role = d->role, .node = d->node};
    snprintf(a->text, sizeof a->text,
             "The %s service is the bottleneck: %s is %.0f %% saturated, and %s.", d->role, d->node,
             in.saturation * 100, limits[a->limit].reason);
    const struct remedy r = remedy_for(s, d, a->limit);
    if (r.adds_instance)
        a->command = load_add_command(s, d->role);
    if (r.inspect)
        snprintf(a->action, sizeof a->action, "%s `%s`.", r.text,
                 deployment_tercet(&s->deployment, r.inspect).text);
    else if (r.adds_instance && a->command.text[0] == '\0')
        snprintf(a->action, sizeof a->action, "%s See %s.", r.text,
                 deployment_page(&s->deployment, "docs/operating/scaling.md").text);
    else
        snprintf(a->action, sizeof a->action, "%s", r.text);
}

/* ---- the services */

/* Also replaces *worst if one of the service's instances is more urgent. */
static struct load_service summarize(const struct status *s, size_t kind, struct instance *worst) {
    struct load_service service = {daemon_kinds[kind].name, .saturation = NAN, .busiest_node = ""};
    for (size_t i = 0; i < s->daemon_count; i++) {
        const struct status_daemon *d = &s->daemons[i];
        if (!has_role(d, service.role) || d->report == NULL)
            continue;
        service.instances++;
        service.memory_bytes += samples_value(d->report->metrics, "process_resident_memory_bytes");
        service.cpu_cores += d->report->usage ? d->report->usage->used : (double)NAN;
        if (d->report->usage == NULL || !(scalable & DAEMON_BIT(kind)))
            continue;
        const struct instance in = measure(d);
        if (isnan(service.saturation) || in.saturation > service.saturation) {
            service.saturation = in.saturation;
            service.busiest_node = d->node;
        }
        if (d->report->ready && urgency(in) > urgency(*worst))
            *worst = in;
    }
    return service;
}

struct load load_assess(const struct status *s) {
    struct load load = {0};
    struct instance worst = {0};
    for (size_t kind = 0; kind < DAEMON_KIND_COUNT; kind++) {
        const struct load_service service = summarize(s, kind, &worst);
        if (service.instances > 0)
            load.services[load.service_count++] = service;
    }
    if (worst.daemon)
        advise(s, worst, &load.advice);
    return load;
}

static void emit_advice(const struct load_advice *a) {
    emit_object("advice");
    emit_text("role", a->role);
    emit_text("node", a->node);
    emit_text("limit", limits[a->limit].name);
    emit_text("text", a->text);
    emit_text("action", a->action);
    emit_text("command", a->command.text);
    emit_end();
}

void load_emit(const struct status *s) {
    const struct load load = load_assess(s);
    emit_object("load");
    emit_array("services");
    for (size_t i = 0; i < load.service_count; i++) {
        const struct load_service *service = &load.services[i];
        emit_object(NULL);
        emit_text("role", service->role);
        emit_uint("instances", service->instances);
        emit_rounded("saturation", service->saturation);
        emit_bool("saturated", service->saturation >= LOAD_SATURATED);
        emit_text("busiest_node", service->busiest_node);
        emit_rounded("cpu_cores", service->cpu_cores);
        emit_fixed("memory_bytes", service->memory_bytes, 0);
        emit_end();
    }
    emit_end();
    if (load.advice.limit == LOAD_NONE)
        emit_null("advice");
    else
        emit_advice(&load.advice);
    emit_end();
}
