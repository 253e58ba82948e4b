/* Tests changes_between with constructed logs, including cases that a cluster rarely produces. */
#include "logs.h"

#include "engine/archive/trim.h"
#include "jobs/changes/changes.h"

#include <stdio.h>
#include <string.h>

enum {
    FROM_MS = 100,
    TO_MS = 200,
};

/* Storage keys of items: eight bytes of hash, then the type. */
#define KEY(letter) TC_SLICE_LIT("hashhas" letter "\1" letter)

static tc_err append_change(void *user, const struct change *c) {
    assert_true(c->keyed.len > 0);
    tc_buf_printf(user, "%.*s>%.*s@%llu ", TC_SLICE_ARGS(c->old), TC_SLICE_ARGS(c->item),
                  (unsigned long long)c->written_us);
    return TC_OK;
}

static bool may_continue(void *user) {
    (void)user;
    return true;
}

static tc_err find_changes(struct logs *l, struct tc_buf *found, struct tc_buf *why) {
    const struct changes_config config = {.env = &l->env,
                                          .nodes = &l->nodes,
                                          .table_id = LOGS_TABLE,
                                          .from_ms = FROM_MS,
                                          .to_ms = TO_MS,
                                          .visit = append_change,
                                          .may_continue = may_continue,
                                          .user = found};
    return changes_between(&config, why);
}

/* Check the changes, each formatted as "old>new@microseconds ". */
static void expect_changes(struct logs *l, const char *changes) {
    struct tc_buf found = {0}, why = {0};
    logs_store(l);
    tc_err err = find_changes(l, &found, &why);
    tc_buf_append_u8(&why, 0);
    assert_string_equal((const char *)why.data, "");
    assert_int_equal(err, TC_OK);
    tc_buf_append_u8(&found, 0);
    assert_string_equal((const char *)found.data, changes);
    tc_buf_deinit(&found);
    tc_buf_deinit(&why);
}

static void put_item(struct logs_group *g, uint64_t ms, struct tc_slice key, const char *item) {
    logs_write(g, ms, &(struct entry_mutation){ENTRY_PUT, key, tc_slice_str(item)}, 1);
}

static void delete_item(struct logs_group *g, uint64_t ms, struct tc_slice key) {
    logs_write(g, ms, &(struct entry_mutation){ENTRY_DELETE, key, TC_SLICE_EMPTY}, 1);
}

static void each_changed_item_is_listed_once(void **state) {
    struct logs l;
    (void)state;
    logs_init(&l);
    struct logs_group *g = logs_group(&l, 7, NULL);
    for (int i = 0; i < 6; i++) {
        static const char *const letters[] = {"a", "b", "c", "d", "e", "f"};
        char key[] = "hashhas?\1?";
        key[7] = key[9] = letters[i][0];
        put_item(g, 50, tc_slice_str(key), "old");
    }
    logs_cut(&l, g);
    put_item(g, FROM_MS, KEY("f"), "before"); /* the period excludes its start */
    put_item(g, FROM_MS + 1, KEY("a"), "first");
    logs_cut(&l, g);
    put_item(g, 150, KEY("b"), "between");
    put_item(g, 160, KEY("b"), "new");
    delete_item(g, 170, KEY("c"));
    put_item(g, 171, KEY("d"), "between");
    put_item(g, 172, KEY("d"), "old"); /* back to the old value */
    put_item(g, 173, KEY("x"), "came");
    delete_item(g, 174, KEY("x"));
    put_item(g, 175, KEY("y"), "came");
    delete_item(g, TO_MS, KEY("e")); /* the period includes its end */
    put_item(g, TO_MS + 1, KEY("e"), "late");
    put_item(g, 250, KEY("f"), "later");
    expect_changes(&l, "old>first@101005 old>new@160005 >came@175005 old>@170005 old>@200005 ");
    logs_deinit(&l);
}

/* ---- transactions whose primary item is h, in the same group */

static void lock_for(struct logs_group *g, uint64_t ms, struct tc_slice item, const char *text,
                     uint64_t home_table_id) {
    struct tc_buf key = {0}, value = {0};
    const struct txn_lock t = {.lock = 1,
                               .home_table_id = home_table_id,
                               .home_key = KEY("h"),
                               .writes = true,
                               .item = tc_slice_str(text)};
    index_lock_key(item, &key);
    txn_lock_encode(&t, &value);
    logs_write(g, ms, &(struct entry_mutation){ENTRY_PUT, tc_buf_slice(&key), tc_buf_slice(&value)},
               1);
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

static void lock_item(struct logs_group *g, uint64_t ms, struct tc_slice item, const char *text) {
    lock_for(g, ms, item, text, LOGS_TABLE);
}

static void commit_txn(struct logs_group *g, uint64_t ms, struct tc_slice item) {
    static struct txn_outcome o;
    static const uint8_t token[INDEX_TOKEN_BYTES] = {0};
    struct tc_buf key = {0}, value = {0};
    o = (struct txn_outcome){.part_count = 1};
    o.parts[0] = (struct txn_part){.table_id = LOGS_TABLE, .key = item, .lock = 1};
    index_outcome_key(token, KEY("h"), &key);
    txn_outcome_encode(&o, &value);
    logs_write(g, ms, &(struct entry_mutation){ENTRY_PUT, tc_buf_slice(&key), tc_buf_slice(&value)},
               1);
    tc_buf_deinit(&key);
    tc_buf_deinit(&value);
}

static void resolve_lock(struct logs_group *g, uint64_t ms, struct tc_slice item,
                         const char *text) {
    struct tc_buf key = {0};
    index_lock_key(item, &key);
    const struct entry_mutation m[] = {{ENTRY_PUT, item, tc_slice_str(text)},
                                       {ENTRY_DELETE, tc_buf_slice(&key), TC_SLICE_EMPTY}};
    logs_write(g, ms, m, 2);
    tc_buf_deinit(&key);
}

/* The arguments are the times in ms of the lock, the decision and the write. 0 means never. */
static void expect_txn(uint64_t locked, uint64_t decided, uint64_t written, const char *changes) {
    struct logs l;
    logs_init(&l);
    struct logs_group *g = logs_group(&l, 7, NULL);
    put_item(g, 10, KEY("a"), "old");
    lock_item(g, locked, KEY("a"), "new");
    if (decided)
        commit_txn(g, decided, KEY("a"));
    if (written)
        resolve_lock(g, written, KEY("a"), "new");
    expect_changes(&l, changes);
    logs_deinit(&l);
}

static void a_transaction_counts_when_it_is_decided(void **state) {
    (void)state;
    expect_txn(110, 120, 130, "old>new@130005 ");
    expect_txn(110, 120, 250, "old>new@110005 "); /* not written yet: dated by its lock */
    expect_txn(110, 220, 250, "");
    expect_txn(110, 0, 0, "");
    expect_txn(50, 60, 130, ""); /* decided before the period, written during it */
    expect_txn(50, 120, 130, "old>new@130005 ");
    expect_txn(50, 120, 0, "old>new@101000 "); /* the period's log does not mention the item */
}

/* A full export at the start of the period may count these transactions either way, depending on
 * whether the archive still has the history of their primary table. */
static void an_item_that_another_table_had_locked_is_listed_even_if_it_ends_equal(void **state) {
    struct logs l;
    struct tc_buf key = {0};
    (void)state;
    logs_init(&l);
    struct logs_group *g = logs_group(&l, 7, NULL);
    put_item(g, 10, KEY("a"), "old");
    lock_for(g, 50, KEY("a"), "new", LOGS_TABLE + 1);
    lock_for(g, 51, KEY("b"), "new", LOGS_TABLE + 1);
    resolve_lock(g, 110, KEY("a"), "new");
    put_item(g, 115, KEY("a"), "old");
    index_lock_key(KEY("b"), &key);
    delete_item(g, 120, tc_buf_slice(&key));
    put_item(g, 130, KEY("b"), "came");
    delete_item(g, 140, KEY("b"));
    expect_changes(&l, "old>old@115005 >@140005 ");
    tc_buf_deinit(&key);
    logs_deinit(&l);
}

/* The table's record still lists the group that was split. */
static void splits_are_followed(void **state) {
    struct logs l;
    struct tc_buf body = {0};
    (void)state;
    logs_init(&l);
    struct logs_group *g = logs_group(&l, 7, NULL);
    put_item(g, 10, KEY("a"), "old");
    put_item(g, 11, KEY("b"), "old");
    const struct entry_split s = {.hlc_ns = 120000000, .group_ids = {8, 9}, .key = KEY("b")};
    entry_split_encode(&s, &body);
    logs_entry(g, PAXOS_SPLIT, tc_buf_slice(&body));
    put_item(logs_group(&l, 8, g), 130, KEY("a"), "left");
    put_item(logs_group(&l, 9, g), 140, KEY("b"), "right");
    expect_changes(&l, "old>left@130005 old>right@140005 ");
    tc_buf_deinit(&body);
    logs_deinit(&l);
}

/* A backup retains its log, and the log from there to the next snapshot is trimmed. */
static void trimmed_log_is_not_a_gap(void **state) {
    static const uint64_t backup_ms = 10;
    const struct archive_restore_points moments = {
        .since_ms = FROM_MS, .at_ms = &backup_ms, .at_count = 1};
    const struct entry_mutation then[] = {{ENTRY_PUT, KEY("a"), TC_SLICE_LIT("old")},
                                          {ENTRY_PUT, KEY("b"), TC_SLICE_LIT("old")}};
    struct logs l;
    (void)state;
    logs_init(&l);
    struct logs_group *g = logs_group(&l, 7, NULL);
    put_item(g, backup_ms, KEY("a"), "old");
    logs_cut(&l, g);
    put_item(g, 20, KEY("b"), "between");
    logs_cut(&l, g);
    put_item(g, 30, KEY("b"), "old");
    logs_snapshot(&l, g, 30, then, 2);
    put_item(g, 150, KEY("a"), "new");
    logs_cut(&l, g);
    assert_true(archive_trim(&g->m, &moments, g->at.index, LOGS_NOW_MS));
    assert_true(g->m.segment_count == 2 && g->m.cut_count == 1);
    expect_changes(&l, "old>new@150005 ");
    logs_deinit(&l);
}

/* An export that lacks changes would be worse than none. */
static void a_lost_segment_is_an_error(void **state) {
    struct logs l;
    struct tc_buf found = {0}, why = {0};
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    (void)state;
    logs_init(&l);
    struct logs_group *g = logs_group(&l, 7, NULL);
    put_item(g, 10, KEY("a"), "old");
    logs_cut(&l, g);
    put_item(g, 150, KEY("a"), "new");
    logs_cut(&l, g);
    logs_store(&l);
    const struct archive_segment_ref *s = &g->m.segments[1];
    archive_segment_key(7, s->first, s->last, s->chain_after, key);
    assert_int_equal(objstore_remove(l.store, key), TC_OK);
    assert_int_not_equal(find_changes(&l, &found, &why), TC_OK);
    assert_true(why.len > 0 && found.len == 0);
    tc_buf_deinit(&found);
    tc_buf_deinit(&why);
    logs_deinit(&l);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_changed_item_is_listed_once),
        cmocka_unit_test(a_transaction_counts_when_it_is_decided),
        cmocka_unit_test(an_item_that_another_table_had_locked_is_listed_even_if_it_ends_equal),
        cmocka_unit_test(splits_are_followed),
        cmocka_unit_test(trimmed_log_is_not_a_gap),
        cmocka_unit_test(a_lost_segment_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
