#include "cluster/status/deployment.h"

#include "base/slice.h"
#include "daemon/config/extra_nodes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SHARE   "/usr/share/tercet/"
#define COMPOSE "docker/compose.sh"
#define CLUSTER "docker/cluster.sh"

__attribute__((format(printf, 1, 2))) static struct deployment_text text(const char *format, ...) {
    struct deployment_text t;
    va_list args;
    va_start(args, format);
    vsnprintf(t.text, sizeof t.text, format, args);
    va_end(args);
    return t;
}

static const char *or_else(const char *value, const char *fallback) {
    return value && value[0] ? value : fallback;
}

/* Make one word for a shell. Names come from other processes, and operators paste the commands. */
static struct deployment_text word(const char *value) {
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:";
    if (value[strspn(value, plain)] == '\0')
        return text("%s", value);
    struct deployment_text t = {"'"};
    size_t used = 1;
    for (; *value && used < DEPLOYMENT_PATH_BYTES; value++)
        used += (size_t)snprintf(t.text + used, 5, "%s%c", *value == '\'' ? "'\\'" : "", *value);
    t.text[used] = '\'';
    return t;
}

/* The chart gives a storage node the address POD.CLUSTER-storage.NAMESPACE.svc.DOMAIN. */
static bool recognize_chart(const char *address, struct deployment *d) {
    const struct tc_slice suffix = TC_SLICE_LIT("-storage");
    struct tc_slice rest = tc_slice_str(address);
    const struct tc_slice pod = tc_slice_cut(&rest, '.'), service = tc_slice_cut(&rest, '.'),
                          space = tc_slice_cut(&rest, '.');
    if (!tc_slice_eq(tc_slice_cut(&rest, '.'), TC_SLICE_LIT("svc")) || service.len <= suffix.len ||
        memcmp(service.data + service.len - suffix.len, suffix.data, suffix.len) != 0)
        return false;
    snprintf(d->name, sizeof d->name, "%.*s", (int)(service.len - suffix.len),
             (const char *)service.data);
    snprintf(d->space, sizeof d->space, "%.*s", TC_SLICE_ARGS(space));
    snprintf(d->pod, sizeof d->pod, "%.*s", TC_SLICE_ARGS(pod));
    return true;
}

struct deployment deployment_recognize(const struct deployment_facts *facts) {
    struct deployment d = {.has_docs = facts->has_docs};
    snprintf(d.directory, sizeof d.directory, "%s", or_else(facts->local_directory, ""));
    if (d.directory[0])
        d.kind = DEPLOYMENT_LOCAL;
    else if (recognize_chart(or_else(facts->storage, ""), &d))
        d.kind = DEPLOYMENT_KUBERNETES;
    else if (facts->is_compose_container || strcmp(or_else(facts->cluster, ""), "compose") == 0)
        d.kind = DEPLOYMENT_COMPOSE;
    return d;
}

/* Daemons ignore variables that they do not know. Older Compose files set none, but mount start.sh.
 */
struct deployment deployment_detect(struct deployment_facts facts) {
    facts.is_compose_container = strcmp(or_else(getenv("TERCET_DEPLOYMENT"), ""), "compose") == 0 ||
                                 access("/etc/tercet/start.sh", F_OK) == 0;
    facts.has_docs = access(SHARE "docs/runbooks", F_OK) == 0;
    return deployment_recognize(&facts);
}

const char *deployment_name(const struct deployment *d) {
    static const char *const names[] = {[DEPLOYMENT_SYSTEMD] = "systemd",
                                        [DEPLOYMENT_LOCAL] = "local",
                                        [DEPLOYMENT_COMPOSE] = "compose",
                                        [DEPLOYMENT_KUBERNETES] = "kubernetes"};
    return names[d->kind];
}

static bool has_name(const struct deployment_daemon *daemon) {
    return daemon->node && daemon->node[0] && strchr(daemon->node, ':') == NULL;
}

static struct deployment_text node_name(const struct deployment_daemon *daemon) {
    if (has_name(daemon))
        return word(daemon->node);
    return word(text("%s-%s", daemon->role, or_else(daemon->zone, "ZONE")).text);
}

/* The instances of the service memds-a are memds-a, memds-a-2 and so on. A store that does not
 * respond may be known only by its container, PROJECT-storage-a-2 or PROJECT_storage-a_2. */
static struct deployment_text service_name(const struct deployment_daemon *daemon) {
    struct deployment_text t = node_name(daemon);
    for (const char *at = or_else(daemon->address, "");
         !has_name(daemon) && (at = strstr(at, "storage-")) != NULL; at++)
        t = word(text("%.*s", (int)strcspn(at, "_.:"), at).text);
    char *dash = strrchr(t.text, '-');
    if (dash && dash[1 + strspn(dash + 1, "0123456789")] == '\0')
        *dash = '\0';
    return t;
}

static struct deployment_text pod_name(const struct deployment_daemon *daemon) {
    const char *address = or_else(daemon->address, "");
    if (has_name(daemon))
        return word(daemon->node);
    if (strstr(address, ".svc.") == NULL)
        return text("POD");
    return word(text("%.*s", (int)strcspn(address, "."), address).text);
}

/* A cluster on one machine has two further storage nodes, whose units are named after them. */
static bool is_extra(const struct deployment_daemon *daemon) {
    return has_name(daemon) && daemon_is_extra_node(daemon->node);
}

static struct deployment_text unit_name(const struct deployment_daemon *daemon) {
    return word(is_extra(daemon) ? daemon->node : daemon->role);
}

/* Return the prefix that runs a command on the machine at `address`. */
static struct deployment_text ssh(const char *address) {
    address = or_else(address, "HOST");
    const bool is_ipv6 = address[0] == '[';
    address += is_ipv6;
    const struct deployment_text host =
        text("%.*s", (int)strcspn(address, is_ipv6 ? "]" : ":"), address);
    if (strncmp(host.text, "127.", 4) == 0 || strcmp(host.text, "::1") == 0 ||
        strcmp(host.text, "localhost") == 0)
        return (struct deployment_text){""};
    return text("ssh root@%s ", word(host.text).text);
}

struct deployment_text deployment_tercet(const struct deployment *d, const char *arguments) {
    if (d->kind == DEPLOYMENT_COMPOSE)
        return text(CLUSTER " tercet %s", arguments);
    if (d->kind == DEPLOYMENT_KUBERNETES)
        return text("kubectl -n %s exec %s -- tercet %s", word(d->space).text, word(d->pod).text,
                    arguments);
    if (d->kind == DEPLOYMENT_LOCAL && !d->is_default)
        return text("tercet %s --data %s", arguments, word(d->directory).text);
    return text("tercet %s", arguments);
}

static struct deployment_text control(const struct deployment *d, const char *verb,
                                      const struct deployment_daemon *daemon) {
    if (d->kind == DEPLOYMENT_LOCAL)
        return deployment_tercet(d, text("local %s %s", verb, node_name(daemon).text).text);
    if (d->kind == DEPLOYMENT_COMPOSE)
        return text(COMPOSE " %s %s", verb, service_name(daemon).text);
    if (d->kind == DEPLOYMENT_KUBERNETES) /* its StatefulSet then creates it again */
        return text("kubectl -n %s delete pod %s", word(d->space).text, pod_name(daemon).text);
    return text("%ssystemctl %s tercet@%s", ssh(daemon->address).text, verb,
                unit_name(daemon).text);
}

struct deployment_text deployment_start(const struct deployment *d,
                                        const struct deployment_daemon *daemon) {
    return control(d, d->kind == DEPLOYMENT_COMPOSE ? "up -d --no-deps" : "start", daemon);
}

struct deployment_text deployment_restart(const struct deployment *d,
                                          const struct deployment_daemon *daemon) {
    if (d->kind == DEPLOYMENT_LOCAL) /* a daemon that hangs ignores `stop` */
        return text("%s; %s", control(d, "kill", daemon).text, control(d, "start", daemon).text);
    return control(d, "restart", daemon);
}

struct deployment_text deployment_log(const struct deployment *d,
                                      const struct deployment_daemon *daemon) {
    if (d->kind == DEPLOYMENT_LOCAL)
        return text("tail -n 50 %s/log/%s.log", word(d->directory).text, node_name(daemon).text);
    if (d->kind == DEPLOYMENT_COMPOSE)
        return control(d, "logs --tail 50", daemon);
    if (d->kind == DEPLOYMENT_KUBERNETES)
        return text("kubectl -n %s logs --tail 50 %s", word(d->space).text, pod_name(daemon).text);
    return text("%sjournalctl -n 50 -u tercet@%s", ssh(daemon->address).text,
                unit_name(daemon).text);
}

struct deployment_text deployment_start_all(const struct deployment *d, const char *address) {
    if (d->kind == DEPLOYMENT_LOCAL)
        return deployment_tercet(d, "local up");
    if (d->kind == DEPLOYMENT_COMPOSE)
        return text(COMPOSE " up -d");
    if (d->kind == DEPLOYMENT_KUBERNETES)
        return text("kubectl -n %s get pods -o wide", word(d->space).text);
    return text("%ssystemctl start --all 'tercet@*'", ssh(address).text);
}

static size_t count_instances(const char *service, const struct deployment_daemon *daemons,
                              size_t count) {
    size_t found = 0;
    for (size_t i = 0; i < count; i++)
        found += strcmp(service_name(&daemons[i]).text, service) == 0;
    return found;
}

static size_t count_in_largest_zone(const struct deployment_daemon *daemons, size_t count) {
    size_t largest = 1;
    for (size_t i = 0; i < count; i++) {
        size_t found = 0;
        for (size_t k = i; k < count; k++)
            found += strcmp(or_else(daemons[i].zone, ""), or_else(daemons[k].zone, "")) == 0;
        largest = found > largest ? found : largest;
    }
    return largest;
}

static struct deployment_text
add_container(const char *role, const struct deployment_daemon *existing, size_t count) {
    if (strcmp(role, "storage") == 0)
        return text("for zone in a b c; do " CLUSTER " scale storage-$zone %zu; done",
                    count_in_largest_zone(existing, count) + 1);
    if (strcmp(role, "console") == 0 || strcmp(role, "replicator") == 0)
        return (struct deployment_text){""};
    /* router-a publishes a port, so it can have only one instance. */
    const struct deployment_text service =
        word(text("%s%s", role, strcmp(role, "router") == 0 ? "" : "-a").text);
    return text(CLUSTER " scale %s %zu", service.text,
                count_instances(service.text, existing, count) + 1);
}

/* Every machine runs a router and a storage node. One machine can grow only to three. */
static struct deployment_text add_machines(bool is_storage,
                                           const struct deployment_daemon *existing, size_t count) {
    bool is_one_machine = count == 1;
    for (size_t i = 0; i < count; i++)
        is_one_machine |= is_extra(&existing[i]);
    if (is_one_machine)
        return text("tercet init DIRECTORY b=HOST c=HOST");
    return text("tercet init DIRECTORY ZONE=HOST%s", is_storage ? " ZONE=HOST ZONE=HOST" : "");
}

/* The releases "db" and "db-tercet" both name their objects "db-tercet". */
static const char *helm_release(const struct deployment *d) {
    const char *found = strstr(d->name, "tercet");
    return found && found > d->name && strcmp(found - 1, "-tercet") == 0 ? "RELEASE" : d->name;
}

struct deployment_text deployment_add(const struct deployment *d, const char *role,
                                      const struct deployment_daemon *existing, size_t count) {
    const bool is_storage = strcmp(role, "storage") == 0;
    const size_t wanted = (is_storage ? count_in_largest_zone(existing, count) : count) + 1;
    /* Further instances of these would not share the work. */
    if (strcmp(role, "autoadmin") == 0 || strcmp(role, "canary") == 0)
        return (struct deployment_text){""};
    if (d->kind == DEPLOYMENT_COMPOSE)
        return add_container(role, existing, count);
    if (d->kind == DEPLOYMENT_KUBERNETES)
        return text(
            "helm upgrade %s deploy/helm/tercet -n %s --reset-then-reuse-values --timeout 1h "
            "--set %s.replicas%s=%zu",
            word(helm_release(d)).text, word(d->space).text, word(role).text,
            is_storage ? "PerZone" : "", wanted);
    if (d->kind == DEPLOYMENT_LOCAL && is_storage)
        return deployment_tercet(d, text("local up --nodes-per-zone %zu", wanted).text);
    if (d->kind == DEPLOYMENT_SYSTEMD && (is_storage || strcmp(role, "router") == 0))
        return add_machines(is_storage, existing, count);
    return (struct deployment_text){""};
}

/* A Compose cluster is operated from a checkout, which has the manual. */
struct deployment_text deployment_page(const struct deployment *d, const char *page) {
    return text("%s%s", d->has_docs && d->kind != DEPLOYMENT_COMPOSE ? SHARE : "", page);
}
