#include "engine/store/stream/period.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/mutant.h"
#include "core/cluster/format_levels.h"
#include "core/paxos/commit_notice.h"
#include "engine/store/archive/archive.h"
#include "engine/store/cluster/directory.h"
#include "engine/store/group/group.h"
#include "engine/store/group/hybrid_time.h"
#include "engine/store/replica/reading.h"
#include "engine/store/request/capture.h"
#include "engine/store/request/leader_write.h"
#include "engine/store/txn/txn.h"

#include <inttypes.h>

/* ---- when the row is written */

static size_t wanted_count(const struct replica *r) {
    return r->data.schema ? r->data.schema->capture_count : 0;
}

static bool matches_schema(const struct replica *r) {
    const struct capture_row *row = r->request.capture.row;
    if (row == NULL || r->data.schema == NULL)
        return row == NULL && wanted_count(r) == 0;
    const struct index_capture *wanted = r->data.schema->captures;
    bool same = row->count == wanted_count(r);
    for (size_t i = 0; same && i < row->count; i++)
        same = row->at[i].id == wanted[i].id && row->at[i].old_images == wanted[i].old_images;
    return same;
}

static bool ends_capture(const struct replica *r, const struct capture_row *row) {
    size_t kept = 0;
    for (size_t i = 0; i < row->count; i++)
        for (size_t k = 0; k < wanted_count(r); k++)
            kept += row->at[i].id == r->data.schema->captures[k].id;
    return kept < row->count;
}

/* Return 28/32 to 31/32 of the shard age, so that a table's shards do not all end together. */
static uint64_t period_ns(const struct replica *r) {
    const uint64_t part_ns = r->store->options.shard_age_ms * STORE_MS_NS / 32;
    return 28 * part_ns + tc_hash64(TC_SLICE_LIT("period"), r->group_id) % (3 * part_ns + 1);
}

/* A row from the future was written under a wrong clock, and might otherwise stay for years. */
static bool has_aged(const struct replica *r, const struct capture_row *row) {
    const uint64_t now_ns = store__hybrid_time_now(r);
    return (now_ns > row->hlc_ns ? now_ns - row->hlc_ns : row->hlc_ns - now_ns) >= period_ns(r);
}

/* An existing row proves that the cluster has the format level, even if this store's directory is
 * out of date. */
static bool is_write_due(const struct replica *r) {
    const struct capture_row *row = r->request.capture.row;
    if (r->data.schema_unknown || r->status.seal_index != 0 || store__capture_is_pending(r))
        return false;
    if (store__capture_awaits_old_images(r) && store__txn_may_have_large_lock(r))
        return false; /* PREPARE adds no further ones */
    if (row && ends_capture(r, row) && store__txn_may_have_lock_of_old_schema(r) &&
        !TC_MUTANT("stream-ends-before-finish"))
        return false; /* the transaction may have been acknowledged */
    if (row)
        return !matches_schema(r) || has_aged(r, row);
    return wanted_count(r) > 0 && (store__directory_level(r->store) >= FORMAT_LEVEL_STREAMS ||
                                   TC_MUTANT("stream-ignores-format-level"));
}

/* After a failure, a later tick tries again. */
static void write_row(struct replica *r) {
    const uint64_t now_ns = store__hybrid_time_now(r), hlc_ns = store__hybrid_time_next(r);
    struct capture_row row = {.group_id = r->group_id,
                              .index = store__group_next_index(r),
                              .hlc_ns = store__min_ns(now_ns, hlc_ns),
                              .count = wanted_count(r)};
    struct entry_mutation m = {.op = ENTRY_DELETE, .key = capture_row_key()};
    struct tc_buf value = {0};
    uint64_t index = 0;
    if (row.count > 0) {
        memcpy(row.at, r->data.schema->captures, row.count * sizeof row.at[0]);
        capture_row_encode(&row, &value);
        m.op = ENTRY_PUT;
        m.item = tc_buf_slice(&value);
    }
    if (store__leader_write(r, &m, 1, hlc_ns, /* if_room= */ true, &index) == TC_OK) {
        TC_ASSERT(index == row.index);
        r->request.capture.proposed_index = index;
        TC_TRACE(&r->store->env.trace, "g%" PRIu64 " %zu captures -> row at %" PRIu64, r->group_id,
                 row.count, index);
    }
    tc_buf_deinit(&value);
}

/* ---- events */

static tc_err load_row(struct replica *r) {
    if (store__capture_is_loaded(r))
        return store__capture_load(r);
    if (store__task_waits(r, STORE_TASK_CAPTURE))
        return TC_EPENDING;
    struct store_attempt attempt = store__task_begin(r, STORE_TASK_CAPTURE);
    tc_err err = store__capture_load(r);
    (void)store__task_end(&attempt);
    return err;
}

/* The first entry of a generation ends the group's shards, but only once it is archived. */
static void archive_new_generation(struct replica *r) {
    const struct paxos_entry *e = paxos_entry_at(r->paxos, r->status.archived);
    const uint64_t archived = paxos_ballot_generation(e ? e->ballot : r->status.base.ballot);
    if (archived != paxos_ballot_generation(r->status.ballot))
        store__archive_hurry(r, r->status.lead_index);
}

void store__period_tick(struct replica *r) {
    if (!store__group_leads(r) || load_row(r) != TC_OK)
        return;
    if (r->request.capture.row)
        archive_new_generation(r);
    else if (r->status.archived >= r->archive.urgent_index) /* that includes the row's deletion */
        paxos_set_commit_notices(r->paxos, /* enabled= */ false);
    if (is_write_due(r))
        write_row(r);
}

void store__period_applied(struct replica *r, const struct entry_mutation *m) {
    if (!tc_slice_eq(m->key, capture_row_key()))
        return;
    store__capture_set(r, m->item);
    store__archive_hurry(r, r->data.applied.index + 1);
}

/* ---- queries */

bool store__period_is_settled(const struct replica *r) {
    return store__group_leads(r) && store__capture_is_loaded(r) && !r->data.schema_unknown &&
           !r->group.blocked && !store__capture_is_pending(r) && matches_schema(r);
}

/* Until a new leader serves, its log may hold a row that it has not applied. */
bool store__period_may_be_open(const struct replica *r) {
    return r->status.role == PAXOS_LEADER &&
           (!store__group_leads(r) || r->group.blocked || !store__capture_is_loaded(r) ||
            r->request.capture.row != NULL || store__capture_is_pending(r));
}
