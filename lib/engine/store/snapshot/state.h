/* State that the snapshot submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_SNAPSHOT_STATE_H
#define TC_ENGINE_STORE_SNAPSHOT_STATE_H

#include <stddef.h>
#include <stdint.h>

enum {
    STORE_REWRITE_SLOTS = 8,
};

struct replica_snapshot {
    struct snapshot_send *sends;        /* linked list, one per receiving replica */
    struct snapshot_incoming *incoming; /* NULL unless a snapshot is being received */
    uint64_t request_ns;                /* when a damaged replica next requests a snapshot */
    uint64_t compaction_ns;             /* earliest retry of a compaction that lacked room */
    uint64_t loading_until_ns;          /* a bulk load is assumed to continue until then */
    uint32_t load_generation; /* oldest key generation of any tree file that is not in r->tree */
    bool rewriting;           /* a compaction is rewriting an outdated file */
};

struct store_compactions {
    uint32_t running;
    uint32_t base_rewrites;
    bool has_large_rewrite;
    uint64_t reserved_bytes; /* disk space that their results will take */
};

/* A replica whose turn it is to be rewritten; see rewrite.h. */
struct store_rewrite_slot {
    uint64_t group_id;
    uint64_t until_ns; /* 0: the slot is free */
};

struct store_rewrites {
    struct store_rewrite_slot slots[STORE_REWRITE_SLOTS];
    size_t next_replica;
    uint64_t survey_ns;
    uint32_t finished_generation; /* no file is older */
};

struct store_snapshot {
    uint64_t small_checkpoint_ns; /* earliest time for a checkpoint of few entries */
    struct store_compactions compactions;
    struct store_rewrites rewrites;
};

#endif
