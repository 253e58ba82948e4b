/* The daemons and stores of a cluster, for a long-running process that calls them in parallel.
 *
 * The roster has no thread. A call that finds the lists older than a few seconds refreshes them,
 * while other calls use the old ones. A daemon that has missed a deadline is only probed briefly
 * until it responds again, so a hung machine delays one call and not every call.
 *
 * All functions are thread-safe and may block. Results are allocated in `arena`, which must have
 * no limit. */
#ifndef TC_CLUSTER_STATUS_ROSTER_H
#define TC_CLUSTER_STATUS_ROSTER_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

#include <protobuf-c/protobuf-c.h>

/* Used as a role, this selects every store. The role "storage" selects the listed processes. */
#define ROSTER_STORES "store"

enum {
    ROSTER_DEADLINE_MS = 1500,
};

struct roster;
struct rpc;

/* Everything is borrowed. */
struct roster_config {
    struct rpc *rpc;
    const char *daemons_file;   /* see cluster/status/listing.h; "" if only the stores are known */
    const char *const *storage; /* addresses through which the stores are discovered */
    size_t storage_count;
};

struct roster_member {
    const char *role;
    const char *node; /* for a store, its address */
    const char *zone; /* may be empty */
    const char *address;
    /* The result of a call. `reply` is the unpacked message, or NULL unless `err` is TC_OK. */
    tc_err err;
    void *reply;
};

struct roster_members {
    struct roster_member *at;
    size_t count;
};

struct roster_call {
    const char *method;
    const ProtobufCMessage *request; /* NULL: empty */
    const ProtobufCMessageDescriptor *reply_type;
    uint32_t deadline_ms;            /* 0: ROSTER_DEADLINE_MS */
    const struct tc_slice *requests; /* if not NULL, one for each member, instead of `request` */
};

/* Does no I/O. */
struct roster *roster_new(const struct roster_config *config);
void roster_free(struct roster *r);

/* List the daemons of a role, such as "router". NULL selects all daemons, followed by all stores.
 */
struct roster_members roster_list(struct roster *r, const char *role, struct tc_arena *arena);
/* Return why the file of daemons is unusable, or "". The last usable list stays in effect. */
const char *roster_problem(struct roster *r, struct tc_arena *arena);

/* Call every daemon of a role in parallel. */
struct roster_members roster_call_role(struct roster *r, const char *role,
                                       const struct roster_call *call, struct tc_arena *arena);
/* Call the given members in parallel. Only their `address` needs to be set. */
void roster_call_members(struct roster *r, struct roster_members members,
                         const struct roster_call *call, struct tc_arena *arena);
/* Set each member's `err` to TC_OK if its process responds. In a large cluster, members that are
 * connected and not known to fail are pinged in turns. A process that has ended is noticed at
 * once, and one that hangs within four calls. */
void roster_ping(struct roster *r, struct roster_members members);

#endif
