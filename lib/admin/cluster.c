#include "admin/cluster.h"

#include "catalog/stores.h"
#include "daemon/discovery.h"
#include "proto/bytes.h"
#include "rpc/unary.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

void cluster_add_storage(struct cluster *c, const char *list) {
    while (*list && c->storage_count < CLUSTER_NODES_MAX) {
        size_t len = strcspn(list, ",");
        snprintf(c->storage[c->storage_count++], CLUSTER_ADDR_BYTES_MAX, "%.*s", (int)len, list);
        list += len + (list[len] == ',');
    }
}

void cluster_add_scrubbers(struct cluster *c, const char *list) {
    while (*list && c->scrubber_count < CLUSTER_SCRUBBERS_MAX) {
        size_t len = strcspn(list, ",");
        snprintf(c->scrubbers[c->scrubber_count++], CLUSTER_ADDR_BYTES_MAX, "%.*s", (int)len, list);
        list += len + (list[len] == ',');
    }
}

static bool is_known_store(const struct catalog_stores *stores, const char *addr) {
    for (size_t i = 0; i < stores->count; i++)
        if (strcmp(stores->addrs[i], addr) == 0)
            return true;
    return false;
}

static bool is_named(const struct cluster *c, size_t count, const char *addr) {
    for (size_t i = 0; i < count; i++)
        if (strcmp(c->storage[i], addr) == 0)
            return true;
    return false;
}

void cluster_discover(struct cluster *c) {
    static struct catalog_stores stores;
    const char *seeds[CLUSTER_NODES_MAX];
    for (size_t i = 0; i < c->storage_count; i++)
        seeds[i] = c->storage[i];
    catalog_stores_init(&stores, c->rpc, seeds, c->storage_count);
    if (!catalog_stores_find(&stores))
        return;
    /* Keep the given addresses in their order, and append the discovered ones. */
    size_t kept = 0, named = c->storage_count;
    for (size_t i = 0; i < named; i++)
        if (is_known_store(&stores, c->storage[i]))
            memmove(c->storage[kept++], c->storage[i], sizeof c->storage[i]);
    c->storage_count = kept;
    for (size_t i = 0; i < stores.count && c->storage_count < CLUSTER_NODES_MAX; i++)
        if (!is_named(c, kept, stores.addrs[i]))
            snprintf(c->storage[c->storage_count++], sizeof c->storage[0], "%s", stores.addrs[i]);
}

/* Replace each "dns+" entry by its addresses. A name that does not resolve stays as a plain one, so
 * that the command's error names it. */
static void discover_scrubbers(struct cluster *c) {
    char entries[CLUSTER_SCRUBBERS_MAX][CLUSTER_ADDR_BYTES_MAX];
    size_t count = c->scrubber_count;
    memcpy(entries, c->scrubbers, sizeof entries);
    c->scrubber_count = 0;
    for (size_t i = 0; i < count; i++) {
        const char *name = daemon_discovery_name(entries[i]);
        struct daemon_discovered found = {0};
        if (name == NULL || daemon_discovery_resolve(name, &found, /* ret_why= */ NULL) != TC_OK)
            cluster_add_scrubbers(c, name ? name : entries[i]);
        for (size_t k = 0; k < found.count; k++)
            cluster_add_scrubbers(c, found.addresses[k]);
    }
}

void cluster_choose_scrubber(struct cluster *c) {
    discover_scrubbers(c);
    for (size_t i = 0; i < c->scrubber_count && c->scrubber_count > 1; i++) {
        struct tc_buf response = {0};
        tc_err err = rpc_unary_wait(c->rpc, c->scrubbers[i], "/tercet.Scrubber/Progress",
                                    TC_SLICE_EMPTY, CLUSTER_DEADLINE_MS, &response);
        tc_buf_deinit(&response);
        if (err == TC_OK) {
            c->scrubber = c->scrubbers[i];
            return;
        }
    }
}

static size_t request_node_info(struct cluster *c, struct tc_slice request) {
    size_t responded = 0;
    for (size_t i = 0; i < c->storage_count; i++) {
        struct tc_buf response = {0};
        if (c->reports[i])
            tercet__pb__node_info_reply__free_unpacked(c->reports[i], NULL);
        c->reports[i] = NULL;
        tc_err err = rpc_unary_wait(c->rpc, c->storage[i], "/tercet.Storage/NodeInfo", request,
                                    CLUSTER_DEADLINE_MS, &response);
        if (err == TC_OK)
            c->reports[i] = tercet__pb__node_info_reply__unpack(NULL, response.len, response.data);
        responded += c->reports[i] != NULL;
        tc_buf_deinit(&response);
        if (err == TC_EAUTH && c->on_rejected)
            c->on_rejected(c, c->storage[i]);
    }
    return responded;
}

size_t cluster_request_reports(struct cluster *c) {
    return request_node_info(c, TC_SLICE_EMPTY);
}

size_t cluster_request_key_reports(struct cluster *c, uint64_t table_id) {
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    struct tc_buf packed = {0};
    request.keys_of = &table_id;
    request.n_keys_of = 1;
    proto_append(&packed, &request.base);
    size_t responded = request_node_info(c, tc_buf_slice(&packed));
    tc_buf_deinit(&packed);
    return responded;
}

void cluster_close(struct cluster *c) {
    for (size_t i = 0; i < CLUSTER_NODES_MAX; i++)
        if (c->reports[i])
            tercet__pb__node_info_reply__free_unpacked(c->reports[i], NULL);
    rpc_stop(c->rpc);
}
