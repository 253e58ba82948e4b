/* past: what tables held at a moment, from the archive alone.
 *
 * The system tables of that moment say which groups a table had; pass/lineage.h reads them.
 * Transactions are whole or absent: a write that was promised when the moment came is there exactly
 * if its transaction had been committed, which the group says that decided it. Entries of one
 * transaction have rising hybrid times (engine/store/txn), so no cut parts what was decided.
 *
 * The cluster is asked for one thing: to log marks if the archive does not go beyond the moment
 * yet. Nothing is read from tables.
 *
 * Threads: one; blocks. Memory: that of a moment, the records of all tables, and the items that
 * were locked at the moment. One walk at a time in env->dir.
 */
#ifndef TC_RESTORE_PAST_H
#define TC_RESTORE_PAST_H

#include "proto/table.pb-c.h"
#include "scrub/pass/pass.h"

struct past;

/* at_ms: to the end of that millisecond. env, with store and tails, and nodes must outlive it.
 * ret_why: what is missing, for people; empty before.
 *   Errors   TC_EUNAVAILABLE  a node or the archive does not answer now; TC_ETIMEOUT  it lags;
 *            TC_ECORRUPT, TC_ECLOSED */
TC_MUST_USE tc_err past_open(const struct pass_env *env, const struct pass_nodes *nodes,
                             uint64_t at_ms, struct past **ret_past, struct tc_buf *ret_why);
/* NULL is a no-op. */
void past_close(struct past *p);

/* Wait until the archive has all that was written to the table to the end of that millisecond.
 *   Errors   as past_open */
TC_MUST_USE tc_err past_reach(const struct pass_env *env, const struct pass_nodes *nodes,
                              uint64_t at_ms, const Tercet__Pb__TableDescriptor *d,
                              struct tc_buf *ret_why);

/* The table's record as it was then, borrowed; NULL: there was no such table. */
const Tercet__Pb__TableDescriptor *past_table(const struct past *p, uint64_t table_id);

/* From now on past_items also tells every key of the table that a transaction had locked to write
 * it at the moment, decided or not, before it visits the items around it. An error ends the walk.
 */
typedef tc_err past_locked_key(void *user, struct tc_slice key);
void past_watch_locks(struct past *p, past_locked_key *locked, void *user);

/* Keys and items are borrowed for the call; an error ends the walk and is what past_items returns.
 */
typedef tc_err past_visit(void *user, struct tc_slice key, struct tc_slice item);
/* Every item of the table, each once; in order of key within groups that are read together, but for
 * those that were locked at the moment, which come last.
 *   Errors   TC_ENOTFOUND  there was no such table; those of past_open and of visit */
TC_MUST_USE tc_err past_items(struct past *p, uint64_t table_id, past_visit *visit, void *user,
                              struct tc_buf *ret_why);

#endif
