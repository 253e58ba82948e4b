/* Reads from the system tables which archive formats may be written, which restore points must be
 * retained, and which tables are global.
 *
 * Threads: the scrub thread only. Calls block while they read from the leader of the system group
 * (group 1).
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_RECORDS_H
#define TC_SERVICES_SCRUBBER_SHELL_RECORDS_H

#include "base/map.h"
#include "cluster/catalog/stores.h"
#include "proto/storage.pb-c.h"
#include "restore/plan/pins.h"
#include "scrubber/retention/retention.h"

enum {
    RECORDS_BYTES_MAX = 1024 * 1024 * 1024, /* about 450 bytes for each partition */
    RECORDS_AGE_MAX_MS = 300000,            /* older records are read again before they are used */
};

struct records {
    uint64_t level;   /* the format level (docs/internals/formats/README.md) */
    uint64_t read_ns; /* when the records were read; 0: they are not valid */
    struct retention retention;
    struct tc_map global_tables; /* table ID -> name */
    struct objstore *store;      /* the archive, set by the owner; NULL: there is none */
    struct pins pins;            /* objects pinned by the restore plans in the archive */
};

/* Read the records. After an error, r has no valid records.
 * Errors  TC_ECORRUPT; those of catalog_read */
TC_MUST_USE tc_err records_read(struct records *r, struct catalog *c);
/* Collect the IDs of all groups that the catalog refers to in partitions, tables, and unfinished
 * splits and merges. Do not free the map's values.
 *
 * Errors  as records_read; ret_groups is then empty
 */
TC_MUST_USE tc_err records_groups(struct catalog *c, struct tc_map *ret_groups);
/* Return the node directory, or NULL if it cannot be read. The caller frees it with free_unpacked.
 */
Tercet__Pb__Directory *records_directory(struct catalog *c);
/* Read the records again unless they were read within the last age_max_ms. */
TC_MUST_USE tc_err records_renew(struct records *r, struct catalog *c, uint64_t age_max_ms);
/* Return the name of the table if it was global when the records were read, or else NULL. */
const char *records_global_table(const struct records *r, uint64_t table_id);
void records_deinit(struct records *r);

#endif
