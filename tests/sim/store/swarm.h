/* The swarm of a seed: its sizes, timers and load, and which faults are enabled ("swarm
 * testing"). */
#ifndef TC_SIM_STORE_SWARM_H
#define TC_SIM_STORE_SWARM_H

#include "engine/store/store.h"
#include "sim/kit/net.h"

enum world_fault {
    FAULT_POWER,   /* one node loses power */
    FAULT_KILL,    /* one process dies */
    FAULT_ALL,     /* every node loses power */
    FAULT_PAUSE,   /* one process is suspended while its clock keeps running */
    FAULT_CUT,     /* one node is cut off: inbound, outbound or both */
    FAULT_LINK,    /* one link is cut in one direction */
    FAULT_HEAL,    /* all links are restored */
    FAULT_SLOW,    /* one disk is slow for a while */
    FAULT_DISK,    /* a read, write or sync fails, or the disk is full */
    FAULT_ROT,     /* a bit flips on the victim's disk */
    FAULT_TREE,    /* an operator has a B-tree reinstalled on the victim */
    FAULT_ARCHIVE, /* the archive is unreachable for a while */
    FAULT_WALL,    /* a wall clock jumps */
    FAULT_DRAIN,   /* one node transfers its leaderships */
    FAULT_KINDS,
};

struct world_swarm {
    uint32_t nodes;
    uint32_t groups;
    uint32_t clients;
    uint32_t keys;
    uint32_t victim; /* the only node whose disk may rot */
    struct sim_net_options net;
    struct store_options store;
    uint64_t safety_ns;
    uint64_t fault_every_ns; /* mean interval */
    uint64_t think_ns;       /* longest pause of a client between requests */
    uint64_t batch_min_ns;
    uint64_t batch_max_ns;
    uint64_t job_max_ns;
    uint64_t compaction_max_ns; /* of one step */
    uint64_t read_max_ns;
    uint32_t value_bytes_max;
    uint64_t stale_max_ns; /* maximum staleness of eventually consistent reads */
    int32_t drift_ppm;     /* maximum error of a clock's rate */
    bool faults[FAULT_KINDS];
    /* Membership changes: there are spare nodes, disks are lost permanently, and replicas and
     * leaderships move. */
    bool reshape;
    uint32_t heals_per_node;
    bool strands;            /* once, the last storage replica of a group is left far behind */
    bool full_disks;         /* disks fill up and get space again */
    bool slow_disks;         /* disks stay slow until their stores ask to be drained */
    bool missing_replica;    /* one group starts without one of its replicas */
    uint32_t splits;         /* splits left to request */
    uint64_t split_every_ns; /* mean interval */
    uint32_t merges;         /* merges left to request */
    bool merging;            /* the run has merges */
    /* The second group's table has a global index, which has its own group (workload/index.c). */
    bool indexed;
    uint64_t index_at_ns;  /* when the index is added to the table; 0: it exists from the start */
    bool clocks;           /* the wall clock of one node is hours or years wrong (faults/clock.c) */
    bool outages;          /* all clocks leap by days or weeks while all nodes are down */
    uint32_t format_level; /* active format level */
    bool epochs_change;    /* members or schemas change, so clients learn epochs from responses */
    bool moves;            /* nodes restart at other addresses */
    bool versions;         /* nodes sometimes run the previous version (node/messages.h) */
    bool captures;         /* schemas have captures, and the logs are read (workload/capture.h) */
    bool derived_rows; /* tables have a local index and expiry times, and their schemas change */
    uint64_t rotate_every_ns; /* 0: the stores never encrypt (node/keys.h) */
    bool starts_plain;        /* the first rotation is a migration */
};

struct world_swarm world_swarm_draw(uint64_t seed);
/* Add encryption, unless the format level is too low for it. */
void world_swarm_encrypt(struct world_swarm *s);

#endif
