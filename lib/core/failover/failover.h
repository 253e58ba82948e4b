/* failover: which of several equivalent servers gets the next request.
 *
 * A server is passed over while it is disconnected, and for FAILOVER_RETRY_MS after a request to it
 * has failed. It then gets one request, and more only if that one succeeds. If every connected
 * server has failed, they take turns.
 *
 * Pure; no allocation. A zeroed struct failover knows of no failure.
 */
#ifndef TC_CORE_FAILOVER_H
#define TC_CORE_FAILOVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    FAILOVER_SERVERS_MAX = 64,
    FAILOVER_RETRY_MS = 60000, /* less than it takes an archiver to forget that it has failed */
};

struct failover {
    struct failover_failure {
        uint64_t id;
        uint64_t at_ns; /* 0: the slot is free */
    } failures[FAILOVER_SERVERS_MAX];
};

/* The servers that are connected now. An id identifies a server for all clients. */
struct failover_servers {
    size_t count;
    uint64_t ids[FAILOVER_SERVERS_MAX];
    /* False: the first usable server gets every key. True: the servers share the keys by rendezvous
     * hashing, so a server that comes or goes moves only its own keys. */
    bool share_keys;
};

/* Return the position in servers->ids of the server that gets a request for the key. The caller
 * must send it. There must be at least one server, and now_ns must not be 0. */
size_t failover_choose(struct failover *f, const struct failover_servers *servers, uint64_t key,
                       uint64_t now_ns);
void failover_failed(struct failover *f, uint64_t id, uint64_t now_ns);
void failover_succeeded(struct failover *f, uint64_t id);

#endif
