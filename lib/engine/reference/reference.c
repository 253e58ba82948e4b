#include "engine/reference/reference_private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/crc32c.h"
#include "core/entry/entry.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum {
    NS_PER_MS = 1000000,
};

static struct reference *new_reference(struct reference_rows *rows,
                                       const struct reference_opts *opts) {
    struct reference *r = tc_calloc(1, sizeof *r);
    rows->uses++;
    r->rows = rows;
    r->group_id = opts->group_id;
    tc_buf_append_slice(&r->start, opts->start);
    tc_buf_append_slice(&r->end, opts->end);
    return r;
}

tc_err reference_new(struct tc_fs *fs, const char *path, const struct reference_opts *opts,
                     struct reference **ret_ref) {
    struct rowset *set = NULL;
    TC_TRY(rowset_new(fs, path, &(struct rowset_opts){.buffer_bytes = opts->buffer_bytes}, &set));
    struct reference_rows *rows = tc_malloc(sizeof *rows);
    *rows = (struct reference_rows){
        .fs = fs, .buffer_bytes = opts->buffer_bytes, .set = set, .observer = opts->observer};
    *ret_ref = new_reference(rows, opts);
    return TC_OK;
}

static struct reference_opts options_like(const struct reference *r, uint64_t group_id) {
    return (struct reference_opts){.group_id = group_id,
                                   .start = tc_buf_slice(&r->start),
                                   .end = tc_buf_slice(&r->end),
                                   .buffer_bytes = r->rows->buffer_bytes};
}

struct reference *reference_new_shared(struct reference *other, uint64_t group_id) {
    const struct reference_opts opts = options_like(other, group_id);
    return new_reference(other->rows, &opts);
}

void reference_free(struct reference *r) {
    if (!r)
        return;
    if (--r->rows->uses == 0) {
        rowset_free(r->rows->set);
        free(r->rows);
    }
    tc_buf_deinit(&r->start);
    tc_buf_deinit(&r->end);
    tc_buf_deinit(&r->encoded_hash);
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

tc_err reference_snapshot_item(struct reference *r, struct tc_slice key, struct tc_slice value) {
    TC_ASSERT(r->at.index == 0);
    if (tc_slice_cmp(tc_buf_slice(&r->last_key), key) >= 0)
        return record_problem(r, TC_ECORRUPT, "the snapshot's keys are out of order");
    const struct btree_item_hash hash = btree_item_hash(key, value);
    TC_TRY(reference__put(r, key, value, &hash));
    btree_sums_add(&r->snapshot_sums, &hash);
    tc_buf_clear(&r->last_key);
    tc_buf_append_slice(&r->last_key, key);
    return TC_OK;
}

tc_err reference_snapshot_end(struct reference *r, const struct paxos_mark *at,
                              const struct btree_sums *sums) {
    TC_ASSERT(r->at.index == 0);
    if (sums && memcmp(&r->snapshot_sums, sums, sizeof *sums) != 0)
        return record_problem(r, TC_ECORRUPT, "the snapshot's items do not match its checksums");
    TC_TRY(rowset_flush(r->rows->set));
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
    TC_TRY(reference__changes_add(r, &w));
    r->times.write_ms = w.hlc_ns / NS_PER_MS;
    note_time(r, w.hlc_ns);
    for (struct entry_iter it = entry_iter(&w); entry_next(&it, &m);) {
        tc_err err = m.op == ENTRY_PUT ? reference__put(r, m.key, m.item, /* hash= */ NULL)
                                       : reference__delete(r, m.key);
        if (err == TC_ELIMIT)
            return record_problem(r, TC_ECORRUPT, "entry %" PRIu64 ": invalid key or item size",
                                  e->index);
        TC_TRY(err);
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
    TC_TRY(reference__changes_end_span(r));
    r->seal_index = e->index;
    r->seal_type = e->type;
    return rowset_flush(r->rows->set); /* it may now wait for a child, among many others */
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
    const struct reference_opts opts = options_like(from, from->group_id);
    struct reference *r = NULL;
    TC_TRY(reference_new(from->rows->fs, path, &opts, &r));
    tc_err err = reference__copy_rows(r, from, /* group_rows= */ true);
    if (err != TC_OK) {
        reference_free(r);
        return err;
    }
    r->at = from->at;
    r->times = from->times;
    r->changes = from->changes;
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

bool reference_is_sealed(const struct reference *r) {
    return r->seal_index != 0;
}
