#include "core/clocks/clocks.h"

#include "base/probe.h"

#include <string.h>

/* The peer's wall clock was ahead of the local monotonic clock by between base_ns and base_ns +
 * error_ns. */
struct clocks_other {
    int64_t base_ns;
    int64_t error_ns;
    uint64_t at_ns; /* when base_ns was measured */
    uint64_t heard_ns;
    uint64_t address; /* hash of the address it last responded from; 0 if unknown */
    uint32_t peer;
};

static struct clocks_other *peer_list(const struct clocks *c, size_t *ret_count) {
    *ret_count = c->others.len / sizeof(struct clocks_other);
    return (struct clocks_other *)(void *)c->others.data;
}

void clocks_deinit(struct clocks *c) {
    tc_buf_deinit(&c->others);
}

/* ---- peer measurements */

static void remove_peer(struct clocks *c, size_t at) {
    size_t count;
    struct clocks_other *o = peer_list(c, &count);
    memmove(o + at, o + at + 1, (count - at - 1) * sizeof *o);
    c->others.len -= sizeof *o;
}

static void insert_peer(struct clocks *c, const struct clocks_other *new) {
    size_t count, at = 0;
    (void)tc_buf_extend(&c->others, sizeof *new);
    struct clocks_other *o = peer_list(c, &count);
    while (at < count - 1 && o[at].base_ns <= new->base_ns)
        at++;
    memmove(o + at + 1, o + at, (count - 1 - at) * sizeof *o);
    o[at] = *new;
}

static bool ranges_overlap(const struct clocks_other *a, const struct clocks_other *b) {
    return a->base_ns <= b->base_ns + b->error_ns && b->base_ns <= a->base_ns + a->error_ns;
}

/* Return true if the old measurement is recent, consistent with the new one, and no less
 * precise. */
static bool is_better_measurement(const struct clocks_other *old, const struct clocks_other *new) {
    return ranges_overlap(old, new) && old->error_ns <= new->error_ns &&
           new->at_ns < old->at_ns + CLOCKS_RENEW_NS;
}

static void forget_unreachable(struct clocks *c, uint64_t now_ns) {
    size_t count;
    struct clocks_other *o = peer_list(c, &count);
    for (size_t i = count; i > 0; i--)
        if (o[i - 1].heard_ns + CLOCKS_KEEP_NS < now_ns)
            remove_peer(c, i - 1);
}

void clocks_hear(struct clocks *c, uint32_t peer, uint64_t sent_ns, uint64_t now_ns,
                 uint64_t wall_ns) {
    if (sent_ns > now_ns || wall_ns > INT64_MAX || now_ns > INT64_MAX)
        return;
    c->answered = true;
    if (wall_ns == 0)
        return;
    struct clocks_other new = {.base_ns = (int64_t)wall_ns - (int64_t)now_ns,
                               .error_ns = (int64_t)(now_ns - sent_ns),
                               .at_ns = now_ns,
                               .heard_ns = now_ns,
                               .peer = peer};
    size_t count, at = 0;
    struct clocks_other *o = peer_list(c, &count);
    while (at < count && o[at].peer != peer)
        at++;
    if (at < count && is_better_measurement(&o[at], &new)) {
        o[at].heard_ns = now_ns;
        return;
    }
    if (at < count) {
        if (!ranges_overlap(&o[at], &new))
            TC_PROBE("clocks: the clock of a peer jumped");
        remove_peer(c, at);
    }
    forget_unreachable(c, now_ns);
    insert_peer(c, &new);
}

void clocks_locate(struct clocks *c, uint32_t peer, uint64_t address) {
    size_t count;
    struct clocks_other *o = peer_list(c, &count);
    for (size_t i = count; address != 0 && i > 0; i--) {
        if (o[i - 1].peer == peer)
            o[i - 1].address = address;
        else if (o[i - 1].address == address)
            remove_peer(c, i - 1);
    }
}

/* ---- cluster time */

/* The median of all clocks equals the local clock clamped between two peer clocks. Return those
 * two; NULL means that there is no bound on that side. */
static void find_median_bounds(const struct clocks *c, const struct clocks_other **ret_low,
                               const struct clocks_other **ret_high) {
    size_t count;
    const struct clocks_other *o = peer_list(c, &count);
    *ret_low = count / 2 > 0 ? &o[count / 2 - 1] : NULL;
    *ret_high = count > 0 ? &o[count / 2] : NULL;
}

uint64_t clocks_wall_ns(const struct clocks *c, uint64_t now_ns, uint64_t own_ns) {
    const struct clocks_other *low, *high;
    find_median_bounds(c, &low, &high);
    int64_t base_ns = (int64_t)(own_ns - now_ns);
    if (high && base_ns > high->base_ns)
        base_ns = high->base_ns;
    if (low && base_ns < low->base_ns)
        base_ns = low->base_ns;
    return now_ns + (uint64_t)base_ns;
}

/* With an even number of clocks (including the local one), return true if the middle two disagree,
 * so that there is no majority. */
static bool is_evenly_split(const struct clocks *c, int64_t own_ns, int64_t *ret_off_ns) {
    size_t count, at = 0;
    const struct clocks_other *o = peer_list(c, &count);
    if (count % 2 == 0)
        return false;
    while (at < count && o[at].base_ns <= own_ns)
        at++;
    size_t middle = count / 2; /* among all clocks, the middle two are at middle and middle + 1 */
    int64_t low_ns = at == middle ? own_ns : o[middle - (at < middle)].base_ns;
    int64_t high_ns = at == middle + 1 ? own_ns : o[middle + (at > middle)].base_ns;
    *ret_off_ns = at > middle ? own_ns - low_ns - o[middle].error_ns : own_ns - high_ns;
    return high_ns - low_ns > CLOCKS_OFF_NS + o[middle].error_ns;
}

struct clocks_verdict clocks_judge(const struct clocks *c, uint64_t now_ns, uint64_t own_ns) {
    const struct clocks_other *low, *high;
    struct clocks_verdict v = {.state = CLOCKS_AGREED};
    int64_t base_ns = (int64_t)(own_ns - now_ns);
    find_median_bounds(c, &low, &high);
    if (high == NULL)
        return (struct clocks_verdict){.state = CLOCKS_ALONE};
    if (is_evenly_split(c, base_ns, &v.off_ns)) {
        v.state = CLOCKS_APART;
        return v;
    }
    v.off_ns = 0;
    const struct clocks_other *least = low ? low : high;
    if (base_ns > high->base_ns + high->error_ns)
        v.off_ns = base_ns - high->base_ns - high->error_ns;
    else if (base_ns < least->base_ns)
        v.off_ns = base_ns - least->base_ns;
    if (v.off_ns > CLOCKS_OFF_NS || v.off_ns < -CLOCKS_OFF_NS)
        v.state = CLOCKS_WRONG;
    return v;
}

const char *clocks_state_name(enum clocks_state state) {
    static const char *const names[] = {"alone", "agreed", "wrong", "apart"};
    return names[state];
}
