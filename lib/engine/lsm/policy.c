#include "engine/lsm/policy.h"

#include "base/minmax.h"

enum {
    FAN_IN = 8,
    RUNS_USUAL = 12,                      /* with more, smaller merges are accepted */
    RUNS_URGENT = LSM_RUNS_CONGESTED - 4, /* with as many, any merge is */
    ITEM_OVERHEAD_BYTES = 14,             /* slot, length and filter bits */
    EMPTY_FILE_BYTES = 6 * BTREE_PAGE_BYTES,
};

/* Merge the base with the runs up to the first one that another merge uses. */
static tc_err choose_base(const struct lsm_layer_size *layers, uint32_t count, uint64_t least_bytes,
                          const struct lsm_merge_limits *limits, struct lsm_choice *ret_choice) {
    uint64_t stored = 0, files = 0;
    uint32_t to = 0;
    for (; to < count && !layers[to].merging; to++) {
        stored += layers[to].bytes;
        files += layers[to].file_bytes;
    }
    if (to < 2 || limits->runs_only)
        return TC_EEND;
    const struct lsm_layer_size *newest = &layers[to - 1];
    bool grown = stored - layers[0].bytes >= max_u64(layers[0].bytes / 2, least_bytes);
    bool can_wait = limits->is_loading && stored <= newest->live_bytes + newest->live_bytes / 4;
    if ((!grown || can_wait) && stored <= 2 * newest->live_bytes)
        return TC_EEND;
    /* Large items can leave half of each page unused. */
    uint64_t cells = newest->live_bytes + newest->live_count * ITEM_OVERHEAD_BYTES;
    bool large = newest->live_bytes > newest->live_count * (BTREE_PAGE_BYTES / 8);
    uint64_t bytes = min_u64(files, (large ? 2 * cells : cells + cells / 8) + EMPTY_FILE_BYTES);
    *ret_choice = (struct lsm_choice){.from = 0, .to = to, .bytes = bytes};
    return bytes <= limits->room_bytes ? TC_OK : TC_EFULL;
}

/* Merge as many of the newest runs as possible, such that the result is at least `growth` times
 * the size of the oldest of them. */
static tc_err choose_newest(const struct lsm_layer_size *layers, uint32_t from, uint32_t count,
                            uint64_t growth, uint64_t room_bytes, struct lsm_choice *ret_choice) {
    tc_err err = TC_EEND;
    uint64_t bytes = 0;
    for (uint32_t i = count; i-- > from;) {
        bytes += layers[i].file_bytes;
        if (i + 1 == count || layers[i].file_bytes * growth > bytes)
            continue;
        if (bytes > room_bytes)
            return err == TC_OK ? TC_OK : TC_EFULL;
        *ret_choice = (struct lsm_choice){.from = i, .to = count, .bytes = bytes};
        err = TC_OK;
        if (growth == 1)
            break; /* everything would qualify, so take the quickest merge */
    }
    return err;
}

static tc_err choose_runs(const struct lsm_layer_size *layers, uint32_t count, uint64_t room_bytes,
                          struct lsm_choice *ret_choice) {
    uint32_t from = count;
    while (from > 1 && !layers[from - 1].merging)
        from--;
    uint64_t least = count - 1 >= RUNS_URGENT ? 1 : count - from > RUNS_USUAL ? 2 : FAN_IN;
    tc_err result = TC_EEND;
    for (uint64_t growth = FAN_IN; growth >= least && result != TC_OK; growth /= 2) {
        tc_err err = choose_newest(layers, from, count, growth, room_bytes, ret_choice);
        result = err == TC_EEND ? result : err;
    }
    return result;
}

/* A rewrite of the base holds its inputs for a long time. If the runs are many, they are merged
 * first, so that the tree can take further checkpoints meanwhile. */
tc_err lsm_policy_choose(const struct lsm_layer_size *layers, uint32_t count, uint64_t least_bytes,
                         const struct lsm_merge_limits *limits, struct lsm_choice *ret_choice) {
    struct lsm_choice base = {0}, runs = {0};
    tc_err base_err = choose_base(layers, count, least_bytes, limits, &base);
    tc_err runs_err = choose_runs(layers, count, limits->room_bytes, &runs);
    bool runs_first = runs_err == TC_OK && (base_err != TC_OK || base.to - 1 > RUNS_USUAL);
    *ret_choice = runs_first ? runs : base;
    return runs_first || base_err == TC_EEND ? runs_err : base_err;
}
