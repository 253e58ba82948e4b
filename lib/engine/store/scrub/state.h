/* State that the scrub submodule keeps in struct replica or struct store. */
#ifndef TC_ENGINE_STORE_SCRUB_STATE_H
#define TC_ENGINE_STORE_SCRUB_STATE_H

#include <stddef.h>
#include <stdint.h>

enum {
    STORE_SCRUB_MARKS_MAX = 4, /* scrub markers whose checksums are kept */
};

/* The checksums of a replica's content at a scrub marker. */
struct scrub_mark {
    uint64_t index;
    uint64_t chain;
    uint64_t item_count;
    uint8_t *sums; /* owned; the nonzero checksums, each as u16 position and u64 value */
    size_t sum_count;
};

struct replica_scrub {
    struct scrub_mark *marks; /* ring of STORE_SCRUB_MARKS_MAX; allocated on first use */
    size_t mark_next;
};

#endif
