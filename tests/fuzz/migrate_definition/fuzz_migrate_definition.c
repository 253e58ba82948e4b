/* The input is a table's description, and after a zero byte, its tags. The CreateTable request for
 * a description has the same member names, and must read as the same definition. */
#include "base/assert.h"
#include "core/json/json_view.h"
#include "migrate/definition.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void check_copy(const struct definition *d, struct tc_slice tags, struct tc_arena *arena) {
    struct tc_buf request = {0}, why = {0};
    struct definition copy;
    definition_write_create(d, "copy", tags, true, &request);
    TC_ASSERT(definition_read(tc_buf_slice(&request), arena, &copy) == TC_OK);
    TC_ASSERT(definition_same_keys(d, &copy, &why) && definition_same_indexes(d, &copy, &why));
    TC_ASSERT(why.len == 0 && copy.is_protected == d->is_protected && copy.stream_view[0] == 0);
    TC_ASSERT(copy.table.warm_writes == definition_warm(&d->table).writes);

    const struct definition_tags after =
        definition_count_tags(json_view_get(tc_buf_slice(&request), "Tags"), arena);
    TC_ASSERT(after.carried == definition_count_tags(tags, arena).carried);
    TC_ASSERT(after.reserved == 0 && !after.has_mark);

    if (copy.index_count > 0 && copy.indexes[0].key_count > 0) {
        copy.indexes[0].keys[0].type = '?';
        TC_ASSERT(!definition_same_indexes(d, &copy, &why) && why.len > 0);
    }
    tc_buf_deinit(&request);
    tc_buf_deinit(&why);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len) {
    struct tc_slice tags = tc_slice(data, len);
    const struct tc_slice description = tc_slice_cut(&tags, 0);
    struct tc_arena arena = {0};
    struct definition d;
    if (definition_read(description, &arena, &d) == TC_OK) {
        const struct definition_cost cost = definition_cost(&d);
        TC_ASSERT(d.id[0] && d.table.key_count >= 1 && d.table.key_count <= 2);
        TC_ASSERT(cost.copy >= 1 && cost.verify >= cost.copy);
        check_copy(&d, tags, &arena);
    }
    tc_arena_deinit(&arena);
    return 0;
}
