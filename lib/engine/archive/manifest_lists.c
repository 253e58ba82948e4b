/* Uniform access to a manifest's four lists, in memory and in encoded form. */
#include "engine/archive/manifest_private.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"

static const struct manifest_list_kind KINDS[ARCHIVE_LISTS] = {
    [MANIFEST_CUTS] = {sizeof(struct archive_cut), 32, ARCHIVE_CUTS_MAX, 1 << 12, 128},
    [MANIFEST_GARBAGE] = {sizeof(struct archive_garbage), 36, ARCHIVE_GARBAGE_MAX, 1 << 21, 128},
    [MANIFEST_SEGMENTS] = {sizeof(struct archive_segment_ref), 76, ARCHIVE_SEGMENTS_MAX, 1 << 20,
                           512},
    [MANIFEST_SNAPSHOTS] = {sizeof(struct archive_snapshot_ref), 56, ARCHIVE_SNAPSHOTS_MAX, 1 << 12,
                            128},
};

const struct manifest_list_kind *manifest__kind(enum manifest_list_id list) {
    return &KINDS[list];
}

/* ---- in memory */

size_t manifest__count(const struct archive_manifest *m, enum manifest_list_id list) {
    const size_t counts[] = {m->cut_count, m->waste_count, m->segment_count, m->snapshot_count};
    return counts[list];
}

const void *manifest__entry(const struct archive_manifest *m, enum manifest_list_id list,
                            size_t at) {
    const void *const arrays[] = {m->cuts, m->wastes, m->segments, m->snapshots};
    return (const uint8_t *)arrays[list] + at * KINDS[list].struct_bytes;
}

void *manifest__extend(struct archive_manifest *m, enum manifest_list_id list, size_t count) {
    size_t from = manifest__count(m, list), total = from + count;
    TC_ASSERT(count > 0);
    switch (list) {
    case MANIFEST_CUTS:
        TC_RESIZE(m->cuts, total);
        m->cut_count = total;
        return m->cuts + from;
    case MANIFEST_GARBAGE:
        TC_RESIZE(m->wastes, total);
        m->waste_count = total;
        return m->wastes + from;
    case MANIFEST_SEGMENTS:
        TC_RESERVE(m->segments, m->segment_cap, total, 1);
        m->segment_count = total;
        return m->segments + from;
    case MANIFEST_SNAPSHOTS:
        break;
    }
    TC_RESERVE(m->snapshots, m->snapshot_cap, total, 1);
    m->snapshot_count = total;
    return m->snapshots + from;
}

/* ---- encoding */

static void encode_segment(const struct archive_segment_ref *s, struct tc_buf *out) {
    const uint64_t words[] = {s->first,       s->last,         s->chain_before,
                              s->chain_after, s->first_ballot, s->last_ballot,
                              s->first_ms,    s->last_ms,      s->bytes};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        tc_buf_append_u64(out, words[i]);
    tc_buf_append_u32(out, s->crc);
}

static void encode_snapshot(const struct archive_snapshot_ref *s, struct tc_buf *out) {
    const uint64_t words[] = {s->index, s->ballot, s->chain, s->wall_ms, s->key_count, s->bytes};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        tc_buf_append_u64(out, words[i]);
    tc_buf_append_u32(out, s->part_count);
    tc_buf_append_u32(out, s->crc);
}

static void encode_cut(const struct archive_cut *c, struct tc_buf *out) {
    tc_buf_append_u64(out, c->first);
    tc_buf_append_u64(out, c->last);
    tc_buf_append_u64(out, c->chain_before);
    tc_buf_append_u64(out, c->chain_after);
}

static void encode_waste(const struct archive_garbage *w, struct tc_buf *out) {
    tc_buf_append_u64(out, w->since_ms);
    tc_buf_append_u64(out, w->first);
    tc_buf_append_u64(out, w->last);
    tc_buf_append_u64(out, w->chain);
    tc_buf_append_u32(out, w->parts);
}

void manifest__encode_entries(const struct archive_manifest *m, enum manifest_list_id list,
                              size_t from, size_t count, struct tc_buf *out) {
    for (size_t i = from; i < from + count; i++) {
        if (list == MANIFEST_CUTS)
            encode_cut(&m->cuts[i], out);
        else if (list == MANIFEST_GARBAGE)
            encode_waste(&m->wastes[i], out);
        else if (list == MANIFEST_SEGMENTS)
            encode_segment(&m->segments[i], out);
        else
            encode_snapshot(&m->snapshots[i], out);
    }
}

uint64_t manifest__hash(const struct archive_manifest *m, enum manifest_list_id list, size_t from,
                        size_t count, struct tc_buf *scratch) {
    tc_buf_clear(scratch);
    manifest__encode_entries(m, list, from, count, scratch);
    return tc_hash64(tc_buf_slice(scratch), list);
}

/* ---- decoding */

static struct archive_segment_ref decode_segment(struct tc_reader *r) {
    struct archive_segment_ref s = {0};
    s.first = tc_reader_u64(r);
    s.last = tc_reader_u64(r);
    s.chain_before = tc_reader_u64(r);
    s.chain_after = tc_reader_u64(r);
    s.first_ballot = tc_reader_u64(r);
    s.last_ballot = tc_reader_u64(r);
    s.first_ms = tc_reader_u64(r);
    s.last_ms = tc_reader_u64(r);
    s.bytes = tc_reader_u64(r);
    s.crc = tc_reader_u32(r);
    return s;
}

static struct archive_snapshot_ref decode_snapshot(struct tc_reader *r) {
    struct archive_snapshot_ref s = {0};
    s.index = tc_reader_u64(r);
    s.ballot = tc_reader_u64(r);
    s.chain = tc_reader_u64(r);
    s.wall_ms = tc_reader_u64(r);
    s.key_count = tc_reader_u64(r);
    s.bytes = tc_reader_u64(r);
    s.part_count = tc_reader_u32(r);
    s.crc = tc_reader_u32(r);
    return s;
}

static struct archive_cut decode_cut(struct tc_reader *r) {
    struct archive_cut c = {0};
    c.first = tc_reader_u64(r);
    c.last = tc_reader_u64(r);
    c.chain_before = tc_reader_u64(r);
    c.chain_after = tc_reader_u64(r);
    return c;
}

/* Return false if the entry cannot describe any object. */
static bool decode_waste(struct tc_reader *r, struct archive_garbage *w) {
    w->since_ms = tc_reader_u64(r);
    w->first = tc_reader_u64(r);
    w->last = tc_reader_u64(r);
    w->chain = tc_reader_u64(r);
    w->parts = tc_reader_u32(r);
    return w->first <= w->last && (w->parts == 0 || w->first == w->last);
}

tc_err manifest__decode_entries(struct tc_reader *r, enum manifest_list_id list, size_t count,
                                struct archive_manifest *m) {
    size_t from = manifest__count(m, list);
    if (!tc_reader_ok(r) || r->rest.len / KINDS[list].encoded_bytes < count)
        return TC_ECORRUPT;
    if (count > KINDS[list].count_max - from)
        return TC_ELIMIT;
    if (count > 0)
        (void)manifest__extend(m, list, count);
    for (size_t i = from; i < from + count; i++) {
        if (list == MANIFEST_CUTS)
            m->cuts[i] = decode_cut(r);
        else if (list == MANIFEST_SEGMENTS)
            m->segments[i] = decode_segment(r);
        else if (list == MANIFEST_SNAPSHOTS)
            m->snapshots[i] = decode_snapshot(r);
        else if (!decode_waste(r, &m->wastes[i]))
            return TC_ECORRUPT;
    }
    return TC_OK;
}
