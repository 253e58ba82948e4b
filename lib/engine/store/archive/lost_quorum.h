/* Recovery of a group that has permanently lost its quorum
 * (docs/internals/protocols/recover.md). This module reports what the local replica holds. At an
 * operator's request, it lets the group continue without the lost members.
 *
 * Archived entries count as surviving data, so the replica queries where the archive ends. The
 * query is a SegmentOffer message to the archiver, like the one that fetches archived entries
 * (restore.h). Apart from what Paxos writes to the log, a recovery keeps its state in memory only.
 * If a restart interrupts a recovery, the request must therefore be sent again.
 */
#ifndef TC_ENGINE_STORE_ARCHIVE_LOST_QUORUM_H
#define TC_ENGINE_STORE_ARCHIVE_LOST_QUORUM_H

#include "engine/store/store_private.h"

enum lost_quorum_query {
    LOST_QUORUM_IDLE, /* no query is needed or in flight */
    LOST_QUORUM_PENDING,
    LOST_QUORUM_SENT,
};

/* What the replica has learned about the end of the group's archive. */
struct store_lost_quorum {
    enum lost_quorum_query query;
    bool known;
    uint64_t known_ns; /* when the last response arrived */
    uint64_t index;    /* 0: nothing is archived */
    uint64_t chain;
    uint64_t wall_ms; /* time of the last archived write; 0: unknown */
    /* After a divergence, if the archive is longer than this log, the replica also fetches the
     * archived entry at the log's last index and compares it with its own entry. */
    struct paxos_mark compared; /* the log's end while that fetch is open; otherwise index 0 */
    bool differs;               /* the archived entry differs from the log's */
    char problem[128];
};

/* If a query for the end of the archive is waiting to be sent, fill in `offer` with it and return
 * true. */
bool store__lost_quorum_fill_offer(struct replica *r, Tercet__Pb__SegmentOffer *offer);
/* Process the archiver's response (NULL if there was none). Returns false if no recovery query
 * was in flight. */
bool store__lost_quorum_response(struct replica *r, const Tercet__Pb__SegmentReply *reply);

#endif
