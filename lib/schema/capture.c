#include "schema/capture.h"

bool schema_wants_capture(const Tercet__Pb__TableDescriptor *d, const Tercet__Pb__Capture *c) {
    return d->status != TERCET__PB__TABLE_STATUS__TABLE_DELETING &&
           (c->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING ||
            c->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLED);
}

bool schema_capture_is_changing(const Tercet__Pb__Capture *c) {
    return c->state == TERCET__PB__CAPTURE_STATE__CAPTURE_ENABLING ||
           c->state == TERCET__PB__CAPTURE_STATE__CAPTURE_DISABLING;
}

Tercet__Pb__Capture *schema_find_capture(const Tercet__Pb__TableDescriptor *d, uint64_t id) {
    for (size_t i = 0; i < d->n_captures; i++)
        if (d->captures[i]->id == id)
            return d->captures[i];
    return NULL;
}

bool schema_view_has_old(Tercet__Pb__CaptureView view) {
    return view == TERCET__PB__CAPTURE_VIEW__VIEW_OLD_IMAGE ||
           view == TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES;
}

bool schema_view_has_new(Tercet__Pb__CaptureView view) {
    return view == TERCET__PB__CAPTURE_VIEW__VIEW_NEW_IMAGE ||
           view == TERCET__PB__CAPTURE_VIEW__VIEW_NEW_AND_OLD_IMAGES;
}
