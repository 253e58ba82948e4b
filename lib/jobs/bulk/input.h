/* Selects and checks the input objects of a bulk operation. Pure, except that it allocates. */
#ifndef TC_JOBS_BULK_INPUT_H
#define TC_JOBS_BULK_INPUT_H

#include "jobs/bulk/etags.h"
#include "proto/bulk.pb-c.h"

/* Remove the output of bulk operations from `found`, and check the rest against the limits. The
 * first call describes the objects in the record, and later calls require the same objects.
 * Return NULL, or a failure code after appending the reason to ret_why. */
const char *bulk_input_accept(Tercet__Pb__BulkRecord *r, struct transfer_found *found,
                              const struct bulk_etags *etags, struct tc_buf *ret_why);
/* Return the name of an object that still exists but has another ETag, or NULL. */
const char *bulk_input_replaced(const struct transfer_found *found, const struct bulk_etags *before,
                                const struct bulk_etags *now);

#endif
