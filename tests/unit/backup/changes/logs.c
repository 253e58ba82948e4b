#include "logs.h"

#include "base/crc32c.h"
#include "engine/archive/snapshot.h"
#include "engine/btree/btree.h"
#include "engine/system/system.h"
#include "proto/table.pb-c.h"

#include <stdlib.h>

static bool pause_ms(void *user, uint32_t ms) {
    (void)user;
    (void)ms;
    return true;
}

static uint64_t wall_ms(void *user) {
    (void)user;
    return LOGS_NOW_MS;
}

struct logs_group *logs_group(struct logs *l, uint64_t group_id, const struct logs_group *parent) {
    assert_true(l->count < LOGS_GROUPS_MAX);
    struct logs_group *g = &l->group[l->count++];
    *g = (struct logs_group){.m = {.group_id = group_id, .table_id = LOGS_TABLE}};
    if (parent) {
        g->at = paxos_child_base(&parent->at, group_id);
        g->m.parent_group_id = parent->m.group_id;
        g->m.base_index = g->at.index;
        g->m.base_chain = g->at.chain;
    }
    return g;
}

void logs_entry(struct logs_group *g, uint16_t type, struct tc_slice body) {
    struct paxos_entry e = {.index = g->at.index + 1,
                            .ballot = 5,
                            .type = type,
                            .body_len = (uint32_t)body.len,
                            .body_crc = tc_crc32c(0, body.data, body.len)};
    if (g->entries.len == 0)
        g->segment = (struct archive_segment){
            .group_id = g->m.group_id, .first = e.index, .chain_before = g->at.chain};
    e.chain = paxos_chain(g->m.group_id, g->at.chain, &e);
    archive_entry_encode(&(struct archive_entry){.index = e.index,
                                                 .ballot = e.ballot,
                                                 .chain = e.chain,
                                                 .body_crc = e.body_crc,
                                                 .type = type,
                                                 .body = body},
                         &g->entries);
    g->at = (struct paxos_mark){.index = e.index, .ballot = e.ballot, .chain = e.chain};
}

void logs_write(struct logs_group *g, uint64_t ms, const struct entry_mutation *m, size_t count) {
    struct tc_buf body = {0};
    const struct entry_write w = {.hlc_ns = ms * 1000000 + 5000};
    entry_write_encode(&w, m, count, &body);
    logs_entry(g, PAXOS_WRITE, tc_buf_slice(&body));
    tc_buf_deinit(&body);
    if (g->segment.first_ms == 0)
        g->segment.first_ms = ms;
    g->segment.last_ms = ms;
}

void logs_cut(struct logs *l, struct logs_group *g) {
    struct tc_buf object = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct archive_segment *s = &g->segment;
    if (g->entries.len == 0)
        return;
    s->last = g->at.index;
    s->chain_after = g->at.chain;
    s->entries = tc_buf_slice(&g->entries);
    assert_int_equal(archive_segment_encode(s, /* compress= */ true, &object), TC_OK);
    archive_segment_key(g->m.group_id, s->first, s->last, s->chain_after, key);
    assert_int_equal(objstore_put(l->store, key, tc_buf_slice(&object)), TC_OK);
    const struct archive_segment_ref ref = {.first = s->first,
                                            .last = s->last,
                                            .chain_before = s->chain_before,
                                            .chain_after = s->chain_after,
                                            .first_ms = s->first_ms,
                                            .last_ms = s->last_ms,
                                            .bytes = object.len,
                                            .crc = tc_crc32c(0, object.data, object.len)};
    assert_int_equal(archive_manifest_add_segment(&g->m, &ref), TC_OK);
    tc_buf_deinit(&object);
    tc_buf_clear(&g->entries);
}

static void put_object(struct logs *l, const char *key, struct tc_buf *object, uint32_t *ret_crc) {
    assert_int_equal(objstore_put(l->store, key, tc_buf_slice(object)), TC_OK);
    *ret_crc = tc_crc32c(0, object->data, object->len);
    tc_buf_clear(object);
}

void logs_snapshot(struct logs *l, struct logs_group *g, uint64_t ms,
                   const struct entry_mutation *items, size_t count) {
    struct tc_buf encoded = {0}, object = {0}, parts = {0};
    struct btree_sums sums = {0};
    struct archive_part_ref ref = {.first_key = items[0].key, .item_count = count};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    logs_cut(l, g);
    for (size_t i = 0; i < count; i++) {
        const struct btree_item_hash h = btree_item_hash(items[i].key, items[i].item);
        archive_item_encode(items[i].key, items[i].item, &encoded);
        btree_sums_add(&sums, &h);
    }
    const struct archive_part part = {.group_id = g->m.group_id,
                                      .index = g->at.index,
                                      .item_count = count,
                                      .items = tc_buf_slice(&encoded)};
    assert_int_equal(archive_part_encode(&part, /* compress= */ true, &object), TC_OK);
    ref.bytes = object.len;
    archive_part_key(g->m.group_id, g->at.index, 0, key);
    put_object(l, key, &object, &ref.crc);
    archive_part_ref_encode(&ref, &parts);
    const struct archive_snapshot s = {.group_id = g->m.group_id,
                                       .table_id = LOGS_TABLE,
                                       .index = g->at.index,
                                       .ballot = g->at.ballot,
                                       .chain = g->at.chain,
                                       .wall_ms = ms,
                                       .item_count = count,
                                       .sums = tc_slice(sums.sum, sizeof sums.sum),
                                       .part_count = 1,
                                       .parts = tc_buf_slice(&parts)};
    assert_int_equal(archive_snapshot_encode(&s, &object), TC_OK);
    archive_snapshot_key(g->m.group_id, s.index, key);
    struct archive_snapshot_ref in = {.index = s.index,
                                      .ballot = s.ballot,
                                      .chain = s.chain,
                                      .wall_ms = ms,
                                      .key_count = count,
                                      .bytes = ref.bytes,
                                      .part_count = 1};
    put_object(l, key, &object, &in.crc);
    assert_int_equal(archive_manifest_add_snapshot(&g->m, &in), TC_OK);
    tc_buf_deinit(&encoded);
    tc_buf_deinit(&object);
    tc_buf_deinit(&parts);
}

static int by_group_id(const void *a, const void *b) {
    const struct logs_group *const *x = a, *const *y = b;
    return ((*x)->m.group_id > (*y)->m.group_id) - ((*x)->m.group_id < (*y)->m.group_id);
}

static void store_bundle(struct logs *l, struct logs_group *const *groups, size_t count) {
    struct tc_buf pieces = {0}, object = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    for (size_t i = 0; i < count; i++) {
        struct archive_segment *s = &groups[i]->segment;
        s->last = groups[i]->at.index;
        s->chain_after = groups[i]->at.chain;
        s->entries = tc_buf_slice(&groups[i]->entries);
        archive_piece_encode(s, &pieces);
    }
    const struct archive_bundle b = {
        .number = 1, .floor = 1, .piece_count = (uint32_t)count, .pieces = tc_buf_slice(&pieces)};
    assert_int_equal(archive_bundle_encode(&b, /* compress= */ true, &object), TC_OK);
    archive_bundle_key(b.number, key);
    assert_int_equal(objstore_put(l->store, key, tc_buf_slice(&object)), TC_OK);
    tc_buf_deinit(&pieces);
    tc_buf_deinit(&object);
}

void logs_store(struct logs *l) {
    struct logs_group *open[LOGS_GROUPS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < l->count; i++) {
        if (l->group[i].entries.len > 0)
            open[count++] = &l->group[i];
        assert_int_equal(archive_manifest_store(l->store, &l->group[i].m), TC_OK);
    }
    qsort(open, count, sizeof open[0], by_group_id);
    if (count > 0)
        store_bundle(l, open, count);
}

static void write_table(struct logs_group *g) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct tc_buf data = {0}, key = {0}, item = {0};
    uint64_t group_ids[] = {7};
    d.name = (char *)(uintptr_t)"music";
    d.table_id = LOGS_TABLE;
    d.group_ids = group_ids;
    d.n_group_ids = 1;
    size_t len = protobuf_c_message_get_packed_size(&d.base);
    (void)protobuf_c_message_pack(&d.base, tc_buf_extend(&data, len));
    const struct system_record r = {TC_SLICE_LIT(SYSTEM_KIND_TABLE), TC_SLICE_LIT("music"), 1,
                                    tc_buf_slice(&data)};
    system_key(&key, SYSTEM_KIND_TABLE, r.name);
    system_item(&item, &r);
    logs_write(g, 1, &(struct entry_mutation){ENTRY_PUT, tc_buf_slice(&key), tc_buf_slice(&item)},
               1);
    tc_buf_deinit(&data);
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}

void logs_init(struct logs *l) {
    *l = (struct logs){.fs = sim_fs_new(1)};
    struct tc_fs *fs = sim_fs_fs(l->fs);
    assert_int_equal(tc_fs_mkdir(fs, "d"), TC_OK);
    assert_int_equal(tc_fs_mkdir(fs, "d/archive"), TC_OK);
    assert_int_equal(objstore_dir_new(fs, "d/archive", &l->store), TC_OK);
    l->env = (struct scrub_env){.pause = pause_ms,
                                .wall_ms = wall_ms,
                                .user = l,
                                .fs = fs,
                                .dir = "d",
                                .store = l->store,
                                .tails = archive_tails_new(l->store)};
    write_table(logs_group(l, SYSTEM_GID, NULL));
}

void logs_deinit(struct logs *l) {
    for (size_t i = 0; i < l->count; i++) {
        archive_manifest_deinit(&l->group[i].m);
        tc_buf_deinit(&l->group[i].entries);
    }
    archive_tails_free(l->env.tails);
    objstore_free(l->store);
    sim_fs_free(l->fs);
}
