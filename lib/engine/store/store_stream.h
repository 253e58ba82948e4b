/* The store's interface for tercet-streams. The rules of store.h apply. */
#ifndef TC_ENGINE_STORE_STREAM_H
#define TC_ENGINE_STORE_STREAM_H

#include "proto/stream.pb-c.h"

struct store;

/* Read committed entries. The response is a STORE_REPLY effect (ReadLogReply) with this token,
 * queued now or later. proto/stream.proto has the contract and the errors. */
void store_read_log(struct store *s, uint64_t token, const Tercet__Pb__ReadLogRequest *req);

#endif
