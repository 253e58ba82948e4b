#include "world.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "core/paxos/paxos.h"

#include <stdio.h>

/* ---- the store, as an archiver sees it */

static struct gate *as_gate(struct objstore *o) {
    return TC_CONTAINER(o, struct gate, store);
}

/* Return false if the call must fail. It may take effect anyway, which ret_done reports. */
static bool survives_call(struct gate *g, bool *ret_done) {
    if (g->before_call)
        g->before_call(g->user);
    *ret_done = g->left > 0 || tc_prng_chance(g->prng, 1, 2);
    if (g->left == 0)
        return false;
    g->left -= g->left != UINT64_MAX;
    return true;
}

static tc_err gate_put(struct objstore *o, const char *key, struct tc_slice bytes) {
    struct gate *g = as_gate(o);
    bool done;
    g->calls++;
    bool alive = survives_call(g, &done);
    tc_err err = done ? objstore_put(g->inner, key, bytes) : TC_EIO;
    void (*after_put)(void *) = g->after_put;
    g->after_put = NULL;
    if (after_put)
        after_put(g->user);
    return alive ? err : TC_EIO;
}

static tc_err gate_get(struct objstore *o, const char *key, struct tc_buf *out) {
    struct gate *g = as_gate(o);
    bool done;
    g->gets++;
    return survives_call(g, &done) ? objstore_get(g->inner, key, out) : TC_EIO;
}

struct late {
    objstore_visit *visit;
    void *user;
    char key[OBJSTORE_KEY_BYTES_MAX + 1]; /* the last key, held back */
    uint64_t size_bytes;
};

static void hold_back(void *user, const char *key, uint64_t size_bytes) {
    struct late *l = user;
    if (l->key[0])
        l->visit(l->user, l->key, l->size_bytes);
    memcpy(l->key, key, strlen(key) + 1);
    l->size_bytes = size_bytes;
}

static tc_err gate_list(struct objstore *o, const char *prefix, const char *after,
                        objstore_visit *visit, void *user, bool *ret_more) {
    struct gate *g = as_gate(o);
    struct late l = {.visit = visit, .user = user};
    bool done;
    g->calls++;
    if (!survives_call(g, &done))
        return TC_EIO;
    TC_TRY(objstore_list(g->inner, prefix, after, hold_back, &l, ret_more));
    if (l.key[0] && !g->hides_last && !(g->lists_late && tc_prng_chance(g->prng, 1, 8)))
        visit(user, l.key, l.size_bytes);
    return TC_OK;
}

static tc_err gate_remove(struct objstore *o, const char *key) {
    struct gate *g = as_gate(o);
    bool done;
    if (g->denies_removal)
        return TC_EUNAVAILABLE;
    bool alive = survives_call(g, &done);
    tc_err err = done ? objstore_remove(g->inner, key) : TC_EIO;
    return alive ? err : TC_EIO;
}

static const struct objstore_ops GATE_OPS = {
    .put = gate_put, .get = gate_get, .list = gate_list, .remove = gate_remove};

/* ---- logs */

static int body_of(uint64_t group_id, uint64_t index, char body[64]) {
    return snprintf(body, 64, "entry %d of group %d", (int)index, (int)group_id);
}

static void make_log(struct world_log *l, uint64_t group_id) {
    l->chain[0] = group_id * 1000;
    for (uint64_t i = 1; i <= WORLD_LOG; i++) {
        char body[64];
        int len = body_of(group_id, i, body);
        struct paxos_entry e = {.index = i,
                                .ballot = 4,
                                .type = 2,
                                .body_crc = tc_crc32c(0, body, (size_t)len),
                                .body_len = (uint32_t)len};
        l->chain[i] = paxos_chain(group_id, l->chain[i - 1], &e);
    }
}

/* The logs are the same in every world, and hashing them takes longer than most tests. */
static const struct world_log *initial_log(uint64_t group_id) {
    static struct world_log logs[WORLD_GROUPS + 1];
    if (logs[group_id].chain[0] == 0)
        make_log(&logs[group_id], group_id);
    return &logs[group_id];
}

void world_entries(const struct world *w, uint64_t group_id, uint64_t first, uint64_t last,
                   struct tc_buf *out) {
    for (uint64_t i = first; i <= last; i++) {
        char body[64];
        int len = body_of(group_id, i, body);
        struct archive_entry e = {.index = i,
                                  .ballot = 4,
                                  .chain = w->logs[group_id].chain[i],
                                  .type = 2,
                                  .body_crc = tc_crc32c(0, body, (size_t)len),
                                  .body = tc_slice(body, (size_t)len)};
        archive_entry_encode(&e, out);
    }
}

/* ---- setup and teardown */

static void start_archiver(struct world *w, size_t archiver) {
    struct gate *g = &w->gates[archiver];
    g->left = UINT64_MAX;
    w->in[archiver] = intake_new(&g->store, true);
    if (w->hold_bytes)
        intake_hold_bytes(w->in[archiver], w->hold_bytes);
}

struct world *world_new(uint64_t seed) {
    struct world *w = calloc(1, sizeof *w);
    TC_ASSERT(w != NULL);
    w->prng = tc_prng(seed);
    w->disk = sim_fs_new(seed);
    w->now_ms = UINT64_C(1700000000000);
    w->hold_bytes = tc_prng_chance(&w->prng, 1, 2) ? 4000 : 0;
    OK(tc_fs_mkdir(sim_fs_fs(w->disk), "s"));
    OK(objstore_dir_new(sim_fs_fs(w->disk), "s", &w->honest));
    for (uint64_t id = 1; id <= WORLD_GROUPS; id++)
        w->logs[id] = *initial_log(id);
    for (size_t i = 0; i < WORLD_ARCHIVERS; i++) {
        w->gates[i] = (struct gate){.store.ops = &GATE_OPS, .prng = &w->prng};
        OK(objstore_dir_new(sim_fs_fs(w->disk), "s", &w->gates[i].inner));
        start_archiver(w, i);
    }
    return w;
}

void world_free(struct world *w) {
    for (size_t i = 0; i < WORLD_ARCHIVERS; i++) {
        intake_free(w->in[i]);
        objstore_free(w->gates[i].inner);
    }
    objstore_free(w->honest);
    sim_fs_free(w->disk);
    free(w);
}

void world_restart(struct world *w, size_t archiver) {
    intake_free(w->in[archiver]);
    start_archiver(w, archiver);
}

/* ---- what storage nodes do */

static void note_reply(struct world *w, uint64_t group_id, const struct intake_reply *r) {
    struct world_log *l = &w->logs[group_id];
    assert_string_equal(r->problem, "");
    assert_true(r->archived <= l->committed);
    assert_true(r->archived == 0 || r->archived_chain == l->chain[r->archived]);
    l->acked = r->archived > l->acked ? r->archived : l->acked;
}

tc_err world_offer(struct world *w, size_t archiver, uint64_t group_id, uint64_t count,
                   bool *ret_waits) {
    struct world_log *l = &w->logs[group_id];
    struct intake_reply reply = {0};
    struct tc_buf entries = {0};
    /* A new leader may not know yet what the archiver acknowledged to the previous one. */
    bool knows = !w->gates[archiver].lists_late || tc_prng_chance(&w->prng, 3, 4);
    struct intake_offer o = {.segment = {.group_id = group_id, .table_id = 8},
                             .node = TC_SLICE_LIT("storage-a"),
                             .replica_id = 1,
                             .known_archived = knows ? l->acked : 0,
                             .format_level = 2};
    *ret_waits = false;
    tc_err queried = intake_handle_offer(w->in[archiver], &o, &reply);
    ARCHIVE_ASSERT_VALID(intake_violation(w->in[archiver]));
    TC_TRY(queried);
    assert_true(reply.archived >= o.known_archived);
    note_reply(w, group_id, &reply);
    uint64_t first = reply.archived + 1, last = reply.archived + count;
    if (count == 0)
        return TC_OK;
    l->committed = last > l->committed ? last : l->committed;
    world_entries(w, group_id, first, last, &entries);
    o.segment.first = first;
    o.segment.last = last;
    o.segment.chain_before = l->chain[first - 1];
    o.segment.chain_after = l->chain[last];
    o.segment.first_ms = o.segment.last_ms = w->now_ms;
    o.segment.entries = tc_buf_slice(&entries);
    tc_err err = intake_handle_offer(w->in[archiver], &o, &reply);
    ARCHIVE_ASSERT_VALID(intake_violation(w->in[archiver]));
    if (err == TC_OK && !reply.waits)
        note_reply(w, group_id, &reply);
    *ret_waits = err == TC_OK && reply.waits;
    tc_buf_deinit(&entries);
    return err;
}

bool world_maintain(struct world *w, size_t archiver) {
    bool more = intake_maintain(w->in[archiver], w->now_ms);
    ARCHIVE_ASSERT_VALID(intake_violation(w->in[archiver]));
    return more;
}

tc_err world_flush(struct world *w, size_t archiver) {
    tc_err err = intake_flush(w->in[archiver], w->now_ms);
    ARCHIVE_ASSERT_VALID(intake_violation(w->in[archiver]));
    for (uint64_t id = 1; id <= WORLD_GROUPS && err == TC_OK; id++) {
        struct intake_reply reply = {0};
        if (intake_finish_reply(w->in[archiver], id, 1, 0, &reply) == TC_OK)
            note_reply(w, id, &reply);
    }
    return err;
}

/* ---- what readers find */

static void check_segment(struct world *w, const struct archive_manifest *m,
                          const struct archive_segment_ref *ref) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0}, scratch = {0}, expected = {0};
    struct archive_segment s;
    if (!archive_tail_segment(m, ref, &s)) {
        archive_segment_key(m->group_id, ref->first, ref->last, ref->chain_after, key);
        OK(objstore_get(w->honest, key, &object));
        assert_int_equal(tc_crc32c(0, object.data, object.len), ref->crc);
        OK(archive_segment_decode(tc_buf_slice(&object), &scratch, &s));
    }
    world_entries(w, m->group_id, ref->first, ref->last, &expected);
    assert_true(tc_slice_eq(s.entries, tc_buf_slice(&expected)));
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    tc_buf_deinit(&expected);
}

void world_check(struct world *w, uint64_t group_id) {
    const struct world_log *l = &w->logs[group_id];
    struct archive_tails *t = archive_tails_new(w->honest);
    struct archive_manifest m = {0};
    uint64_t chain = 0;
    tc_err err = archive_log_load(w->honest, t, group_id, &m);
    if (l->acked > 0)
        OK(err);
    if (err == TC_OK) {
        OK(archive_manifest_check(&m, NULL));
        uint64_t last = archive_manifest_last(&m, &chain);
        assert_true(last >= l->acked && chain == l->chain[last]);
        for (size_t i = 0; i < m.segment_count; i++)
            check_segment(w, &m, &m.segments[i]);
    }
    archive_manifest_deinit(&m);
    archive_tails_free(t);
}
