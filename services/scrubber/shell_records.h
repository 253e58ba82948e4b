/* shell_records: what the system tables say about the archive: which formats may be written, and
 * which moments must stay restorable.
 *
 * Threads: the scrub thread's. Blocking reads from whoever leads group 1.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_RECORDS_H
#define TC_SERVICES_SCRUBBER_SHELL_RECORDS_H

#include "base/map.h"
#include "catalog/stores.h"
#include "restore/plan/pins.h"
#include "scrubber/wants/wants.h"

enum {
    RECORDS_BYTES_MAX = 256 * 1024 * 1024,
    RECORDS_AGE_MAX_MS = 300000, /* then they are read again before anything is judged by them */
};

struct records {
    uint64_t level;   /* of the formats that may be written (docs/internals/formats/README.md) */
    uint64_t read_ns; /* 0: what follows is not known */
    struct wants wants;
    struct objstore *store; /* the archive, set by the owner; NULL: there is none */
    struct pins pins;       /* of the restore plans in it */
};

/*   Errors   those of catalog_read, TC_ECORRUPT: nothing is known then */
TC_MUST_USE tc_err records_read(struct records *r, const struct catalog_stores *stores);
/* The numbers of all groups that a record names: of partitions, tables, orders to split and merge
 * that are not done.
 *   Errors   as records_read; ret_groups is empty then. Its values are not to be freed. */
TC_MUST_USE tc_err records_groups(const struct catalog_stores *stores, struct tc_map *ret_groups);
/* Unless they were read within the last age_max_ms. */
TC_MUST_USE tc_err records_renew(struct records *r, const struct catalog_stores *stores,
                                 uint64_t age_max_ms);
void records_deinit(struct records *r);

#endif
