#include "engine/btree/btree_private.h"

#include <stdlib.h>

struct btree_verify {
    struct btree_snapshot *snap;
    struct btree_verify_result result;
    struct btree_sums sums;
    uint64_t item_count;
    const _Atomic uint64_t *slot_gen; /* the tree's, for the slot of the pinned superblock */
    bool super_bad[BTREE_SUPER_COUNT];
    bool header_done;
    bool root_done;
    bool filter_done;
    uint32_t pages_left; /* remaining budget of the current step */
    void (*visit)(void *user, const struct btree_damage *bad);
    void *user;
};

/* Check both copies of the pinned superblock. They prove nothing if a later checkpoint has begun to
 * replace them by the time they have been read. */
static tc_err check_supers(struct btree_verify *v) {
    const struct btree_super *pinned = &v->snap->version->super;
    struct btree_super *s = malloc(sizeof *s);
    TC_ASSERT(s != NULL);
    tc_err err = TC_OK;
    for (uint32_t i = pinned->slot; i < BTREE_SUPER_COUNT && err == TC_OK; i += 2) {
        err = tc_file_read_at(v->snap->file, (uint64_t)i * BTREE_PAGE_BYTES, s, sizeof *s);
        if (err == TC_OK)
            err = btree__super_decode(&v->snap->codec, s);
        v->super_bad[i] = *v->slot_gen <= pinned->gen &&
                          (err != TC_OK || btree__super_check(s, pinned->group_id) != NULL ||
                           s->gen != pinned->gen);
        if (err == TC_EEND)
            err = TC_OK;
    }
    free(s);
    return err;
}

tc_err btree_verify_begin(struct btree *t, struct btree_verify **ret_verify) {
    struct btree_snapshot *snap = NULL;
    TC_TRY(btree_snapshot_pin(t, &snap));
    struct btree_verify *v = calloc(1, sizeof *v);
    TC_ASSERT(v != NULL);
    v->snap = snap;
    v->slot_gen = &t->slot_gens[snap->version->super.slot];
    *ret_verify = v;
    return TC_OK;
}

void btree_verify_skip_items(struct btree_verify *v) {
    TC_ASSERT(!v->header_done);
    v->root_done = true;
}

void btree_verify_end(struct btree *t, struct btree_verify *v) {
    if (!v)
        return;
    btree_snapshot_unpin(t, v->snap);
    free(v);
}

static void count_pages(struct btree_verify *v, uint32_t pages) {
    v->result.page_count += pages;
    v->pages_left = v->pages_left > pages ? v->pages_left - pages : 0;
}

static void report_bad_page(struct btree_verify *v, const struct btree_damage *bad) {
    v->result.bad_count++;
    if (v->visit)
        v->visit(v->user, bad);
}

static tc_err read_map(struct btree_verify *v) {
    const struct btree_super *s = &v->snap->version->super;
    if (s->map_page == 0)
        return TC_OK;
    uint32_t len = btree__map_bytes(s->page_count);
    struct btree_run_ref ref = btree__map_ref(s);
    const char *what = NULL;
    tc_err err = btree__snapshot_run(v->snap, &ref, len, &what);
    if (err == TC_ECORRUPT) {
        struct btree_damage bad = {.page = ref.page, .what = what};
        report_bad_page(v, &bad);
        err = TC_OK;
    }
    if (err == TC_OK)
        count_pages(v, btree__run_pages(&v->snap->codec.form, len));
    return err;
}

static tc_err verify_header(struct btree_verify *v) {
    TC_TRY(check_supers(v));
    TC_TRY(read_map(v));
    for (uint32_t i = 0; i < BTREE_SUPER_COUNT; i++) {
        if (!v->super_bad[i])
            continue;
        struct btree_damage bad = {.page = i, .what = "superblock copy is damaged"};
        report_bad_page(v, &bad);
    }
    count_pages(v, 2);
    v->header_done = true;
    return TC_OK;
}

/* Descend into the next page. A bad page is reported and skipped. */
static tc_err enter_page(struct btree_verify *v) {
    struct btree_snapshot *s = v->snap;
    tc_err err = btree__snapshot_push(s);
    if (err == TC_ECORRUPT) {
        report_bad_page(v, &s->damage);
        if (s->depth > 0)
            s->level[s->depth - 1].at++;
        err = TC_OK;
    }
    if (err == TC_OK)
        count_pages(v, 1);
    return err;
}

static tc_err verify_item(struct btree_verify *v) {
    struct btree_snapshot *s = v->snap;
    struct btree_snapshot_level *leaf = &s->level[s->depth - 1];
    const struct btree_page *p = btree_page_of(leaf->data);
    struct tc_slice value;
    tc_err err = btree__snapshot_value(s, &value);
    if (err != TC_OK && err != TC_ECORRUPT)
        return err;
    if (err == TC_ECORRUPT) {
        report_bad_page(v, &s->damage);
    } else if (!s->in_filter) {
        struct btree_item_hash h = btree_item_hash(btree_page_key(p, leaf->at), value);
        btree_sums_add(&v->sums, &h);
        v->item_count++;
    }
    if (btree_page_value_in_run(p, leaf->at))
        count_pages(v, btree__run_pages(&v->snap->codec.form, btree_page_value_len(p, leaf->at)));
    leaf->at++;
    return TC_OK;
}

/* Enter the tree of items, and after it the filter. */
static tc_err enter_next_root(struct btree_verify *v) {
    const struct btree_super *super = &v->snap->version->super;
    v->snap->in_filter = v->root_done || super->root == 0;
    if (v->snap->in_filter && (v->filter_done || super->filter_root == 0))
        return TC_EEND;
    TC_TRY(enter_page(v));
    v->root_done = true;
    v->filter_done = v->snap->in_filter;
    return TC_OK;
}

/* Take one step of a depth-first traversal: enter a page, check an item or leave a page. */
static tc_err step_traversal(struct btree_verify *v) {
    struct btree_snapshot *s = v->snap;
    if (s->depth == 0)
        return enter_next_root(v);
    const struct btree_page *p = btree__snapshot_page(s, s->depth - 1);
    if (s->level[s->depth - 1].at < p->count)
        return p->type == BTREE_INNER ? enter_page(v) : verify_item(v);
    s->depth--;
    if (s->depth > 0)
        s->level[s->depth - 1].at++;
    return TC_OK;
}

tc_err btree_verify_step(struct btree_verify *v, uint32_t pages_max,
                         void (*visit)(void *user, const struct btree_damage *bad), void *user) {
    v->visit = visit;
    v->user = user;
    v->pages_left = pages_max;
    tc_err err = v->header_done ? TC_OK : verify_header(v);
    while (err == TC_OK && v->pages_left > 0)
        err = step_traversal(v);
    if (err == TC_EEND) {
        const struct btree_super *s = &v->snap->version->super;
        v->result.sums_equal =
            memcmp(&v->sums, s->sums, sizeof v->sums) == 0 && v->item_count == s->item_count;
    }
    return err;
}

struct btree_verify_result btree_verify_result(const struct btree_verify *v) {
    return v->result;
}
