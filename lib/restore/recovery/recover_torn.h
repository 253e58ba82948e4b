/* Finds and undoes the transactions that a recovery has left applied in part (restore/torn/torn.h).
 *
 * Every table must have its leaders, and must be archived. Calls block. On failure they report the
 * error and return false. */
#ifndef TC_RESTORE_RECOVERY_RECOVER_TORN_H
#define TC_RESTORE_RECOVERY_RECOVER_TORN_H

#include "cluster/admin/records.h"
#include "restore/recovery/reporter.h"
#include "restore/torn/search.h"

/* The caller zeroes the struct and sets the first three fields, which are borrowed. */
struct recover_torn {
    struct cluster *cluster;
    struct objstore *archive;
    const struct recovery_reporter *reporter;

    struct torn_search search;
    uint32_t plan_id; /* a hash of the transactions that were found, and of their rewrites */

    struct records records;
    struct scrub_env env;
    struct scrub_nodes nodes;
    uint64_t read_bytes;
};

/* Search the logs from since_ms until now. This replaces the result of an earlier call. */
bool recover_torn_find(struct recover_torn *r, uint64_t since_ms);
/* Return each item of the result to its earlier value. Scratch files go into the directory. */
bool recover_torn_undo(struct recover_torn *r, struct tc_fs *fs, const char *directory);
/* Return the record of a table that the result names. */
const Tercet__Pb__TableDescriptor *recover_torn_table(const struct recover_torn *r,
                                                      uint64_t table_id);
void recover_torn_deinit(struct recover_torn *r);

#endif
