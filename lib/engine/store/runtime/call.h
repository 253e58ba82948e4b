/* Unary control calls from this node to other nodes.
 *
 * A call is sent as a STORE_CALL effect with its id as the token. It completes exactly once,
 * through store_call_done, with a response or an error (TC_ETIMEOUT after the deadline). The
 * calling replica may be deleted by then, so it is looked up again by group id.
 */
#ifndef TC_ENGINE_STORE_RUNTIME_CALL_H
#define TC_ENGINE_STORE_RUNTIME_CALL_H

#include "engine/store/store_private.h"

enum {
    STORE_CALLS_MAX = 256, /* outstanding */
};

enum store_call_kind {
    STORE_CALL_CREATE, /* a leader creates a learner: group_id, replica_id */
    STORE_CALL_DELETE, /* a leader deletes a learner; the response is ignored */
    STORE_CALL_ALIVE,  /* a leader requests a second opinion: group_id, replica_id */
    STORE_CALL_RELAY,  /* a member probes another on the leader's behalf: token */
    STORE_CALL_HOLDS,  /* checks whether a member's store still holds the group */
    STORE_CALL_LOOKUP, /* a replica without a leader looks up the members: group_id, replica_id */
    STORE_CALL_ADDRESSES, /* queries the addresses of all stores */
    STORE_CALL_DUPLICATE, /* probes another address that is reported for this store */
    STORE_CALL_PRESPLIT,  /* a leader tells a member to prepare a split: group_id, replica_id */
};

struct store_call {
    struct tc_list link;
    uint64_t id;
    enum store_call_kind kind;
    uint64_t group_id;
    uint32_t replica_id;
    uint64_t token;
};

/* Send `msg` to `addr`. A copy of `call` is kept for the response. Sets ret_id to the call's id.
 *   Errors   TC_EBUSY  too many calls are outstanding, or the address is empty */
TC_MUST_USE tc_err store__call(struct store *s, const struct store_call *call, const char *addr,
                               const ProtobufCMessage *msg, uint64_t *ret_id);
void store__calls_deinit(struct store *s);
/* Remove the outstanding call with this id and return it, or NULL. The caller frees it. */
struct store_call *store__call_take(struct store *s, uint64_t id);

#endif
