#include "family.h"

#include "base/crc32c.h"
#include "core/entry/entry.h"
#include "engine/archive/snapshot.h"

#include <stdlib.h>

struct tc_slice family_key(uint32_t n, uint8_t out[FAMILY_KEY_BYTES]) {
    memset(out, 0, FAMILY_KEY_BYTES);
    out[0] = (uint8_t)(n + 1); /* the hash */
    out[FAMILY_KEY_BYTES - 1] = (uint8_t)n;
    return tc_slice(out, FAMILY_KEY_BYTES);
}

/* ---- logs */

static void append_entry(struct family *f, struct family_group *g, uint16_t type,
                         struct tc_slice body) {
    struct paxos_entry e = {.index = g->at.index + 1,
                            .ballot = paxos_ballot(1, 1),
                            .type = type,
                            .body_len = (uint32_t)body.len,
                            .body_crc = tc_crc32c(0, body.data, body.len)};
    if (g->entries.len == 0) {
        g->first_ms = g->last_ms = 0;
        g->segment_first = e.index;
        g->segment_chain = g->at.chain;
    }
    e.chain = paxos_chain(g->m.group_id, g->at.chain, &e);
    g->at = (struct paxos_mark){e.index, e.ballot, e.chain};
    const struct archive_entry a = {e.index, e.ballot, e.chain, e.body_crc, type, 0, body};
    archive_entry_encode(&a, &g->entries);
    if (type != PAXOS_WRITE)
        return;
    g->last_ms = g->written_ms = f->now_ms;
    g->first_ms = g->first_ms ? g->first_ms : f->now_ms;
}

static void archive_entries(struct family *f, struct family_group *g) {
    struct tc_buf object = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    if (g->entries.len == 0)
        return;
    const struct archive_segment s = {.group_id = g->m.group_id,
                                      .table_id = 3,
                                      .first = g->segment_first,
                                      .last = g->at.index,
                                      .chain_before = g->segment_chain,
                                      .chain_after = g->at.chain,
                                      .first_ms = g->first_ms,
                                      .last_ms = g->last_ms,
                                      .entries = tc_buf_slice(&g->entries)};
    assert_int_equal(archive_segment_encode(&s, tc_prng_chance(&f->rng, 1, 2), &object), TC_OK);
    archive_segment_key(g->m.group_id, s.first, s.last, s.chain_after, key);
    assert_int_equal(objstore_put(f->store, key, tc_buf_slice(&object)), TC_OK);
    const struct archive_segment_ref ref = {.first = s.first,
                                            .last = s.last,
                                            .chain_before = s.chain_before,
                                            .chain_after = s.chain_after,
                                            .first_ms = s.first_ms,
                                            .last_ms = s.last_ms,
                                            .bytes = object.len,
                                            .crc = tc_crc32c(0, object.data, object.len)};
    assert_int_equal(archive_manifest_add_segment(&g->m, &ref), TC_OK);
    g->newest_is = s;
    tc_buf_clear(&g->newest);
    tc_buf_append_slice(&g->newest, tc_buf_slice(&g->entries));
    tc_buf_clear(&g->entries);
    tc_buf_deinit(&object);
}

/* Add the unarchived entries to a bundle. At random, the piece also repeats the newest segment. */
static void bundle_entries(struct family *f, struct family_group *g, struct tc_buf *pieces) {
    struct archive_segment s = {.group_id = g->m.group_id,
                                .first = g->segment_first,
                                .chain_before = g->segment_chain,
                                .first_ms = g->first_ms};
    struct tc_buf entries = {0};
    if (g->newest.len > 0 && tc_prng_chance(&f->rng, 1, 2)) {
        tc_buf_append_slice(&entries, tc_buf_slice(&g->newest));
        s.first = g->newest_is.first;
        s.chain_before = g->newest_is.chain_before;
        s.first_ms = g->newest_is.first_ms ? g->newest_is.first_ms : g->first_ms;
        s.last_ms = g->newest_is.last_ms;
    }
    tc_buf_append_slice(&entries, tc_buf_slice(&g->entries));
    s.last = g->at.index;
    s.chain_after = g->at.chain;
    s.last_ms = g->last_ms ? g->last_ms : s.last_ms;
    s.entries = tc_buf_slice(&entries);
    archive_piece_encode(&s, pieces);
    tc_buf_clear(&g->entries);
    tc_buf_deinit(&entries);
}

static void put_bundle(struct family *f, struct tc_buf *pieces, uint32_t count) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    const struct archive_bundle b = {
        .number = 1, .floor = 1, .piece_count = count, .pieces = tc_buf_slice(pieces)};
    assert_int_equal(archive_bundle_encode(&b, /* compress= */ true, &object), TC_OK);
    archive_bundle_key(b.number, key);
    assert_int_equal(objstore_put(f->store, key, tc_buf_slice(&object)), TC_OK);
    tc_buf_deinit(&object);
}

static void take_snapshot(struct family *f, struct family_group *g) {
    struct tc_buf items = {0}, parts = {0}, object = {0};
    struct btree_sums sums = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    uint8_t name[FAMILY_KEY_BYTES], first_key[FAMILY_KEY_BYTES];
    struct archive_part part = {.group_id = g->m.group_id, .index = g->at.index};
    archive_entries(f, g);
    for (uint32_t n = g->end; n-- > g->first;)
        if (f->values[f->now_ms][n])
            memcpy(first_key, family_key(n, name).data, sizeof first_key);
    for (uint32_t n = g->first; n < g->end; n++) {
        const uint32_t *value = &f->values[f->now_ms][n];
        if (*value == 0)
            continue;
        struct btree_item_hash h =
            btree_item_hash(family_key(n, name), tc_slice(value, sizeof *value));
        btree_sums_add(&sums, &h);
        archive_item_encode(family_key(n, name), tc_slice(value, sizeof *value), &items);
        part.item_count++;
    }
    if (part.item_count == 0 ||
        (g->m.snapshot_count > 0 && g->m.snapshots[g->m.snapshot_count - 1].index == g->at.index)) {
        tc_buf_deinit(&items);
        return;
    }
    part.items = tc_buf_slice(&items);
    assert_int_equal(archive_part_encode(&part, true, &object), TC_OK);
    archive_part_key(g->m.group_id, g->at.index, 0, key);
    assert_int_equal(objstore_put(f->store, key, tc_buf_slice(&object)), TC_OK);
    const struct archive_part_ref p = {tc_slice(first_key, sizeof first_key), part.item_count,
                                       object.len, tc_crc32c(0, object.data, object.len)};
    archive_part_ref_encode(&p, &parts);
    const struct archive_snapshot s = {.group_id = g->m.group_id,
                                       .table_id = 3,
                                       .index = g->at.index,
                                       .ballot = g->at.ballot,
                                       .chain = g->at.chain,
                                       .wall_ms = f->now_ms,
                                       .item_count = part.item_count,
                                       .sums = tc_slice(sums.sum, sizeof sums.sum),
                                       .part_count = 1,
                                       .parts = tc_buf_slice(&parts)};
    tc_buf_clear(&object);
    assert_int_equal(archive_snapshot_encode(&s, &object), TC_OK);
    archive_snapshot_key(g->m.group_id, g->at.index, key);
    assert_int_equal(objstore_put(f->store, key, tc_buf_slice(&object)), TC_OK);
    const struct archive_snapshot_ref ref = {.index = s.index,
                                             .ballot = s.ballot,
                                             .chain = s.chain,
                                             .wall_ms = s.wall_ms,
                                             .key_count = s.item_count,
                                             .part_count = 1,
                                             .crc = tc_crc32c(0, object.data, object.len)};
    assert_int_equal(archive_manifest_add_snapshot(&g->m, &ref), TC_OK);
    tc_buf_deinit(&items);
    tc_buf_deinit(&parts);
    tc_buf_deinit(&object);
}

/* ---- groups */

static struct family_group *create_group(struct family *f, uint32_t first, uint32_t end,
                                         const struct paxos_mark *base) {
    struct family_group *g = &f->groups[++f->count];
    uint8_t key[FAMILY_KEY_BYTES];
    *g = (struct family_group){
        .first = first, .end = end, .made_ms = f->now_ms, .ended_ms = UINT64_MAX, .at = *base};
    g->m.group_id = f->count;
    g->m.table_id = 3;
    g->m.base_index = base->index;
    g->m.base_chain = base->chain;
    if (first > 0)
        tc_buf_append_slice(&g->m.start, family_key(first, key));
    if (end < FAMILY_KEYS)
        tc_buf_append_slice(&g->m.end, family_key(end, key));
    return g;
}

static void split_group(struct family *f, struct family_group *g) {
    struct tc_buf body = {0};
    uint8_t key[FAMILY_KEY_BYTES];
    uint32_t middle = g->first + 1 + (uint32_t)tc_prng_below(&f->rng, g->end - g->first - 1);
    struct entry_split s = {.hlc_ns = f->now_ms * 1000000,
                            .group_ids = {f->count + 1, f->count + 2},
                            .key = family_key(middle, key)};
    entry_split_encode(&s, &body);
    append_entry(f, g, PAXOS_SPLIT, tc_buf_slice(&body));
    g->ended_ms = f->now_ms;
    for (int i = 0; i < 2; i++) {
        struct paxos_mark base = paxos_child_base(&g->at, s.group_ids[i]);
        struct family_group *child =
            create_group(f, i == 0 ? g->first : middle, i == 0 ? middle : g->end, &base);
        child->m.parent_group_id = g->m.group_id;
    }
    if (tc_prng_chance(&f->rng, 1, 3))
        append_entry(f, g, PAXOS_LEAD, TC_SLICE_EMPTY);
    tc_buf_deinit(&body);
}

/* Merge two groups. The right one was sealed at sealed_ms. */
static void merge_groups(struct family *f, struct family_group *left, struct family_group *right,
                         uint64_t sealed_ms) {
    struct tc_buf body = {0};
    struct entry_seal seal = {.hlc_ns = sealed_ms * 1000000,
                              .left_group_id = left->m.group_id,
                              .merged_group_id = f->count + 1};
    entry_seal_encode(&seal, &body);
    append_entry(f, right, PAXOS_SEAL, tc_buf_slice(&body));
    tc_buf_clear(&body);
    struct entry_merge m = {.hlc_ns = f->now_ms * 1000000,
                            .merged_group_id = f->count + 1,
                            .epoch = 3,
                            .right_group_id = right->m.group_id,
                            .right_index = right->at.index,
                            .right_chain = right->at.chain};
    entry_merge_encode(&m, &body);
    append_entry(f, left, PAXOS_MERGE, tc_buf_slice(&body));
    left->ended_ms = right->ended_ms = f->now_ms;
    struct paxos_mark base = paxos_merged_base(&left->at, &right->at, f->count + 1);
    struct family_group *merged = create_group(f, left->first, right->end, &base);
    merged->m.parent_group_id = left->m.group_id;
    merged->m.parent_index = left->at.index;
    merged->m.right_group_id = right->m.group_id;
    merged->m.right_index = right->at.index;
    tc_buf_deinit(&body);
}

static struct family_group *of_key(struct family *f, uint32_t n) {
    for (size_t i = 1; i <= f->count; i++)
        if (f->groups[i].ended_ms == UINT64_MAX && n >= f->groups[i].first && n < f->groups[i].end)
            return &f->groups[i];
    return NULL;
}

static void put_item(struct family *f, uint32_t n, uint32_t value) {
    struct tc_buf body = {0};
    uint8_t key[FAMILY_KEY_BYTES];
    const struct entry_write w = {.hlc_ns = f->now_ms * 1000000};
    const struct entry_mutation m = {.op = value ? ENTRY_PUT : ENTRY_DELETE,
                                     .key = family_key(n, key),
                                     .item =
                                         value ? tc_slice(&value, sizeof value) : TC_SLICE_EMPTY};
    entry_write_encode(&w, &m, 1, &body);
    append_entry(f, of_key(f, n), PAXOS_WRITE, tc_buf_slice(&body));
    f->values[f->now_ms][n] = value;
    tc_buf_deinit(&body);
}

/* ---- running the history */

static void run_step(struct family *f, uint32_t snapshots) {
    uint32_t n = (uint32_t)tc_prng_below(&f->rng, FAMILY_KEYS);
    struct family_group *g = of_key(f, n), *next = g->end < FAMILY_KEYS ? of_key(f, g->end) : NULL;
    uint64_t what = tc_prng_below(&f->rng, 100);
    if (what < 6 && g->end - g->first > 1)
        split_group(f, g);
    else if (what < 10 && next)
        merge_groups(f, g, next, next->written_ms);
    else if (what >= 10 && what < 10 + snapshots)
        take_snapshot(f, g);
    else if (what < 60)
        put_item(f, n, tc_prng_chance(&f->rng, 1, 4) ? 0 : (uint32_t)f->now_ms);
    if (tc_prng_chance(&f->rng, 1, 10))
        archive_entries(f, g);
}

static bool pause_ms(void *user, uint32_t ms) {
    (void)user, (void)ms;
    return true;
}

static void store_archive(struct family *f) {
    struct tc_buf pieces = {0};
    uint32_t count = 0;
    for (size_t i = 1; i <= f->count; i++) {
        append_entry(f, &f->groups[i], PAXOS_LEAD,
                     TC_SLICE_EMPTY); /* so that every group is archived */
        bool bundled = tc_prng_chance(&f->rng, 2, 3);
        if (bundled)
            bundle_entries(f, &f->groups[i], &pieces);
        else
            archive_entries(f, &f->groups[i]);
        count += bundled;
        assert_int_equal(archive_manifest_store(f->store, &f->groups[i].m), TC_OK);
    }
    if (count > 0)
        put_bundle(f, &pieces, count);
    tc_buf_deinit(&pieces);
}

void family_fold(const struct family *f) {
    struct archive_tails *tails = archive_tails_new(f->store);
    for (size_t i = 1; i <= f->count; i++) {
        struct archive_manifest m = {0};
        assert_int_equal(archive_log_load(f->store, tails, i, &m), TC_OK);
        if (m.tail.len > 0) {
            assert_int_equal(archive_tail_store_segment(f->store, &m, /* compress= */ true), TC_OK);
            assert_int_equal(archive_manifest_store(f->store, &m), TC_OK);
        }
        archive_manifest_deinit(&m);
    }
    archive_tails_free(tails);
}

void family_simulate(struct family *f, uint64_t seed, uint32_t snapshots) {
    const struct paxos_mark genesis = {0};
    f->rng = tc_prng(seed);
    f->fs = sim_fs_new(seed);
    f->count = 0;
    f->now_ms = 0;
    f->folds = false;
    memset(f->values, 0, sizeof f->values);
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(f->fs), "d"), TC_OK);
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(f->fs), "d/archive"), TC_OK);
    assert_int_equal(objstore_dir_new(sim_fs_fs(f->fs), "d/archive", &f->store), TC_OK);
    create_group(f, 0, FAMILY_KEYS / 2, &genesis);
    create_group(f, FAMILY_KEYS / 2, FAMILY_KEYS, &genesis);
    for (f->now_ms = 1; f->now_ms <= FAMILY_STEPS; f->now_ms++) {
        memcpy(f->values[f->now_ms], f->values[f->now_ms - 1], sizeof f->values[0]);
        run_step(f, snapshots);
    }
    store_archive(f);
    f->env = (struct scrub_env){.pause = pause_ms,
                                .user = f,
                                .fs = sim_fs_fs(f->fs),
                                .dir = "d",
                                .store = f->store,
                                .tails = archive_tails_new(f->store)};
}

void family_deinit(struct family *f) {
    for (size_t i = 1; i <= f->count; i++) {
        archive_manifest_deinit(&f->groups[i].m);
        tc_buf_deinit(&f->groups[i].entries);
        tc_buf_deinit(&f->groups[i].newest);
    }
    archive_tails_free(f->env.tails);
    objstore_free(f->store);
    sim_fs_free(f->fs);
}

size_t family_groups_at(const struct family *f, uint64_t at_ms, uint64_t ret[FAMILY_GROUPS_MAX]) {
    size_t count = 0;
    for (size_t i = 1; i <= f->count; i++)
        if (f->groups[i].made_ms <= at_ms && f->groups[i].ended_ms > at_ms)
            ret[count++] = i;
    return count;
}
