/* The parameters of ReplicaUpdates, and the description of a replica. */
#ifndef TC_ROUTER_API_REPLICAS_H
#define TC_ROUTER_API_REPLICAS_H

#include "router/api/api_op.h"

#define API_STRETCHED_CLUSTER_TEXT                                                                 \
    "for strong consistency across sites, use one cluster whose zones are the sites"

enum {
    API_CONSISTENCY_STRONG = 2, /* of api_update_table.consistency */
};

/* Both structures have only their read member. Either may be NULL. */
struct api_read_override {
    struct api_throughput *throughput;
    struct api_on_demand *on_demand;
};
struct api_replica_index {
    struct tc_slice name;
    struct api_read_override reads;
};
struct api_replica_action {
    struct tc_slice region;
    struct api_read_override reads;
    struct api_list indexes; /* api_replica_index */
    struct tc_slice kms_key;
    unsigned table_class;
    unsigned disassociation_mode; /* has only one value */
};
/* After validation, a request has one of these, with one action. */
struct api_replica_update {
    struct api_replica_action *create, *update, *del, *disassociate;
};

extern const struct api_shape api_shape_replica_update;
bool api_check_replica_updates(struct api_decoder *d, const struct api_update_table *in);

/* The values in which a replica's table or index differs from the local one, or else 0. */
struct api_replica_reads {
    const char *index;
    uint64_t read_units, max_read_units;
};
struct api_replica_description {
    const char *region, *status;
    const char *failure, *table_class; /* omitted if empty */
    const char *kms_key;               /* omitted if NULL */
    struct api_replica_reads reads;
    struct api_replica_reads *indexes;
    size_t index_count;
};

#endif
