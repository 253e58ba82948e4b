#include "restore_local_parts.h"

#include "cli/local/process.h"
#include "print_message.h"
#include "restore/recovery/restore_cluster.h"
#include "restore/recovery/restore_parts.h"

#include <errno.h>
#include <sys/eventfd.h>
#include <sys/wait.h>
#include <unistd.h>

static int gate = -1; /* a semaphore, which each part takes once */

static void print_message(void *user, bool is_error, const char *text) {
    (void)user;
    print_recovery_message("restore", is_error, text);
}

static bool run_part(const struct restore_place *place, size_t index) {
    static const struct recovery_reporter reporter = {.message = print_message};
    struct cluster_restore r = {.node = restore_place_node(place, index, &reporter),
                                .part = index + 1,
                                .part_count = place->node_count};
    eventfd_t taken = 0;
    if (eventfd_read(gate, &taken) != 0)
        return false;
    const bool is_done = cluster_restore_run(&r) && cluster_restore_finish(&r);
    cluster_restore_deinit(&r);
    return is_done;
}

bool restore_local_parts_start(const struct restore_place *place) {
    gate = eventfd(0, EFD_SEMAPHORE | EFD_CLOEXEC);
    if (gate < 0) {
        fprintf(stderr, "tercet restore: cannot start the parts: %s\n", strerrordesc_np(errno));
        return false;
    }
    for (size_t i = 1; i < place->node_count; i++) {
        if (place->nodes[i].is_restored)
            continue;
        const pid_t pid = process_fork_dependent();
        if (pid == 0)
            _exit(run_part(place, i) ? 0 : 1);
        if (pid < 0)
            return false;
    }
    return true;
}

void restore_local_parts_release(void *user) {
    (void)user;
    (void)eventfd_write(gate, RESTORE_PARTS_MAX); /* fails only if the counter overflows */
}

static bool collect_parts(int wait_options) {
    for (int status = 0; waitpid(-1, &status, wait_options) > 0;)
        if (status != 0) {
            fprintf(stderr,
                    "tercet restore: a node was not loaded; run the command again to resume\n");
            return false;
        }
    return true;
}

bool restore_local_parts_are_running(void *user) {
    (void)user;
    return collect_parts(WNOHANG);
}

bool restore_local_parts_wait(void) {
    return collect_parts(/* wait_options= */ 0);
}
