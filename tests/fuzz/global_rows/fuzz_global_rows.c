/* Parses the input as a peer's rows, and as a link's checkpoint. Accepted rows must have the keys
 * of items, and merging a checkpoint must keep its watermark. */
#include "base/assert.h"
#include "core/index/index_aux.h"
#include "core/key/key.h"
#include "proto/arena.h"
#include "replicator/global/link/checkpoint.h"
#include "replicator/global/link/validate.h"

static void check_rows(const Tercet__Pb__TableDescriptor *d, const Tercet__Pb__RegionRows *rows) {
    if (link_validate_rows(d, rows) != NULL)
        return;
    for (size_t i = 0; i < rows->n_rows; i++) {
        const struct tc_slice key = proto_slice(rows->rows[i]->key);
        TC_ASSERT(key_check(key, NULL) == TC_OK && index_key_kind(key) == INDEX_KIND_ITEM);
        /* Whatever can be written can also be deleted. */
        Tercet__Pb__GlobalRow tombstone = {.key = rows->rows[i]->key, .time_ns = 1};
        const Tercet__Pb__RegionRows one = {.rows = (Tercet__Pb__GlobalRow *[]){&tombstone},
                                            .n_rows = 1};
        TC_ASSERT(link_validate_rows(d, &one) == NULL);
    }
}

static void check_with_all_key_schemas(const Tercet__Pb__RegionRows *rows) {
    static char types[][2] = {"S", "N", "B", ""};
    for (size_t i = 0; i < 12; i++) {
        Tercet__Pb__KeyAttribute hash = {.name = {1, (uint8_t *)"h"}, .type = types[i % 3]};
        Tercet__Pb__KeyAttribute range = {.name = {1, (uint8_t *)"r"}, .type = types[i / 3]};
        Tercet__Pb__KeyAttribute *keys[] = {&hash, &range};
        check_rows(&(Tercet__Pb__TableDescriptor){.keys = keys, .n_keys = range.type[0] ? 2 : 1},
                   rows);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_arena arena = {0};
    const Tercet__Pb__RegionRows *rows =
        proto_arena_unpack(&arena, &tercet__pb__region_rows__descriptor, tc_slice(data, len));
    if (rows != NULL)
        check_with_all_key_schemas(rows);
    const Tercet__Pb__LinkCheckpoint *c =
        proto_arena_unpack(&arena, &tercet__pb__link_checkpoint__descriptor, tc_slice(data, len));
    if (c != NULL) {
        const Tercet__Pb__LinkCheckpoint *merged = global_checkpoint_merge(c, c, &arena);
        TC_ASSERT(global_checkpoint_watermark_ns(merged, c->epoch) ==
                  global_checkpoint_watermark_ns(c, c->epoch));
        TC_ASSERT(global_checkpoint_is_filled(merged, c->epoch) ==
                  global_checkpoint_is_filled(c, c->epoch));
    }
    tc_arena_deinit(&arena);
    return 0;
}
