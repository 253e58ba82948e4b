/* The keys and items of the table. An item ends with its id and its expiry time. */
#include "base/reader.h"
#include "core/key/key.h"
#include "sim/global/world.h"

enum {
    STAMP_BYTES = 16,
};

/* Each key lies in its own part of the hash space, so that every replicator gets some. */
void items_init(void) {
    struct tc_buf key = {0};
    for (uint8_t value = 0; value < UINT8_MAX; value++) {
        tc_buf_clear(&key);
        key_append_hash(&key, (struct item_value){.type = ITEM_B, .body = tc_slice(&value, 1)});
        const unsigned number = key.data[0] * KEYS / 256u;
        world.keys[number] = tc_arena_dup(&world.arena, tc_buf_slice(&key));
        world.key_values[number] = value;
    }
    tc_buf_deinit(&key);
}

unsigned key_number(struct tc_slice key) {
    unsigned number = 0;
    while (number < KEYS && tc_slice_cmp(world.keys[number], key) < 0)
        number++;
    return number;
}

struct tc_slice item_new(unsigned key, uint64_t expires_ns) {
    const uint8_t head[] = {2, 1,   'k',    ITEM_B,     1, world.key_values[key],
                            1, 'v', ITEM_B, STAMP_BYTES};
    struct tc_buf item = {0};
    tc_buf_append(&item, head, sizeof head);
    tc_buf_append_u64(&item, world.next_id++);
    tc_buf_append_u64(&item, expires_ns != 0 ? expires_ns : UINT64_MAX);
    const struct tc_slice copy = tc_arena_dup(&world.arena, tc_buf_slice(&item));
    tc_buf_deinit(&item);
    return copy;
}

static uint64_t read_from_end(struct tc_slice item, size_t bytes) {
    struct tc_reader reader = tc_reader(tc_slice_from(item, item.len - bytes));
    return tc_reader_u64(&reader);
}

uint64_t item_id(struct tc_slice item) {
    return item.len > 0 ? read_from_end(item, STAMP_BYTES) : 0;
}

uint64_t item_expires_ns(struct tc_slice item) {
    return item.len > 0 ? read_from_end(item, STAMP_BYTES / 2) : UINT64_MAX;
}
