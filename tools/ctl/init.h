/* init: what `tercet init` keeps in its folder, for other commands. */
#ifndef TC_TOOLS_CTL_INIT_H
#define TC_TOOLS_CTL_INIT_H

#include <stdbool.h>
#include <stddef.h>

enum {
    INIT_MACHINES_MAX = 64,
    INIT_HOST_BYTES = 256,
};

/* The machines of FOLDER/cluster.conf, made of letters, digits and ".:-_". False: there are none,
 * and that was told. */
bool init_machines(const char *folder, char ret_hosts[INIT_MACHINES_MAX][INIT_HOST_BYTES],
                   size_t *ret_count);

#endif
