#include "recovery/restore_point.h"

#include "engine/system/system.h"
#include "env/posix/posix.h"
#include "cli/local/process.h"
#include "recovery/restore_time.h"
#include "restore/moments/moments.h"

#include <stdio.h>

enum {
    WATCH_MS = 15000, /* a cluster that lives writes to its archive meanwhile */
    WATCH_PAUSE_MS = 500,
    DEAD_MS = 600000, /* nothing was written for so long: no need to watch */
    GUESS_MS = 30000, /* an archive without moments lagged behind by so much at most */
};

uint64_t restore_moment_newest(const struct archive_manifest *m) {
    uint64_t ms = m->snapshot_count ? m->snapshots[m->snapshot_count - 1].wall_ms : 0;
    for (size_t i = m->segment_count; i > 0; i--)
        if (m->segments[i - 1].last_ms != 0)
            return m->segments[i - 1].last_ms > ms ? m->segments[i - 1].last_ms : ms;
    return ms;
}

static void report_unreadable(struct objstore *archive, const char *url, tc_err err) {
    fprintf(stderr, "tercet restore: the archive %s cannot be read: %s\n", url,
            objstore_why(archive, err));
}

/* err: of loading the system group's log. */
static void report_no_cluster(struct objstore *archive, const char *url, tc_err err) {
    fprintf(stderr,
            "tercet restore: there is no cluster in %s: is it the right bucket and prefix, and "
            "whole? (%s)\n",
            url, err == TC_OK ? "it has no writes" : objstore_why(archive, err));
}

/* ---- which */

/* Later writes are in the archive, but nobody knows whether all of them. */
static bool guess(struct objstore *archive, struct archive_tails *tails, const char *url,
                  uint64_t *ret_ms) {
    struct archive_manifest m = {0};
    tc_err err = archive_log_load(archive, tails, SYSTEM_GID, &m);
    uint64_t ms = err == TC_OK ? restore_moment_newest(&m) : 0;
    archive_manifest_deinit(&m);
    *ret_ms = ms > GUESS_MS ? ms - GUESS_MS : 0;
    if (*ret_ms == 0)
        report_no_cluster(archive, url, err);
    return *ret_ms != 0;
}

bool restore_moment_choose(struct objstore *archive, struct archive_tails *tails, const char *url,
                           uint64_t until_ms, struct restore_moment *ret) {
    uint64_t whole_ms = 0;
    char text[RESTORE_TIME_BYTES];
    tc_err err = moments_newest(archive, &whole_ms);
    if (err != TC_OK && err != TC_ENOTFOUND) {
        report_unreadable(archive, url, err);
        return false;
    }
    if (err == TC_ENOTFOUND && !guess(archive, tails, url, &whole_ms))
        return false;
    /* The restored groups continue after the restore point, so it must not be in the future. */
    const uint64_t now_ms = posix_wall_ms(), latest_ms = now_ms > whole_ms ? now_ms : whole_ms;
    if (until_ms > latest_ms) {
        until_ms = latest_ms;
        fprintf(stderr,
                "--until is in the future by this machine's clock; restoring to %s instead.\n",
                restore_time_text(until_ms, text));
    }
    ret->at_ms = until_ms ? until_ms : whole_ms;
    ret->is_known = err == TC_OK && ret->at_ms <= whole_ms;
    if (ret->at_ms > whole_ms)
        fprintf(stderr,
                "The archive is known to have everything up to %s. Of what came later some tables "
                "may lack more than others.\n",
                restore_time_text(whole_ms, text));
    return true;
}

/* ---- is it past? */

struct sign {
    uint64_t index; /* end of the system's own group, which is written to all the time */
    uint64_t newest_ms;
    uint64_t whole_ms;
    tc_err log_err, moments_err;
};

static struct sign look(struct objstore *archive, struct archive_tails *tails) {
    struct archive_manifest m = {0};
    struct sign s = {0};
    uint64_t chain = 0;
    s.log_err = archive_log_load(archive, tails, SYSTEM_GID, &m);
    if (s.log_err == TC_OK) {
        s.newest_ms = restore_moment_newest(&m);
        s.index = archive_manifest_last(&m, &chain);
    }
    archive_manifest_deinit(&m);
    s.moments_err = moments_newest(archive, &s.whole_ms);
    if (s.moments_err != TC_OK)
        s.whole_ms = 0;
    return s;
}

/* A missing or damaged log is a fact about the archive. Any other failure shows nothing. */
static tc_err read_error(const struct sign *s) {
    if (s->moments_err != TC_OK && s->moments_err != TC_ENOTFOUND)
        return s->moments_err;
    return s->log_err == TC_ENOTFOUND || s->log_err == TC_ECORRUPT ? TC_OK : s->log_err;
}

/* The last read decides, because it would show every write since the first one. */
static bool stays_unchanged(struct objstore *archive, struct archive_tails *tails, const char *url,
                            const struct sign *before) {
    tc_err err = TC_OK;
    fprintf(stderr, "Looking whether a cluster still writes to this archive: %d s\n",
            WATCH_MS / 1000);
    for (int waited_ms = 0; waited_ms < WATCH_MS; waited_ms += WATCH_PAUSE_MS) {
        process_sleep_ms(WATCH_PAUSE_MS);
        struct sign now = look(archive, tails);
        err = read_error(&now);
        if (err != TC_OK || (now.index == before->index && now.whole_ms == before->whole_ms))
            continue;
        fprintf(stderr,
                "tercet restore: a cluster lives that writes to %s, so nothing was done. To try a "
                "restore beside it, copy the archive and restore from the copy\n",
                url);
        return false;
    }
    if (err != TC_OK)
        report_unreadable(archive, url, err);
    return err == TC_OK;
}

bool restore_moment_is_past(struct objstore *archive, struct archive_tails *tails,
                            const char *url) {
    struct sign before = look(archive, tails);
    uint64_t newest_ms = before.newest_ms > before.whole_ms ? before.newest_ms : before.whole_ms;
    /* Seeing nothing does not prove that the cluster is dead: a later read may find its writes. */
    if (read_error(&before) != TC_OK) {
        report_unreadable(archive, url, read_error(&before));
        return false;
    }
    if (newest_ms == 0) {
        report_no_cluster(archive, url, before.log_err);
        return false;
    }
    if (before.log_err == TC_OK && newest_ms + DEAD_MS < posix_wall_ms())
        return true;
    return stays_unchanged(archive, tails, url, &before);
}
