/* Access to the storage nodes: the system tables, the replicas' logs and the cluster time. */
#include "shell.h"

#include "env/posix/millis.h"
#include "proto/bytes.h"
#include "proto/methods.h"

#include <stdlib.h>

enum {
    READ_LOG_MS = 1000,
    TIME_FRESH_MS = 1000,
};

/* ---- the catalog */

static void note_addresses(void *shell, const struct catalog_stores *stores) {
    struct shell *s = shell;
    pthread_mutex_lock(&s->lock);
    tc_map_deinit(&s->cluster.addresses);
    for (size_t i = 0; i < stores->count; i++) {
        const struct catalog_store *store = &stores->at[i];
        tc_map_put(&s->cluster.addresses, tc_slice(store->id, sizeof store->id),
                   (void *)(uintptr_t)store->addr);
    }
    pthread_mutex_unlock(&s->lock);
}

void shell_open_catalog(struct shell *s) {
    struct catalog_shared *c = &s->cluster.catalog;
    catalog_shared_init(c, &s->lock, s->rpc, s->options.storage.items, s->options.storage.count);
    c->on_stores = note_addresses;
    c->user = s;
}

/* ---- ReadLog */

/* A store that has let a request time out gets one at a time, or it would occupy all workers. */
static bool may_call(struct shell_cluster *c, const char *addr) {
    uint64_t *until_ms = tc_map_get(&c->hung, tc_slice_str(addr));
    if (until_ms && posix_mono_ms() < *until_ms)
        return false;
    if (until_ms)
        *until_ms = posix_mono_ms() + READ_LOG_MS;
    return true;
}

static void note_call(struct shell_cluster *c, const char *addr, bool timed_out) {
    const struct tc_slice key = tc_slice_str(addr);
    if (!timed_out)
        free(tc_map_del(&c->hung, key));
    else if (tc_map_get(&c->hung, key) == NULL)
        tc_map_put(&c->hung, key, calloc(1, sizeof(uint64_t)));
}

static tc_err call_read_log(struct shell_thread *thread, const char *addr,
                            const Tercet__Pb__ReadLogRequest *request, struct tc_buf *ret_reply) {
    struct shell *s = thread->shell;
    struct tc_buf packed = {0};
    const uint64_t began_ms = posix_mono_ms();
    if (s->stopping || !may_call(&s->cluster, addr))
        return TC_EUNAVAILABLE;
    pthread_mutex_unlock(&s->lock);
    proto_append(&packed, &request->base);
    tc_err err = stop_token_call(thread->stop_token, s->rpc, addr, RPC_STORAGE_READ_LOG,
                                 tc_buf_slice(&packed), READ_LOG_MS, ret_reply);
    tc_buf_deinit(&packed);
    pthread_mutex_lock(&s->lock);
    note_call(&s->cluster, addr,
              ret_reply->len == 0 && posix_mono_ms() >= began_ms + READ_LOG_MS / 2);
    if (ret_reply->len == 0)
        s->cluster.catalog.store_unreachable = true;
    return err;
}

/* The address in a placement record is outdated if the store has moved. */
tc_err shell_read_log(void *user, const Tercet__Pb__Member *member,
                      const Tercet__Pb__ReadLogRequest *request, struct tc_buf *ret_reply) {
    struct shell_thread *thread = user;
    const char *addr =
        tc_map_get(&thread->shell->cluster.addresses, proto_slice(member->store_uuid));
    return call_read_log(thread, addr ? addr : member->addr, request, ret_reply);
}

tc_err shell_system_generation(void *user, uint64_t *ret_generation) {
    struct shell_thread *thread = user;
    const char *leader = thread->shell->cluster.catalog.leader;
    Tercet__Pb__ReadLogRequest request = TERCET__PB__READ_LOG_REQUEST__INIT;
    struct tc_buf packed = {0};
    request.group_id = SYSTEM_GID;
    const tc_err err = leader ? call_read_log(thread, leader, &request, &packed) : TC_EUNAVAILABLE;
    Tercet__Pb__ReadLogReply *reply =
        tercet__pb__read_log_reply__unpack(NULL, packed.len, packed.data);
    tc_buf_deinit(&packed);
    if (reply == NULL)
        return TC_EUNAVAILABLE;
    *ret_generation = paxos_ballot_generation(reply->last_ballot);
    tercet__pb__read_log_reply__free_unpacked(reply, NULL);
    return err;
}

tc_err shell_cluster_ms(void *user, uint64_t *ret_ms) {
    struct shell_thread *thread = user;
    struct shell_cluster *c = &thread->shell->cluster;
    const char *leader = c->catalog.leader;
    if (leader && (c->time_ms == 0 || posix_mono_ms() >= c->time_mono_ms + TIME_FRESH_MS)) {
        Tercet__Pb__ReadLogRequest request = TERCET__PB__READ_LOG_REQUEST__INIT;
        struct tc_buf packed = {0};
        request.group_id = SYSTEM_GID;
        TC_IGNORE(call_read_log(thread, leader, &request, &packed)); /* errors have a time too */
        Tercet__Pb__ReadLogReply *reply =
            tercet__pb__read_log_reply__unpack(NULL, packed.len, packed.data);
        c->time_ms = reply ? reply->now_ms : 0;
        c->time_mono_ms = posix_mono_ms();
        tercet__pb__read_log_reply__free_unpacked(reply, NULL);
        tc_buf_deinit(&packed);
    }
    *ret_ms = c->time_ms + posix_mono_ms() - c->time_mono_ms;
    return c->time_ms != 0 ? TC_OK : TC_EUNAVAILABLE;
}
