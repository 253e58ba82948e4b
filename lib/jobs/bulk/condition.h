/* Compiles the condition of a bulk put, with the same checks as PutItem. Pure, except that it
 * allocates. */
#ifndef TC_JOBS_BULK_CONDITION_H
#define TC_JOBS_BULK_CONDITION_H

#include "transfer/format/dynamodb_json.h"

/* Append the program to `out`, or nothing if the record has no condition.
 *    Errors   TC_EINVAL  the reason is appended to `diag` */
TC_MUST_USE tc_err bulk_condition_compile(const struct transfer_record *record, struct tc_buf *out,
                                          struct tc_buf *diag);

#endif
