/* State that the request submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_REQUEST_STATE_H
#define TC_ENGINE_STORE_REQUEST_STATE_H

#include "base/buf.h"
#include "base/list.h"
#include "core/bucket/bucket.h"
#include "core/fair/capacity.h"
#include "core/fair/fair.h"

/* Totals since the replica was opened. */
struct replica_use {
    uint64_t read_mu; /* consumed capacity in milli-units */
    uint64_t write_mu;
    uint64_t throttled_reads; /* by the partition's bucket or by node overload */
    uint64_t throttled_writes;
    uint64_t throttled_by_node;  /* of both counts, those caused by node overload */
    uint64_t throttled_by_table; /* as reported by routers for Contributor Insights */
};

/* Requested capacity, including throttled requests; see load.h. */
struct replica_demand {
    uint64_t sampled_ns;
    uint64_t read_mu; /* totals at sampled_ns */
    uint64_t write_mu;
    uint64_t requests;   /* since sampled_ns */
    uint32_t load;       /* in permille of one partition's limit */
    uint64_t steady_ppm; /* the load averaged over a minute, in millionths */
    uint64_t warm_ns;    /* when that average was last at or above STORE_LOAD_COLD */
};

/* See capture.h. */
struct replica_capture {
    bool loaded;
    struct capture_row *row; /* as of the applied index; NULL: none, or not loaded */
    uint64_t proposed_index; /* of this replica's latest proposal to change the row */
};

struct replica_request {
    struct replica_capture capture;
    struct bucket reads; /* the partition's limits; enforced only if the flags below are set */
    struct bucket writes;
    bool limits_reads;
    bool limits_writes;
    bool over_rate; /* much of a bucket's burst reserve was used up at the last charge */
    struct replica_use use;
    struct replica_demand demand;
    uint32_t provisioned_reads; /* this partition's even share of the table's units */
    uint32_t provisioned_writes;
    size_t parked_count;
    size_t queued_count;
    struct fair_meter *meter;       /* NULL unless a node is overloaded */
    struct store_load *load;        /* NULL unless the partition is busy */
    struct store_insight *insights; /* NULL unless Contributor Insights samples its keys */
};

/* See overload.h. */
struct store_overload {
    struct fair fair;
    struct fair_capacity capacity;
    uint64_t at_ns;     /* time of the last adjustment */
    uint64_t waited_ns; /* shortest queueing delay since then; UINT64_MAX: no request */
    uint64_t round_ns;  /* duration of the round in progress; included in busy_ns */
    uint64_t busy_ns;   /* time spent on requests and messages since at_ns */
    uint64_t busy;      /* utilization over a minute, in millionths */
    size_t table_count; /* with requests, while `limiting` is set */
    bool limiting;      /* partitions are being rate-limited */
};

struct store_request {
    struct store_overload overload;
    size_t insight_rings; /* allocated sample rings; see insights.h */
    uint64_t insight_sweep_ns;
    struct tc_buf changes; /* of the entry that is being built; see capture.h */

    /* See park.h. */
    struct store_parked *running; /* the request whose handler is running, or NULL */
    bool resumed;                 /* that request was parked before */
    struct tc_list parked;        /* by deadline */
    size_t queued_bytes;          /* of those that have not started */
    size_t parked_count;          /* of the others */
    size_t parked_bytes;
    struct store_parked *spare;
};

#endif
