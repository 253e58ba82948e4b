/* Calls NodeInfo on the storage nodes: on all for their census, and on some for reports. */
#include "base/minmax.h"
#include "cluster/catalog/fan.h"
#include "cluster/catalog/stores.h"
#include "core/index/index.h"
#include "proto/arena.h"
#include "proto/bytes.h"
#include "proto/methods.h"
#include "rpc/rpc.h"
#include "shell_observe_private.h"

enum {
    GROUPS_PER_CALL = 192,
    /* A schema, two boundaries and a median, with spare room for groups with a split or locks. */
    REPORT_BYTES_MAX = INDEX_SCHEMA_BYTES_MAX + 5 * INDEX_KEY_BYTES_MAX,
};
static_assert(GROUPS_PER_CALL <= RPC_PAYLOAD_BYTES_MAX / REPORT_BYTES_MAX,
              "the reports of one call fit in a message");

/* Concurrent calls. Each array has an element for every node. */
struct calls {
    const char **addrs; /* NULL: the node is not called */
    struct tc_slice *requests;
    struct catalog_response *responses;
};

static struct calls new_calls(struct shell_view *v) {
    size_t count = v->model->node_count;
    return (struct calls){shell_view_alloc(v, count, sizeof(char *)),
                          shell_view_alloc(v, count, sizeof(struct tc_slice)),
                          shell_view_alloc(v, count, sizeof(struct catalog_response))};
}

static void prepare_call(struct shell_view *v, const struct calls *calls, uint32_t node,
                         const Tercet__Pb__NodeInfoRequest *request) {
    uint8_t *bytes = shell_view_alloc(v, protobuf_c_message_get_packed_size(&request->base), 1);
    calls->requests[node] = tc_slice(bytes, protobuf_c_message_pack(&request->base, bytes));
    calls->addrs[node] = v->model->nodes[node].addr;
}

static void call_nodes(const struct shell_observer *o, const struct calls *calls) {
    const struct catalog_fan fan = {.rpc = o->system->rpc,
                                    .method = RPC_STORAGE_NODE_INFO,
                                    .deadline_ms = SHELL_REPORT_DEADLINE_MS,
                                    .requests = calls->requests};
    catalog_fan(&fan, calls->addrs, o->model.node_count, calls->responses);
}

/* Return the response, or NULL if the call has failed. */
static Tercet__Pb__NodeInfoReply *
take_response(struct shell_view *v, const struct shell_observer *o, struct catalog_response *call) {
    Tercet__Pb__NodeInfoReply *reply = NULL;
    daemon_metric_add(o->metrics->read_bytes_total, call->payload.len);
    if (call->err == TC_OK)
        reply = proto_arena_unpack(&v->arena, &tercet__pb__node_info_reply__descriptor,
                                   tc_buf_slice(&call->payload));
    tc_buf_deinit(&call->payload);
    return reply;
}

/* A busy node of an older release may claim that nothing has changed, so it is asked for everything
 * while there is work. */
void shell_view_poll(struct shell_view *v, struct shell_observer *o) {
    struct model *m = &o->model;
    model_set_nodes(m, o->system->addrs, o->system->addr_count);
    const struct calls calls = new_calls(v);
    bool at_rest =
        m->loaded && !model_is_urgent(m) && m->totals.unhealthy + m->totals.changing == 0;
    for (uint32_t i = 0; i < m->node_count; i++) {
        Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
        request.since = &m->nodes[i].position;
        request.known_digest = at_rest ? m->nodes[i].digest : 0;
        if (!catalog_stores_is_displaced(o->system->stores, i))
            prepare_call(v, &calls, i, &request);
    }
    call_nodes(o, &calls);
    v->reports = shell_view_alloc(v, m->node_count, sizeof(void *));
    for (uint32_t i = 0; i < m->node_count; i++)
        v->reports[i] = calls.addrs[i] ? take_response(v, o, &calls.responses[i]) : NULL;
    uint32_t wrong = model_apply_reports(m, v->reports);
    daemon_metric_add(o->metrics->corrections_total, wrong);
    if (wrong > 0)
        DAEMON_ERROR(o->log,
                     "the copy of a node's census was wrong and will be read again; please report "
                     "this bug: nodes=%u",
                     wrong);
    for (uint32_t i = 0; i < m->node_count; i++)
        if (v->reports[i])
            v->reports[i]->n_replicas = 0; /* reports must be newer than the records */
}

/* Ask each node about its next groups. Returns false if there are none. The responses of one node
 * accumulate, and unpack as one message. */
static bool request_next_groups(struct shell_view *v, const struct shell_observer *o,
                                const struct tc_buf *ids, size_t first, uint64_t large_bytes,
                                const struct calls *calls) {
    bool any = false;
    for (uint32_t i = 0; i < v->snapshot.node_count; i++) {
        Tercet__Pb__NodeInfoRequest request = TERCET__PB__NODE_INFO_REQUEST__INIT;
        size_t count = ids[i].len / sizeof(uint64_t);
        bool answered = first > 0 && v->model->nodes[i].position.id == 0; /* an older release */
        calls->addrs[i] = NULL;
        if (first >= count || calls->responses[i].err != TC_OK || answered)
            continue;
        request.large_bytes = large_bytes;
        request.group_ids = (uint64_t *)(void *)ids[i].data + first;
        request.n_group_ids = (size_t)min_u64(count - first, GROUPS_PER_CALL);
        prepare_call(v, calls, i, &request);
        any = true;
    }
    if (any)
        call_nodes(o, calls);
    return any;
}

bool shell_view_fetch_reports(struct shell_view *v, const struct shell_observer *o,
                              uint64_t large_bytes) {
    uint32_t count = v->snapshot.node_count;
    struct tc_buf *ids = shell_view_alloc(v, count, sizeof *ids);
    const struct calls calls = new_calls(v);
    size_t first = 0;
    for (size_t i = 0; i < v->focus.group_count; i++) {
        const struct model_group *g = v->focus.groups[i];
        for (uint32_t k = 0; k < g->replica_count; k++)
            if (v->reports[model_replicas(g)[k].node])
                tc_buf_append(&ids[model_replicas(g)[k].node], &g->id, sizeof g->id);
    }
    while (request_next_groups(v, o, ids, first, large_bytes, &calls))
        first += GROUPS_PER_CALL;
    for (uint32_t i = 0; i < count; i++) {
        const bool was_creating = v->reports[i] && v->reports[i]->creates_replicas;
        if (ids[i].len > 0)
            v->reports[i] = take_response(v, o, &calls.responses[i]);
        if (v->reports[i] && was_creating) /* this round has not asked about those replicas */
            v->reports[i]->creates_replicas = true;
        tc_buf_deinit(&ids[i]);
    }
    return first > 0;
}
