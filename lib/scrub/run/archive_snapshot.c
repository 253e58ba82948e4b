#include "engine/archive/snapshot.h"

#include "scrub/run/archive_private.h"

#include <stdio.h>

struct snapshot_reader {
    struct scrub_run *p;
    bool feed; /* load the items into the reference replica */
    struct tc_buf object;
    struct tc_buf scratch;
};

static tc_err report_corrupt(struct snapshot_reader *r, const char *key, const char *what) {
    scrub__add_finding(r->p, "archive", key, "%s", what);
    return TC_ECORRUPT;
}

static tc_err feed_items(struct snapshot_reader *r, const char *key, struct tc_slice items) {
    struct tc_slice k, v;
    while (r->feed && archive_item_next(&items, &k, &v)) {
        tc_err err = reference_snapshot_item(r->p->reference, k, v);
        if (err == TC_ECORRUPT)
            return report_corrupt(r, key, reference_problem(r->p->reference));
        TC_TRY(err);
    }
    return TC_OK;
}

static tc_err read_part(struct snapshot_reader *r, const struct archive_snapshot *s,
                        uint32_t number, const struct archive_part_ref *ref) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct archive_part part;
    archive_part_key(s->group_id, s->index, number, key);
    TC_TRY(scrub__read_object(r->p, key, ref->crc, &r->object));
    if (archive_part_decode(tc_buf_slice(&r->object), &r->scratch, &part) != TC_OK)
        return report_corrupt(r, key, "the snapshot part's content is corrupt");
    if (part.group_id != s->group_id || part.index != s->index || part.part != number ||
        part.item_count != ref->item_count)
        return report_corrupt(r, key, "the snapshot part does not match the snapshot's index");
    return feed_items(r, key, part.items);
}

static tc_err read_parts(struct snapshot_reader *r, const struct archive_snapshot *s) {
    struct tc_slice rest = s->parts;
    struct archive_part_ref ref;
    for (uint32_t number = 0; archive_part_ref_next(&rest, &ref); number++) {
        TC_TRY(read_part(r, s, number, &ref));
        if (r->p->env->pace_ms && !r->p->env->pause(r->p->env->user, r->p->env->pace_ms))
            return TC_ECLOSED;
    }
    return TC_OK;
}

static tc_err finish_snapshot(struct snapshot_reader *r, const char *key,
                              const struct archive_snapshot *s) {
    struct paxos_mark at = {.index = s->index, .ballot = s->ballot, .chain = s->chain};
    struct btree_sums sums;
    if (!r->feed)
        return TC_OK;
    if (s->sums.len != sizeof sums.sum)
        return report_corrupt(r, key, "the snapshot has no content checksums");
    memcpy(sums.sum, s->sums.data, sizeof sums.sum);
    reference_snapshot_time(r->p->reference, s->wall_ms);
    tc_err err = reference_snapshot_end(r->p->reference, &at, &sums);
    return err == TC_ECORRUPT ? report_corrupt(r, key, reference_problem(r->p->reference)) : err;
}

static tc_err read_snapshot(struct snapshot_reader *r, uint64_t group_id,
                            const struct archive_snapshot_ref *ref) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf index = {0}; /* s points into this buffer while the parts are read */
    struct archive_snapshot s;
    archive_snapshot_key(group_id, ref->index, key);
    tc_err err = scrub__read_object(r->p, key, ref->crc, &index);
    if (err == TC_OK && (archive_snapshot_decode(tc_buf_slice(&index), &s) != TC_OK ||
                         s.group_id != group_id || s.index != ref->index || s.chain != ref->chain))
        err = report_corrupt(r, key, "the snapshot's index does not match its manifest entry");
    if (err == TC_OK)
        err = read_parts(r, &s);
    if (err == TC_OK)
        err = finish_snapshot(r, key, &s);
    tc_buf_deinit(&index);
    return err;
}

tc_err scrub__read_snapshot(struct scrub_run *p, uint64_t group_id,
                            const struct archive_snapshot_ref *ref, bool feed) {
    struct snapshot_reader r = {.p = p, .feed = feed};
    tc_err err = read_snapshot(&r, group_id, ref);
    tc_buf_deinit(&r.object);
    tc_buf_deinit(&r.scratch);
    return err;
}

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
    if (err != TC_OK && feed) {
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
        reference_mark(p->reference).index < m->base_index)
        scrub__rebuild_from_ancestors(p, m);
    if (p->reference && !archive_manifest_covers(m, reference_mark(p->reference).index, p->index)) {
        p->lacks_beginning = m->snapshot_count == 0;
        scrub__abandon_reference(
            p, "the start of the log is not archived and there is no intact snapshot");
    }
    return result;
}
