/* Rebuilds a group from the archive alone, either to the end of its log or to a restore point. This
 * serves to recover a group that has lost every replica, and to go back in time. */
#include "base/alloc.h"
#include "core/entry/entry.h"
#include "engine/archive/positions.h"
#include "engine/archive/trim.h"
#include "scrub/run/archive_private.h"

#include <inttypes.h>

enum {
    NS_PER_MS = 1000000,
};

struct scrub_run *scrub__run_new(const struct scrub_env *env, uint64_t group_id) {
    struct scrub_run *p = tc_calloc(1, sizeof *p);
    p->env = env;
    p->group_id = group_id;
    p->out = tc_calloc(1, sizeof *p->out);
    tercet__pb__scrub_group__init(p->out);
    return p;
}

struct reference *scrub__run_end(struct scrub_run *p) {
    struct reference *made = p->reference;
    if (p->out)
        tercet__pb__scrub_group__free_unpacked(p->out, NULL);
    tc_buf_deinit(&p->damaged);
    tc_buf_deinit(&p->object);
    tc_buf_deinit(&p->scratch);
    free(p);
    return made;
}

static void report_problem(const struct scrub_run *p, struct tc_buf *ret_problem) {
    const Tercet__Pb__ScrubGroup *g = p->out;
    if (p->scratch_err != TC_OK) {
        tc_buf_printf(ret_problem, "cannot use a scratch file in %s: %s", p->env->dir,
                      tc_err_text(p->scratch_err));
        return;
    }
    for (size_t i = 0; i < g->n_findings; i++) {
        tc_buf_printf(ret_problem, "%s: %s", g->findings[i]->copy, g->findings[i]->what);
        return;
    }
    tc_buf_append_str(ret_problem, p->lacks_beginning
                                       ? "its archived log has a gap, and no snapshot after it"
                                       : "the archived log cannot be replayed to its end");
    if (p->failed_ancestor_id != 0)
        tc_buf_printf(ret_problem, "; it needs its ancestor's objects in groups/%016" PRIx64 "/",
                      p->failed_ancestor_id);
}

struct scrub__entry_info scrub__read_entry(const struct archive_entry *e) {
    struct scrub__entry_info out = {.is_end = false};
    struct entry_write w;
    struct entry_split split;
    struct entry_seal seal;
    struct entry_merge merge;
    uint64_t hlc_ns = 0;
    if (e->type == PAXOS_WRITE && entry_write_decode(e->body, &w) == TC_OK)
        out.at_ms = w.hlc_ns / NS_PER_MS;
    if (e->type == PAXOS_SCRUB && entry_scrub_decode(e->body, &hlc_ns) == TC_OK)
        out.at_ms = hlc_ns / NS_PER_MS;
    if (e->type == PAXOS_SPLIT && entry_split_decode(e->body, &split) == TC_OK)
        out = (struct scrub__entry_info){
            true, {split.group_ids[0], split.group_ids[1]}, 0, split.hlc_ns};
    if (e->type == PAXOS_SEAL && entry_seal_decode(e->body, &seal) == TC_OK)
        out = (struct scrub__entry_info){
            true, {seal.merged_group_id}, seal.left_group_id, seal.hlc_ns};
    if (e->type == PAXOS_MERGE && entry_merge_decode(e->body, &merge) == TC_OK)
        out = (struct scrub__entry_info){true, {merge.merged_group_id}, 0, merge.hlc_ns};
    if (out.is_end)
        out.at_ms /= NS_PER_MS;
    return out;
}

/* Return true if the entry is a write, split, seal or merge that is later than at_ms. */
static bool is_later(const struct archive_entry *e, uint64_t at_ms) {
    return e->type != PAXOS_SCRUB && scrub__read_entry(e).at_ms > at_ms;
}

/* Find the index before the segment's first entry that is later than at_ms. */
static tc_err cut_segment(struct scrub_run *p, const struct archive_manifest *m,
                          const struct archive_segment_ref *ref, uint64_t at_ms,
                          uint64_t *ret_index) {
    struct archive_segment s;
    struct archive_entry e;
    TC_TRY(scrub__load_segment(p, m, ref, &s));
    while (archive_entry_next(&s.entries, &e)) {
        if (!is_later(&e, at_ms))
            continue;
        *ret_index = e.index - 1;
        return TC_OK;
    }
    return TC_ENOTFOUND;
}

size_t scrub__find_ending_segment(const struct archive_manifest *m) {
    size_t at = m->segment_count;
    while (at > 1 && m->segments[at - 1].last_ms == 0)
        at--;
    return at ? at - 1 : 0;
}

size_t scrub__find_segment_at(const struct archive_manifest *m, uint64_t at_ms) {
    size_t at = 0;
    for (size_t i = 0; i < m->segment_count && m->segments[i].first_ms <= at_ms; i++)
        if (m->segments[i].first_ms != 0)
            at = i;
    return at;
}

bool scrub__segment_is_covered(const struct archive_manifest *m,
                               const struct archive_segment_ref *ref, uint64_t at_ms) {
    return ref->last <= archive_extent_at(m, at_ms, /* index_max= */ UINT64_MAX).snapshot;
}

/* Find the last log index that belongs to the restore point at_ms. */
static tc_err find_index(struct scrub_run *p, const struct archive_manifest *m, uint64_t at_ms,
                         uint64_t *ret_index) {
    uint64_t chain = 0;
    size_t begun = scrub__find_segment_at(m, at_ms), end = scrub__find_ending_segment(m);
    size_t from = at_ms == UINT64_MAX ? m->segment_count : begun;
    tc_err err = TC_ENOTFOUND;
    for (size_t i = from; i < m->segment_count && err == TC_ENOTFOUND; i++)
        if ((m->segments[i].last_ms > at_ms || i == begun || i >= end) &&
            !scrub__segment_is_covered(m, &m->segments[i], at_ms))
            err = cut_segment(p, m, &m->segments[i], at_ms, ret_index);
    if (err != TC_ENOTFOUND)
        return err;
    *ret_index = archive_manifest_last(m, &chain);
    return TC_OK;
}

/* A gap has no times, so only a position shows that it is after the restore point. */
static uint64_t stop_before_gap(const struct scrub_env *env, const struct archive_manifest *m,
                                uint64_t index) {
    const struct archive_position *needed =
        env->positions ? archive_positions_find(env->positions, m->group_id) : NULL;
    const struct archive_segment_ref *at = needed ? archive_manifest_find(m, needed->index) : NULL;
    return at && index > at->last && !archive_manifest_covers(m, at->last, index) ? at->last
                                                                                  : index;
}

/* An at_ms of UINT64_MAX rebuilds the whole log. */
static struct reference *rebuild_group(const struct scrub_env *env, uint64_t group_id,
                                       uint64_t at_ms, struct tc_buf *ret_problem) {
    struct archive_manifest m = {0};
    struct scrub_run *p = scrub__run_new(env, group_id);
    tc_err err = scrub__load_manifest(p, group_id, &m);
    if (err == TC_OK)
        err = find_index(p, &m, at_ms, &p->index);
    p->index = stop_before_gap(env, &m, p->index);
    archive_manifest_deinit(&m);
    if (err == TC_ECORRUPT && p->out->n_findings > 0) {
        report_problem(p, ret_problem);
    } else if (err == TC_ECORRUPT) {
        tc_buf_printf(ret_problem, "its manifest in groups/%016" PRIx64 "/ is damaged", group_id);
    } else if (err != TC_OK) {
        tc_buf_append_str(ret_problem, err == TC_ENOTFOUND ? "nothing is archived for this group"
                                                           : objstore_error_text(env->store, err));
    } else {
        scrub__check_archive(p);
        if (p->reference == NULL || reference_mark(p->reference).index != p->index)
            report_problem(p, ret_problem);
    }
    struct reference *made = scrub__run_end(p);
    if (ret_problem->len == 0)
        return made;
    reference_free(made);
    return NULL;
}

struct reference *scrub_rebuild_group(const struct scrub_env *env, uint64_t group_id,
                                      struct tc_buf *ret_problem) {
    return rebuild_group(env, group_id, UINT64_MAX, ret_problem);
}

struct reference *scrub_rebuild_group_at(const struct scrub_env *env, uint64_t group_id,
                                         uint64_t at_ms, struct tc_buf *ret_problem) {
    return rebuild_group(env, group_id, at_ms, ret_problem);
}
