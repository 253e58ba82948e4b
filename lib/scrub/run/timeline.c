#include "scrub/run/timeline.h"

#include "base/minmax.h"
#include "core/paxos/ballot.h"
#include "engine/archive/tails.h"

static tc_err chain_in_segment(struct objstore *store, const struct archive_manifest *m,
                               const struct archive_segment_ref *ref, uint64_t index,
                               uint64_t *ret_chain) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0}, scratch = {0};
    struct archive_segment s = {0};
    struct archive_entry e = {0};
    tc_err err = TC_OK;
    if (!archive_tail_segment(m, ref, &s)) {
        archive_segment_key(m->group_id, ref->first, ref->last, ref->chain_after, key);
        err = objstore_get(store, key, &object);
        if (err == TC_OK)
            err = archive_segment_decode(tc_buf_slice(&object), &scratch, &s);
    }
    while (err == TC_OK && e.index < index)
        err = archive_entry_next(&s.entries, &e) ? TC_OK : TC_ECORRUPT;
    *ret_chain = e.chain;
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    return err;
}

tc_err scrub__archived_chain_at(struct objstore *store, const struct archive_manifest *m,
                                uint64_t index, uint64_t *ret_chain) {
    const struct archive_segment_ref *ref = archive_manifest_find(m, index);
    if (ref && ref->last == index) {
        *ret_chain = ref->chain_after;
        return TC_OK;
    }
    return ref ? chain_in_segment(store, m, ref, index, ret_chain) : TC_ENOTFOUND;
}

bool scrub__logs_differ(const struct scrub_run *p) {
    const struct compare_copy *previous = p->reference ? &p->reference_copy : NULL;
    for (size_t i = 0; i < p->replica_count; i++) {
        if (!p->replica[i].has_vector)
            continue;
        if (previous && previous->chain != p->replica[i].copy.chain)
            return true;
        previous = &p->replica[i].copy;
    }
    return false;
}

bool scrub__reference_precedes_recovery(const struct scrub_run *p,
                                        const struct scrub_nodes *known) {
    const uint64_t archived_round = paxos_ballot_round(reference_mark(p->reference).ballot);
    uint64_t round = 0;
    struct scrub_nodes nodes;
    scrub__nodes_query_again(p->env, known, &nodes);
    const struct scrub_replicas replicas = scrub_nodes_group(&nodes, p->group_id);
    for (size_t i = 0; i < replicas.count; i++)
        round = max_u64(round, replicas.at[i].info->partition->leader_round);
    scrub_nodes_deinit(&nodes);
    return archived_round >> PAXOS_GENERATION_ROUND_BITS < round >> PAXOS_GENERATION_ROUND_BITS;
}
