/* Run the parts of a local cluster's restore, other than part 1, in child processes. They end with
 * this process, which must have no other threads or children. */
#ifndef TC_CLI_RECOVERY_RESTORE_LOCAL_PARTS_H
#define TC_CLI_RECOVERY_RESTORE_LOCAL_PARTS_H

#include "restore_place.h"

/* Create the processes, which do nothing until they are released. */
bool restore_local_parts_start(const struct restore_place *place);
/* May be repeated. `user` is ignored. */
void restore_local_parts_release(void *user);
/* Return false if a part has failed. `user` is ignored. */
bool restore_local_parts_are_running(void *user);
/* Wait for all parts, and return true if they succeeded. */
bool restore_local_parts_wait(void);

#endif
