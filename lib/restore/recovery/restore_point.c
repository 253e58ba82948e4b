#include "restore/recovery/restore_point.h"

#include "base/minmax.h"
#include "engine/system/system.h"
#include "env/posix/millis.h"
#include "restore/recovery/reporter.h"
#include "restore/recovery/restore_time.h"
#include "restore/restore_points/restore_points.h"

#include <stdio.h>

enum {
    WATCH_MS = 15000, /* a running cluster writes to its archive within this time */
    WATCH_PAUSE_MS = 500,
    FLUSH_MS = 5000,  /* an archiver that outlives its cluster stores its last bundle by then */
    DEAD_MS = 600000, /* an archive that is idle for this long needs no watching */
    GUESS_MS = 30000, /* assumed maximum lag of an archive without restore points */
};

uint64_t restore_point_newest_write(const struct archive_manifest *m) {
    uint64_t ms = m->snapshot_count ? m->snapshots[m->snapshot_count - 1].wall_ms : 0;
    for (size_t i = m->segment_count; i > 0; i--)
        if (m->segments[i - 1].last_ms != 0)
            return m->segments[i - 1].last_ms > ms ? m->segments[i - 1].last_ms : ms;
    return ms;
}

static void report_unreadable(const struct offline_node *n, tc_err err) {
    recovery_error(n->reporter, "the archive %s cannot be read: %s", n->archive_url,
                   objstore_error_text(n->archive, err));
}

/* err is the result of loading the system group's log. */
static void report_no_cluster(const struct offline_node *n, tc_err err) {
    if (err == TC_EKEY) {
        recovery_error(n->reporter, "%s", objstore_access_failure(n->archive));
        return;
    }
    if (err != TC_OK && err != TC_ENOTFOUND && err != TC_ECORRUPT) {
        report_unreadable(n, err);
        return;
    }
    recovery_error(n->reporter,
                   "there is no cluster in %s; check the bucket and the prefix, and that the "
                   "archive is complete (%s)",
                   n->archive_url,
                   err == TC_OK ? "it has no writes" : objstore_error_text(n->archive, err));
}

/* ---- choosing the restore point */

/* The archive has later writes than the estimate, but they may be incomplete. */
static bool estimate_restore_point(const struct offline_node *n, uint64_t *ret_ms) {
    struct archive_manifest m = {0};
    tc_err err = archive_log_load(n->archive, n->tails, SYSTEM_GID, &m);
    uint64_t ms = err == TC_OK ? restore_point_newest_write(&m) : 0;
    archive_manifest_deinit(&m);
    *ret_ms = ms > GUESS_MS ? ms - GUESS_MS : 0;
    if (*ret_ms == 0)
        report_no_cluster(n, err);
    return *ret_ms != 0;
}

bool restore_point_choose(const struct offline_node *n, uint64_t until_ms, uint64_t *ret_ms) {
    uint64_t complete_ms = 0;
    char text[RESTORE_TIME_BYTES];
    tc_err err = restore_points_newest(n->archive, &complete_ms);
    if (err != TC_OK && err != TC_ENOTFOUND) {
        report_unreadable(n, err);
        return false;
    }
    if (err == TC_ENOTFOUND && !estimate_restore_point(n, &complete_ms))
        return false;
    /* The restored groups continue after the restore point, so it must not be in the future. */
    const uint64_t now_ms = posix_wall_ms(),
                   latest_ms = now_ms > complete_ms ? now_ms : complete_ms;
    if (until_ms > latest_ms) {
        until_ms = latest_ms;
        recovery_note(n->reporter,
                      "--until is in the future by this machine's clock; restoring to %s instead.",
                      restore_time_text(until_ms, text));
    }
    *ret_ms = until_ms ? until_ms : complete_ms;
    if (*ret_ms > complete_ms)
        recovery_note(n->reporter,
                      "The archive is only known to be complete up to %s. After that time, some "
                      "tables may be missing more writes than others.",
                      restore_time_text(complete_ms, text));
    return true;
}

/* ---- detecting a running cluster */

struct activity {
    uint64_t index; /* last entry of the system group, which is written constantly */
    uint64_t newest_ms;
    uint64_t complete_ms;
    /* The other groups keep serving while the system group has no quorum. */
    uint64_t bundle;     /* number of the newest bundle */
    uint64_t bundled_ms; /* newest write of any group in the bundles */
    tc_err log_err, moments_err;
};

static uint64_t newest_bundled_write(const struct archive_tails *tails) {
    uint64_t ms = 0;
    for (const struct archive_tail *t = archive_tails_next_oldest(tails, NULL); t;
         t = archive_tails_next_oldest(tails, t))
        ms = max_u64(ms, t->run.last_ms);
    return ms;
}

static struct activity read_activity(const struct offline_node *n) {
    struct archive_manifest m = {0};
    struct activity s = {0};
    uint64_t chain = 0;
    s.log_err = archive_log_load(n->archive, n->tails, SYSTEM_GID, &m);
    if (s.log_err == TC_OK) {
        s.newest_ms = restore_point_newest_write(&m);
        s.index = archive_manifest_last(&m, &chain);
    }
    archive_manifest_deinit(&m);
    s.bundle = n->tails->number; /* archive_log_load has read the new bundles */
    s.bundled_ms = newest_bundled_write(n->tails);
    s.moments_err = restore_points_newest(n->archive, &s.complete_ms);
    if (s.moments_err != TC_OK)
        s.complete_ms = 0;
    return s;
}

/* A missing or damaged log is a fact about the archive. Any other failure shows nothing. */
static tc_err read_error(const struct activity *s) {
    if (s->moments_err != TC_OK && s->moments_err != TC_ENOTFOUND)
        return s->moments_err;
    return s->log_err == TC_ENOTFOUND || s->log_err == TC_ECORRUPT ? TC_OK : s->log_err;
}

/* An idle cluster says so in a restore point before it pauses. */
static int watch_ms(const struct offline_node *n) {
    struct archive_positions positions = {0};
    uint64_t ms = 0;
    const tc_err err = restore_points_load(n->archive, &ms, &positions);
    const bool may_be_idle = err == TC_OK ? positions.is_idle : err != TC_ENOTFOUND;
    archive_positions_deinit(&positions);
    return may_be_idle ? ARCHIVE_IDLE_MS + WATCH_MS : WATCH_MS;
}

/* The last read decides, because it would show every write since the first one. */
static bool stays_unchanged(const struct offline_node *n, const struct activity *before) {
    tc_err err = TC_OK;
    const uint64_t began_ms = max_u64(posix_wall_ms(), before->bundled_ms);
    const int total_ms = watch_ms(n);
    uint64_t bundle = before->bundle;
    recovery_note(n->reporter, "Checking for %d s whether a cluster still writes to this archive",
                  total_ms / 1000);
    for (int waited_ms = 0; waited_ms < total_ms; waited_ms += WATCH_PAUSE_MS) {
        posix_sleep_ms(WATCH_PAUSE_MS);
        struct activity now = read_activity(n);
        err = read_error(&now);
        if (err == TC_OK && waited_ms < FLUSH_MS && now.bundled_ms <= began_ms)
            bundle = now.bundle;
        if (err != TC_OK || (now.index == before->index && now.bundle == bundle &&
                             now.complete_ms == before->complete_ms))
            continue;
        recovery_error(n->reporter,
                       "a running cluster is writing to %s, so nothing was done. To rehearse a "
                       "restore while it runs, use `tercet archive copy` and restore from the copy",
                       n->archive_url);
        return false;
    }
    if (err != TC_OK)
        report_unreadable(n, err);
    return err == TC_OK;
}

bool restore_point_check_archive_idle(const struct offline_node *n) {
    struct activity before = read_activity(n);
    uint64_t newest_ms =
        before.newest_ms > before.complete_ms ? before.newest_ms : before.complete_ms;
    /* Seeing nothing does not prove that the cluster is dead: a later read may find its writes. */
    if (read_error(&before) != TC_OK) {
        report_unreadable(n, read_error(&before));
        return false;
    }
    if (newest_ms == 0) {
        report_no_cluster(n, before.log_err);
        return false;
    }
    if (before.log_err == TC_OK &&
        max_u64(newest_ms, before.bundled_ms) + DEAD_MS < posix_wall_ms())
        return true;
    return stays_unchanged(n, &before);
}
