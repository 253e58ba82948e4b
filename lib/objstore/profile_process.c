/* Runs a credential_process. Nothing waits for it, so requests continue with the old key. */
#include "objstore/profile_private.h"

#include "base/alloc.h"
#include "base/bytes.h"
#include "base/minmax.h"
#include "crypto/secret.h"
#include "objstore/http_call.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

enum stream {
    OUTPUT,
    ERRORS,
    STREAMS,
};

enum {
    TEXT_BYTES_MAX = 32768,
    READS_MAX = 64, /* in one call, so that a process that never stops printing cannot block it */
    QUOTED_LINES_MAX = 3,
    EXIT_NOT_FOUND = 127, /* under an emulator, also the result of a failed start */
};

/* ---- starting and stopping */

static bool has_terminal(void) {
    const int fd = open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

/* Returns 0 or an errno. The child inherits no lock, socket or ignored signal. It gets a process
 * group, so that its own children can be killed, unless it may have to prompt on the terminal. */
static int spawn(struct profile_process *p, char *const *argv, const int ends[STREAMS]) {
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t all, none;
    sigfillset(&all);
    sigemptyset(&none);
    p->has_own_group = !has_terminal();
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, ends[OUTPUT], STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&files, ends[ERRORS], STDERR_FILENO);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, (short)(POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK |
                                                  (p->has_own_group ? POSIX_SPAWN_SETPGROUP : 0)));
    const int error = posix_spawnp(&p->pid, argv[0], &files, &attributes, argv, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return error;
}

static void release(struct profile_process *p) {
    for (enum stream i = 0; i < STREAMS; i++) {
        if (p->pipes[i] >= 0)
            close(p->pipes[i]);
        crypto_wipe_buf(&p->texts[i]);
    }
    *p = (struct profile_process){0};
}

/* Returns 0 or an errno. */
static int spawn_with_pipes(struct profile_process *p, char *const *argv) {
    int ends[STREAMS], error = 0;
    for (enum stream i = 0; i < STREAMS; i++) {
        int pair[2] = {-1, -1};
        if (pipe2(pair, O_CLOEXEC) != 0 || fcntl(pair[0], F_SETFL, O_NONBLOCK) != 0)
            error = errno;
        p->pipes[i] = pair[0];
        ends[i] = pair[1];
        tc_buf_reserve(&p->texts[i], TEXT_BYTES_MAX);
    }
    if (error == 0)
        error = spawn(p, argv, ends);
    for (enum stream i = 0; i < STREAMS; i++)
        if (ends[i] >= 0)
            close(ends[i]);
    if (error != 0)
        release(p);
    return error;
}

/* A first word with = is a variable that was meant for a shell, and its value may be a secret. */
static void explain_start(const char *program, const char *cause, struct tc_buf *why) {
    if (strchr(program, '='))
        tc_buf_append_str(why, "no shell runs the command; put env before its variables");
    else
        tc_buf_printf(why, "cannot run %s: %s%s", program, cause,
                      strpbrk(program, "~$") ? "; no shell expands it, so write the full path"
                                             : "");
}

/* Messages name only the program, because an argument may be a secret. */
static bool start_words(struct profile_process *p, char *words, size_t count, struct tc_buf *why) {
    char **argv = tc_calloc(count + 1, sizeof *argv);
    argv[0] = words;
    for (size_t i = 1; i < count; i++)
        argv[i] = argv[i - 1] + strlen(argv[i - 1]) + 1;
    const int error = spawn_with_pipes(p, argv);
    free(argv);
    if (error == 0)
        (void)snprintf(p->program, sizeof p->program, "%s", words);
    else
        explain_start(words, strerrordesc_np(error), why);
    return error == 0;
}

static bool start(struct profile_process *p, struct tc_slice command, struct tc_buf *why) {
    struct tc_buf words = {0};
    const size_t count = profile__split(command, &words);
    if (count == 0)
        tc_buf_append_str(why, "the command is empty or lacks a closing quotation mark");
    const bool started = count > 0 && start_words(p, (char *)words.data, count, why);
    crypto_wipe_buf(&words);
    return started;
}

void profile__stop(struct profile_process *p) {
    if (p->pid == 0)
        return;
    kill(p->pid, SIGKILL); /* under an emulator, it may not have entered its group yet */
    if (p->has_own_group)
        kill(-p->pid, SIGKILL);
    while (waitpid(p->pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    release(p);
}

/* ---- the result */

/* Drop the older half of the lines. A part of a line could hide that the rest is a secret. */
static void drop_old_lines(struct tc_buf *text) {
    struct tc_slice rest = tc_slice(text->data + TEXT_BYTES_MAX / 2, TEXT_BYTES_MAX / 2);
    (void)tc_slice_cut(&rest, '\n');
    memmove(text->data, rest.data, rest.len);
    text->len = rest.len;
}

static void drain(struct profile_process *p, enum stream stream) {
    struct tc_buf *text = &p->texts[stream];
    for (int i = 0; i < READS_MAX; i++) {
        if (stream == ERRORS && text->len == TEXT_BYTES_MAX)
            drop_old_lines(text);
        const ssize_t n =
            read(p->pipes[stream], text->data + text->len, TEXT_BYTES_MAX - text->len);
        if (n <= 0)
            return;
        text->len += (size_t)n;
    }
}

/* A script that traces its commands, or prints to the wrong stream, puts keys in its errors. */
static bool may_be_secret(const struct profile_process *p, const struct archive_key *key,
                          struct tc_slice line) {
    static const char *const NAMES[] = {"SecretAccessKey", "SessionToken",  "SECRET_ACCESS_KEY",
                                        "SESSION_TOKEN",   "session_token", "secret_access_key"};
    for (size_t i = 0; i < sizeof NAMES / sizeof *NAMES; i++)
        if (tc_slice_contains(line, tc_slice_str(NAMES[i])))
            return true;
    struct archive_key printed = {0};
    int64_t expiration_s = 0;
    (void)role__parse_process(tc_buf_slice(&p->texts[OUTPUT]), &printed, &expiration_s);
    const char *const secrets[] = {key->secret, key->token, printed.secret, printed.token};
    bool quotes = false;
    for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++)
        quotes |= role__quotes(line, tc_slice_str(secrets[i]));
    crypto_wipe(&printed, sizeof printed);
    return quotes;
}

/* Append the last lines of standard error, which usually have the cause. */
static void quote_errors(const struct profile_process *p, const struct archive_key *key,
                         struct tc_buf *why) {
    struct tc_slice last[QUOTED_LINES_MAX];
    size_t count = 0;
    for (struct tc_slice rest = tc_buf_slice(&p->texts[ERRORS]); rest.len > 0;) {
        const struct tc_slice line = tc_slice_cut(&rest, '\n');
        if (line.len > 0)
            last[count++ % QUOTED_LINES_MAX] = line;
    }
    for (size_t i = count - min_u64(count, QUOTED_LINES_MAX); i < count; i++) {
        const struct tc_slice line = last[i % QUOTED_LINES_MAX];
        objstore_http_quote(
            why, may_be_secret(p, key, line) ? TC_SLICE_LIT("(a line that may hold a key)") : line);
    }
}

static bool read_session(const struct profile_process *p, struct tc_clock *clock,
                         struct role_session *ret, struct tc_buf *why) {
    const int64_t now_s = (int64_t)(tc_wall_ms(tc_clock_wall(clock)) / 1000);
    int64_t expiration_s = 0;
    const char *invalid =
        role__parse_process(tc_buf_slice(&p->texts[OUTPUT]), &ret->key, &expiration_s);
    if (invalid) {
        tc_buf_printf(why, "the output of %s has no valid %s", p->program, invalid);
        return false;
    }
    if (expiration_s <= now_s) {
        tc_buf_printf(why, "%s returned expired credentials; sign in again, or check the clock",
                      p->program);
        return false;
    }
    ret->lifetime_s = min_u64((uint64_t)(expiration_s - now_s), ROLE_LIFETIME_MAX_S);
    return true;
}

/* The exit ends a run. The pipes may stay open, if the process has started an agent. */
tc_err profile__run(struct profile_process *p, const struct objstore_credentials *c,
                    struct tc_slice command, struct role_session *ret, struct tc_buf *why) {
    const uint64_t now_ns = tc_clock_mono_ns(c->clock);
    if (p->pid == 0) {
        if (!start(p, command, why))
            return TC_EUNAVAILABLE;
        p->deadline_ns = now_ns + OBJSTORE_PROCESS_TIMEOUT_S * UINT64_C(1000000000);
    }
    int status = 0; /* stays 0 if SIGCHLD is ignored, and then the output decides */
    const bool is_running = waitpid(p->pid, &status, WNOHANG) == 0;
    drain(p, OUTPUT);
    drain(p, ERRORS);
    bool has_key = false;
    if (p->texts[OUTPUT].len == TEXT_BYTES_MAX)
        tc_buf_printf(why, "%s printed %d bytes or more", p->program, TEXT_BYTES_MAX);
    else if (is_running && now_ns < p->deadline_ns)
        return TC_EBUSY;
    else if (is_running)
        tc_buf_printf(why, "%s did not finish in %d s", p->program, OBJSTORE_PROCESS_TIMEOUT_S);
    else if (WIFSIGNALED(status))
        tc_buf_printf(why, "%s was ended by signal %d", p->program, WTERMSIG(status));
    else if (WEXITSTATUS(status) == EXIT_NOT_FOUND && access(p->program, X_OK) != 0)
        explain_start(p->program, "a program was not found (status 127)", why);
    else if (WEXITSTATUS(status) != 0)
        tc_buf_printf(why, "%s exited with status %d", p->program, WEXITSTATUS(status));
    else
        has_key = read_session(p, c->clock, ret, why);
    if (!has_key)
        quote_errors(p, &c->key, why);
    if (is_running)
        profile__stop(p);
    else
        release(p);
    return has_key ? TC_OK : TC_EUNAVAILABLE;
}
