#include "rig.h"

#include "core/index/index_aux.h"
#include "core/txn/txn.h"

#include <stdio.h>

/* The record's kind must be a string literal. */
void put_record(struct rig *r, const struct system_record *record) {
    struct tc_buf key = {0}, item = {0};
    system_key(&key, (const char *)record->kind.data, record->name);
    system_item(&item, record);
    fake_archive_put(&r->archive, r->system, tc_buf_slice(&key), tc_buf_slice(&item));
    tc_buf_deinit(&key);
    tc_buf_deinit(&item);
}

void record_table(struct rig *r, uint64_t table_id, uint64_t group_id) {
    Tercet__Pb__TableDescriptor d = TERCET__PB__TABLE_DESCRIPTOR__INIT;
    struct tc_buf data = {0};
    char name[8];
    snprintf(name, sizeof name, "t%u", (unsigned)table_id);
    d.name = name;
    d.global = r->global;
    d.recovery = table_id != OTHER;
    d.table_id = table_id;
    d.group_ids = (uint64_t[]){group_id, r->second_group_id};
    d.n_group_ids = r->second_group_id ? 2 : 1;
    (void)tercet__pb__table_descriptor__pack(
        &d, tc_buf_extend(&data, tercet__pb__table_descriptor__get_packed_size(&d)));
    const struct system_record record = {TC_SLICE_LIT(SYSTEM_KIND_TABLE), tc_slice_str(name), 1,
                                         tc_buf_slice(&data)};
    put_record(r, &record);
    tc_buf_deinit(&data);
}

int setup(void **state) {
    static struct rig r;
    r = (struct rig){.why = {0}};
    fake_archive_init(&r.archive);
    r.system = fake_archive_log_new(&r.archive, SYSTEM_GID, SYSTEM_TABLE_ID);
    r.group = fake_archive_log_new(&r.archive, 7, TABLE);
    r.other = fake_archive_log_new(&r.archive, 8, OTHER);
    record_table(&r, TABLE, 7);
    record_table(&r, OTHER, 8);
    *state = &r;
    return 0;
}

/* Like setup, but most of the log is archived in bundles. */
int setup_bundled(void **state) {
    int err = setup(state);
    struct rig *r = *state;
    r->archive.bundled = true;
    return err;
}

int teardown(void **state) {
    struct rig *r = *state;
    tc_buf_deinit(&r->why);
    fake_archive_deinit(&r->archive);
    return 0;
}

/* Return a storage key: eight bytes of hash followed by a value. */
struct tc_slice key_of(char name) {
    static char keys[4][17];
    static int next;
    char *key = keys[next++ % 4];
    memset(key, name, 16);
    key[8] = 2;
    return tc_slice(key, 16);
}

/* Write an item and return the time of the write. */
uint64_t put(struct rig *r, struct fake_archive_log *l, char name, const char *item) {
    uint64_t at_ms = r->archive.now_ms;
    fake_archive_put(&r->archive, l, key_of(name), tc_slice_str(item));
    return at_ms;
}

tc_err visit(void *user, struct tc_slice key, struct tc_slice item) {
    struct rig *r = user;
    size_t len = strlen(r->seen);
    snprintf(r->seen + len, sizeof r->seen - len, "%c=%.*s ", (char)key.data[0],
             TC_SLICE_ARGS(item));
    return TC_OK;
}

tc_err read_at(struct rig *r, uint64_t at_ms, uint64_t table_id) {
    struct restore_history *history = NULL;
    tc_buf_clear(&r->why);
    r->seen[0] = 0;
    TC_TRY(restore_history_open(&r->archive.env, &r->archive.nodes, at_ms, &history, &r->why));
    restore_history_require_complete(history, r->requested_ms);
    tc_err err = restore_history_items(history, table_id, visit, r, &r->why);
    restore_history_close(history);
    return err;
}

void expect(struct rig *r, uint64_t at_ms, uint64_t table_id, const char *items) {
    assert_int_equal(read_at(r, at_ms, table_id), TC_OK);
    assert_string_equal(r->seen, items);
}

static const uint8_t token[TXN_ID_BYTES] = {1, 2, 3};

void lock(struct rig *r, char name, const char *item, uint64_t number) {
    struct tc_buf key = {0}, value = {0};
    struct txn_lock l = {.lock = number,
                         .home_table_id = OTHER,
                         .home_key = key_of('h'),
                         .writes = true,
                         .item = tc_slice_str(item)};
    memcpy(l.token, token, sizeof token);
    txn_lock_encode(&l, &value);
    index_lock_key(key_of(name), &key);
    fake_archive_put(&r->archive, r->group, tc_buf_slice(&key), tc_buf_slice(&value));
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

uint64_t decide(struct rig *r, const char *names, uint64_t number) {
    static struct txn_outcome o;
    struct tc_buf key = {0}, value = {0};
    char keys[4][16];
    uint64_t at_ms = r->archive.now_ms;
    o = (struct txn_outcome){.hlc_ns = at_ms * 1000000, .part_count = strlen(names)};
    for (size_t i = 0; i < o.part_count; i++) {
        memcpy(keys[i], key_of(names[i]).data, sizeof keys[i]);
        o.parts[i] = (struct txn_part){TABLE, tc_slice(keys[i], sizeof keys[i]), number};
    }
    txn_outcome_encode(&o, &value);
    index_outcome_key(token, key_of('h'), &key);
    fake_archive_put(&r->archive, r->other, tc_buf_slice(&key), tc_buf_slice(&value));
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
    return at_ms;
}
