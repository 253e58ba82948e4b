/* Writes a group's next snapshot to the archive, from a reference that was just found equal to the
 * replicas. The parts are written first, then the index that lists them, then the manifest that
 * lists the index. A crash in between leaves only unreferenced objects.
 *
 * The reference has only hashes for the rows of the previous snapshot, so their values are read
 * from that snapshot again. What is written is summed independently, and the snapshot is listed
 * only if those sums are the ones that the replicas reported. */
#include "engine/archive/snapshot.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "engine/archive/trim.h"
#include "scrub/run/archive_private.h"
#include "scrub/run/timeline.h"

#include <stdio.h>

enum {
    PART_BYTES = 8 * 1024 * 1024, /* a new part begins when the current one reaches this size */
    /* Minimum counted size: a small segment also costs requests and a manifest entry. */
    SEGMENT_BYTES_MIN = 64 * 1024,
    TRIES_MAX = 10,
};

static_assert(PART_BYTES + 2 * ARCHIVE_KEY_BYTES_MAX + BTREE_VALUE_BYTES_MAX <=
                  ARCHIVE_PART_BYTES_MAX,
              "a part has room for the row that completes it");

struct snapshot_writer {
    struct scrub_run *p;
    struct scrub_run *reported;         /* the run whose result the operator sees */
    uint32_t part;                      /* number of the current part */
    uint64_t part_items;                /* items in the current part */
    struct tc_buf items;                /* the encoded items of the current part */
    struct tc_buf first;                /* first key of the current part */
    struct tc_buf object;               /* scratch */
    struct tc_buf parts;                /* encoded references to the completed parts */
    uint64_t bytes;                     /* total size of the completed parts */
    struct reference_totals totals;     /* of the items so far */
    struct scrub__snapshot_reader base; /* the previous snapshot */
};

/* ---- deciding when a snapshot is due */

/* A group created by a split or merge is due immediately, because until its first snapshot every
 * rebuild must read the archives of all its ancestors. */
bool scrub__snapshot_is_due(const struct scrub_run *p, const struct archive_manifest *m) {
    const struct archive_snapshot_ref *newest =
        m->snapshot_count ? &m->snapshots[m->snapshot_count - 1] : NULL;
    uint64_t log_bytes = 0, from = newest ? newest->index : 0;
    if (p->env->snapshot_bytes == 0)
        return false;
    if (newest == NULL && m->parent_group_id != 0)
        return true;
    if (from < p->index && scrub__damage_has_snapshot(p, from))
        return true;
    for (size_t i = m->segment_count; i-- > 0 && m->segments[i].last > from;)
        log_bytes +=
            m->segments[i].bytes > SEGMENT_BYTES_MIN ? m->segments[i].bytes : SEGMENT_BYTES_MIN;
    return from < p->index && log_bytes >= p->env->snapshot_bytes &&
           (newest == NULL || log_bytes >= newest->bytes);
}

/* ---- writing the objects */

static tc_err put_part(struct snapshot_writer *w) {
    struct scrub_run *p = w->p;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    const struct archive_part part = {.group_id = p->group_id,
                                      .index = p->index,
                                      .part = w->part,
                                      .item_count = w->part_items,
                                      .items = tc_buf_slice(&w->items)};
    tc_buf_clear(&w->object);
    TC_TRY(archive_part_encode(&part, /* compress= */ true, &w->object));
    archive_part_key(p->group_id, p->index, w->part, key);
    TC_TRY(objstore_put(p->env->store, key, tc_buf_slice(&w->object)));
    const struct archive_part_ref ref = {.first_key = tc_buf_slice(&w->first),
                                         .item_count = w->part_items,
                                         .bytes = w->object.len,
                                         .crc = tc_crc32c(0, w->object.data, w->object.len)};
    archive_part_ref_encode(&ref, &w->parts);
    w->part++;
    w->bytes += w->object.len;
    w->part_items = 0;
    tc_buf_clear(&w->items);
    tc_buf_clear(&w->first);
    return p->env->pause(p->env->user, p->env->pace_ms) ? TC_OK : TC_ECLOSED;
}

/* Keys are requested in ascending order, so the previous snapshot is read once. */
static tc_err find_in_base(void *user, struct tc_slice key, struct tc_slice *ret_value) {
    struct snapshot_writer *w = user;
    struct tc_slice found = TC_SLICE_EMPTY;
    tc_err err = w->base.p ? TC_OK : TC_EEND;
    while (err == TC_OK && tc_slice_cmp(found, key) < 0)
        err = scrub__snapshot_next(&w->base, &found, ret_value);
    return err == TC_EEND || (err == TC_OK && !tc_slice_eq(found, key)) ? TC_ECORRUPT : err;
}

static tc_err add_item(void *user, struct tc_slice key, struct tc_slice value) {
    struct snapshot_writer *w = user;
    if (key.len > ARCHIVE_SHORT_KEY_BYTES_MAX &&
        (w->p->env->short_keys_only || TC_MUTANT("snapshot-rejects-long-keys"))) {
        scrub__report_archive_problem(w->reported, "a row key of more than 4096 bytes needs format "
                                                   "level 4: run tercet upgrade finalize");
        return TC_ELIMIT;
    }
    const struct btree_item_hash hash = btree_item_hash(key, value);
    btree_sums_add(&w->totals.sums, &hash);
    w->totals.item_count++;
    if (w->part_items++ == 0)
        tc_buf_append_slice(&w->first, key);
    archive_item_encode(key, value, &w->items);
    return w->items.len >= PART_BYTES ? put_part(w) : TC_OK;
}

static bool equals_replicas(const struct snapshot_writer *w) {
    const struct compare_copy *verified = &w->p->reference_copy;
    return w->totals.item_count == verified->item_count &&
           memcmp(&w->totals.sums, &verified->sums, sizeof verified->sums) == 0;
}

static tc_err put_parts(struct snapshot_writer *w) {
    TC_TRY(reference_rows_completed(w->p->reference, find_in_base, add_item, w));
    if (!equals_replicas(w) && !TC_MUTANT("snapshot-written-unverified"))
        return TC_ECORRUPT;
    return w->part_items > 0 || w->part == 0 ? put_part(w) : TC_OK;
}

static tc_err put_index(struct snapshot_writer *w, const struct archive_manifest *m,
                        struct archive_snapshot_ref *ret_ref) {
    struct scrub_run *p = w->p;
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    const struct paxos_mark at = reference_mark(p->reference);
    const struct btree_sums *sums = &p->reference_copy.sums;
    const uint64_t inherited = p->replica[0].info ? p->replica[0].info->inherited_generation : 0;
    const struct archive_snapshot s = {.group_id = p->group_id,
                                       .table_id = m->table_id,
                                       .index = at.index,
                                       .ballot = at.ballot,
                                       .chain = at.chain,
                                       .wall_ms = reference_times(p->reference).write_ms,
                                       .item_count = w->totals.item_count,
                                       .config =
                                           tc_slice(&inherited, inherited ? sizeof inherited : 0),
                                       .sums = tc_slice(sums->sum, sizeof sums->sum),
                                       .part_count = w->part,
                                       .parts = tc_buf_slice(&w->parts)};
    tc_buf_clear(&w->object);
    TC_TRY(archive_snapshot_encode(&s, &w->object));
    archive_snapshot_key(p->group_id, at.index, key);
    TC_TRY(objstore_put(p->env->store, key, tc_buf_slice(&w->object)));
    *ret_ref = (struct archive_snapshot_ref){
        .index = at.index,
        .ballot = at.ballot,
        .chain = at.chain,
        .wall_ms = s.wall_ms,
        .key_count = w->totals.item_count,
        .bytes = w->bytes,
        .part_count = w->part,
        .crc = tc_crc32c(0, w->object.data, w->object.len),
    };
    return TC_OK;
}

static tc_err put_objects(struct scrub_run *p, struct scrub_run *reported,
                          const struct archive_manifest *m, struct archive_snapshot_ref *ret_ref) {
    struct snapshot_writer w = {.p = p, .reported = reported};
    /* The checks are complete, so findings of the second read go to a run that is discarded. */
    struct scrub_run *reread = scrub__run_new(p->env, p->group_id);
    tc_err err =
        p->base.index != 0 ? scrub__snapshot_open(&w.base, reread, p->group_id, &p->base) : TC_OK;
    if (err == TC_OK)
        err = put_parts(&w);
    if (err == TC_OK)
        err = put_index(&w, m, ret_ref);
    scrub__snapshot_close(&w.base);
    reference_free(scrub__run_end(reread));
    tc_buf_deinit(&w.items);
    tc_buf_deinit(&w.first);
    tc_buf_deinit(&w.object);
    tc_buf_deinit(&w.parts);
    return err;
}

/* ---- updating the manifest */

/* A recovery may have replaced the log since the scrub marker. The manifest itself detects that
 * only at the end of a segment. */
static tc_err check_timeline(const struct scrub_run *p, const struct archive_snapshot_ref *ref,
                             const struct archive_manifest *m) {
    uint64_t chain = 0;
    TC_TRY(scrub__archived_chain_at(p->env->store, m, ref->index, &chain));
    return chain == ref->chain ? TC_OK : TC_ESTALE;
}

/* Add the snapshot to the manifest, retrying if the archiver updates the manifest concurrently. On
 * return, m is the newest manifest. */
static tc_err add_to_manifest(struct scrub_run *p, const struct archive_snapshot_ref *ref,
                              struct archive_manifest *m) {
    tc_err err = TC_EEXISTS;
    for (int tries = 0; err == TC_EEXISTS && tries < TRIES_MAX; tries++) {
        archive_manifest_deinit(m);
        TC_TRY(scrub__load_manifest(p, p->group_id, m));
        if (archive_trim_is_garbage(m, &(struct archive_garbage){.first = ref->index, .parts = 1}))
            return TC_ESTALE; /* another scrubber has marked the unfinished snapshot as garbage */
        TC_TRY(archive_manifest_add_snapshot(m, ref));
        TC_TRY(check_timeline(p, ref, m));
        TC_TRY(archive_tail_store_segment(p->env->store, m, /* compress= */ true));
        err = archive_manifest_store(p->env->store, m);
    }
    return err;
}

/* ---- choosing the source */

/* Store the reference of `source` as a snapshot, and record it in p's result. */
static tc_err store_snapshot(struct scrub_run *p, struct scrub_run *source,
                             struct archive_manifest *m) {
    struct archive_snapshot_ref ref;
    TC_ASSERT(reference_mark(source->reference).index == source->index);
    TC_ASSERT(source->majority_agrees && scrub__is_clean(source, "reference"));
    TC_TRY(put_objects(source, p, m, &ref));
    TC_TRY(add_to_manifest(source, &ref, m));
    scrub__report_archive(p, m);
    p->out->archive->written_bytes = ref.bytes;
    return TC_OK;
}

/* Without this snapshot, every later restore point would depend on what the archive has lost. */
static tc_err snapshot_replicas(struct scrub_run *p, struct archive_manifest *m) {
    struct scrub_run *copy = NULL;
    TC_TRY(scrub__load_manifest(p, p->group_id, m));
    tc_err err = scrub__copy_replica(p, m, &copy);
    if (err != TC_OK) {
        char why[128];
        (void)snprintf(why, sizeof why, "failed to take a snapshot from the replicas: %s",
                       tc_err_text(err));
        if (err != TC_ECLOSED)
            scrub__report_archive_problem(p, why);
        return err;
    }
    TC_PROBE("scrubber: a snapshot was taken from the replicas");
    err = reference_is_sealed(copy->reference) ? TC_OK : store_snapshot(p, copy, m);
    reference_free(scrub__run_end(copy));
    return err;
}

/* A node of an older release does not set the flag, and may be unable to send its rows. */
static bool is_canary_everywhere(const struct scrub_run *p) {
    for (size_t i = 0; i < p->replica_count; i++)
        if (p->replica[i].info == NULL || !p->replica[i].info->is_canary)
            return false;
    return true;
}

/* The small tables of the canaries always use the replicas, so that a fault in that path shows
 * before a disaster needs it. */
static tc_err snapshot_if_due(struct scrub_run *p, struct archive_manifest *m) {
    TC_TRY(scrub__load_manifest(p, p->group_id, m));
    scrub__report_archive(p, m);
    if (!p->snapshot_is_due || !scrub__snapshot_is_due(p, m))
        return TC_OK;
    if (!is_canary_everywhere(p))
        return store_snapshot(p, p, m);
    archive_manifest_deinit(m);
    return snapshot_replicas(p, m);
}

void scrub__write_snapshot(struct scrub_run *p) {
    struct archive_manifest m = {0};
    tc_err err = TC_OK;
    if (p->env->snapshot_bytes == 0 || !p->majority_agrees)
        return;
    if (p->reference == NULL && (p->archive_findings > 0 || p->lacks_beginning))
        err = snapshot_replicas(p, &m);
    else if (p->reference && !reference_is_sealed(p->reference) && scrub__is_clean(p, "vectors"))
        err = snapshot_if_due(p, &m);
    const bool superseded = /* another scrubber has listed a newer snapshot meanwhile */
        err == TC_ESTALE && m.snapshot_count > 0 &&
        m.snapshots[m.snapshot_count - 1].index > p->index;
    if (err != TC_OK && err != TC_ECLOSED && !superseded)
        scrub__report_archive_problem(p, objstore_error_text(p->env->store, err));
    archive_manifest_deinit(&m);
}
