/* Compare the deduplication table with a model: a list that is searched from its end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/prng.h"
#include "engine/store/replica/dedup.h"

enum {
    STEPS = 20000,
    IDS = 600, /* few enough that ids recur */
    MODEL_MAX = STEPS,
};

struct model {
    struct {
        uint64_t id, index, added_ns, group_id;
    } slots[MODEL_MAX];
    size_t first, end;
};

static const uint8_t *id_of(uint64_t n) {
    static uint64_t id[2];
    id[0] = n;
    id[1] = 0;
    return (const uint8_t *)id;
}

static uint64_t model_find(const struct model *m, uint64_t id, uint64_t *ret_group_id) {
    for (size_t i = m->end; i > m->first; i--)
        if (m->slots[i - 1].id == id) {
            *ret_group_id = m->slots[i - 1].group_id;
            return m->slots[i - 1].index;
        }
    *ret_group_id = 0;
    return 0;
}

static void assert_same(const struct store_dedup *d, const struct model *m) {
    for (uint64_t id = 0; id < IDS; id++) {
        uint64_t group_id, expected_group_id;
        assert_int_equal(store_dedup_find(d, id_of(id), &group_id),
                         model_find(m, id, &expected_group_id));
        assert_int_equal(group_id, expected_group_id);
    }
    uint64_t oldest = m->first < m->end ? m->slots[m->first].index : UINT64_MAX;
    assert_true(store_dedup_oldest_index(d) == oldest);
}

static void add_to_both(struct store_dedup *d, struct model *m, uint64_t id, uint64_t index,
                        uint64_t now_ns) {
    store_dedup_add(d, id_of(id), index, now_ns);
    m->slots[m->end].id = id;
    m->slots[m->end].index = index;
    m->slots[m->end].group_id = 0;
    m->slots[m->end++].added_ns = now_ns;
}

static void adding_and_expiring_match_the_model(void **state) {
    (void)state;
    static struct model m;
    struct store_dedup d = {0};
    struct tc_prng p = tc_prng(3);
    uint64_t now_ns = 1, step_ns = 1;
    for (uint64_t i = 1; i <= STEPS; i++) {
        if (i % 1000 == 1) /* vary the number of retained ids */
            step_ns = STORE_DEDUP_KEEP_NS / tc_prng_between(&p, 1, 900);
        now_ns += step_ns;
        store_dedup_expire(&d, now_ns);
        while (m.first < m.end && now_ns > m.slots[m.first].added_ns + STORE_DEDUP_KEEP_NS)
            m.first++;
        add_to_both(&d, &m, tc_prng_below(&p, IDS), 2 * i, now_ns);
        /* This index is already applied, so it is ignored. */
        store_dedup_add(&d, id_of(IDS), 2 * i, now_ns);
        if (i % 97 == 0)
            assert_same(&d, &m);
    }
    store_dedup_expire(&d, now_ns + 2 * STORE_DEDUP_KEEP_NS);
    assert_true(store_dedup_oldest_index(&d) == UINT64_MAX && d.ring == NULL);
    store_dedup_deinit(&d);
}

/* A merged group starts with the ids of both parents, ordered by index and placed before its
 * own. */
static void tables_of_merged_groups_are_combined(void **state) {
    (void)state;
    struct store_dedup left = {0}, right = {0}, older = {0}, others = {0}, own = {0};
    for (uint64_t i = 1; i <= 50; i++) {
        store_dedup_add(&left, id_of(i), 2 * i, i);
        store_dedup_add(&right, id_of(100 + i), 2 * i + 1, i);
    }
    store_dedup_add(&own, id_of(7), 200, 60); /* also in `left`, at a lower index */
    store_dedup_copy(&left, 60, 11, &older);
    store_dedup_copy(&right, 1000, 12, &others);
    store_dedup_unite_take(&older, &others);
    store_dedup_prepend_take(&own, &older);
    assert_true(older.count == 0 && others.count == 0);
    for (uint64_t i = 1; i <= 50; i++) {
        uint64_t group_id;
        assert_int_equal(store_dedup_find(&own, id_of(100 + i), &group_id), 2 * i + 1);
        assert_int_equal(group_id, 12);
        uint64_t expected = i == 7 ? 200 : i <= 30 ? 2 * i : 0;
        assert_int_equal(store_dedup_find(&own, id_of(i), &group_id), expected);
        assert_int_equal(group_id, i == 7 || i > 30 ? 0 : 11);
    }
    assert_int_equal(store_dedup_oldest_index(&own), 2);
    store_dedup_expire(&own, STORE_DEDUP_KEEP_NS + 55);
    assert_int_equal(store_dedup_oldest_index(&own), 200);
    store_dedup_deinit(&left);
    store_dedup_deinit(&right);
    store_dedup_deinit(&own);
}

int dedup_tests(void);
int dedup_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(adding_and_expiring_match_the_model),
        cmocka_unit_test(tables_of_merged_groups_are_combined),
    };
    return cmocka_run_group_tests_name("dedup", tests, NULL, NULL);
}
