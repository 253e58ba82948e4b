/* bulk: the rules for the records of bulk operations (proto/bulk.proto).
 *
 * Operations are numbered consecutively. A router checks a request against the existing records and
 * then creates the record with the next number. Only one of several concurrent requests can create
 * it, and the others check again, so the limits and client tokens hold across routers.
 *
 * The functions are pure, except that they allocate.
 */
#ifndef TC_ENGINE_SYSTEM_BULK_H
#define TC_ENGINE_SYSTEM_BULK_H

#include "base/slice.h"
#include "proto/bulk.pb-c.h"

#define BULK_TOKEN_MS     (UINT64_C(8) * 3600 * 1000)
#define BULK_RETENTION_MS (UINT64_C(90) * 24 * 3600 * 1000)

enum {
    BULK_NAME_BYTES = 14, /* of a record's name, which is the beginning of its id */
    BULK_PER_TIER_MAX = 5,
};

/* Return NULL if the data is not a complete record. */
Tercet__Pb__BulkRecord *bulk_unpack(struct tc_slice data);
void bulk_free(Tercet__Pb__BulkRecord *r); /* NULL is a no-op */

bool bulk_has_ended(const Tercet__Pb__BulkRecord *r);
bool bulk_has_expired(const Tercet__Pb__BulkRecord *r, uint64_t now_ms);
/* Return the API's name for a state. */
const char *bulk_state_name(Tercet__Pb__BulkState state);

/* In ascending order of precedence. */
enum bulk_verdict {
    BULK_ADMITTED,
    BULK_TIER_FULL,
    BULK_TABLE_IN_USE,
    BULK_TOKEN_MISMATCH,
    BULK_REPEATED, /* the record that was checked last belongs to this request */
};

struct bulk_admission {
    Tercet__Pb__BulkRecord *wanted;
    enum bulk_verdict verdict;
    uint64_t last_number; /* of the last record that needs to be checked; 0: not known yet */
    unsigned in_tier;
};

/* Begin to check `wanted`, which needs its request, table_uuid and started_ms. The check sets its
 * number and first_relevant. */
struct bulk_admission bulk_admission_begin(Tercet__Pb__BulkRecord *wanted);
/* Check one existing record, starting with the newest. Return false if older ones do not matter. */
bool bulk_admission_check(struct bulk_admission *a, const Tercet__Pb__BulkRecord *existing);

#endif
