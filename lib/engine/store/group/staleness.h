/* Bounds how stale a replica's data may be for eventually consistent reads.
 *
 * Each ACCEPT carries a commit index. Once that index is applied, the replica's data counts as up
 * to date as of the time that the ACCEPT arrived. A new leader may report a lower commit index than
 * its predecessor until its LEAD entry is committed, so the replica must also have applied an entry
 * of the current ballot. In a quiet group, the heartbeats between nodes show that the replica is
 * still up to date (core/paxos). A leader is up to date until its lease ends.
 *
 * The applied index can decrease: a replica without a B-tree advances it along the log, and then
 * gets a B-tree of an earlier index. That replica is not up to date until it has caught up again.
 */
#ifndef TC_ENGINE_STORE_GROUP_STALENESS_H
#define TC_ENGINE_STORE_GROUP_STALENESS_H

#include "engine/store/store_private.h"

/* Record the commit index of an ACCEPT that has just arrived from the leader. */
void store__staleness_heard(struct replica *r, uint64_t commit);
/* Advance the time as of which the replica is known to be up to date. Call this after entries were
 * applied or the leader's ballot became known. */
void store__staleness_note(struct replica *r);
/* Return true if the applied state is at most about one second behind the group. */
bool store__staleness_allows_reads(const struct replica *r);

#endif
