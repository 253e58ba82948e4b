/* Daemons that are started together share a session, which is never the terminal's. */
#include "cli/local/process.h"
#include "test_commands.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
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
