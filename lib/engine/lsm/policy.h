/* The merge policy: a pure function from the sizes of a tree's layers to the next merge.
 *
 * The base is rewritten when the runs hold half as much as it does, or when less than half of what
 * is stored is still live. In between, eight runs of similar size become one, so an item is
 * rewritten once for each eightfold growth of its run. When runs pile up, fewer are merged at once.
 */
#ifndef TC_ENGINE_LSM_POLICY_H
#define TC_ENGINE_LSM_POLICY_H

#include "engine/lsm/lsm.h"

struct lsm_layer_size {
    uint64_t file_bytes;
    uint64_t bytes;      /* keys and values in the layer */
    uint64_t live_bytes; /* keys and values of the content that this and the older layers form */
    uint64_t live_count;
    bool merging;
};

/* Merge the layers [from, to) into a file of about `bytes`. */
struct lsm_choice {
    uint32_t from;
    uint32_t to;
    uint64_t bytes;
};

/* Choose among `count` layers, oldest first. Runs of less than `least_bytes` in total cause a
 * rewrite of the base only if that returns space.
 *   Errors   TC_EEND, TC_EFULL  as lsm_merge_begin */
TC_MUST_USE tc_err lsm_policy_choose(const struct lsm_layer_size *layers, uint32_t count,
                                     uint64_t least_bytes, const struct lsm_merge_limits *limits,
                                     struct lsm_choice *ret_choice);

#endif
