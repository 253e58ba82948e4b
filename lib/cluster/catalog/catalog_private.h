/* Internal to catalog: sends one request to the leader of group 1. */
#ifndef TC_CLUSTER_CATALOG_CATALOG_PRIVATE_H
#define TC_CLUSTER_CATALOG_CATALOG_PRIVATE_H

#include "cluster/catalog/catalog.h"
#include "proto/storage.pb-c.h"

struct catalog_request {
    uint32_t kind; /* RPC frame kind */
    const ProtobufCMessage *message;
    uint64_t *epoch; /* points to the message's epoch field, which is set before each attempt */
    const ProtobufCMessageDescriptor *reply_type;
};

/* Return the index of an address, or s->addr_count if it is not in the list. */
size_t catalog__index_of(const struct catalog *s, const char *addr);

/* Send the request, retrying for up to CATALOG_DEADLINE_MS until the leader responds. Blocks. Every
 * attempt carries the same request ID. The caller frees *ret_reply, which is NULL if there was no
 * response or it could not be decoded.
 *    Errors   the leader's error; TC_EUNAVAILABLE or TC_EUNKNOWN if no leader responded in time */
TC_MUST_USE tc_err catalog__call_leader(struct catalog *s, const struct catalog_request *q,
                                        ProtobufCMessage **ret_reply);

#endif
