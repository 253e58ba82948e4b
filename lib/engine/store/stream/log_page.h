/* Adds the entries to a response of ReadLog, and sends it.
 *
 * A short page whose entries are in memory is sent immediately. Any other page is read and encoded
 * on one of STORE_STREAM_READERS threads, which replication never needs. A page refers to neither
 * its replica nor the log, so it delays no trimming and no deletion.
 */
#ifndef TC_ENGINE_STORE_STREAM_LOG_PAGE_H
#define TC_ENGINE_STORE_STREAM_LOG_PAGE_H

#include "engine/store/store_private.h"
#include "proto/stream.pb-c.h"

enum {
    STORE_LOG_PAGE_BYTES_MAX = 1 << 20, /* unless the page has only one entry */
    STORE_LOG_PAGES_MAX = 32,           /* queued or running */
};

/* Respond to the token, now or later, with `reply` and the requested entries up to `last`.
 * req->first must be above the log's base. After an error, the caller must respond.
 *   Errors   TC_EUNAVAILABLE (the first entry is missing or damaged), TC_EBUSY */
TC_MUST_USE tc_err store__log_page_respond(struct replica *r, uint64_t token,
                                           const Tercet__Pb__ReadLogRequest *req, uint64_t last,
                                           const Tercet__Pb__ReadLogReply *reply);
/* Return the next page as a job for a reader thread, or NULL. */
struct store_job *store__log_page_take(struct store *s);
void store__log_pages_deinit(struct store *s);

#endif
