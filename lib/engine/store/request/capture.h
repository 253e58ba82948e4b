/* Describes a write's changes in its log entry, if the group has a capture row
 * (docs/internals/protocols/streams.md).
 *
 * The applied row is read from the B-tree once and then cached. A pending row is kept only in the
 * overlay, so it disappears with a rejected proposal or at the end of the term.
 */
#ifndef TC_ENGINE_STORE_REQUEST_CAPTURE_H
#define TC_ENGINE_STORE_REQUEST_CAPTURE_H

#include "core/entry/change.h"
#include "core/stream/capture.h"
#include "engine/store/store_private.h"

/* ---- the row */

/* Return true if r->request.capture.row is the applied row. */
bool store__capture_is_loaded(const struct replica *r);
/* Read the applied row unless it is cached. This invalidates the results of earlier reads.
 *   Errors   those of store__read_applied; TC_EUNAVAILABLE (this release cannot decode the row) */
TC_MUST_USE tc_err store__capture_load(struct replica *r);
/* Cache a value of the row that was just applied. An empty value is a deletion. */
void store__capture_set(struct replica *r, struct tc_slice value);
/* Drop the cached row, because the B-tree is being replaced or closed. */
void store__capture_forget(struct replica *r);
/* Return true if the leader has proposed a write or deletion of the row that is not applied yet. */
bool store__capture_is_pending(const struct replica *r);
/* Return true if the schema has a capture with old images that the applied row lacks. */
bool store__capture_awaits_old_images(const struct replica *r);

/* ---- the changes of one entry */

struct store_change_list {
    uint64_t period; /* 0: there is no row, and the list stays empty */
    bool old_images;
    struct tc_buf *bytes; /* the store's buffer; valid until the next list begins */
};

/* Begin the list of the leader's next entry. Requires store__capture_is_loaded. */
struct store_change_list store__capture_begin(struct replica *r);
/* Add the change of one item, unless the item stays the same. The caller sets all fields except
 * `kind`, and passes the current item as old_image even if no capture wants it. */
void store__capture_change(const struct store_change_list *list, struct entry_change change);
/* Set the period and the changes of the entry. */
void store__capture_finish(const struct store_change_list *list, struct entry_write *w);

#endif
