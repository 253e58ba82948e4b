#include "engine/system/tables.h"

#include "base/assert.h"
#include "proto/arena.h"

tc_err catalog_decode_table(const struct system_record *record, struct tc_arena *arena,
                            Tercet__Pb__TableDescriptor **ret_table) {
    *ret_table = NULL;
    if (record->version == 0)
        return TC_ENOTFOUND;
    *ret_table = proto_arena_unpack(arena, &tercet__pb__table_descriptor__descriptor, record->data);
    return *ret_table ? TC_OK : TC_ECORRUPT;
}

tc_err catalog_decode_tables(const struct catalog_records *records, struct tc_arena *arena,
                             struct catalog_tables *ret_tables) {
    struct catalog_tables t = {0};
    t.at =
        (Tercet__Pb__TableDescriptor **)tc_arena_calloc(arena, records->count + 1, sizeof(void *));
    t.names = tc_arena_calloc(arena, records->count + 1, sizeof *t.names);
    TC_ASSERT(t.at != NULL && t.names != NULL);
    for (size_t i = 0; i < records->count; i++) {
        const struct system_record *r = &records->at[i];
        t.at[t.count] =
            proto_arena_unpack(arena, &tercet__pb__table_descriptor__descriptor, r->data);
        if (t.at[t.count])
            t.names[t.count++] = r->name;
        else if (t.damaged == NULL)
            t.damaged = proto_arena_text(arena, r->name);
    }
    *ret_tables = t;
    return t.damaged ? TC_ECORRUPT : TC_OK;
}
