#include "store_fault.h"

#include "base/assert.h"

#include <stdio.h>
#include <string.h>

static struct store_fault *fault_of(struct objstore *o) {
    return TC_CONTAINER(o->ops, struct store_fault, ops);
}

static bool hits(struct store_fault *f, enum store_fault_kind kind, const char *key) {
    if (kind != f->kind)
        return false;
    if (++f->requests != f->position)
        return f->is_hit && kind >= STORE_FAULT_CORRUPT && strcmp(key, f->key) == 0;
    (void)snprintf(f->key, sizeof f->key, "%s", key);
    f->is_hit = true;
    return true;
}

static tc_err admit(struct objstore *o, const char *key) {
    return hits(fault_of(o), STORE_FAULT_REFUSED, key) ? TC_EUNAVAILABLE : TC_OK;
}

static tc_err finish_change(struct objstore *o, const char *key) {
    return hits(fault_of(o), STORE_FAULT_UNANSWERED, key) ? TC_ETIMEOUT : TC_OK;
}

/* The read has appended its bytes to `out` at `start`. */
static tc_err finish_read(struct objstore *o, const char *key, struct tc_buf *out, size_t start) {
    struct store_fault *f = fault_of(o);
    if (out->len > start && hits(f, STORE_FAULT_FLIPPED, key))
        out->data[(start + out->len) / 2] ^= 1;
    if (!hits(f, STORE_FAULT_CORRUPT, key) && !hits(f, STORE_FAULT_MISSING, key))
        return TC_OK;
    out->len = start;
    return f->kind == STORE_FAULT_CORRUPT ? TC_ECORRUPT : TC_ENOTFOUND;
}

static tc_err put_object(struct objstore *o, const char *key, struct tc_slice bytes) {
    TC_TRY(admit(o, key));
    TC_TRY(fault_of(o)->plain->put(o, key, bytes));
    return finish_change(o, key);
}

static tc_err remove_object(struct objstore *o, const char *key) {
    TC_TRY(admit(o, key));
    TC_TRY(fault_of(o)->plain->remove(o, key));
    return finish_change(o, key);
}

static tc_err get_object(struct objstore *o, const char *key, struct tc_buf *out) {
    const size_t start = out->len;
    TC_TRY(admit(o, key));
    TC_TRY(fault_of(o)->plain->get(o, key, out));
    return finish_read(o, key, out, start);
}

static tc_err get_range(struct objstore *o, const char *key, uint64_t offset, size_t len,
                        struct tc_buf *out) {
    const size_t start = out->len;
    TC_TRY(admit(o, key));
    TC_TRY(fault_of(o)->plain->get_range(o, key, offset, len, out));
    return finish_read(o, key, out, start);
}

static tc_err head_object(struct objstore *o, const char *key, uint64_t *ret_size_bytes) {
    TC_TRY(admit(o, key));
    return fault_of(o)->plain->head(o, key, ret_size_bytes);
}

static tc_err list_objects(struct objstore *o, const char *prefix, const char *after,
                           objstore_visit *visit, void *user, bool *ret_more) {
    TC_TRY(admit(o, prefix));
    return fault_of(o)->plain->list(o, prefix, after, visit, user, ret_more);
}

bool store_fault_next(struct store_fault *f) {
    if (f->position > 0 && !f->is_hit) {
        TC_ASSERT(f->kind != STORE_FAULT_REFUSED || f->requests > 0); /* the store was used */
        if (f->kind == f->last_kind)
            return false;
        f->kind++;
        f->position = 0;
    }
    *f = (struct store_fault){
        .last_kind = f->last_kind, .kind = f->kind, .position = f->position + 1};
    return true;
}

void store_fault_begin(struct store_fault *f, struct objstore *store) {
    f->store = store;
    f->plain = store->ops;
    f->ops = *store->ops;
    f->ops.put = put_object;
    f->ops.remove = remove_object;
    f->ops.get = get_object;
    f->ops.get_range = get_range;
    f->ops.head = head_object;
    f->ops.list = list_objects;
    store->ops = &f->ops;
}

void store_fault_end(struct store_fault *f) {
    f->store->ops = f->plain;
}
