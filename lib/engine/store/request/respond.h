/* Builds the responses to requests, and defers those that must wait for a log entry. */
#ifndef TC_ENGINE_STORE_REQUEST_RESPOND_H
#define TC_ENGINE_STORE_REQUEST_RESPOND_H

#include "engine/store/store_private.h"

/* Build the response to a write from the write's log entry, and send it. A retry gets the same
 * response as the original. */
void store__respond_write(struct store *s, uint64_t token, uint64_t index, struct tc_slice body,
                          uint32_t want);
/* Reject a request and attach the latest partition, so that the router can redirect it. `r` may
 * be NULL. */
void store__respond_redirect(struct store *s, uint64_t token, tc_err err, struct replica *r,
                             bool is_range);
void store__respond_error(struct store *s, uint64_t token, tc_err err, struct tc_slice message);
/* Finish a control call that has scanned the replica: send `reply`, park the call, or send the
 * error and note any damage. `r` may be NULL if the call was not admitted. */
void store__respond_scan(struct store *s, uint64_t token, struct replica *r, tc_err err,
                         const ProtobufCMessage *reply);

/* Respond to the write when its entry at `index` is applied. */
void store__defer_write_response(struct replica *r, uint64_t token,
                                 const Tercet__Pb__ItemRequest *req, uint64_t index,
                                 struct tc_blob *body);
/* Send this rejection when `index` is applied. */
void store__defer_rejection(struct replica *r, uint64_t token, uint64_t index, tc_err err,
                            const Tercet__Pb__ItemReply *reply);
/* Send this response when the entry at `index` is applied, or immediately if it has been applied
 * already. Set `proposed` if the request itself proposed that entry. If the term then ends first,
 * the request's outcome is unknown, because the entry may still be committed. */
void store__respond_when_applied(struct replica *r, uint64_t token, uint64_t index, bool proposed,
                                 const ProtobufCMessage *msg);
/* Send a ScrubMarkReply when `index` is applied. */
void store__defer_scrub_response(struct replica *r, uint64_t token, uint64_t index);
/* Send an IndexReply when `index` is applied. */
void store__defer_rows_response(struct replica *r, uint64_t token, uint64_t index);
/* As store__respond_redirect, with an IndexReply. */
void store__respond_rows_redirect(struct store *s, uint64_t token, tc_err err, struct replica *r);

/* Run a read again when `index` is applied. Takes ownership of the read (serve/deferred_read.h). */
void store__defer_read(struct replica *r, uint64_t token, uint64_t index, bool is_range,
                       void *read_take);

#endif
