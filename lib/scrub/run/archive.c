#include "scrub/run/archive_private.h"

#include "base/alloc.h"
#include "base/crc32c.h"
#include "base/hash.h"
#include "base/minmax.h"
#include "base/mutant.h"
#include "engine/archive/trim.h"
#include "env/fs.h"

#include <inttypes.h>
#include <stdio.h>

#define CLEAN   TERCET__PB__SCRUB_STATE__SCRUB_CLEAN
#define DAMAGED TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED
#define NOT_RUN TERCET__PB__SCRUB_STATE__SCRUB_NOT_RUN

enum {
    LOAD_INTERVAL_MS_MAX = 800,
};

void scrub__abandon_reference(struct scrub_run *p, const char *why) {
    reference_free(p->reference);
    p->reference = NULL;
    scrub__set_check(p, "reference", NOT_RUN, "%s", why);
}

tc_err scrub__note_scratch_error(struct scrub_run *p, tc_err err) {
    if (err != TC_EFULL && err != TC_EIO && err != TC_ENOMEM)
        return err;
    p->scratch_err = err;
    if (p->env->on_scratch_error)
        p->env->on_scratch_error(p->env->user, err);
    return err;
}

void scrub__abandon_for_scratch_file(struct scrub_run *p, tc_err err) {
    char why[TC_FS_PATH_MAX];
    (void)snprintf(why, sizeof why, "cannot use a scratch file in %s: %s", p->env->dir,
                   tc_err_text(err));
    p->scratch_err = scrub__note_scratch_error(p, err);
    scrub__abandon_reference(p, why);
}

tc_err scrub__read_object(struct scrub_run *p, const char *key, uint32_t crc,
                          struct tc_buf *object) {
    tc_buf_clear(object);
    tc_err err = objstore_get(p->env->store, key, object);
    if (err == TC_ENOTFOUND)
        scrub__add_finding(p, "archive", key, "the object is missing");
    else if (err == TC_ECORRUPT)
        scrub__add_finding(p, "archive", key, "the object fails its checksum");
    else if (err == TC_OK && tc_crc32c(0, object->data, object->len) != crc) {
        scrub__add_finding(p, "archive", key,
                           "the object does not match its checksum in the manifest");
        err = TC_ECORRUPT;
    }
    if (err == TC_OK && p->env->on_read && !p->env->on_read(p->env->user, object->len))
        return TC_ECLOSED;
    return err == TC_ENOTFOUND ? TC_ECORRUPT : err;
}

tc_err scrub__load_manifest(const struct scrub_run *p, uint64_t group_id,
                            struct archive_manifest *ret_manifest) {
    return archive_log_load(p->env->store, p->env->tails, group_id, ret_manifest);
}

static uint64_t last_archived_index(const struct archive_manifest *m) {
    uint64_t chain = 0;
    return archive_manifest_last(m, &chain);
}

static void report_lag(const struct scrub_run *p, const struct archive_manifest *m, tc_err err) {
    if (err == TC_OK)
        scrub__report_wait(p, p->env->archive_wait_ms,
                           "the archive to reach index %" PRIu64 " (it has %" PRIu64 ")", p->index,
                           last_archived_index(m));
    else
        scrub__report_wait(p, p->env->archive_wait_ms,
                           "the archive to reach index %" PRIu64
                           " (nothing is archived for this group yet)",
                           p->index);
}

/* Query the nodes of the group's storage replicas, and apply scrub__has_ended to their reports. */
static bool replicas_are_gone(const struct scrub_run *p) {
    const char *addrs[SCRUB_REPLICAS_MAX];
    size_t count = 0;
    struct scrub_nodes nodes;
    for (size_t i = 0; i < p->replica_count; i++)
        if (p->replica[i].addr)
            addrs[count++] = p->replica[i].addr;
    scrub_nodes_query(p->env, addrs, count, &nodes);
    const bool gone = scrub__has_ended(&nodes, p->group_id);
    scrub_nodes_deinit(&nodes);
    return gone;
}

tc_err scrub__wait_for_archive(struct scrub_run *p, struct archive_manifest *m) {
    uint32_t load_ms = 0; /* each load costs two listings, so the loads become rarer */
    tc_err err = TC_OK;
    for (uint32_t waited_ms = 0;; waited_ms += SCRUB_POLL_MS) {
        if (waited_ms >= min_u64(load_ms, p->env->archive_wait_ms)) {
            archive_manifest_deinit(m);
            err = scrub__load_manifest(p, p->group_id, m);
            load_ms = waited_ms + (uint32_t)min_u64(waited_ms, LOAD_INTERVAL_MS_MAX);
        }
        bool covers = err == TC_OK && last_archived_index(m) >= p->index;
        bool lags = err == TC_ENOTFOUND || (err == TC_OK && !covers);
        bool has_marker = p->index != 0 || TC_MUTANT("scrub-waits-for-ended-group");
        bool waits = lags && has_marker && waited_ms < p->env->archive_wait_ms;
        if (waits && scrub__is_deletion_check_due(waited_ms) && replicas_are_gone(p)) {
            p->replica_moved = true;
            waits = false;
        }
        if (waits && waited_ms == 0)
            report_lag(p, m, err);
        if (!waits || !p->env->pause(p->env->user, SCRUB_POLL_MS)) {
            scrub__report_wait_end(p);
            return err;
        }
    }
}

static bool segment_matches_ref(const struct archive_segment *s,
                                const struct archive_segment_ref *ref, uint64_t group_id) {
    return s->group_id == group_id && s->first == ref->first && s->last == ref->last &&
           s->chain_before == ref->chain_before && s->chain_after == ref->chain_after;
}

/* Apply those entries of an intact segment that the reference replica still needs. */
static void apply_segment(struct scrub_run *p, const char *key, const struct archive_segment *s,
                          uint64_t last) {
    struct tc_slice rest = s->entries;
    struct archive_entry e;
    while (archive_entry_next(&rest, &e)) {
        p->out->archive_entries++;
        if (p->reference == NULL || e.index <= reference_mark(p->reference).index || e.index > last)
            continue;
        const struct paxos_entry entry = archive_entry_header(&e);
        tc_err err = reference_apply(p->reference, &entry, e.body);
        if (err == TC_ECORRUPT)
            scrub__add_finding(p, "archive", key, "%s", reference_problem(p->reference));
        if (err == TC_ECORRUPT || err == TC_EUNSUPPORTED)
            scrub__abandon_reference(p, reference_problem(p->reference));
        else if (err != TC_OK)
            scrub__abandon_for_scratch_file(p, err);
    }
}

tc_err scrub__load_segment(struct scrub_run *p, const struct archive_manifest *m,
                           const struct archive_segment_ref *ref,
                           struct archive_segment *ret_segment) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    if (archive_tail_segment(m, ref, ret_segment))
        return TC_OK;
    archive_segment_key(m->group_id, ref->first, ref->last, ref->chain_after, key);
    TC_TRY(scrub__read_object(p, key, ref->crc, &p->object));
    tc_err err = archive_segment_decode(tc_buf_slice(&p->object), &p->scratch, ret_segment);
    if (err == TC_OK && segment_matches_ref(ret_segment, ref, m->group_id))
        return TC_OK;
    scrub__add_finding(p, "archive", key, "%s",
                       err != TC_OK ? "the segment's content is corrupt"
                                    : "the segment does not match its manifest entry");
    return TC_ECORRUPT;
}

tc_err scrub__apply_segment(struct scrub_run *p, const struct archive_manifest *m,
                            const struct archive_segment_ref *ref, uint64_t last) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct archive_segment s;
    TC_TRY(scrub__load_segment(p, m, ref, &s));
    archive_segment_key(m->group_id, ref->first, ref->last, ref->chain_after, key);
    apply_segment(p, key, &s, last);
    return TC_OK;
}

static bool feeds_reference(const struct scrub_run *p, const struct archive_segment_ref *s) {
    return p->reference && s->first <= p->index && s->last > reference_mark(p->reference).index;
}

/* Read the segments that the reference needs, and those that were not verified recently. */
static tc_err read_segments(struct scrub_run *p, const struct archive_manifest *m) {
    tc_err result = TC_OK;
    for (size_t i = 0; i < m->segment_count; i++) {
        const struct archive_segment_ref *s = &m->segments[i];
        if (!feeds_reference(p, s) && s->last <= p->known.log)
            continue;
        tc_err err = scrub__apply_segment(p, m, s, p->index);
        if (err == TC_ECORRUPT)
            scrub__damage_add(p, &(struct archive_garbage){
                                     .first = s->first, .last = s->last, .chain = s->chain_after});
        if (err != TC_OK && feeds_reference(p, s))
            scrub__abandon_reference(p, "a required log segment cannot be read");
        if (err != TC_OK && err != TC_ECORRUPT)
            result = err;
        if (p->env->pace_ms && !p->env->pause(p->env->user, p->env->pace_ms))
            result = TC_ECLOSED;
        if (result == TC_ECLOSED)
            break;
    }
    return result;
}

void scrub__begin_reference(struct scrub_run *p, const struct archive_manifest *m) {
    char path[TC_FS_PATH_MAX];
    struct reference_opts opts = {.group_id = p->group_id};
    if (p->index == 0) {
        scrub__abandon_reference(p, "no scrub marker could be logged");
        return;
    }
    if (last_archived_index(m) < p->index) {
        (void)snprintf(path, sizeof path,
                       "the log is archived up to index %" PRIu64
                       ", but the scrub marker is at index %" PRIu64,
                       last_archived_index(m), p->index);
        scrub__abandon_reference(p, path);
        return;
    }
    (void)snprintf(path, sizeof path, "%s/reference-%" PRIu64, p->env->dir, p->group_id);
    tc_err err = reference_new(p->env->fs, path, &opts, &p->reference);
    if (err != TC_OK) {
        scrub__abandon_for_scratch_file(p, err);
        return;
    }
    reference_keep_hashes(p->reference, p->compares);
    if (p->compares)
        reference_check_changes(p->reference);
}

/* The items are correct even if this check fails, so it stops neither snapshots nor trimming. */
static tc_err check_changes(struct scrub_run *p) {
    struct reference_span wrong;
    TC_TRY(reference_wrong_changes(p->reference, &wrong));
    if (wrong.first == 0)
        return TC_OK;
    scrub__add_finding(p, "changes", "log",
                       "entries %" PRIu64 " to %" PRIu64 " of group %" PRIu64
                       " have a missing or wrong stream record; resynchronize the table's "
                       "consumers and report this bug",
                       wrong.first, wrong.last, wrong.group_id);
    scrub__set_check(p, "changes", DAMAGED, "the stream records do not match the items");
    return TC_OK;
}

void scrub__finish_reference(struct scrub_run *p) {
    if (p->reference == NULL)
        return;
    if (reference_mark(p->reference).index != p->index) {
        scrub__abandon_reference(p, "the archived log does not reach the scrub marker");
        return;
    }
    struct reference_totals totals;
    tc_err err = reference_totals(p->reference, &totals);
    if (err == TC_OK)
        err = check_changes(p);
    if (err != TC_OK) {
        scrub__abandon_for_scratch_file(p, err);
        return;
    }
    p->reference_copy.sums = totals.sums;
    p->reference_copy.item_count = totals.item_count;
    p->reference_copy.chain = reference_mark(p->reference).chain;
}

static void set_archive_check(struct scrub_run *p, const struct archive_manifest *m, tc_err err) {
    size_t count = scrub__count_findings(p, "archive");
    if (count > 0)
        scrub__set_check(p, "archive", DAMAGED, "%zu findings", count);
    else if (err != TC_OK)
        scrub__set_check(p, "archive", NOT_RUN, "failed to read part of the archive: %s",
                         tc_err_text(err));
    else
        scrub__set_check(p, "archive", CLEAN, "%zu segments, %zu snapshots, up to index %" PRIu64,
                         m->segment_count, m->snapshot_count, p->out->archive_index);
}

void scrub__report_archive(struct scrub_run *p, const struct archive_manifest *m) {
    if (p->out->archive == NULL) {
        p->out->archive = tc_calloc(1, sizeof *p->out->archive);
        tercet__pb__scrub_archive__init(p->out->archive);
    }
    Tercet__Pb__ScrubArchive *a = p->out->archive;
    a->segments = m->segment_count;
    a->snapshots = m->snapshot_count;
    a->waste = m->waste_count;
    a->restorable_ms = archive_trim_restorable_ms(m);
    a->segment_bytes = a->snapshot_bytes = 0;
    for (size_t i = 0; i < m->snapshot_count; i++) {
        a->snapshot_bytes += m->snapshots[i].bytes;
        a->last_ms = m->snapshots[i].wall_ms;
    }
    for (size_t i = 0; i < m->segment_count; i++) {
        a->segment_bytes += m->segments[i].bytes;
        a->last_ms = m->segments[i].last_ms > a->last_ms ? m->segments[i].last_ms : a->last_ms;
    }
}

void scrub__report_archive_problem(struct scrub_run *p, const char *why) {
    if (p->out->archive == NULL || p->out->archive->problem[0])
        return;
    p->out->archive->problem = tc_strdup(why);
}

/* Record what was verified. Damaged or unreadable objects are read again by the next run. */
static void record_verified(const struct scrub_run *p, const struct archive_manifest *m,
                            tc_err err) {
    struct scrub_verified_prefix all = {.log = last_archived_index(m),
                                        .since_ms = p->known.since_ms};
    const struct scrub_verified_prefix nothing = {0};
    if (m->tail.len > 0) /* the bundled tail will become a segment, which must be verified too */
        all.log = m->segments[m->segment_count - 1].first - 1;
    if (m->snapshot_count > 0)
        all.snapshot = m->snapshots[m->snapshot_count - 1].index;
    if (all.since_ms == 0)
        all.since_ms = p->env->wall_ms(p->env->user);
    if (scrub__count_findings(p, "archive") > 0)
        scrub__set_verified(p, &nothing);
    else if (err == TC_OK)
        scrub__set_verified(p, &all);
}

/* Add a finding if the group's log has a gap that an unreadable bundle explains. */
static void check_for_lost_bundle(struct scrub_run *p, const struct archive_manifest *m) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    const struct archive_tails *t = p->env->tails;
    const struct archive_tail *tail = t ? archive_tails_find(t, p->group_id) : NULL;
    if (tail == NULL || t->damaged == 0 || tail->run.first <= last_archived_index(m) + 1)
        return;
    archive_bundle_key(t->damaged, key);
    scrub__add_finding(p, "archive", key, "the bundle is missing or damaged");
}

static void verify_archive(struct scrub_run *p, const struct archive_manifest *m) {
    p->out->archive_index = last_archived_index(m);
    struct tc_buf hole = {0};
    if (archive_manifest_check(m, &hole) != TC_OK)
        scrub__add_finding(p, "archive", "manifest", "%.*s", TC_SLICE_ARGS(tc_buf_slice(&hole)));
    tc_buf_deinit(&hole);
    check_for_lost_bundle(p, m);
    p->known = scrub__get_verified(p);
    scrub__report_archive(p, m);
    scrub__begin_reference(p, m);
    tc_err err = scrub__check_snapshots(p, m);
    p->snapshot_is_due = scrub__snapshot_is_due(p, m);
    if (p->reference)
        reference_keep_hashes(p->reference, p->compares && !p->snapshot_is_due);
    tc_err segments = err == TC_ECLOSED ? err : read_segments(p, m);
    scrub__finish_reference(p);
    err = err != TC_OK ? err : segments;
    if (err == TC_OK && m->snapshot_count > 0)
        p->read_snapshot = m->snapshots[m->snapshot_count - 1].index;
    record_verified(p, m, err);
    set_archive_check(p, m, err);
}

/* Changes only when a snapshot is added or the archive is trimmed, which only scrubbers do. */
static uint64_t maintenance_digest(const struct archive_manifest *m) {
    uint64_t digest = tc_hash64(tc_slice(m->cuts, m->cut_count * sizeof *m->cuts), 0);
    for (size_t i = 0; i < m->snapshot_count; i++)
        digest = tc_hash64(tc_slice(&m->snapshots[i].index, sizeof(uint64_t)), digest);
    return digest;
}

/* Objects that seem to be missing may have been replaced and deleted since `m` was loaded. That
 * must also be assumed if the object store does not respond. */
static bool was_overtaken(const struct scrub_run *p, const struct archive_manifest *m) {
    struct archive_manifest now = {0};
    const tc_err err = archive_manifest_load(p->env->store, p->group_id, &now);
    bool changed = err == TC_OK ? maintenance_digest(&now) != maintenance_digest(m)
                                : err != TC_ENOTFOUND && err != TC_ECORRUPT;
    archive_manifest_deinit(&now);
    return changed && !TC_MUTANT("scrub-reports-trimmed-objects");
}

void scrub__check_archive(struct scrub_run *p) {
    if (p->env->store == NULL) {
        scrub__set_check(p, "archive", NOT_RUN, "no archive is configured");
        scrub__set_check(p, "reference", NOT_RUN, "no archive is configured");
        return;
    }
    struct archive_manifest m = {0};
    tc_err err = scrub__wait_for_archive(p, &m);
    if (err == TC_OK) {
        verify_archive(p, &m);
        p->was_overtaken = p->compares && p->archive_findings > 0 && was_overtaken(p, &m);
    } else if (err == TC_ECORRUPT) {
        scrub__add_finding(p, "archive", "manifest", "the newest manifest is damaged");
        scrub__set_check(p, "archive", DAMAGED, "the newest manifest is damaged");
        scrub__set_check(p, "reference", NOT_RUN, "the newest manifest is damaged");
    } else {
        const char *why = err == TC_ENOTFOUND ? "nothing is archived yet"
                                              : objstore_error_text(p->env->store, err);
        scrub__set_check(p, "archive", NOT_RUN, "%s", why);
        scrub__set_check(p, "reference", NOT_RUN, "%s", why);
    }
    archive_manifest_deinit(&m);
}
