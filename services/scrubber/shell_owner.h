/* shell_owner: keeps the scrubber's passes off an archive that is another cluster's, and drops what
 * they have cached when the cluster is restored.
 *
 * Threads: the scrub thread's, except owner_ready.
 */
#ifndef TC_SERVICES_SCRUBBER_SHELL_OWNER_H
#define TC_SERVICES_SCRUBBER_SHELL_OWNER_H

#include "scrubber/shell_work.h"

/* At the start of a pass: set w->owns_archive. False: the archive is another cluster's, which has
 * been logged and reported; the pass must not use it. */
bool owner_check(struct work *w, const struct pass_nodes *nodes);
/* Before a group's archive is used. After a restore, objects that were verified may have been
 * replaced by others at the same log positions. */
void owner_follow_restore(struct work *w);
/* False if the last check found another cluster's archive. Any thread. */
bool owner_ready(const struct scrubber_metrics *metrics, struct tc_buf *ret_why);

#endif
