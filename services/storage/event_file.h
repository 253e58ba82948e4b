/* Saves the history of events on a thread of its own, so that the history survives a restart of the
 * whole cluster. Failures are only logged, because the node does not depend on the file. */
#ifndef TC_SERVICES_STORAGE_EVENT_FILE_H
#define TC_SERVICES_STORAGE_EVENT_FILE_H

#include "daemon/events/events.h"
#include "daemon/log.h"
#include "daemon/periodic.h"
#include "env/posix/posix.h"

#include <stdatomic.h>

/* Set the first three fields and zero the others. */
struct event_file {
    struct events *events;
    struct daemon_log *log;
    const char *directory;

    atomic_bool is_allowed; /* by the format level; the stores set it */
    struct posix_fs fs;
    uint64_t saved_sequence;
    struct daemon_periodic *task;
};

/* Add the saved events to the history, and start the thread. */
TC_MUST_USE tc_err event_file_start(struct event_file *f);
/* Stop the thread and save once more. Does nothing unless it was started. */
void event_file_stop(struct event_file *f);

#endif
