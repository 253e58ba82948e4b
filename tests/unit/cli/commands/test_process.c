/* Sessions of daemons: shared by those that are started together, never this terminal's. */
#include "local/process.h"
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

/* Runs in the session: tells it, and that of a process started from there. */
static int tell(void *user) {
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

void a_session_is_shared_and_apart(void **state) {
    (void)state;
    int fds[2];
    assert_int_equal(pipe(fds), 0);
    struct seen s = {fds[1]};
    pid_t sids[2] = {0};
    assert_int_equal(process_apart(tell, &s, /* sessions= */ 1), 7);
    assert_int_equal(read(fds[0], sids, sizeof sids), sizeof sids);
    assert_true(sids[0] > 0 && sids[0] == sids[1] && sids[0] != getsid(0));
    close(fds[0]);
    close(fds[1]);
}

/* 0: as heavy as 15, or a kernel that does not weigh sessions. */
static int weighed(void *user) {
    char text[64] = "";
    (void)user;
    FILE *f = fopen("/proc/self/autogroup", "r");
    if (f == NULL)
        return 0;
    char *line = fgets(text, sizeof text, f);
    fclose(f);
    return line && strstr(line, " nice -12") ? 0 : 1;
}

void a_session_weighs_what_it_replaces(void **state) {
    (void)state;
    int code = process_apart(weighed, NULL, 15);
    assert_true(code == 0 || code == PROCESS_DENIED);
}
