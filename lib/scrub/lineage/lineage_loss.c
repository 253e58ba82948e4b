/* Detects logs that may have lost writes from before the restore point.
 *
 * A log is complete up to the restore point if it has a later entry or its table's final schema.
 * That entry proves nothing if a recovery came first, because the recovery may have dropped the end
 * of the log. A recovery shows as a new generation in the ballots, and the first timestamp of that
 * generation gives its time (docs/internals/protocols/recover.md). */
#include "base/minmax.h"
#include "base/reader.h"
#include "core/index/final.h"
#include "core/index/index.h"
#include "core/paxos/ballot.h"
#include "proto/bytes.h"
#include "scrub/lineage/lineage_private.h"

enum {
    /* A system backup's restore point comes from a router's clock, and may be after the final
     * schema. The search for that entry begins this much earlier. */
    FINAL_SCHEMA_MARGIN_MS = 60000,
};

/* What a log shows up to its first entry after the restore point. */
struct evidence {
    uint64_t known_generation; /* the newest one that is known to have begun before the request */
    uint64_t generation;       /* of the entry that set `closed`, or else `continues` */
    bool closed;               /* the group has its table's final schema */
    bool continues;            /* an entry is later than the restore point */
};

/* Return the version of the schema that the entry carries, or 0. */
static uint64_t schema_version_of(const struct archive_entry *e) {
    struct quorum_config config;
    struct tc_slice driver;
    if (e->type != PAXOS_CONF || paxos_conf_decode(e->body, &config, &driver) != TC_OK)
        return 0;
    Tercet__Pb__Partition *p = tercet__pb__partition__unpack(NULL, driver.len, driver.data);
    const uint64_t version = p ? index_schema_version(proto_slice(p->schema)) : 0;
    tercet__pb__partition__free_unpacked(p, NULL);
    return version;
}

static void note_entry(const struct lineage *m, uint64_t requested_ms,
                       const struct archive_entry *e, struct evidence *v) {
    const uint64_t at_ms = scrub__read_entry(e).at_ms, schema_version = schema_version_of(e);
    const uint64_t generation = paxos_ballot_generation(e->ballot);
    if (at_ms != 0 && at_ms <= requested_ms)
        v->known_generation = generation;
    if (!v->closed)
        v->generation = generation;
    if (schema_version != 0) /* a recovery of the system group can undo a deletion */
        v->closed = index_version_is_final(schema_version);
    v->continues = at_ms > m->at_ms;
}

/* The skipped or trimmed entries before a segment predate the request. Those of a gap may not. */
static uint64_t skipped_generation(const struct lineage *m, const struct archive_manifest *a,
                                   size_t segment, const struct archive_entry *first) {
    if (!m->has_gap)
        return paxos_ballot_generation(first->ballot);
    return segment > 0 ? paxos_ballot_generation(a->segments[segment - 1].last_ballot) : 0;
}

static tc_err read_segments(struct lineage *m, uint64_t requested_ms,
                            const struct archive_manifest *a, struct evidence *v) {
    const uint64_t from_ms = m->at_ms - min_u64(m->at_ms, FINAL_SCHEMA_MARGIN_MS);
    uint64_t next_index = a->base_index + 1;
    for (size_t i = scrub__find_segment_at(a, from_ms); i < a->segment_count && !v->continues;
         i++) {
        struct archive_segment s;
        struct archive_entry e;
        tc_err err = scrub__load_segment(m->p, a, &a->segments[i], &s);
        if (err == TC_ECORRUPT && scrub__segment_is_covered(a, &a->segments[i], m->at_ms))
            continue;
        TC_TRY(err);
        while (!v->continues && archive_entry_next(&s.entries, &e)) {
            if (e.index != next_index)
                v->known_generation = skipped_generation(m, a, i, &e);
            next_index = e.index + 1;
            note_entry(m, requested_ms, &e, v);
        }
    }
    return TC_OK;
}

/* The ancestors may be gone once a group has a snapshot, which therefore records their generation.
 * Damage is reported when the items are read. */
static tc_err read_inherited(struct lineage *m, const struct archive_manifest *a,
                             struct evidence *v) {
    for (size_t i = 0; i < a->snapshot_count && v->generation > v->known_generation &&
                       paxos_ballot_generation(a->snapshots[i].ballot) == 0;
         i++) {
        struct scrub__snapshot_reader r;
        const tc_err err = scrub__snapshot_open(&r, m->p, a->group_id, &a->snapshots[i]);
        struct tc_reader config = tc_reader(err == TC_OK ? r.snapshot.config : TC_SLICE_EMPTY);
        v->known_generation = max_u64(v->known_generation, tc_reader_u64(&config));
        scrub__snapshot_close(&r);
        if (err != TC_OK && err != TC_ECORRUPT)
            return err;
    }
    return TC_OK;
}

static tc_err read_log(struct lineage *m, uint64_t requested_ms, uint64_t group_id,
                       struct evidence *ret_evidence, uint64_t *ret_parent_id) {
    struct archive_manifest a = {0};
    *ret_evidence = (struct evidence){0};
    tc_err err = scrub__load_manifest(m->p, group_id, &a);
    if (err == TC_OK)
        err = read_segments(m, requested_ms, &a, ret_evidence);
    if (err == TC_OK)
        err = read_inherited(m, &a, ret_evidence);
    *ret_parent_id = a.parent_group_id;
    archive_manifest_deinit(&a);
    return err;
}

bool lineage__is_closed(struct lineage *m, uint64_t group_id) {
    struct evidence v = {0};
    for (size_t n = 0; n < LINEAGE_GROUPS_MAX && group_id != 0 && !v.closed; n++)
        if (read_log(m, m->at_ms, group_id, &v, /* ret_parent_id= */ &group_id) != TC_OK)
            return false;
    return v.closed;
}

static enum lineage_loss loss_of(const struct evidence *v) {
    if (v->generation > v->known_generation)
        return LINEAGE_LOSS_RECOVERED;
    return v->closed || v->continues ? LINEAGE_LOSS_NONE : LINEAGE_LOSS_VANISHED;
}

/* A group inherits the schema and the generation of its left parent. Its own log shows that
 * generation only from its second leader on (paxos_child_ballot). */
static tc_err check_group(struct lineage *m, uint64_t requested_ms, uint64_t group_id,
                          enum lineage_loss *ret_loss) {
    struct evidence own, ancestor;
    uint64_t parent_id = 0;
    TC_TRY(read_log(m, requested_ms, group_id, &own, &parent_id));
    for (size_t n = 0;
         n < LINEAGE_GROUPS_MAX && parent_id != 0 && loss_of(&own) != LINEAGE_LOSS_NONE; n++) {
        tc_err err = read_log(m, requested_ms, parent_id, &ancestor, &parent_id);
        if (err == TC_ENOTFOUND || err == TC_ECORRUPT)
            break; /* the ancestor's archive has been garbage-collected */
        TC_TRY(err);
        own.known_generation = max_u64(own.known_generation, ancestor.known_generation);
        own.closed = own.closed || ancestor.closed;
    }
    *ret_loss = loss_of(&own);
    return TC_OK;
}

static bool has_gap(const struct lineage__group *g) {
    const struct archive_manifest *a = &g->m;
    const uint64_t from = a->snapshot_count > 0 ? a->snapshots[0].index : 0;
    for (size_t i = 0; i < a->cut_count; i++)
        if (a->cuts[i].last > from && a->cuts[i].first <= g->log_end)
            return true;
    return a->parent_group_id == 0 && from < a->base_index;
}

/* Unless *gap_id is set, set it to the group or required ancestor whose log has a gap. By default,
 * a missing or damaged ancestor is reported when its log is read. */
static tc_err find_gap(struct lineage *m, uint64_t group_id, struct tc_map *visited,
                       uint64_t *gap_id) {
    struct lineage__group *g = NULL;
    if (*gap_id != 0 || group_id == 0 || tc_map_put(visited, tc_map_u64_key(&group_id), m) != NULL)
        return TC_OK;
    const tc_err err = lineage__group(m, group_id, &g);
    if (err == TC_OK ? has_gap(g) : err == TC_ENOTFOUND && m->lost_ancestor_is_gap)
        *gap_id = group_id;
    if (err != TC_OK)
        return err == TC_ENOTFOUND || err == TC_ECORRUPT ? TC_OK : err;
    if (!lineage__needs_parents(g))
        return TC_OK;
    TC_TRY(find_gap(m, g->m.parent_group_id, visited, gap_id));
    return find_gap(m, g->m.right_group_id, visited, gap_id);
}

tc_err lineage_find_gap(struct lineage *m, uint64_t *ret_group_id, struct tc_buf *ret_why) {
    struct tc_map visited = {0};
    tc_err err = TC_OK;
    *ret_group_id = 0;
    for (size_t i = 0; i < m->count && err == TC_OK; i++)
        if (m->groups[i]->holds)
            err = find_gap(m, m->groups[i]->m.group_id, &visited, ret_group_id);
    tc_map_deinit(&visited);
    m->has_gap = *ret_group_id != 0;
    return err == TC_OK ? TC_OK : lineage__explain(m, err, ret_why);
}

tc_err lineage_find_loss(struct lineage *m, uint64_t requested_ms, enum lineage_loss *ret_loss,
                         uint64_t *ret_group_id, struct tc_buf *ret_why) {
    *ret_loss = LINEAGE_LOSS_NONE;
    TC_TRY(lineage_find_gap(m, ret_group_id, ret_why));
    if (*ret_group_id == 0)
        return lineage_find_lost_end(m, requested_ms, ret_loss, ret_group_id, ret_why);
    *ret_loss = LINEAGE_LOSS_GAP;
    return TC_OK;
}

tc_err lineage_find_lost_end(struct lineage *m, uint64_t requested_ms, enum lineage_loss *ret_loss,
                             uint64_t *ret_group_id, struct tc_buf *ret_why) {
    *ret_loss = LINEAGE_LOSS_NONE;
    for (size_t i = 0; i < m->count; i++) {
        const struct lineage__group *g = m->groups[i];
        enum lineage_loss loss = LINEAGE_LOSS_NONE;
        if (!g->holds || g->next[0] != 0 || (g->continues_later && g->generation == 0))
            continue;
        tc_err err = check_group(m, max_u64(requested_ms, m->at_ms), g->m.group_id, &loss);
        if (err != TC_OK)
            return lineage__explain(m, err, ret_why);
        if (loss > *ret_loss) {
            *ret_loss = loss;
            *ret_group_id = g->m.group_id;
        }
    }
    return TC_OK;
}

tc_err lineage_find_archived_loss(const struct scrub_env *env, const uint64_t *group_ids,
                                  size_t group_count, uint64_t at_ms, enum lineage_loss *ret_loss) {
    const struct lineage_config config = {
        .env = env, .group_ids = group_ids, .group_count = group_count, .at_ms = at_ms};
    struct lineage *m = NULL;
    struct tc_buf why = {0};
    uint64_t group_id = 0;
    tc_err err = lineage_open(&config, &m, &why);
    if (err == TC_OK)
        err = lineage_find_loss(m, at_ms, ret_loss, &group_id, &why);
    lineage_free(m);
    tc_buf_deinit(&why);
    return err;
}
