/* State that the reshape submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_RESHAPE_STATE_H
#define TC_ENGINE_STORE_RESHAPE_STATE_H

#include <stdint.h>

struct replica_reshape {
    struct store_presplit *presplit; /* halves built before a split; NULL: none */
    struct store_median *median;     /* NULL until the group is found too large */
    uint64_t seal_index; /* index and ballot of a sealing entry that this process proposed */
    uint64_t seal_ballot;
    bool building;  /* child only: the worker is building its B-tree */
    bool may_begin; /* child only: this process may use the group's first ballot, once */
};

#endif
