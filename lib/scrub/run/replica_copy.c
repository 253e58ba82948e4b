/* Builds a reference from a replica, for a group whose archive is too damaged to rebuild it.
 *
 * The rows are read while writes continue, so each row has its value from some time after the run's
 * scrub marker. Log entries store whole rows, so replaying the archived log from that marker to a
 * second one yields exactly the rows at the second marker. The result is used only if its content
 * checksums and chain hash equal those of every replica that responds, which must be a majority.
 */
#include "proto/bytes.h"
#include "scrub/run/archive_private.h"

/* The leader comes first, and is spared if possible. */
static const struct scrub_run_replica *source_of(const struct scrub_run *p) {
    size_t i = p->replica_count - 1;
    while (i > 0 && !p->replica[i].has_vector)
        i--;
    return &p->replica[i];
}

/* Copy the rows that follow the key in `after`, and advance it. Return TC_EEND after the last page.
 */
static tc_err copy_page(struct scrub_run *p, struct tc_buf *after) {
    Tercet__Pb__ScrubRowsRequest request = TERCET__PB__SCRUB_ROWS_REQUEST__INIT;
    request.group_id = p->group_id;
    request.after = proto_bytes(tc_buf_slice(after));
    Tercet__Pb__ScrubRowsReply *page;
    TC_TRY(proto_call_scrub_rows(scrub_target(p->env, source_of(p)->addr, SCRUB_DEADLINE_MS),
                                 &request, &page));
    tc_err err = page->n_keys != page->n_values ? TC_ECORRUPT : page->n_keys ? TC_OK : TC_EEND;
    for (size_t i = 0; i < page->n_keys && err == TC_OK; i++)
        err = reference_snapshot_item(p->reference, proto_slice(page->keys[i]),
                                      proto_slice(page->values[i]));
    if (err == TC_OK) {
        tc_buf_clear(after);
        tc_buf_append_slice(after, proto_slice(page->keys[page->n_keys - 1]));
    }
    tercet__pb__scrub_rows_reply__free_unpacked(page, NULL);
    return scrub__note_scratch_error(p, err);
}

static tc_err copy_rows(struct scrub_run *p) {
    const struct paxos_mark first_mark = {.index = p->index, .chain = source_of(p)->copy.chain};
    struct tc_buf after = {0};
    tc_err err = TC_OK;
    while (err == TC_OK && (err = copy_page(p, &after)) == TC_OK)
        if (!p->env->pause(p->env->user, p->env->pace_ms))
            err = TC_ECLOSED;
    tc_buf_deinit(&after);
    if (err != TC_EEND)
        return err;
    err = reference_snapshot_end(p->reference, &first_mark, /* sums= */ NULL);
    return scrub__note_scratch_error(p, err);
}

/* Return an upper bound for the time of every row: the time of the newest write if the manifest has
 * it, or else that of the scrub marker. The manifest lacks it for a group that has only its
 * parents' rows, for a gap, and for a segment that a restore has truncated. */
static uint64_t newest_write_ms(const struct scrub_run *p, const struct archive_manifest *m) {
    const struct archive_snapshot_ref none = {0};
    const struct archive_snapshot_ref *snapshot =
        m->snapshot_count > 0 ? &m->snapshots[m->snapshot_count - 1] : &none;
    const uint64_t missing = archive_manifest_last_missing(m);
    uint64_t ms = snapshot->index >= missing ? snapshot->wall_ms : 0,
             mark_ms = reference_times(p->reference).mark_ms;
    for (size_t i = 0; i < m->segment_count && m->segments[i].first <= p->index; i++) {
        const struct archive_segment_ref *s = &m->segments[i];
        if (s->last > snapshot->index && s->last > missing && s->last_ms != 0)
            ms = s->last_ms > s->first_ms ? s->last_ms : 0;
    }
    if (ms != 0)
        return ms;
    return mark_ms != 0 ? mark_ms : p->env->wall_ms(p->env->user); /* old markers have no time */
}

static tc_err replay_to_second_mark(struct scrub_run *p, struct archive_manifest *m) {
    p->index = 0;
    scrub__fetch_vectors(p);
    if (p->index == 0)
        return TC_EUNAVAILABLE;
    archive_manifest_deinit(m);
    TC_TRY(scrub__wait_for_archive(p, m));
    TC_TRY(scrub__replay_log(p, m, p->index));
    if (reference_times(p->reference).write_ms == 0)
        reference_snapshot_time(p->reference, newest_write_ms(p, m));
    scrub__finish_reference(p);
    scrub__compare_vectors(p);
    return p->majority_agrees && scrub__is_clean(p, "reference") ? TC_OK : TC_ESTALE;
}

tc_err scrub__copy_replica(const struct scrub_run *from, struct archive_manifest *m,
                           struct scrub_run **ret_pass) {
    struct scrub_run *p = scrub__run_new(from->env, from->group_id);
    memcpy(p->replica, from->replica, sizeof p->replica);
    p->replica_count = from->replica_count;
    p->index = from->index;
    scrub__begin_reference(p, m);
    tc_err err = p->reference ? copy_rows(p) : TC_EUNAVAILABLE;
    if (err == TC_OK)
        err = replay_to_second_mark(p, m);
    if (err != TC_OK) {
        reference_free(scrub__run_end(p));
        return err;
    }
    *ret_pass = p;
    return TC_OK;
}
