#include "engine/vector/kernel.h"

#include "core/index/index.h"

static_assert(INT32_MAX / VECTOR_CODE_MAX / VECTOR_QUERY_MAX >= INDEX_DIMENSIONS_MAX,
              "a dot product fits in 32 bits");

int32_t vector_kernel_portable(const int16_t *query, const int8_t *code, size_t count,
                               const int8_t *upcoming) {
    int32_t sum = 0;
    __builtin_prefetch(upcoming);
    for (size_t i = 0; i < count; i++)
        sum += query[i] * code[i];
    return sum;
}

#if defined(__x86_64__)
#include <immintrin.h>

__attribute__((target("avx2"))) static inline __m256i multiply_16(const void *query,
                                                                  const void *code) {
    return _mm256_madd_epi16(_mm256_cvtepi8_epi16(_mm_loadu_si128(code)),
                             _mm256_loadu_si256(query));
}

__attribute__((target("avx2"))) static int32_t kernel_avx2(const int16_t *query, const int8_t *code,
                                                           size_t count, const int8_t *upcoming) {
    __m256i sums = _mm256_setzero_si256();
    for (size_t i = 0; i < count; i += VECTOR_KERNEL_STEP) {
        __builtin_prefetch(upcoming + i);
        sums = _mm256_add_epi32(sums, _mm256_add_epi32(multiply_16(query + i, code + i),
                                                       multiply_16(query + i + 16, code + i + 16)));
    }
    __m128i sum = _mm_add_epi32(_mm256_castsi256_si128(sums), _mm256_extracti128_si256(sums, 1));
    sum = _mm_add_epi32(sum, _mm_unpackhi_epi64(sum, sum));
    return _mm_cvtsi128_si32(sum) + _mm_extract_epi32(sum, 1);
}

vector_kernel *vector_kernel_best(void) {
    return __builtin_cpu_supports("avx2") ? kernel_avx2 : vector_kernel_portable;
}
#elif defined(__aarch64__)
#include <arm_neon.h>
#include <sys/auxv.h>

static inline int32x4_t add_products_8(int32x4_t sums, const int16_t *query, const int8_t *code) {
    const int16x8_t q = vld1q_s16(query), c = vmovl_s8(vld1_s8(code));
    return vmlal_high_s16(vmlal_s16(sums, vget_low_s16(q), vget_low_s16(c)), q, c);
}

static int32_t kernel_neon(const int16_t *query, const int8_t *code, size_t count,
                           const int8_t *upcoming) {
    int32x4_t a = vdupq_n_s32(0), b = a, c = a, d = a;
    for (size_t i = 0; i < count; i += VECTOR_KERNEL_STEP) {
        __builtin_prefetch(upcoming + i);
        a = add_products_8(a, query + i, code + i);
        b = add_products_8(b, query + i + 8, code + i + 8);
        c = add_products_8(c, query + i + 16, code + i + 16);
        d = add_products_8(d, query + i + 24, code + i + 24);
    }
    return vaddvq_s32(vaddq_s32(vaddq_s32(a, b), vaddq_s32(c, d)));
}

vector_kernel *vector_kernel_best(void) {
    return getauxval(AT_HWCAP) & HWCAP_ASIMD ? kernel_neon : vector_kernel_portable;
}
#else
vector_kernel *vector_kernel_best(void) {
    return vector_kernel_portable;
}
#endif
