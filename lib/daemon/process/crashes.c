#include "daemon/process/crashes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    KEPT_MAX = 16,
    RECENT_S = 1800,
};

/* Start times in seconds since boot, oldest first. The runtime directory does not survive a reboot.
 */
static long starts[KEPT_MAX + 1];
static size_t crash_count;

static long now_s(void) {
    struct timespec t = {0};
    (void)clock_gettime(CLOCK_BOOTTIME, &t);
    return t.tv_sec;
}

static FILE *open_file(const char *mode) {
    char path[4096];
    const char *directory = getenv("RUNTIME_DIRECTORY");
    if (directory == NULL)
        return NULL;
    int len = snprintf(path, sizeof path, "%s/tercet-starts", directory);
    return len > 0 && (size_t)len < sizeof path ? fopen(path, mode) : NULL;
}

static void save_start_times(size_t count) {
    FILE *f = open_file("we");
    for (size_t i = 0; f && i < count; i++)
        fprintf(f, "%ld\n", starts[i]);
    if (f)
        (void)fclose(f);
}

void daemon_crashes_begin(void) {
    char line[32];
    FILE *f = open_file("a+e");
    if (f == NULL)
        return;
    for (crash_count = 0; fgets(line, sizeof line, f);) {
        if (crash_count == KEPT_MAX)
            memmove(starts, starts + 1, --crash_count * sizeof starts[0]);
        starts[crash_count++] = strtol(line, NULL, 10);
    }
    (void)fclose(f);
    starts[crash_count] = now_s();
    save_start_times(crash_count + 1);
}

void daemon_crashes_end(void) {
    save_start_times(crash_count);
}

unsigned daemon_crashes_recent(void) {
    unsigned count = 0;
    for (size_t i = 0; i < crash_count; i++)
        count += starts[i] > now_s() - RECENT_S;
    return count;
}
