/* Merges runs into one stream in key order. */
#include "base/alloc.h"
#include "base/assert.h"
#include "core/index/index_aux.h"
#include "core/key/key.h"
#include "engine/rowset/rowset_private.h"

/* A range of owners that is either wholly inside or wholly outside a run's holes. Neighboring rows
 * mostly fall into the same range, which saves a search through all holes for each of them. */
struct stretch {
    bool is_known;
    bool is_hole;
    struct tc_slice start;
    struct tc_slice end; /* empty: no upper bound */
};

/* The position in one run. */
struct source {
    const struct rowset_run *run;
    uint64_t offset; /* of the next block */
    struct tc_buf block;
    struct tc_slice rest; /* the block's rows after `row` */
    struct rowset_row row;
    struct stretch stretch;
};

struct rowset_merge {
    const struct rowset *set;
    struct source *sources; /* oldest first */
    size_t source_count;
    struct source **heap; /* the sources that have a row; the next result is at the top */
    size_t heap_count;
    struct tc_buf key; /* of the last result */
};

/* ---- holes */

static void narrow_stretch(struct stretch *s, struct tc_slice owner, struct tc_slice bound) {
    if (tc_slice_cmp(bound, owner) <= 0)
        s->start = tc_slice_cmp(bound, s->start) > 0 ? bound : s->start;
    else if (s->end.len == 0 || tc_slice_cmp(bound, s->end) < 0)
        s->end = bound;
}

static struct stretch find_stretch(const struct rowset *set, const struct rowset_run *run,
                                   struct tc_slice owner) {
    struct stretch s = {.is_known = true};
    for (size_t i = run->first_hole; i < set->hole_count; i++) {
        const struct tc_slice start = tc_buf_slice(&set->holes[i].start);
        const struct tc_slice end = tc_buf_slice(&set->holes[i].end);
        s.is_hole = s.is_hole || key_in_range(owner, start, end);
        narrow_stretch(&s, owner, start);
        narrow_stretch(&s, owner, end);
    }
    return s;
}

static bool is_in_hole(const struct rowset *set, struct source *src) {
    if (src->run->first_hole == set->hole_count)
        return false;
    const struct tc_slice owner = index_key_owner(src->row.key);
    if (owner.len == 0)
        return false;
    if (!src->stretch.is_known || !key_in_range(owner, src->stretch.start, src->stretch.end))
        src->stretch = find_stretch(set, src->run, owner);
    return src->stretch.is_hole;
}

/* ---- one run */

static tc_err read_row(const struct rowset *set, struct source *src) {
    if (src->rest.len == 0) {
        if (src->offset >= src->run->end)
            return TC_EEND;
        TC_TRY(rowset__read_block(&set->file, src->offset, &src->block, &src->rest));
        src->offset += src->block.len;
    }
    return rowset_row_next(&src->rest, &src->row) ? TC_OK : TC_EIO;
}

/* Move to the next row that is at least `from` and not in a hole, or return TC_EEND. */
static tc_err advance(const struct rowset *set, struct source *src, struct tc_slice from) {
    do
        TC_TRY(read_row(set, src));
    while (tc_slice_cmp(src->row.key, from) < 0 || is_in_hole(set, src));
    return TC_OK;
}

/* ---- all runs */

/* Among equal keys, the row of the newer run comes first. */
static bool comes_before(const struct source *a, const struct source *b) {
    int order = tc_slice_cmp(a->row.key, b->row.key);
    return order != 0 ? order < 0 : a > b;
}

static void sift_down(struct rowset_merge *m, size_t at) {
    for (size_t child; (child = 2 * at + 1) < m->heap_count; at = child) {
        if (child + 1 < m->heap_count && comes_before(m->heap[child + 1], m->heap[child]))
            child++;
        if (comes_before(m->heap[at], m->heap[child]))
            return;
        struct source *parent = m->heap[at];
        m->heap[at] = m->heap[child];
        m->heap[child] = parent;
    }
}

tc_err rowset__merge_begin(const struct rowset *s, size_t first, size_t count, struct tc_slice from,
                           struct rowset_merge **ret_merge) {
    struct rowset_merge *m = *ret_merge = tc_malloc(sizeof *m);
    TC_ASSERT(first + count <= s->run_count);
    *m = (struct rowset_merge){.set = s,
                               .sources = tc_calloc(count + 1, sizeof *m->sources),
                               .source_count = count,
                               .heap = tc_calloc(count + 1, sizeof(struct source *))};
    for (size_t i = 0; i < count; i++) {
        struct source *src = &m->sources[i];
        src->run = s->runs[first + i];
        src->offset = rowset__run_find(src->run, from);
        tc_err err = advance(s, src, from);
        if (err == TC_OK)
            m->heap[m->heap_count++] = src;
        else if (err != TC_EEND)
            return err;
    }
    for (size_t i = m->heap_count / 2; i-- > 0;)
        sift_down(m, i);
    return TC_OK;
}

tc_err rowset__merge_next(struct rowset_merge *m, struct rowset_row *ret_row) {
    while (m->heap_count > 0 && tc_slice_eq(m->heap[0]->row.key, tc_buf_slice(&m->key))) {
        tc_err err = advance(m->set, m->heap[0], TC_SLICE_EMPTY);
        if (err == TC_EEND)
            m->heap[0] = m->heap[--m->heap_count];
        else if (err != TC_OK)
            return err;
        sift_down(m, 0);
    }
    tc_buf_clear(&m->key);
    if (m->heap_count == 0)
        return TC_EEND;
    *ret_row = m->heap[0]->row;
    tc_buf_append_slice(&m->key, ret_row->key);
    return TC_OK;
}

struct tc_slice rowset__merge_key(const struct rowset_merge *m) {
    return tc_buf_slice(&m->key);
}

void rowset__merge_free(struct rowset_merge *m) {
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->source_count; i++)
        tc_buf_deinit(&m->sources[i].block);
    free(m->sources);
    free(m->heap);
    tc_buf_deinit(&m->key);
    free(m);
}
