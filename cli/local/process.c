#include "process.h"

#include "base/assert.h"
#include "cli/commands.h"
#include "cli/common/connect.h"
#include "cli/common/root_key.h"
#include "env/posix/millis.h"
#include "local_keys.h"
#include "local_test_settings.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    VARIABLE_BYTES = 64,
    PATH_BYTES = LAYOUT_PATH_BYTES_MAX + 64,
    COMMAND_BYTES = 8192,
    HTTP_BYTES_MAX = 4 << 20,
    EXEC_TIMEOUT_MS = 10000,
    EXEC_POLL_NS = 100000,
};

static void pid_path(const struct layout *l, const struct layout_daemon *d, char *path) {
    snprintf(path, PATH_BYTES, "%s/run/%s.pid", l->data, d->node);
}

/* Read a process's NUL-separated arguments, and append another NUL. Returns their length, or 0
 * if there is no such process. */
static size_t command_line(pid_t pid, char text[COMMAND_BYTES]) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
    FILE *f = fopen(path, "r");
    if (f == NULL)
        return 0;
    size_t len = fread(text, 1, COMMAND_BYTES - 1, f);
    fclose(f);
    text[len] = '\0';
    return len;
}

/* An exiting process keeps its ports and files until the scheduler lets it finish, and near the
 * end it has no command line. It is therefore recognized by its name. A zombie holds nothing. */
static bool is_ending(pid_t pid) {
    char path[64], line[256], state = 'Z';
    unsigned long threads = 0, pending = 0, all = 0;
    bool named = false;
    snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
    FILE *f = fopen(path, "r");
    if (f == NULL)
        return false;
    while (fgets(line, sizeof line, f)) {
        named |= strncmp(line, "Name:\ttercet-", 13) == 0;
        if (strncmp(line, "State:\t", 7) == 0)
            state = line[7];
        if (strncmp(line, "Threads:\t", 9) == 0)
            threads = strtoul(line + 9, NULL, 10);
        if (strncmp(line, "SigPnd:\t", 8) == 0)
            pending = strtoul(line + 8, NULL, 16);
        if (strncmp(line, "ShdPnd:\t", 8) == 0)
            all = strtoul(line + 8, NULL, 16);
    }
    fclose(f);
    char text[COMMAND_BYTES];
    bool killed = ((pending | all) >> (SIGKILL - 1) & 1) != 0;
    return named && (state != 'Z' || threads > 1) && (killed || command_line(pid, text) == 0);
}

/* A daemon's command line includes its data directory. */
static bool is_daemon_process(pid_t pid, const struct layout *l, const struct layout_daemon *d) {
    char text[COMMAND_BYTES], want[PATH_BYTES];
    snprintf(want, sizeof want, "%s/%s", l->data, d->node);
    size_t len = command_line(pid, text);
    for (size_t at = 0; at < len; at += strlen(text + at) + 1)
        if (strcmp(text + at, want) == 0)
            return true;
    return false;
}

pid_t process_find(const struct layout *l, const struct layout_daemon *d) {
    char path[PATH_BYTES], text[32] = "";
    pid_path(l, d, path);
    FILE *f = fopen(path, "r");
    if (f == NULL)
        return 0;
    char *line = fgets(text, sizeof text, f);
    fclose(f);
    long pid = line ? strtol(text, NULL, 10) : 0;
    if (pid <= 1)
        return 0;
    return is_daemon_process((pid_t)pid, l, d) || is_ending((pid_t)pid) ? (pid_t)pid : 0;
}

bool process_is_ending(const struct layout *l, const struct layout_daemon *d) {
    pid_t pid = process_find(l, d);
    return pid != 0 && is_ending(pid);
}

bool process_is_current(const struct layout *l, const struct layout_daemon *d) {
    char text[COMMAND_BYTES];
    pid_t pid = process_find(l, d);
    size_t len = pid ? command_line(pid, text) : 0;
    struct layout_args args = {0};
    layout_args(l, d, &args);
    bool same = len == args.text.len && memcmp(text, args.text.data, len) == 0;
    layout_args_deinit(&args);
    return same;
}

static tc_err write_pid(const struct layout *l, const struct layout_daemon *d, pid_t pid) {
    char path[PATH_BYTES];
    pid_path(l, d, path);
    FILE *f = fopen(path, "w");
    if (f == NULL)
        return TC_EIO;
    fprintf(f, "%d\n", (int)pid);
    return fclose(f) == 0 ? TC_OK : TC_EIO;
}

/* Under SCHED_BATCH a woken thread does not preempt the thread that woke it. Messages are then
 * handled in batches, instead of costing a context switch each. A thread may override the
 * inherited policy, as the log writer does. */
static void use_batch_scheduling(void) {
    const struct sched_param none = {0};
    (void)sched_setscheduler(0, SCHED_BATCH, &none); /* a failure only costs CPU */
}

int process_run_in_session(int (*fn)(void *user), void *user) {
    (void)fflush(NULL);
    pid_t child = fork();
    if (child < 0)
        return 1;
    if (child == 0) {
        sigset_t none;
        sigemptyset(&none);
        (void)sigprocmask(SIG_SETMASK, &none, NULL); /* foreground mode blocks some signals */
        (void)setsid();
        use_batch_scheduling();
        int code = fn(user);
        (void)fflush(NULL);
        _exit(code);
    }
    int status = 0;
    while (waitpid(child, &status, 0) < 0)
        if (errno != EINTR)
            return 1;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

pid_t process_fork_dependent(void) {
    (void)fflush(NULL);
    const pid_t parent = getpid(), child = fork();
    if (child < 0)
        fprintf(stderr, "tercet: cannot start a process: %s\n", strerrordesc_np(errno));
    if (child == 0 && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent))
        _exit(1);
    return child;
}

struct variables {
    char scrubber[VARIABLE_BYTES], streams[VARIABLE_BYTES], autoadmin[VARIABLE_BYTES],
        account[VARIABLE_BYTES], root_key[PATH_BYTES];
    char key_id[VARIABLE_BYTES + SIGV4_KEY_ID_BYTES_MAX];
    char secret[VARIABLE_BYTES + SIGV4_SECRET_BYTES_MAX];
};

static void append_address(const char *name, const struct layout_daemon *d, char *variable,
                           struct tc_buf *list) {
    TC_ASSERT(d != NULL);
    snprintf(variable, VARIABLE_BYTES, "%s=127.0.0.1:%u", name, d->rpc_port);
    tc_buf_append(list, (const void *)&variable, sizeof variable);
}

static void append_key(const struct layout_daemon *d, struct variables *v, struct tc_buf *list) {
    struct local_key key;
    if (!(d->kind->needs & DAEMON_NEEDS_ACCESS_KEY) || !local_keys_first(&key))
        return;
    snprintf(v->key_id, sizeof v->key_id, "TERCET_ACCESS_KEY=%s", key.id);
    snprintf(v->secret, sizeof v->secret, "TERCET_SECRET_KEY=%s", key.secret);
    const char *both[] = {v->key_id, v->secret};
    tc_buf_append(list, (const void *)both, sizeof both);
}

static void append_test_settings(const struct layout *l, const struct layout_daemon *d,
                                 struct variables *v, struct tc_buf *list) {
    const bool holds[] = {[LOCAL_TEST_ALWAYS] = true,
                          [LOCAL_TEST_IF_TEMPORARY] = l->is_temporary,
                          [LOCAL_TEST_IF_NEW] = l->is_new};
    if (layout_is(d, DAEMON_ROUTER))
        append_address("TERCET_AUTOADMIN", layout_find(l, "autoadmin-a"), v->autoadmin, list);
    for (const struct local_test_setting *s = local_test_settings; s->variable; s++)
        if (layout_is(d, s->daemon) && holds[s->condition])
            tc_buf_append(list, (const void *)&s->variable, sizeof s->variable);
}

/* These settings are in the environment and not in flags, because an upgrade that is rolled back
 * starts programs that would reject the flags. The user's variables come later and override them.
 */
static void make_environment(const struct layout *l, const struct layout_daemon *d,
                             struct variables *v, struct tc_buf *ret_list) {
    append_key(d, v, ret_list);
    append_address("TERCET_SCRUBBER", layout_find(l, "scrubber-a"), v->scrubber, ret_list);
    append_address("TERCET_STREAMS", layout_find(l, "streams-a"), v->streams, ret_list);
    snprintf(v->root_key, sizeof v->root_key, CLI_ROOT_KEY_VARIABLE "=%s", layout_root_key(l));
    const char *others[] = {v->root_key, "TERCET_UNWATCHED_SLOWDOWN=10"};
    tc_buf_append(ret_list, (const void *)others, sizeof others);
    if (l->is_test)
        append_test_settings(l, d, v, ret_list);
    size_t count = 0;
    while (environ[count])
        count++;
    tc_buf_append(ret_list, (const void *)environ, count * sizeof environ[0]);
    /* The account cannot change, so it overrides the user's variable. */
    snprintf(v->account, sizeof v->account, "TERCET_ACCOUNT_ID=%s", l->account_id);
    const char *last[] = {l->account_id[0] ? v->account : NULL, NULL};
    tc_buf_append(ret_list, (const void *)last, sizeof last);
}

static tc_err spawn_daemon(const char *log, char *const argv[], char *const envp[],
                           pid_t *ret_pid) {
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attr;
    posix_spawn_file_actions_init(&files);
    posix_spawnattr_init(&attr);
    posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&files, 1, log, O_WRONLY | O_CREAT | O_APPEND, 0644);
    posix_spawn_file_actions_adddup2(&files, 1, 2);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETPGROUP); /* a new process group */
    int rc = posix_spawn(ret_pid, argv[0], &files, &attr, argv, envp);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attr);
    return rc == 0 ? TC_OK : rc == ENOENT ? TC_ENOTFOUND : TC_EIO;
}

static bool has_exited(pid_t child) {
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

/* posix_spawn returns before the kernel has given the child its name and its command line. Until
 * then, process_find may miss the daemon, which would be started again or reported as failed. */
static tc_err wait_for_exec(pid_t child, const struct layout *l, const struct layout_daemon *d) {
    const uint64_t until_ms = posix_mono_ms() + EXEC_TIMEOUT_MS;
    while (!is_daemon_process(child, l, d) && !has_exited(child)) {
        if (posix_mono_ms() >= until_ms) {
            (void)kill(child, SIGKILL); /* a later command could not find it to stop it */
            return TC_ETIMEOUT;
        }
        (void)nanosleep(&(struct timespec){.tv_nsec = EXEC_POLL_NS}, NULL);
    }
    return TC_OK;
}

tc_err process_start(const struct layout *l, const struct layout_daemon *d) {
    struct layout_args args = {0};
    layout_args(l, d, &args);
    TC_ASSERT(args.count > 0);
    char *argv[LAYOUT_ARGS_MAX + 1] = {0};
    for (size_t i = 0; i < args.count; i++)
        argv[i] = (char *)(uintptr_t)layout_arg(&args, i);
    char log[PATH_BYTES];
    snprintf(log, sizeof log, "%s/log/%s.log", l->data, d->node);
    pid_t pid = 0;
    struct variables variables;
    struct tc_buf environment = {0};
    make_environment(l, d, &variables, &environment);
    tc_err err = spawn_daemon(log, argv, (char *const *)(void *)environment.data, &pid);
    tc_buf_deinit(&environment);
    if (err == TC_OK)
        err = write_pid(l, d, pid);
    if (err == TC_OK)
        err = wait_for_exec(pid, l, d);
    layout_args_deinit(&args);
    return err;
}

tc_err process_signal(const struct layout *l, const struct layout_daemon *d, int sig) {
    pid_t pid = process_find(l, d);
    if (pid == 0 || kill(pid, sig) != 0)
        return TC_ENOTFOUND;
    return TC_OK;
}

tc_err process_wait_gone(const struct layout *l, const struct layout_daemon *d,
                         uint64_t timeout_ms) {
    uint64_t until_ms = posix_mono_ms() + timeout_ms;
    while (process_find(l, d) != 0) {
        if (posix_mono_ms() >= until_ms)
            return TC_ETIMEOUT;
        posix_sleep_ms(l->is_test ? 5 : 20);
    }
    return TC_OK;
}

int process_connect(uint16_t port) {
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    struct timeval timeout = {.tv_sec = 1};
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(port)};
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (connect(fd, (struct sockaddr *)&at, sizeof at) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

bool process_port_taken(uint16_t port) {
    int fd = process_connect(port);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

bool process_http_get(uint16_t port, const char *path, struct tc_buf *body) {
    char request[256];
    int fd = process_connect(port);
    tc_buf_clear(body);
    if (fd < 0)
        return false;
    int len = snprintf(request, sizeof request,
                       "GET %s HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n", path);
    ssize_t got = write(fd, request, (size_t)len) == len ? 1 : 0;
    while (got > 0 && body->len < HTTP_BYTES_MAX) {
        char part[16384];
        got = read(fd, part, sizeof part);
        if (got > 0)
            tc_buf_append(body, part, (size_t)got);
    }
    close(fd);
    tc_buf_append_u8(body, 0);
    const char *text = (const char *)body->data, *end = strstr(text, "\r\n\r\n");
    bool ok = end && strncmp(text, "HTTP/1.1 200", 12) == 0;
    body->len = end ? strlen(end + 4) + 1 : 0;
    memmove(body->data, end ? end + 4 : text, body->len);
    return ok;
}

bool process_http_ok(uint16_t port, const char *path) {
    struct tc_buf body = {0};
    bool ok = process_http_get(port, path, &body);
    tc_buf_deinit(&body);
    return ok;
}

bool process_ready(uint16_t port, char ret_reason[PROCESS_REASON_BYTES]) {
    struct tc_buf body = {0};
    bool ready = process_http_get(port, "/readyz", &body);
    const char *text = body.len ? (const char *)body.data : "does not respond";
    snprintf(ret_reason, PROCESS_REASON_BYTES, "%.*s", (int)strcspn(text, "\r\n"), text);
    tc_buf_deinit(&body);
    return ready;
}

tc_err process_bin(const struct layout *l, const struct layout_daemon *d,
                   char ret_bin[LAYOUT_PATH_BYTES_MAX]) {
    char link[64];
    pid_t pid = process_find(l, d);
    snprintf(link, sizeof link, "/proc/%d/exe", (int)pid);
    ssize_t len = pid ? readlink(link, ret_bin, LAYOUT_PATH_BYTES_MAX - 1) : 0;
    if (len <= 0)
        return TC_ENOTFOUND;
    ret_bin[len] = '\0';
    if (access(ret_bin, X_OK) != 0) /* "... (deleted)" */
        return TC_ENOTFOUND;
    *strrchr(ret_bin, '/') = '\0';
    return TC_OK;
}
