/* Encodes and decodes every format version of the manifest object. */
#include "engine/archive/manifest_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "engine/archive/pack.h"

#define MANIFEST_MAGIC 0x314e414d43524554u
#define FOOTER_MAGIC   0x434d414eu

enum {
    VERSION = 1,
    VERSION_MERGED = 2,  /* three more words; only for merged groups */
    VERSION_TRIMMED = 3, /* from format level 2 on, and only after a trim */
    VERSION_SEALED = 4,  /* from format level 3 on */
    RUN_BYTES = 20,
};

/* ---- encoding */

static uint32_t version_of(const struct archive_manifest *m) {
    if (m->cut_count > 0 || m->waste_count > 0)
        return VERSION_TRIMMED;
    return m->right_group_id ? VERSION_MERGED : VERSION;
}

static void encode_header(const struct archive_manifest *m, uint32_t format, struct tc_buf *out) {
    tc_buf_append_u64(out, MANIFEST_MAGIC);
    tc_buf_append_u32(out, format);
    tc_buf_append_u32(out, 0);
    const uint64_t words[] = {m->version,         m->group_id,   m->table_id,
                              m->parent_group_id, m->base_index, m->base_chain};
    archive__append_words(out, words, sizeof words / sizeof *words);
    if (format != VERSION) {
        tc_buf_append_u64(out, m->parent_index);
        tc_buf_append_u64(out, m->right_group_id);
        tc_buf_append_u64(out, m->right_index);
    }
}

static void encode_runs(const struct archive_runs *runs, struct tc_buf *out) {
    for (size_t i = 0; i < runs->count; i++) {
        tc_buf_append_u64(out, runs->at[i].version);
        tc_buf_append_u64(out, runs->at[i].hash);
        tc_buf_append_u32(out, runs->at[i].count);
    }
}

static void encode_manifest(const struct archive_manifest *m, uint32_t format,
                            const struct archive_runs runs[ARCHIVE_LISTS], struct tc_buf *out) {
    size_t from = out->len, inlined[ARCHIVE_LISTS];
    TC_ASSERT(m->tail.len == 0);
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++) {
        TC_ASSERT(runs[list].entries <= manifest__count(m, list));
        inlined[list] = manifest__count(m, list) - runs[list].entries;
    }
    encode_header(m, format, out);
    tc_buf_append_u32(out, (uint32_t)inlined[MANIFEST_SEGMENTS]);
    tc_buf_append_u32(out, (uint32_t)inlined[MANIFEST_SNAPSHOTS]);
    if (format >= VERSION_TRIMMED) {
        tc_buf_append_u32(out, (uint32_t)inlined[MANIFEST_CUTS]);
        tc_buf_append_u32(out, (uint32_t)inlined[MANIFEST_GARBAGE]);
    }
    for (unsigned list = 0; list < ARCHIVE_LISTS && format == VERSION_SEALED; list++)
        tc_buf_append_u32(out, (uint32_t)runs[list].count);
    tc_buf_append_lenbytes(out, tc_buf_slice(&m->table));
    tc_buf_append_lenbytes(out, tc_buf_slice(&m->start));
    tc_buf_append_lenbytes(out, tc_buf_slice(&m->end));
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        encode_runs(&runs[list], out);
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        manifest__encode_entries(m, list, runs[list].entries, inlined[list], out);
    archive__append_footer(out, from, FOOTER_MAGIC);
}

void archive_manifest_encode(const struct archive_manifest *m, struct tc_buf *out) {
    const struct archive_runs none[ARCHIVE_LISTS] = {0};
    encode_manifest(m, version_of(m), none, out);
}

void manifest__encode_root(const struct archive_manifest *m,
                           const struct archive_runs runs[ARCHIVE_LISTS], struct tc_buf *out) {
    encode_manifest(m, VERSION_SEALED, runs, out);
}

/* ---- decoding */

struct counts {
    uint32_t inlined[ARCHIVE_LISTS];
    uint32_t runs[ARCHIVE_LISTS];
};

static tc_err decode_name(struct tc_reader *r, size_t max, struct tc_buf *to) {
    struct tc_slice s = tc_reader_lenbytes(r);
    if (s.len > max)
        return TC_ELIMIT;
    tc_buf_append_slice(to, s);
    return TC_OK;
}

/* Return false if the parent fields are inconsistent. */
static bool decode_merged(struct tc_reader *r, uint32_t format, struct archive_manifest *m) {
    m->parent_index = tc_reader_u64(r);
    m->right_group_id = tc_reader_u64(r);
    m->right_index = tc_reader_u64(r);
    uint64_t higher = m->parent_index > m->right_index ? m->parent_index : m->right_index;
    if (format >= VERSION_TRIMMED && m->right_group_id == 0)
        return m->parent_index == 0 && m->right_index == 0;
    return m->right_group_id != 0 && m->parent_group_id != 0 &&
           m->right_group_id != m->parent_group_id && m->parent_index != 0 && m->right_index != 0 &&
           m->base_index == higher;
}

/* Return false if the format version does not allow these counts. */
static bool decode_counts(struct tc_reader *r, uint32_t format, struct counts *n) {
    n->inlined[MANIFEST_SEGMENTS] = tc_reader_u32(r);
    n->inlined[MANIFEST_SNAPSHOTS] = tc_reader_u32(r);
    if (format >= VERSION_TRIMMED) {
        n->inlined[MANIFEST_CUTS] = tc_reader_u32(r);
        n->inlined[MANIFEST_GARBAGE] = tc_reader_u32(r);
    }
    for (unsigned list = 0; list < ARCHIVE_LISTS && format == VERSION_SEALED; list++)
        n->runs[list] = tc_reader_u32(r);
    return format != VERSION_TRIMMED || n->inlined[MANIFEST_CUTS] > 0 ||
           n->inlined[MANIFEST_GARBAGE] > 0;
}

static tc_err decode_runs(struct tc_reader *r, enum manifest_list_id list, const struct counts *n,
                          struct archive_manifest *m) {
    struct archive_runs *runs = &m->runs[list];
    if (!tc_reader_ok(r) || r->rest.len / RUN_BYTES < n->runs[list])
        return TC_ECORRUPT;
    if (n->runs[list] == 0)
        return TC_OK;
    runs->at = tc_calloc(n->runs[list], sizeof *runs->at);
    while (runs->count < n->runs[list]) {
        struct archive_run *run = &runs->at[runs->count++];
        run->version = tc_reader_u64(r);
        run->hash = tc_reader_u64(r);
        run->count = tc_reader_u32(r);
        if (run->version == 0 || run->version > m->version || run->count == 0 ||
            run->count > MANIFEST_RUN_ENTRIES_MAX)
            return TC_ECORRUPT;
        runs->entries += run->count;
    }
    return runs->entries + n->inlined[list] > manifest__kind(list)->count_max ? TC_ELIMIT : TC_OK;
}

static tc_err decode_manifest(struct tc_slice content, struct archive_manifest *m) {
    struct tc_reader r = tc_reader(content);
    struct counts n = {0};
    bool known = tc_reader_u64(&r) == MANIFEST_MAGIC;
    uint32_t format = tc_reader_u32(&r);
    known = known && format >= VERSION && format <= VERSION_SEALED && tc_reader_u32(&r) == 0;
    m->sealed = format == VERSION_SEALED;
    m->version = tc_reader_u64(&r);
    m->group_id = tc_reader_u64(&r);
    m->table_id = tc_reader_u64(&r);
    m->parent_group_id = tc_reader_u64(&r);
    m->base_index = tc_reader_u64(&r);
    m->base_chain = tc_reader_u64(&r);
    if (format != VERSION)
        known = decode_merged(&r, format, m) && known;
    known = decode_counts(&r, format, &n) && known;
    if (!tc_reader_ok(&r) || !known || m->version == 0 || m->base_index == UINT64_MAX)
        return TC_ECORRUPT;
    TC_TRY(decode_name(&r, ARCHIVE_NAME_BYTES_MAX, &m->table));
    TC_TRY(decode_name(&r, ARCHIVE_KEY_BYTES_MAX, &m->start));
    TC_TRY(decode_name(&r, ARCHIVE_KEY_BYTES_MAX, &m->end));
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        TC_TRY(decode_runs(&r, list, &n, m));
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        TC_TRY(manifest__decode_entries(&r, list, n.inlined[list], m));
    return tc_reader_at_end(&r) ? TC_OK : TC_ECORRUPT;
}

tc_err manifest__decode_root(struct tc_slice object, struct archive_manifest *ret_root) {
    struct tc_slice content;
    struct archive_manifest m = {0};
    TC_TRY(archive__check_footer(object, FOOTER_MAGIC, &content));
    tc_err err = decode_manifest(content, &m);
    if (err != TC_OK) {
        archive_manifest_deinit(&m);
        return err;
    }
    *ret_root = m;
    return TC_OK;
}

tc_err archive_manifest_decode(struct tc_slice object, struct archive_manifest *ret_manifest) {
    struct archive_manifest m = {0};
    size_t runs = 0;
    TC_TRY(manifest__decode_root(object, &m));
    for (unsigned list = 0; list < ARCHIVE_LISTS; list++)
        runs += m.runs[list].count;
    tc_err err = runs > 0 ? TC_EUNSUPPORTED : archive_manifest_check(&m, NULL);
    if (err != TC_OK) {
        archive_manifest_deinit(&m);
        return err;
    }
    *ret_manifest = m;
    return TC_OK;
}
