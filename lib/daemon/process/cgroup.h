/* cgroup: the memory and processors that this process may use.
 *
 * A limit can be set on the process's own control group or on any ancestor, such as a systemd slice
 * or a Kubernetes pod, and the lowest one applies. Both cgroup v1 and v2 are supported, and must be
 * mounted at /sys/fs/cgroup. The `root` argument is prepended to every path; it is "" except in
 * tests.
 */
#ifndef TC_DAEMON_PROCESS_CGROUP_H
#define TC_DAEMON_PROCESS_CGROUP_H

#include <stdint.h>

/* Return the memory limit, or UINT64_MAX if there is none. */
uint64_t daemon_cgroup_memory_bytes(const char *root);
/* Return a safe size for the process's main cache on a machine with this much memory. A cgroup's
 * limit is taken to be the process's own, and the cache gets a quarter of it. Otherwise other
 * daemons may share the machine, and the cache gets a sixteenth, but at least 256 MiB. */
uint64_t daemon_cgroup_cache_bytes(const char *root, uint64_t machine_bytes);
/* Return the CPU quota in thousandths of a processor, or UINT64_MAX if there is none. */
uint64_t daemon_cgroup_millicpus(const char *root);
/* Return the number of processors in the affinity mask (which reflects cpusets), limited by the CPU
 * quota. The result is at least 1. */
uint32_t daemon_cpu_count(void);
/* The same in thousandths of a processor, without rounding the quota up. */
uint64_t daemon_millicpus(void);

#endif
