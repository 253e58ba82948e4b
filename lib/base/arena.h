/* tc_arena: an allocator whose memory is freed all at once, for one request, message or state
 * machine.
 *
 * An arena has one owner and is used by one thread. The owner resets it in only one place in the
 * code, and documents that place in its own header. Allocations are 16-byte aligned and stay valid
 * until reset or deinit. An allocation that would exceed max_bytes returns NULL, which callers turn
 * into TC_ENOMEM or TC_ELIMIT. A zeroed struct is a valid arena with no limit.
 */
#ifndef TC_BASE_ARENA_H
#define TC_BASE_ARENA_H

#include "base/slice.h"

struct tc_arena_chunk;

struct tc_arena {
    struct tc_arena_chunk *head; /* newest first */
    size_t used_bytes;           /* allocated since the last reset */
    size_t max_bytes;            /* 0: unbounded */
    /* Size of the first chunk; 0 means 4 KiB. Lower it when there are many small arenas. */
    size_t first_bytes;
};

void tc_arena_init(struct tc_arena *a, size_t max_bytes);
void tc_arena_deinit(struct tc_arena *a);
/* Free all allocations. One chunk is kept for reuse. */
void tc_arena_reset(struct tc_arena *a);
void *tc_arena_alloc(struct tc_arena *a, size_t len);
/* Allocate a zeroed array. Also returns NULL if count * size overflows. */
void *tc_arena_calloc(struct tc_arena *a, size_t count, size_t size);
/* Copy `s` into the arena. If allocation fails for a non-empty `s`, the result's `data` is NULL. */
struct tc_slice tc_arena_dup(struct tc_arena *a, struct tc_slice s);

#endif
