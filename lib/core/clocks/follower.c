#include "core/clocks/follower.h"

static void adopt(struct clocks_follower *f, int64_t offset_ms) {
    *f = (struct clocks_follower){.known = true, .offset_ms = offset_ms};
}

/* Process a report whose offset is between low_ms and high_ms. Returns false if it is behind. */
static bool hear(struct clocks_follower *f, uint64_t now_ms, int64_t low_ms, int64_t high_ms,
                 uint64_t wait_ms) {
    const int64_t lag_ms = f->offset_ms - high_ms;
    if (!f->known || low_ms > f->offset_ms || lag_ms > CLOCKS_FOLLOWER_JUMP_MS) {
        adopt(f, low_ms);
        return true;
    }
    if (lag_ms <= CLOCKS_FOLLOWER_AGREE_MS) {
        f->behind.count = 0;
        return true;
    }
    if (f->behind.count++ == 0) {
        f->behind.since_ms = now_ms;
        f->behind.offset_ms = low_ms;
    }
    if (low_ms > f->behind.offset_ms)
        f->behind.offset_ms = low_ms;
    if (f->behind.count >= CLOCKS_FOLLOWER_REPORTS && now_ms >= f->behind.since_ms + wait_ms)
        adopt(f, f->behind.offset_ms);
    return false;
}

static bool is_valid(uint64_t wall_ms) {
    return wall_ms != 0 && wall_ms <= INT64_MAX / 2;
}

bool clocks_follower_hear_response(struct clocks_follower *f, uint64_t sent_ms, uint64_t now_ms,
                                   uint64_t wall_ms) {
    if (!is_valid(wall_ms))
        return false;
    const int64_t low_ms = (int64_t)wall_ms - (int64_t)now_ms;
    const int64_t high_ms = (int64_t)wall_ms - (int64_t)sent_ms;
    return hear(f, now_ms, low_ms, high_ms, /* wait_ms= */ 0) &&
           high_ms - low_ms <= CLOCKS_FOLLOWER_AGREE_MS;
}

void clocks_follower_hear_push(struct clocks_follower *f, uint64_t now_ms, uint64_t wall_ms) {
    if (!is_valid(wall_ms))
        return;
    const int64_t offset_ms = (int64_t)wall_ms - (int64_t)now_ms;
    (void)hear(f, now_ms, offset_ms, offset_ms, CLOCKS_FOLLOWER_WAIT_MS);
}

uint64_t clocks_follower_wall_ms(const struct clocks_follower *f, uint64_t now_ms) {
    return f->known ? (uint64_t)(f->offset_ms + (int64_t)now_ms) : 0;
}
