#include "engine/store/replica/view.h"

#include "base/assert.h"
#include "base/map_free.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "core/index/index_aux.h"

#include <stdlib.h>

enum {
    IMAGE_OVERHEAD_BYTES = 256, /* also limits the number of rows, which are inserted by moving */
};

void store__view_open(struct store_view *v, struct replica *r, const struct store_span *span,
                      bool fetches) {
    *v = (struct store_view){.r = r, .next = r->data.views, .span = span, .fetches = fetches};
    r->data.views = v;
    r->data.view_count++;
    r->store->reading.view_count++;
}

void store__view_close(struct store_view *v) {
    struct replica *r = v->r;
    if (r == NULL)
        return;
    struct store_view **at = &r->data.views;
    while (*at != v)
        at = &(*at)->next;
    *at = v->next;
    r->data.view_count--;
    r->store->reading.view_count--;
    r->store->reading.view_bytes -= v->bytes;
    while (v->row_at < v->row_count)
        store__view_advance(v);
    tc_map_free_all(&v->items);
    free((void *)v->rows);
    *v = (struct store_view){0};
}

void store__views_lose(struct replica *r) {
    while (r->data.views)
        store__view_close(r->data.views);
}

/* ---- reading */

/* Compare two keys in the order of the scan. */
static int compare_keys(const struct store_view *v, struct tc_slice a, struct tc_slice b) {
    return v->span->reverse ? tc_slice_cmp(b, a) : tc_slice_cmp(a, b);
}

const struct store_image *store__view_row(const struct store_view *v, struct tc_slice key) {
    if (v->row_at == v->row_count)
        return NULL;
    const struct store_image *next = v->rows[v->row_at];
    return key.len == 0 || compare_keys(v, next->key, key) <= 0 ? next : NULL;
}

void store__view_advance(struct store_view *v) {
    TC_ASSERT(v->row_at < v->row_count);
    free(v->rows[v->row_at++]);
}

const struct store_image *store__view_item(const struct store_view *v, struct tc_slice key) {
    return tc_map_get(&v->items, key);
}

/* ---- saving */

/* Find the position of the key among the saved rows. Returns false if it is there already. */
static bool find_gap(const struct store_view *v, struct tc_slice key, size_t *ret_at) {
    size_t low = v->row_at, high = v->row_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (compare_keys(v, v->rows[middle]->key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *ret_at = low;
    return low == v->row_count || !tc_slice_eq(v->rows[low]->key, key);
}

static void insert_row(struct store_view *v, size_t at, struct store_image *image) {
    if (v->row_count == v->row_max) {
        v->row_max = 2 * v->row_max + 16;
        v->rows = realloc((void *)v->rows, v->row_max * sizeof(struct store_image *));
        TC_ASSERT(v->rows != NULL);
    }
    memmove((void *)&v->rows[at + 1], (void *)&v->rows[at],
            (v->row_count++ - at) * sizeof(struct store_image *));
    v->rows[at] = image;
}

static struct store_image *image_new(struct tc_slice key, struct tc_slice value) {
    struct store_image *image = malloc(sizeof *image + key.len + value.len);
    TC_ASSERT(image != NULL);
    uint8_t *bytes = (uint8_t *)(image + 1);
    memcpy(bytes, key.data, key.len);
    if (value.len > 0)
        memcpy(bytes + key.len, value.data, value.len);
    *image = (struct store_image){tc_slice(bytes, key.len), tc_slice(bytes + key.len, value.len)};
    return image;
}

static bool needs_item(const struct store_view *v, struct tc_slice key) {
    return v->fetches && !index_key_is_auxiliary(key) &&
           store__span_may_index(v->span->start, v->span->end, key) &&
           store__view_item(v, key) == NULL;
}

static tc_err save_key(struct store_view *v, struct tc_slice key) {
    struct store_reading *all = &v->r->store->reading;
    struct tc_slice value = TC_SLICE_EMPTY;
    size_t at = 0;
    bool is_row = store__span_will_visit(v->span, key) && find_gap(v, key, &at);
    if (!is_row && !needs_item(v, key))
        return TC_OK;
    tc_err err = lsm_get(v->r->tree, key, &value);
    if (err == TC_ENOTFOUND)
        value = TC_SLICE_EMPTY;
    else if (err != TC_OK)
        return err;
    size_t bytes = IMAGE_OVERHEAD_BYTES + key.len + value.len;
    if (v->bytes + bytes > STORE_VIEW_BYTES_MAX ||
        all->view_bytes + bytes > STORE_VIEWS_BYTES_MAX) {
        store__view_close(v);
        return TC_OK;
    }
    TC_PROBE("store: a row changed ahead of a paused scan");
    v->bytes += bytes;
    all->view_bytes += bytes;
    if (is_row)
        insert_row(v, at, image_new(key, value));
    else
        (void)tc_map_put(&v->items, key, image_new(key, value));
    return TC_OK;
}

tc_err store__views_save(struct replica *r, struct tc_slice key) {
    if (TC_MUTANT("paused-scan-sees-later-writes"))
        return TC_OK;
    for (struct store_view *v = r->data.views, *next; v; v = next) {
        next = v->next;
        TC_TRY(save_key(v, key));
    }
    return TC_OK;
}
