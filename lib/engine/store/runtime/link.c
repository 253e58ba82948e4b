#include "engine/store/runtime/link.h"

#include "base/assert.h"
#include "base/map_free.h"
#include "engine/store/runtime/pack.h"
#include "engine/store/runtime/runtime.h"

#include <stdlib.h>

enum {
    LINKS_MAX = 4096,             /* further peers get unbatched messages */
    JOINED_BYTES_MAX = 256 << 10, /* nothing is appended to a larger effect */
    USUAL_BYTES_MAX = 16 << 10,
};

static struct tc_slice key_of(const uint8_t *uuid) {
    return tc_slice(uuid, STORE_UUID_BYTES);
}

/* ---- peers that support batching */

void store__link_heard(struct store *s, const Tercet__Pb__NodeBeat *beat) {
    const uint8_t *uuid = beat->from_store.data;
    struct store_link *l = tc_map_get(&s->runtime.links, key_of(uuid));
    bool understands = beat->understands & STORE_UNDERSTANDS_PACKED;
    if (l)
        l->understands = understands;
    if (l || !understands || s->runtime.links.count >= LINKS_MAX)
        return;
    l = calloc(1, sizeof *l);
    TC_ASSERT(l != NULL);
    memcpy(l->store, uuid, sizeof l->store);
    l->understands = true;
    l->ends = store__pack_ends(s->uuid, uuid);
    (void)tc_map_put(&s->runtime.links, key_of(uuid), l);
}

struct store_link *store__link_find(const struct store *s, const uint8_t *uuid) {
    struct store_link *l = tc_map_get(&s->runtime.links, key_of(uuid));
    return l && l->understands ? l : NULL;
}

void store__links_free(struct store *s) {
    tc_map_free_all(&s->runtime.links);
}

/* ---- batching */

static bool can_join(const struct store *s, const struct store_effect *e, const char *addr,
                     uint64_t after_lsn) {
    if (e == NULL || e->payload.len >= JOINED_BYTES_MAX || strcmp(e->addr, addr) != 0)
        return false;
    bool waits = after_lsn > s->runtime.durable_lsn;
    return !waits || (after_lsn > s->runtime.taken_lsn) == (e->after_lsn > s->runtime.taken_lsn);
}

static struct store_effect *effect_for(struct store *s, struct store_link *l, const char *addr,
                                       uint64_t after_lsn) {
    struct store_effect **at = after_lsn > s->runtime.durable_lsn ? &l->waits : &l->open;
    if (can_join(s, *at, addr, after_lsn))
        return *at;
    *at = store__send_begin(s, addr, after_lsn);
    (*at)->peer = l;
    (*at)->only_acknowledges = true;
    tc_buf_reserve(&(*at)->payload, l->usual_bytes);
    store__pack_begin(&(*at)->payload, s->uuid, l->store);
    return *at;
}

void store__link_send(struct store *s, struct store_link *l, const char *addr, uint64_t after_lsn,
                      uint64_t group_id, const struct paxos_msg *msg) {
    struct store_effect *e = effect_for(s, l, addr, after_lsn);
    if (after_lsn > e->after_lsn)
        e->after_lsn = after_lsn;
    if (msg->type != PAXOS_ACCEPTED)
        e->only_acknowledges = false;
    store__pack_append(&e->payload, l->ends, group_id, msg);
    s->counters.messages_out++;
}

void store__link_ready(struct store_effect *e) {
    struct store_link *l = e->peer;
    if (l && l->waits == e)
        l->waits = NULL;
    if (l && l->open == NULL)
        l->open = e;
}

void store__link_leaves(struct store_effect *e) {
    struct store_link *l = e->peer;
    if (l && l->open == e)
        l->open = NULL;
    if (l)
        l->usual_bytes = e->payload.len < USUAL_BYTES_MAX ? e->payload.len : USUAL_BYTES_MAX;
    e->peer = NULL;
}
