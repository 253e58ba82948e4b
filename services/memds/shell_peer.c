/* Synchronization rounds: at each interval, the records that differ are fetched from each peer. */
#include "memds/shell_private.h"

#include "base/alloc.h"
#include "base/period.h"
#include "proto/common.pb-c.h"
#include "proto/memds.pb-c.h"

#include <stdio.h>

/* Storage nodes push to every memds, so rounds only repair losses. While they find none, they are
 * less frequent. */
enum {
    EQUAL_ROUNDS_BEFORE_BACKOFF = 10,
    BACKOFF_INTERVALS = 4,
};

static void free_request(struct shell_sync_request *ask) {
    rpc_frames_unref(ask->frames);
    free(ask);
}

/* Runs in an RPC callback. The mailbox's reserve covers every request that can be in flight. */
static void on_sync_response(void *user, const struct rpc_reply *reply) {
    struct shell_sync_request *ask = user;
    ask->err = reply->err;
    if (reply->frames) {
        ask->frames = rpc_frames_ref(reply->frames);
        ask->payload = reply->payload;
    }
    if (daemon_worker_post_reserved(ask->peer->shell->worker, &ask->event) != TC_OK)
        free_request(ask); /* the worker has stopped */
}

static struct shell_sync_request *new_request(struct shell_peer *peer, struct tc_slice prefix) {
    struct shell_sync_request *ask = tc_calloc(1, sizeof *ask + prefix.len);
    ask->event.ask = ask;
    ask->peer = peer;
    ask->prefix_len = prefix.len;
    if (prefix.len > 0)
        memcpy(ask->prefix, prefix.data, prefix.len);
    return ask;
}

static tc_err send_sync_request(struct shell_peer *peer, struct tc_slice prefix) {
    struct shell_sync_request *ask = new_request(peer, prefix);
    const Tercet__Pb__SyncRequest request =
        map_sync_request(&peer->shell->map, prefix, daemon_now_ns());
    struct daemon_peers *streams = peer->shell->streams;
    struct rpc_peer *to = daemon_peer_list_find(daemon_peers_acquire(streams), peer->target);
    tc_err err = TC_EUNAVAILABLE;
    if (to)
        err = rpc_peer_request_message(to, TERCET__PB__FRAME_KIND__FRAME_SYNC, &request.base,
                                       SHELL_SYNC_DEADLINE_MS, on_sync_response, ask);
    daemon_peers_release(streams);
    if (err != TC_OK)
        free_request(ask);
    return err;
}

static void end_round(struct shell *s, struct shell_peer *peer) {
    bool equal = !peer->broken && peer->all_warm && peer->round.changed_count == 0;
    peer->running = false;
    peer->equal_rounds = equal ? peer->equal_rounds + 1 : 0;
    if (peer->equal_rounds >= EQUAL_ROUNDS_BEFORE_BACKOFF && !daemon_peers_may_change(s->streams))
        peer->next_ns =
            period_next_ns(peer->began.ns, BACKOFF_INTERVALS * s->config.sync_interval_ms);
    daemon_metric_add(peer->records, peer->round.changed_count);
    if (peer->broken) {
        daemon_metric_add(peer->failures, 1);
        return;
    }
    daemon_metric_add(peer->rounds, 1);
    if (peer->all_warm && !peer->round.incomplete)
        map_peer_synced(&s->map, peer->began, peer->told_ms_ago);
}

/* Send as many requests as the round allows, and end the round when none is left. */
static void continue_round(struct shell *s, struct shell_peer *peer) {
    while (!peer->broken && perkle_sync_next(&peer->round, &s->prefix)) {
        if (send_sync_request(peer, tc_buf_slice(&s->prefix)) != TC_OK) {
            perkle_sync_lost(&peer->round);
            peer->broken = true;
        }
    }
    const bool idle = peer->round.in_flight_count == 0;
    if (idle && (peer->broken || perkle_sync_done(&peer->round)))
        end_round(s, peer);
}

void shell__peer_response(struct shell *s, struct shell_sync_request *ask) {
    struct shell_peer *peer = ask->peer;
    const struct tc_slice prefix = tc_slice(ask->prefix, ask->prefix_len);
    Tercet__Pb__SyncReply *reply = NULL;
    struct map_peer_state peer_state = {.warm = false};
    if (ask->err == TC_OK)
        reply = tercet__pb__sync_reply__unpack(NULL, ask->payload.len, ask->payload.data);
    if (reply == NULL) {
        perkle_sync_lost(&peer->round);
        peer->broken = true;
    } else {
        const tc_err err =
            map_merge_sync(&peer->round, prefix, reply, shell__wall_ms(s), &peer_state);
        if (err != TC_OK)
            DAEMON_WARN(s->config.log, "rejected records from a peer: peer=%s err=%s", peer->target,
                        tc_err_name(err));
        tercet__pb__sync_reply__free_unpacked(reply, NULL);
    }
    peer->all_warm = peer->all_warm && peer_state.warm;
    if (peer_state.told_ms_ago > peer->told_ms_ago)
        peer->told_ms_ago = peer_state.told_ms_ago;
    free_request(ask);
    continue_round(s, peer);
}

static void set_target(struct shell *s, struct shell_peer *peer, const char *target) {
    const struct memds_metrics *m = s->config.metrics;
    if (strcmp(peer->target, target) == 0)
        return;
    snprintf(peer->target, sizeof peer->target, "%s", target);
    peer->shell = s;
    peer->rounds = daemon_metric_with(m->sync_rounds_total, target, NULL);
    peer->failures = daemon_metric_with(m->sync_failures_total, target, NULL);
    peer->records = daemon_metric_with(m->sync_records_total, target, NULL);
}

/* Point the peer at the stream that is now at its position. Return true if that stream is up. */
static bool follow_list(struct shell *s, struct shell_peer *peer) {
    const struct daemon_peer_list *list = daemon_peers_acquire(s->streams);
    const size_t i = (size_t)(peer - s->peers);
    const bool is_listed = i < list->count;
    const bool is_up = is_listed && rpc_peer_state(list->at[i]) == RPC_PEER_UP;
    if (is_listed)
        set_target(s, peer, list->targets[i]);
    daemon_peers_release(s->streams);
    if (is_listed && !is_up)
        daemon_metric_add(peer->failures, 1);
    return is_up;
}

static void begin_round(struct shell *s, struct shell_peer *peer, struct map_time now) {
    peer->next_ns = period_next_ns(now.ns, s->config.sync_interval_ms);
    if (!follow_list(s, peer))
        return;
    if (daemon_peers_may_change(s->streams))
        shell__addresses_pull(s, peer->target);
    perkle_sync_start(&peer->round, &s->map.tree);
    peer->running = true;
    peer->broken = false;
    peer->all_warm = true;
    peer->began = now;
    peer->told_ms_ago = 0;
    continue_round(s, peer);
}

uint64_t shell__peers_step(struct shell *s, struct map_time now) {
    uint64_t next_ns = UINT64_MAX;
    if (!s->rounds_on)
        return next_ns;
    for (size_t i = 0, count = daemon_peers_count(s->streams); i < count; i++) {
        struct shell_peer *peer = &s->peers[i];
        if (!peer->running && now.ns >= peer->next_ns)
            begin_round(s, peer, now);
        if (!peer->running && peer->next_ns < next_ns)
            next_ns = peer->next_ns;
    }
    return next_ns;
}

void shell__peers_stop_rounds(struct shell *s) {
    s->rounds_on = false;
    shell__peers_abandon_rounds(s);
}

void shell__peers_abandon_rounds(struct shell *s) {
    for (size_t i = 0; i < DAEMON_ADDRS_MAX; i++)
        s->peers[i].broken = true;
}

tc_err shell__peers_open(struct shell *s) {
    const struct daemon_addrs *peers = s->config.peers;
    struct daemon_addrs others = {0};
    for (size_t i = 0; i < peers->count; i++)
        if (strcmp(peers->items[i], s->config.listen) != 0)
            others.items[others.count++] = peers->items[i];
    const struct daemon_peers_config config = {
        .rpc = s->config.rpc, .entries = &others, .peer.is_background = true, .log = s->config.log};
    TC_TRY(daemon_peers_open(&config, &s->streams));
    const struct daemon_peer_list *list = daemon_peers_acquire(s->streams);
    for (size_t i = 0; i < list->count; i++)
        set_target(s, &s->peers[i], list->targets[i]);
    daemon_peers_release(s->streams);
    return TC_OK;
}

void shell__peers_close(struct shell *s) {
    daemon_peers_close(s->streams);
}
