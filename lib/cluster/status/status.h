/* The health of a cluster, as `tercet status` and the console show it.
 *
 *   gather.c    lists the daemons and requests their reports (proto/health.proto)
 *   checks.c    turns the reports into findings; it does no I/O
 *   rules.c     the checks that need only one daemon's report
 *   rates.c     those among them that concern failing or slow requests
 *   diagnosis.h reduces the findings to an effect on clients and its causes
 *   summary.h   the figures that describe the whole cluster */
#ifndef TC_CLUSTER_STATUS_STATUS_H
#define TC_CLUSTER_STATUS_STATUS_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "cluster/status/deployment.h"
#include "cluster/status/diagnosis.h"
#include "proto/health.pb-c.h"
#include "proto/region.pb-c.h"

enum {
    STATUS_NAME_BYTES = 129,
    STATUS_TEXT_BYTES = 512,
};

#define STATUS_NO_CAUSE SIZE_MAX

/* What is known about a daemon that has sent no report. */
enum status_contact {
    STATUS_UNREACHABLE, /* nothing comes back from its address */
    STATUS_STOPPED,     /* nothing listens there */
    STATUS_HUNG,        /* it accepts TCP connections */
    STATUS_DISPLACED,   /* another daemon responds there */
    STATUS_CUT_OFF,     /* it is unreachable, but storage nodes get heartbeats from its machine */
    STATUS_RUNNING,     /* it works, but rejects or ignores this process */
};

struct status_daemon {
    char role[STATUS_NAME_BYTES]; /* "storage" */
    char node[STATUS_NAME_BYTES]; /* the address, if the name is unknown */
    char zone[STATUS_NAME_BYTES]; /* may be empty */
    char address[300];
    tc_err err;                      /* why there is no report */
    Tercet__Pb__HealthReply *report; /* NULL: it did not respond */
    enum status_contact contact;
};

/* What to do about a finding. `alert` names the matching rule in docs/alerts, or is "". */
struct status_advice {
    const char *alert;
    const char *action;
    const char *runbook; /* a path in the repository */
};

struct status_finding {
    bool is_problem; /* otherwise a warning, which leaves the exit status 0 */
    struct status_advice advice;
    char text[STATUS_TEXT_BYTES];
    const struct status_daemon *daemon; /* the one that it concerns, or NULL */
    size_t cause;    /* an index into the diagnosis; STATUS_NO_CAUSE for a warning */
    bool is_symptom; /* otherwise the text of the cause says the same */
};

struct status {
    const char *cluster;
    bool is_local;    /* started by `tercet local up` */
    bool is_complete; /* `daemons` covers every role, not only the storage nodes */
    bool is_console;  /* the advice is for a user of the console, not of `tercet status` */
    double now_s;     /* Unix time */
    struct deployment deployment;
    double certificate_end_s; /* when this process's RPC certificate expires; 0 without TLS */
    struct status_daemon *daemons;
    size_t daemon_count;
    /* The groups on the stores that respond. They are counted only if a store seems missing. */
    size_t groups, leaderless_groups;
    Tercet__Pb__ReplicatorStatus *replication; /* in `arena`; NULL if no replicator responded */
    struct tc_arena arena;
    /* Problems come first, with likely root causes at the front. Warnings follow. */
    struct status_finding *findings;
    size_t finding_count;
    struct status_diagnosis diagnosis;
};

struct rpc;

void status_expect(struct status *s, const char *role, const char *node, const char *zone,
                   const char *address);
/* Expect the daemons of a file (cluster/status/listing.h), resolving "dns+" names. On failure, a
 * sentence is appended to `ret_why`. Errors: TC_ENOTFOUND (no such file), TC_EIO, TC_EINVAL,
 * TC_ELIMIT */
TC_MUST_USE tc_err status_expect_listed(struct status *s, const char *path, struct tc_buf *ret_why);
/* Expect a storage node at this address, unless a daemon is already expected there. */
void status_expect_store(struct status *s, const char *address);
/* Request the reports of all daemons whose `err` is TC_OK, concurrently, and merge the addresses
 * that belong to one daemon. Then find out what has happened to the others. Blocks. */
void status_request_reports(struct status *s, struct rpc *rpc, uint32_t deadline_ms);
/* Add the findings and the diagnosis. No daemon may be added afterwards. */
void status_check(struct status *s);
void status_check_reports(struct status *s);
void status_deinit(struct status *s);

/* Append a zeroed daemon. The result is valid until the next call. */
struct status_daemon *status_add_daemon(struct status *s);
void status_add(struct status *s, bool is_problem, const struct status_advice *advice,
                const char *format, ...) __attribute__((format(printf, 4, 5)));
size_t status_problem_count(const struct status *s);

struct status_count {
    size_t expected, responding, ready;
};
/* Count the daemons that have `role` in `zone`, or in all zones if `zone` is NULL. */
struct status_count status_count(const struct status *s, const char *role, const char *zone);

/* One metric, aggregated over all daemons that report it. All fields are zero if no daemon does. */
struct status_range {
    size_t count;
    double min, max, sum;
    const char *max_node;
};
struct status_range status_range(const struct status *s, const char *metric);
/* Return true if a router runs in test mode. */
bool status_is_test(const struct status *s);
/* Return the earliest expiry time among the daemon's certificates, as Unix time, or 0 if the daemon
 * has no certificate. */
double status_certificate_end_s(const struct status_daemon *d);

#endif
