/* Wall time as reported by the storage nodes. They check their clocks against each other, whereas
 * this node's clock may be wrong. */
#include "memds/shell_private.h"

uint64_t shell__wall_ms(const struct shell *s) {
    if (s->clock_at_ns == 0)
        return posix_wall_ms();
    return s->clock_ms + (daemon_now_ns() - s->clock_at_ns) / 1000000;
}

void shell__wall_learn(struct shell *s, uint64_t wall_ms) {
    if (wall_ms == 0)
        return;
    s->clock_ms = wall_ms;
    s->clock_at_ns = daemon_now_ns();
}
