/* Conformance checks for every object store, run against a directory and against S3. */
#ifndef TEST_OBJSTORE_CHECK_STORE_H
#define TEST_OBJSTORE_CHECK_STORE_H

#include "objstore/objstore.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define OK(expr) assert_int_equal((expr), TC_OK)

/* The store must be empty; it is empty again afterwards. */
void check_store(struct objstore *o);
/* Check a listing of more keys than fit on one page. */
void check_long_list(struct objstore *o);

#endif
