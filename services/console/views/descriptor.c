#include "descriptor.h"

#include "proto/arena.h"

tc_err descriptor_read(struct view *v, Tercet__Pb__TableDescriptor **ret_descriptor) {
    const tc_err err = catalog_get_table(v->catalog, v->table, v->arena, ret_descriptor);
    return err == TC_ENOTFOUND ? view_fail(v, err, "The table does not exist.") : err;
}
