/* The entry points of the protocol: its lifetime, checkpoints, status and drains. */
#include "migrate/private.h"

#include "base/alloc.h"
#include "base/assert.h"
#include "base/minmax.h"
#include "base/mutant.h"

enum {
    TROUBLE_SHOWN_MS = 5000, /* longer than the longest delay between two attempts */
    ITEM_MU_MAX = 100 * MIGRATE_UNIT_MU,
};

static bool writes(const struct migrate *m) {
    return m->config.follows || m->config.repairs;
}

static bool reads_streams(const struct migrate *m) {
    return m->config.follows || m->config.watches;
}

static void open_table(struct migrate *m, struct table *t, struct migrate_table *saved) {
    *t = (struct table){.saved = saved, .item_mu = ITEM_MU_MAX, .key_mu = MIGRATE_UNIT_MU};
    for (enum key_state state = 0; state < KEY_STATES; state++)
        tc_list_init(&t->by_state[state]);
    if (writes(m))
        migrate__keys_load(m, t);
    if (reads_streams(m))
        migrate__stream_open(m, t);
}

struct migrate *migrate_new(struct migrate_state *state, const struct migrate_config *config,
                            uint64_t now_ms) {
    TC_ASSERT(config->connections > 0 && config->read_units <= MIGRATE_READ_UNITS_MAX);
    TC_ASSERT(TC_IMPLIES(config->follows && config->scans, config->repairs));
    TC_ASSERT(TC_IMPLIES(config->watches, !config->follows && !config->scans && !config->repairs));
    struct migrate *m = tc_calloc(1, sizeof *m);
    *m = (struct migrate){.state = state,
                          .config = *config,
                          .now_ms = now_ms,
                          .prng = tc_prng(config->seed),
                          .tables = tc_calloc(state->table_count, sizeof *m->tables),
                          .table_count = state->table_count};
    for (enum queue_kind kind = 0; kind < QUEUE_KINDS; kind++)
        tc_list_init(&m->queues[kind].waiting);
    tc_list_init(&m->batches);
    tc_list_init(&m->pages);
    migrate__capacity_init(&m->capacity, config->read_units, now_ms);
    /* The keys of the writes that were in flight are unknown, but the checkpoint precedes them. */
    if (state->may_be_writing && !TC_MUTANT("migrate-no-wait-after-crash"))
        m->late_until_ms = m->hold_until_ms = now_ms + config->late_write_ms;
    state->may_be_writing |= writes(m);
    for (size_t i = 0; i < m->table_count; i++)
        open_table(m, &m->tables[i], &state->tables[i]);
    return m;
}

void migrate_free(struct migrate *m) {
    for (struct tc_list *n = m->batches.next, *next; n != &m->batches; n = next) {
        next = n->next;
        migrate__batch_free(m, TC_CONTAINER(n, struct batch, node));
    }
    for (struct tc_list *n = m->pages.next, *next; n != &m->pages; n = next) {
        next = n->next;
        migrate__page_free(m, TC_CONTAINER(n, struct page, node));
    }
    for (struct table *t = m->tables; t < m->tables + m->table_count; t++) {
        struct tc_slice bytes;
        void *key;
        for (size_t at = 0; tc_map_next(&t->keys, &at, &bytes, &key);)
            free(key);
        tc_map_deinit(&t->keys);
        if (reads_streams(m))
            migrate__stream_close(t);
    }
    free(m->tables);
    tc_arena_deinit(&m->arena);
    json_item_deinit(&m->reader);
    tc_buf_deinit(&m->key);
    tc_buf_deinit(&m->item);
    free(m);
}

/* ---- drains */

void migrate_drain(struct migrate *m, uint64_t quiet_ms, uint64_t now_ms) {
    TC_ASSERT(m->config.follows && m->drain != DRAIN_CLOSED);
    m->drain = DRAIN_QUIET;
    m->drain_ms = m->now_ms = now_ms;
    m->quiet_ms = quiet_ms;
    m->is_quiet = m->is_drained = false;
    for (struct table *t = m->tables; t < m->tables + m->table_count; t++)
        if (migrate__stream_awaits_children(m, t))
            migrate__stream_list_soon(m, t);
}

void migrate_drain_closed(struct migrate *m, uint64_t now_ms) {
    TC_ASSERT(m->config.follows);
    m->drain = DRAIN_CLOSED;
    m->now_ms = now_ms;
    m->is_quiet = m->is_drained = false;
    for (size_t i = 0; i < m->table_count; i++)
        migrate__stream_list_soon(m, &m->tables[i]);
}

static bool are_streams_drained(const struct migrate *m) {
    const uint64_t quiet_until_ms = max_u64(m->drain_ms, m->changed_ms) + m->quiet_ms;
    for (const struct table *t = m->tables; t < m->tables + m->table_count; t++)
        if (m->drain == DRAIN_CLOSED
                ? !t->stream.is_closed
                : !t->stream.is_located || t->saved->read_until_ms < quiet_until_ms ||
                      migrate__stream_awaits_children(m, t))
            return false;
    return true;
}

static uint64_t pending_keys(const struct migrate *m) {
    return m->key_counts[KEY_QUEUED] + m->key_counts[KEY_WRITING] + m->key_counts[KEY_LATE];
}

static void plan_drain(struct migrate *m) {
    if (m->drain == DRAIN_NONE)
        return;
    const bool ignores_late = TC_MUTANT("migrate-drain-ignores-late-writes");
    m->is_quiet = (m->now_ms >= m->late_until_ms || ignores_late) && are_streams_drained(m);
    m->is_drained = m->is_quiet && m->error[0] == '\0' &&
                    pending_keys(m) == (ignores_late ? m->key_counts[KEY_LATE] : 0);
}

/* ---- requests */

static bool is_sending(const struct migrate *m) {
    return m->error[0] == '\0' && !m->is_stopping && !m->is_drained;
}

/* The time alone can show a gap, so this precedes every response and every decision. */
static void set_time(struct migrate *m, uint64_t now_ms) {
    const bool has_passed = now_ms > m->now_ms;
    m->now_ms = max_u64(m->now_ms, now_ms);
    tc_arena_reset(&m->arena);
    for (size_t i = 0; has_passed && reads_streams(m) && i < m->table_count; i++)
        migrate__stream_plan(m, &m->tables[i]);
}

static void survey(struct migrate *m) {
    for (size_t i = 0; reads_streams(m) && i < m->table_count; i++)
        migrate__stream_plan(m, &m->tables[i]);
    if (!m->is_drained)
        plan_drain(m);
}

static void plan(struct migrate *m) {
    survey(m);
    if ((m->now_ms < m->hold_until_ms && !TC_MUTANT("migrate-scan-during-wait")) || m->is_drained)
        return;
    migrate__keys_plan(m);
    if (m->config.scans) {
        migrate__verify_plan(m);
        migrate__scan_plan(m);
    }
}

struct migrate_call *migrate_next_call(struct migrate *m, uint64_t now_ms) {
    set_time(m, now_ms);
    struct request *r = is_sending(m) ? migrate__pick(m) : NULL;
    if (r == NULL && is_sending(m)) {
        plan(m);
        r = is_sending(m) ? migrate__pick(m) : NULL;
    }
    return r ? &r->call : NULL;
}

void migrate_finish_call(struct migrate *m, struct migrate_call *call,
                         const struct migrate_response *response, uint64_t now_ms) {
    set_time(m, now_ms);
    migrate__finish(m, TC_CONTAINER(call, struct request, call), response);
}

/* ---- state and status */

void migrate_stop(struct migrate *m) {
    m->is_stopping = true;
}

void migrate_checkpoint(struct migrate *m, uint64_t now_ms) {
    set_time(m, now_ms);
    if (!writes(m))
        return;
    for (size_t i = 0; i < m->table_count; i++)
        migrate__keys_save(&m->tables[i]);
    m->state->may_be_writing =
        !m->is_stopping || m->writes_in_flight > 0 ||
        (m->now_ms < m->late_until_ms && !TC_MUTANT("migrate-stop-forgets-late-writes"));
}

static uint64_t lag_ms(const struct migrate *m) {
    uint64_t since_ms = m->now_ms;
    for (const struct table *t = m->tables; t < m->tables + m->table_count; t++) {
        const struct key *k = migrate__key_first(t, KEY_QUEUED);
        if (k)
            since_ms = min_u64(since_ms, k->since_ms);
        if (reads_streams(m))
            since_ms = min_u64(since_ms, t->saved->read_until_ms);
    }
    for (struct tc_list *n = m->batches.next; n != &m->batches; n = n->next)
        since_ms = min_u64(since_ms, TC_CONTAINER(n, struct batch, node)->since_ms);
    return m->now_ms - since_ms;
}

struct migrate_status migrate_status(struct migrate *m, uint64_t now_ms) {
    set_time(m, now_ms);
    survey(m);
    struct migrate_status s = {
        .error = m->error[0] ? m->error : NULL,
        .trouble =
            m->trouble[0] && m->now_ms < m->trouble_ms + TROUBLE_SHOWN_MS ? m->trouble : NULL,
        .wait_ms = m->late_until_ms - min_u64(m->late_until_ms, m->now_ms),
        .lag_ms = lag_ms(m),
        .pending = pending_keys(m),
        .rejected = m->key_counts[KEY_REJECTED],
        .synchronized = m->synchronized,
        .read_units = m->capacity.used_mu / MIGRATE_UNIT_MU,
        .changed_ms = m->changed_ms,
        .covered_ms = m->now_ms,
        .is_located = true,
        .is_verified = true,
        .is_drained = m->is_drained,
        .is_stopped = m->is_stopping && m->writes_in_flight == 0,
    };
    memcpy(s.findings, m->findings, sizeof s.findings);
    for (const struct table *t = m->tables; t < m->tables + m->table_count; t++) {
        s.is_verified &= migrate_table_is_verified(t->saved);
        s.covered_ms = min_u64(s.covered_ms, t->stream.covered_ms);
        s.is_located &= !reads_streams(m) || t->stream.is_located;
    }
    return s;
}
