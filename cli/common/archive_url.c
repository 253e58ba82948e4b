#include "cli/common/archive_url.h"

#include "daemon/kinds.h"

const char *archive_find_url(const struct status *daemons) {
    bool is_known = daemons->is_complete;
    for (size_t i = 0; i < daemons->daemon_count; i++) {
        const struct status_daemon *d = &daemons->daemons[i];
        if (d->report && d->report->archive[0])
            return d->report->archive;
        is_known = is_known && (d->report || !daemon_kind_needs(d->role, DAEMON_NEEDS_ARCHIVE));
    }
    return is_known ? "" : NULL;
}
