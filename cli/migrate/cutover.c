/* `tercet migrate cutover`: pauses the writers, drains the streams, and switches the clients.
 *
 * Saving MIGRATE_SWITCHING is the point of no return. A failure before it leaves the application on
 * the source, and the next cutover starts over. After it, the next cutover finishes this one. */
#include "run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

enum {
    CLOSE_MS = 300000, /* for a disabled stream to end */
};

/* ---- the user's commands */

static void do_nothing(int signal) {
    (void)signal;
}

/* The writers must also be resumed if the terminal is closed, or if Ctrl-C has ended the `tee` that
 * reads the output. A hangup acts like SIGTERM, but can arrive twice. Unlike an ignored signal, a
 * handler is not passed on to the commands. */
static void survive_lost_output(void) {
    struct sigaction hangup, action = {.sa_handler = do_nothing};
    (void)sigaction(SIGPIPE, &action, NULL);
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler == SIG_DFL &&
        sigaction(SIGTERM, NULL, &action) == 0) {
        action.sa_flags = 0;
        (void)sigaction(SIGHUP, &action, NULL);
    }
}

/* A command would fail at its first message. */
static void replace_lost_output(posix_spawn_file_actions_t *files) {
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
        if (poll(&(struct pollfd){.fd = fd}, 1, 0) > 0)
            posix_spawn_file_actions_addopen(files, fd, "/dev/null", O_WRONLY, 0);
}

static pid_t spawn_command(const struct run *r, const char *option, const char *command) {
    const char *const argv[] = {"sh", "-c", command, NULL};
    pid_t pid = 0;
    progress_clear(&r->progress);
    posix_spawn_file_actions_t files;
    posix_spawn_file_actions_init(&files);
    replace_lost_output(&files);
    const int error =
        posix_spawn(&pid, "/bin/sh", &files, NULL, (char *const *)(uintptr_t)argv, environ);
    posix_spawn_file_actions_destroy(&files);
    if (error != 0)
        run_error(r, "cannot run the command of %s: %s", option, strerrordesc_np(error));
    return error == 0 ? pid : 0;
}

/* With `follows`, the migration goes on while the command runs. */
static bool run_command(struct run *r, const char *option, const char *command, bool follows) {
    const pid_t pid = spawn_command(r, option, command);
    bool ok = pid != 0;
    int status = 0;
    for (pid_t ended = 0; pid != 0 && ended != pid;) {
        ok = ok && (!follows || run_step(r));
        ended = waitpid(pid, &status, ok && follows ? WNOHANG : 0);
        if (ended < 0 && errno != EINTR)
            return run_error(r, "cannot wait for the command of %s", option);
    }
    if (WIFSIGNALED(status))
        return run_error(r, "signal %d ended the command of %s", WTERMSIG(status), option);
    if (WEXITSTATUS(status) != 0)
        return run_error(r, "the command of %s exited with %d", option, WEXITSTATUS(status));
    return ok;
}

static bool wait_for_enter(struct run *r) {
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    for (char c = 0; c != '\n';) {
        if (poll(&input, 1, 0) <= 0) {
            if (!run_step(r))
                return false;
        } else if (read(STDIN_FILENO, &c, 1) != 1) {
            return run_error(r, "standard input has ended. In a script, give --pause a command "
                                "that stops the writers.");
        }
    }
    return true;
}

static bool pause_writers(struct run *r, uint64_t *ret_paused_ms) {
    *ret_paused_ms = run_now_ms(r);
    if (r->options->pause) {
        run_say(r, "Pausing the writers.");
        return run_command(r, "--pause", r->options->pause, /* follows= */ true);
    }
    /* An Enter that was typed earlier does not mean that the writers have stopped. */
    (void)tcflush(STDIN_FILENO, TCIFLUSH);
    run_say(r, "Stop every writer of these tables, wait for its requests to end, and press Enter.");
    const bool ok = wait_for_enter(r);
    *ret_paused_ms = run_now_ms(r);
    return ok;
}

static void resume_writers(struct run *r) {
    const char *source = side_url(r->sides[MIGRATE_SOURCE]);
    if (r->options->resume && run_command(r, "--resume", r->options->resume, /* follows= */ false))
        run_error(r, "nothing was switched, and the writers were resumed on %s.", source);
    else
        run_error(r, "nothing was switched. Resume the writers on %s.", source);
}

/* ---- before the point of no return */

static bool is_verified(const struct run *r) {
    bool ok = true;
    for (size_t i = 0; i < r->state.table_count; i++)
        if (!migrate_table_is_verified(&r->state.tables[i]))
            ok = run_error(r,
                           "%s is not verified, which blocks the cutover. Run `tercet migrate %s` "
                           "until it is ready.",
                           r->state.tables[i].sides[MIGRATE_SOURCE].name,
                           r->state.is_reversed ? "reverse" : "copy");
    return ok;
}

static bool is_complete(const struct run *r) {
    return is_verified(r) &&
           (r->status.rejected == 0 ||
            run_error(r,
                      "the target rejects %s of the source's items, which blocks the cutover. "
                      "Correct or delete each of them in the source.",
                      progress_count(r->status.rejected).text));
}

/* The source may have gained an index since the target was created. */
static bool check_definitions(struct run *r) {
    bool ok = true;
    for (size_t i = 0; ok && i < r->state.table_count; i++) {
        struct table_facts *source = &r->tables[i].facts[MIGRATE_SOURCE],
                           *target = &r->tables[i].facts[MIGRATE_TARGET];
        if (r->options->close_stream && source->is_global)
            return run_error(r,
                             "%s is a global table, whose stream cannot be disabled; remove "
                             "--close-stream",
                             source->name);
        if (source->is_global)
            run_error(r,
                      "warning: %s is a global table. The drain misses writes that other regions "
                      "have not replicated yet, so the pause must stop the writers in every region "
                      "and wait for replication.",
                      source->name);
        ok = tables_wait(r->sides[MIGRATE_TARGET], r->state.tables[i].sides[MIGRATE_TARGET].name,
                         target);
        struct table_facts without_ttl = *target;
        if (tc_slice_eq(source->ttl_attribute, target->ttl_attribute))
            without_ttl.ttl_attribute = TC_SLICE_EMPTY;
        ok = ok && tables_check_target(r->sides[MIGRATE_TARGET], source, &without_ttl,
                                       /* must_be_empty= */ false);
        /* This changes nothing, but warns if the stream has another view type. */
        if (ok && target->stream_arn[0])
            ok = tables_set_stream(r->sides[MIGRATE_TARGET], target->name, source->stream_view);
    }
    return ok;
}

static bool catch_up(struct run *r) {
    bool ok = run_start(r, (struct migrate_config){.follows = true}, /* has_patience= */ true);
    if (ok && r->status.wait_ms > 0)
        run_say(r, "If an interrupted cutover has left the writers paused, you can resume them on "
                   "the source meanwhile.");
    /* The first round can take long, and the lag is small only after a quick one. */
    for (int round = 0; round < 2; round++) {
        r->ready_ms = 0;
        r->is_caught_up = false;
        while (ok && !r->is_caught_up && r->status.is_verified)
            ok = run_step(r);
    }
    return ok && is_complete(r);
}

static bool wait_until_drained(struct run *r, uint64_t timeout_ms) {
    const uint64_t deadline_ms = run_now_ms(r) + timeout_ms;
    do {
        if (!run_step(r))
            return false;
        if (r->status.is_drained || !r->status.is_verified)
            return is_complete(r);
    } while (run_now_ms(r) < deadline_ms);
    if (r->status.changed_ms + r->options->quiet_s * 1000 >= run_now_ms(r))
        return run_error(r, "the source is still being written to. Stop every writer of these "
                            "tables before the drain.");
    if (r->status.wait_ms > 0)
        return run_error(r, "the target did not acknowledge a write, which could still take "
                            "effect after the switch. Run the cutover again.");
    return run_error(r,
                     "the drain did not finish within %llu s. Raise --drain-seconds, or "
                     "--read-units if the lag stays high.",
                     (unsigned long long)timeout_ms / 1000);
}

static bool close_streams(struct run *r) {
    const uint64_t closed_ms = run_now_ms(r);
    bool ok = true;
    migrate_drain_closed(r->engine, closed_ms);
    for (size_t i = 0; ok && i < r->state.table_count; i++)
        ok = tables_set_stream(r->sides[MIGRATE_SOURCE],
                               r->state.tables[i].sides[MIGRATE_SOURCE].name, NULL);
    ok = ok && wait_until_drained(r, CLOSE_MS);
    if (!ok)
        run_error(r,
                  "the source's streams may be disabled now. Run `tercet migrate %s "
                  "--enable-stream` before the next cutover. If this server deletes a disabled "
                  "stream, it cannot prove a drain, so omit --close-stream.",
                  r->state.is_reversed ? "reverse" : "copy");
    return ok;
}

static bool drain(struct run *r) {
    const struct run_options *o = r->options;
    migrate_drain(r->engine, o->quiet_s * 1000, run_now_ms(r));
    if (!wait_until_drained(r, (o->quiet_s + o->drain_s) * 1000) ||
        (o->close_stream && !close_streams(r)))
        return false;
    if (o->close_stream)
        run_say(r, "The drain is proven: the source's streams were closed and read to their end.");
    else
        run_say(r,
                "The drain is not proven: the streams were quiet for %llu s, but a record can be "
                "delayed for longer.",
                (unsigned long long)o->quiet_s);
    return true;
}

/* The way back needs every write of the application, so the streams precede the switch. */
static bool enable_target_streams(struct run *r) {
    struct side *side = r->sides[MIGRATE_TARGET];
    bool ok = true;
    for (size_t i = 0; ok && i < r->state.table_count; i++) {
        const struct table_facts *f = &r->tables[i].facts[MIGRATE_TARGET];
        ok = f->stream_arn[0] || tables_set_stream(side, f->name, r->state.tables[i].stream_view);
    }
    for (size_t i = 0; ok && i < r->state.table_count; i++) {
        struct migrate_replica *target = &r->state.tables[i].sides[MIGRATE_TARGET];
        struct table_facts *f = &r->tables[i].facts[MIGRATE_TARGET];
        ok = f->stream_arn[0] || tables_wait(side, target->name, f);
        memcpy(target->stream_arn, f->stream_arn, sizeof target->stream_arn);
        if (ok && !f->stream_arn[0])
            ok = run_error(r, "%s: the target has no stream, although one was just enabled",
                           f->name);
    }
    return ok;
}

static bool pass_point_of_no_return(struct run *r) {
    if (*r->interrupted || !run_stop(r))
        return false;
    for (size_t i = 0; r->options->close_stream && i < r->state.table_count; i++)
        r->state.tables[i].sides[MIGRATE_SOURCE].stream_arn[0] = '\0';
    r->state.phase = MIGRATE_SWITCHING;
    r->state.switched_ms = run_now_ms(r);
    return run_save(r);
}

static bool prepare_switch(struct run *r, uint64_t *ret_paused_ms) {
    if (!run_attach(r) || !is_verified(r) || !check_definitions(r) || !catch_up(r))
        return false;
    r->hides_progress = true;
    if (pause_writers(r, ret_paused_ms) && drain(r) && enable_target_streams(r) &&
        pass_point_of_no_return(r))
        return true;
    /* A save that reports a failure may have taken effect. */
    if (r->state.phase == MIGRATE_SWITCHING)
        return run_error(r, "keep the writers paused, and run the cutover again.");
    resume_writers(r);
    return false;
}

/* ---- after it */

static bool switch_clients(struct run *r, uint64_t paused_ms) {
    const char *target = side_url(r->sides[MIGRATE_TARGET]);
    if (r->options->switch_clients) {
        run_say(r, "Switching the clients to %s.", target);
        if (!run_command(r, "--switch", r->options->switch_clients, /* follows= */ false))
            return false;
    } else {
        run_say(r, "Switch the clients to %s now, and resume the writers.", target);
    }
    if (paused_ms > 0)
        run_say(r, "Writes were paused for %.1f s%s.", (double)(run_now_ms(r) - paused_ms) / 1e3,
                r->options->switch_clients ? "" : " so far");
    return true;
}

static bool finish_target(struct run *r, size_t index) {
    struct migrate_table *t = &r->state.tables[index];
    struct side *side = r->sides[MIGRATE_TARGET];
    const struct tc_slice ttl = tc_buf_slice(&t->sides[MIGRATE_SOURCE].ttl_attribute);
    /* If the stream is no longer the one from before the switch, the way back has a gap. */
    char stream_arn[TRIGGER_ARN_BYTES];
    memcpy(stream_arn, t->sides[MIGRATE_TARGET].stream_arn, sizeof stream_arn);
    const bool is_read = run_read_table(r, index, MIGRATE_TARGET);
    memcpy(t->sides[MIGRATE_TARGET].stream_arn, stream_arn, sizeof stream_arn);
    const struct table_facts *f = &r->tables[index].facts[MIGRATE_TARGET];
    if (!is_read || (ttl.len > 0 && !tables_enable_ttl(side, f, ttl)))
        return false;
    if (ttl.len > 0)
        run_say(r, "%s: TTL is enabled.", f->name);
    return !f->mark[0] || tables_set_mark(side, f, NULL) == TC_OK;
}

/* Return false if the old side's streams show a write, or could not be read. */
static bool watch_old_side(struct run *r) {
    const uint64_t until_ms = run_now_ms(r) + r->options->watch_s * 1000;
    if (r->options->watch_s == 0 || !r->state.tables[0].sides[MIGRATE_SOURCE].stream_arn[0])
        return true;
    run_say(r, "Watching %s for stray writes, for %llu s.", side_url(r->sides[MIGRATE_SOURCE]),
            (unsigned long long)r->options->watch_s);
    bool ok = run_start(r, (struct migrate_config){.watches = true}, /* has_patience= */ true);
    while (ok && r->status.covered_ms < until_ms)
        ok = run_step(r);
    const uint64_t *findings = r->status.findings;
    ok = run_stop(r) && ok && findings[MIGRATE_GAP] == 0;
    if (findings[MIGRATE_STRAY] > 0)
        return run_error(r,
                         "the new side lacks the stray writes above. Stop their writer, and apply "
                         "them to the new side before `tercet migrate reverse` overwrites them.");
    return ok || run_error(r, "the old side could not be watched to the end, so a stray write "
                              "there may have gone unnoticed.");
}

/* A copy of the state from before a move back expects no mark on the side that is now in use, so
 * only a mark on the other side stops its `reverse`. The first cutover needs no such mark, and may
 * lack the permission for it. */
static void mark_old_side(struct run *r) {
    for (size_t i = 0; i < r->state.table_count && !*r->interrupted; i++) {
        const struct table_facts *facts = r->tables[i].facts;
        if (!run_read_table(r, i, MIGRATE_SOURCE) ||
            tables_set_mark(r->sides[MIGRATE_SOURCE], &facts[MIGRATE_SOURCE],
                            facts[MIGRATE_TARGET].id) == TC_EUNAVAILABLE) {
            run_error(r, "warning: the old side could not be tagged, so do not use an earlier copy "
                         "of the state directory");
            return;
        }
    }
}

static int ask_to_finish(const struct run *r, const char *target) {
    run_error(r, "the application must use %s from now on. Run the cutover again to finish it.",
              target);
    return run_exit_status(r, false);
}

static int finish_switch(struct run *r, uint64_t paused_ms) {
    const char *target = side_url(r->sides[MIGRATE_TARGET]);
    bool ok = switch_clients(r, paused_ms);
    for (size_t i = 0; ok && i < r->state.table_count; i++)
        ok = finish_target(r, i);
    const bool is_clean = ok && watch_old_side(r);
    if (ok && r->state.is_reversed)
        mark_old_side(r);
    if (!ok || *r->interrupted)
        return ask_to_finish(r, target);
    migrate_state_exchange(&r->state);
    if (!run_save(r))
        return ask_to_finish(r, target);
    run_say(r,
            "The application is cut over to %s. Run `tercet migrate reverse` to keep the old "
            "side current.",
            r->state.endpoints[MIGRATE_SOURCE].url);
    return is_clean ? 0 : 1;
}

int run_cutover(struct run *r) {
    bool ok = run_load(r, /* lock= */ true, /* create= */ false) == TC_OK;
    if (ok && r->state.phase == MIGRATE_SWITCHED)
        ok = run_error(r,
                       "the application is already cut over to %s. To move back, run `tercet "
                       "migrate reverse` first.",
                       r->state.endpoints[MIGRATE_SOURCE].url);
    if (ok && r->state.phase == MIGRATE_PREPARING)
        ok = run_error(r, "nothing has been copied yet. Run `tercet migrate copy` first.");
    if (ok && r->state.phase == MIGRATE_SWITCHING)
        run_say(r, "Finishing an interrupted cutover. Its drain had ended, and is not repeated.");
    survive_lost_output();
    uint64_t paused_ms = 0;
    ok = ok && run_connect(r) &&
         (r->state.phase == MIGRATE_SWITCHING || prepare_switch(r, &paused_ms));
    ok = run_stop(r) && ok;
    return ok ? finish_switch(r, paused_ms) : run_exit_status(r, false);
}
