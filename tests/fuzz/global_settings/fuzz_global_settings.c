/* Parses the input as a peer's configuration. If its settings are accepted, they must give a table
 * with a valid schema, and applying them must reach a fixed point. */
#include "base/assert.h"
#include "schema/schema.h"
#include "schema/settings.h"

static void check_table(Tercet__Pb__TableDescriptor *d, struct tc_arena *arena) {
    TC_ASSERT(schema_settings_apply(d, 1, arena));
    d->status = TERCET__PB__TABLE_STATUS__TABLE_ACTIVE;
    d->global->stage = TERCET__PB__GLOBAL_STAGE__STAGE_STARTING;
    for (size_t i = 0; i < d->n_indexes; i++) {
        d->indexes[i]->status = d->status;
        d->indexes[i]->table_id = i + 1;
    }
    TC_ASSERT(!schema_settings_apply(d, 2, arena) && d->n_captures == 1);
    d->captures[0]->state = TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED;
    struct tc_slice before = proto_arena_pack(arena, &d->base);
    TC_ASSERT(schema_settings_apply(d, 3, arena));
    TC_ASSERT(tc_slice_eq(before, proto_arena_pack(arena, &d->base)));
    struct tc_buf schema = {0};
    TC_ASSERT(schema_append_table(d, &schema) == TC_OK);
    tc_buf_deinit(&schema);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const uint8_t random[16];
    struct tc_arena arena = {0};
    Tercet__Pb__GlobalState g = TERCET__PB__GLOBAL_STATE__INIT;
    g.self = 1;
    g.config =
        proto_arena_unpack(&arena, &tercet__pb__global_config__descriptor, tc_slice(data, size));
    Tercet__Pb__TableDescriptor *d = schema_settings_new_table("tab", &g, random, 1, &arena);
    if (d)
        check_table(d, &arena);
    tc_arena_deinit(&arena);
    return 0;
}
