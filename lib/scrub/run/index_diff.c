/* Finds the individual index rows that differ, given the buckets whose checksums differ. */
#include "scrub/run/index_private.h"

#include "base/alloc.h"
#include "base/map.h"
#include "base/map_free.h"
#include "proto/bytes.h"

enum {
    BUCKETS_MAX = 4, /* buckets examined row by row; the rest are only counted */
    PAGES_MAX = 1000000,
};

static void add_keys(struct tc_map *rows, const Tercet__Pb__ScrubIndexReply *m) {
    for (size_t i = 0; i < m->n_keys; i++) {
        uint64_t *hash = tc_malloc(sizeof *hash);
        *hash = m->hashes[i];
        free(tc_map_put(rows, proto_slice(m->keys[i]), hash));
    }
}

static void fetch_bucket_rows(struct scrub_index_run *x, const struct scrub_side *s,
                              uint32_t bucket, struct tc_map *rows) {
    for (size_t g = 0; g < s->count; g++) {
        struct tc_buf after = {0};
        for (int page = 0; page < PAGES_MAX; page++) {
            Tercet__Pb__ScrubIndexReply *m =
                scrub__request_index_page(x, s, g, tc_buf_slice(&after), bucket + 1);
            if (m == NULL)
                break;
            add_keys(rows, m);
            tc_buf_clear(&after);
            tc_buf_append(&after, m->next.data, m->next.len);
            tercet__pb__scrub_index_reply__free_unpacked(m, NULL);
            if (after.len == 0 || !x->env->pause(x->env->user, x->env->pace_ms))
                break;
        }
        tc_buf_deinit(&after);
    }
}

static void add_finding(struct scrub_run *p, const char *name, struct tc_slice key,
                        const char *what, uint32_t bucket) {
    Tercet__Pb__ScrubFinding *f =
        scrub__add_finding(p, SCRUB_INDEX_CHECK, name, "differs in bucket %u: %s", bucket, what);
    if (f)
        f->key = scrub__dup_bytes(key);
}

/* Report the rows of `from` that are missing or different in `to`. */
static void compare_rows(struct scrub_run *p, const char *name, const struct tc_map *from,
                         const struct tc_map *to, bool table, uint32_t bucket) {
    size_t at = 0;
    struct tc_slice key;
    void *value;
    while (tc_map_next(from, &at, &key, &value)) {
        const uint64_t *other = tc_map_get(to, key);
        if (other == NULL)
            add_finding(p, name, key,
                        table ? "a row is missing in the index"
                              : "an index row has no matching item",
                        bucket);
        else if (table && *other != *(uint64_t *)value)
            add_finding(p, name, key, "an index row does not match its item", bucket);
    }
}

void scrub__find_differing_rows(struct scrub_index_run *x, struct scrub_run *p) {
    uint32_t differ = 0, first = 0;
    for (uint32_t b = BTREE_BUCKET_COUNT; b-- > 0;) {
        if (x->table.sums[b] == x->index.sums[b])
            continue;
        differ++;
        first = b;
    }
    for (uint32_t b = first, examined = 0; b < BTREE_BUCKET_COUNT && examined < BUCKETS_MAX; b++) {
        struct tc_map table = {0}, index = {0};
        if (x->table.sums[b] == x->index.sums[b])
            continue;
        examined++;
        fetch_bucket_rows(x, &x->table, b, &table);
        fetch_bucket_rows(x, &x->index, b, &index);
        compare_rows(p, x->which->name, &table, &index, /* table= */ true, b);
        compare_rows(p, x->which->name, &index, &table, /* table= */ false, b);
        tc_map_free_all(&table);
        tc_map_free_all(&index);
    }
    scrub__set_check(p, SCRUB_INDEX_CHECK, TERCET__PB__SCRUB_STATE__SCRUB_DAMAGED,
                     "index %s differs in %u of %u buckets, starting at bucket %u", x->which->name,
                     differ, BTREE_BUCKET_COUNT, first);
}
