#include "daemon/metrics/process_metrics.h"

#include "base/checksum.h"
#include "daemon/metrics/metrics_private.h"
#include "daemon/process/build.h"
#include "daemon/process/cgroup.h"
#include "daemon/process/crashes.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Read a file in /proc or /sys. Returns "" if it does not exist. */
static const char *read_text(const char *path, char *to, size_t cap) {
    FILE *f = fopen(path, "re");
    size_t len = f ? fread(to, 1, cap - 1, f) : 0;
    if (f)
        (void)fclose(f);
    to[len] = '\0';
    return to;
}

/* Return the number that follows key in the file, or 0. */
static uint64_t number_of(const char *path, const char *key) {
    char text[8192];
    const char *at = strstr(read_text(path, text, sizeof text), key);
    return at ? strtoull(at + strlen(key), NULL, 10) : 0;
}

static double resident_bytes(void) {
    return (double)number_of("/proc/self/status", "VmRSS:") * 1024;
}

/* The limit of the container or service, or the machine's memory, whichever is less. */
static double limit_bytes(void) {
    uint64_t all = number_of("/proc/meminfo", "MemTotal:") * 1024;
    uint64_t own = daemon_cgroup_memory_bytes(/* root= */ "");
    return (double)(own < all ? own : all);
}

/* Linux 6.2 and later give the number as the directory's size, which is much faster than counting
 * the entries. Earlier versions give 0. */
static double open_files(void) {
    struct stat directory;
    if (stat("/proc/self/fd", &directory) == 0 && directory.st_size > 0)
        return (double)directory.st_size;
    DIR *d = opendir("/proc/self/fd");
    double count = -3; /* do not count ".", ".." and this directory's own descriptor */
    while (d && readdir(d))
        count++;
    if (d)
        (void)closedir(d);
    return count > 0 ? count : 0;
}

static double max_files(void) {
    struct rlimit files = {0};
    (void)getrlimit(RLIMIT_NOFILE, &files);
    return (double)files.rlim_cur;
}

static double clock_seconds(clockid_t clock) {
    struct timespec t = {0};
    (void)clock_gettime(clock, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* Field 22 of /proc/self/stat is the start time in ticks since boot. Fields are counted from the
 * end of the command name, which may contain spaces. The result is cached, so that a later clock
 * change does not look like a restart. */
static double start_s(void) {
    static double started_s;
    if (started_s > 0)
        return started_s;
    char text[1024];
    const char *at = strrchr(read_text("/proc/self/stat", text, sizeof text), ')');
    for (int field = 2; at && field < 22; field++)
        at = strchr(at + 1, ' ');
    double ticks = at ? strtod(at, NULL) : 0;
    double age_s = clock_seconds(CLOCK_BOOTTIME) - ticks / (double)sysconf(_SC_CLK_TCK);
    return started_s = clock_seconds(CLOCK_REALTIME) - age_s;
}

static double cpu_s(void) {
    return clock_seconds(CLOCK_PROCESS_CPUTIME_ID);
}

static double recent_crashes(void) {
    return daemon_crashes_recent();
}

static double checksum_mismatches(void) {
    return (double)tc_checksum_mismatches();
}

#define BUILD_HELP "always 1; the labels give the version, commit, node and zone"

const char *daemon_version(void) {
    return daemon_build.text;
}

static const struct {
    const char *name, *kind, *unit, *help;
    double (*read)(void);
} rows[] = {
    {"process_resident_memory_bytes", "gauge", "bytes", "resident memory of the process",
     resident_bytes},
    {"process_memory_limit_bytes", "gauge", "bytes",
     "the lowest memory limit of the process's cgroups, or the machine's memory", limit_bytes},
    {"process_open_fds", "gauge", "", "open files and connections", open_files},
    {"process_max_fds", "gauge", "", "limit on open files and connections", max_files},
    {"process_start_time_seconds", "gauge", "seconds", "Unix time at which the process started",
     start_s},
    {"process_recent_crashes", "gauge", "",
     "crashes of this systemd service, counting only processes started in the last 30 minutes",
     recent_crashes},
    {"process_cpu_seconds_total", "counter", "seconds", "CPU time that the process has used",
     cpu_s},
    {"process_checksum_mismatches_total", "counter", "",
     "times that the process found items or keys damaged in memory or in transit",
     checksum_mismatches},
};

void daemon_process_metrics_text(const char *node, const char *zone, struct tc_buf *ret_text) {
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        tc_buf_printf(ret_text, "# HELP %s %s\n# TYPE %s %s\n%s %.3f\n", rows[i].name, rows[i].help,
                      rows[i].name, rows[i].kind, rows[i].name, rows[i].read());
    tc_buf_printf(ret_text,
                  "# HELP tercet_build_info " BUILD_HELP "\n# TYPE tercet_build_info gauge\n"
                  "tercet_build_info{version=\"%s\",commit=\"%s\",node=\"",
                  daemon_build.version, daemon_build.commit);
    daemon__metric_label(ret_text, node ? node : "");
    tc_buf_append_str(ret_text, "\",zone=\"");
    daemon__metric_label(ret_text, zone ? zone : "");
    tc_buf_append_str(ret_text, "\"} 1\n");
}

void daemon_process_metrics_list(struct tc_buf *ret_text) {
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        tc_buf_printf(ret_text, "%s\t%s\t%s\t\t%s\n", rows[i].name, rows[i].kind, rows[i].unit,
                      rows[i].help);
    tc_buf_append_str(ret_text, "process_ready\tgauge\t\t\t" DAEMON_READY_HELP "\n");
    tc_buf_append_str(ret_text,
                      "tercet_build_info\tgauge\t\tversion,commit,node,zone\t" BUILD_HELP "\n");
}
