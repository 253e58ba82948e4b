#include "router/identity/view.h"

#include "base/alloc.h"
#include "base/blob.h"
#include "base/minmax.h"
#include "proto/bytes.h"

struct identity_view *identity_view_ref(struct identity_view *view) {
    view->refs++;
    return view;
}

void identity_view_unref(struct identity_view *view) {
    if (view == NULL || --view->refs > 0)
        return;
    iam_account_unref(view->account);
    crypto_ring_free(view->ring);
    free(view);
}

uint64_t identity_view_sessions_end_ms(const struct identity_view *view, uint32_t generation) {
    uint64_t end_ms = UINT64_MAX;
    for (size_t i = 0; i < view->retirement_count; i++)
        if (generation <= view->retirements[i].generation)
            end_ms = min_u64(end_ms, view->retirements[i].sessions_end_ms);
    return end_ms;
}

static void free_records(struct tc_map *records) {
    struct tc_slice name;
    void *data;
    for (size_t at = 0; tc_map_next(records, &at, &name, &data);)
        tc_blob_unref(data);
    tc_map_deinit(records);
}

void identity_builder_deinit(struct identity_builder *b) {
    crypto_ring_free(b->ring);
    tc_buf_deinit(&b->wrapped);
    iam_account_unref(b->account);
    free_records(&b->records);
    *b = (struct identity_builder){0};
}

bool identity_builder_lacks_ring(const struct identity_builder *b, const struct registry *r) {
    return r->head->ring.len > 0 &&
           !tc_slice_eq(proto_slice(r->head->ring), tc_buf_slice(&b->wrapped));
}

void identity_builder_set_ring(struct identity_builder *b, const struct registry *r,
                               struct crypto_ring *ring) {
    identity_builder_deinit(b); /* the new ring may decrypt secrets that the old one did not */
    b->ring = ring;
    tc_buf_append_slice(&b->wrapped, proto_slice(r->head->ring));
}

/* Collect the registry's records, and append a struct iam_record for each difference from `old`. */
static void compare_records(const struct tc_map *old, const struct registry *r,
                            struct tc_map *ret_records, struct tc_buf *ret_changes) {
    for (size_t i = 0; i < r->head->n_pages; i++) {
        const Tercet__Pb__IdentityPage *page = registry_page(r, i);
        for (size_t k = 0; k < page->n_records; k++) {
            const struct iam_record record = {proto_slice(page->records[k]->name),
                                              proto_slice(page->records[k]->data)};
            struct tc_blob *known = tc_map_get(old, record.name);
            const bool is_same = known && tc_slice_eq(tc_blob_slice(known), record.data);
            if (!is_same)
                tc_buf_append(ret_changes, &record, sizeof record);
            tc_blob_unref(tc_map_put(ret_records, record.name,
                                     is_same ? tc_blob_ref(known) : tc_blob_dup(record.data)));
        }
    }
    struct iam_record deleted = {0};
    void *data;
    for (size_t at = 0; tc_map_next(old, &at, &deleted.name, &data);)
        if (tc_map_get(ret_records, deleted.name) == NULL)
            tc_buf_append(ret_changes, &deleted, sizeof deleted);
}

static tc_err update_account(struct identity_builder *b, const struct registry *r) {
    struct tc_map records = {0};
    struct tc_buf changes = {0};
    struct iam_account *account;
    if (b->account == NULL)
        b->account = iam_account_new();
    compare_records(&b->records, r, &records, &changes);
    const tc_err err =
        iam_account_apply(b->account, (const struct iam_record *)(void *)changes.data,
                          changes.len / sizeof(struct iam_record), b->ring, &account);
    tc_buf_deinit(&changes);
    free_records(err == TC_OK ? &b->records : &records);
    TC_TRY(err);
    iam_account_unref(b->account);
    b->account = account;
    b->records = records;
    return TC_OK;
}

tc_err identity_builder_build(struct identity_builder *b, const struct registry *r,
                              struct identity_view **ret_view) {
    TC_TRY(update_account(b, r));
    struct identity_view *view =
        tc_malloc(sizeof *view + r->head->n_retirements * sizeof *view->retirements);
    *view = (struct identity_view){.refs = 1,
                                   .version = r->head->version,
                                   .is_empty = b->records.count == 0,
                                   .account = iam_account_ref(b->account),
                                   .ring = b->ring ? crypto_ring_copy(b->ring) : NULL,
                                   .lacks_ring = identity_builder_lacks_ring(b, r),
                                   .retirement_count = r->head->n_retirements};
    for (size_t i = 0; i < view->retirement_count; i++)
        view->retirements[i] = *r->head->retirements[i];
    *ret_view = view;
    return TC_OK;
}
