/* Reads entries that have left the log's cache on a reader thread.
 *
 * Each user (enum store_fetch_user) has one window of fetched bodies per replica, in which
 * store__log_body finds them. A window is released by its user, or after STORE_FETCH_KEEP_MS.
 */
#ifndef TC_ENGINE_STORE_GROUP_LOG_FETCH_H
#define TC_ENGINE_STORE_GROUP_LOG_FETCH_H

#include "engine/store/store_private.h"

enum {
    STORE_FETCH_KEEP_MS = 5000,
};

/* Return true if store__log_body can return the entry's body, or its error, without the disk. */
bool store__log_has_body(const struct replica *r, const struct paxos_entry *e);
/* Start reading the entries from `first` on, for which store__log_has_body must be false for at
 * least one, unless the user's previous fetch is still under way. The hook `log_fetched` reports
 * the end. */
void store__log_fetch(struct replica *r, enum store_fetch_user user, uint64_t first);
/* Return true if the user's fetch is queued or running. */
bool store__log_is_fetching(const struct replica *r, enum store_fetch_user user);
/* Return the entry's body if a window has it, otherwise NULL. The body is borrowed. */
struct tc_blob *store__log_fetched(const struct replica *r, const struct paxos_entry *e);
/* Free the user's window if it ends at or before `index`. */
void store__log_fetch_release(struct replica *r, enum store_fetch_user user, uint64_t index);

/* Read the entry of a write that is being retried, for which wal_read would block, and pass it to
 * `respond` with the token and `want`. The body is empty if it cannot be read. */
typedef void store_entry_response(struct store *s, uint64_t token, uint64_t index,
                                  struct tc_slice body, uint32_t want);
void store__log_fetch_response(struct store *s, uint64_t group_id, uint64_t index, uint64_t token,
                               uint32_t want, store_entry_response *respond);
/* Free the queued fetches of responses, after all replicas have been freed. */
void store__log_fetches_deinit(struct store *s);

struct store_job *store__log_fetch_take(struct store *s);
void store__log_fetches_expire(struct store *s, uint64_t now_ns);
void store__log_fetches_free(struct replica *r);

#endif
