#include "core/txn/recovery.h"

#include "base/assert.h"
#include "base/mutant.h"
#include "base/reader.h"

#include <string.h>

static uint64_t after_ms(uint64_t now_ns, uint64_t ms) {
    return now_ns + ms * 1000000;
}

void txn_recovery_deinit(struct txn_recovery *m) {
    tc_buf_deinit(&m->cursor);
    tc_buf_deinit(&m->deletable);
    tc_map_deinit(&m->gone);
    *m = (struct txn_recovery){0};
}

/* ---- old locks */

struct txn_recovery_lock txn_recovery_new_lock(uint64_t now_ns) {
    return (struct txn_recovery_lock){.since_ns = now_ns,
                                      .query_ns = after_ms(now_ns, TXN_RECOVERY_LOCK_AGE_MS)};
}

/* A delayed PREPARE can lock an item again after the commit. That lock has another number. */
static bool outcome_names_lock(const struct txn_recovery_event *ev) {
    for (size_t i = 0; i < ev->committed_count; i++) {
        const struct txn_part *part = &ev->committed[i];
        if ((part->lock == ev->held.lock || TC_MUTANT("lock-without-identity")) &&
            part->table_id == ev->held.table_id && tc_slice_eq(part->key, ev->held.key))
            return true;
    }
    return false;
}

/* A lock that still exists at the next tick is queried again. */
static enum txn_recovery_action end_query(const struct txn_recovery_event *ev) {
    if (ev->lock)
        ev->lock->querying = false;
    if (ev->lock && ev->err != TC_OK && ev->err != TC_EPENDING)
        ev->lock->query_ns = after_ms(ev->now_ns, TXN_RECOVERY_RETRY_MS);
    return TXN_RECOVERY_NOTHING;
}

static enum txn_recovery_action on_lock_response(const struct txn_recovery_event *ev) {
    if (ev->lock) {
        ev->lock->missing = ev->err == TC_ENOTFOUND ? ev->lock->missing + 1 : 0;
        if (ev->lock->missing >= TXN_RECOVERY_MISSING_MAX)
            return TXN_RECOVERY_ABORT_LOCK;
    }
    if (ev->err != TC_OK || !ev->responded)
        return end_query(ev);
    return outcome_names_lock(ev) ? TXN_RECOVERY_COMMIT_LOCK : TXN_RECOVERY_ABORT_LOCK;
}

/* ---- expired outcomes */

bool txn_recovery_expired(const struct txn_recovery *m, const struct txn_outcome *outcome) {
    bool claim = txn_outcome_is_claim(outcome) && !TC_MUTANT("claim-expires-early");
    return outcome->hlc_ns <=
           m->minutes[claim ? TXN_RECOVERY_CLAIM_MINUTES : TXN_RECOVERY_OUTCOME_MINUTES];
}

/* A table may be missing only because the table map is stale, so one miss proves nothing. */
static bool count_missing_table(struct txn_recovery *m, struct tc_slice key) {
    uintptr_t count = (uintptr_t)tc_map_get(&m->gone, key) + 1;
    if (count < TXN_RECOVERY_GONE_SCANS)
        (void)tc_map_put(&m->gone, key, (void *)count);
    else
        (void)tc_map_del(&m->gone, key);
    return count >= TXN_RECOVERY_GONE_SCANS;
}

/* A row that is not queued now is found again by the next scan. */
static void queue_deletion(struct txn_recovery *m, struct tc_slice key, bool gone) {
    bool full = m->deletable_count >= TXN_RECOVERY_DELETE_ROWS ||
                m->deletable.len >= TXN_RECOVERY_DELETE_BYTES;
    if (full || (gone && !count_missing_table(m, key)))
        return;
    if (!gone && m->gone.count > 0)
        (void)tc_map_del(&m->gone, key);
    tc_buf_append_u32(&m->deletable, (uint32_t)key.len);
    tc_buf_append_slice(&m->deletable, key);
    m->deletable_count++;
}

static void clear_deletions(struct txn_recovery *m) {
    tc_buf_clear(&m->deletable);
    m->deletable_count = 0;
}

static enum txn_recovery_action delete_if_queued(const struct txn_recovery *m) {
    return m->deletable_count > 0 ? TXN_RECOVERY_DELETE : TXN_RECOVERY_NOTHING;
}

static enum txn_recovery_action on_row(struct txn_recovery *m,
                                       const struct txn_recovery_event *ev) {
    tc_buf_clear(&m->cursor);
    tc_buf_append_slice(&m->cursor, ev->key);
    if (ev->outcome == NULL || !txn_recovery_expired(m, ev->outcome))
        return TXN_RECOVERY_NOTHING;
    if (ev->outcome->part_count > 0 && !TC_MUTANT("outcome-forgotten-early"))
        return TXN_RECOVERY_FINISH_PARTS;
    queue_deletion(m, ev->key, /* gone= */ false);
    return TXN_RECOVERY_NOTHING;
}

static enum txn_recovery_action on_scan_end(struct txn_recovery *m,
                                            const struct txn_recovery_event *ev) {
    if (ev->row_count < TXN_RECOVERY_SCAN_ROWS) {
        tc_buf_clear(&m->cursor);
        m->scan_ns = after_ms(ev->now_ns, TXN_RECOVERY_MINUTE_MS);
    }
    return delete_if_queued(m);
}

static void on_part_response(struct txn_recovery *m, const struct txn_recovery_event *ev) {
    struct txn_recovery_parts *parts = ev->parts;
    TC_ASSERT(parts->left > 0);
    parts->gone = parts->gone || ev->err == TC_ENOTFOUND;
    parts->failed = parts->failed || (ev->err != TC_OK && ev->err != TC_ENOTFOUND);
    if (--parts->left == 0 && !parts->failed)
        queue_deletion(m, ev->key, parts->gone);
}

/* ---- the step */

static enum txn_recovery_action on_tick(struct txn_recovery *m,
                                        const struct txn_recovery_event *ev) {
    if (ev->now_ns < m->tick_ns)
        return TXN_RECOVERY_NOTHING;
    m->tick_ns = after_ms(ev->now_ns, TXN_RECOVERY_TICK_MS);
    if (ev->now_ns >= m->minute_ns) {
        m->minute_ns = after_ms(ev->now_ns, TXN_RECOVERY_MINUTE_MS);
        memmove(&m->minutes[1], &m->minutes[0], sizeof m->minutes - sizeof m->minutes[0]);
        m->minutes[0] = ev->applied_hlc_ns;
    }
    return TXN_RECOVERY_VISIT_LOCKS;
}

enum txn_recovery_action txn_recovery_step(struct txn_recovery *m,
                                           const struct txn_recovery_event *ev) {
    switch (ev->type) {
    case TXN_RECOVERY_EV_TERM:
        memset(m->minutes, 0, sizeof m->minutes);
        clear_deletions(m);
        tc_map_deinit(&m->gone);
        break;
    case TXN_RECOVERY_EV_TICK:
        return on_tick(m, ev);
    case TXN_RECOVERY_EV_LOCK:
        if (!ev->lock->querying && ev->now_ns >= ev->lock->query_ns)
            return TXN_RECOVERY_QUERY_LOCK;
        break;
    case TXN_RECOVERY_EV_LOCK_QUERIED:
        TC_ASSERT(!ev->lock->querying);
        ev->lock->querying = true;
        break;
    case TXN_RECOVERY_EV_LOCK_RESPONSE:
        return on_lock_response(ev);
    case TXN_RECOVERY_EV_LOCK_RESOLVED:
        return end_query(ev);
    case TXN_RECOVERY_EV_LOCKS_END:
        if (m->minutes[TXN_RECOVERY_OUTCOME_MINUTES] > 0 && ev->now_ns >= m->scan_ns)
            return TXN_RECOVERY_SCAN;
        return delete_if_queued(m);
    case TXN_RECOVERY_EV_ROW:
        return on_row(m, ev);
    case TXN_RECOVERY_EV_SCAN_END:
        return on_scan_end(m, ev);
    case TXN_RECOVERY_EV_PART_RESPONSE:
        on_part_response(m, ev);
        break;
    case TXN_RECOVERY_EV_DELETED:
        clear_deletions(m);
        break;
    }
    return TXN_RECOVERY_NOTHING;
}

const char *txn_recovery_check(const struct txn_recovery *m) {
    struct tc_reader keys = tc_reader(tc_buf_slice(&m->deletable));
    if (m->deletable_count > TXN_RECOVERY_DELETE_ROWS)
        return "more outcome rows are queued for deletion than one entry may hold";
    for (size_t i = 0; i < m->deletable_count; i++)
        (void)tc_reader_bytes(&keys, tc_reader_u32(&keys));
    if (!tc_reader_at_end(&keys))
        return "the keys queued for deletion do not match their count";
    for (size_t i = 1; i <= TXN_RECOVERY_CLAIM_MINUTES; i++)
        if (m->minutes[i] != 0 && m->minutes[i - 1] == 0)
            return "the retention clock has a gap";
    return NULL;
}
