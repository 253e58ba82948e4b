/* Tests of the S3 store that need no real S3 server. */
#ifndef TEST_OBJSTORE_S3_H
#define TEST_OBJSTORE_S3_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

struct tc_fs;
void write_text(struct tc_fs *fs, const char *path, const char *text);

void test_pages(void **state);
void test_invalid_pages(void **state);
void test_errors(void **state);
void test_credentials_text(void **state);
void test_credentials_order(void **state);
void test_credentials_file_is_read_again(void **state);
void test_role_addresses(void **state);
void test_role_responses(void **state);
void test_role_renewal(void **state);
void test_role_failures(void **state);
void test_role_is_shared_by_threads(void **state);
void test_redirect_hosts(void **state);

#endif
