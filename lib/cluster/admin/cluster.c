#include "cluster/admin/cluster.h"

#include "base/array.h"
#include "base/assert.h"
#include "cluster/catalog/fan.h"
#include "cluster/catalog/stores.h"
#include "daemon/discovery.h"
#include "engine/system/paged_report.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "rpc/target.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

enum {
    REPORTS_AT_ONCE = 64, /* a report may have megabytes, and each has its own deadline */
};

static void add_store(struct cluster *c, struct tc_slice addr) {
    const size_t count = c->storage_count + 1;
    char *text = tc_arena_calloc(&c->addresses, addr.len + 1, 1);
    TC_RESIZE(c->storage, count);
    TC_RESIZE(c->reports, count);
    TC_ASSERT(text != NULL);
    memcpy(text, addr.data, addr.len);
    c->storage[c->storage_count] = text;
    c->reports[c->storage_count++] = NULL;
}

static void discard_reports(struct cluster *c) {
    for (size_t i = 0; i < c->storage_count; i++) {
        if (c->reports[i])
            tercet__pb__node_info_reply__free_unpacked(c->reports[i], NULL);
        c->reports[i] = NULL;
    }
}

void cluster_add_storage(struct cluster *c, const char *list) {
    for (struct tc_slice rest = tc_slice_str(list); rest.len > 0;)
        add_store(c, tc_slice_cut(&rest, ','));
}

void cluster_add_scrubbers(struct cluster *c, const char *list) {
    while (*list && c->scrubber_count < CLUSTER_SCRUBBERS_MAX) {
        size_t len = strcspn(list, ",");
        snprintf(c->scrubbers[c->scrubber_count++], CLUSTER_ADDR_BYTES_MAX, "%.*s", (int)len, list);
        list += len + (list[len] == ',');
    }
    if (*list)
        fprintf(stderr, "tercet: only the first %d scrubbers are used, so %s is left out\n",
                CLUSTER_SCRUBBERS_MAX, list);
}

/* Keep the given addresses in their order, and append the discovered ones. */
static void adopt_stores(struct cluster *c, const struct catalog_stores *stores) {
    struct tc_map fresh = {0};
    size_t kept = 0;
    discard_reports(c);
    for (size_t i = 0; i < stores->count; i++)
        (void)tc_map_put(&fresh, tc_slice_str(stores->addrs[i]), &stores->at[i]);
    for (size_t i = 0; i < c->storage_count; i++)
        if (tc_map_del(&fresh, tc_slice_str(c->storage[i])))
            c->storage[kept++] = c->storage[i];
    c->storage_count = kept;
    for (size_t i = 0; i < stores->count; i++)
        if (tc_map_get(&fresh, tc_slice_str(stores->addrs[i])))
            add_store(c, tc_slice_str(stores->addrs[i]));
    tc_map_deinit(&fresh);
}

void cluster_discover(struct cluster *c) {
    struct catalog_stores stores;
    catalog_stores_init(&stores, c->rpc, c->storage, c->storage_count);
    if (catalog_stores_find(&stores))
        adopt_stores(c, &stores);
    catalog_stores_deinit(&stores);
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
        const struct proto_target to = rpc_target(c->rpc, c->scrubbers[i], CLUSTER_DEADLINE_MS);
        if (proto_call(to, RPC_SCRUBBER_PROGRESS, NULL, NULL) == TC_OK) {
            c->scrubber = c->scrubbers[i];
            return;
        }
    }
}

static size_t request_node_info(struct cluster *c, struct tc_slice request) {
    const struct catalog_fan fan = {c->rpc, RPC_STORAGE_NODE_INFO, request, CLUSTER_DEADLINE_MS,
                                    .window = REPORTS_AT_ONCE};
    struct catalog_response *responses = tc_calloc(c->storage_count + 1, sizeof *responses);
    const char *rejected_by = NULL;
    size_t responded = 0;
    discard_reports(c);
    catalog_fan(&fan, c->storage, c->storage_count, responses);
    for (size_t i = 0; i < c->storage_count; i++) {
        struct tc_buf *payload = &responses[i].payload;
        if (responses[i].err == TC_OK)
            c->reports[i] = tercet__pb__node_info_reply__unpack(NULL, payload->len, payload->data);
        if (responses[i].err == TC_ELIMIT)
            c->reports[i] =
                paged_report_fetch(rpc_target(c->rpc, c->storage[i], CLUSTER_DEADLINE_MS), request);
        if (responses[i].err == TC_EAUTH && rejected_by == NULL)
            rejected_by = c->storage[i];
        responded += c->reports[i] != NULL;
        tc_buf_deinit(payload);
    }
    free(responses);
    if (rejected_by && c->on_rejected)
        c->on_rejected(c, rejected_by);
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
    discard_reports(c);
    rpc_stop(c->rpc);
    free((void *)c->reports);
    free((void *)c->storage);
    tc_arena_deinit(&c->addresses);
}
