#include "engine/store/request/capture.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/paxos/commit_notice.h"
#include "engine/store/replica/aux.h"
#include "engine/store/replica/overlay.h"
#include "engine/store/replica/read.h"

#include <stdlib.h>

/* ---- the row */

bool store__capture_is_loaded(const struct replica *r) {
    return r->request.capture.loaded || r->data.aux.count == 0 || store__aux_is_global(r);
}

void store__capture_forget(struct replica *r) {
    free(r->request.capture.row);
    r->request.capture.row = NULL;
    r->request.capture.loaded = false;
}

void store__capture_set(struct replica *r, struct tc_slice value) {
    struct replica_capture *c = &r->request.capture;
    struct capture_row row;
    store__capture_forget(r);
    c->loaded = capture_row_decode(value, &row) == TC_OK;
    r->schedule.touched = true; /* a cached ReplicaInfo is out of date */
    if (row.count == 0)
        return;
    c->row = malloc(sizeof *c->row);
    TC_ASSERT(c->row != NULL);
    *c->row = row;
    paxos_set_commit_notices(r->paxos, /* enabled= */ true);
}

tc_err store__capture_load(struct replica *r) {
    struct tc_slice value;
    if (r->state != REPLICA_OK)
        return TC_EUNAVAILABLE;
    if (store__capture_is_loaded(r)) {
        r->request.capture.loaded = true; /* even after other auxiliary rows have been added */
        return TC_OK;
    }
    TC_TRY(store__read_applied(r, capture_row_key(), &value));
    store__capture_set(r, value);
    return r->request.capture.loaded ? TC_OK : TC_EUNAVAILABLE;
}

static bool find_pending(const struct replica *r, struct store_overlay_hit *ret_hit) {
    return r->request.capture.proposed_index > r->data.applied.index &&
           store_overlay_get(&r->data.overlay, capture_row_key(), ret_hit);
}

bool store__capture_is_pending(const struct replica *r) {
    struct store_overlay_hit hit;
    return find_pending(r, &hit);
}

bool store__capture_awaits_old_images(const struct replica *r) {
    const struct capture_row *row = r->request.capture.row;
    for (size_t i = 0; r->data.schema && i < r->data.schema->capture_count; i++) {
        const struct index_capture *c = &r->data.schema->captures[i];
        if (c->old_images && (row == NULL || !capture_row_has(row, c->id)))
            return true;
    }
    return false;
}

/* ---- the changes of one entry */

static void use_row(struct store_change_list *list, const struct capture_row *row) {
    list->period = row->index;
    for (size_t i = 0; i < row->count; i++)
        list->old_images = list->old_images || row->at[i].old_images;
}

struct store_change_list store__capture_begin(struct replica *r) {
    struct store_change_list list = {.bytes = &r->store->request.changes};
    struct store_overlay_hit hit;
    TC_ASSERT(store__capture_is_loaded(r));
    tc_buf_clear(list.bytes);
    if (find_pending(r, &hit) && !TC_MUTANT("stream-ignores-pending-row")) {
        struct capture_row pending;
        tc_err err = capture_row_decode(hit.item, &pending);
        TC_ASSERT(err == TC_OK);
        TC_PROBE("stream: a write is evaluated by a pending capture row");
        use_row(&list, &pending);
    } else if (r->request.capture.row) {
        use_row(&list, r->request.capture.row);
    }
    if (TC_MUTANT("stream-starts-at-conf") && list.period == 0 && r->data.schema &&
        r->data.schema->capture_count > 0)
        list.period = r->data.applied.index;
    return list;
}

/* Items are canonical, so equal items have equal bytes. */
void store__capture_change(const struct store_change_list *list, struct entry_change change) {
    if (list->period == 0 || (tc_slice_eq(change.old_image, change.mutation.item) &&
                              !(TC_MUTANT("stream-records-unchanged-put") && change.old_image.len)))
        return;
    if (change.mutation.op == ENTRY_DELETE)
        change.kind = ENTRY_REMOVE;
    else
        change.kind = change.old_image.len > 0 ? ENTRY_MODIFY : ENTRY_INSERT;
    if (!list->old_images)
        change.old_image = TC_SLICE_EMPTY;
    entry_change_encode(&change, list->bytes);
}

void store__capture_finish(const struct store_change_list *list, struct entry_write *w) {
    w->period = list->period;
    w->changes = tc_buf_slice(list->bytes);
}
