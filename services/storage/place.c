#include "place.h"

#include "base/err.h"
#include "base/hash.h"
#include "daemon/process/cgroup.h"
#include "env/posix/posix.h"

#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CORES_PER_STORE = 4, /* its log, RPC and disk threads also need CPU */
    PORT_MAX = 65535,
};

/* Raise *count to the highest store number that has a directory. */
static void count_store_directory(void *user, const char *name) {
    uint32_t *count = user, number = 0;
    int used = 0;
    if (sscanf(name, "store-%2" SCNu32 "%n", &number, &used) == 1 && name[used] == 0 &&
        number <= PLACE_COUNT_MAX && number > *count)
        *count = number;
}

static uint32_t stores_for_cpus(void) {
    uint32_t stores = daemon_cpu_count() / CORES_PER_STORE;
    return stores < 1 ? 1 : stores > PLACE_COUNT_MAX ? PLACE_COUNT_MAX : stores;
}

uint32_t place_count(const struct storage_options *o, const char *data) {
    uint32_t count = o->store_threads ? (uint32_t)o->store_threads : stores_for_cpus();
    struct posix_fs fs;
    posix_fs_init(&fs);
    TC_IGNORE(tc_fs_list(&fs.fs, data, count_store_directory,
                         &count)); /* the directory may not exist yet */
    return count;
}

/* Add number to the port of HOST:PORT; port 0 stays 0. Returns false if the result is out of range.
 */
static bool offset_port(const char *addr, uint32_t number, char *to, size_t to_bytes) {
    const char *colon = strrchr(addr, ':');
    unsigned long port = strtoul(colon + 1, NULL, 10);
    port += port ? number : 0;
    int len = snprintf(to, to_bytes, "%.*s:%lu", (int)(colon - addr), addr, port);
    return port <= PORT_MAX && len > 0 && (size_t)len < to_bytes;
}

/* Returns false if the name does not fit. */
static bool format_name(const char *stem, const char *link, uint32_t number, char *to,
                        size_t to_bytes) {
    int len = number == 0 ? snprintf(to, to_bytes, "%s", stem)
                          : snprintf(to, to_bytes, "%s%s%u", stem, link, number + 1);
    return len > 0 && (size_t)len < to_bytes;
}

tc_err place_of(const struct storage_options *o, const struct daemon *d, uint32_t number,
                struct place *ret) {
    const char *listen = d->common.rpc_listen.items[0];
    const char *addr = o->rpc_advertise.count > 0 ? o->rpc_advertise.items[0] : listen;
    bool fits = format_name(d->node, ".", number, ret->node, sizeof ret->node) &&
                format_name(d->common.data, "/store-", number, ret->dir, sizeof ret->dir) &&
                offset_port(listen, number, ret->listen, sizeof ret->listen) &&
                offset_port(addr, number, ret->addr, sizeof ret->addr);
    return fits ? TC_OK : TC_EINVAL;
}

/* Return the directory's quota project, or 0 if it has none. */
static uint64_t quota_project(const char *dir) {
    struct fsxattr attr = {0};
    const int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return 0;
    const bool known = ioctl(fd, FS_IOC_FSGETXATTR, &attr) == 0;
    (void)close(fd);
    return known ? attr.fsx_projid : 0;
}

uint64_t place_disk_id(struct place *p) {
    char boot_id[64];
    struct stat st;
    FILE *file = p->disk_id == 0 ? fopen("/proc/sys/kernel/random/boot_id", "re") : NULL;
    if (file == NULL)
        return p->disk_id;
    if (fgets(boot_id, sizeof boot_id, file) && stat(p->dir, &st) == 0)
        p->disk_id = tc_hash64(tc_slice_str(boot_id), st.st_dev) + quota_project(p->dir);
    (void)fclose(file);
    return p->disk_id;
}
