/* The store's interface for tercet-replicator. The rules of store.h apply. */
#ifndef TC_ENGINE_STORE_GLOBAL_H
#define TC_ENGINE_STORE_GLOBAL_H

#include "proto/global.pb-c.h"

enum {
    STORE_GLOBAL_LIST_MAX = 65536,         /* GroupApply.rows and GroupSum.skip */
    STORE_GLOBAL_KEYS_MAX = 2048,          /* keys that one apply, scan or sum evaluates */
    STORE_GLOBAL_PAGE_BYTES_MAX = 1 << 20, /* replaces a max_bytes that is higher, or 0 */
    STORE_GLOBAL_WAIT_MS_MAX = 1500,       /* replaces a higher wait_ms */
    STORE_GLOBAL_TAILS_MAX = 256,          /* waiting tails of one group */
};

struct store;

/* The response is a STORE_REPLY effect (GroupReply) with this token, queued now or later.
 * proto/global.proto has the contract and the errors. */
void store_global_request(struct store *s, uint64_t token, const Tercet__Pb__GroupRequest *req);

#endif
