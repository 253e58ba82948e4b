#include "engine/system/paged_report.h"

#include "base/array.h"
#include "base/sort.h"
#include "engine/system/census.h"
#include "proto/bytes.h"
#include "proto/methods.h"

enum {
    GROUPS_PER_PAGE = 64, /* leaves 512 KB for a group, which has three schemas during a split */
    ROUNDS_MAX = 8,
};

static Tercet__Pb__NodeInfoReply *call_store(struct proto_target s, struct tc_slice common,
                                             const Tercet__Pb__NodeInfoRequest *request) {
    struct tc_buf packed = {0}, response = {0};
    Tercet__Pb__NodeInfoReply *reply = NULL;
    tc_buf_append_slice(&packed, common); /* protobuf merges concatenated messages */
    proto_append(&packed, &request->base);
    if (s.call(s.user, s.addr, RPC_STORAGE_NODE_INFO, tc_buf_slice(&packed), s.deadline_ms,
               &response) == TC_OK)
        reply = tercet__pb__node_info_reply__unpack(NULL, response.len, response.data);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&response);
    return reply;
}

static int compare_id_with_replica(const void *id, const void *replica) {
    const Tercet__Pb__ReplicaInfo *r = *(Tercet__Pb__ReplicaInfo *const *)replica;
    const uint64_t a = *(const uint64_t *)id, b = r->partition ? r->partition->group_id : 0;
    return (a > b) - (a < b);
}

static int compare_replicas(const void *a, const void *b) {
    const Tercet__Pb__ReplicaInfo *r = *(Tercet__Pb__ReplicaInfo *const *)a;
    const uint64_t id = r->partition ? r->partition->group_id : 0;
    return compare_id_with_replica(&id, b);
}

/* Move the replicas of `from` to `to`, and free `from`. Return false if it is NULL, or if the store
 * restarted between the two responses. */
static bool take_replicas(Tercet__Pb__NodeInfoReply *to, Tercet__Pb__NodeInfoReply *from) {
    const bool matches = from && from->boot == to->boot &&
                         tc_slice_eq(proto_slice(from->store_uuid), proto_slice(to->store_uuid));
    if (matches && from->n_replicas > 0) {
        TC_RESIZE(to->replicas, to->n_replicas + from->n_replicas);
        for (size_t i = 0; i < from->n_replicas; i++)
            to->replicas[to->n_replicas++] = from->replicas[i];
        from->n_replicas = 0;
    }
    tercet__pb__node_info_reply__free_unpacked(from, NULL);
    return matches;
}

/* Add the groups that the report's census lists and its replicas lack. Return TC_ESTALE if there
 * were any, because the store may have created others in the meantime. */
static tc_err add_missing(struct proto_target s, struct tc_slice common,
                          Tercet__Pb__NodeInfoReply *report) {
    const Tercet__Pb__Census *census = report->census;
    const size_t known = report->n_replicas;
    tc_err err = TC_OK;
    if (census == NULL || !census->whole)
        return TC_EUNSUPPORTED;
    tc_sort((void *)report->replicas, known, sizeof(void *), compare_replicas);
    for (size_t at = 0; at < census->n_entries;) {
        Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
        uint64_t ids[GROUPS_PER_PAGE];
        request.group_ids = ids;
        for (; at < census->n_entries && request.n_group_ids < GROUPS_PER_PAGE;
             at += CENSUS_ENTRY_WORDS)
            if (tc_search(&census->entries[at], (void *)report->replicas, known, sizeof(void *),
                          compare_id_with_replica) == NULL)
                ids[request.n_group_ids++] = census->entries[at];
        if (request.n_group_ids == 0)
            break;
        if (!take_replicas(report, call_store(s, common, &request)))
            return TC_EUNAVAILABLE;
        err = TC_ESTALE;
    }
    return err;
}

Tercet__Pb__NodeInfoReply *paged_report_fetch(struct proto_target store,
                                              struct tc_slice failed_request) {
    Tercet__Pb__CensusPosition start = TERCET__PB__CENSUS_POSITION__INIT;
    Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
    Tercet__Pb__NodeInfoReply *report = NULL;
    tc_err err = TC_ESTALE;
    request.since = &start;
    for (int i = 0; i < ROUNDS_MAX && err == TC_ESTALE; i++) {
        Tercet__Pb__NodeInfoReply *newer = call_store(store, failed_request, &request);
        if (newer == NULL)
            break;
        (void)take_replicas(newer, report); /* after a restart, all are fetched again */
        report = newer;
        err = add_missing(store, failed_request, report);
    }
    if (err == TC_OK)
        return report;
    tercet__pb__node_info_reply__free_unpacked(report, NULL);
    return NULL;
}
