/* Stores and reads the sealed runs of a manifest's lists, and finds them in a changed list. */
#include "engine/archive/manifest_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/hash.h"
#include "base/map.h"
#include "engine/archive/pack.h"

#include <inttypes.h>
#include <stdio.h>

#define RUN_MAGIC  0x314e555243524554u
#define RUN_FOOTER 0x4352554eu

enum {
    RUN_FORMAT = 1,
};

/* ---- the object */

void manifest__run_key(uint64_t group_id, const struct archive_run *run,
                       char ret_key[ARCHIVE_OBJECT_KEY_BYTES]) {
    int n = snprintf(ret_key, ARCHIVE_OBJECT_KEY_BYTES,
                     "groups/%016" PRIx64 "/manifest-runs/%020" PRIu64 "-%016" PRIx64, group_id,
                     run->version, run->hash);
    TC_ASSERT(n > 0 && n < ARCHIVE_OBJECT_KEY_BYTES);
}

tc_err manifest__put_run(struct objstore *o, const struct archive_manifest *m,
                         enum manifest_list_id list, size_t from, uint32_t count,
                         struct archive_run *ret_run) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    struct tc_buf entries = {0}, object = {0};
    *ret_run = (struct archive_run){.version = m->version, .count = count};
    ret_run->first_hash = manifest__hash(m, list, from, 1, &entries);
    ret_run->hash = manifest__hash(m, list, from, count, &entries);
    tc_buf_append_u64(&object, RUN_MAGIC);
    tc_buf_append_u32(&object, RUN_FORMAT);
    tc_buf_append_u32(&object, list);
    tc_buf_append_u64(&object, m->group_id);
    tc_buf_append_slice(&object, tc_buf_slice(&entries));
    archive__append_footer(&object, 0, RUN_FOOTER);
    manifest__run_key(m->group_id, ret_run, key);
    tc_err err = objstore_put(o, key, tc_buf_slice(&object));
    tc_buf_deinit(&entries);
    tc_buf_deinit(&object);
    return err == TC_EEXISTS ? TC_ECORRUPT : err;
}

tc_err manifest__decode_run(struct tc_slice object, enum manifest_list_id list,
                            const struct archive_run *run, struct archive_manifest *m) {
    struct tc_slice content;
    TC_TRY(archive__check_footer(object, RUN_FOOTER, &content));
    struct tc_reader r = tc_reader(content);
    bool known = tc_reader_u64(&r) == RUN_MAGIC && tc_reader_u32(&r) == RUN_FORMAT &&
                 tc_reader_u32(&r) == list && tc_reader_u64(&r) == m->group_id;
    if (!known || !tc_reader_ok(&r) || tc_hash64(r.rest, list) != run->hash)
        return TC_ECORRUPT;
    TC_TRY(manifest__decode_entries(&r, list, run->count, m));
    return tc_reader_at_end(&r) ? TC_OK : TC_ECORRUPT;
}

/* ---- runs in a list that may have been changed */

struct manifest_match *manifest__match(const struct archive_manifest *m, enum manifest_list_id list,
                                       size_t *ret_count) {
    const struct archive_runs *runs = &m->runs[list];
    struct manifest_match *found = tc_calloc(runs->count + 1, sizeof *found);
    struct tc_map by_first = {0};
    struct tc_buf scratch = {0};
    size_t total = manifest__count(m, list);
    for (size_t i = 0; i < runs->count; i++)
        (void)tc_map_put(&by_first, tc_map_u64_key(&runs->at[i].first_hash), &runs->at[i]);
    *ret_count = 0;
    for (size_t at = 0; at < total && by_first.count > 0;) {
        uint64_t first_hash = manifest__hash(m, list, at, 1, &scratch);
        const struct archive_run *run = tc_map_del(&by_first, tc_map_u64_key(&first_hash));
        bool same = run != NULL && run->count <= total - at &&
                    manifest__hash(m, list, at, run->count, &scratch) == run->hash;
        if (same)
            found[(*ret_count)++] = (struct manifest_match){.run = *run, .at = at};
        at += same ? run->count : 1;
    }
    tc_map_deinit(&by_first);
    tc_buf_deinit(&scratch);
    return found;
}

/* ---- reading */

struct reading {
    struct objstore *store;
    const struct archive_manifest *known;
    struct tc_map held; /* hash -> manifest_match in known */
    struct tc_buf scratch;
    struct archive_manifest *result;
};

static void copy_entries(const struct archive_manifest *from, enum manifest_list_id list, size_t at,
                         size_t count, struct archive_manifest *to) {
    if (count > 0)
        memcpy(manifest__extend(to, list, count), manifest__entry(from, list, at),
               count * manifest__kind(list)->struct_bytes);
}

static tc_err read_run(struct reading *r, enum manifest_list_id list, struct archive_run *run) {
    char key[ARCHIVE_OBJECT_KEY_BYTES];
    const struct manifest_match *held = tc_map_get(&r->held, tc_map_u64_key(&run->hash));
    size_t at = manifest__count(r->result, list);
    if (held != NULL && held->run.count == run->count) {
        copy_entries(r->known, list, held->at, run->count, r->result);
    } else {
        manifest__run_key(r->result->group_id, run, key);
        tc_buf_clear(&r->scratch);
        TC_TRY(objstore_get(r->store, key, &r->scratch));
        TC_TRY(manifest__decode_run(tc_buf_slice(&r->scratch), list, run, r->result));
    }
    run->first_hash = manifest__hash(r->result, list, at, 1, &r->scratch);
    return TC_OK;
}

static tc_err read_list(struct reading *r, enum manifest_list_id list) {
    const struct archive_runs *runs = &r->result->runs[list];
    size_t count = 0;
    tc_err err = TC_OK;
    if (runs->count == 0)
        return TC_OK;
    struct manifest_match *held = manifest__match(r->known, list, &count);
    r->held = (struct tc_map){0};
    for (size_t i = 0; i < count; i++)
        (void)tc_map_put(&r->held, tc_map_u64_key(&held[i].run.hash), &held[i]);
    for (size_t i = 0; i < runs->count && err == TC_OK; i++)
        err = read_run(r, list, &runs->at[i]);
    tc_map_deinit(&r->held);
    free(held);
    return err;
}

/* Move the lists of m to an otherwise empty manifest. */
static struct archive_manifest take_lists(struct archive_manifest *m) {
    const struct archive_manifest lists = {.segments = m->segments,
                                           .segment_count = m->segment_count,
                                           .snapshots = m->snapshots,
                                           .snapshot_count = m->snapshot_count,
                                           .cuts = m->cuts,
                                           .cut_count = m->cut_count,
                                           .wastes = m->wastes,
                                           .waste_count = m->waste_count};
    m->segments = NULL;
    m->snapshots = NULL;
    m->cuts = NULL;
    m->wastes = NULL;
    m->segment_count = m->segment_cap = m->snapshot_count = m->snapshot_cap = 0;
    m->cut_count = m->waste_count = 0;
    return lists;
}

tc_err manifest__read_runs(struct objstore *o, const struct archive_manifest *known,
                           struct archive_manifest *m) {
    if (!m->sealed)
        return archive_manifest_check(m, NULL);
    struct archive_manifest inlined = take_lists(m);
    struct reading r = {.store = o, .known = known, .result = m};
    tc_err err = TC_OK;
    for (unsigned list = 0; list < ARCHIVE_LISTS && err == TC_OK; list++) {
        err = read_list(&r, list);
        copy_entries(&inlined, list, 0, manifest__count(&inlined, list), m);
    }
    tc_buf_deinit(&r.scratch);
    archive_manifest_deinit(&inlined);
    return err == TC_OK ? archive_manifest_check(m, NULL) : err;
}

void archive_manifest_run_key(const struct archive_manifest *m, size_t list, size_t i,
                              char ret_key[ARCHIVE_OBJECT_KEY_BYTES]) {
    manifest__run_key(m->group_id, &m->runs[list].at[i], ret_key);
}
