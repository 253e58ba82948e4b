#include "layout.h"

#include "base/assert.h"
#include "cli/region/region_name.h"
#include "crypto/root.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const struct {
    enum daemon_id id;
    const char *zones, *test_zones;
} rows[] = {
    {DAEMON_STORAGE, "abc", "abc"}, {DAEMON_MEMDS, "ab", "a"},   {DAEMON_GAC, "ab", ""},
    {DAEMON_ROUTER, "ab", "a"},     {DAEMON_ARCHIVER, "a", "a"}, {DAEMON_SCRUBBER, "a", "a"},
    {DAEMON_AUTOADMIN, "a", "a"},   {DAEMON_CANARY, "abc", ""},
};

/* Daemons that later releases added, all in zone a. The position determines the ports. */
static const enum daemon_id additions[] = {DAEMON_BACKUP, DAEMON_STREAMS, DAEMON_TRIGGER,
                                           DAEMON_REPLICATOR, DAEMON_CONSOLE};

static_assert(sizeof rows / sizeof rows[0] + sizeof additions / sizeof additions[0] ==
                  DAEMON_KIND_COUNT,
              "every kind of daemon needs a slot");

static const struct daemon_kind relay_kind = {.name = "relay"};
const struct layout_daemon layout_relay = {.kind = &relay_kind, .zone = 'a', .node = "links"};
static const struct daemon_kind watcher_kind = {.name = "watch"};
const struct layout_daemon layout_watcher = {.kind = &watcher_kind, .zone = 'a', .node = "watcher"};

enum {
    ADDITIONS_SLOT = 27, /* after the slots of the largest cluster, so that no other port moves */
};

static void set_ports(const struct layout *l, struct layout_daemon *d, size_t slot) {
    d->rpc_port = (uint16_t)(l->base + 100 + slot);
    d->admin_port = (uint16_t)(l->base + 200 + slot);
}

/* number counts the zone's daemons of this kind, from 1. */
static void add_daemon(struct layout *l, enum daemon_id id, char zone, unsigned number,
                       size_t slot) {
    TC_ASSERT(l->count < LAYOUT_DAEMONS_MAX);
    struct layout_daemon *d = &l->daemons[l->count++];
    *d = (struct layout_daemon){
        .kind = &daemon_kinds[id], .zone = zone, .is_addition = slot >= ADDITIONS_SLOT};
    snprintf(d->node, sizeof d->node, number > 1 ? "%s-%c%u" : "%s-%c", d->kind->name, zone,
             number);
    set_ports(l, d, slot);
    if (id == DAEMON_ROUTER)
        d->http_port = (uint16_t)(l->port + (zone - 'a'));
}

/* One port for each store. */
static void assign_store_ports(struct layout *l) {
    uint16_t port = (uint16_t)(l->base + 300);
    for (size_t i = 0; i < l->count; i++) {
        if (!layout_is(&l->daemons[i], DAEMON_STORAGE))
            continue;
        l->daemons[i].rpc_port = port;
        port = (uint16_t)(port + l->store_threads);
    }
}

void layout_default_directory(char ret_path[LAYOUT_PATH_BYTES_MAX]) {
    const char *chosen = getenv("TERCET_LOCAL_DIR"), *home = getenv("HOME");
    if (chosen && chosen[0])
        snprintf(ret_path, LAYOUT_PATH_BYTES_MAX, "%s", chosen);
    else
        snprintf(ret_path, LAYOUT_PATH_BYTES_MAX, "%s/.local/share/tercet", home ? home : "/tmp");
}

/* In a test cluster, the scrubber runs the backup daemon's jobs. */
static bool has_addition(const struct layout *l, enum daemon_id id) {
    if (id == DAEMON_REPLICATOR)
        return l->regions.count > 0;
    if (id == DAEMON_CONSOLE)
        return !l->is_test || l->wants_console;
    return !l->is_test || id != DAEMON_BACKUP;
}

tc_err layout_init(struct layout *l) {
    if (l->nodes_per_zone == 0)
        l->nodes_per_zone = 1;
    if (l->store_threads == 0)
        l->store_threads = 1;
    int ports = l->store_threads > 1 ? 400 : 300;
    if (!l->is_test)
        l->base = l->port;
    if ((l->base < 1024 && !l->is_test) || l->base > 65535 - ports ||
        l->nodes_per_zone > LAYOUT_NODES_PER_ZONE_MAX ||
        l->store_threads > LAYOUT_STORE_THREADS_MAX)
        return TC_EINVAL;
    l->count = 0;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        for (const char *z = l->is_test ? rows[i].test_zones : rows[i].zones; *z; z++)
            add_daemon(l, rows[i].id, *z, 1, l->count);
    for (unsigned number = 2; number <= l->nodes_per_zone; number++)
        for (const char *z = rows[0].zones; *z; z++)
            add_daemon(l, rows[0].id, *z, number, l->count);
    TC_ASSERT(l->count <= ADDITIONS_SLOT);
    for (size_t i = 0; i < sizeof additions / sizeof additions[0]; i++)
        if (has_addition(l, additions[i]))
            add_daemon(l, additions[i], 'a', 1, ADDITIONS_SLOT + i);
    if (l->store_threads > 1)
        assign_store_ports(l);
    return TC_OK;
}

tc_err layout_save(const struct layout *l) {
    char path[LAYOUT_PATH_BYTES_MAX + 32], fresh[LAYOUT_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/cluster.conf", l->data);
    snprintf(fresh, sizeof fresh, "%s/cluster.conf.new", l->data);
    FILE *f = fopen(fresh, "w");
    if (f == NULL)
        return TC_EIO;
    fprintf(f,
            "# A local Tercet cluster; written by `tercet local up`.\nport = %u\narchive = %s\n"
            "nodes-per-zone = %u\nstore-threads = %u\n",
            l->port, l->archive, l->nodes_per_zone, l->store_threads);
    if (l->is_test)
        fprintf(f, "test = true\nbase-port = %u\ntemporary = %s\nconsole = %s\n", l->base,
                l->is_temporary ? "true" : "false", l->wants_console ? "true" : "false");
    if (l->account_id[0])
        fprintf(f, "account-id = %s\n", l->account_id);
    if (l->root_key[0])
        fprintf(f, "root-key = %s\n", l->root_key);
    if (l->listen[0])
        fprintf(f, "listen = %s\n", l->listen);
    for (size_t i = 0; i < l->regions.count; i++)
        fprintf(f, "%s%s", i ? "," : "regions = ", l->regions.names[i]);
    if (l->regions.count > 0)
        fprintf(f, "\nregion = %s\n", l->regions.names[l->region]);
    int failed = fflush(f) != 0 || fsync(fileno(f)) != 0;
    if (fclose(f) != 0 || failed || rename(fresh, path) != 0)
        return TC_EIO;
    return TC_OK;
}

/* Return 0, which is never a valid port, if text is not a 16-bit number. */
static uint16_t parse_u16(const char *text) {
    char *end;
    unsigned long number = strtoul(text, &end, 10);
    return *end == '\0' && number <= UINT16_MAX ? (uint16_t)number : 0;
}

tc_err layout_load(struct layout *l) {
    char path[LAYOUT_PATH_BYTES_MAX + 32], line[LAYOUT_PATH_BYTES_MAX + 32];
    snprintf(path, sizeof path, "%s/cluster.conf", l->data);
    FILE *f = fopen(path, "r");
    if (f == NULL)
        return TC_ENOTFOUND;
    bool valid = true;
    while (fgets(line, sizeof line, f)) {
        line[strcspn(line, "\r\n")] = '\0';
        if (strncmp(line, "port = ", 7) == 0)
            l->port = parse_u16(line + 7);
        if (strncmp(line, "base-port = ", 12) == 0)
            l->base = parse_u16(line + 12);
        l->is_test |= strcmp(line, "test = true") == 0;
        l->is_temporary |= l->is_test && strcmp(line, "temporary = true") == 0;
        l->wants_console |= strcmp(line, "console = true") == 0;
        if (strncmp(line, "account-id = ", 13) == 0)
            valid &= layout_set_account_id(l, line + 13);
        if (strncmp(line, "nodes-per-zone = ", 17) == 0)
            l->nodes_per_zone = parse_u16(line + 17);
        if (strncmp(line, "store-threads = ", 16) == 0)
            l->store_threads = parse_u16(line + 16);
        if (strncmp(line, "listen = ", 9) == 0)
            snprintf(l->listen, sizeof l->listen, "%.*s", (int)sizeof l->listen - 1, line + 9);
        if (strncmp(line, "archive = ", 10) == 0)
            snprintf(l->archive, sizeof l->archive, "%.*s", LAYOUT_PATH_BYTES_MAX - 1, line + 10);
        if (strncmp(line, "root-key = ", 11) == 0)
            snprintf(l->root_key, sizeof l->root_key, "%.*s", LAYOUT_PATH_BYTES_MAX - 1, line + 11);
        if (strncmp(line, "regions = ", 10) == 0)
            valid &= layout_parse_regions(line + 10, &l->regions);
        if (strncmp(line, "region = ", 9) == 0)
            l->region = layout_find_region(&l->regions, line + 9);
    }
    fclose(f);
    return valid && l->region != SIZE_MAX ? layout_init(l) : TC_ECORRUPT;
}

__attribute__((format(printf, 2, 3))) static void append_arg(struct layout_args *a, const char *fmt,
                                                             ...) {
    TC_ASSERT(a->count < LAYOUT_ARGS_MAX);
    char text[LAYOUT_PATH_BYTES_MAX + 64];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    a->offsets[a->count++] = a->text.len;
    tc_buf_append(&a->text, text, strlen(text) + 1);
}

const char *layout_root_key(const struct layout *l) {
    if (strcmp(l->root_key, LAYOUT_NO_ROOT_KEY) == 0)
        return "";
    return l->root_key[0] ? l->root_key : CRYPTO_DEVELOPMENT_KEY_NAME;
}

const char *layout_router_host(const struct layout *l) {
    bool any =
        l->listen[0] == '\0' || strcmp(l->listen, "0.0.0.0") == 0 || strcmp(l->listen, "[::]") == 0;
    return any ? "127.0.0.1" : l->listen;
}

/* "--storage", "127.0.0.1:8100,127.0.0.1:8101,..." for every daemon of that kind. */
static void append_address_list(struct layout_args *a, const struct layout *l,
                                const struct layout_daemon *client, enum daemon_id id) {
    bool http = id == DAEMON_ROUTER;
    char list[512] = "";
    size_t used = 0;
    for (size_t i = 0; i < l->count; i++) {
        const struct layout_daemon *d = &l->daemons[i];
        if (!layout_is(d, id))
            continue;
        used += (size_t)snprintf(list + used, sizeof list - used, "%s%s:%u", used ? "," : "",
                                 http ? layout_router_host(l) : "127.0.0.1",
                                 http ? d->http_port : d->rpc_port);
        TC_ASSERT(used < sizeof list);
    }
    if (used == 0 && l->is_test)
        return;
    const char *option = http ? "routers" : daemon_kinds[id].name;
    append_arg(a, "--%s", layout_is(client, id) ? "peers" : option);
    append_arg(a, "%s", list);
}

static void append_peers(const struct layout *l, const struct layout_daemon *d,
                         struct layout_args *out) {
    for (enum daemon_id id = 0; id < DAEMON_KIND_COUNT; id++)
        if (d->kind->peers & DAEMON_BIT(id))
            append_address_list(out, l, d, id);
}

static void append_common_args(const struct layout *l, const struct layout_daemon *d,
                               struct layout_args *a) {
    append_arg(a, "%s/tercet-%s", l->bin, d->kind->name);
    append_arg(a, "--node");
    append_arg(a, "%s", d->node);
    append_arg(a, "--zone");
    append_arg(a, "%c", d->zone);
    append_arg(a, "--cluster");
    append_arg(a, "local");
    append_arg(a, "--data");
    append_arg(a, "%s/%s", l->data, d->node);
    append_arg(a, "--rpc-listen");
    append_arg(a, "127.0.0.1:%u", d->rpc_port);
    append_arg(a, "--admin-listen");
    append_arg(a, "127.0.0.1:%u", d->admin_port);
}

/* Flags override the environment, so a default is passed only if the user has not set one. */
static bool is_unset(const char *variable) {
    const char *value = getenv(variable);
    return value == NULL || value[0] == '\0';
}

static void append_replicator_args(const struct layout *l, struct layout_args *a) {
    append_arg(a, "--endpoint");
    append_arg(a, "http://%s:%u", layout_router_host(l), l->port);
    if (is_unset("TERCET_REGION_LISTEN")) {
        append_arg(a, "--region-listen");
        append_arg(a, "127.0.0.1:%u", layout_region_port(l, l->region));
    }
    append_arg(a, "--region-cert");
    append_arg(a, "%s/replicator-a/region.crt", l->data);
    append_arg(a, "--region-key");
    append_arg(a, "%s/replicator-a/region.key", l->data);
    append_arg(a, "--region-ca");
    append_arg(a, "%s/replicator-a/ca.crt", l->data);
    if (is_unset("TERCET_FLOOR_INTERVAL_MS")) {
        append_arg(a, "--floor-interval-ms");
        append_arg(a, "2s");
    }
}

static void append_console_args(const struct layout *l, struct layout_args *a) {
    append_arg(a, "--daemons-file");
    append_arg(a, "%s/" LAYOUT_DAEMONS_FILE, l->data);
    append_arg(a, "--local=true");
    append_arg(a, "--console-listen");
    append_arg(a, "%s:%u", l->listen[0] ? l->listen : "127.0.0.1", layout_console_port(l));
}

static void append_daemon_args(const struct layout *l, const struct layout_daemon *d,
                               struct layout_args *out) {
    append_common_args(l, d, out);
    /* The replicator's peers follow --region. `tercet local up` would restart it if they moved. */
    if (!layout_is(d, DAEMON_REPLICATOR))
        append_peers(l, d, out);
    if (layout_is(d, DAEMON_STORAGE) && l->store_threads > 1) {
        append_arg(out, "--store-threads");
        append_arg(out, "%u", l->store_threads);
    }
    /* The default assumes that a node has its cgroup to itself. */
    if (layout_is(d, DAEMON_STORAGE) && !l->is_test && is_unset("TERCET_CACHE_BYTES")) {
        append_arg(out, "--cache-bytes");
        append_arg(out, "256M");
    }
    if (l->is_test && layout_is(d, DAEMON_ROUTER))
        append_arg(out, "--test-mode=true");
    if (l->is_test && layout_is(d, DAEMON_AUTOADMIN))
        append_arg(out, "--test-cluster=true");
    if (d->http_port != 0) {
        append_arg(out, "--http-listen");
        append_arg(out, "%s:%u", l->listen[0] ? l->listen : "127.0.0.1", d->http_port);
    }
    if (d->kind->needs & DAEMON_NEEDS_ARCHIVE) {
        append_arg(out, "--archive");
        append_arg(out, "%s", l->archive);
    }
    /* Share the scrubber's default, where older clusters have their exports and import sources. */
    if (layout_is(d, DAEMON_BACKUP) && is_unset("TERCET_BUCKETS")) {
        append_arg(out, "--buckets");
        append_arg(out, "dir:%s/scrubber-a/buckets", l->data);
    }
}

void layout_args(const struct layout *l, const struct layout_daemon *d, struct layout_args *out) {
    if (d == &layout_relay || d == &layout_watcher) {
        append_arg(out, "%s/tercet", l->bin);
        append_arg(out, "local");
        append_arg(out, "%s", d->kind->name);
        append_arg(out, "%s/%s", l->data, d->node);
        if (d == &layout_watcher)
            append_arg(out, "%ld", l->watched_pid);
        append_arg(out, "--data");
        append_arg(out, "%s", l->data);
        return;
    }
    append_daemon_args(l, d, out);
    if (layout_is(d, DAEMON_CONSOLE))
        append_console_args(l, out);
    if (l->regions.count > 0 && (d->kind->needs & DAEMON_NEEDS_REGION)) {
        append_arg(out, "--region");
        append_arg(out, "%s", l->regions.names[l->region]);
    }
    if (layout_is(d, DAEMON_REPLICATOR)) {
        append_peers(l, d, out);
        append_replicator_args(l, out);
    }
}

void layout_args_deinit(struct layout_args *args) {
    tc_buf_deinit(&args->text);
    args->count = 0;
}

const char *layout_arg(const struct layout_args *args, size_t i) {
    TC_ASSERT(i < args->count);
    return (const char *)args->text.data + args->offsets[i];
}

struct layout layout_without_routers(const struct layout *l) {
    struct layout rest = *l;
    rest.count = 0;
    for (size_t i = 0; i < l->count; i++)
        if (!layout_is(&l->daemons[i], DAEMON_ROUTER))
            rest.daemons[rest.count++] = l->daemons[i];
    return rest;
}

const struct layout_daemon *layout_find(const struct layout *l, const char *node) {
    for (size_t i = 0; i < l->count; i++)
        if (strcmp(l->daemons[i].node, node) == 0)
            return &l->daemons[i];
    return NULL;
}

bool layout_parse_regions(const char *list, struct layout_regions *ret_regions) {
    static_assert(LAYOUT_REGION_BYTES == SCHEMA_REGION_BYTES_MAX + 1, "a name and its NUL");
    struct layout_regions r = {0};
    for (struct tc_slice rest = tc_slice_str(list); rest.len > 0; r.count++) {
        struct tc_slice name = tc_slice_cut(&rest, ',');
        if (r.count == LAYOUT_REGIONS_MAX || !region_name_is_valid(name))
            return false;
        memcpy(r.names[r.count], name.data, name.len);
        if (layout_find_region(&r, r.names[r.count]) != SIZE_MAX)
            return false;
    }
    *ret_regions = r;
    return r.count > 0;
}

size_t layout_find_region(const struct layout_regions *regions, const char *name) {
    for (size_t i = 0; i < regions->count; i++)
        if (strcmp(regions->names[i], name) == 0)
            return i;
    return SIZE_MAX;
}

uint16_t layout_region_port(const struct layout *l, size_t region) {
    return (uint16_t)(l->base + ((int)region - (int)l->region) * LAYOUT_REGION_PORTS + 2);
}

bool layout_is(const struct layout_daemon *d, enum daemon_id id) {
    return d->kind == &daemon_kinds[id];
}

uint16_t layout_console_port(const struct layout *l) {
    return (uint16_t)((l->port <= UINT16_MAX - 3 ? l->port : l->base) + 3);
}

uint16_t layout_loading_port(const struct layout *l) {
    return (uint16_t)(l->base + 1);
}

const char *layout_region_name(const struct layout *l) {
    return l->regions.count > 0 ? l->regions.names[l->region] : "us-east-1";
}

const char *layout_account_id(const struct layout *l) {
    return l->account_id[0] ? l->account_id : TC_ACCOUNT_ID_DEFAULT;
}

bool layout_set_account_id(struct layout *l, const char *text) {
    if (!tc_account_id_is_valid(tc_slice_str(text)))
        return false;
    memcpy(l->account_id, text, sizeof l->account_id);
    return true;
}

uint16_t layout_relay_port(const struct layout *l, size_t to) {
    return (uint16_t)(l->base + 10U + to);
}

void layout_region_directory(const struct layout *first, size_t region,
                             char ret_path[LAYOUT_PATH_BYTES_MAX]) {
    if (region == first->region)
        memcpy(ret_path, first->data, LAYOUT_PATH_BYTES_MAX);
    else
        snprintf(ret_path, LAYOUT_PATH_BYTES_MAX, "%.*s/regions/%.32s", LAYOUT_PATH_BYTES_MAX - 64,
                 first->data, first->regions.names[region]);
}

void layout_set_default_archive(struct layout *l) {
    snprintf(l->archive, sizeof l->archive, "dir:%.*s/archive", LAYOUT_PATH_BYTES_MAX - 16,
             l->data);
}
