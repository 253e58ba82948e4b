#include "sim/store/node/messages.h"

#include "base/assert.h"
#include "base/probe.h"
#include "engine/store/runtime/pack.h"
#include "proto/bytes.h"

#include <stdlib.h>

static struct world_message unpack_message(const Tercet__Pb__PaxosMessage *m, size_t i) {
    struct store_packed p;
    uint32_t ends = store__pack_ends(m->from_store.data, m->to_store.data);
    tc_err err = store__pack_open(proto_slice(m->packed[i]), ends, &p);
    TC_ASSERT(err == TC_OK);
    return (struct world_message){p.head.group_id, p.head.ballot, p.head.type, p.head.entry_count};
}

size_t world_decode_messages(const struct store_effect *e, struct world_message **ret_messages) {
    Tercet__Pb__PaxosMessage *m =
        tercet__pb__paxos_message__unpack(NULL, e->payload.len, e->payload.data);
    TC_ASSERT(m != NULL);
    size_t count = m->n_packed ? m->n_packed : 1;
    struct world_message *messages = calloc(count, sizeof *messages);
    TC_ASSERT(messages != NULL);
    messages[0] = (struct world_message){m->group_id, m->ballot, m->type, m->n_entries};
    for (size_t i = 0; i < m->n_packed; i++)
        messages[i] = unpack_message(m, i);
    tercet__pb__paxos_message__free_unpacked(m, NULL);
    *ret_messages = messages;
    return count;
}

bool world_is_old(const struct world_node *n) {
    if (!n->w->swarm.versions)
        return false;
    struct tc_prng p = sim_stream(n->w->seed, "old version", n->life * WORLD_NODES_MAX + n->id);
    return tc_prng_chance(&p, 1, 2);
}

void world_old_beat(const struct world_node *from, const struct world_node *to,
                    Tercet__Pb__NodeBeat *beat) {
    if (world_is_old(from) || world_is_old(to))
        beat->understands = 0;
}

bool world_old_reads(const struct world_node *n, const Tercet__Pb__PaxosMessage *m) {
    if (m->n_packed == 0 || !world_is_old(n))
        return true;
    TC_PROBE("sim: packed messages reach a node of the previous version");
    return false;
}
