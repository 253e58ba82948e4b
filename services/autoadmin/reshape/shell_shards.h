/* Applies the rules of core/reshape/shards.h to a table's shard journal. The calls block while they
 * read the journal. They read nothing for an index or for a table without a capture. */
#ifndef TC_SERVICES_AUTOADMIN_SHELL_SHARDS_H
#define TC_SERVICES_AUTOADMIN_SHELL_SHARDS_H

#include "../observe/shell_observe.h"

#define SHELL_SHARDS_REFUSAL                                                                       \
    "the merged group would have more than 16 open stream shards: merge other groups, or disable " \
    "the table's stream and Kinesis destination first"

/* Check that two groups may be merged. If not, the planner stops proposing the pair.
 *   Errors   TC_ELIMIT  they have too many shards; those of catalog_read */
TC_MUST_USE tc_err shell_shards_check_merge(struct catalog *c, const struct shell_view *v,
                                            uint64_t left_group_id, uint64_t right_group_id);
/* Move *key to the nearest shard boundary inside the group, if there is one. The new key is valid
 * until the next call of this module.
 *   Errors   those of catalog_read */
TC_MUST_USE tc_err shell_shards_align_split(struct catalog *c, const struct shell_view *v,
                                            uint64_t group_id, struct tc_slice *key);

#endif
