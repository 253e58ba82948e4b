#include "daemon/daemon.h"
#include "daemon/listen.h"

#include "base/assert.h"
#include "base/checksum.h"
#include "daemon/config/check.h"
#include "daemon/config/reload.h"
#include "daemon/metrics/process_metrics.h"
#include "daemon/process/crashes.h"
#include "daemon/process/file_limit.h"
#include "daemon/worker.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum {
    DAEMON_LIVE_MAX = 16
};

static const char *const verbs[] = {
    "--help", "-h", "--version", "--check-config", "--list-options", "--list-metrics", NULL};

static const char *find_verb(int argc, char **argv) {
    for (int i = 1; i < argc; i++)
        for (const char *const *v = verbs; *v; v++)
            if (strcmp(argv[i], *v) == 0)
                return *v;
    return NULL;
}

static void print_out(struct tc_buf *text) {
    fwrite(text->data, 1, text->len, stdout);
    tc_buf_deinit(text);
}

static void print_help(const struct daemon *d) {
    struct tc_buf text = {0};
    tc_buf_printf(&text, "tercet-%s: %s\n\nusage: tercet-%s [options]\n", d->spec.name,
                  d->spec.summary, d->spec.name);
    if (d->spec.example)
        tc_buf_printf(&text, "   e.g. tercet-%s %s\n", d->spec.name, d->spec.example);
    tc_buf_append_str(&text,
                      "\nAn option can be set on the command line (--rpc-listen ADDR), in the\n"
                      "environment (TERCET_RPC_LISTEN=ADDR) or in the --config file\n"
                      "(rpc-listen = ADDR), in that order of precedence.\n\n");
    daemon_options_help(&d->options, &text);
    tc_buf_append_str(
        &text, "Flags that print a result and exit:\n"
               "  --check-config    validate the options and the addresses, directories and\n"
               "                    files that they name; exit with 0 if valid, 2 if not\n"
               "  --list-options    list the options as a tab-separated table\n"
               "  --list-metrics    list the metrics with their units, labels and descriptions\n"
               "  --version, --help\n"
               "\nSignals: SIGTERM and SIGINT drain and stop the daemon. SIGHUP reloads the\n"
               "options and the files that they name; the log shows what changed and what\n"
               "needs a restart.\n");
    print_out(&text);
}

static void add_metrics(const struct daemon *d, struct daemon_metrics *m) {
    daemon_metrics_add(m, d->spec.metrics, d->spec.metrics_values);
    daemon_metrics_add(m, d->spec.shared_metrics, d->spec.shared_metrics_values);
    if (d->spec.extension)
        daemon_metrics_add(m, d->spec.extension->metrics, d->spec.extension->metrics_values);
}

static void list_metrics(const struct daemon *d) {
    struct daemon_metrics *m = daemon_metrics_new();
    struct tc_buf text = {0};
    add_metrics(d, m);
    daemon_metrics_list(m, &text);
    daemon_process_metrics_list(&text);
    print_out(&text);
    daemon_metrics_free(m);
}

/* Run a verb that does not need valid options. Returns false for --check-config. */
static bool run_verb(const struct daemon *d, const char *verb) {
    struct tc_buf text = {0};
    if (strcmp(verb, "--check-config") == 0)
        return false;
    if (strcmp(verb, "--version") == 0)
        printf("tercet-%s %s\n", d->spec.name, daemon_version());
    else if (strcmp(verb, "--list-options") == 0) {
        daemon_options_list(&d->options, &text);
        print_out(&text);
    } else if (strcmp(verb, "--list-metrics") == 0)
        list_metrics(d);
    else
        print_help(d);
    return true;
}

static bool wants_json(const struct daemon *d) {
    return strcasecmp(d->common.log_format, "json") == 0;
}

static tc_err check_common(struct daemon *d) {
    struct tc_buf *problem = &d->options.problem;
    enum daemon_log_level level;
    const struct daemon_tls_options *tls = &d->tls;
    if (daemon_log_parse_level(d->common.log_level, &level) != TC_OK) {
        tc_buf_append_str(problem, "--log-level must be error, warn, info or debug");
        return TC_EINVAL;
    }
    if (strcasecmp(d->common.log_format, "logfmt") != 0 && !wants_json(d)) {
        tc_buf_append_str(problem, "--log-format must be logfmt or json");
        return TC_EINVAL;
    }
    int given = (tls->tls_cert[0] != 0) + (tls->tls_key[0] != 0) + (tls->tls_ca[0] != 0);
    if (given != 0 && given != 3) {
        tc_buf_append_str(problem, "--tls-cert, --tls-key and --tls-ca: set all three or none");
        return TC_EINVAL;
    }
    return TC_OK;
}

static tc_err parse_options(struct daemon *d, int argc, char **argv) {
    extern char **environ;
    TC_TRY(daemon_options_parse(&d->options, argc, argv, environ, verbs));
    TC_TRY(check_common(d));
    if (d->common.node[0] != '\0')
        snprintf(d->node, sizeof d->node, "%s", d->common.node);
    else
        snprintf(d->node, sizeof d->node, "%s-%s", d->spec.name, d->common.zone);
    if (d->spec.extension)
        TC_TRY(d->spec.extension->open(d->spec.extension, d, &d->options.problem));
    return d->spec.check ? d->spec.check(d->spec.user, &d->options.problem) : TC_OK;
}

/* The signals are blocked before any thread exists, so that only daemon_wait receives them. */
static void block_signals(sigset_t *ret_set) {
    sigemptyset(ret_set);
    sigaddset(ret_set, SIGTERM);
    sigaddset(ret_set, SIGINT);
    sigaddset(ret_set, SIGHUP);
    pthread_sigmask(SIG_BLOCK, ret_set, NULL);
    signal(SIGPIPE, SIG_IGN);
}

/* Before the log exists, which is the case for --check-config, warnings go to standard error. */
static void report_ignored_options(const struct daemon *d) {
    const char *text = (const char *)d->options.warnings.data;
    for (size_t at = 0, len; at < d->options.warnings.len; at += len + 1) {
        const char *end = memchr(text + at, '\n', d->options.warnings.len - at);
        len = (size_t)(end - (text + at));
        if (d->log)
            DAEMON_WARN(d->log, "an option is ignored: why=\"%.*s\"", (int)len, text + at);
        else
            fprintf(stderr, "tercet-%s: warning: %.*s\n", d->spec.name, (int)len, text + at);
    }
}

static void log_mismatch(void *log, const char *what) {
    DAEMON_ERROR(log,
                 "checksum mismatch: data=\"%s\" help=\"the data was discarded; check the memory "
                 "and the network, see docs/runbooks/checksum-mismatch.md\"",
                 what);
}

static void set_up_parts(struct daemon *d) {
    sigset_t set;
    enum daemon_log_level level = DAEMON_LOG_INFO;
    block_signals(&set);
    TC_IGNORE(daemon_log_parse_level(d->common.log_level, &level)); /* validated earlier */
    d->log = daemon_log_new(2, wants_json(d), level);
    tc_checksum_set_reporter(log_mismatch, d->log);
    d->metrics = daemon_metrics_new();
    add_metrics(d, d->metrics);
    pthread_mutex_init(&d->metrics_lock, NULL);
    d->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    TC_ASSERT(d->wake_fd >= 0);
}

/* For --check-config: find the problems with this machine that would make a start fail. */
static tc_err check_machine(struct daemon *d) {
    struct tc_buf warning = {0};
    tc_err err =
        daemon_check_machine(&d->options, d->spec.keeps_files, &d->options.problem, &warning);
    if (warning.len)
        fprintf(
            stderr,
            "tercet-%s: warning (the configuration may work later or on another machine): %.*s\n",
            d->spec.name, TC_SLICE_ARGS(tc_buf_slice(&warning)));
    tc_buf_deinit(&warning);
    return err;
}

static void close_extension(struct daemon *d) {
    if (d->spec.extension)
        d->spec.extension->close(d->spec.extension);
}

bool daemon_setup(struct daemon *d, const struct daemon_spec *spec, int argc, char **argv,
                  int *ret_code) {
    *d = (struct daemon){.spec = *spec, .argc = argc, .argv = argv, .wake_fd = -1};
    d->options.daemon = spec->name;
    daemon_options_add(&d->options, spec->options, spec->options_values);
    daemon_options_add(&d->options, daemon_common_options_table(), &d->common);
    daemon_options_add(&d->options, daemon_tls_options_table(), &d->tls);
    if (spec->extension)
        daemon_options_add(&d->options, spec->extension->options, spec->extension->options_values);
    const char *verb = find_verb(argc, argv);
    *ret_code = 0;
    if (verb && run_verb(d, verb)) {
        daemon_options_deinit(&d->options);
        return false;
    }
    tc_err err = parse_options(d, argc, argv);
    if (err == TC_OK && verb)
        err = check_machine(d);
    if (err != TC_OK) {
        fprintf(stderr, "tercet-%s: %.*s\n", spec->name,
                TC_SLICE_ARGS(tc_buf_slice(&d->options.problem)));
        *ret_code = 2;
    } else if (verb) {
        report_ignored_options(d);
        printf("tercet-%s: the configuration is %s\n", spec->name,
               d->options.warnings.len ? "usable, but some lines have no effect" : "fine");
    }
    if (err != TC_OK || verb) {
        close_extension(d);
        daemon_options_deinit(&d->options);
        return false;
    }
    if (!spec->serves_requests)
        daemon_sched_mark_background(&d->sched);
    daemon_sched_setup();
    (void)daemon_raise_file_limit();
    daemon_crashes_begin();
    set_up_parts(d);
    report_ignored_options(d);
    return true;
}

static bool is_ready(void *user, struct tc_buf *ret_why) {
    struct daemon *d = user;
    if (__atomic_load_n(&d->draining, __ATOMIC_RELAXED)) {
        tc_buf_append_str(ret_why, "draining");
        return false;
    }
    return d->spec.ready == NULL || d->spec.ready(d->spec.user, ret_why);
}

static void note_metrics_read(void *user) {
    const struct daemon *d = user;
    if (d->spec.on_metrics_read)
        d->spec.on_metrics_read(d->spec.user);
}

bool daemon_report(struct daemon *d, struct tc_buf *ret_why, struct tc_buf *ret_metrics) {
    note_metrics_read(d);
    pthread_mutex_lock(&d->metrics_lock);
    daemon_metrics_samples(d->metrics, /* with_gauges= */ true, ret_metrics);
    daemon_process_metrics_text(d->node, d->common.zone, ret_metrics);
    pthread_mutex_unlock(&d->metrics_lock);
    return is_ready(d, ret_why);
}

static void report_status(void *user, struct tc_buf *ret_json) {
    struct daemon *d = user;
    if (d->spec.status)
        d->spec.status(d->spec.user, ret_json);
}

/* Running without TLS is convenient at first and easy to forget once the network is shared. */
static void warn_if_unprotected(const struct daemon *d) {
    const char *address = d->common.rpc_listen.items[0];
    if (d->tls.tls_cert[0] || daemon_listen_is_local(address))
        return;
    DAEMON_WARN(d->log,
                "TLS is off, so anyone who can reach this address can read, change and delete all "
                "data: address=%s do=\"set --tls-cert, --tls-key and --tls-ca, which `tercet init` "
                "creates, or listen on 127.0.0.1\"",
                address);
}

tc_err daemon_serve(struct daemon *d) {
    struct daemon_admin_config c = {.listen = d->common.admin_listen.items[0],
                                    .node = d->node,
                                    .zone = d->common.zone,
                                    .metrics = d->metrics,
                                    .metrics_lock = &d->metrics_lock,
                                    .log = d->log,
                                    .ready = is_ready,
                                    .status = report_status,
                                    .on_metrics_read = note_metrics_read,
                                    .user = d};
    if (d->spec.extension)
        TC_TRY(d->spec.extension->start(d->spec.extension));
    tc_err err = daemon_admin_start(&c, &d->admin);
    if (err != TC_OK) {
        DAEMON_ERROR(d->log, "cannot start the admin endpoint: address=%s err=%s", c.listen,
                     tc_err_name(err));
        return err;
    }
    DAEMON_INFO(d->log,
                "started: daemon=%s node=%s zone=%s cluster=%s admin_port=%u version=\"%s\"",
                d->spec.name, d->node, d->common.zone, d->common.cluster,
                daemon_admin_port(d->admin), daemon_version());
    warn_if_unprotected(d);
    daemon_notify("READY=1");
    return TC_OK;
}

static void reload_options(struct daemon *d) {
    extern char **environ;
    struct daemon_reload r = {0};
    const char *old_level = d->common.log_level;
    const char *live[DAEMON_LIVE_MAX + 2] = {"log_level"};
    for (size_t i = 0; d->spec.live && d->spec.live[i]; i++) {
        TC_ASSERT(i < DAEMON_LIVE_MAX);
        live[i + 1] = d->spec.live[i];
    }
    if (daemon_options_reload(&d->options, d->argc, d->argv, environ, verbs, live, &r) != TC_OK) {
        DAEMON_ERROR(
            d->log,
            "reload failed because an option is invalid, keeping the current options: why=\"%.*s\"",
            TC_SLICE_ARGS(tc_buf_slice(&r.problem)));
        daemon_reload_deinit(&r);
        return;
    }
    enum daemon_log_level level;
    if (daemon_log_parse_level(d->common.log_level, &level) != TC_OK)
        DAEMON_ERROR(d->log, "unknown log level, keeping the current one: log_level=\"%s\"",
                     d->common.log_level);
    else if (d->common.log_level != old_level) /* otherwise keep a level set by PUT /log-level */
        daemon_log_set_level(d->log, level);
    if (r.changed.len == 0)
        tc_buf_append_str(&r.changed, "none");
    DAEMON_INFO(d->log, "options reloaded: changed=%.*s", TC_SLICE_ARGS(tc_buf_slice(&r.changed)));
    if (r.waiting.len)
        DAEMON_WARN(d->log, "changed options need a restart to take effect: options=%.*s",
                    TC_SLICE_ARGS(tc_buf_slice(&r.waiting)));
    daemon_reload_deinit(&r);
    report_ignored_options(d);
    if (d->spec.reload)
        d->spec.reload(d->spec.user);
}

void daemon_compare_options(struct daemon *d, struct daemon_reload *ret_changes) {
    extern char **environ;
    TC_IGNORE(daemon_options_reload(&d->options, d->argc, d->argv, environ, verbs, /* live= */ NULL,
                                    /* On failure, ret_changes->problem has the reason. */
                                    ret_changes));
}

/* Returns true if the daemon should stop. */
static bool handle_signal(struct daemon *d, int fd) {
    struct signalfd_siginfo info;
    if (read(fd, &info, sizeof info) != sizeof info)
        return false;
    if (info.ssi_signo != SIGHUP) {
        DAEMON_INFO(d->log, "stopping: signal=%u", info.ssi_signo);
        d->stop_signaled = true;
        return true;
    }
    reload_options(d);
    return false;
}

/* When each periodic task of daemon_wait is next due, in milliseconds of the monotonic clock. */
struct timers {
    uint64_t history_ms;
    uint64_t sched_ms;
};

/* Returns the milliseconds until the next task is due. */
static int run_timers(struct daemon *d, struct timers *t) {
    uint64_t now_ms = daemon_now_ns() / 1000000;
    if (now_ms >= t->history_ms) {
        pthread_mutex_lock(&d->metrics_lock);
        daemon_history_tick(&d->history, d->metrics);
        pthread_mutex_unlock(&d->metrics_lock);
        t->history_ms = now_ms + DAEMON_HISTORY_TICK_MS;
    }
    if (now_ms >= t->sched_ms) {
        int wait_ms = daemon_sched_update(&d->sched);
        t->sched_ms = wait_ms < 0 ? UINT64_MAX : now_ms + (uint64_t)wait_ms;
    }
    return (int)((t->sched_ms < t->history_ms ? t->sched_ms : t->history_ms) - now_ms);
}

void daemon_wait(struct daemon *d) {
    sigset_t set;
    struct timers timers = {0};
    eventfd_t wakes = 0;
    block_signals(&set);
    int fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    TC_ASSERT(fd >= 0);
    struct pollfd polls[] = {{.fd = fd, .events = POLLIN}, {.fd = d->wake_fd, .events = POLLIN}};
    while (!__atomic_load_n(&d->stop_requested, __ATOMIC_ACQUIRE)) {
        if (poll(polls, 2, run_timers(d, &timers)) < 0 && errno != EINTR)
            break;
        if (polls[0].revents != 0 && handle_signal(d, fd))
            break;
        if (eventfd_read(d->wake_fd, &wakes) == 0 && d->on_wake)
            d->on_wake(d->on_wake_user);
    }
    close(fd);
}

void daemon_wake(struct daemon *d) {
    (void)eventfd_write(d->wake_fd, 1); /* fails only if the counter is full, which also wakes */
}

void daemon_request_stop(struct daemon *d) {
    __atomic_store_n(&d->stop_requested, 1, __ATOMIC_RELEASE);
    daemon_wake(d);
}

void daemon_drain(struct daemon *d) {
    __atomic_store_n(&d->draining, 1, __ATOMIC_RELAXED);
    daemon_notify("STOPPING=1");
}

void daemon_serve_end(struct daemon *d) {
    daemon_admin_stop(d->admin);
    d->admin = NULL;
}

static void log_exit_reason(struct daemon *d) {
    char why[DAEMON_LOG_ERROR_BYTES_MAX], text[DAEMON_LOG_ERROR_BYTES_MAX + 16];
    daemon_log_last_error(d->log, why);
    snprintf(text, sizeof text, "ended: %s",
             why[0] ? why : "no signal was received and no error was logged");
    if (d->stop_signaled)
        DAEMON_INFO(d->log, "stopped");
    else
        daemon_log_text(d->log, DAEMON_LOG_ERROR, "ended", text);
}

int daemon_teardown(struct daemon *d) {
    daemon_serve_end(d);
    close_extension(d);
    log_exit_reason(d);
    daemon_crashes_end();
    daemon_history_deinit(&d->history);
    daemon_metrics_free(d->metrics);
    tc_checksum_set_reporter(NULL, NULL);
    daemon_log_free(d->log);
    daemon_options_deinit(&d->options);
    if (d->wake_fd >= 0)
        close(d->wake_fd);
    *d = (struct daemon){.wake_fd = -1};
    return 0;
}
