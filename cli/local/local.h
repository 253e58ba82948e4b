/* Declarations shared by the files of `tercet local`. Errors go to standard error. */
#ifndef TC_CLI_LOCAL_LOCAL_H
#define TC_CLI_LOCAL_LOCAL_H

#include "layout.h"

enum {
    DRAIN_TIMEOUT_MS = 10000,
};

struct template_options;

/* The flags of DynamoDB Local. */
struct local_dynamodb_flags {
    const char *port;
    const char *db_path;
    const char *cors;
    bool in_memory;
    bool shared_db;
    bool delay_transient_statuses;
    bool optimize_db;
    bool disable_telemetry;
    bool help;
    bool version;
    bool is_any_given;
};

/* NULL means that the option was not given. */
struct local_options {
    const char *data;
    const char *port;
    const char *archive;
    const char *nodes_per_zone;
    const char *store_threads;
    const char *listen;
    const char *regions;
    const char *region;
    const char *root_key;
    const char *implied_data; /* the directory that DynamoDB Local's flags select */
    const char *account_id;
    struct template_options *templates; /* needed only by up and reset */
    bool test;
    bool console;
    bool is_temporary;
    bool exit_with_parent;
    bool delete_tables;
    struct local_dynamodb_flags dynamodb;
    bool no_encryption;
    bool foreground;
    bool fresh;
    bool json;
};

/* The clusters that a command applies to: one, or all regions in their order. */
struct local_clusters {
    struct layout at[LAYOUT_REGIONS_MAX];
    size_t count;
};

/* Get the directory to which a subcommand applies, or NULL for the default one. For `up` of a test
 * cluster, this may create a temporary one and set o->is_temporary. Returns false after printing an
 * error. */
bool local_choose_directory(const char *verb, struct local_options *o, const char **ret_data);
/* Set l->data and l->bin, and create the directory `wanted` (NULL: the default directory). */
bool local_set_paths(struct layout *l, const char *wanted);
/* Load the stored layout or create a new one. Options override it, unless the cluster is
 * running. */
bool local_load_layout(struct layout *l, const struct local_options *o);
/* Resolve a path like realpath. Returns false if it does not exist or is too long. */
bool local_resolve(const char *path, char ret[LAYOUT_PATH_BYTES_MAX]);
/* Load the existing cluster in `data` (NULL: the default directory), and lock it until this process
 * exits. Returns false after printing an error, which is the case for a test cluster. */
bool local_open_locked(struct layout *l, const char *data);
/* Like local_open_locked, but create the cluster if there is none. The options also apply to an
 * existing cluster if it is stopped. Nothing is saved until local_prepare is called. */
bool local_open_or_create(struct layout *l, const struct local_options *o);

/* Start every daemon that is not running, and wait until the clusters are ready. Returns the exit
 * status. */
int local_up(struct local_clusters *all, const struct local_options *o);
/* Create the directories and write cluster.conf. */
bool local_prepare(const struct layout *l);
/* Return true for a console whose port another program uses. The cluster then runs without it,
 * because earlier releases did not need that port. */
bool local_is_left_out(const struct layout *l, const struct layout_daemon *d);
/* Start the given daemons, except those that are running or left out. Returns the exit status. */
int local_start(const struct layout *l, const struct layout_daemon *daemons, size_t count);

/* Stop all daemons. Returns the exit status, which is 0 if none is left running. */
int local_stop_all(const struct layout *l);
/* This also deletes the files of a temporary cluster. */
int local_stop_clusters(const struct local_clusters *all);
/* Stop the cluster and delete its files. Other files in the directory are kept. */
bool local_delete_cluster(const struct layout *l);

/* Reset test clusters. Returns the exit status. */
int local_reset(const struct local_clusters *all, const struct local_options *o);

/* Print how to use the clusters, as text or as one line of JSON. */
void local_print_greeting(const struct local_clusters *all, const struct local_options *o,
                          uint64_t took_ms);

/* Enter foreground mode. Call this before starting any daemon. It blocks SIGTERM and SIGINT, so
 * that they stay pending until the command checks for them. */
void local_foreground_begin(void);
/* Return true if SIGTERM or SIGINT is pending. */
bool local_foreground_is_stopping(void);
/* Supervise the daemons, restarting any that exit. When SIGTERM or SIGINT arrives, stop them all.
 * Returns the exit status. */
int local_foreground_run(const struct local_clusters *all, bool json);

#endif
