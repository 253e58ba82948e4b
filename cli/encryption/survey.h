/* Collects the state of encryption from a running cluster. Calls block, and failures are reported
 * on standard error. */
#ifndef TC_CLI_ENCRYPTION_SURVEY_H
#define TC_CLI_ENCRYPTION_SURVEY_H

#include "cli/common/view.h"
#include "cli/status/status.h"
#include "daemon/archive/archive.h"
#include "state.h"

/* The caller sets the first three fields and zeroes the rest. */
struct survey {
    struct cluster *cluster;
    const struct crypto_root *root; /* needed only for changes */
    const char *archive_url;        /* NULL: the one that the daemons use */

    struct encryption_state state;
    struct status daemons; /* as of survey_open */
    struct view view;
    struct daemon_archive access;
    struct objstore *archive; /* NULL if there is none, or if it cannot be opened */
};

/* Call survey_close even if this fails. */
bool survey_open(struct survey *s);
/* Read the state again. After a failure, it is unusable until the next success. */
bool survey_refresh(struct survey *s);
void survey_close(struct survey *s);

/* Check that every daemon that needs a root key responds, has the same one as this command, and can
 * use it. If `archive_is_offline`, the daemons that use the archive must be stopped instead. */
bool survey_check_daemons(const struct survey *s, bool archive_is_offline);

#endif
