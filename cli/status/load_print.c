#include "load_print.h"

#include "cli/common/printable.h"
#include "cluster/status/load.h"

#include <math.h>

#define SHOWN_CPU_MIN 0.02

enum {
    SHOWN_BYTES_MIN = 256 << 20,
};

static void print_row(const struct load_service *service) {
    char saturation[32] = "-", cpu[32] = "-";
    if (!isnan(service->saturation))
        snprintf(saturation, sizeof saturation, "%.0f %%", service->saturation * 100);
    if (!isnan(service->cpu_cores))
        snprintf(cpu, sizeof cpu, "%.2f", service->cpu_cores);
    printf("  %-15s%9zu %11s %7s %7.0f MiB\n", service->role, service->instances, saturation, cpu,
           service->memory_bytes / (1 << 20));
}

/* Idle services share a row, so that the status fits on a screen. */
static bool has_own_row(const struct load_service *service) {
    return strcmp(service->role, "storage") == 0 || strcmp(service->role, "router") == 0 ||
           service->cpu_cores >= SHOWN_CPU_MIN || service->memory_bytes >= SHOWN_BYTES_MIN;
}

void load_print(const struct status *s) {
    const struct load load = load_assess(s);
    struct load_service others = {"others", .saturation = NAN};
    if (load.service_count > 0)
        printf("\n  %-15s%9s %11s %7s %11s\n", "SERVICE", "INSTANCES", "SATURATION", "CPUS",
               "MEMORY");
    for (size_t i = 0; i < load.service_count; i++) {
        const struct load_service *service = &load.services[i];
        if (has_own_row(service)) {
            print_row(service);
            continue;
        }
        others.instances += service->instances;
        others.saturation = fmax(others.saturation, service->saturation);
        others.cpu_cores += service->cpu_cores;
        others.memory_bytes += service->memory_bytes;
    }
    if (others.instances > 0)
        print_row(&others);
    if (load.advice.limit == LOAD_NONE)
        return;
    printf("\n");
    printable_fprintf(stdout, "%s\n", load.advice.text);
    printable_fprintf(stdout, "%s\n", load.advice.action);
    if (load.advice.command.text[0])
        printable_fprintf(stdout, "    %s\n", load.advice.command.text);
}
