/* Visits the writes after a restore point, following later splits and merges. */
#include "base/array.h"
#include "scrub/lineage/lineage_private.h"

struct follower {
    struct lineage *m;
    uint64_t until_ms;
    uint64_t complete_ms;
    lineage_visit_write *visit;
    void *user;
    struct archive_manifest *logs; /* a log that has been read keeps only its group ID */
    size_t count;
    /* State of the log that is being read: */
    uint64_t seen_ms; /* the newest time so far */
    uint64_t next[2];
    bool over;
};

static tc_err add_log(struct follower *f, uint64_t group_id) {
    for (size_t i = 0; i < f->count; i++)
        if (f->logs[i].group_id == group_id)
            return TC_OK;
    if (f->count == LINEAGE_GROUPS_MAX)
        return TC_ELIMIT;
    TC_RESIZE(f->logs, f->count + 1);
    f->logs[f->count] = (struct archive_manifest){0};
    TC_TRY(scrub__load_manifest(f->m->p, group_id, &f->logs[f->count]));
    f->count++;
    return TC_OK;
}

static tc_err read_segment(struct follower *f, const struct archive_manifest *a,
                           const struct archive_segment_ref *ref) {
    struct archive_segment s;
    struct archive_entry e;
    struct entry_write w;
    TC_TRY(scrub__load_segment(f->m->p, a, ref, &s));
    while (!f->over && archive_entry_next(&s.entries, &e)) {
        const struct scrub__entry_info at = scrub__read_entry(&e);
        f->seen_ms = at.at_ms > f->seen_ms ? at.at_ms : f->seen_ms;
        f->over = at.at_ms > f->until_ms || at.is_end;
        if (at.is_end && at.at_ms <= f->until_ms)
            memcpy(f->next, at.next, sizeof f->next);
        if (f->over || e.type != PAXOS_WRITE || at.at_ms <= f->m->at_ms)
            continue;
        TC_TRY(entry_write_decode(e.body, &w));
        TC_TRY(f->visit(f->user, &w));
    }
    return TC_OK;
}

static void note_gap(struct follower *f) {
    f->complete_ms = f->seen_ms < f->complete_ms ? f->seen_ms : f->complete_ms;
    f->over = true;
}

/* Return true if the trimmed log before resumes_at had no write after the restore point. A snapshot
 * that covers the gap and has no later write proves this. */
static bool skips_no_write(const struct follower *f, const struct archive_manifest *a,
                           uint64_t resumes_at) {
    for (size_t i = 0; i < a->snapshot_count; i++)
        if (a->snapshots[i].index + 1 >= resumes_at && a->snapshots[i].wall_ms <= f->m->at_ms)
            return true;
    return false;
}

static bool has_child(const struct lineage *m, uint64_t group_id) {
    for (size_t i = 0; i < m->count; i++)
        if (m->groups[i]->m.parent_group_id == group_id ||
            m->groups[i]->m.right_group_id == group_id)
            return true;
    return false;
}

static tc_err read_log(struct follower *f, const struct archive_manifest *a) {
    size_t first = scrub__find_segment_at(a, f->m->at_ms);
    f->seen_ms = f->m->at_ms;
    f->next[0] = f->next[1] = 0;
    f->over = false;
    for (size_t i = first; i < a->segment_count && !f->over; i++) {
        const struct archive_segment_ref *ref = &a->segments[i];
        uint64_t before = i > 0 ? a->segments[i - 1].last : a->base_index;
        bool begun = ref->first_ms != 0 && ref->first_ms <= f->m->at_ms;
        tc_err err = TC_OK;
        if (ref->first != before + 1 && !begun && !skips_no_write(f, a, ref->first))
            note_gap(f);
        else
            err = read_segment(f, a, ref);
        if (err != TC_ECORRUPT || !scrub__segment_is_covered(a, ref, f->m->at_ms))
            TC_TRY(err);
    }
    if (!f->over && has_child(f->m, a->group_id))
        note_gap(f); /* the log ends before its split or merge */
    for (size_t i = 0; i < 2 && f->next[i] != 0; i++) {
        tc_err err = add_log(f, f->next[i]);
        if (err != TC_ENOTFOUND)
            TC_TRY(err);
        else
            note_gap(f);
    }
    return TC_OK;
}

/* Choose the unread log with the lowest base index, so that parents come before children. */
static struct archive_manifest *next_log(const struct follower *f) {
    struct archive_manifest *next = NULL;
    for (size_t i = 0; i < f->count; i++)
        if (f->logs[i].version != 0 && (next == NULL || f->logs[i].base_index < next->base_index))
            next = &f->logs[i];
    return next;
}

static bool lacks_end(const struct lineage *m, uint64_t group_id) {
    const struct lineage__group *g = lineage__find_group(m, group_id);
    return g != NULL && g->next[0] == 0;
}

/* A group seems to exist at the restore point if its parent's log breaks off before that point. The
 * missing end of that log may have later writes. */
static bool may_be_newer(const struct lineage *m, const struct lineage__group *g) {
    return !m->planned && !g->has_writes && lineage__needs_parents(g) &&
           (lacks_end(m, g->m.parent_group_id) || lacks_end(m, g->m.right_group_id));
}

static tc_err follow_logs(struct follower *f) {
    struct archive_manifest *a = NULL;
    for (size_t i = 0; i < f->m->count; i++) {
        const struct lineage__group *g = f->m->groups[i];
        if (!g->holds)
            continue;
        TC_TRY(add_log(f, g->m.group_id));
        if (may_be_newer(f->m, g) && f->m->at_ms < f->complete_ms)
            f->complete_ms = f->m->at_ms;
    }
    while ((a = next_log(f)) != NULL) {
        struct archive_manifest log = *a; /* reading it adds its successors, which moves f->logs */
        *a = (struct archive_manifest){.group_id = log.group_id};
        tc_err err = read_log(f, &log);
        archive_manifest_deinit(&log);
        TC_TRY(err);
    }
    return TC_OK;
}

tc_err lineage_follow(struct lineage *m, uint64_t until_ms, lineage_visit_write *visit, void *user,
                      uint64_t *ret_complete_ms, struct tc_buf *ret_why) {
    if (m->nodes)
        TC_TRY(scrub__sync_archive(m->p->env, m->nodes, m->table_id, ret_why));
    struct follower f = {
        .m = m, .until_ms = until_ms, .complete_ms = until_ms, .visit = visit, .user = user};
    tc_err err = follow_logs(&f);
    for (size_t i = 0; i < f.count; i++)
        archive_manifest_deinit(&f.logs[i]);
    free(f.logs);
    *ret_complete_ms = f.complete_ms;
    return err == TC_OK ? TC_OK : lineage__explain(m, err, ret_why);
}
