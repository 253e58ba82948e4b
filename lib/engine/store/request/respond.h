/* store__answer: replies to item requests, packed. */
#ifndef TC_ENGINE_STORE_REQUEST_RESPOND_H
#define TC_ENGINE_STORE_REQUEST_RESPOND_H

#include "engine/store/store_private.h"

/* The reply that a write's entry gives: the same whether it was just applied or is repeated. */
void store__respond_write(struct store *s, uint64_t token, uint64_t index, struct tc_slice body,
                          uint32_t want);
/* Refusals that send the router elsewhere carry the newest partition. r may be NULL. */
void store__respond_redirect(struct store *s, uint64_t token, tc_err err, struct replica *r,
                             bool is_range);
void store__respond_error(struct store *s, uint64_t token, tc_err err, struct tc_slice message);

/* Answer when the entry at index, with this body, is applied. */
void store__defer_write_response(struct replica *r, uint64_t token,
                                 const Tercet__Pb__ItemRequest *req, uint64_t index,
                                 struct tc_blob *body);
/* Give this refusal when index is applied. */
void store__defer_rejection(struct replica *r, uint64_t token, uint64_t index, tc_err err,
                            const Tercet__Pb__ItemReply *reply);
/* Give this answer when index is applied; at once if it is. proposed: the entry is the request's
 * own, and may be committed although the term ends. */
void store__respond_when_applied(struct replica *r, uint64_t token, uint64_t index, bool proposed,
                                 const ProtobufCMessage *msg);
/* Answer with the index (ScrubMarkReply) when it is applied. */
void store__defer_scrub_response(struct replica *r, uint64_t token, uint64_t index);
/* The same for rows of a global index (IndexReply). */
void store__defer_rows_response(struct replica *r, uint64_t token, uint64_t index);
/* As store__respond_redirect, with an IndexReply. */
void store__respond_rows_redirect(struct store *s, uint64_t token, tc_err err, struct replica *r);

/* Let the read come again when index is applied; takes it. */
void store__defer_read(struct replica *r, uint64_t token, uint64_t index, bool is_range,
                       void *read_take);

#endif
