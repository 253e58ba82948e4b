/* The name, directory and address of each store in a process.
 *
 * The first store uses the node's name, directory and port. The second is called NODE.2, keeps its
 * files in DIRECTORY/store-2 and listens on PORT + 1, and so on. The rest of the cluster sees each
 * store as a node.
 */
#ifndef TC_SERVICES_STORAGE_PLACE_H
#define TC_SERVICES_STORAGE_PLACE_H

#include "daemon/daemon.h"
#include "engine/store/store.h"
#include "env/fs.h"
#include "options.h"

enum {
    PLACE_COUNT_MAX = 16,
};

struct place {
    char node[STORE_NAME_BYTES_MAX];
    char dir[TC_FS_PATH_MAX];
    char listen[STORE_ADDR_BYTES_MAX];
    char addr[STORE_ADDR_BYTES_MAX]; /* address advertised to other nodes */
    uint64_t disk_id;                /* see place_disk_id */
};

/* Return the number of stores to run. This is --store-threads, unless more store directories exist.
 * The extra stores then run too, because their replicas are still members of their groups. */
uint32_t place_count(const struct storage_options *o, const char *data);
/* Compute the place of a store; `number` starts at 0. Returns TC_EINVAL if a name is too long or
 * the port exceeds 65535. */
TC_MUST_USE tc_err place_of(const struct storage_options *o, const struct daemon *d,
                            uint32_t number, struct place *ret);
/* Return a number that is equal for stores on one file system of one machine, also across
 * containers, or 0 if it cannot be determined. Each quota project counts as a file system. The
 * directory must exist. The result is cached. */
uint64_t place_disk_id(struct place *p);

#endif
