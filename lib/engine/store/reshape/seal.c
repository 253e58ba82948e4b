/* Code shared by SPLIT, SEAL and MERGE entries, all of which end a group's log. */
#include "engine/store/group/seal.h"
#include "base/assert.h"
#include "base/crc32c.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/reshape/presplit.h"
#include "engine/store/reshape/split.h"

#include <stdlib.h>

enum {
    UNSAVED_BYTES_MAX = 4 << 20, /* more log since the last checkpoint delays the proposal */
};

struct store_seal *store__seal_new(enum paxos_entry_type type, const struct paxos_entry *e) {
    struct store_seal *made = calloc(1, sizeof *made);
    TC_ASSERT(made != NULL);
    made->type = type;
    made->at = (struct paxos_mark){e->index, e->ballot, e->chain};
    return made;
}

void store__seal_free(struct replica *r) {
    if (r->group.seal)
        tc_buf_deinit(&r->group.seal->key);
    free(r->group.seal);
    r->group.seal = NULL;
}

/* ---- retention of sealed replicas */

/* Return true if the left group on this store may still build the merged group from `r`. */
static bool may_be_merged(const struct replica *r) {
    const struct replica *left = store__find(r->store, r->group.seal->left_group_id);
    return left && (left->group.seal == NULL || !left->group.seal->done);
}

static bool is_recent(const struct replica *r, uint64_t since_ns) {
    return store__now_ns(r->store) < since_ns + STORE_DEDUP_KEEP_NS;
}

static bool right_needed(const struct replica *r) {
    struct replica *merged = NULL;
    if (store__split_child_known(r->store, r->group.seal->group_ids[0], &merged) != TC_OK)
        return may_be_merged(r);
    if (merged == NULL) /* it has been deleted since */
        return false;
    return merged->state == REPLICA_BUILDING || is_recent(r, merged->data.opened_ns);
}

static bool waits_for_children(const struct replica *r) {
    for (int i = 0; i < 2; i++) {
        const struct replica *child = store__find(r->store, r->group.seal->group_ids[i]);
        if (child && child->status.log_only)
            return true;
    }
    return false;
}

bool store__seal_needed(const struct replica *r) {
    if (r->group.seal == NULL)
        return false;
    if (r->group.seal->type == PAXOS_SEAL)
        return right_needed(r);
    if (r->group.seal->done)
        return is_recent(r, r->group.seal->done_ns);
    /* A damaged parent never applies the entry if its peers are deleted before it is repaired. */
    return r->state == REPLICA_OK || waits_for_children(r);
}

/* After a restart, the sealing entry is in the log but is not applied until it is known to be
 * committed. */
bool store__seal_unarchived(const struct replica *r) {
    if (r->group.seal == NULL)
        return r->status.seal_index != 0;
    return r->store->options.archive_required && r->status.archived < r->group.seal->at.index;
}

/* ---- applying */

tc_err store__seal_apply(struct replica *r, const struct paxos_entry *e, struct tc_slice body) {
    tc_err err = e->type == PAXOS_SPLIT  ? store__split_apply(r, e, body)
                 : e->type == PAXOS_SEAL ? store__merge_apply_seal(r, e, body)
                                         : store__merge_apply(r, e, body);
    if (err == TC_OK && !r->group.seal->done) {
        r->group.seal->done = true;
        r->group.seal->done_ns = store__now_ns(r->store);
    }
    return err;
}

/* The next tick applies the entry again. A SEAL waits only for its checkpoint and needs no
 * wakeup. */
void store__seal_wake(struct replica *r) {
    if (r && r->group.seal && r->group.seal->type != PAXOS_SEAL && !r->group.seal->done)
        r->data.stalled = false;
}

void store__seal_tick(struct replica *r, uint64_t now_ns) {
    if (r->group.seal == NULL || r->group.seal->type == PAXOS_SEAL || r->group.seal->done ||
        !r->data.stalled)
        return;
    store__merge_tick(r, now_ns);
    if (waits_for_children(r) && now_ns < r->group.seal->retry_ns)
        return;
    r->group.seal->retry_ns = now_ns + STORE_BUILD_RETRY_NS;
    store__seal_wake(r);
}

/* ---- proposing */

tc_err store__seal_group_id_free(struct store *s, uint64_t group_id) {
    struct replica *child;
    return store__split_child_known(s, group_id, &child) == TC_ENOTFOUND ? TC_OK : TC_EEXISTS;
}

tc_err store__seal_may_begin(struct replica *r) {
    tc_err err = store__group_may_read(r);
    return err == TC_EUNAVAILABLE ? TC_EBUSY : err;
}

bool store__seal_is_live(const struct replica *r, const struct paxos_entry *e) {
    return r->reshape.seal_index == e->index && r->reshape.seal_ballot == e->ballot;
}

/* The entry may be applied before the step returns, so record the proposer first. */
tc_err store__seal_propose(struct replica *r, enum paxos_entry_type type, struct tc_slice body) {
    if (!store__hybrid_time_allows(r, (uint16_t)type))
        return TC_EBUSY;
    bool saved = r->data.checkpoint.log_bytes <= UNSAVED_BYTES_MAX && !r->data.checkpoint.running;
    if (r->data.stalled || !(saved || store__presplit_is_ready(r))) {
        r->data.checkpoint.wanted = true;
        return TC_EBUSY;
    }
    struct tc_blob *blob = tc_blob_dup(body);
    struct paxos_proposal item = {
        .type = type, .body = blob, .body_crc = tc_crc32c(0, body.data, body.len)};
    struct paxos_event ev = {.type = PAXOS_EV_PROPOSE, .propose = {&item, 1}};
    store__group_flush(r);
    r->reshape.seal_index = r->status.last.index + 1;
    r->reshape.seal_ballot = r->status.ballot;
    tc_err err = store__group_step(r, &ev);
    if (err != TC_OK)
        r->reshape.seal_index = r->reshape.seal_ballot = 0;
    tc_blob_unref(blob);
    return err;
}
