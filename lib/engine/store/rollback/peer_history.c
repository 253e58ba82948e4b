#include "engine/store/rollback/peer_history.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/mutant.h"
#include "base/reader.h"
#include "core/cluster/cluster_limits.h"
#include "engine/store/rollback/history.h"
#include "engine/store/rollback/rollback.h"
#include "engine/store/runtime/file.h"
#include "engine/store/runtime/runtime.h"
#include "engine/store/runtime/save.h"

#include <stdlib.h>

enum {
    PEERS_VERSION = 1,
    PEERS_MAX = 2 * CLUSTER_STORES_MAX, /* leaves room for stores that have left */
    SAVE_MS = 1000,
    SILENCE_LEASES = 3,
    FLAG_ALL = 1,       /* the message has every history that its sender knows */
    FLAG_WANTS_ALL = 2, /* the sender requests such a message */
    CRC_BYTES = 4,
};

#define PEERS_FILE "peers"

struct peer_history {
    struct history history;
    uint64_t heard_ns; /* of its newest heartbeat or acknowledgement; 0: none in this process */
    bool has_all;      /* it has sent all its histories since it was last unreachable */
    bool wants_all;    /* it requested all of this store's */
    bool trusted;      /* admitted without them: a store in its first boot has no older copy */
    size_t turn;       /* index of the history that is passed on to it next */
};

struct store_peer_histories {
    struct tc_buf peers;   /* pointers to struct peer_history */
    struct tc_map by_uuid; /* to the same */
    bool saw_divergence;   /* a history records one, resolved or not */
    struct tc_buf field;
    bool dirty;
    bool saving;
    uint64_t save_ns; /* no save starts before */
};

static size_t peer_count(const struct store_peer_histories *w) {
    return w->peers.len / sizeof(struct peer_history *);
}

static struct peer_history *peer_at(const struct store_peer_histories *w, size_t i) {
    return ((struct peer_history **)(void *)w->peers.data)[i];
}

static struct peer_history *find_peer(const struct store_peer_histories *w, const uint8_t *store) {
    return tc_map_get(&w->by_uuid, tc_slice(store, HISTORY_UUID_BYTES));
}

/* A full table drops the store that was heard least recently. Valid until the next call. */
static struct peer_history *add_peer(struct store *s, const uint8_t *store) {
    struct store_peer_histories *w = s->rollback.peers;
    struct peer_history *p = find_peer(w, store);
    if (p)
        return p;
    if (peer_count(w) < PEERS_MAX) {
        p = malloc(sizeof *p);
        TC_ASSERT(p != NULL);
        tc_buf_append(&w->peers, (const void *)&p, sizeof(struct peer_history *));
    } else {
        p = peer_at(w, 0);
        for (size_t i = 1; i < PEERS_MAX; i++)
            if (peer_at(w, i)->heard_ns < p->heard_ns)
                p = peer_at(w, i);
        (void)tc_map_del(&w->by_uuid, tc_slice(p->history.store, HISTORY_UUID_BYTES));
    }
    *p = (struct peer_history){.trusted = s->boot == 1};
    memcpy(p->history.store, store, HISTORY_UUID_BYTES);
    (void)tc_map_put(&w->by_uuid, tc_slice(store, HISTORY_UUID_BYTES), p);
    return p;
}

/* ---- the file */

tc_err store__peer_history_open(struct store *s) {
    struct tc_buf content = {0};
    struct history h;
    s->rollback.peers = calloc(1, sizeof *s->rollback.peers);
    TC_ASSERT(s->rollback.peers != NULL);
    tc_err err = store__file_load(s->env.fs, s->dir, PEERS_FILE, &content);
    struct tc_reader r = tc_reader(tc_buf_slice(&content));
    if (err == TC_OK && tc_reader_u8(&r) == PEERS_VERSION &&
        !TC_MUTANT("peer-histories-not-durable"))
        while (store__history_decode(&r, &h)) {
            add_peer(s, h.store)->history = h;
            s->rollback.peers->saw_divergence |= h.diverged != 0;
        }
    tc_buf_deinit(&content);
    return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
}

void store__peer_history_close(struct store *s) {
    if (s->rollback.peers == NULL)
        return;
    for (size_t i = 0; i < peer_count(s->rollback.peers); i++)
        free(peer_at(s->rollback.peers, i));
    tc_map_deinit(&s->rollback.peers->by_uuid);
    tc_buf_deinit(&s->rollback.peers->peers);
    tc_buf_deinit(&s->rollback.peers->field);
    free(s->rollback.peers);
    s->rollback.peers = NULL;
}

static void peers_saved(struct store *s, void *user, tc_err err) {
    (void)user;
    s->rollback.peers->saving = false;
    s->rollback.peers->dirty = s->rollback.peers->dirty || err != TC_OK;
}

void store__peer_history_tick(struct store *s, uint64_t now_ns) {
    struct store_peer_histories *w = s->rollback.peers;
    if (!w->dirty || w->saving || now_ns < w->save_ns)
        return;
    struct store_save save = {.name = PEERS_FILE, .done = peers_saved};
    tc_buf_append_u8(&save.content, PEERS_VERSION);
    for (size_t i = 0; i < peer_count(w); i++)
        store__history_encode(&peer_at(w, i)->history, &save.content);
    w->dirty = false;
    w->saving = true;
    w->save_ns = now_ns + (uint64_t)SAVE_MS * STORE_MS_NS;
    store__save_begin(s, &save);
}

/* ---- the exchange */

static bool is_unreachable(const struct store *s, const struct peer_history *p) {
    uint64_t limit_ns = s->options.lease_ms * STORE_MS_NS * SILENCE_LEASES;
    return p->heard_ns != 0 && store__now_ns(s) > p->heard_ns + limit_ns;
}

static bool is_unresolved(const struct history *h) {
    return h->diverged > h->resolved;
}

bool store__peer_history_admits(const struct store *s, struct tc_slice from) {
    if (from.len != HISTORY_UUID_BYTES)
        return false;
    const struct peer_history *p = find_peer(s->rollback.peers, from.data);
    if (p == NULL)
        return s->boot == 1;
    return (p->has_all || p->trusted) && !is_unreachable(s, p);
}

ProtobufCBinaryData store__peer_history_pack(struct store *s, const uint8_t *to) {
    struct store_peer_histories *w = s->rollback.peers;
    struct peer_history *receiver = add_peer(s, to);
    bool all = receiver->wants_all, wants = !receiver->has_all || is_unreachable(s, receiver);
    size_t turn = receiver->turn++ % peer_count(w);
    receiver->wants_all = false;
    tc_buf_clear(&w->field);
    tc_buf_append_u8(&w->field, (uint8_t)((all ? FLAG_ALL : 0) | (wants ? FLAG_WANTS_ALL : 0)));
    store__history_encode(store__rollback_history(s), &w->field);
    store__history_encode(&receiver->history, &w->field);
    /* Usually only the history whose turn it is is relayed, and the others need no visit. */
    bool visits_all = all || w->saw_divergence;
    for (size_t i = visits_all ? 0 : turn; i < (visits_all ? peer_count(w) : turn + 1); i++) {
        const struct peer_history *p = peer_at(w, i);
        bool relayed =
            (all || i == turn || is_unresolved(&p->history)) && !TC_MUTANT("history-not-relayed");
        if (p != receiver && relayed)
            store__history_encode(&p->history, &w->field);
    }
    tc_buf_append_u32(&w->field, tc_crc32c(0, w->field.data, w->field.len));
    return proto_bytes(tc_buf_slice(&w->field));
}

static void merge_history(struct store *s, const struct history *h) {
    if (memcmp(h->store, s->uuid, sizeof h->store) == 0) {
        store__rollback_check(s, h);
        return;
    }
    struct history *known = &add_peer(s, h->store)->history;
    uint32_t diverged_before = known->diverged;
    if (store__history_merge(known, h))
        s->rollback.peers->dirty = true;
    s->rollback.peers->saw_divergence |= known->diverged != 0;
    if (known->diverged > diverged_before && is_unresolved(known))
        store__rollback_diverged(s, known->store);
}

/* Returns false if the field is invalid. Histories before an invalid one still count. */
static bool process_field(struct store *s, struct tc_slice field, uint8_t *ret_flags) {
    struct history h;
    if (field.len <= CRC_BYTES)
        return false;
    size_t len = field.len - CRC_BYTES;
    struct tc_reader crc = tc_reader(tc_slice(field.data + len, CRC_BYTES));
    if (tc_reader_u32(&crc) != tc_crc32c(0, field.data, len))
        return false;
    struct tc_reader r = tc_reader(tc_slice(field.data, len));
    *ret_flags = tc_reader_u8(&r);
    while (!tc_reader_at_end(&r)) {
        if (!store__history_decode(&r, &h))
            return false;
        merge_history(s, &h);
    }
    return true;
}

void store__peer_history_receive(struct store *s, const uint8_t *from, struct tc_slice field) {
    uint8_t flags = FLAG_ALL; /* an older release knows no histories */
    if (field.len > 0 && !process_field(s, field, &flags))
        return;
    struct peer_history *p = add_peer(s, from);
    if (is_unreachable(s, p))
        p->has_all = p->trusted = false;
    p->heard_ns = store__now_ns(s);
    p->has_all = p->has_all || (flags & FLAG_ALL);
    p->wants_all = flags & FLAG_WANTS_ALL;
}

bool store__peer_history_saw_divergence(const struct store *s) {
    return s->rollback.peers->saw_divergence;
}

void store__peer_history_resolve(struct store *s) {
    struct store_peer_histories *w = s->rollback.peers;
    for (size_t i = 0; i < peer_count(w); i++)
        peer_at(w, i)->history.resolved = peer_at(w, i)->history.diverged;
    w->dirty = true;
}
