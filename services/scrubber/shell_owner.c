#include "scrubber/shell_owner.h"

#include "engine/archive/identity.h"
#include "scrub/pass/owner.h"

bool owner_check(struct work *w, const struct pass_nodes *nodes) {
    struct tc_buf why = {0};
    if (w->store == NULL)
        return true;
    tc_err err = pass_owns_archive(&w->env, nodes, &why);
    bool foreign = tc_slice_eq(tc_buf_slice(&why), TC_SLICE_LIT(ARCHIVE_FOREIGN_TEXT));
    w->owns_archive = err == TC_OK;
    daemon_metric_set(w->config.metrics->archive_foreign, foreign);
    if (foreign) {
        DAEMON_ERROR(w->config.log, "archive rejected: why=\"%s\" help=%s", ARCHIVE_FOREIGN_TEXT,
                     "docs/runbooks/archive-down.md");
        board_problem(w->config.board, tc_buf_slice(&why));
    } else if (err != TC_OK) {
        DAEMON_WARN(w->config.log, "this scrub run will not change the archive: why=\"%.*s\"",
                    TC_SLICE_ARGS(tc_buf_slice(&why)));
    }
    tc_buf_deinit(&why);
    return !foreign;
}

void owner_follow_restore(struct work *w) {
    bool restored = false;
    /* If the check fails, it is retried for the next group. This group's reads will fail too. */
    if (w->store == NULL || archive_timeline_check(w->store, &w->timeline, &restored) != TC_OK ||
        !restored)
        return;
    DAEMON_INFO(w->config.log, "the cluster was restored, verifying its archive again: archive=%s",
                w->config.options->archive);
    scrub_verified_forget(w->verified, 0);
    w->system_is_clean = false;
    w->env.retention = NULL; /* this run's retention was computed before the restore */
}

bool owner_ready(const struct scrubber_metrics *metrics, struct tc_buf *ret_why) {
    bool foreign = daemon_metric_value(metrics->archive_foreign) != 0;
    if (foreign)
        tc_buf_append_str(ret_why, ARCHIVE_FOREIGN_TEXT);
    return !foreign;
}
