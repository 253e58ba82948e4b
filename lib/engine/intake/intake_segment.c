/* Archives new entries: first the segment object, then the manifest that lists it. */
#include "engine/intake/intake_private.h"

#include "base/crc32c.h"
#include "core/cluster/format_levels.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    RACES_MAX = 4, /* retries of one manifest update */
};

static tc_err put_object(struct intake *in, struct intake_group *g, const struct archive_segment *s,
                         struct archive_segment_ref *ref) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf object = {0};
    tc_err err = archive_segment_encode(s, in->compress, &object);
    if (err == TC_OK) {
        ref->bytes = object.len;
        ref->crc = tc_crc32c(0, object.data, object.len);
        archive_segment_key(g->group_id, s->first, s->last, s->chain_after, key);
        err = objstore_put(in->store, key, tc_buf_slice(&object));
    }
    if (err == TC_OK)
        in->counters.segment_bytes += object.len;
    tc_buf_deinit(&object);
    return err == TC_EEXISTS ? intake__compare_existing(in, g, s, ref) : err;
}

static struct archive_segment_ref make_segment_ref(const struct archive_segment *s) {
    struct archive_segment_ref ref = {
        .first = s->first,
        .last = s->last,
        .chain_before = s->chain_before,
        .chain_after = s->chain_after,
        .first_ms = s->first_ms,
        .last_ms = s->last_ms,
    };
    struct tc_slice rest = s->entries;
    struct archive_entry e;
    while (archive_entry_next(&rest, &e)) {
        if (ref.first_ballot == 0)
            ref.first_ballot = e.ballot;
        ref.last_ballot = e.ballot;
    }
    return ref;
}

tc_err intake__put_segment(struct intake *in, struct intake_group *g,
                           const struct archive_segment *s, struct archive_segment_ref *ret_ref) {
    struct archive_segment_ref ref = make_segment_ref(s);
    TC_TRY(put_object(in, g, s, &ref));
    *ret_ref = ref;
    return TC_OK;
}

static void set_table_info(struct archive_manifest *m, const struct archive_segment *s) {
    m->table_id = s->table_id;
    tc_buf_clear(&m->table);
    tc_buf_clear(&m->start);
    tc_buf_clear(&m->end);
    tc_buf_append_slice(&m->table, s->table);
    tc_buf_append_slice(&m->start, s->start);
    tc_buf_append_slice(&m->end, s->end);
}

static void begin_manifest(struct archive_manifest *m, const struct intake_offer *o) {
    m->group_id = o->segment.group_id;
    m->base_index = o->parent_group_id ? o->base_index : o->segment.first - 1;
    m->base_chain = o->parent_group_id ? o->base_chain : o->segment.chain_before;
    m->parent_group_id = o->parent_group_id;
    if (o->right_group_id == 0)
        return;
    m->parent_index = o->parent_index;
    m->right_group_id = o->right_group_id;
    m->right_index = o->right_index;
}

bool intake__joins_parent(struct intake_group *g, const struct intake_offer *o) {
    const struct archive_segment *s = &o->segment;
    if (g->manifest.version != 0 || o->parent_group_id == 0)
        return true;
    bool joins = s->first == o->base_index + 1 && s->chain_before == o->base_chain;
    if (!joins)
        intake__record_problem(g, o, "log does not begin where its parents' logs end", s->first,
                               s->last);
    return joins;
}

bool intake__entries_ok(struct intake *in, struct intake_group *g, const struct intake_offer *o) {
    struct tc_buf diag = {0};
    bool ok = archive_entries_check(&o->segment, &diag) == TC_OK;
    if (!ok) {
        in->counters.entries_refused++;
        snprintf(g->problem, sizeof g->problem, "%.*s rid %" PRIu32 ": %.*s",
                 TC_SLICE_ARGS(o->node), o->replica_id, TC_SLICE_ARGS(tc_buf_slice(&diag)));
    }
    tc_buf_deinit(&diag);
    return ok;
}

/* Store the group's tail as a segment and add it to the cached manifest. The caller stores the
 * manifest. */
static tc_err store_tail(struct intake *in, struct intake_group *g) {
    const struct archive_tail *tail = intake__tail(in, g);
    if (tail == NULL || !archive_tail_join(tail, &g->manifest))
        return TC_OK;
    TC_TRY(archive_tail_store_segment(in->store, &g->manifest, in->compress));
    in->counters.segments++;
    in->counters.segment_bytes += g->manifest.segments[g->manifest.segment_count - 1].bytes;
    return TC_OK;
}

/* The tail is dropped only after a stored manifest covers all of it. */
static tc_err store_manifest(struct intake *in, struct intake_group *g) {
    g->manifest.sealed |= in->format_level >= FORMAT_LEVEL_SEALED_MANIFESTS;
    TC_ASSERT(g->loaded && g->manifest.group_id == g->group_id);
    TC_TRY(archive_manifest_store_appended(in->store, &g->manifest));
    archive_tails_forget(in->tails, g->group_id);
    return TC_OK;
}

static tc_err drop_after_error(struct intake *in, struct intake_group *g, tc_err err) {
    intake__drop_manifest(g);
    in->counters.races_lost += err == TC_EEXISTS;
    return err == TC_EEXISTS ? TC_ESTALE : err;
}

tc_err intake__compact_tail(struct intake *in, struct intake_group *g) {
    if (intake__tail(in, g) == NULL)
        return TC_OK;
    tc_err err = store_tail(in, g);
    if (err == TC_OK)
        err = store_manifest(in, g);
    return err == TC_OK ? TC_OK : drop_after_error(in, g, err);
}

static tc_err publish_segment(struct intake *in, struct intake_group *g,
                              const struct intake_offer *o, const struct archive_segment_ref *ref) {
    if (g->manifest.version == 0)
        begin_manifest(&g->manifest, o);
    uint64_t chain = 0;
    if (archive_manifest_last(&g->manifest, &chain) < ref->first - 1)
        TC_TRY(archive_manifest_add_gap(&g->manifest, ref->first - 1, ref->chain_before));
    set_table_info(&g->manifest, &o->segment);
    TC_TRY(archive_manifest_add_segment(&g->manifest, ref));
    return store_manifest(in, g);
}

/* Reload after a lost race, and return true if the segment still continues the log. That is the
 * case if the winner was the scrubber, which only adds snapshots and trims old entries. */
static bool reload_and_continues(struct intake *in, struct intake_group *g,
                                 const struct archive_segment *s) {
    uint64_t chain = 0;
    in->counters.races_lost++;
    intake__drop_manifest(g);
    return intake__load_group(in, g->group_id, &g) == TC_OK && g->manifest.version != 0 &&
           archive_manifest_last(&g->manifest, &chain) == s->first - 1 && chain == s->chain_before;
}

tc_err intake__archive_segment(struct intake *in, struct intake_group *g,
                               const struct intake_offer *o) {
    const struct archive_segment *s = &o->segment;
    struct archive_segment_ref ref = {0};
    if (!intake__entries_ok(in, g, o))
        return TC_OK;
    tc_err err = store_tail(in, g);
    if (err == TC_OK)
        err = intake__put_segment(in, g, s, &ref);
    if (err == TC_OK)
        err = publish_segment(in, g, o, &ref);
    for (int tries = 0; err == TC_EEXISTS && tries < RACES_MAX && reload_and_continues(in, g, s);
         tries++)
        err = publish_segment(in, g, o, &ref);
    if (err != TC_OK)
        return drop_after_error(in, g, err);
    uint64_t chain = 0, last = intake__archived_end(in, g, &chain);
    TC_ASSERT(last == s->last && chain == s->chain_after);
    in->counters.segments++;
    in->counters.entries += s->last - s->first + 1;
    g->problem[0] = 0;
    return TC_OK;
}
