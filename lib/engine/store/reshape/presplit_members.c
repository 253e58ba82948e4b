/* The leader asks the other members to presplit, and decides when enough of them are ready. */
#include "engine/store/group/members.h"
#include "engine/store/reshape/presplit_private.h"

enum {
    REQUEST_MS = 250,         /* interval between requests to one member */
    STRAGGLER_WAIT_MS = 3000, /* wait for the remaining members once a majority is ready */
};

static struct member *member_of(struct store_presplit *a, uint32_t replica_id) {
    size_t free_at = 0;
    for (size_t i = 0; i < QUORUM_MEMBERS_MAX; i++) {
        if (a->members[i].replica_id == replica_id)
            return &a->members[i];
        if (a->members[i].replica_id == 0 && a->members[free_at].replica_id != 0)
            free_at = i;
    }
    a->members[free_at] = (struct member){.replica_id = replica_id};
    return &a->members[free_at];
}

static void request_presplit(struct replica *r, struct member *m, uint64_t now_ns) {
    const Tercet__Pb__Member *to = store__members_find(r, m->replica_id);
    const struct store_presplit *a = r->reshape.presplit;
    if (to == NULL || now_ns < m->sent_ns + (uint64_t)REQUEST_MS * STORE_MS_NS)
        return;
    m->sent_ns = now_ns;
    Tercet__Pb__SplitRequest req = TERCET__PB__SPLIT_REQUEST__INIT;
    struct store_call call = {
        .kind = STORE_CALL_PRESPLIT, .group_id = r->group_id, .replica_id = m->replica_id};
    uint64_t id = 0;
    req.group_id = r->group_id;
    req.key = proto_bytes(tc_buf_slice(&a->key));
    req.left_group_id = a->halves[0].group_id;
    req.right_group_id = a->halves[1].group_id;
    req.ahead = true;
    TC_IGNORE(store__call(r->store, &call, to->addr, &req.base, &id)); /* retried later */
}

/* A member that does not support presplits, or cannot build the halves, copies after the SPLIT. */
void store__presplit_call_done(struct replica *r, const struct store_call *c, tc_err err) {
    if (r == NULL || r->reshape.presplit == NULL || r->reshape.presplit->ending)
        return;
    struct member *m = member_of(r->reshape.presplit, c->replica_id);
    m->ready = err == TC_OK;
    m->responded = err != TC_EBUSY && err != TC_ETIMEOUT && err != TC_EUNAVAILABLE;
}

tc_err store__presplit_prepare_all(struct replica *r, struct tc_slice key,
                                   const uint64_t group_ids[2]) {
    const struct quorum_config *config = paxos_config(r->paxos);
    uint64_t now_ns = store__now_ns(r->store);
    bool ready = store__presplit_prepare(r, key, group_ids) == TC_OK;
    if (r->reshape.presplit == NULL || r->reshape.presplit->ending)
        return TC_EBUSY;
    uint32_t count = ready, responded = 1;
    for (uint32_t i = 0; i < config->sets[0].count; i++) {
        uint32_t replica_id = config->sets[0].members[i].replica_id;
        if (replica_id == r->replica_id)
            continue;
        struct member *m = member_of(r->reshape.presplit, replica_id);
        count += m->ready;
        responded += m->responded;
        if (!m->ready)
            request_presplit(r, m, now_ns);
    }
    if (!ready)
        return TC_EBUSY;
    bool enough = count > config->sets[0].count / 2;
    if (!enough)
        r->reshape.presplit->majority_ns = 0;
    else if (r->reshape.presplit->majority_ns == 0)
        r->reshape.presplit->majority_ns = now_ns;
    bool waited = enough && now_ns >= r->reshape.presplit->majority_ns +
                                          (uint64_t)STRAGGLER_WAIT_MS * STORE_MS_NS;
    return responded == config->sets[0].count || waited ? TC_OK : TC_EBUSY;
}
