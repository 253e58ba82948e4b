#include "core/global/group.h"

#include "base/minmax.h"
#include "base/mutant.h"
#include "base/reader.h"
#include "core/index/index_aux.h"

enum {
    FLAG_SUSPECT = 1,
    FLAG_CLOSED = 2,
    FLAG_EXPIRES = 4,
    FLAGS_ALL = 7,
};

bool global_group_is_incomplete(const struct global_group *g) {
    return g->phase != GLOBAL_REGIONAL && g->phase != GLOBAL_SERVING;
}

/* ---- commands */

static enum global_phase phase_after_fence(const struct global_group *g, bool filling) {
    if (TC_MUTANT("global-fence-skips-finished-group") && g->phase == GLOBAL_SERVING)
        return GLOBAL_SERVING;
    return filling || global_group_is_incomplete(g) ? GLOBAL_FENCED : GLOBAL_SERVING;
}

static bool enter_epoch(struct global_group *g, const struct global_command *c) {
    if (c->epoch <= g->epoch)
        return false;
    g->phase = c->kind == GLOBAL_FENCE ? phase_after_fence(g, c->filling) : GLOBAL_REGIONAL;
    g->closed = c->kind == GLOBAL_FENCE && c->closed;
    g->epoch = c->epoch;
    g->member = c->member;
    g->suspect = g->expires = false;
    g->recovered_ns = g->horizon_ns = 0;
    return true;
}

/* The group may have reported any time up to now, so a new horizon starts there. */
static void move_horizon(struct global_group *g, const struct global_command *c) {
    if (!c->expires || c->received_ns == 0) {
        g->expires = c->expires;
        g->horizon_ns = 0;
        return;
    }
    if (g->horizon_ns == 0) {
        g->expires = TC_MUTANT("global-expires-before-horizon");
        g->horizon_ns = c->now_ns;
    }
    if (c->received_ns >= g->horizon_ns) {
        g->expires = true;
        g->horizon_ns = c->received_ns;
    }
}

bool global_group_step(struct global_group *g, const struct global_command *c) {
    if (c->kind == GLOBAL_FENCE || c->kind == GLOBAL_DISSOLVE)
        return enter_epoch(g, c);
    if (c->epoch != g->epoch && !(c->kind == GLOBAL_MARK && TC_MUTANT("global-accepts-old-floor")))
        return false;
    if (c->kind == GLOBAL_FILL && g->phase == GLOBAL_FENCED) {
        g->phase = GLOBAL_PURGING;
        g->floor_ns = max_u64(g->floor_ns, c->floor_ns);
        return true;
    }
    if (c->kind == GLOBAL_SERVE && g->phase == GLOBAL_FILLING && !g->suspect) {
        g->phase = GLOBAL_SERVING;
        return true;
    }
    if (c->kind == GLOBAL_MARK && g->phase == GLOBAL_SERVING) {
        g->floor_ns = max_u64(g->floor_ns, c->floor_ns);
        move_horizon(g, c);
        return true;
    }
    return false;
}

/* ---- recoveries, splits and merges */

static uint64_t earlier_recovery_ns(uint64_t a_ns, uint64_t b_ns) {
    return a_ns != 0 && b_ns != 0 ? min_u64(a_ns, b_ns) : max_u64(a_ns, b_ns);
}

void global_group_recover(struct global_group *g, uint64_t generation, uint64_t last_ns) {
    g->suspect = true;
    g->generation = generation;
    g->recovered_ns = earlier_recovery_ns(g->recovered_ns, max_u64(last_ns, 1));
}

/* A sealed group takes no commands and must be merged, so any two rows can meet here. */
struct global_group global_group_merge(struct global_group left, struct global_group right) {
    struct global_group merged = left.epoch >= right.epoch ? left : right;
    const bool differ = left.epoch != right.epoch || left.phase != right.phase;
    merged.floor_ns = TC_MUTANT("global-merge-takes-lower-floor")
                          ? min_u64(left.floor_ns, right.floor_ns)
                          : max_u64(left.floor_ns, right.floor_ns);
    merged.generation = left.generation; /* the group continues the left configuration */
    if (merged.phase == GLOBAL_REGIONAL)
        return merged;
    merged.suspect = left.suspect || right.suspect || differ;
    merged.recovered_ns = earlier_recovery_ns(left.recovered_ns, right.recovered_ns);
    if (left.horizon_ns != 0 || right.horizon_ns != 0) {
        const bool both = left.horizon_ns != 0 && right.horizon_ns != 0;
        merged.horizon_ns = both ? max_u64(left.horizon_ns, right.horizon_ns) : 0;
        merged.expires = both && left.expires && right.expires;
    }
    if (differ && (global_group_is_incomplete(&left) || global_group_is_incomplete(&right)))
        merged.phase = GLOBAL_FENCED;
    return merged;
}

/* ---- the row */

struct tc_slice global_group_key(void) {
    static const uint8_t key[9] = {[8] = INDEX_KIND_REPLICATION};
    return tc_slice(key, sizeof key);
}

void global_group_encode(const struct global_group *g, struct tc_buf *out) {
    tc_buf_append_u8(out, g->horizon_ns ? GLOBAL_HORIZON_VERSION : GLOBAL_GROUP_VERSION);
    tc_buf_append_u8(out, (uint8_t)g->phase);
    tc_buf_append_u8(out,
                     (uint8_t)((g->suspect ? FLAG_SUSPECT : 0) | (g->closed ? FLAG_CLOSED : 0) |
                               (g->expires ? FLAG_EXPIRES : 0)));
    tc_buf_append_u32(out, g->member);
    tc_buf_append_u64(out, g->epoch);
    tc_buf_append_u64(out, g->floor_ns);
    tc_buf_append_u64(out, g->group_id);
    tc_buf_append_u64(out, g->generation);
    tc_buf_append_u64(out, g->recovered_ns);
    if (g->horizon_ns != 0)
        tc_buf_append_u64(out, g->horizon_ns);
}

tc_err global_group_decode(struct tc_slice value, struct global_group *ret_group) {
    struct tc_reader r = tc_reader(value);
    struct global_group g = {0};
    *ret_group = g;
    if (value.len == 0)
        return TC_OK;
    const uint8_t layout = tc_reader_u8(&r);
    const uint8_t phase = tc_reader_u8(&r);
    const uint8_t flags = tc_reader_u8(&r);
    g.member = tc_reader_u32(&r);
    g.epoch = tc_reader_u64(&r);
    g.floor_ns = tc_reader_u64(&r);
    g.group_id = tc_reader_u64(&r);
    g.generation = tc_reader_u64(&r);
    g.recovered_ns = tc_reader_u64(&r);
    if (layout == GLOBAL_HORIZON_VERSION)
        g.horizon_ns = tc_reader_u64(&r);
    if (layout != (g.horizon_ns ? GLOBAL_HORIZON_VERSION : GLOBAL_GROUP_VERSION) ||
        phase > GLOBAL_SERVING || flags > FLAGS_ALL || !tc_reader_at_end(&r))
        return TC_ECORRUPT;
    g.phase = (enum global_phase)phase;
    g.suspect = flags & FLAG_SUSPECT;
    g.closed = flags & FLAG_CLOSED;
    g.expires = flags & FLAG_EXPIRES;
    *ret_group = g;
    return TC_OK;
}

/* An invalid row is kept, so that the merged group does not pass for a regional one. */
void global_group_merge_rows(struct tc_slice left, struct tc_slice right, struct tc_buf *out) {
    struct global_group a, b;
    if (global_group_decode(left, &a) != TC_OK) {
        tc_buf_append_slice(out, left);
    } else if (global_group_decode(right, &b) != TC_OK) {
        tc_buf_append_slice(out, right);
    } else if (left.len > 0 || right.len > 0) {
        const struct global_group merged = global_group_merge(a, b);
        global_group_encode(&merged, out);
    }
}
