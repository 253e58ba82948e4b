/* Tests the LastEvaluatedKey that is derived from a storage key which a scan has passed over. */
#include "router/exec/queries/exec_page.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct fixture {
    Tercet__Pb__TableDescriptor table;
    struct exec_index index;
    struct exec_page page;
    struct tc_buf key;
};

static void make_key(struct tc_buf *out) {
    struct item_builder b = {0};
    struct tc_buf text = {0}, number = {0};
    item_put_string(&text, TC_SLICE_LIT("\0a\0\0b\0"));
    assert_int_equal(item_put_number(&number, TC_SLICE_LIT("-100.5")), TC_OK);
    item_builder_add(&b, TC_SLICE_LIT("pk"), tc_buf_slice(&text));
    item_builder_add(&b, TC_SLICE_LIT("sk"), tc_buf_slice(&text));
    item_builder_add(&b, TC_SLICE_LIT("n"), tc_buf_slice(&number));
    assert_int_equal(item_builder_finish(&b, out), TC_OK);
    item_builder_deinit(&b);
    tc_buf_deinit(&text);
    tc_buf_deinit(&number);
}

static void fixture_init(struct fixture *f, struct index_def def) {
    *f = (struct fixture){.page.index = &f->index};
    f->index.schema = (struct index_schema){.hash = {TC_SLICE_LIT("pk"), ITEM_S},
                                            .range = {TC_SLICE_LIT("sk"), ITEM_S},
                                            .has_range = true,
                                            .defs = {def},
                                            .def_count = 1};
    f->index.def = f->index.schema.defs;
    make_key(&f->key);
}

static void fixture_deinit(struct fixture *f) {
    tc_buf_deinit(&f->key);
    tc_buf_deinit(&f->page.at);
    tc_buf_deinit(&f->page.began);
    tc_buf_deinit(&f->page.last);
}

static struct index_def local_index(void) {
    return (struct index_def){.id = 1,
                              .hash = {{TC_SLICE_LIT("pk"), ITEM_S}},
                              .hash_count = 1,
                              .range = {{TC_SLICE_LIT("n"), ITEM_N}},
                              .range_count = 1};
}

static void assert_exact(struct index_def def) {
    for (int reverse = 0; reverse < 2; reverse++) {
        struct fixture f;
        struct exec_page *p = &f.page;
        fixture_init(&f, def);
        p->reverse = reverse;
        assert_true(exec__index_start_key(&f.index, tc_buf_slice(&f.key), &p->at));
        assert_true(exec__key_from_passed(&f.table, p, tc_buf_slice(&p->at)));
        assert_true(tc_slice_eq(tc_buf_slice(&p->last), tc_buf_slice(&f.key)));
        tc_buf_append_slice(&p->began, tc_buf_slice(&p->at)); /* no key makes progress now */
        for (size_t len = 0; len <= p->at.len; len++) {
            assert_false(exec__key_from_passed(&f.table, p, tc_slice(p->at.data, len)));
            assert_int_equal(p->last.len, 0);
        }
        fixture_deinit(&f);
    }
}

static void tombstone_of_an_index_gives_its_own_key(void **state) {
    (void)state;
    struct index_def def = local_index();
    assert_exact(def);
    def.global = true;
    assert_exact(def);
    def.hash[def.hash_count++] = def.range[--def.range_count];
    assert_exact(def);
}

static void item_gives_a_key_only_after_its_local_rows(void **state) {
    (void)state;
    struct fixture f;
    struct tc_buf item = {0};
    fixture_init(&f, local_index());
    assert_true(index_base_key(&f.index.schema, tc_buf_slice(&f.key), &item));
    tc_buf_append_slice(&f.page.at, tc_buf_slice(&item));
    tc_buf_append(&f.page.began, item.data, 8);
    assert_false(exec__key_from_passed(&f.table, &f.page, tc_buf_slice(&item)));
    f.page.at.data[7]++; /* the next hash */
    assert_true(exec__key_from_passed(&f.table, &f.page, tc_buf_slice(&item)));
    tc_buf_deinit(&item);
    fixture_deinit(&f);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tombstone_of_an_index_gives_its_own_key),
        cmocka_unit_test(item_gives_a_key_only_after_its_local_rows),
    };
    return cmocka_run_group_tests_name("position", tests, NULL, NULL);
}
