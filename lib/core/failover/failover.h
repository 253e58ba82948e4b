/* failover: chooses which of several equivalent servers gets the next request.
 *
 * Keys are distributed by rendezvous hashing, so adding or removing a server moves only that
 * server's keys.
 *
 * A server is skipped while it is disconnected, and for FAILOVER_RETRY_MS after a request to it has
 * failed. After that delay the server gets one trial request, and further requests only if the
 * trial succeeds. If all connected servers have failed, they are tried in rotation.
 *
 * The module does no I/O and allocates nothing. A zeroed struct failover has no recorded failures.
 */
#ifndef TC_CORE_FAILOVER_H
#define TC_CORE_FAILOVER_H

#include <stddef.h>
#include <stdint.h>

enum {
    FAILOVER_SERVERS_MAX = 64,
    FAILOVER_RETRY_MS = 60000, /* shorter than the time an archiver remembers its own failure */
};

/* The key of a request that goes to the first usable server in the list. */
#define FAILOVER_KEY_FIRST UINT64_C(0)

struct failover {
    struct failover_failure {
        uint64_t id;
        uint64_t at_ns; /* 0: the slot is free */
    } failures[FAILOVER_SERVERS_MAX];
};

/* The connected servers. Clients that use the same IDs choose the same server for a key. */
struct failover_servers {
    size_t count;
    uint64_t ids[FAILOVER_SERVERS_MAX];
};

/* Return the position in servers->ids of the server to use for `key`. The caller must then send the
 * request to that server. There must be at least one server, and now_ns must not be 0. */
size_t failover_choose(struct failover *f, const struct failover_servers *servers, uint64_t key,
                       uint64_t now_ns);
void failover_failed(struct failover *f, uint64_t id, uint64_t now_ns);
void failover_succeeded(struct failover *f, uint64_t id);

#endif
