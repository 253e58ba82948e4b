/* The load of each service, and advice on what to scale. It is derived from the daemons' reports,
 * without I/O.
 *
 * A daemon's saturation is the share of time in which its busiest thread ran or waited for a CPU,
 * or the share of its CPU limit that it used, whichever is greater. Time spent waiting for other
 * daemons does not count, so a slow service does not make its clients look saturated. A storage
 * node that rejects requests for lack of capacity is fully saturated. */
#ifndef TC_CLUSTER_STATUS_LOAD_H
#define TC_CLUSTER_STATUS_LOAD_H

#include "cluster/status/deployment.h"
#include "cluster/status/status.h"
#include "daemon/kinds.h"

#define LOAD_SATURATED 0.85

/* NAN means that a figure is not known. */
struct load_service {
    const char *role;
    size_t instances;  /* that responded */
    double saturation; /* of the busiest instance, from 0 to 1; NAN for background services */
    const char *busiest_node;
    double cpu_cores, memory_bytes; /* of all instances together */
};

/* What limits the saturated service. */
enum load_limit {
    LOAD_NONE,
    LOAD_INSTANCES, /* it has too few */
    LOAD_MACHINE,   /* its machine has no spare CPU */
    LOAD_PARTITION, /* most of a store's work is for one partition */
    LOAD_IMBALANCE, /* other instances have room */
    LOAD_DISK,      /* reads wait for the disk */
};

struct load_advice {
    enum load_limit limit; /* if LOAD_NONE, the other fields are zero */
    const char *role, *node;
    char text[STATUS_TEXT_BYTES];
    char action[STATUS_TEXT_BYTES + DEPLOYMENT_TEXT_BYTES];
    struct deployment_text command; /* adds an instance; empty if that would not help */
};

/* The strings point into the status. */
struct load {
    struct load_service services[DAEMON_KIND_COUNT];
    size_t service_count;
    struct load_advice advice; /* for the one service that limits the cluster most */
};

struct load load_assess(const struct status *s);
/* Return the command that adds an instance of a role. It is empty if the deployment has none. */
struct deployment_text load_add_command(const struct status *s, const char *role);
/* Write the member "load" of the current object (cluster/emit). */
void load_emit(const struct status *s);

#endif
