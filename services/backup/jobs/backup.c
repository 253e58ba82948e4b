/* A backup is a moment that the archive holds: available as soon as it has all that was written
 * until then. */
#include "backup/jobs/jobs_private.h"

enum job_need jobs__backup_needs(const Tercet__Pb__BackupRecord *b, uint64_t now_ms) {
    (void)now_ms;
    return b->state == TERCET__PB__BACKUP_STATE__BACKUP_CREATING ? JOB_NEED_QUICK : JOB_NEED_NONE;
}

void jobs__backup(struct jobs *j, struct job_record *r, Tercet__Pb__BackupRecord *b) {
    struct tc_buf why = {0};
    tc_err err = j->store && b->table ? past_reach(&j->env, &j->nodes, b->at_ms, b->table, &why)
                                      : TC_EUNSUPPORTED;
    if (err == TC_OK) {
        b->state = TERCET__PB__BACKUP_STATE__BACKUP_AVAILABLE;
        err = jobs__write(j, r, &b->base);
    }
    if (err != TC_OK && err != TC_ECLOSED && err != TC_ESTALE)
        DAEMON_WARN(j->config.log, "backup is not available yet: table=%s why=\"%s %.*s\"",
                    b->table ? b->table->name : "",
                    j->store ? tc_err_text(err) : "no --archive is configured",
                    TC_SLICE_ARGS(tc_buf_slice(&why)));
    tc_buf_deinit(&why);
}
