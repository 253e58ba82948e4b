/* State that the archive submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_ARCHIVE_STATE_H
#define TC_ENGINE_STORE_ARCHIVE_STATE_H

#include "base/list.h"
#include "core/paxos/paxos.h"

/* See gap.h. */
struct replica_gap {
    uint64_t seen_index; /* status.archived, when it was last looked at */
    uint64_t stalled_ns; /* since then, committed entries have waited behind that index; 0: none */
    bool is_confirmed;   /* the archiver has responded since entries could last have been dropped */
    bool is_open;        /* the archive ends before entries that count as archived */
    bool needs_snapshot; /* the archive has continued after a gap */
    uint64_t restorable_from_ms; /* the time of the snapshot that closed the last one */
};

struct replica_archive {
    struct tc_list link; /* in store_archive.offers */
    uint64_t archived;   /* last archived index, as reported by the archiver or the leader */
    bool offered;        /* an offer is in flight */
    bool is_short;       /* that offer is small enough to be bundled with other groups' entries */
    bool is_first;       /* that offer has entries, and none are known to be archived */
    bool reading;        /* that offer requests archived entries */
    bool end_known;      /* the archiver has confirmed `archived` in this term */
    uint64_t next_ns;    /* earliest time for the next offer */
    uint64_t query_ns;   /* earliest time for the next query for the archive's end */
    uint64_t since_ns;   /* when the oldest unarchived entry was first seen */
    uint64_t late_index; /* leader only: an unarchived entry that was committed by late_ns */
    uint64_t late_ns;    /* 0: everything is archived */
    uint32_t lost_count; /* consecutive offers without a response */
    uint64_t pending_index; /* first unarchived entry at the last restore point query */
    uint64_t pending_ms;    /* a time just before that entry */
    uint64_t urgent_index;  /* archive up to this index without delay */
    uint64_t verify_first;  /* range whose chain hashes the archiver wants to compare */
    uint64_t verify_last;
    uint64_t restore_index;     /* fetch archived entries up to this index; 0: none needed */
    uint64_t restore_from;      /* next index to fetch */
    uint64_t restore_ns;        /* earliest time for the next fetch */
    uint32_t rejected_pages;    /* consecutive fetched pages that Paxos rejected */
    struct paxos_mark rejected; /* the archive's end, if this leader's log does not contain it */
    bool forks;                 /* the next entries replace an abandoned timeline */
    uint64_t unhurried_index;   /* a scrub marker for whose archiving nobody waits */
    struct replica_gap gap;
    char problem[192];                     /* for operators; empty if there is none */
    struct store_lost_quorum *lost_quorum; /* NULL unless an operator has started a recovery */
};

struct store_archive {
    struct tc_list offers;  /* replicas that may have something for the archiver */
    uint64_t idle_since_ns; /* see idle.h; 0: a write that is not routine has just been applied */
    uint64_t idle_until_ns; /* a scrubber's report of an idle cluster expires then */
    uint64_t resumed_ns;    /* when the store last continued after a long pause; see gap.h */
};

#endif
