/* The timestamps of a group's log entries.
 *
 * WRITE, SCRUB, SPLIT, SEAL and MERGE entries carry a hybrid time: the cluster's time (clock.h),
 * or the previous entry's time plus one nanosecond, whichever is later. Hybrid time is strictly
 * increasing within a log, and from a parent group to the children of a split or merge, even if the
 * clocks are wrong.
 *
 * A replica keeps two values (struct replica_time). `applied_ns` is the highest time of the
 * entries in the replica's B-tree, and the next applied entry is checked against it. This value
 * is stored in the B-tree's stamp (from format level 3 on) and sent with snapshots. `hlc_ns` is
 * a lower bound for the time of the replica's own next entry. Besides applied entries, `hlc_ns`
 * takes into account proposed entries, times received from other groups, and a lower bound that is
 * saved in the replica's descriptor. The saved bound is the fallback when a stamp has no time.
 */
#ifndef TC_ENGINE_STORE_GROUP_HYBRID_TIME_H
#define TC_ENGINE_STORE_GROUP_HYBRID_TIME_H

#include "engine/store/store_private.h"

/* Return the time of an entry, or 0 if its type has none or its body is too short. */
uint64_t store__hybrid_time_of(uint16_t type, struct tc_slice body);
/* Return true if the leader may propose an entry of this type now. An entry with a time must wait
 * until the store knows the cluster's time, and until a recovery is logged (replication.h). */
bool store__hybrid_time_allows(const struct replica *r, uint16_t type);
/* Return the cluster's time for a new entry (store__hybrid_time_next), or 0 while it is unknown. */
uint64_t store__hybrid_time_now(const struct replica *r);
/* Record that the entry was applied. If its time is not later than that of the entries before it,
 * the anomaly is counted and logged. It is not an error, because logs written by earlier releases
 * contain such entries. */
void store__hybrid_time_applied(struct replica *r, const struct paxos_entry *e,
                                struct tc_slice body);
/* Call this after the B-tree was opened, installed or built. `applied_time_ns` is the time of
 * the tree's newest entry, or 0 if that is unknown. */
void store__hybrid_time_reset(struct replica *r, uint64_t applied_time_ns);
/* At startup, if the B-tree's stamp has no hybrid time, use the time of the newest applied entry
 * that is still in the log. */
void store__hybrid_time_recover(struct replica *r, const struct paxos_entry *entries, size_t count);
/* Return the value to write into a stamp: time_ns, or 0 below format level 3. */
uint64_t store__hybrid_time_for_stamp(const struct store *s, uint64_t time_ns);
/* Save a snapshot's lower bound for the times of new entries in the descriptor. Call this before
 * installing a B-tree whose stamp has no hybrid time.
 *   Errors   TC_EPENDING, TC_EFULL: call again (replica/descriptor.h) */
TC_MUST_USE tc_err store__hybrid_time_inherit(struct replica *r, uint64_t hlc_ns);
/* If a wrong clock has pushed the log's time into the future, save that time in the descriptor.
 * After a restart, new entries then still get later times, even if the old entries have been
 * trimmed. */
void store__hybrid_time_persist(struct replica *r, uint64_t now_ns);
/* Ensure that new entries get a time later than hlc_ns. */
void store__hybrid_time_advance(struct replica *r, uint64_t hlc_ns);
/* Like store__hybrid_time_advance, for a time received from another group, so that timestamps
 * respect causality across groups. A time that is far ahead of the cluster time is ignored. */
void store__hybrid_time_observe(struct replica *r, uint64_t hlc_ns);
/* Return the time for a new entry: the cluster time, or later if needed to exceed all earlier
 * entries. */
uint64_t store__hybrid_time_next(struct replica *r);

#endif
