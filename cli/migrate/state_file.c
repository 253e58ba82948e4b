/* Keeps the state of a migration in a directory, which one process at a time may use. */
#include "run.h"

#include "env/posix/posix.h"
#include "transfer/io/place.h"

#include <errno.h>

#define STATE_NAME "migration.json"

enum {
    STATE_BYTES_MAX = 1024 * 1024 * 1024,
};

static bool lock_directory(const struct run *r) {
    const char *directory = r->options->directory;
    long pid = 0;
    const tc_err err = posix_lock(directory, &pid);
    if (err == TC_EBUSY)
        return run_error(r,
                         "another `tercet migrate` (process %ld) is using %s. Stop it with Ctrl-C "
                         "or SIGTERM first, or watch it with `tercet migrate status`.",
                         pid, directory);
    return err == TC_OK ||
           run_error(r, "cannot lock %s; use --state with a directory on a local disk", directory);
}

static tc_err read_state(struct run *r) {
    const char *directory = r->options->directory;
    struct tc_buf text = {0};
    tc_err err = TC_ESTALE;
    /* A running command replaces the file every second. */
    for (int attempt = 0; attempt < 10 && err == TC_ESTALE; attempt++) {
        tc_buf_clear(&text);
        err = transfer_place_read_all(r->place, STATE_NAME, STATE_BYTES_MAX, &text);
    }
    if (err == TC_OK)
        err = migrate_state_read(tc_buf_slice(&text), &r->state);
    tc_buf_deinit(&text);
    if (err == TC_OK || err == TC_ENOTFOUND)
        return err;
    if (err == TC_EUNSUPPORTED)
        run_error(r, "a later release of Tercet wrote %s/" STATE_NAME "; use that one", directory);
    else if (err == TC_ECORRUPT)
        run_error(r,
                  "%s/" STATE_NAME " is damaged. Remove it, and run `tercet migrate copy "
                  "--no-copy` with --from naming the side that the application uses.",
                  directory);
    else
        run_error(r, "cannot read %s/" STATE_NAME ": %s", directory,
                  transfer_place_why(r->place, err));
    return TC_EIO;
}

tc_err run_load(struct run *r, bool lock, bool create) {
    const char *directory = r->options->directory;
    tc_err err = transfer_place_dir(directory, create, &r->place);
    if (err != TC_OK && (err != TC_ENOTFOUND || create)) {
        run_error(r, "cannot open the state directory %s: %s", directory, strerrordesc_np(errno));
        return TC_EIO;
    }
    if (err == TC_OK)
        err = lock && !lock_directory(r) ? TC_EIO : read_state(r);
    if (err == TC_ENOTFOUND && !create)
        run_error(r,
                  "there is no migration in %s. Begin one with `tercet migrate copy`, or give its "
                  "directory with --state.",
                  directory);
    return err;
}

bool run_peek(struct run_options *options, struct migrate_state *ret_state) {
    struct run r = {.options = options};
    const bool ok =
        transfer_place_dir(options->directory, /* create= */ false, &r.place) != TC_OK ||
        read_state(&r) != TC_EIO;
    transfer_place_free(r.place);
    *ret_state = r.state;
    return ok;
}

bool run_save(struct run *r) {
    if (r->place == NULL)
        return true;
    struct tc_buf text = {0};
    if (r->engine)
        migrate_checkpoint(r->engine, run_now_ms(r));
    migrate_state_write(&r->state, &text);
    const tc_err err = transfer_place_write(r->place, STATE_NAME, tc_buf_slice(&text));
    tc_buf_deinit(&text);
    r->saved_ms = run_now_ms(r);
    return err == TC_OK || run_error(r, "cannot write %s/" STATE_NAME ": %s", r->options->directory,
                                     transfer_place_why(r->place, err));
}
