/* Exchanges the router's mirror of the identities with every memds node (identity/mirror). */
#include "router/identity/identity_private.h"

#include "base/period.h"
#include "daemon/discovery.h"
#include "proto/methods.h"
#include "rpc/unary.h"

enum {
    EXCHANGE_MS = 10000, /* a change or a failed refresh also starts an exchange */
    PAUSE_MS = 500,      /* between exchanges, because each may send the whole image */
    DEADLINE_MS = 2000,
};

/* Return true if the node needs this router's image. A failure is left to the next exchange. */
static bool send_copy(struct identity *id, const char *target, bool with_image) {
    struct tc_buf request = {0}, response = {0};
    const uint64_t sent_ms = identity__now_ms();
    bool is_behind = false;
    pthread_mutex_lock(&id->mirror_lock);
    mirror_describe(&id->mirror, with_image, sent_ms, &request);
    pthread_mutex_unlock(&id->mirror_lock);
    tc_err err = rpc_unary_wait(id->config.rpc, target, RPC_IDENTITIES_EXCHANGE,
                                tc_buf_slice(&request), DEADLINE_MS, &response);
    if (err == TC_OK) {
        pthread_mutex_lock(&id->mirror_lock);
        err = mirror_receive(&id->mirror, tc_buf_slice(&response), sent_ms, !id->reads_tables,
                             &is_behind);
        pthread_mutex_unlock(&id->mirror_lock);
    }
    tc_buf_deinit(&request);
    tc_buf_deinit(&response);
    return err == TC_OK && is_behind;
}

static void exchange_with(struct identity *id, const char *target) {
    if (!id->stopping && send_copy(id, target, /* with_image= */ false))
        (void)send_copy(id, target, /* with_image= */ true);
}

static void exchange_with_entry(struct identity *id, const char *entry) {
    const char *name = daemon_discovery_name(entry);
    struct daemon_discovered found;
    if (name == NULL)
        exchange_with(id, entry);
    else if (daemon_discovery_resolve(name, &found, NULL) == TC_OK)
        for (size_t i = 0; i < found.count; i++)
            exchange_with(id, found.addresses[i]);
}

uint64_t identity__exchange_copies(void *user, void **entries, size_t count, uint64_t now_ns) {
    struct identity *id = user;
    (void)entries, (void)count;
    if (id->config.root == NULL)
        return UINT64_MAX; /* the router could not decrypt a copy */
    if (now_ns < id->copier_resumes_ns)
        return id->copier_resumes_ns;
    for (size_t i = 0; i < id->config.memds->count; i++)
        exchange_with_entry(id, id->config.memds->items[i]);
    pthread_mutex_lock(&id->mirror_lock);
    id->has_compared_copies = id->mirror.stamp.exists;
    pthread_mutex_unlock(&id->mirror_lock);
    id->copier_resumes_ns = daemon_now_ns() + PAUSE_MS * UINT64_C(1000000);
    return period_next_ns(now_ns, EXCHANGE_MS);
}
