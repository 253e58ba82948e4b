/* Starting and finding the daemons of a local cluster. */
#include "cli/common/files.h"
#include "cli/local/process.h"
#include "test_commands.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

struct seen {
    int out;
};

/* Runs in the new session. Reports its id, and the session id of a child process. */
static int report_session(void *user) {
    const struct seen *s = user;
    pid_t sids[2] = {getsid(0), 0};
    int inner[2];
    if (pipe(inner) != 0)
        return 1;
    pid_t child = fork();
    if (child == 0) {
        pid_t sid = getsid(0);
        _exit(write(inner[1], &sid, sizeof sid) == (ssize_t)sizeof sid ? 0 : 1);
    }
    if (read(inner[0], &sids[1], sizeof sids[1]) != (ssize_t)sizeof sids[1])
        return 1;
    (void)waitpid(child, NULL, 0);
    return write(s->out, sids, sizeof sids) == (ssize_t)sizeof sids ? 7 : 1;
}

void daemons_share_a_new_session(void **state) {
    (void)state;
    int fds[2];
    assert_int_equal(pipe(fds), 0);
    struct seen s = {fds[1]};
    pid_t sids[2] = {0};
    assert_int_equal(process_run_in_session(report_session, &s), 7);
    assert_int_equal(read(fds[0], sids, sizeof sids), sizeof sids);
    assert_true(sids[0] > 0 && sids[0] == sids[1] && sids[0] != getsid(0));
    close(fds[0]);
    close(fds[1]);
}

/* Runs in the new session. Returns 0 if each daemon counts as running as soon as it has started. */
static int start_and_find(void *user) {
    const struct layout *l = user;
    const struct layout_daemon *d = layout_find(l, "autoadmin-a");
    bool ok = true;
    for (int i = 0; ok && i < 500; i++) {
        if (process_start(l, d) != TC_OK)
            return 2;
        ok = !process_is_ending(l, d) && process_find(l, d) != 0;
        siginfo_t child;
        if (waitid(P_ALL, 0, &child, WSTOPPED) != 0 || kill(child.si_pid, SIGKILL) != 0 ||
            waitpid(child.si_pid, NULL, 0) < 0)
            return 3;
    }
    return ok ? 0 : 1;
}

static const char *path_in(const char *directory, const char *name) {
    static char path[LAYOUT_PATH_BYTES_MAX + 64];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    return path;
}

/* A daemon that is not found would be started a second time. The data is in memory, as that of a
 * test cluster is, because writing the pid file to a disk takes long enough to hide the race. */
void a_started_daemon_is_found_at_once(void **state) {
    (void)state;
    static struct layout l = {
        .port = 8000, .data = "/dev/shm/tercet-process-XXXXXX", .bin = "/tmp/tercet-bin-XXXXXX"};
    assert_non_null(mkdtemp(l.data));
    assert_non_null(mkdtemp(l.bin));
    assert_int_equal(layout_init(&l), TC_OK);
    assert_int_equal(mkdir(path_in(l.data, "run"), 0700), 0);
    assert_int_equal(mkdir(path_in(l.data, "log"), 0700), 0);
    const struct tc_slice script = TC_SLICE_LIT("#!/bin/sh\nkill -STOP $$\n");
    assert_int_equal(files_replace(l.bin, "tercet-autoadmin", script, NULL), TC_OK);
    assert_int_equal(chmod(path_in(l.bin, "tercet-autoadmin"), 0700), 0);

    const int code = process_run_in_session(start_and_find, &l);

    static const char *const made[] = {"run/autoadmin-a.pid", "run", "log/autoadmin-a.log", "log",
                                       ""};
    for (size_t i = 0; i < sizeof made / sizeof made[0]; i++)
        assert_int_equal(remove(path_in(l.data, made[i])), 0);
    assert_int_equal(remove(path_in(l.bin, "tercet-autoadmin")), 0);
    assert_int_equal(remove(l.bin), 0);
    assert_int_equal(code, 0);
}
