/* Tests of the S3 store that need no real S3 server. */
#ifndef TEST_OBJSTORE_S3_H
#define TEST_OBJSTORE_S3_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

void test_pages(void **state);
void test_invalid_pages(void **state);
void test_errors(void **state);
void test_credentials_text(void **state);
void test_credentials_order(void **state);
void test_credentials_file_is_read_again(void **state);
void test_redirect_hosts(void **state);

#endif
