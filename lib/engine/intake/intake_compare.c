/* Compares the chain hashes of replicas with the archive. */
#include "engine/intake/intake_private.h"

#include "base/crc32c.h"

#include <inttypes.h>
#include <stdio.h>

tc_err intake__read_segment(struct intake *in, const struct intake_group *g,
                            const struct archive_segment_ref *ref, struct tc_buf *object,
                            struct tc_buf *scratch, struct archive_segment *ret_segment) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    archive_segment_key(g->group_id, ref->first, ref->last, ref->chain_after, key);
    TC_TRY(objstore_get(in->store, key, object));
    struct archive_segment s;
    TC_TRY(archive_segment_decode(tc_buf_slice(object), scratch, &s));
    bool right = s.group_id == g->group_id && s.first == ref->first && s.last == ref->last &&
                 s.chain_before == ref->chain_before && s.chain_after == ref->chain_after;
    if (!right)
        return TC_ECORRUPT;
    *ret_segment = s;
    return TC_OK;
}

static tc_err chain_inside_segment(struct intake *in, const struct intake_group *g,
                                   const struct archive_segment_ref *ref, uint64_t index,
                                   uint64_t *ret_chain) {
    struct tc_buf object = {0};
    struct tc_buf scratch = {0};
    struct archive_segment s;
    struct archive_entry e = {0};
    tc_err err = intake__read_segment(in, g, ref, &object, &scratch, &s);
    while (err == TC_OK && e.index < index)
        if (!archive_entry_next(&s.entries, &e))
            err = TC_ECORRUPT;
    if (err == TC_OK)
        *ret_chain = e.chain;
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    return err;
}

/* The manifest records the chain hash at the end of each trimmed range. */
static bool chain_at_cut_end(const struct archive_manifest *m, uint64_t index,
                             uint64_t *ret_chain) {
    for (size_t i = 0; i < m->cut_count; i++)
        if (m->cuts[i].last == index) {
            *ret_chain = m->cuts[i].chain_after;
            return true;
        }
    return false;
}

/* Find the hash in memory: in the tail, or at an index up to which a replica was asked to
 * verify. */
static bool chain_in_memory(const struct intake *in, const struct intake_group *g, uint64_t index,
                            uint64_t *ret_chain) {
    uint64_t chain = 0;
    const struct archive_tail *tail = intake__tail(in, g);
    if (tail && index >= archive_manifest_last(&g->manifest, &chain) &&
        archive_tail_chain_at(tail, index, ret_chain))
        return true;
    for (size_t i = 0; i < INTAKE_REPLICAS_MAX; i++)
        if (g->replicas[i].requested_index == index && g->replicas[i].chain != 0) {
            *ret_chain = g->replicas[i].chain;
            return true;
        }
    return false;
}

tc_err intake__chain_at(struct intake *in, const struct intake_group *g, uint64_t index,
                        uint64_t *ret_chain) {
    const struct archive_manifest *m = &g->manifest;
    if (chain_in_memory(in, g, index, ret_chain))
        return TC_OK;
    if (index == m->base_index) {
        *ret_chain = m->base_chain;
        return TC_OK;
    }
    const struct archive_segment_ref *ref = archive_manifest_find(m, index);
    if (ref == NULL)
        return chain_at_cut_end(m, index, ret_chain) ? TC_OK : TC_ENOTFOUND;
    if (ref->last == index) {
        *ret_chain = ref->chain_after;
        return TC_OK;
    }
    tc_err err = chain_inside_segment(in, g, ref, index, ret_chain);
    return err == TC_ENOTFOUND ? TC_ECORRUPT : err;
}

tc_err intake__recheck_segment(struct intake *in, struct intake_group *g,
                               const struct archive_segment_ref *ref, bool *ret_named) {
    const struct archive_segment_ref was = *ref; /* the reload frees ref */
    struct intake_group *same = NULL;
    intake__drop_manifest(g);
    TC_TRY(intake__load_group(in, g->group_id, &same));
    const struct archive_segment_ref *now = archive_manifest_find(&g->manifest, was.last);
    *ret_named = now && now->first == was.first && now->chain_after == was.chain_after;
    return TC_OK;
}

/* The hashes differ. If the archived segment is intact the replica is wrong; otherwise the archive
 * is damaged. */
static tc_err diagnose_mismatch(struct intake *in, struct intake_group *g,
                                const struct intake_offer *o) {
    const struct archive_segment *s = &o->segment;
    const struct archive_segment_ref *ref = archive_manifest_find(&g->manifest, s->last);
    uint64_t first = ref ? ref->first : 0, last = ref ? ref->last : 0;
    struct tc_buf object = {0};
    struct tc_buf scratch = {0};
    struct archive_segment there;
    bool named = true;
    tc_err err = ref ? intake__read_segment(in, g, ref, &object, &scratch, &there) : TC_OK;
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    if (err == TC_ENOTFOUND) {
        TC_TRY(intake__recheck_segment(in, g, ref, &named));
        if (!named)
            return TC_OK; /* the segment has been trimmed */
        err = TC_ECORRUPT;
    }
    if (err != TC_OK && err != TC_ECORRUPT)
        return err;
    if (err == TC_OK) {
        in->counters.replicas_differ++;
        intake__record_problem(g, o, "chain differs", s->first, s->last);
    } else {
        in->counters.archive_damaged++;
        snprintf(g->problem, sizeof g->problem,
                 "archive: segment [%" PRIu64 ", %" PRIu64 "] is damaged", first, last);
    }
    return TC_OK;
}

tc_err intake__compare(struct intake *in, struct intake_group *g, const struct intake_offer *o) {
    const struct archive_segment *s = &o->segment;
    if (s->first <= g->manifest.base_index)
        return TC_OK; /* the range starts before the archived log */
    uint64_t before = 0;
    uint64_t after = 0;
    tc_err err = intake__chain_at(in, g, s->first - 1, &before);
    if (err == TC_OK)
        err = intake__chain_at(in, g, s->last, &after);
    if (err == TC_ENOTFOUND)
        return TC_OK;
    if (err == TC_OK && before == s->chain_before && after == s->chain_after) {
        in->counters.ranges_verified++;
        return TC_OK;
    }
    return err == TC_OK || err == TC_ECORRUPT ? diagnose_mismatch(in, g, o) : err;
}

tc_err intake__compare_existing(struct intake *in, struct intake_group *g,
                                const struct archive_segment *s, struct archive_segment_ref *ref) {
    struct tc_buf object = {0};
    struct tc_buf scratch = {0};
    struct archive_segment there;
    tc_err err = intake__read_segment(in, g, ref, &object, &scratch, &there);
    if (err == TC_OK && !tc_slice_eq(there.entries, s->entries))
        err = TC_ECORRUPT;
    if (err == TC_OK) {
        ref->bytes = object.len;
        ref->crc = tc_crc32c(0, object.data, object.len);
    }
    tc_buf_deinit(&object);
    tc_buf_deinit(&scratch);
    if (err != TC_ECORRUPT)
        return err;
    in->counters.archive_damaged++;
    snprintf(g->problem, sizeof g->problem,
             "archive: object of [%" PRIu64 ", %" PRIu64 "] already exists with different content",
             s->first, s->last);
    return TC_ECORRUPT;
}
