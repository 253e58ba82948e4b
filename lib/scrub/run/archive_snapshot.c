/* Reads and verifies the snapshots in a group's archive. */
#include "scrub/run/archive_private.h"

/* ---- reading part by part */

static tc_err report_corrupt(const struct scrub__snapshot_reader *r, const char *what) {
    scrub__add_finding(r->p, "archive", r->key, "%s", what);
    return TC_ECORRUPT;
}

tc_err scrub__snapshot_open(struct scrub__snapshot_reader *r, struct scrub_run *p,
                            uint64_t group_id, const struct archive_snapshot_ref *ref) {
    const struct archive_snapshot *s = &r->snapshot;
    *r = (struct scrub__snapshot_reader){.p = p};
    archive_snapshot_key(group_id, ref->index, r->key);
    TC_TRY(scrub__read_object(p, r->key, ref->crc, &r->index));
    if (archive_snapshot_decode(tc_buf_slice(&r->index), &r->snapshot) != TC_OK ||
        s->group_id != group_id || s->index != ref->index || s->chain != ref->chain)
        return report_corrupt(r, "the snapshot's index does not match its manifest entry");
    r->parts = s->parts;
    return TC_OK;
}

static tc_err read_next_part(struct scrub__snapshot_reader *r) {
    const struct scrub_env *env = r->p->env;
    const struct archive_snapshot *s = &r->snapshot;
    struct archive_part_ref ref;
    struct archive_part part;
    if (r->part_count > 0 && env->pace_ms && !env->pause(env->user, env->pace_ms))
        return TC_ECLOSED;
    if (!archive_part_ref_next(&r->parts, &ref))
        return TC_EEND;
    archive_part_key(s->group_id, s->index, r->part_count, r->key);
    TC_TRY(scrub__read_object(r->p, r->key, ref.crc, &r->object));
    if (archive_part_decode(tc_buf_slice(&r->object), &r->scratch, &part) != TC_OK)
        return report_corrupt(r, "the snapshot part's content is corrupt");
    if (part.group_id != s->group_id || part.index != s->index || part.part != r->part_count ||
        part.item_count != ref.item_count)
        return report_corrupt(r, "the snapshot part does not match the snapshot's index");
    r->part_count++;
    r->items = part.items;
    return TC_OK;
}

tc_err scrub__snapshot_next(struct scrub__snapshot_reader *r, struct tc_slice *ret_key,
                            struct tc_slice *ret_item) {
    while (!archive_item_next(&r->items, ret_key, ret_item))
        TC_TRY(read_next_part(r));
    return TC_OK;
}

void scrub__snapshot_close(struct scrub__snapshot_reader *r) {
    tc_buf_deinit(&r->index);
    tc_buf_deinit(&r->object);
    tc_buf_deinit(&r->scratch);
}

/* ---- loading a snapshot into the reference replica */

static tc_err report_if_rejected(const struct scrub__snapshot_reader *r, tc_err err) {
    return err == TC_ECORRUPT ? report_corrupt(r, reference_problem(r->p->reference))
                              : scrub__note_scratch_error(r->p, err);
}

static tc_err finish_snapshot(struct scrub__snapshot_reader *r) {
    const struct archive_snapshot *s = &r->snapshot;
    struct paxos_mark at = {.index = s->index, .ballot = s->ballot, .chain = s->chain};
    struct btree_sums sums;
    archive_snapshot_key(s->group_id, s->index, r->key);
    if (s->sums.len != sizeof sums.sum)
        return report_corrupt(r, "the snapshot has no content checksums");
    memcpy(sums.sum, s->sums.data, sizeof sums.sum);
    reference_snapshot_time(r->p->reference, s->wall_ms);
    return report_if_rejected(r, reference_snapshot_end(r->p->reference, &at, &sums));
}

tc_err scrub__read_snapshot(struct scrub_run *p, uint64_t group_id,
                            const struct archive_snapshot_ref *ref, bool feed) {
    struct scrub__snapshot_reader r;
    struct tc_slice key, item;
    tc_err err = scrub__snapshot_open(&r, p, group_id, ref);
    while (err == TC_OK && (err = scrub__snapshot_next(&r, &key, &item)) == TC_OK)
        if (feed)
            err = report_if_rejected(&r, reference_snapshot_item(p->reference, key, item));
    if (err == TC_EEND)
        err = feed ? finish_snapshot(&r) : TC_OK;
    scrub__snapshot_close(&r);
    return err;
}

/* ---- checking all snapshots */

/* Verify one snapshot. If loading it into the reference fails midway, reset the reference. */
static tc_err check_snapshot(struct scrub_run *p, const struct archive_manifest *m,
                             const struct archive_snapshot_ref *ref) {
    bool feed = p->reference && reference_mark(p->reference).index == 0 && ref->index <= p->index &&
                archive_manifest_covers(m, ref->index, p->index);
    if (!feed && ref->index <= p->known.snapshot)
        return TC_OK;
    tc_err err = scrub__read_snapshot(p, p->group_id, ref, feed);
    if (err == TC_ECORRUPT)
        scrub__damage_add(p, &(struct archive_garbage){.first = ref->index, .parts = 1});
    if (err == TC_OK && feed)
        p->base = *ref;
    if (feed && p->scratch_err != TC_OK) {
        scrub__abandon_for_scratch_file(p, p->scratch_err);
    } else if (err != TC_OK && feed) {
        reference_free(p->reference);
        p->reference = NULL;
        scrub__begin_reference(p, m);
    }
    return err;
}

tc_err scrub__check_snapshots(struct scrub_run *p, const struct archive_manifest *m) {
    tc_err result = TC_OK;
    for (size_t i = m->snapshot_count; i-- > 0 && result != TC_ECLOSED;) {
        tc_err err = check_snapshot(p, m, &m->snapshots[i]);
        if (err != TC_OK && err != TC_ECORRUPT)
            result = err;
    }
    if (p->reference && m->parent_group_id != 0 &&
        archive_manifest_covers(m, m->base_index, p->index) &&
        reference_mark(p->reference).index < m->base_index)
        scrub__rebuild_from_ancestors(p, m);
    if (p->reference && !archive_manifest_covers(m, reference_mark(p->reference).index, p->index)) {
        p->lacks_beginning = archive_manifest_needs_snapshot(m);
        scrub__abandon_reference(
            p, "the start of the log is not archived and there is no intact snapshot");
    }
    return result;
}
