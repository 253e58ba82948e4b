#include "cli/common/archive_url.h"

#include <string.h>

bool archive_is_used_by(const char *role) {
    return strcmp(role, "archiver") == 0 || strcmp(role, "scrubber") == 0 ||
           strcmp(role, "backup") == 0 || strcmp(role, "streams") == 0;
}

const char *archive_find_url(const struct status *daemons) {
    bool is_known = daemons->is_complete;
    for (size_t i = 0; i < daemons->daemon_count; i++) {
        const struct status_daemon *d = &daemons->daemons[i];
        if (d->report && d->report->archive[0])
            return d->report->archive;
        is_known = is_known && (d->report || !archive_is_used_by(d->role));
    }
    return is_known ? "" : NULL;
}
