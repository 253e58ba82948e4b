/* store, inside: what one replica holds. Files that change a part of it have headers of their own,
 * which say what that part means. */
#ifndef TC_ENGINE_STORE_REPLICA_STATE_H
#define TC_ENGINE_STORE_REPLICA_STATE_H

#include "base/list.h"
#include "core/bucket/bucket.h"
#include "core/index/index.h"
#include "core/paxos/paxos.h"
#include "engine/btree/btree.h"
#include "engine/store/replica/dedup.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/wait.h"

#include "proto/storage.pb-c.h"

struct store;
struct index_schema;
struct store_ahead;
struct store_txn;
struct fair_meter;

enum {
    STORE_SCRUB_MARKS_MAX = 4,              /* marked indices whose content vector is kept */
    STORE_AUX_LOCALS_MAX = INDEX_LOCAL_MAX, /* local indexes of a table, which never change */
};

enum replica_state {
    REPLICA_OK,
    REPLICA_DAMAGED,    /* the B-tree is not to be trusted; waits for a snapshot */
    REPLICA_INSTALLING, /* a snapshot is coming in */
    REPLICA_LOG,        /* a log replica: it holds no B-tree, and never leads or serves */
    REPLICA_BUILDING,   /* a child of a split or merge: its B-tree is being made */
    REPLICA_LOST,       /* what it promised is lost: it must be replaced, and says nothing */
};

/* A follower's way to a new leader. */
enum election_turn {
    ELECTION_NONE,
    ELECTION_PAUSES, /* its leader's node may come back: no tick before election_ns */
    ELECTION_WAITS,  /* for its turn: no tick */
    ELECTION_LOOKS,  /* for a leader */
};

/* A unit of the log that paxos waits for, and the lsn at which it is durable. */
struct store_unit {
    uint64_t seq;
    uint64_t lsn;
};

/* Proposals taken in since the last flush; their indices are already given. */
struct store_proposals {
    struct paxos_proposal items[PAXOS_PROPOSALS_MAX];
    size_t count;
    uint64_t bytes;
};

/* Addresses and stores of members by replica_id; see members.h. */
struct store_members {
    Tercet__Pb__Member **items; /* owned */
    size_t count;
};

/* The content vector of a replica at a marked index. */
struct scrub_mark {
    uint64_t index;
    uint64_t chain;
    uint64_t item_count;
    uint8_t *sums; /* owned; those that are not 0, each as u16 place, u64 value */
    size_t sum_count;
};

/* Rows of the B-tree that are no items of clients; see aux.h. */
struct store_aux {
    uint64_t count;
    uint64_t bytes; /* keys and values */
    uint64_t outbox_count;
    struct store_aux_local { /* rows of one local index, in the order in which they were met */
        uint8_t id;
        uint64_t count;
        uint64_t bytes;
    } locals[STORE_AUX_LOCALS_MAX];
    size_t local_count;
    bool uncounted; /* locals are not known: an older version's stamp */
};

/* Why a replica is kept out of its group; see members/rollback.h. The numbers are stored. */
enum replica_fence {
    FENCE_NONE = 0,
    FENCE_ROLLED_BACK = 1, /* this store is an old copy: the leader replaces the replica */
    FENCE_DIVERGED = 2,    /* a member voted as an old copy: kept until an operator decides */
};

struct replica {
    struct store *store;
    uint64_t group_id;
    uint32_t replica_id;
    Tercet__Pb__CreateReplicaRequest *desc; /* owned; partition kept at the newest known */
    struct paxos *paxos;                    /* NULL: REPLICA_LOST */
    struct paxos_status status;             /* after the last step */
    uint64_t deadline_ns;
    size_t heap_at;             /* place in the heap of deadlines; 0: none */
    struct tc_list active_link; /* in store.due.active */
    uint64_t active_until_ns;
    enum election_turn election; /* see election.h */
    bool election_first;
    bool election_lost;   /* its last turn brought no leader */
    uint64_t election_ns; /* PAUSES: until then; LOOKS: since */
    struct tc_list election_link;
    struct store_unit *units; /* not yet durable, oldest first */
    size_t unit_count;
    size_t unit_cap;
    uint64_t durable_seq;
    struct tc_list flush_link;         /* in store.flush_waiting while proposals wait */
    struct store_proposals *proposals; /* NULL until the first */
    struct btree *tree;                /* never NULL while state is REPLICA_OK */
    enum replica_state state;
    char damage[128]; /* why, in words */
    enum replica_fence fence;
    uint32_t absent_members; /* rolled back: a bit for each member whose store lacks the group */
    bool lacks_archived;     /* it leads, and the archive's end is not in its log */
    /* The archive has taken an entry beyond unproven_index, the end of the log when the replica
     * started or lost its fence (0: not set yet). It then holds this side of any divergence. */
    bool archive_follows;
    uint64_t unproven_index;

    struct paxos_mark applied; /* what the B-tree holds */
    uint64_t reported;         /* what paxos was told of it */
    uint64_t committed;        /* committed and durable here */
    uint64_t noted;            /* request ids of the log are known up to here */
    uint64_t fresh_ns;         /* at that time all is applied that a leader had committed */
    uint64_t lag_index;        /* committed by a leader at lag_ns, not applied yet; 0: none */
    uint64_t lag_ns;
    uint64_t hlc_ns;          /* new entries are later than this; see group/hybrid_time.h */
    uint64_t applied_time_ns; /* highest hybrid time up to applied.index; 0: unknown */
    bool reported_regression; /* an entry whose time did not rise was logged */
    uint64_t applied_hlc_ns;  /* of the newest WRITE applied in this process; 0: none */
    uint64_t term_ballot;     /* own ballot while leading, else 0 */
    uint64_t term_ns;         /* when that began */
    uint64_t term_ended_ns;   /* the last one it led; 0: none */
    uint64_t fill_ticket;     /* the newest that was issued (request/fill.c); 0: none */
    uint64_t fill_ballot;     /* the term in which it is valid */
    uint64_t campaign_ballot; /* newest own ballot of a campaign */
    bool stalled;             /* apply waits for a checkpoint to free memory */
    bool blocked;             /* pipeline state is not known: no evaluation until it is applied */
    bool restarting;          /* an installed snapshot began the log anew; its base is logged */
    uint64_t unread_index;    /* an entry that could not be read, for the next tick; 0: none */
    bool hand_over;           /* an entry could not be read: somebody else had better lead */
    uint64_t hand_over_ns;    /* not again before */
    uint64_t disk_stay_ns;    /* not given away because of the disk before */
    bool announced;           /* this term's leadership was pushed to memds */

    uint64_t leaderless_ns; /* no leader is known since then; 0: one is. See watch.c */
    bool had_leader;        /* in this process */
    bool reported_leaderless;
    bool reported_leads;

    uint64_t made_ns;     /* here, in this process */
    uint64_t digest;      /* its part of store.digest_sum */
    struct tc_buf info;   /* packed, as it was last told while nothing went on; see info.c */
    uint64_t info_digest; /* its digest then, and its use */
    uint64_t info_use_mu;

    struct index_schema *schema; /* in force here; NULL: none. Borrows from desc */
    bool schema_unknown;         /* there is one that cannot be read here */
    struct store_aux aux;        /* at applied.index */
    struct expire_state {
        uint64_t next_s; /* no expiry row that counts is due before; 0: not known */
        uint64_t retry_ns;
        uint64_t mark_ns; /* of an index: this leader's hybrid time was in second mark_s then */
        uint64_t mark_s;
    } expire;
    struct store_outbox *outbox; /* a leader's: what is pending for global indexes; NULL: nothing */

    struct store_members members; /* everybody known to be, or to have been, of this group */
    struct store_heal *heal;      /* a leader's change of members; NULL until the first look */
    bool is_short;                /* a leader: members are missing; counted in due.shorts */
    bool restive;                 /* a leader: a member has fallen silent, not for long yet */
    uint64_t leader_heard_ns;     /* a leader was heard then, or this one led */
    uint64_t lookup_ns;           /* alone for long: it asks about its group next */
    uint64_t lookups;             /* how often: another node each time */
    bool excluded;                /* a newer committed configuration is without it */
    uint32_t live_logs;           /* a leader: voters that answer, itself included */

    struct store_overlay overlay;
    struct store_dedup dedup;
    struct store_waits waits;

    struct checkpoint_state {
        bool running;
        bool wanted;
        uint64_t retry_ns;  /* the disk was full: not before */
        uint64_t last_ns;   /* when the last one began */
        uint64_t log_bytes; /* applied since */
        uint64_t durable;   /* index of the newest durable one */
        uint64_t reported;  /* what paxos was told of it */
    } checkpoint;
    struct trim_state {
        uint64_t index; /* to be dropped from the log once lsn is durable; 0: none */
        uint64_t lsn;
    } trim;
    struct archive_state {
        struct tc_list link;  /* in store.offers: to be asked for an offer */
        uint64_t archived;    /* answered by the archiver or told by the leader */
        bool offered;         /* one offer is out */
        bool is_short;        /* ... of few entries, which may be stored with other groups' */
        bool asked;           /* the archiver's end is known in this term */
        uint64_t next_ns;     /* no look before */
        uint64_t ask_ns;      /* no question before */
        uint64_t since_ns;    /* when the oldest entry that is not archived was first seen */
        uint64_t late_index;  /* a leader: an entry that is not archived, committed by late_ns */
        uint64_t late_ns;     /* 0: all is */
        uint32_t lost_count;  /* offers without an answer, one after the other */
        uint64_t until_index; /* the first entry that was not archived when somebody asked ... */
        uint64_t until_ms;    /* ... and its time */
        uint64_t wanted; /* archive up to here without waiting: a scrub compares at this index */
        uint64_t verify_first;
        uint64_t verify_last;
        uint64_t restore_index;     /* archived entries up to here are wanted; 0: none */
        uint64_t restore_from;      /* ... and from here on next */
        uint64_t restore_ns;        /* not asked for before */
        struct paxos_mark rejected; /* the archive's end, if this leader's log does not have it */
        uint32_t refused_count;     /* pages that the core refused, one after the other */
        bool forks;                 /* the next entries replace a line that was given up */
        bool reading;               /* the offer that is out asks for them */
        char problem[192];
    } archive;
    struct store_lost_quorum *lost_quorum; /* an operator asked; NULL: nobody did */
    struct scrub_mark *marks;              /* ring of STORE_SCRUB_MARKS_MAX; NULL until the first */
    size_t mark_next;
    struct snapshot_send *sends; /* one per receiving replica, linked */
    struct snapshot_take *take;  /* a snapshot coming in */
    uint64_t ask_ns;             /* when a damaged replica asks for one next */
    struct bucket reads; /* the partition's capacity; in force only where the flag says so */
    struct bucket writes;
    bool limits_reads;
    bool limits_writes;
    bool over_rate;       /* much of a bucket's reserve was gone when it was charged last */
    struct replica_use {  /* served by this replica since it was opened */
        uint64_t read_mu; /* capacity, in milli-units */
        uint64_t write_mu;
        uint64_t refused_reads; /* by its bucket, or for a crowded node */
        uint64_t refused_writes;
        uint64_t refused_by_node;  /* of these two */
        uint64_t refused_by_table; /* in routers, as they told for Contributor Insights */
    } use;
    struct replica_asked { /* see request/load.h */
        uint64_t look_ns;
        uint64_t read_mu; /* of use, then, with what was refused */
        uint64_t write_mu;
        uint64_t requests; /* since then */
        uint32_t load;     /* permille of what a partition gives */
        uint32_t steady;   /* the same over a minute */
        uint64_t warm_ns;  /* when that was above STORE_LOAD_COLD last */
    } asked;
    uint32_t promised_reads; /* even part of the table's provisioned units; see request/crowd.h */
    uint32_t promised_writes;
    struct fair_meter *crowd;      /* NULL: nothing is short */
    struct store_load *load;       /* NULL: it is not busy */
    struct store_insight *insight; /* NULL: nobody wants to know its keys */
    size_t jobs_out;               /* jobs that hold pointers into this replica */
    bool unwanted;         /* it is to be deleted once they are done: they had better end soon */
    struct store_txn *txn; /* a leader's memory of transactions; NULL: there were none */
    uint64_t txn_term;     /* in which it looked for rows of earlier ones */
    struct store_ahead *ahead; /* halves made before a split; NULL: none */
    struct store_seal *seal;   /* from the entry that seals its log on; see split.h */
    uint64_t seal_index;       /* a SPLIT or MERGE that this process proposed, and its ballot */
    uint64_t seal_ballot;
    bool building;  /* a child: its B-tree is at the worker */
    bool may_begin; /* a child whose first ballot is still this process's to use, once */
};

#endif
