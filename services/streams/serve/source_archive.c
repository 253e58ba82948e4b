/* Reads a group's log from the archive, a segment at a time. */
#include "streams/serve/source.h"

#include "base/array.h"
#include "engine/archive/tails.h"

enum {
    SEGMENTS_KEPT = 256, /* a reader that catches up loads the manifest once for this many */
};

static uint64_t end_of_cut(const struct archive_manifest *m, uint64_t index) {
    uint64_t next = max_u64(index, m->base_index + 1);
    for (size_t i = 0; i < m->cut_count && m->cuts[i].first <= next; i++)
        next = max_u64(next, m->cuts[i].last + 1);
    return next;
}

static struct stream_head head_of(const struct archive_manifest *m) {
    struct stream_head head = {.from_archive = true};
    head.has_parent = m->parent_group_id != 0;
    head.base = (struct paxos_mark){.index = m->base_index, .chain = m->base_chain};
    head.last = head.archived = archive_manifest_last(m, &head.last_chain);
    if (m->segment_count > 0)
        head.generation = paxos_ballot_generation(m->segments[m->segment_count - 1].last_ballot);
    return head;
}

static void describe_page(struct stream_page *page, const struct archive_segment_ref *ref) {
    page->first = ref->first;
    page->last = ref->last;
    page->chain_before = ref->chain_before;
}

/* `ref` is passed by value, because the list that it comes from may be replaced meanwhile. */
static tc_err read_segment(struct stream_task *t, struct stream_fetch *f,
                           struct archive_segment_ref ref) {
    tc_err err = t->env->read_segment(t->user, f->group->id, &ref, &f->page.entries);
    describe_page(&f->page, &ref);
    return err == TC_ENOTFOUND || err == TC_ELIMIT ? TC_ECORRUPT : err;
}

static void keep_segments(struct stream_group *g, const struct archive_manifest *m,
                          const struct archive_segment_ref *first) {
    const size_t stored_count = m->segment_count - (m->tail.len > 0);
    g->segment_count = min_u64(stored_count - (size_t)(first - m->segments), SEGMENTS_KEPT);
    TC_RESIZE(g->segments, g->segment_count);
    memcpy(g->segments, first, g->segment_count * sizeof *first);
}

static tc_err read_by_manifest(struct stream_task *t, struct stream_fetch *f,
                               const struct archive_manifest *m) {
    struct archive_segment tail;
    f->head = head_of(m);
    if (f->first == 0 || f->first > f->head.last)
        return TC_OK;
    const struct archive_segment_ref *ref = archive_manifest_find(m, f->first);
    if (ref == NULL) {
        const uint64_t next = end_of_cut(m, f->first);
        f->cut = next > f->first;
        stream__note_resumption(f, next);
        return f->cut ? TC_OK : TC_ECORRUPT;
    }
    if (!archive_tail_segment(m, ref, &tail)) {
        keep_segments(f->group, m, ref);
        return read_segment(t, f, *ref);
    }
    describe_page(&f->page, ref);
    tc_buf_append_slice(&f->page.entries, tail.entries);
    return TC_OK;
}

tc_err stream__fetch_from_archive(struct stream_task *t, struct stream_fetch *f) {
    const struct stream_group *g = f->group;
    const struct archive_manifest kept = {.segments = g->segments,
                                          .segment_count = g->segment_count};
    const struct archive_segment_ref *ref = archive_manifest_find(&kept, f->first);
    if (ref) {
        f->head = (struct stream_head){.from_archive = true, .generation = g->head.generation};
        tc_err err = read_segment(t, f, *ref);
        if (err != TC_ECORRUPT)
            return err;
    }
    struct archive_manifest m = {0};
    bool doubtful = false;
    TC_TRY(t->env->load_manifest(t->user, g->id, &m, &doubtful));
    tc_err err = read_by_manifest(t, f, &m);
    f->head.doubtful = doubtful;
    archive_manifest_deinit(&m);
    return err;
}
