/* Offers of committed log entries to the archivers, and their responses. */
#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"
#include "engine/store/foreign_archive.h"
#include "engine/store/store_offer.h"
#include "rpc/buffer.h"
#include "shell.h"

enum {
    OFFER_DEADLINE_MS = 30000,
    IN_PLACE_BYTES_MAX = 64 << 10, /* the offer thread packs more entries than this */
};

static_assert((int)FAILOVER_SERVERS_MAX >= (int)DAEMON_ADDRS_MAX, "every archiver has a slot");

struct shell_offer {
    struct shell *shell;
    struct store_offer content;
    uint64_t failover_key;
    uint64_t archiver_id;
    bool is_short;
};

struct connected_archivers {
    struct failover_servers servers;
    struct rpc_peer *peers[DAEMON_ADDRS_MAX];
};

static void post_response(void *user, const struct rpc_reply *reply) {
    struct shell_offer *offer = user;
    struct shell_post *post = shell_post_new(SHELL_ARCHIVE);
    post->group_id = offer->content.group_id;
    post->is_short = offer->is_short;
    post->archiver_id = offer->archiver_id;
    post->err = reply->err;
    post->is_foreign = store_archive_is_foreign(reply->err, reply->payload);
    if (reply->err == TC_OK)
        post->reply =
            tercet__pb__segment_reply__unpack(NULL, reply->payload.len, reply->payload.data);
    if (daemon_worker_post_reserved(offer->shell->worker, post) != TC_OK)
        shell_post_free(post);
    free(offer);
}

void shell_handle_archive_response(struct shell *s, struct shell_post *post) {
    TC_ASSERT(s->offers_out > 0);
    s->offers_out--;
    s->short_out -= post->is_short;
    /* These responses come from a healthy archiver: it asks for a retry, or rejects one group's
     * offer. */
    if (post->reply)
        failover_succeeded(&s->archiver_failover, post->archiver_id);
    else if (post->err != TC_ESTALE && post->err != TC_EINVAL)
        failover_failed(&s->archiver_failover, post->archiver_id, daemon_now_ns());
    if (post->is_foreign)
        store_archive_foreign(s->store, post->group_id);
    if (post->reply)
        store_archived(s->store, post->group_id, post->reply);
    else
        store_archive_offer_failed(s->store, post->group_id);
}

static void list_connected(const struct daemon_peer_list *list, struct connected_archivers *to) {
    for (size_t i = 0; i < list->count; i++) {
        if (rpc_peer_state(list->at[i]) != RPC_PEER_UP)
            continue;
        to->servers.ids[to->servers.count] = tc_hash64(tc_slice_str(list->targets[i]), 0);
        to->peers[to->servers.count++] = list->at[i];
    }
}

static bool is_any_connected(struct shell *s) {
    const struct daemon_peer_list *list = daemon_peers_acquire(s->archivers);
    bool is_connected = false;
    for (size_t i = 0; i < list->count && !is_connected; i++)
        is_connected = rpc_peer_state(list->at[i]) == RPC_PEER_UP;
    daemon_peers_release(s->archivers);
    return is_connected;
}

/* On success, the offer belongs to post_response. */
static tc_err send_to_archiver(struct shell *s, struct shell_offer *offer, struct tc_buf *payload) {
    struct connected_archivers connected = {0};
    tc_err err = TC_EUNAVAILABLE;
    list_connected(daemon_peers_acquire(s->archivers), &connected);
    if (connected.servers.count > 0) {
        size_t at = failover_choose(&s->archiver_failover, &connected.servers, offer->failover_key,
                                    daemon_now_ns());
        offer->archiver_id = connected.servers.ids[at];
        err = rpc_peer_request_buffer(connected.peers[at], TERCET__PB__FRAME_KIND__FRAME_SEGMENT,
                                      payload, OFFER_DEADLINE_MS, post_response, offer);
    }
    daemon_peers_release(s->archivers);
    return err;
}

static void send_offer(struct shell *s, struct shell_offer *offer) {
    struct tc_buf payload = offer->content.packed;
    const tc_err err = send_to_archiver(s, offer, &payload);
    tc_buf_deinit(&payload);
    if (err == TC_OK)
        return;
    s->offers_out--;
    s->short_out -= offer->is_short;
    store_archive_offer_failed(s->store, offer->content.group_id);
    free(offer);
}

uint64_t shell_pack_offers(void *user, void **entries, size_t count, uint64_t now_ns) {
    (void)now_ns;
    for (size_t i = 0; i < count; i++) {
        struct shell_post *post = shell_post_new(SHELL_PACKED);
        post->offer = entries[i];
        store_offer_pack(&post->offer->content);
        shell_post_back(user, post);
    }
    return UINT64_MAX;
}

void shell_handle_packed_offer(struct shell *s, struct shell_post *post) {
    s->jobs_out--;
    send_offer(s, post->offer);
}

static void begin_offer(struct shell *s, struct store_offer content) {
    const uint64_t group_id = content.group_id;
    const bool may_spread = store_segment_may_spread(s->store, group_id);
    struct shell_offer *offer = tc_malloc(sizeof *offer);
    *offer = (struct shell_offer){.shell = s,
                                  .content = content,
                                  .failover_key = may_spread ? group_id : FAILOVER_KEY_FIRST,
                                  .is_short = store_segment_is_short(s->store, group_id)};
    s->offers_out++;
    s->short_out += offer->is_short;
    if (content.entry_bytes <= IN_PLACE_BYTES_MAX) {
        store_offer_pack(&offer->content);
        send_offer(s, offer);
        return;
    }
    s->jobs_out++; /* a shutdown waits for it */
    const tc_err err = daemon_worker_post_reserved(s->packer, offer);
    TC_ASSERT(err == TC_OK);
}

void shell_archive(struct shell *s) {
    struct store_offer content;
    while (!s->quiescing && s->offers_out - s->short_out < SHELL_OFFERS_MAX &&
           s->short_out < SHELL_SHORT_MAX && is_any_connected(s) &&
           store_offer_next(s->store, &content) == TC_OK)
        begin_offer(s, content);
}
