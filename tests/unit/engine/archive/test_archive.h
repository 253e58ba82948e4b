/* Tests of the archive's formats, by file. */
#ifndef TEST_ARCHIVE_H
#define TEST_ARCHIVE_H

#include "objstore/objstore.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

void test_segment_round_trip(void **state);
void test_segment_damage(void **state);
void test_segment_rejects_invalid_entries(void **state);
void test_manifest_round_trip(void **state);
void test_manifest_holes(void **state);
void test_manifest_store(void **state);
void test_manifest_prefers_longer_series(void **state);
void test_manifest_slow_writer(void **state);
void test_manifest_adopts_newer_segments(void **state);
void test_trim_examples(void **state);
void test_trim_holes(void **state);
void test_trim_random(void **state);
void test_snapshot(void **state);

#endif
