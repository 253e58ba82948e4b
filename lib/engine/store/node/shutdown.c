/* Prepares a store for a graceful shutdown. */
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/snapshot/checkpoint.h"
#include "engine/store/store_shutdown.h"

enum {
    REPLAY_BYTES_MIN = 256 << 10, /* replaying less is about as fast as a checkpoint's syncs */
};

static bool may_keep_leadership(const struct store *s, const struct quorum_member *m) {
    const Tercet__Pb__DirectoryNode *n =
        store__directory_find(s, tc_slice(m->store, sizeof m->store));
    return n == NULL || (n->state != TERCET__PB__DIRECTORY_STATE__DIRECTORY_FULL &&
                         n->state != TERCET__PB__DIRECTORY_STATE__DIRECTORY_DRAINING);
}

/* Return 0 if the other members are equally suitable. */
static uint32_t preferred_successor(const struct replica *r) {
    const struct quorum_set *set = &paxos_config(r->paxos)->sets[0];
    uint32_t preferred = 0;
    bool avoids = false;
    for (uint32_t i = 0; i < set->count; i++) {
        const struct quorum_member *m = &set->members[i];
        if (m->replica_id == r->replica_id || m->role != QUORUM_STORAGE)
            continue;
        if (may_keep_leadership(r->store, m))
            preferred = m->replica_id;
        else
            avoids = true;
    }
    return avoids ? preferred : 0;
}

uint64_t store_shutdown_begin(struct store *s) {
    store__flush(s);
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        if (r->paxos == NULL || r->status.role != PAXOS_LEADER)
            continue;
        struct paxos_event ev = {.type = PAXOS_EV_RESIGN, .resign.target = preferred_successor(r)};
        if (ev.resign.target != 0)
            TC_IGNORE(store__group_step(r, &ev)); /* store_drain tries the other members */
    }
    return store__now_ns(s);
}

/* A follower keeps applying writes, so a second checkpoint would be followed by a third. */
static bool needs_checkpoint(const struct replica *r, uint64_t began_ns) {
    return r->state == REPLICA_OK && r->status.role != PAXOS_LEADER && r->group.seal == NULL &&
           r->data.checkpoint.last_ns < began_ns &&
           r->data.checkpoint.retry_ns <= store__now_ns(r->store) &&
           r->data.checkpoint.log_bytes >= REPLAY_BYTES_MIN;
}

bool store_shutdown_checkpoint(struct store *s, uint64_t began_ns) {
    struct replica *largest = NULL;
    for (size_t i = 0; i < s->replica_count; i++) {
        struct replica *r = s->replicas[i];
        if (r->data.checkpoint.running)
            return false;
        if (needs_checkpoint(r, began_ns) &&
            (largest == NULL || r->data.checkpoint.log_bytes > largest->data.checkpoint.log_bytes))
            largest = r;
    }
    if (largest)
        store__checkpoint_force(largest, store__now_ns(s));
    return largest == NULL;
}
