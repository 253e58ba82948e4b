/* The upgrade target for the machines of `tercet init`. Packages are installed over ssh. Health
 * is also checked over ssh, because the admin ports listen only on localhost. */
#include "base/buf.h"
#include "cli/setup/plan.h"
#include "daemon/config/extra_nodes.h"
#include "env/posix/millis.h"
#include "upgrade.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    DAEMONS_MAX = 16, /* on one machine */
    COMMAND_BYTES = 512,
    HEALTH_TIMEOUT_S = 60,
};

extern char **environ;

/* Each extra storage node is a part of its own, so that only one replica is down at a time. */
struct part {
    const char *host;
    const char *extra_node; /* NULL for all other daemons of the machine */
};

struct target {
    const struct upgrade_machines_options *order;
    struct plan plan;
    struct part parts[PLAN_MACHINES_MAX + DAEMON_EXTRA_NODES];
};

static const char install_script[] =
    "set -e; f=/run/tercet-upgrade.deb; cat >$f; export DEBIAN_FRONTEND=noninteractive; "
    "apt-get install -y -qq --reinstall --allow-downgrades $f; rm $f";

/* For each configured daemon, print "== NODE" and the responses of /readyz and /metrics. The
 * script is enclosed in single quotes, so it must not contain any. */
static const char health_script[] =
    "bash -c '"
    "get() { (exec 3<>\"/dev/tcp/$1/$2\" && printf \"GET /$3 HTTP/1.1\\r\\nHost: localhost\\r\\n"
    "Connection: close\\r\\n\\r\\n\" >&3 && timeout 5 cat <&3) 2>&1; echo; }; "
    "while IFS=\"= \" read -r key value; do case $key in "
    "node) node=$value;; "
    "admin-listen) host=${value%:*}; host=${host#[}; host=${host%]}; echo \"== $node\"; "
    "get $host ${value##*:} readyz; get $host ${value##*:} metrics;; "
    "esac; done </etc/tercet/tercet.conf'";

/* ---- one command on one machine */

static pid_t spawn_ssh(const struct target *t, const char *host, const char *script,
                       const char *input, int out) {
    char command[COMMAND_BYTES], who[PLAN_HOST_BYTES + 8];
    snprintf(command, sizeof command, "exec %s \"$@\"", t->order->ssh);
    snprintf(who, sizeof who, "root@%s", host);
    const char *const argv[] = {"sh", "-c", command, "sh", who, script, NULL};
    posix_spawn_file_actions_t files;
    pid_t pid = 0;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, input, O_RDONLY, 0);
    posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, out, STDERR_FILENO);
    if (posix_spawn(&pid, "/bin/sh", &files, NULL, (char *const *)(uintptr_t)argv, environ) != 0)
        pid = 0;
    posix_spawn_file_actions_destroy(&files);
    return pid;
}

/* Read until the end of the output. False: the deadline came first. */
static bool read_output(int fd, uint64_t deadline_ms, struct tc_buf *text) {
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    for (uint64_t now_ms; (now_ms = posix_mono_ms()) < deadline_ms;) {
        char part[16384];
        if (poll(&readable, 1, (int)(deadline_ms - now_ms)) <= 0)
            continue;
        ssize_t got = read(fd, part, sizeof part);
        if (got <= 0)
            return true;
        tc_buf_append(text, part, (size_t)got);
    }
    return false;
}

/* Run a script on a machine, and store its NUL-terminated output in ret_text. Returns false if
 * it failed or timed out. */
static bool run_remote(const struct target *t, const char *host, const char *script,
                       const char *input, uint64_t timeout_s, struct tc_buf *ret_text) {
    int ends[2], status = 0;
    tc_buf_clear(ret_text);
    if (pipe2(ends, O_CLOEXEC) != 0) {
        tc_buf_append(ret_text, "no pipe", sizeof "no pipe");
        return false;
    }
    pid_t pid = spawn_ssh(t, host, script, input, ends[1]);
    close(ends[1]);
    if (pid > 0 && !read_output(ends[0], posix_mono_ms() + timeout_s * 1000, ret_text)) {
        (void)kill(pid, SIGKILL);
        tc_buf_printf(ret_text, "\nssh did not finish within %" PRIu64 " s", timeout_s);
    }
    close(ends[0]);
    tc_buf_append_u8(ret_text, 0);
    return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

/* Use the last nonempty line of the output as the reason. */
static void keep_last_line(const char *host, struct tc_buf *text,
                           char ret_why[UPGRADE_REASON_BYTES]) {
    char *at = (char *)text->data;
    size_t len = strlen(at);
    while (len > 0 && (at[len - 1] == '\n' || at[len - 1] == '\r'))
        at[--len] = '\0';
    const char *line = strrchr(at, '\n');
    snprintf(ret_why, UPGRADE_REASON_BYTES, "%.100s: %.200s", host, line ? line + 1 : at);
}

/* ---- the target */

static const char *part_name(void *user, size_t part) {
    const struct target *t = user;
    return t->parts[part].extra_node ? t->parts[part].extra_node : t->parts[part].host;
}

static bool replace_part(void *user, size_t part, bool back, char ret_why[UPGRADE_REASON_BYTES]) {
    const struct target *t = user;
    struct tc_buf text = {0};
    const struct part *p = &t->parts[part];
    char script[sizeof install_script + 64];
    /* Only the services of the extra nodes end with a digit. */
    snprintf(script, sizeof script, "%s; systemctl restart \"tercet@%s.service\"", install_script,
             p->extra_node ? p->extra_node : "*[!0-9]");
    bool done = run_remote(t, p->host, script, back ? t->order->back : t->order->package,
                           t->order->ssh_timeout_s, &text);
    if (!done)
        keep_last_line(p->host, &text, ret_why);
    tc_buf_deinit(&text);
    return done;
}

/* text is the output of health_script for one daemon, beginning with "NODE" and a newline. */
static bool is_healthy(const char *host, const char *text, char ret_why[UPGRADE_REASON_BYTES]) {
    size_t node = strcspn(text, "\r\n");
    const char *response = text + node + (text[node] != '\0');
    bool ready = strncmp(response, "HTTP/1.1 200", 12) == 0;
    bool healthy = ready && upgrade_is_fully_replicated(response);
    const char *body = strstr(response, "\r\n\r\n");
    body = body ? body + 4 : "does not respond";
    if (!healthy)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.*s on %.100s: %.*s",
                 (int)(node < 64 ? node : 64), text, host, (int)strcspn(body, "\r\n"),
                 ready ? "groups that it leads lack replicas" : body);
    return healthy;
}

/* Check every daemon of one machine. */
static bool check_machine(const struct target *t, const char *host, struct upgrade_figures *figures,
                          char ret_why[UPGRADE_REASON_BYTES]) {
    struct tc_buf text = {0};
    uint64_t timeout_s =
        t->order->ssh_timeout_s < HEALTH_TIMEOUT_S ? t->order->ssh_timeout_s : HEALTH_TIMEOUT_S;
    bool healthy = run_remote(t, host, health_script, "/dev/null", timeout_s, &text);
    char *at = strstr((char *)text.data, "== ");
    if (!healthy || at == NULL) {
        keep_last_line(host, &text, ret_why);
        healthy = false;
    }
    for (size_t i = 0; at && i < DAEMONS_MAX; i++) {
        char *next = strstr(at + 3, "\n== ");
        if (next)
            *next++ = '\0';
        if (figures)
            upgrade_figures_add(&figures[i], at + 3);
        healthy = healthy && is_healthy(host, at + 3, ret_why);
        at = next;
    }
    tc_buf_deinit(&text);
    return healthy;
}

static enum upgrade_state check_health(void *user, size_t latest, struct upgrade_figures *figures,
                                       char ret_why[UPGRADE_REASON_BYTES]) {
    const struct target *t = user;
    bool healthy = true;
    (void)latest; /* systemd restarts a daemon that exits */
    for (size_t i = 0; i < t->plan.count && (healthy || figures); i++)
        healthy = check_machine(t, t->plan.machines[i].host,
                                figures ? &figures[i * DAEMONS_MAX] : NULL, ret_why) &&
                  healthy;
    return healthy ? UPGRADE_HEALTHY : UPGRADE_NOT_YET;
}

/* The extra nodes come first, because clients do not notice if one of them fails to start. */
static void add_parts(struct target *t, size_t machine, size_t *count) {
    const char *host = t->plan.machines[machine].host;
    for (size_t i = 0; i < plan_extra_node_count(&t->plan, machine); i++)
        t->parts[(*count)++] = (struct part){host, daemon_extra_node(i)};
    t->parts[(*count)++] = (struct part){.host = host};
}

int upgrade_machines(const struct upgrade_machines_options *o) {
    struct target *t = calloc(1, sizeof *t);
    struct upgrade_target target = {.user = t,
                                    .poll_ms = 1000,
                                    .name = part_name,
                                    .replace = replace_part,
                                    .check = check_health};
    int code = 2;
    t->order = o;
    if (access(o->package, R_OK) != 0 || access(o->back, R_OK) != 0)
        fprintf(stderr, "tercet upgrade: there is no file %s\n",
                access(o->package, R_OK) != 0 ? o->package : o->back);
    else if (plan_load_existing(o->directory, &t->plan)) {
        for (size_t i = 0; i < t->plan.count; i++)
            if (upgrade_is_selected(o->only, t->plan.machines[i].host))
                add_parts(t, i, &target.count);
        target.figures_count = t->plan.count * DAEMONS_MAX;
        if (target.count > 0)
            code = upgrade_run(&target, o->watch_s);
        else
            fprintf(stderr, "tercet upgrade: %s has no machine '%s'\n", o->directory, o->only);
    }
    free(t);
    return code;
}
