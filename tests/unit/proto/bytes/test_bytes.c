#include "proto/bytes.h"
#include "proto/global.pb-c.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static bool decodes(struct tc_slice bytes) {
    Tercet__Pb__GroupRequest *req = tercet__pb__group_request__unpack(NULL, bytes.len, bytes.data);
    const bool decoded = req != NULL;
    tercet__pb__group_request__free_unpacked(req, NULL);
    return decoded;
}

/* Field 16 is in the request, in its scan, and in the second row of its apply. */
static void unknown_fields_are_accepted(void **state) {
    (void)state;
    assert_true(decodes(TC_SLICE_LIT("\x80\x01\x07")));
    assert_true(decodes(TC_SLICE_LIT("\x42\x03\x80\x01\x07")));
    assert_true(decodes(TC_SLICE_LIT("\x3a\x07\x0a\x00\x0a\x03\x80\x01\x07")));
}

/* These are the same messages with one flipped bit. */
static void field_zero_is_rejected_at_any_depth(void **state) {
    (void)state;
    assert_false(decodes(TC_SLICE_LIT("\x80\x00\x07")));
    assert_false(decodes(TC_SLICE_LIT("\x42\x03\x80\x00\x07")));
    assert_false(decodes(TC_SLICE_LIT("\x3a\x07\x0a\x00\x0a\x03\x80\x00\x07")));
}

static void field_zero_is_rejected_in_the_longest_tag(void **state) {
    (void)state;
    assert_false(decodes(TC_SLICE_LIT("\x80\x80\x80\x80\x00\x07")));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unknown_fields_are_accepted),
        cmocka_unit_test(field_zero_is_rejected_at_any_depth),
        cmocka_unit_test(field_zero_is_rejected_in_the_longest_tag),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
