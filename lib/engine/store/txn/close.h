/* Finishes a group's transactions with other tables before its own table is deleted, because their
 * locks cannot be committed once the outcome rows are gone.
 *
 * A group is closed when it has applied its table's final schema (core/index/final.h). Each of its
 * leaders then sends FINISH for every part in another table, and reports the tables that have not
 * confirmed all of them. autoadmin knows which of those tables still exist (core/plan/close.h).
 */
#ifndef TC_ENGINE_STORE_TXN_CLOSE_H
#define TC_ENGINE_STORE_TXN_CLOSE_H

#include "engine/store/txn/txn.h"

/* Return true if the replica leads a closed group and may have parts left to finish. */
bool store__txn_close_has_work(const struct replica *r);
void store__txn_close_tick(struct replica *r, uint64_t now_ns);
/* Process the result of a FINISH that the leader sent to this table in its current term. */
void store__txn_close_response(struct replica *r, uint64_t table_id, tc_err err);
/* Report the progress. `info` points into the replica's state until its next event. */
void store__txn_close_fill(const struct replica *r, Tercet__Pb__ReplicaInfo *info);
void store__txn_close_free(struct store_txn *t);

#endif
