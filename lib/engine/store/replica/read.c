#include "engine/store/replica/read.h"

#include "engine/store/replica/overlay.h"
#include "engine/store/replica/replica.h"

tc_err store__read_applied(struct replica *r, struct tc_slice key, struct tc_slice *ret_value) {
    tc_err err = lsm_get(r->tree, key, ret_value);
    if (err == TC_ENOTFOUND) {
        *ret_value = TC_SLICE_EMPTY;
        return TC_OK;
    }
    store__replica_note_read(r, err);
    return err;
}

tc_err store__read_latest(struct replica *r, struct tc_slice key, struct tc_slice *ret_value,
                          uint64_t *ret_index) {
    struct store_overlay_hit hit;
    if (!store_overlay_get(&r->data.overlay, key, &hit))
        return store__read_applied(r, key, ret_value);
    if (hit.index > *ret_index)
        *ret_index = hit.index;
    *ret_value = hit.item;
    return TC_OK;
}

void store__read_prefetch(struct replica *r, struct tc_slice key) {
    struct tc_slice value;
    TC_IGNORE(lsm_get(r->tree, key, &value)); /* the real read reports any error */
}
