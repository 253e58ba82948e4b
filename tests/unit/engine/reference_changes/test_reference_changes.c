/* Tests that a reference finds each kind of mistake in a change list. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/crc32c.h"
#include "core/entry/change.h"
#include "engine/reference/reference.h"
#include "env/sim/sim.h"

#define A "an item that is longer than its hash"
#define B "another item"

enum {
    GID = 9,
};

struct write {
    const char *item;            /* "": a delete */
    enum entry_change_kind kind; /* 0: no change is listed */
    const char *old_image;
};

static void apply_write(struct reference *r, uint64_t period, struct write w) {
    const struct entry_mutation m = {w.item[0] ? ENTRY_PUT : ENTRY_DELETE, TC_SLICE_LIT("key"),
                                     tc_slice_str(w.item)};
    const struct entry_change c = {
        .kind = w.kind, .cause = ENTRY_BY_CLIENT, .old_image = tc_slice_str(w.old_image)};
    struct tc_buf list = {0}, body = {0};
    if (w.kind)
        entry_change_encode(&c, &list);
    entry_write_encode(&(struct entry_write){.period = period, .changes = tc_buf_slice(&list)}, &m,
                       1, &body);
    struct paxos_entry e = {.index = reference_mark(r).index + 1,
                            .type = PAXOS_WRITE,
                            .body_len = (uint32_t)body.len,
                            .body_crc = tc_crc32c(0, body.data, body.len)};
    e.chain = paxos_chain(GID, reference_mark(r).chain, &e);
    assert_int_equal(reference_apply(r, &e, tc_buf_slice(&body)), TC_OK);
    tc_buf_deinit(&list);
    tc_buf_deinit(&body);
}

/* The two writes follow a put of A. With `ends`, a write without a capture follows them. */
static bool is_reported(const struct write writes[2], bool ends) {
    struct sim_fs *fs = sim_fs_new(1);
    struct reference *r = NULL;
    struct reference_span span;
    const struct reference_opts opts = {.group_id = GID, .buffer_bytes = 2000};
    assert_int_equal(tc_fs_mkdir(sim_fs_fs(fs), "d"), TC_OK);
    assert_int_equal(reference_new(sim_fs_fs(fs), "d/reference", &opts, &r), TC_OK);
    reference_keep_hashes(r, true);
    reference_check_changes(r);
    apply_write(r, 0, (struct write){A, 0, ""});
    apply_write(r, 1, writes[0]);
    apply_write(r, 1, writes[1]);
    if (ends)
        apply_write(r, 0, (struct write){"later", 0, ""});
    assert_int_equal(reference_wrong_changes(r, &span), TC_OK);
    assert_true(span.first == 0 || (span.group_id == GID && span.first == 2 && span.last == 3));
    reference_free(r);
    sim_fs_free(fs);
    return span.first != 0;
}

static void only_wrong_lists_are_reported(void **state) {
    (void)state;
    static const struct {
        bool wrong;
        struct write writes[2];
    } cases[] = {
        {false, {{B, ENTRY_MODIFY, A}, {"", ENTRY_REMOVE, B}}},
        {false, {{"", ENTRY_REMOVE, ""}, {B, ENTRY_INSERT, ""}}},
        {false, {{A, 0, ""}, {B, ENTRY_MODIFY, A}}},
        {true, {{B, ENTRY_MODIFY, A}, {"", ENTRY_REMOVE, A}}},
        {true, {{B, 0, ""}, {"", ENTRY_REMOVE, B}}},
        {true, {{B, ENTRY_INSERT, ""}, {A, ENTRY_MODIFY, ""}}},
        {true, {{"", ENTRY_REMOVE, ""}, {"", ENTRY_REMOVE, ""}}},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        for (int ends = 0; ends < 2; ends++)
            assert_int_equal(is_reported(cases[i].writes, ends), cases[i].wrong);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_wrong_lists_are_reported)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
