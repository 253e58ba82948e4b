#include "leader.h"

#include "base/crc32c.h"
#include "base/hash.h"
#include "core/paxos/paxos.h"
#include "engine/archive/tails.h"

#define NOW_MS UINT64_C(1700000000000)

/* ---- the archive */

struct archive archive_new(uint64_t seed) {
    struct archive a = {.disk = sim_fs_new(seed)};
    OK(tc_fs_mkdir(sim_fs_fs(a.disk), "s"));
    OK(objstore_dir_new(sim_fs_fs(a.disk), "s", &a.store));
    return a;
}

void archive_free(struct archive *a) {
    objstore_free(a->store);
    sim_fs_free(a->disk);
}

struct intake *archiver_new(const struct archive *a) {
    struct intake *in = intake_new(a->store, /* compress= */ false);
    intake_require_owner(in);
    return in;
}

bool archive_ends_at(const struct archive *a, const struct leader *l, uint64_t index) {
    struct archive_tails *tails = archive_tails_new(a->store);
    struct archive_manifest m = {0};
    uint64_t chain = 0;
    bool ends = archive_log_load(a->store, tails, l->group_id, &m) == TC_OK &&
                archive_manifest_last(&m, &chain) == index && chain == l->log[index].chain;
    archive_manifest_deinit(&m);
    archive_tails_free(tails);
    return ends;
}

static void hash_key(void *user, const char *key, uint64_t size_bytes) {
    uint64_t *hash = user;
    *hash = tc_hash64(tc_slice_str(key), *hash + size_bytes);
}

uint64_t archive_keys(const struct archive *a) {
    uint64_t hash = 0;
    bool more = false;
    OK(objstore_list(a->store, "", NULL, hash_key, &hash, &more));
    assert_false(more);
    return hash;
}

/* ---- logs */

static struct archive_entry entry_at(const struct leader *l, uint64_t index) {
    const uint64_t *body = &l->log[index].body;
    struct archive_entry e = {.index = index,
                              .ballot = l->log[index].ballot,
                              .chain = l->log[index].chain,
                              .type = *body ? PAXOS_WRITE : PAXOS_LEAD,
                              .body = tc_slice(body, *body ? sizeof *body : 0)};
    e.body_crc = tc_crc32c(0, e.body.data, e.body.len);
    return e;
}

static void append_entry(struct leader *l, uint64_t body) {
    uint64_t index = ++l->last;
    assert_true(index < LEADER_LOG_MAX);
    l->log[index].ballot = paxos_ballot(l->generation << PAXOS_GENERATION_ROUND_BITS | 1, 1);
    l->log[index].body = body;
    const struct archive_entry a = entry_at(l, index);
    const struct paxos_entry e = {.index = index,
                                  .ballot = a.ballot,
                                  .type = a.type,
                                  .body_crc = a.body_crc,
                                  .body_len = (uint32_t)a.body.len};
    l->log[index].chain = paxos_chain(l->group_id, l->log[index - 1].chain, &e);
}

struct leader leader_new(uint64_t group_id, uint64_t cluster_id) {
    struct leader l = {.group_id = group_id, .cluster_id = cluster_id, .format_level = 3};
    append_entry(&l, 0);
    return l;
}

void leader_write(struct leader *l) {
    static uint64_t writes;
    append_entry(l, ++writes);
}

/* ---- offers */

static struct intake_offer make_query(const struct leader *l) {
    return (struct intake_offer){.segment = {.group_id = l->group_id, .table_id = l->group_id},
                                 .node = TC_SLICE_LIT("storage-a"),
                                 .replica_id = 1,
                                 .cluster_id = l->cluster_id,
                                 .encryption = l->encryption,
                                 .known_archived = l->archived > l->imported ? l->archived : 0,
                                 .format_level = l->format_level};
}

static struct intake_offer entries_from(const struct leader *l, uint64_t first, struct tc_buf *to) {
    struct intake_offer o = make_query(l);
    for (uint64_t i = first; i <= l->last; i++) {
        const struct archive_entry e = entry_at(l, i);
        archive_entry_encode(&e, to);
        if (e.type == PAXOS_WRITE)
            o.segment.first_ms = o.segment.last_ms = NOW_MS;
    }
    o.segment.first = first;
    o.segment.last = l->last;
    o.segment.chain_before = l->log[first - 1].chain;
    o.segment.chain_after = l->log[l->last].chain;
    o.segment.entries = tc_buf_slice(to);
    return o;
}

tc_err leader_offer(struct leader *l, struct intake *in, uint64_t first,
                    struct intake_reply *ret_reply) {
    struct tc_buf entries = {0};
    const struct intake_offer o = entries_from(l, first, &entries);
    tc_err err = intake_handle_offer(in, &o, ret_reply);
    ARCHIVE_ASSERT_VALID(intake_violation(in));
    tc_buf_deinit(&entries);
    return err;
}

/* Return false if the log does not have the entry at which the reply says the archive ends. */
static bool apply_reply(struct leader *l, const struct intake_reply *r) {
    bool same = r->archived <= l->last && l->log[r->archived].chain == r->archived_chain;
    memcpy(l->rejection, r->rejection, sizeof l->rejection);
    if (same && r->archived > l->archived)
        l->archived = r->archived;
    return same;
}

tc_err leader_archive(struct leader *l, struct intake *in) {
    struct intake_offer o = make_query(l);
    struct intake_reply reply;
    TC_TRY(intake_handle_offer(in, &o, &reply));
    if (!apply_reply(l, &reply)) {
        o.rejected_index = reply.archived;
        o.rejected_chain = reply.archived_chain;
        TC_TRY(intake_handle_offer(in, &o, &reply));
        if (!apply_reply(l, &reply))
            return TC_ESTALE;
    }
    if (reply.archived == l->last)
        return TC_OK;
    TC_TRY(leader_offer(l, in, reply.archived + 1, &reply));
    if (reply.waits) {
        TC_TRY(intake_flush(in, NOW_MS));
        TC_TRY(intake_finish_reply(in, l->group_id, 1, l->last, &reply));
    }
    return apply_reply(l, &reply) ? TC_OK : TC_ESTALE;
}

void leader_restore(struct leader *l, const struct archive *a, uint64_t index) {
    struct intake *in = intake_new(a->store, /* compress= */ false);
    struct tc_buf entries = {0};
    struct intake_reply reply;
    l->last = index;
    l->generation++;
    append_entry(l, 0);
    l->archived = l->imported = l->last;
    struct intake_offer o = entries_from(l, l->last, &entries);
    o.cluster_id = o.format_level = 0;
    o.forced_index = l->last;
    o.forced_chain = l->log[l->last].chain;
    OK(intake_handle_offer(in, &o, &reply));
    assert_true(archive_ends_at(a, l, l->last));
    tc_buf_deinit(&entries);
    intake_free(in);
}
