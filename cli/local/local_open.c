/* Finding and locking a local cluster, and applying the options to its layout. */
#include "local.h"
#include "local_lock.h"
#include "local_root_key.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

bool local_resolve(const char *path, char ret[LAYOUT_PATH_BYTES_MAX]) {
    char *found = realpath(path, NULL); /* up to PATH_MAX */
    bool fits = found && strlen(found) < LAYOUT_PATH_BYTES_MAX;
    if (fits)
        memcpy(ret, found, strlen(found) + 1);
    free(found);
    return fits;
}

bool local_set_paths(struct layout *l, const char *wanted) {
    char data[LAYOUT_PATH_BYTES_MAX];
    if (wanted)
        snprintf(data, sizeof data, "%s", wanted);
    else
        layout_default_directory(data);
    if (!directory_create_all(data) || !local_resolve(data, l->data)) {
        fprintf(stderr,
                "tercet local: cannot create the directory %s; choose another with --data\n", data);
        return false;
    }
    ssize_t len = readlink("/proc/self/exe", l->bin, sizeof l->bin - 1);
    if (len <= 0)
        return false;
    l->bin[len] = '\0';
    *strrchr(l->bin, '/') = '\0';
    return true;
}

/* A cluster may grow but not shrink, because the removed nodes could hold the last replicas of
 * some data. what names the setting in the error. */
static bool set_number(uint16_t *number, const char *text, uint16_t max, const char *option,
                       const char *what, bool fresh) {
    if (text == NULL)
        return true;
    char *end;
    unsigned long count = strtoul(text, &end, 10);
    if (*end || count < 1 || count > max) {
        fprintf(stderr, "tercet local: %s takes a number from 1 to %u\n", option, max);
        return false;
    }
    if (count < *number && !fresh) {
        fprintf(stderr,
                "tercet local: this cluster has %u %s and cannot shrink, because data could be "
                "lost. Keep that number, or "
                "delete the data with --fresh. To retire a node, run `tercet drain NODE` and then "
                "stop the node\n",
                *number, what);
        return false;
    }
    *number = (uint16_t)count;
    return true;
}

static bool set_nodes(struct layout *l, const struct local_options *o) {
    return set_number(&l->nodes_per_zone, o->nodes_per_zone, LAYOUT_NODES_PER_ZONE_MAX,
                      "--nodes-per-zone", "storage nodes per zone", o->fresh) &&
           set_number(&l->store_threads, o->store_threads, LAYOUT_STORE_THREADS_MAX,
                      "--store-threads", "stores in each storage node", o->fresh);
}

static bool set_port(struct layout *l, const struct local_options *o) {
    char *end = NULL;
    unsigned long port = o->port ? strtoul(o->port, &end, 10) : l->port;
    if (end && (*end || end == o->port || port < 1024 || port > 65000)) {
        fprintf(stderr, "tercet local: --port takes a number from 1024 to 65000\n");
        return false;
    }
    l->port = (uint16_t)port;
    return true;
}

/* "::1" is written as "[::1]" wherever a port follows. */
static bool set_listen(struct layout *l, const struct local_options *o) {
    struct in6_addr address;
    const char *text = o->listen;
    if (text == NULL)
        return true;
    if (inet_pton(AF_INET, text, &address) == 1)
        snprintf(l->listen, sizeof l->listen, "%s", text);
    else if (inet_pton(AF_INET6, text, &address) == 1)
        snprintf(l->listen, sizeof l->listen, "[%s]", text);
    else {
        fprintf(stderr,
                "tercet local: --listen takes an address of this machine, like 0.0.0.0 or ::\n");
        return false;
    }
    return true;
}

bool local_load_layout(struct layout *l, const struct local_options *o) {
    l->port = 8000;
    layout_set_default_archive(l);
    tc_err err = layout_load(l);
    if (err == TC_ECORRUPT) {
        fprintf(stderr, "tercet local: correct `regions` and `region` in %s/cluster.conf\n",
                l->data);
        return false;
    }
    struct layout now = *l;
    if (!set_port(l, o) || !set_listen(l, o) || !local_set_root_key(l, o))
        return false;
    if (l->regions.count > 1 && l->port != now.port && o->regions == NULL) {
        fprintf(stderr, "tercet local: the ports of all regions change together; give --port to "
                        "`tercet local up --regions LIST`\n");
        return false;
    }
    if (o->archive)
        snprintf(l->archive, sizeof l->archive, "%s", o->archive);
    if (err == TC_OK && !o->fresh && local_count_running(&now) > 0 && local_reject_changes(&now, l))
        return false;
    if (!set_nodes(l, o))
        return false;
    if (err == TC_OK && !o->fresh && l->store_threads != now.store_threads &&
        local_count_running(&now) > 0) {
        fprintf(stderr,
                "tercet local: --store-threads cannot change while the cluster is running; run "
                "`tercet local down%s` first\n",
                local_data_option(l));
        return false;
    }
    if (err == TC_OK || err == TC_ENOTFOUND || o->port)
        err = layout_init(l);
    if (err != TC_OK)
        fprintf(stderr,
                "tercet local: %s/cluster.conf names no usable port: choose one from 1024 to "
                "65000 with --port\n",
                l->data);
    return err == TC_OK;
}

bool local_open_locked(struct layout *l, const char *data) {
    if (!local_set_paths(l, data) || !local_lock_cluster(l))
        return false;
    if (layout_load(l) == TC_OK && layout_init(l) == TC_OK)
        return true;
    fprintf(stderr, "tercet: there is no cluster in %s; give its directory with --data\n", l->data);
    return false;
}

bool local_open_or_create(struct layout *l, const struct local_options *o) {
    return local_set_paths(l, o->data) && local_lock_cluster(l) && local_load_layout(l, o);
}
