/* A view keeps the rest of a paused scan as it was when the scan began.
 *
 * Before the replica changes a row that the scan has yet to visit, the view saves the old row, or
 * notes that there was none. The scan reads the tree as it is now and lets these images override
 * it. Its result is therefore the state at one log index, however often it pauses.
 *
 * A view is lost if its images exceed STORE_VIEW_BYTES_MAX, those of the store exceed
 * STORE_VIEWS_BYTES_MAX, or the replica's tree is replaced or deleted. The rows that the scan has
 * already visited remain a valid result.
 */
#ifndef TC_ENGINE_STORE_REPLICA_VIEW_H
#define TC_ENGINE_STORE_REPLICA_VIEW_H

#include "engine/store/replica/span.h"

enum {
    STORE_VIEW_BYTES_MAX = 4 << 20, /* what a partition may write in about four seconds */
    STORE_VIEWS_BYTES_MAX = 64 << 20,
};

struct store_image {
    struct tc_slice key;
    struct tc_slice value; /* empty: the row did not exist */
};

/* A zeroed view has no images and may be read and closed. */
struct store_view {
    struct replica *r; /* NULL unless the view is open */
    struct store_view *next;
    const struct store_span *span;
    bool fetches;
    struct store_image **rows; /* in the order of the scan; those before `row_at` are used up */
    size_t row_at;
    size_t row_count;
    size_t row_max;
    struct tc_map items; /* key -> struct store_image, for the items that local index rows name */
    size_t bytes;
};

/* Start saving the rows of `span` that follow span->after. With `fetches`, also save the items that
 * they may refer to. The span is borrowed, and the view must not move until it is closed. */
void store__view_open(struct store_view *v, struct replica *r, const struct store_span *span,
                      bool fetches);
void store__view_close(struct store_view *v);
/* Return the next saved row if the scan reaches it no later than `key`, where an empty key is the
 * end of the scan. Otherwise return NULL. */
const struct store_image *store__view_row(const struct store_view *v, struct tc_slice key);
/* Discard the row that store__view_row returned. */
void store__view_advance(struct store_view *v);
/* Return the saved item with this key, or NULL if it has not changed. */
const struct store_image *store__view_item(const struct store_view *v, struct tc_slice key);

/* Save the key's current row in the views that need it. Call it before the row is changed.
 *   Errors   those of lsm_get, except TC_ENOTFOUND */
TC_MUST_USE tc_err store__views_save(struct replica *r, struct tc_slice key);
void store__views_lose(struct replica *r);

#endif
