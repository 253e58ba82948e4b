/* Divides the work among the scrubbers that are alive.
 *
 * Each scrubber keeps increasing the version of its own system record, and polls the records of the
 * others. A peer counts as dead once its version has not changed for SCRUB_SHARE_POLLS polls. Polls
 * are counted instead of time, so that a scrubber that was suspended does not take its peers for
 * dead.
 *
 * Work is assigned by rendezvous hashing: each scrubber has a score for each key, and a scrubber
 * takes a key unless a live peer has a higher score. The views of the scrubbers need not agree.
 * The running scrubber with the highest score always takes the key, once it has seen the dead ones
 * above it expire. A disagreement can only make two of them do the same work, which is safe.
 * Processes of different versions must compute the same scores.
 *
 * The module does no I/O. A zeroed struct with a name has no peers, and takes every key.
 */
#ifndef TC_SCRUBBER_SHARE_SHARE_H
#define TC_SCRUBBER_SHARE_SHARE_H

#include "base/buf.h"
#include "engine/system/system.h"

enum {
    SCRUB_SHARE_POLLS = 5,
};

struct scrub_share {
    struct tc_slice name; /* of this scrubber; borrowed */
    struct tc_buf peers;  /* private */
};

void scrub_share_deinit(struct scrub_share *s);
/* Record a poll that returned these records, which may include the scrubber's own. */
void scrub_share_observe(struct scrub_share *s, const struct system_record *records, size_t count);
/* Record a poll that failed, in which no peer was seen to be alive. */
void scrub_share_miss(struct scrub_share *s);

/* Return the version that follows `version` in the scrubber's own record; 0 means that there is no
 * record. A new record starts at the wall time. If it repeated the version of an expired one, a
 * peer would take it for that one and delete it again. */
static inline uint64_t scrub_share_next_version(uint64_t version, uint64_t wall_ms) {
    return (version != 0 ? version : wall_ms) + 1;
}

bool scrub_share_takes(const struct scrub_share *s, uint64_t key);
/* Return the number of live scrubbers, including this one. */
size_t scrub_share_count(const struct scrub_share *s);
/* Return true if the record belongs to a dead peer. */
bool scrub_share_has_expired(const struct scrub_share *s, const struct system_record *record);

#endif
