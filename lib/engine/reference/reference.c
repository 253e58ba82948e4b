#include "engine/reference/reference_private.h"

#include "base/assert.h"
#include "base/crc32c.h"
#include "core/entry/entry.h"
#include "core/index/index_aux.h"
#include "env/fs.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    DIRTY_BYTES = 64 << 20,
    SCAN_ITEMS = 4096,
    NS_PER_MS = 1000000,
};

static struct reference *new_reference_in_file(struct reference_file *file, uint64_t group_id) {
    struct reference *r = calloc(1, sizeof *r);
    TC_ASSERT(r != NULL);
    file->uses++;
    r->file = file;
    r->tree = file->tree;
    r->group_id = group_id;
    return r;
}

tc_err reference_new(struct tc_fs *fs, const char *path, const struct reference_opts *opts,
                     struct reference **ret_ref) {
    size_t len = strlen(path);
    if (len == 0 || len >= TC_FS_PATH_MAX)
        return TC_EINVAL;
    tc_err err = tc_fs_unlink(fs, path);
    if (err != TC_OK && err != TC_ENOTFOUND)
        return err;
    struct btree_opts tree_opts = {.group_id = opts->group_id,
                                   .cache_bytes = opts->cache_bytes,
                                   .dirty_bytes_max =
                                       opts->dirty_bytes_max ? opts->dirty_bytes_max : DIRTY_BYTES,
                                   .scratch = true,
                                   .create = true};
    struct btree *tree = NULL;
    TC_TRY(btree_open(fs, path, &tree_opts, &tree));
    struct reference_file *file = calloc(1, sizeof *file);
    TC_ASSERT(file != NULL);
    file->fs = fs;
    file->tree = tree;
    memcpy(file->path, path, len + 1);
    *ret_ref = new_reference_in_file(file, opts->group_id);
    return TC_OK;
}

struct reference *reference_new_shared(struct reference *other, uint64_t group_id) {
    struct reference *r = new_reference_in_file(other->file, group_id);
    btree_sums(r->tree, &r->others);
    return r;
}

static void release_file(struct reference_file *file) {
    if (--file->uses > 0)
        return;
    btree_close(file->tree);
    /* If the unlink fails, the next reference replaces the leftover file. */
    TC_IGNORE(tc_fs_unlink(file->fs, file->path));
    free(file);
}

void reference_free(struct reference *r) {
    if (!r)
        return;
    release_file(r->file);
    tc_buf_deinit(&r->last_key);
    tc_buf_deinit(&r->split_key);
    free(r);
}

__attribute__((format(printf, 3, 4))) static tc_err record_problem(struct reference *r, tc_err err,
                                                                   const char *fmt, ...) {
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(r->problem, sizeof r->problem, fmt, args);
    va_end(args);
    return err;
}

tc_err reference__put(struct reference *r, struct tc_slice key, struct tc_slice value) {
    tc_err err = btree_put(r->tree, key, value);
    if (err != TC_EBUSY)
        return err;
    TC_TRY(btree_checkpoint(r->tree, &(struct btree_stamp){.index = r->at.index}));
    return btree_put(r->tree, key, value);
}

/* Every group of a table records a backfill under the same key. Remove another group's row from the
 * tree and from `others`, so that the snapshot's own row counts in full. */
static tc_err drop_other_backfill(struct reference *r, struct tc_slice key) {
    struct btree_sums before, after;
    btree_sums(r->tree, &before);
    tc_err err = btree_delete(r->tree, key);
    btree_sums(r->tree, &after);
    for (size_t i = 0; i < sizeof before.sum / sizeof before.sum[0]; i++)
        r->others.sum[i] -= before.sum[i] - after.sum[i];
    return err == TC_ENOTFOUND ? TC_OK : err;
}

tc_err reference_snapshot_item(struct reference *r, struct tc_slice key, struct tc_slice value) {
    TC_ASSERT(r->at.index == 0);
    if (tc_slice_cmp(tc_buf_slice(&r->last_key), key) >= 0)
        return record_problem(r, TC_ECORRUPT, "the snapshot's keys are out of order");
    if (index_key_kind(key) == INDEX_KIND_BACKFILL)
        TC_TRY(drop_other_backfill(r, key));
    TC_TRY(reference__put(r, key, value));
    tc_buf_clear(&r->last_key);
    tc_buf_append_slice(&r->last_key, key);
    return TC_OK;
}

tc_err reference_snapshot_end(struct reference *r, const struct paxos_mark *at,
                              const struct btree_sums *sums) {
    TC_ASSERT(r->at.index == 0);
    struct btree_sums own;
    btree_sums(r->tree, &own);
    for (size_t i = 0; i < sizeof own.sum / sizeof own.sum[0]; i++)
        own.sum[i] -= r->others.sum[i];
    if (sums && memcmp(&own, sums, sizeof own) != 0)
        return record_problem(r, TC_ECORRUPT, "the snapshot's items do not match its checksums");
    r->at = *at;
    return TC_OK;
}

static tc_err check_entry(struct reference *r, const struct paxos_entry *e, struct tc_slice body) {
    if (e->index != r->at.index + 1)
        return record_problem(r, TC_ECORRUPT, "found entry %" PRIu64 ", expected entry %" PRIu64,
                              e->index, r->at.index + 1);
    if (e->body_len != body.len || e->body_crc != tc_crc32c(0, body.data, body.len))
        return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": body checksum mismatch",
                              e->index);
    if (e->chain != paxos_chain(r->group_id, r->at.chain, e))
        return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": chain hash mismatch", e->index);
    return TC_OK;
}

static void note_time(struct reference *r, uint64_t hlc_ns) {
    if (hlc_ns > r->times.newest_ns)
        r->times.newest_ns = hlc_ns;
}

static tc_err apply_write(struct reference *r, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_write w;
    struct entry_mutation m;
    if (entry_write_decode(body, &w) != TC_OK)
        return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": malformed WRITE entry", e->index);
    r->times.write_ms = w.hlc_ns / NS_PER_MS;
    note_time(r, w.hlc_ns);
    for (struct entry_iter it = entry_iter(&w); entry_next(&it, &m);) {
        tc_err err =
            m.op == ENTRY_PUT ? reference__put(r, m.key, m.item) : btree_delete(r->tree, m.key);
        if (err == TC_EINVAL || err == TC_ELIMIT)
            return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": invalid key or item size",
                                  e->index);
        if (err != TC_OK && err != TC_ENOTFOUND)
            return err;
    }
    return TC_OK;
}

/* A scrub marker changes no data, so a marker without a readable timestamp is not an error. */
static void apply_scrub_marker(struct reference *r, struct tc_slice body) {
    uint64_t hlc_ns = 0;
    if (entry_scrub_decode(body, &hlc_ns) == TC_OK)
        r->times.mark_ms = hlc_ns / NS_PER_MS;
    note_time(r, hlc_ns);
}

static tc_err apply_split(struct reference *r, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_split split;
    if (entry_split_decode(body, &split) != TC_OK)
        return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": malformed SPLIT entry", e->index);
    memcpy(r->seal_group_ids, split.group_ids, sizeof r->seal_group_ids);
    r->times.seal_ms = split.hlc_ns / NS_PER_MS;
    note_time(r, split.hlc_ns);
    tc_buf_clear(&r->split_key);
    tc_buf_append_slice(&r->split_key, split.key);
    return TC_OK;
}

static tc_err apply_seal(struct reference *r, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_seal seal;
    if (entry_seal_decode(body, &seal) != TC_OK)
        return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": malformed SEAL entry", e->index);
    r->times.seal_ms = seal.hlc_ns / NS_PER_MS;
    note_time(r, seal.hlc_ns);
    r->seal_group_ids[0] = seal.merged_group_id;
    r->seal_group_ids[1] = 0;
    return TC_OK;
}

static tc_err apply_merge(struct reference *r, const struct paxos_entry *e, struct tc_slice body) {
    struct entry_merge m;
    if (entry_merge_decode(body, &m) != TC_OK)
        return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": malformed MERGE entry", e->index);
    r->times.seal_ms = m.hlc_ns / NS_PER_MS;
    note_time(r, m.hlc_ns);
    r->seal_group_ids[0] = m.merged_group_id;
    r->seal_group_ids[1] = 0;
    r->right_group_id = m.right_group_id;
    r->right_at = (struct paxos_mark){.index = m.right_index, .chain = m.right_chain};
    return TC_OK;
}

static tc_err apply_sealing(struct reference *r, const struct paxos_entry *e,
                            struct tc_slice body) {
    TC_TRY(e->type == PAXOS_SPLIT  ? apply_split(r, e, body)
           : e->type == PAXOS_SEAL ? apply_seal(r, e, body)
                                   : apply_merge(r, e, body));
    r->seal_index = e->index;
    r->seal_type = e->type;
    return TC_OK;
}

static tc_err apply_body(struct reference *r, const struct paxos_entry *e, struct tc_slice body) {
    if (r->seal_index && e->type != PAXOS_LEAD && e->type != PAXOS_CONF)
        return record_problem(r, TC_ECORRUPT,
                              "entry %" PRIu64 " follows the split or merge that ended the log",
                              e->index);
    switch (e->type) {
    case PAXOS_WRITE:
        return apply_write(r, e, body);
    case PAXOS_SPLIT:
    case PAXOS_SEAL:
    case PAXOS_MERGE:
        return apply_sealing(r, e, body);
    case PAXOS_LEAD:
    case PAXOS_CONF:
    case PAXOS_GENESIS:
    case PAXOS_ARCHIVED:
        return TC_OK;
    case PAXOS_SCRUB:
        apply_scrub_marker(r, body);
        return TC_OK;
    default:
        return record_problem(r, TC_EUNSUPPORTED, "entry %" PRIu64 " has unsupported type %u",
                              e->index, (unsigned)e->type);
    }
}

tc_err reference_apply(struct reference *r, const struct paxos_entry *e, struct tc_slice body) {
    TC_TRY(check_entry(r, e, body));
    TC_TRY(apply_body(r, e, body));
    r->at = (struct paxos_mark){.index = e->index, .ballot = e->ballot, .chain = e->chain};
    return TC_OK;
}

tc_err reference_copy(struct reference *from, const char *path, struct reference **ret_ref) {
    struct reference_opts opts = {.group_id = from->group_id};
    struct reference *r = NULL;
    TC_TRY(reference_new(from->file->fs, path, &opts, &r));
    tc_err err = reference__copy_rows(r, from, /* backfills= */ true);
    if (err != TC_OK) {
        reference_free(r);
        return err;
    }
    r->at = from->at;
    r->times = from->times;
    r->seal_index = from->seal_index;
    r->seal_type = from->seal_type;
    memcpy(r->seal_group_ids, from->seal_group_ids, sizeof r->seal_group_ids);
    tc_buf_append_slice(&r->split_key, tc_buf_slice(&from->split_key));
    r->right_group_id = from->right_group_id;
    r->right_at = from->right_at;
    *ret_ref = r;
    return TC_OK;
}

const char *reference_problem(const struct reference *r) {
    return r->problem;
}

struct reference_times reference_times(const struct reference *r) {
    return r->times;
}

void reference_snapshot_time(struct reference *r, uint64_t write_ms) {
    r->times.write_ms = write_ms;
    note_time(r, (write_ms + 1) * NS_PER_MS - 1);
}

struct paxos_mark reference_mark(const struct reference *r) {
    return r->at;
}

void reference_sums(const struct reference *r, struct btree_sums *ret_sums) {
    btree_sums(r->tree, ret_sums);
}

uint64_t reference_item_count(const struct reference *r) {
    return btree_stats(r->tree).item_count;
}

tc_err reference_bucket(struct reference *r, uint32_t bucket,
                        void (*visit)(void *user, struct tc_slice key,
                                      const struct btree_item_hash *hash),
                        void *user) {
    struct tc_buf start = {0}, next = {0};
    tc_err err = TC_OK;
    while (err == TC_OK) {
        err = btree_bucket_scan(r->tree, bucket, tc_buf_slice(&start), SCAN_ITEMS, visit, user,
                                &next);
        struct tc_buf swap = start;
        start = next;
        next = swap;
    }
    tc_buf_deinit(&start);
    tc_buf_deinit(&next);
    return err == TC_EEND ? TC_OK : err;
}

tc_err reference_get(struct reference *r, struct tc_slice key, struct tc_slice *ret_value) {
    return btree_get(r->tree, key, ret_value);
}

tc_err reference_next(struct reference *r, struct tc_buf *key, struct tc_slice *ret_value) {
    struct btree_cursor c;
    btree_cursor_init(&c, r->tree);
    tc_err err = btree_cursor_seek(&c, key->len ? BTREE_GT : BTREE_GE, tc_buf_slice(key));
    if (err == TC_OK)
        err = btree_get(r->tree, tc_buf_slice(&c.key), ret_value);
    if (err == TC_OK) {
        tc_buf_clear(key);
        tc_buf_append_slice(key, tc_buf_slice(&c.key));
    }
    btree_cursor_deinit(&c);
    return err;
}

tc_err reference_rows(struct reference *r, struct tc_slice from, struct tc_slice to,
                      reference_visit *visit, void *user) {
    struct btree_cursor c;
    struct tc_slice value;
    btree_cursor_init(&c, r->tree);
    tc_err err = btree_cursor_seek(&c, BTREE_GE, from);
    while (err == TC_OK && (to.len == 0 || tc_slice_cmp(tc_buf_slice(&c.key), to) < 0)) {
        err = btree_cursor_value(&c, &value);
        if (err == TC_OK)
            err = visit(user, tc_buf_slice(&c.key), value);
        if (err == TC_OK)
            err = btree_cursor_next(&c);
    }
    btree_cursor_deinit(&c);
    return err == TC_EEND ? TC_OK : err;
}

void reference_successors(const struct reference *r, uint64_t ret_group_ids[2]) {
    for (int i = 0; i < 2; i++)
        ret_group_ids[i] = r->seal_index ? r->seal_group_ids[i] : 0;
}

bool reference_is_sealed(const struct reference *r) {
    return r->seal_index != 0;
}
