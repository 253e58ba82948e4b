/* The life cycle that all daemons share. services/canary/main.c is a short example.
 *
 *   struct daemon d = {0};
 *   int code = 0;
 *   if (!daemon_setup(&d, &spec, argc, argv, &code))   options, log, signals, metrics; no threads
 *       return code;                                   also after --help and similar flags
 *   ... start the daemon's own components ...
 *   if (daemon_serve(&d) == TC_OK)                     starts the admin endpoint, sends READY=1
 *       daemon_wait(&d);                               blocks until SIGTERM or SIGINT
 *   daemon_drain(&d);                                  /readyz starts to fail, sends STOPPING=1
 *   ... stop the daemon's own components ...
 *   return daemon_teardown(&d);                        logs why the daemon exits
 *
 * The flags --help, --version, --check-config, --list-options and --list-metrics ("verbs") print
 * their result and exit.
 *
 * Threads: daemon_setup blocks the signals before any thread exists. Call daemon_wait on the main
 * thread.
 */
#ifndef TC_DAEMON_DAEMON_H
#define TC_DAEMON_DAEMON_H

#include "daemon/admin.h"
#include "daemon/config/reload.h"
#include "daemon/log.h"
#include "daemon/metrics.h"
#include "daemon/metrics/history.h"
#include "daemon/options.h"
#include "daemon/process/scheduling.h"

#define DAEMON_COMMON_OPTIONS(X)                                                                   \
    X(STRING, config, "", 0, 4096, "file",                                                         \
      "configuration file with one `key = value` option per line")                                 \
    X(STRING, cluster, "local", 1, 64, "name",                                                     \
      "name of the cluster; connections from other clusters are rejected")                         \
    X(STRING, node, "", 0, 64, "name", "unique name of this node; if empty, DAEMON-ZONE is used")  \
    X(STRING, zone, "a", 1, 32, "name", "failure domain (availability zone) of this node")         \
    X(ADDRS, rpc_listen, "127.0.0.1:0", 1, 1, "host:port",                                         \
      "address on which this daemon accepts connections from other daemons")                       \
    X(ADDRS, admin_listen, "127.0.0.1:0", 1, 1, "host:port",                                       \
      "address of the HTTP admin endpoint, which serves /livez, /readyz, /metrics, /status and "   \
      "/log-level")                                                                                \
    X(STRING, data, "", 0, 4096, "directory", "directory in which this node stores its files")     \
    X(STRING, log_level, "info", 4, 5, "level", "log level: error, warn, info or debug")           \
    X(STRING, log_format, "logfmt", 4, 6, "format", "log format: logfmt or json")

#define DAEMON_TLS_OPTIONS(X)                                                                      \
    X(STRING, tls_cert, "", 0, 4096, "PEM file",                                                   \
      "certificate that this node presents to other daemons, both as server and as client")        \
    X(STRING, tls_key, "", 0, 4096, "PEM file", "private key of --tls-cert")                       \
    X(STRING, tls_ca, "", 0, 4096, "PEM file",                                                     \
      "CA certificate that signs every node's certificate; set --tls-cert, --tls-key and "         \
      "--tls-ca together")                                                                         \
    X(STRING, tls_server_name, "", 0, 127, "name",                                                 \
      "name that other daemons' certificates must contain; if empty, the host name in their "      \
      "address is used")

DAEMON_OPTIONS(daemon_common_options, "Common", DAEMON_COMMON_OPTIONS)
DAEMON_OPTIONS(daemon_tls_options, "TLS between daemons", DAEMON_TLS_OPTIONS)

struct daemon;

/* A component that only some daemons link, with its own options and metrics. */
struct daemon_extension {
    struct daemon_option_table options;
    void *options_values;
    struct daemon_metric_table metrics;
    void *metrics_values;
    /* Called by daemon_setup after parsing. On failure, append a line that says what to change. */
    tc_err (*open)(struct daemon_extension *e, struct daemon *d, struct tc_buf *ret_problem);
    tc_err (*start)(struct daemon_extension *e); /* called by daemon_serve */
    void (*close)(struct daemon_extension *e);   /* also called if `open` failed or never ran */
};

struct daemon_spec {
    const char *name;                   /* "canary" for the binary tercet-canary */
    const char *summary;                /* one sentence for --help */
    const char *example;                /* example arguments for --help; may be NULL */
    struct daemon_option_table options; /* the daemon's own options; may be empty */
    void *options_values;
    struct daemon_metric_table metrics; /* may be empty */
    void *metrics_values;
    struct daemon_metric_table shared_metrics; /* of a library such as daemon/rpc; may be empty */
    void *shared_metrics_values;
    struct daemon_extension *extension; /* may be NULL */
    /* Validate rules that involve several options, after parsing. On failure, append one line that
     * says what to change. */
    tc_err (*check)(void *user, struct tc_buf *ret_problem);
    bool (*ready)(void *user, struct tc_buf *ret_why); /* must be thread-safe */
    void (*status)(void *user, struct tc_buf *ret_json);
    /* Called on any thread when /metrics or `tercet status` reads the metrics; may be NULL. */
    void (*on_metrics_read)(void *user);
    /* On SIGHUP the options are parsed again. Those named in `live` (NULL-terminated, such as
     * "credentials") take their new values, so only the main thread may read them. The daemon logs
     * which changes took effect and which need a restart. Then `reload`, if not NULL, applies the
     * new values and rereads changed files. */
    const char *const *live;
    void (*reload)(void *user);
    bool serves_requests; /* on the request path; other daemons run at lower priority
                             (daemon_sched_mark_background) */
    bool keeps_files;     /* the daemon uses --data */
    void *user;
};

struct daemon {
    struct daemon_spec spec;
    struct daemon_common_options common;
    struct daemon_tls_options tls;
    struct daemon_options options;
    struct daemon_log *log;
    struct daemon_metrics *metrics;
    struct daemon_admin *admin;
    char node[128]; /* common.node, or the default */
    int argc;
    char **argv;
    bool stop_signaled; /* a signal requested the stop */
    int draining;       /* atomic */
    int stop_requested; /* atomic */
    int wake_fd;
    void (*on_wake)(void *user); /* run by daemon_wait after daemon_wake; may be NULL */
    void *on_wake_user;
    pthread_mutex_t metrics_lock;  /* held while metrics are exported */
    struct daemon_history history; /* accessed only by the main thread */
    struct daemon_sched sched;
};

/* Parse the options and set up the log, signals and metrics. Returns false if the process should
 * exit with *ret_code: 0 after handling a flag such as --help, or 2 after reporting a bad
 * option. */
bool daemon_setup(struct daemon *d, const struct daemon_spec *spec, int argc, char **argv,
                  int *ret_code);
/* Start the admin endpoint and send READY=1 to systemd. Failures are logged. */
TC_MUST_USE tc_err daemon_serve(struct daemon *d);
void daemon_wait(struct daemon *d);
/* Make daemon_wait return, because a component has failed permanently. Thread-safe. */
void daemon_request_stop(struct daemon *d);
/* Make daemon_wait call on_wake. Thread-safe. */
void daemon_wake(struct daemon *d);
/* Return whether the daemon is ready. Append the reason to ret_why and the metrics to ret_metrics.
 * Call this from the on_wake callback. */
bool daemon_report(struct daemon *d, struct tc_buf *ret_why, struct tc_buf *ret_metrics);
/* Parse the options again without applying them; ret_changes->waiting lists those that differ. Call
 * from on_wake. */
void daemon_compare_options(struct daemon *d, struct daemon_reload *ret_changes);
void daemon_drain(struct daemon *d);
/* Stop the admin endpoint, so that the data its callbacks read can be freed. daemon_teardown also
 * does this. */
void daemon_serve_end(struct daemon *d);
/* Stop the admin endpoint, free everything and return the exit code (0). If no signal requested the
 * stop, the last log line repeats the most recent error as the reason. */
int daemon_teardown(struct daemon *d);

/* Send one sd_notify(3) datagram to $NOTIFY_SOCKET. Does nothing if that variable is unset. */
void daemon_notify(const char *state);

#endif
