/* Limits are found wherever systemd, Docker and Kubernetes set them. */
#include "tests.h"

#include "daemon/process/cgroup.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static void put(const char *root, const char *name, const char *text) {
    char path[512];
    snprintf(path, sizeof path, "%s/%s", root, name);
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        (void)mkdir(path, 0700);
    }
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    assert_int_equal(fclose(f), 0);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *walk) {
    (void)st, (void)type, (void)walk;
    return remove(path);
}

void test_cgroup_limits(void **state) {
    (void)state;
    char root[] = "/tmp/tercet-cgroup-XXXXXX";
    assert_non_null(mkdtemp(root));
    assert_true(daemon_cgroup_memory_bytes(root) == UINT64_MAX);

    put(root, "proc/self/cgroup", "0::/db.slice/tercet@storage.service\n");
    put(root, "sys/fs/cgroup/db.slice/tercet@storage.service/memory.max", "max\n");
    assert_int_equal(daemon_cgroup_cache_bytes(root, UINT64_C(64) << 30), UINT64_C(4) << 30);
    assert_int_equal(daemon_cgroup_cache_bytes(root, 1 << 30), 256 << 20);
    put(root, "sys/fs/cgroup/db.slice/tercet@storage.service/cpu.max", "max 100000\n");
    assert_true(daemon_cgroup_memory_bytes(root) == UINT64_MAX);
    assert_true(daemon_cgroup_millicpus(root) == UINT64_MAX);
    put(root, "sys/fs/cgroup/db.slice/memory.max", "4096\n");
    assert_int_equal(daemon_cgroup_cache_bytes(root, 1 << 30), 1024);
    put(root, "sys/fs/cgroup/db.slice/cpu.max", "250000 100000\n");
    assert_int_equal(daemon_cgroup_memory_bytes(root), 4096);
    assert_int_equal(daemon_cgroup_millicpus(root), 2500);
    put(root, "sys/fs/cgroup/db.slice/tercet@storage.service/memory.max", "1024\n");
    assert_int_equal(daemon_cgroup_memory_bytes(root), 1024);

    /* Version 1 in a container: its own group is mounted as the root. */
    put(root, "proc/self/cgroup", "5:cpuset:/\n4:memory:/docker/1f\n2:cpu,cpuacct:/docker/1f\n");
    put(root, "sys/fs/cgroup/memory/memory.limit_in_bytes", "8192\n");
    put(root, "sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    put(root, "sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    assert_int_equal(daemon_cgroup_memory_bytes(root), 8192);
    assert_true(daemon_cgroup_millicpus(root) == UINT64_MAX);
    put(root, "sys/fs/cgroup/cpu/cpu.cfs_quota_us", "200000\n");
    assert_int_equal(daemon_cgroup_millicpus(root), 2000);

    assert_true(daemon_cpu_count() >= 1);
    assert_int_equal(nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}
