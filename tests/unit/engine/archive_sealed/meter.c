#include "meter.h"

#include "base/assert.h"
#include "base/hash.h"

#include <stdlib.h>

/* ---- the store */

static struct meter *as_meter(struct objstore *o) {
    return TC_CONTAINER(o, struct meter, store);
}

static bool run_hook(struct meter *m) {
    bool (*before)(void *user) = m->before;
    m->before = NULL;
    bool ok = before == NULL || before(m->user);
    m->before = before;
    return ok;
}

static tc_err meter_put(struct objstore *o, const char *key, struct tc_slice bytes) {
    struct meter *m = as_meter(o);
    m->manifest_bytes += strstr(key, "/manifest") ? bytes.len : 0;
    return run_hook(m) ? objstore_put(&m->inner.store, key, bytes) : TC_EIO;
}

static tc_err meter_get(struct objstore *o, const char *key, struct tc_buf *out) {
    struct meter *m = as_meter(o);
    m->run_reads += strstr(key, RUNS_PREFIX) != NULL;
    return run_hook(m) ? objstore_get(&m->inner.store, key, out) : TC_EIO;
}

static tc_err meter_list(struct objstore *o, const char *prefix, const char *after,
                         objstore_visit *visit, void *user, bool *ret_more) {
    struct meter *m = as_meter(o);
    return run_hook(m) ? objstore_list(&m->inner.store, prefix, after, visit, user, ret_more)
                       : TC_EIO;
}

static tc_err remove_object(struct objstore *o, const char *key) {
    struct meter *m = as_meter(o);
    return run_hook(m) ? objstore_remove(&m->inner.store, key) : TC_EIO;
}

void meter_init(struct meter *m) {
    static const struct objstore_ops OPS = {
        .put = meter_put, .get = meter_get, .list = meter_list, .remove = remove_object};
    *m = (struct meter){.store.ops = &OPS};
    count_store_init(&m->inner);
}

void meter_deinit(struct meter *m) {
    count_store_deinit(&m->inner);
}

/* ---- lists */

void add_segments(struct archive_manifest *m, size_t count) {
    for (size_t i = 0; i < count; i++) {
        struct archive_segment_ref s = {.first_ballot = 1, .last_ballot = 1, .bytes = 1 << 20};
        s.first = s.last = archive_manifest_last(m, &s.chain_before) + 1;
        s.chain_after = s.chain_before * 6364136223846793005u + 1442695040888963407u;
        s.first_ms = s.last_ms = s.first * 2500;
        TC_ASSERT(archive_manifest_add_segment(m, &s) == TC_OK);
    }
}

void add_snapshot(struct archive_manifest *m) {
    struct archive_snapshot_ref s = {.part_count = 1};
    s.index = archive_manifest_last(m, &s.chain);
    if (m->snapshot_count == 0 || m->snapshots[m->snapshot_count - 1].index < s.index)
        OK(archive_manifest_add_snapshot(m, &s));
}

static int by_first(const void *a, const void *b) {
    const struct archive_cut *x = a, *y = b;
    return (x->first > y->first) - (x->first < y->first);
}

void cut_segments(struct archive_manifest *m, size_t at, size_t count) {
    struct archive_segment_ref *s = m->segments + at;
    size_t joined = 1;
    while (joined < count && s[joined].first == s[joined - 1].last + 1)
        joined++;
    m->cuts = realloc(m->cuts, (m->cut_count + 1) * sizeof *m->cuts);
    m->wastes = realloc(m->wastes, (m->waste_count + joined) * sizeof *m->wastes);
    TC_ASSERT(m->cuts != NULL && m->wastes != NULL);
    m->cuts[m->cut_count++] = (struct archive_cut){s->first, s[joined - 1].last, s->chain_before,
                                                   s[joined - 1].chain_after};
    if (m->cut_count > 1 && m->cuts[m->cut_count - 2].first > s->first)
        qsort(m->cuts, m->cut_count, sizeof *m->cuts, by_first);
    for (size_t i = 0; i < joined; i++)
        m->wastes[m->waste_count++] =
            (struct archive_garbage){1, s[i].first, s[i].last, s[i].chain_after, 0};
    m->segment_count -= joined;
    memmove(s, s + joined, (m->segment_count - at) * sizeof *s);
}

void forget_wastes(struct archive_manifest *m, size_t count) {
    count = count < m->waste_count ? count : m->waste_count;
    m->waste_count -= count;
    if (count > 0)
        memmove(m->wastes, m->wastes + count, m->waste_count * sizeof *m->wastes);
}

uint64_t content_hash(struct archive_manifest *m) {
    struct tc_buf object = {0};
    uint64_t version = m->version;
    m->version = 1;
    archive_manifest_encode(m, &object);
    m->version = version;
    uint64_t hash = tc_hash64(tc_buf_slice(&object), 0);
    tc_buf_deinit(&object);
    return hash;
}
