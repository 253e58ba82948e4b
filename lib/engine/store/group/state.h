/* State that the group submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_GROUP_STATE_H
#define TC_ENGINE_STORE_GROUP_STATE_H

#include "base/buf.h"
#include "base/list.h"
#include "core/global/group.h"
#include "core/paxos/paxos.h"
#include "engine/store/runtime/hooks.h"
#include "proto/storage.pb-c.h"

/* The log records of one Paxos step, and the LSN at which they are durable. */
struct store_unit {
    uint64_t seq;
    uint64_t lsn;
};

/* Proposals accepted since the last flush. Their log indexes are already assigned. */
struct store_proposals {
    struct paxos_proposal items[PAXOS_PROPOSALS_MAX];
    size_t count;
    uint64_t bytes;
};

/* Address and store of each current or former member; see members.h. */
struct store_members {
    Tercet__Pb__Member **items; /* owned */
    size_t count;
};

/* See log_fetch.h. */
struct store_fetches {
    struct tc_list queued;
    struct tc_list ended; /* oldest first */
    size_t running_count;
    size_t response_count; /* queued or running fetches that answer a retry */
};

struct replica_log {
    struct store_fetch *fetches[STORE_FETCH_USERS];
    struct store_postponed *postponed; /* messages that wait for a fetch, oldest first (send.h) */
    struct store_unit *units;          /* not yet durable, oldest first */
    size_t unit_count;
    size_t unit_cap;
    uint64_t durable_seq;
    struct {
        uint64_t index; /* drop entries up to here once `lsn` is durable; 0: no trim pending */
        uint64_t lsn;
    } trim;
    bool restarting; /* a snapshot restarted the log, and its new base is already logged */
    uint64_t unreadable_index; /* an entry to repair in the next tick; 0: none */
    bool hand_over;            /* transfer the leadership because an entry is unreadable */
    uint64_t hand_over_ns;     /* earliest time for the next such transfer */
};

/* See hybrid_time.h. */
struct replica_time {
    uint64_t hlc_ns;          /* new entries get a later time */
    uint64_t applied_ns;      /* highest time up to the applied index; 0: unknown */
    uint64_t last_write_ns;   /* of the last WRITE applied by this process; 0: none */
    bool reported_regression; /* an entry whose time did not increase was logged */
};

/* See staleness.h. */
struct replica_staleness {
    uint64_t fresh_index; /* the log up to here holds everything committed at fresh_ns */
    uint64_t fresh_ns;
    uint64_t lag_index; /* committed at lag_ns but not yet applied; 0: none */
    uint64_t lag_ns;
};

/* See replication.h. */
struct replica_replication {
    bool loaded;
    bool proposing;          /* the entry that is being proposed writes the row */
    bool ancestors_archived; /* see store__seal_check_ancestors */
    uint64_t proposed_index; /* of this replica's latest proposal to change the row */
    struct global_group row; /* as of the applied index; zero: none, or not loaded */
};

struct replica_group {
    uint64_t committed;       /* highest index that is committed and locally durable */
    uint64_t reported;        /* the applied index that was reported to Paxos */
    uint64_t ids_loaded;      /* request ids are loaded up to this index */
    uint64_t prefetched;      /* the pages of entries up to this index were requested */
    uint64_t cold_until_ns;   /* until then, pages are requested when their entry arrives */
    uint64_t term_ballot;     /* own ballot while leading, otherwise 0 */
    uint64_t term_ns;         /* when term_ballot last changed */
    uint64_t term_ended_ns;   /* when the replica last stopped leading; 0: never */
    uint64_t campaign_ballot; /* ballot of the latest own campaign */
    bool announced;           /* the current leadership was pushed to memds */
    bool blocked;             /* the overlay is invalid: no writes until the whole log is applied */
    struct store_proposals *proposals; /* allocated on first use */
    struct tc_list flush_link;         /* in store_group.flush_waiting while proposals are queued */
    struct replica_log log;
    struct replica_time time;
    struct replica_staleness staleness;
    struct replica_replication replication;

    struct store_members members;
    bool degraded;            /* leader only: members are missing */
    bool excluded;            /* a newer committed configuration does not contain this replica */
    uint64_t leader_heard_ns; /* when the replica last heard a leader, or led */
    struct store_seal *seal;  /* NULL until the replica applies an entry that seals its log */
};

struct store_group {
    struct paxos_room *room;         /* working memory shared by the steps of all groups */
    struct tc_list flush_waiting;    /* replicas with queued proposals */
    bool appended;                   /* a replica has appended entries in this process */
    struct store_wire_out *wire_out; /* scratch space for one outgoing and one incoming message */
    struct store_wire_in *wire_in;
    struct paxos_entry *wire_entries;
    uint64_t clock_mono_ns; /* both clocks at the last store__check_clocks */
    uint64_t clock_wall_ns;
    uint64_t persist_time_ns; /* earliest time for the next store__hybrid_time_persist */
    size_t push_at;           /* index of the next replica whose partition is pushed to memds */
    struct store_fetches fetches;
    size_t tables_left;      /* records that the current push of tables has yet to send */
    struct tc_buf tables_at; /* key of the last table pushed to memds; empty: start at the first */
};

#endif
