#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/prng.h"
#include "transfer/io/compression.h"

static void fill_test_data(struct tc_buf *plain, size_t len) {
    struct tc_prng p = tc_prng(len);
    tc_buf_clear(plain);
    while (plain->len < len)
        tc_buf_printf(plain, "{\"Item\":%llu}\n", (unsigned long long)tc_prng_below(&p, 1000));
}

static void compress_data(enum transfer_codec codec, const struct tc_buf *plain,
                          struct tc_buf *out) {
    struct transfer_pack *p = transfer_pack_new(codec, 0);
    for (size_t at = 0; at < plain->len;) {
        size_t len = plain->len - at < 70001 ? plain->len - at : 70001;
        transfer_pack_add(p, tc_slice(plain->data + at, len), out);
        at += len;
    }
    transfer_pack_end(p, out);
    transfer_pack_free(p);
}

static const char *why; /* message of the last failure */

static tc_err decompress_data(struct tc_slice packed, enum transfer_codec codec, struct tc_buf *out,
                              enum transfer_codec *ret_codec) {
    struct transfer_memory m;
    transfer_memory_init(&m, packed);
    struct transfer_source *s = transfer_unpack_new(&m.source, codec);
    size_t len = 1;
    tc_err err = TC_OK;
    tc_buf_clear(out);
    while (len > 0 && err == TC_OK) {
        err = transfer_source_read(s, tc_buf_reserve(out, 5000), 5000, &len);
        out->len += err == TC_OK ? len : 0;
    }
    if (err != TC_OK) {
        assert_int_equal(transfer_source_read(s, tc_buf_reserve(out, 9), 9, &len), err);
        why = transfer_source_why(s, err);
        assert_true(why[0]);
    }
    *ret_codec = transfer_unpack_codec(s);
    transfer_unpack_free(s);
    return err;
}

static void streams_round_trip(void **state) {
    (void)state;
    static const size_t SIZES[] = {0, 14, 100000, 3000000};
    struct tc_buf plain = {0}, packed = {0}, out = {0};
    enum transfer_codec found;
    for (enum transfer_codec codec = TRANSFER_PLAIN; codec <= TRANSFER_ZSTD; codec++)
        for (size_t i = 0; i < 4; i++) {
            fill_test_data(&plain, SIZES[i]);
            tc_buf_clear(&packed);
            compress_data(codec, &plain, &packed);
            assert_int_equal(decompress_data(tc_buf_slice(&packed), TRANSFER_ANY, &out, &found),
                             TC_OK);
            assert_int_equal(found, codec);
            assert_true(tc_slice_eq(tc_buf_slice(&plain), tc_buf_slice(&out)));
            if (codec == TRANSFER_PLAIN)
                continue;
            /* Two concatenated streams are read as one. */
            compress_data(codec, &plain, &packed);
            assert_int_equal(decompress_data(tc_buf_slice(&packed), codec, &out, &found), TC_OK);
            assert_int_equal(out.len, 2 * plain.len);
        }
    tc_buf_deinit(&plain);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&out);
}

static void corrupt_streams_are_rejected(void **state) {
    (void)state;
    struct tc_buf plain = {0}, packed = {0}, out = {0};
    enum transfer_codec found;
    fill_test_data(&plain, 200000);
    for (enum transfer_codec codec = TRANSFER_GZIP; codec <= TRANSFER_ZSTD; codec++) {
        tc_buf_clear(&packed);
        compress_data(codec, &plain, &packed);
        struct tc_slice all = tc_buf_slice(&packed);
        for (size_t cut = 4; cut < all.len; cut += all.len / 50 + 1)
            assert_int_equal(decompress_data(tc_slice(all.data, cut), TRANSFER_ANY, &out, &found),
                             TC_ECORRUPT);
        assert_int_equal(decompress_data(tc_slice(all.data, all.len - 1), codec, &out, &found),
                         TC_ECORRUPT);
        packed.data[packed.len / 2] ^= 0x10;
        assert_int_equal(decompress_data(all, codec, &out, &found), TC_ECORRUPT);
    }
    assert_int_equal(decompress_data(TC_SLICE_EMPTY, TRANSFER_GZIP, &out, &found), TC_ECORRUPT);
    assert_int_equal(decompress_data(TC_SLICE_LIT("text"), TRANSFER_GZIP, &out, &found),
                     TC_ECORRUPT);
    assert_string_equal(
        why, "the file is not compressed with gzip; check the import's compression type");
    assert_int_equal(decompress_data(TC_SLICE_LIT("text"), TRANSFER_ZSTD, &out, &found),
                     TC_ECORRUPT);
    assert_string_equal(
        why, "the file is not compressed with zstd; check the import's compression type");
    tc_buf_deinit(&plain);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&out);
}

static void padding_after_a_stream(void **state) {
    (void)state;
    struct tc_buf plain = {0}, packed = {0}, out = {0};
    enum transfer_codec found;
    fill_test_data(&plain, 100);
    compress_data(TRANSFER_GZIP, &plain, &packed);
    tc_buf_append(&packed, "\0\0\0\0", 4);
    assert_int_equal(decompress_data(tc_buf_slice(&packed), TRANSFER_ANY, &out, &found), TC_OK);
    assert_int_equal(out.len, plain.len);
    tc_buf_append_str(&packed, "more");
    assert_int_equal(decompress_data(tc_buf_slice(&packed), TRANSFER_ANY, &out, &found),
                     TC_ECORRUPT);
    assert_int_equal(out.len, plain.len);
    tc_buf_deinit(&plain);
    tc_buf_deinit(&packed);
    tc_buf_deinit(&out);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streams_round_trip),
        cmocka_unit_test(corrupt_streams_are_rejected),
        cmocka_unit_test(padding_after_a_stream),
    };
    return cmocka_run_group_tests_name("transfer compression", tests, NULL, NULL);
}
