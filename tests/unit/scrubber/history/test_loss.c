/* Tests the detection of writes that a lost quorum may have cost a backup, export or restore. */
#include "base/crc32c.h"
#include "core/index/final.h"
#include "core/index/index.h"
#include "engine/archive/snapshot.h"
#include "engine/system/system.h"
#include "proto/bytes.h"
#include "rig.h"

static void set_format_level(struct rig *r, uint64_t level) {
    put_record(r, &(struct system_record){.kind = TC_SLICE_LIT(SYSTEM_KIND_LEVEL),
                                          .name = TC_SLICE_LIT("formats"),
                                          .version = level});
}

static void set_schema(struct rig *r, struct fake_archive_log *l, uint64_t version) {
    const struct index_schema schema = {
        .version = version, .kind = INDEX_TABLE, .hash = {TC_SLICE_LIT("pk"), ITEM_S}};
    const struct quorum_config config = {
        .version = 2,
        .sets[0] = {.count = 1,
                    .members[0] = {.replica_id = 1, .role = QUORUM_STORAGE, .store = {1}}}};
    Tercet__Pb__Partition partition = TERCET__PB__PARTITION__INIT;
    struct tc_buf encoded = {0}, driver = {0}, body = {0};
    assert_int_equal(index_schema_encode(&schema, &encoded), TC_OK);
    partition.schema = proto_bytes(tc_buf_slice(&encoded));
    proto_append(&driver, &partition.base);
    paxos_conf_encode(&config, tc_buf_slice(&driver), &body);
    fake_archive_append(&r->archive, l, PAXOS_CONF, tc_buf_slice(&body));
    fake_archive_archive(&r->archive, l);
    tc_buf_deinit(&encoded);
    tc_buf_deinit(&driver);
    tc_buf_deinit(&body);
}

/* Drop the unarchived entries, and continue the log in the next generation. */
static void recover(struct rig *r, struct fake_archive_log *l) {
    l->at = l->stored;
    l->first_ms = l->last_ms = 0;
    tc_buf_clear(&l->entries);
    l->generation++;
    fake_archive_append(&r->archive, l, PAXOS_LEAD, TC_SLICE_EMPTY);
    fake_archive_mark(&r->archive, l);
    fake_archive_archive(&r->archive, l);
}

/* Write one item that is archived and one that is not. Returns a time after both. */
static uint64_t write_two(struct rig *r, struct fake_archive_log *l) {
    put(r, l, 'a', "1");
    fake_archive_archive(&r->archive, l);
    put(r, l, 'b', "1");
    return r->archive.now_ms++;
}

static void split(struct rig *r, struct fake_archive_log *l, struct fake_archive_log *ret[2]) {
    fake_archive_split(&r->archive, l, key_of('m'), ret);
    fake_archive_archive(&r->archive, l);
    fake_archive_archive(&r->archive, ret[0]);
    fake_archive_archive(&r->archive, ret[1]);
}

static bool is_incomplete(struct rig *r, uint64_t at_ms) {
    Tercet__Pb__BackupRecord b = TERCET__PB__BACKUP_RECORD__INIT;
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    bool incomplete = false;
    d.table_id = TABLE;
    d.group_ids = &r->group->group_id;
    d.n_group_ids = 1;
    b.table = &d;
    b.at_ms = at_ms;
    tc_buf_clear(&r->why);
    assert_int_equal(
        restore_history_wait_backup(&r->archive.env, &r->archive.nodes, &b, &incomplete, &r->why),
        TC_OK);
    assert_int_equal(r->why.len > 0, incomplete);
    return incomplete;
}

static void only_a_backup_in_the_gap_of_a_recovery_fails(void **state) {
    struct rig *r = *state;
    uint64_t before_ms = r->archive.now_ms++, gap_ms = write_two(r, r->group);
    recover(r, r->group);
    uint64_t after_ms = r->archive.now_ms++;
    put(r, r->group, 'c', "1");
    assert_false(is_incomplete(r, before_ms));
    assert_true(is_incomplete(r, gap_ms));
    assert_false(is_incomplete(r, after_ms));
}

static void a_surviving_marker_proves_a_backup_complete(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = write_two(r, r->group);
    fake_archive_mark(&r->archive, r->group);
    fake_archive_archive(&r->archive, r->group);
    recover(r, r->group);
    put(r, r->group, 'c', "1");
    fake_archive_archive(&r->archive, r->group);
    assert_false(is_incomplete(r, at_ms));
}

static void an_inherited_generation_is_not_a_recovery(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2], *quarters[2];
    recover(r, r->group);
    split(r, r->group, halves);
    split(r, halves[0], quarters);
    uint64_t at_ms = write_two(r, quarters[0]);
    quarters[0]->generation = 1; /* an ordinary election */
    assert_false(is_incomplete(r, at_ms));
    at_ms = write_two(r, quarters[0]);
    recover(r, quarters[0]);
    assert_true(is_incomplete(r, at_ms));
}

static void store_empty_snapshot(struct rig *r, struct fake_archive_log *l, uint64_t inherited) {
    const struct archive_snapshot s = {.group_id = l->group_id,
                                       .table_id = l->table_id,
                                       .index = l->stored.index,
                                       .ballot = l->stored.ballot,
                                       .chain = l->stored.chain,
                                       .config = tc_slice(&inherited, sizeof inherited)};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    archive_snapshot_key(s.group_id, s.index, key);
    assert_int_equal(archive_snapshot_encode(&s, &object), TC_OK);
    assert_int_equal(objstore_put(r->archive.store, key, tc_buf_slice(&object)), TC_OK);
    const struct archive_snapshot_ref ref = {.index = s.index,
                                             .ballot = s.ballot,
                                             .chain = s.chain,
                                             .part_count = 1,
                                             .crc = tc_crc32c(0, object.data, object.len)};
    assert_int_equal(archive_manifest_add_snapshot(&l->manifest, &ref), TC_OK);
    assert_int_equal(archive_manifest_store(r->archive.store, &l->manifest), TC_OK);
    tc_buf_deinit(&object);
}

static void a_snapshot_keeps_the_generation_of_lost_ancestors(void **state) {
    struct rig *r = *state;
    fake_archive_mark(&r->archive, r->group);
    fake_archive_archive(&r->archive, r->group);
    store_empty_snapshot(r, r->group, /* inherited= */ 1);
    uint64_t at_ms = write_two(r, r->group);
    r->group->generation = 1; /* an ordinary election */
    assert_false(is_incomplete(r, at_ms));
    at_ms = write_two(r, r->group);
    recover(r, r->group);
    assert_true(is_incomplete(r, at_ms));
}

static void a_child_that_is_recovered_with_its_parent_fails(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    split(r, r->group, halves);
    uint64_t at_ms = write_two(r, halves[0]);
    r->group->generation++;
    fake_archive_append(&r->archive, r->group, PAXOS_LEAD, TC_SLICE_EMPTY);
    fake_archive_archive(&r->archive, r->group);
    recover(r, halves[0]);
    assert_true(is_incomplete(r, at_ms));
}

static void a_group_without_replicas_needs_its_final_schema(void **state) {
    struct rig *r = *state;
    set_format_level(r, 3);
    set_schema(r, r->group, index_final_version(1));
    set_schema(r, r->group, index_final_version(1) + 1); /* the deletion was undone */
    uint64_t at_ms = write_two(r, r->group);
    r->group->held = false;
    assert_true(is_incomplete(r, at_ms));
    set_schema(r, r->group, index_final_version(index_final_version(1) + 1));
    assert_false(is_incomplete(r, at_ms));
}

static void a_deletion_by_an_older_release_needs_no_final_schema(void **state) {
    struct rig *r = *state;
    set_format_level(r, 2);
    uint64_t at_ms = write_two(r, r->group);
    fake_archive_archive(&r->archive, r->group);
    r->group->held = false;
    set_format_level(r, 3);
    assert_false(is_incomplete(r, at_ms));
}

static void a_system_backup_may_be_later_than_the_final_schema(void **state) {
    struct rig *r = *state;
    struct fake_archive_log *halves[2];
    set_format_level(r, 3);
    set_schema(r, r->group, index_final_version(1));
    write_two(r, r->group);
    split(r, r->group, halves);
    halves[0]->held = halves[1]->held = false;
    assert_false(is_incomplete(r, r->archive.now_ms));
}

static void a_final_schema_counts_only_before_the_recovery(void **state) {
    struct rig *r = *state;
    uint64_t first_ms = write_two(r, r->group);
    recover(r, r->group);
    uint64_t second_ms = write_two(r, r->group);
    set_schema(r, r->group, index_final_version(1));
    recover(r, r->group);
    assert_true(is_incomplete(r, first_ms));
    assert_false(is_incomplete(r, second_ms));
}

static void a_point_in_the_gap_can_be_requested_after_the_recovery(void **state) {
    struct rig *r = *state;
    uint64_t at_ms = write_two(r, r->group);
    r->requested_ms = r->archive.now_ms++;
    recover(r, r->group);
    assert_int_equal(read_at(r, at_ms, TABLE), TC_ENOTFOUND);
    assert_string_equal(r->seen, "");
    r->requested_ms = r->archive.now_ms;
    expect(r, at_ms, TABLE, "a=1 ");
}

int loss_tests(void) {
    const struct CMUnitTest tests[] = {
        BOTH(only_a_backup_in_the_gap_of_a_recovery_fails),
        BOTH(a_surviving_marker_proves_a_backup_complete),
        BOTH(an_inherited_generation_is_not_a_recovery),
        cmocka_unit_test_setup_teardown(a_snapshot_keeps_the_generation_of_lost_ancestors, setup,
                                        teardown),
        BOTH(a_child_that_is_recovered_with_its_parent_fails),
        BOTH(a_group_without_replicas_needs_its_final_schema),
        BOTH(a_deletion_by_an_older_release_needs_no_final_schema),
        BOTH(a_system_backup_may_be_later_than_the_final_schema),
        BOTH(a_final_schema_counts_only_before_the_recovery),
        BOTH(a_point_in_the_gap_can_be_requested_after_the_recovery),
    };
    return cmocka_run_group_tests_name("lost writes", tests, NULL, NULL);
}
