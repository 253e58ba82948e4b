/* The machines of `tercet init` as what `tercet upgrade run` replaces: each gets a package over
 * ssh, and its daemons are asked there, because their admin ports are for that machine alone. */
#include "base/buf.h"
#include "cli/setup/plan.h"
#include "cli/local/process.h"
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
    LOOK_TIMEOUT_S = 60,
};

extern char **environ;

struct target {
    const struct upgrade_machines_order *order;
    struct plan plan;
    size_t parts[PLAN_MACHINES_MAX]; /* which of the machines each part is */
};

static const char install_script[] =
    "set -e; f=/run/tercet-upgrade.deb; cat >$f; export DEBIAN_FRONTEND=noninteractive; "
    "apt-get install -y -qq --reinstall --allow-downgrades $f; rm $f; "
    "systemctl restart \"tercet@*\"";

/* For each daemon of the configuration "== NODE" and its two answers. Single quotes stand around
 * it.
 */
static const char look_script[] =
    "bash -c '"
    "get() { (exec 3<>\"/dev/tcp/$1/$2\" && printf \"GET /$3 HTTP/1.1\\r\\nHost: localhost\\r\\n"
    "Connection: close\\r\\n\\r\\n\" >&3 && timeout 5 cat <&3) 2>&1; echo; }; "
    "while IFS=\"= \" read -r key value; do case $key in "
    "node) node=$value;; "
    "admin-listen) host=${value%:*}; host=${host#[}; host=${host%]}; echo \"== $node\"; "
    "get $host ${value##*:} readyz; get $host ${value##*:} metrics;; "
    "esac; done </etc/tercet/tercet.conf'";

/* ---- one command on one machine */

static pid_t start(const struct target *t, const char *host, const char *script, const char *input,
                   int out) {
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
    for (uint64_t now_ms; (now_ms = process_now_ms()) < deadline_ms;) {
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

/* Blocks. What it prints replaces ret_text, NUL-terminated. False: it failed or timed out. */
static bool run_there(const struct target *t, const char *host, const char *script,
                      const char *input, uint64_t timeout_s, struct tc_buf *ret_text) {
    int ends[2], status = 0;
    tc_buf_clear(ret_text);
    if (pipe2(ends, O_CLOEXEC) != 0) {
        tc_buf_append(ret_text, "no pipe", sizeof "no pipe");
        return false;
    }
    pid_t pid = start(t, host, script, input, ends[1]);
    close(ends[1]);
    if (pid > 0 && !read_output(ends[0], process_now_ms() + timeout_s * 1000, ret_text)) {
        (void)kill(pid, SIGKILL);
        tc_buf_printf(ret_text, "\nssh did not finish within %" PRIu64 " s", timeout_s);
    }
    close(ends[0]);
    tc_buf_append_u8(ret_text, 0);
    return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

/* The last line that says something. */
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

static const char *name(void *user, size_t part) {
    const struct target *t = user;
    return t->plan.machines[t->parts[part]].host;
}

static bool replace(void *user, size_t part, bool back, char ret_why[UPGRADE_REASON_BYTES]) {
    const struct target *t = user;
    struct tc_buf text = {0};
    bool done =
        run_there(t, name(user, part), install_script, back ? t->order->back : t->order->package,
                  t->order->ssh_timeout_s, &text);
    if (!done)
        keep_last_line(name(user, part), &text, ret_why);
    tc_buf_deinit(&text);
    return done;
}

/* text: what look_script printed of one daemon, "NODE\n" first. */
static bool is_whole(const char *host, const char *text, char ret_why[UPGRADE_REASON_BYTES]) {
    size_t node = strcspn(text, "\r\n");
    const char *answer = text + node + (text[node] != '\0');
    bool ready = strncmp(answer, "HTTP/1.1 200", 12) == 0;
    bool whole = ready && upgrade_copies_whole(answer);
    const char *body = strstr(answer, "\r\n\r\n");
    body = body ? body + 4 : "does not answer";
    if (!whole)
        snprintf(ret_why, UPGRADE_REASON_BYTES, "%.*s on %.100s: %.*s",
                 (int)(node < 64 ? node : 64), text, host, (int)strcspn(body, "\r\n"),
                 ready ? "groups that it leads lack copies" : body);
    return whole;
}

/* Every daemon of one machine. */
static bool look_there(const struct target *t, const char *host, struct upgrade_figures *figures,
                       char ret_why[UPGRADE_REASON_BYTES]) {
    struct tc_buf text = {0};
    uint64_t timeout_s =
        t->order->ssh_timeout_s < LOOK_TIMEOUT_S ? t->order->ssh_timeout_s : LOOK_TIMEOUT_S;
    bool whole = run_there(t, host, look_script, "/dev/null", timeout_s, &text);
    char *at = strstr((char *)text.data, "== ");
    if (!whole || at == NULL) {
        keep_last_line(host, &text, ret_why);
        whole = false;
    }
    for (size_t i = 0; at && i < DAEMONS_MAX; i++) {
        char *next = strstr(at + 3, "\n== ");
        if (next)
            *next++ = '\0';
        if (figures)
            upgrade_figures_add(&figures[i], at + 3);
        whole = whole && is_whole(host, at + 3, ret_why);
        at = next;
    }
    tc_buf_deinit(&text);
    return whole;
}

static enum upgrade_state look(void *user, size_t latest, struct upgrade_figures *figures,
                               char ret_why[UPGRADE_REASON_BYTES]) {
    const struct target *t = user;
    bool whole = true;
    (void)latest; /* systemd starts again what ends */
    for (size_t i = 0; i < t->plan.count && (whole || figures); i++)
        whole = look_there(t, t->plan.machines[i].host, figures ? &figures[i * DAEMONS_MAX] : NULL,
                           ret_why) &&
                whole;
    return whole ? UPGRADE_WHOLE : UPGRADE_NOT_YET;
}

int upgrade_machines(const struct upgrade_machines_order *o) {
    struct target *t = calloc(1, sizeof *t);
    struct upgrade_target target = {
        .user = t, .look_ms = 1000, .name = name, .replace = replace, .look = look};
    int code = 2;
    t->order = o;
    if (access(o->package, R_OK) != 0 || access(o->back, R_OK) != 0)
        fprintf(stderr, "tercet upgrade: there is no file %s\n",
                access(o->package, R_OK) != 0 ? o->package : o->back);
    else if (plan_load_existing(o->folder, &t->plan)) {
        for (size_t i = 0; i < t->plan.count; i++)
            if (upgrade_meant(o->only, t->plan.machines[i].host))
                t->parts[target.count++] = i;
        target.figures_count = t->plan.count * DAEMONS_MAX;
        if (target.count > 0)
            code = upgrade_run(&target, o->watch_s);
        else
            fprintf(stderr, "tercet upgrade: %s has no machine '%s'\n", o->folder, o->only);
    }
    free(t);
    return code;
}
