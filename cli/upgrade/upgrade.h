/* Declarations shared by the files of `tercet upgrade`. */
#ifndef TC_CLI_UPGRADE_UPGRADE_H
#define TC_CLI_UPGRADE_UPGRADE_H

#include "cli/local/layout.h"

enum {
    UPGRADE_REASON_BYTES = 320,
    UPGRADE_BASELINE_BYTES = 200,
    UPGRADE_VERSION_BYTES = 64,
    UPGRADE_WATCH_S_MAX = 3600,
};

struct upgrade_figures {
    double requests; /* requests that the routers completed */
    double failed;   /* those that failed with a server error */
    double probes;   /* requests that the canaries sent */
    double probes_failed;
    double probes_lost;    /* failed probes that got no response at all */
    double contradictions; /* reads that contradict an acknowledged write */
    double latency_s;      /* total latency of the successful probes */
    double responses;
    char version[UPGRADE_VERSION_BYTES]; /* of one daemon, with its commit; "" if unknown */
};

/* How the cluster behaved during one period before the upgrade. */
struct upgrade_baseline {
    uint64_t watch_s; /* length of that period, and of those that are compared with it */
    size_t daemons;   /* the target's figures_count */
    struct upgrade_figures figures;
};

/* ---- upgrade_run.c: upgrade one part at a time, and roll back if the cluster degrades */

enum upgrade_state {
    UPGRADE_HEALTHY, /* all daemons are ready and all groups fully replicated */
    UPGRADE_NOT_YET, /* not healthy yet; ret_why has the reason */
    UPGRADE_LOST,    /* waiting cannot help, as when the upgraded daemon has exited */
};

/* The cluster to upgrade, divided into "parts". A part is either one daemon of a local cluster or
 * one machine. */
struct upgrade_target {
    void *user;
    size_t count;         /* number of parts, which are upgraded in order */
    size_t figures_count; /* number of daemons that report metrics */
    uint64_t poll_ms;     /* polling interval while waiting for health */
    uint64_t dns_ms;      /* how long canaries may keep the old address of a replaced router */
    const char *(*name)(void *user, size_t part);
    /* Restart a part with the new programs, or with the old ones if `back` is set. */
    bool (*replace)(void *user, size_t part, bool back, char ret_why[UPGRADE_REASON_BYTES]);
    /* Check the cluster's health. `latest` is the part that was upgraded last, or SIZE_MAX. Unless
     * `figures` is NULL, the callback adds the daemons' metrics to its `figures_count` elements. */
    enum upgrade_state (*check)(void *user, size_t latest, struct upgrade_figures *figures,
                                char ret_why[UPGRADE_REASON_BYTES]);
};

/* Returns the exit status. */
int upgrade_run(const struct upgrade_target *t, uint64_t watch_s);

/* The following steps of upgrade_run do not use the target's parts. `latest` is passed to `check`.
 */

/* Wait up to two minutes until every daemon is ready and every group is fully replicated. */
bool upgrade_wait_until_healthy(const struct upgrade_target *t, size_t latest,
                                char ret_why[UPGRADE_REASON_BYTES]);
struct upgrade_baseline upgrade_measure_baseline(const struct upgrade_target *t, uint64_t watch_s);
/* Watch a healthy cluster and print its figures. Returns false if it has degraded. */
bool upgrade_watch(const struct upgrade_target *t, size_t latest,
                   const struct upgrade_baseline *baseline, char ret_why[UPGRADE_REASON_BYTES]);

/* ---- upgrade_check.c: those steps as commands, which return the exit status */
struct cluster;
int upgrade_print_baseline(const struct cluster *c, uint64_t watch_s);
/* If `baseline` is NULL, only wait until the cluster is healthy. */
int upgrade_check(const struct cluster *c, const struct upgrade_baseline *baseline);

/* ---- upgrade_local.c: upgrade a local cluster to the programs in l->bin */
struct upgrade_local_options {
    uint64_t watch_s; /* how long to watch after each daemon */
    const char *back; /* directory of the old programs; NULL: where each one runs from */
    const char *only; /* comma-separated names or kinds of daemons; NULL: all */
};
int upgrade_local(const struct layout *l, const struct upgrade_local_options *o);

/* ---- upgrade_machines.c: install a package on the machines of `tercet init` */
struct upgrade_machines_options {
    uint64_t watch_s;
    const char *directory; /* the directory that `tercet init` wrote */
    const char *package, *back;
    const char *ssh; /* run with the arguments root@HOST and a script */
    uint64_t ssh_timeout_s;
    const char *only; /* comma-separated hosts; NULL: all */
};
int upgrade_machines(const struct upgrade_machines_options *o);

/* Return true if `name` is in the comma-separated `list`, or if `list` is NULL. */
bool upgrade_is_selected(const char *list, const char *name);
/* Return false if the metrics show that a group led by this daemon lacks a replica. */
bool upgrade_is_fully_replicated(const char *metrics);

/* ---- upgrade_watch.c: detect whether the cluster has degraded */

/* Add the counters in one daemon's /metrics, and record its version. */
void upgrade_figures_add(struct upgrade_figures *f, const char *metrics);
/* Return the increase between two samples of one daemon. A restarted daemon counts from zero. */
struct upgrade_figures upgrade_figures_since(const struct upgrade_figures *before,
                                             const struct upgrade_figures *now);
/* Compare two periods. Returns true, with the reason in ret_why, if the second is worse. */
bool upgrade_worse(const struct upgrade_figures *before, const struct upgrade_figures *now,
                   char ret_why[UPGRADE_REASON_BYTES]);
/* Return true if lost probes, perhaps with slow responses, are all that makes the second period
 * worse. */
bool upgrade_has_only_lost_probes(const struct upgrade_figures *before, struct upgrade_figures now);

/* A script passes the baseline from one command to the next as a list of numbers. */
void upgrade_baseline_format(const struct upgrade_baseline *b,
                             char ret_text[UPGRADE_BASELINE_BYTES]);
bool upgrade_baseline_parse(const char *text, struct upgrade_baseline *ret_baseline);

#endif
