/* The limit on open files. A process may have a connection to every store of the cluster, which the
 * usual soft limit of 1,024 does not allow. */
#ifndef TC_DAEMON_PROCESS_FILE_LIMIT_H
#define TC_DAEMON_PROCESS_FILE_LIMIT_H

#include <stdint.h>

/* Raise the soft limit to the hard limit. Return the limit, or UINT64_MAX if it is unknown. */
uint64_t daemon_raise_file_limit(void);

#endif
