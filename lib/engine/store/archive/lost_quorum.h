/* store__lost_quorum: what is left here of a group of which a quorum is lost for good, and an
 * operator's order to go on with that (docs/internals/protocols/recover.md).
 *
 * The archive is asked where it ends, through the same offers that ask for entries (restore.h), for
 * what it has belongs to what is left. Everything is volatile but what the core writes: an order
 * that a restart cut short is given again.
 */
#ifndef TC_ENGINE_STORE_ARCHIVE_LOST_QUORUM_H
#define TC_ENGINE_STORE_ARCHIVE_LOST_QUORUM_H

#include "engine/store/store_private.h"

enum lost_quorum_query {
    LOST_QUORUM_IDLE, /* or nobody wants to know */
    LOST_QUORUM_PENDING,
    LOST_QUORUM_SENT,
};

/* Where the archive ends. */
struct store_lost_quorum {
    enum lost_quorum_query asks;
    bool known;
    uint64_t known_ns; /* since then */
    uint64_t index;    /* 0: nothing is archived */
    uint64_t chain;
    uint64_t wall_ms; /* of its newest write; 0: not known */
    /* After a divergence, a longer archive is also asked for its entry at the end of this log. */
    struct paxos_mark compared; /* that end, while the question is open; index 0 otherwise */
    bool differs;               /* the archive has another entry there */
    char problem[128];
};

/* The next offer is to be this question. */
bool store__lost_quorum_fill_offer(struct replica *r, Tercet__Pb__SegmentOffer *offer);
/* An answer; reply NULL: none came. False: it is not one to this question. */
bool store__lost_quorum_response(struct replica *r, const Tercet__Pb__SegmentReply *reply);

#endif
