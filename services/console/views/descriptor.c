#include "descriptor.h"

#include "proto/arena.h"

tc_err descriptor_read(struct view *v, Tercet__Pb__TableDescriptor **ret_descriptor) {
    struct system_record record;
    TC_TRY(catalog_get(v->catalog, SYSTEM_KIND_TABLE, tc_slice_str(v->table), v->arena, &record));
    if (record.version == 0)
        return view_fail(v, TC_ENOTFOUND, "The table does not exist.");
    *ret_descriptor =
        proto_arena_unpack(v->arena, &tercet__pb__table_descriptor__descriptor, record.data);
    return *ret_descriptor ? TC_OK : TC_ECORRUPT;
}
