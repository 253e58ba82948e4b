/* Checks the change lists of a log without looking up any item.
 *
 * A span is a sequence of WRITE entries that all have a period. Hashes are additive, so the sum
 * over the items after a span must be the sum before it, plus all new images, minus all old images.
 * The same holds for the keys, which checks the kinds of changes that have no old image. */
#include "base/hash.h"
#include "core/entry/change.h"
#include "engine/reference/reference_private.h"

void reference_check_changes(struct reference *r) {
    r->changes.enabled = true;
}

static void add_change(struct reference_changes *c, const struct entry_change *change) {
    const struct tc_slice key = change->mutation.key;
    if (change->kind != ENTRY_REMOVE) {
        c->expected.keys += tc_hash64(key, 0);
        c->expected.items += btree_item_hash(key, change->mutation.item).lo;
    }
    if (change->kind != ENTRY_INSERT) {
        c->expected.keys -= tc_hash64(key, 0);
        c->expected.items -= btree_item_hash(key, change->old_image).lo;
        c->lacks_images = c->lacks_images || change->old_image.len == 0;
    }
}

tc_err reference__changes_end_span(struct reference *r) {
    struct reference_changes *c = &r->changes;
    struct reference_item_sums actual;
    if (c->first == 0)
        return TC_OK;
    TC_TRY(reference__sum_items(r, &actual));
    if (actual.keys != c->expected.keys || (!c->lacks_images && actual.items != c->expected.items))
        c->wrong = (struct reference_span){r->group_id, c->first, r->at.index};
    c->first = 0;
    return TC_OK;
}

tc_err reference__changes_add(struct reference *r, const struct entry_write *w) {
    struct reference_changes *c = &r->changes;
    struct entry_change change;
    if (!c->enabled || w->period == 0)
        return reference__changes_end_span(r);
    if (c->first == 0) {
        TC_TRY(reference__sum_items(r, &c->expected));
        c->first = r->at.index + 1;
        c->lacks_images = false;
    }
    for (struct entry_change_iter it = entry_change_iter(w); entry_change_next(&it, &change);)
        if (reference__is_wanted(r, change.mutation.key))
            add_change(c, &change);
    return TC_OK;
}

tc_err reference_wrong_changes(struct reference *r, struct reference_span *ret_span) {
    TC_TRY(reference__changes_end_span(r));
    *ret_span = r->changes.wrong;
    return TC_OK;
}
