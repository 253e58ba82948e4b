/* The kernels, exact distances and their bounds. */
#include "model.h"

#include <math.h>
#include <stdlib.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void the_best_kernel_agrees_with_the_portable_one(void **state) {
    (void)state;
    static int16_t query[INDEX_DIMENSIONS_MAX + 1];
    static int8_t code[INDEX_DIMENSIONS_MAX + 1];
    struct tc_prng prng = tc_prng(1);
#if defined(__aarch64__)
    assert_true(vector_kernel_best() != vector_kernel_portable);
#endif
    for (int round = 0; round < 20; round++) {
        for (size_t i = 0; i <= INDEX_DIMENSIONS_MAX; i++) {
            query[i] =
                (int16_t)(VECTOR_QUERY_MAX - (int)tc_prng_below(&prng, round < 2 ? 1 : 8191));
            code[i] = (int8_t)(VECTOR_CODE_MAX -
                               (round < 2 ? round * 254 : (int)tc_prng_below(&prng, 255)));
        }
        for (size_t count = 0; count <= INDEX_DIMENSIONS_MAX; count += VECTOR_KERNEL_STEP)
            assert_int_equal(vector_kernel_best()(query + 1, code + 1, count, code),
                             vector_kernel_portable(query + 1, code + 1, count, code));
    }
}

static void assert_exact(const struct model *m, const float *a, const float *b, double distance) {
    double ab = 0, aa = 0, bb = 0, apart = 0;
    for (size_t i = 0; i < m->dimensions; i++) {
        ab += (double)a[i] * b[i];
        aa += (double)a[i] * a[i];
        bb += (double)b[i] * b[i];
        apart += ((double)a[i] - b[i]) * ((double)a[i] - b[i]);
    }
    if (m->distance == INDEX_EUCLIDEAN)
        assert_true(fabs(distance - sqrt(apart)) <= 1e-12 * distance);
    else if (m->distance == INDEX_DOT_PRODUCT)
        assert_true(fabs(distance + ab) <= 1e-12 * sqrt(aa * bb));
    else
        assert_true(fabs(distance - (aa * bb == 0 ? 1 : 1 - ab / sqrt(aa * bb))) <= 1e-12);
}

static void check_pair(struct model *m, bool is_same) {
    static int8_t code[INDEX_DIMENSIONS_MAX];
    const struct vector_shape shape = {.dimensions = m->dimensions, .distance = m->distance};
    float *a = model_vector(m), *other = model_vector(m), *b = is_same ? a : other;
    struct vector_query q;
    assert_true(vector_is_valid(&shape, model_packed(m, a)));
    vector_query_init(&q, &shape, model_packed(m, a));
    const struct vector_scale scale = vector_encode(&shape, model_packed(m, b), code);
    const struct vector_bounds bounds = vector_distance_bounds(
        &q, &scale, vector_kernel_best()(q.code, code, vector_code_bytes(&shape), code));
    const double distance = vector_distance(&q, model_packed(m, b));
    assert_exact(m, a, b, distance);
    assert_true(bounds.lower <= distance && distance <= bounds.upper);
    assert_true(scale.error <= 0.02 * scale.length); /* a looser bound would make searches slow */
    vector_query_deinit(&q);
    free(a);
    free(other);
}

static void the_bounds_enclose_the_distance(void **state) {
    (void)state;
    static const size_t dimensions[] = {1, 2, 3, 31, 32, 33, 100, 384, 784, 1536, 4096};
    for (uint64_t seed = 0; seed < 8000; seed++) {
        struct model m = {.prng = tc_prng(seed),
                          .data = seed % DATA_COUNT,
                          .dimensions = dimensions[seed % 11],
                          .distance = seed % 3};
        check_pair(&m, seed % 7 == 0);
    }
}

int code_tests(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_best_kernel_agrees_with_the_portable_one),
        cmocka_unit_test(the_bounds_enclose_the_distance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
