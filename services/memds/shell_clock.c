/* Wall time as reported by the storage nodes. They check their clocks against each other, whereas
 * this node's clock may be wrong. */
#include "memds/shell_private.h"

uint64_t shell__wall_ms(const struct shell *s) {
    if (!s->clock.known)
        return posix_wall_ms();
    return clocks_follower_wall_ms(&s->clock, daemon_now_ns() / 1000000);
}

void shell__wall_learn(struct shell *s, uint64_t wall_ms) {
    clocks_follower_hear_push(&s->clock, daemon_now_ns() / 1000000, wall_ms);
}
