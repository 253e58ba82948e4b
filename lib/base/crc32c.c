#include "base/crc32c.h"

/* Bitwise CRC with the reflected polynomial 0x1EDC6F41: slow, but easy to verify. */
#define STEP(c) (((c) >> 1) ^ (0x82f63b78u & (0u - ((c) & 1u))))

static uint32_t table_entry(uint32_t c) {
    for (int k = 0; k < 8; k++)
        c = STEP(c);
    return c;
}

uint32_t tc_crc32c_portable(uint32_t crc, const void *data, size_t len) {
    const uint8_t *p = data;
    uint32_t c = ~crc;
    for (size_t i = 0; i < len; i++)
        c = (c >> 8) ^ table_entry((c ^ p[i]) & 0xff);
    return ~c;
}

#if defined(__x86_64__)
#include <wmmintrin.h>

#define LANE_BYTES  ((size_t)256)
#define LANE_FACTOR 0xb9e02b86 /* x^(8 * LANE_BYTES - 33) modulo the polynomial, reflected */

__attribute__((target("sse4.2"))) static uint64_t add_word(uint64_t c, const uint8_t *p) {
    uint64_t word;
    memcpy(&word, p, sizeof word);
    return __builtin_ia32_crc32di(c, word);
}

/* Return the state that follows `c` after LANE_BYTES zeros. */
__attribute__((target("sse4.2,pclmul"))) static uint64_t skip_lane(uint64_t c) {
    const __m128i product =
        _mm_clmulepi64_si128(_mm_cvtsi64_si128((long long)c), _mm_cvtsi64_si128(LANE_FACTOR), 0);
    return __builtin_ia32_crc32di(0, (uint64_t)_mm_cvtsi128_si64(product));
}

/* The instruction takes three cycles, but one can start in every cycle. */
__attribute__((target("sse4.2,pclmul"))) static uint64_t add_three_lanes(uint64_t c,
                                                                         const uint8_t *p) {
    uint64_t second = 0, third = 0;
    for (size_t at = 0; at < LANE_BYTES; at += 8) {
        c = add_word(c, p + at);
        second = add_word(second, p + LANE_BYTES + at);
        third = add_word(third, p + 2 * LANE_BYTES + at);
    }
    return skip_lane(skip_lane(c) ^ second) ^ third;
}

__attribute__((target("sse4.2"))) static uint32_t crc32c_hardware(uint32_t crc, const uint8_t *p,
                                                                  size_t len) {
    uint64_t c = ~crc;
    if (__builtin_cpu_supports("pclmul"))
        for (; len >= 3 * LANE_BYTES; p += 3 * LANE_BYTES, len -= 3 * LANE_BYTES)
            c = add_three_lanes(c, p);
    for (; len >= 8; p += 8, len -= 8)
        c = add_word(c, p);
    uint32_t tail = (uint32_t)c;
    for (; len > 0; p++, len--)
        tail = __builtin_ia32_crc32qi(tail, *p);
    return ~tail;
}

uint32_t tc_crc32c(uint32_t crc, const void *data, size_t len) {
    if (__builtin_cpu_supports("sse4.2"))
        return crc32c_hardware(crc, data, len);
    return tc_crc32c_portable(crc, data, len);
}
#elif defined(__aarch64__) && defined(__AARCH64EL__)
#include <sys/auxv.h>

/* Assembly, because GCC and Clang name the built-in functions differently. */
static uint32_t crc32c_hardware(uint32_t crc, const uint8_t *p, size_t len) {
    uint32_t c = ~crc;
    for (; len >= 8; p += 8, len -= 8) {
        uint64_t word;
        memcpy(&word, p, 8);
        __asm__(".arch_extension crc\n\tcrc32cx %w0, %w0, %x1" : "+r"(c) : "r"(word));
    }
    for (; len > 0; p++, len--)
        __asm__(".arch_extension crc\n\tcrc32cb %w0, %w0, %w1" : "+r"(c) : "r"((uint32_t)*p));
    return ~c;
}

/* The instructions are optional in ARMv8.0. */
uint32_t tc_crc32c(uint32_t crc, const void *data, size_t len) {
    if (getauxval(AT_HWCAP) & HWCAP_CRC32)
        return crc32c_hardware(crc, data, len);
    return tc_crc32c_portable(crc, data, len);
}
#else
uint32_t tc_crc32c(uint32_t crc, const void *data, size_t len) {
    return tc_crc32c_portable(crc, data, len);
}
#endif
