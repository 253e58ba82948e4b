#include "daemon/process/cgroup.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns UINT64_MAX if the directory sets no limit. */
typedef uint64_t limit_reader(const char *directory);

/* Return the positive number in a column of a one-line file, or 0 if there is none, as for "max"
 * and "-1". */
static uint64_t read_number(const char *directory, const char *name, int column) {
    char path[PATH_MAX + 32], text[64] = "";
    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *f = fopen(path, "re");
    if (f == NULL)
        return 0;
    const char *at = fgets(text, sizeof text, f);
    (void)fclose(f);
    if (at && column > 0)
        at = strchr(text, ' ');
    return at && at[0] != '-' ? strtoull(at, NULL, 10) : 0;
}

static uint64_t memory_limit(const char *directory) {
    uint64_t bytes = read_number(directory, "memory.max", 0);
    if (bytes == 0)
        bytes = read_number(directory, "memory.limit_in_bytes", 0);
    return bytes ? bytes : UINT64_MAX;
}

static uint64_t cpu_limit(const char *directory) {
    uint64_t quota_us = read_number(directory, "cpu.max", 0);
    uint64_t period_us = read_number(directory, "cpu.max", 1);
    if (period_us == 0) {
        quota_us = read_number(directory, "cpu.cfs_quota_us", 0);
        period_us = read_number(directory, "cpu.cfs_period_us", 0);
    }
    return quota_us && period_us ? (quota_us * 1000 - 1) / period_us + 1 : UINT64_MAX;
}

/* In a container without a cgroup namespace, the path does not exist and the container's own group
 * is mounted as the root. The walk ends there, so it finds that limit too. */
static uint64_t lowest_on_path(const char *mount, char *path, limit_reader *read_limit) {
    uint64_t lowest = UINT64_MAX;
    for (;;) {
        char directory[PATH_MAX];
        int len = snprintf(directory, sizeof directory, "%s%s", mount, path);
        uint64_t limit = (size_t)len < sizeof directory ? read_limit(directory) : UINT64_MAX;
        lowest = limit < lowest ? limit : lowest;
        char *slash = strrchr(path, '/');
        if (slash == NULL)
            return lowest;
        *slash = '\0';
    }
}

static bool is_listed(const char *list, const char *controller) {
    for (size_t len; *list; list += len + (list[len] == ',')) {
        len = strcspn(list, ",");
        if (len == strlen(controller) && memcmp(list, controller, len) == 0)
            return true;
    }
    return false;
}

/* Lines of /proc/self/cgroup are ID:CONTROLLERS:PATH. Version 2 lists no controllers. */
static uint64_t lowest_limit(const char *root, const char *controller, limit_reader *read_limit) {
    char line[PATH_MAX], mount[PATH_MAX];
    uint64_t lowest = UINT64_MAX;
    snprintf(line, sizeof line, "%s/proc/self/cgroup", root);
    FILE *f = fopen(line, "re");
    while (f && fgets(line, sizeof line, f)) {
        line[strcspn(line, "\n")] = '\0';
        char *list = strchr(line, ':'), *path = list ? strchr(++list, ':') : NULL;
        if (path == NULL)
            continue;
        *path++ = '\0';
        if (list[0] != '\0' && !is_listed(list, controller))
            continue;
        snprintf(mount, sizeof mount, "%s/sys/fs/cgroup/%s", root, list[0] ? controller : "");
        uint64_t limit = lowest_on_path(mount, path, read_limit);
        lowest = limit < lowest ? limit : lowest;
    }
    if (f)
        (void)fclose(f);
    return lowest;
}

uint64_t daemon_cgroup_memory_bytes(const char *root) {
    return lowest_limit(root, "memory", memory_limit);
}

uint64_t daemon_cgroup_cache_bytes(const char *root, uint64_t machine_bytes) {
    const uint64_t least = 256 << 20, limit = daemon_cgroup_memory_bytes(root);
    if (limit < machine_bytes)
        return limit / 4;
    return machine_bytes / 16 > least ? machine_bytes / 16 : least;
}

uint64_t daemon_cgroup_millicpus(const char *root) {
    return lowest_limit(root, "cpu", cpu_limit);
}

uint64_t daemon_millicpus(void) {
    cpu_set_t set;
    long count = sched_getaffinity(0, sizeof set, &set) == 0 ? CPU_COUNT(&set)
                                                             : sysconf(_SC_NPROCESSORS_ONLN);
    uint64_t quota = daemon_cgroup_millicpus(/* root= */ "");
    uint64_t allowed = (count < 1 ? 1 : (uint64_t)count) * 1000;
    return quota < allowed ? quota : allowed;
}

uint32_t daemon_cpu_count(void) {
    return (uint32_t)((daemon_millicpus() + 999) / 1000);
}
