/* Writes the initial items of a table that is CREATING, and verifies what the table stores.
 *
 * While a table is CREATING, it accepts no client writes, cannot have TTL enabled, and is neither
 * split nor merged. Its content therefore depends only on the loader. A job that is restarted
 * writes the same items again.
 *
 * Only the job's thread may use a loader. A loader holds at most 64 MB of batches.
 */
#ifndef TC_JOBS_RUNNER_LOADER_H
#define TC_JOBS_RUNNER_LOADER_H

#include "proto/table.pb-c.h"
#include "transfer/tally.h"

struct jobs;
struct loader;

/* `d` is borrowed until loader_free.
 *   Errors   TC_EUNAVAILABLE  some of the table's partitions have no leader yet */
TC_MUST_USE tc_err loader_open(struct jobs *j, const Tercet__Pb__TableDescriptor *d,
                               struct loader **ret);
void loader_free(struct loader *l); /* NULL is a no-op */

/* Add an item. Items may come in any order; of two with the same key, the later one wins. An item
 * that is not valid for an index is stored and left out of that index. The call blocks while
 * storage nodes are busy.
 *
 * Errors  TC_ECLOSED            the job must stop
 *         TC_EUNAVAILABLE       the job should be retried later
 *         TC_EINVAL, TC_ELIMIT  the table cannot store an item
 */
TC_MUST_USE tc_err loader_add(struct loader *l, struct tc_slice key, struct tc_slice item);
/* Write the remaining items, read the table's item count and checksum from the leaders of its
 * partitions, and compare them with the expected ones. Then wait for the global indexes, which can
 * take minutes.
 *   Errors   TC_ECORRUPT  they differ; those of loader_add */
TC_MUST_USE tc_err loader_finish(struct loader *l, const struct transfer_checksum *expected);

/* The number of puts that storage nodes have acknowledged. */
uint64_t loader_count(const struct loader *l);
/* Return the reason for the last failure, for operators. It is empty if no call has failed, or if
 * the error was TC_ECLOSED. */
struct tc_slice loader_why(const struct loader *l);

#endif
