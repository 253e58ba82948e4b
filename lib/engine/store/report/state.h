/* State that the report submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_REPORT_STATE_H
#define TC_ENGINE_STORE_REPORT_STATE_H

#include "base/buf.h"
#include "engine/store/request/state.h"
#include "engine/system/census.h"

struct replica_report {
    uint64_t digest;      /* this replica's contribution to store_report.digest_sum */
    struct tc_buf info;   /* cached packed ReplicaInfo of an idle replica */
    uint64_t info_digest; /* digest and consumed capacity when it was cached */
    uint64_t info_use_mu;
    struct replica_use activity_use; /* request.use at the last store_take_activity */
    uint64_t census;        /* its packed state in store_report.census; 0: not listed yet */
    uint64_t census_inputs; /* hash of the values from which that state was computed */
    struct replica_journal *journal; /* system group only; see changes.h */
    uint64_t leaderless_ns;          /* when the replica became leaderless; 0: a leader is known */
    bool had_leader;                 /* a leader was known at some time in this process */
    bool reported_leaderless;
    bool reported_leads;
};

struct store_report {
    uint64_t digest_sum;
    struct census_feed census;
    uint64_t watched_ns;  /* time of the last store_watch scan */
    uint64_t info_ns;     /* when a busy node last sent its full NodeInfo */
    uint64_t activity_ns; /* time of the last store_take_activity; 0 if none */
};

#endif
