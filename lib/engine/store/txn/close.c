#include "engine/store/txn/close.h"

#include "base/assert.h"
#include "base/map_free.h"
#include "base/mutant.h"
#include "core/index/final.h"
#include "engine/store/archive/archive.h"
#include "engine/store/group/group.h"
#include "engine/store/replica/reading.h"
#include "engine/store/schedule/schedule.h"
#include "engine/store/txn/query.h"

#include <stdlib.h>

/* Another table that an outcome names. */
struct participant {
    uint64_t table_id;
    size_t in_flight;
    bool failed;   /* a FINISH of this pass has failed, so the pass skips its other parts */
    bool finished; /* it has confirmed every FINISH of a whole pass */
};

struct txn_closing {
    uint64_t schema_version;
    uint64_t last_index;  /* no later entry writes an outcome that names another table */
    struct tc_buf cursor; /* key of the last row that this pass has handled */
    size_t rows_left;     /* in this tick */
    size_t in_flight;
    bool pass_ended;
    bool scanned;               /* a pass has ended, so `participants` is complete */
    uint64_t retry_ns;          /* earliest start of the next pass */
    struct tc_map participants; /* table id -> struct participant */
    struct tc_buf unfinished;   /* uint64_t[]: table ids; valid if `scanned` */
};

static bool is_closed(const struct replica *r) {
    return r->data.schema && index_version_is_final(r->data.schema->version);
}

/* DECIDE creates the leader's state, so without that no outcome is pending either. */
static bool may_have_outcomes(const struct replica *r) {
    return (r->txn.leader != NULL || r->data.aux.count > 0) &&
           !TC_MUTANT("delete-forgets-outcomes");
}

static const struct txn_closing *closing_of(const struct replica *r) {
    const struct store_txn *t = r->txn.leader;
    const struct txn_closing *c = t && t->term == r->group.term_ballot ? t->closing : NULL;
    return c && c->schema_version == r->data.schema->version ? c : NULL;
}

/* The outcomes of a sealed group belong to its successors. */
bool store__txn_close_has_work(const struct replica *r) {
    if (!is_closed(r) || !store__group_leads(r) || r->group.seal || !may_have_outcomes(r))
        return false;
    const struct txn_closing *c = closing_of(r);
    return c == NULL || !c->scanned || c->unfinished.len > 0;
}

/* ---- passes over the outcome rows */

static struct participant *participant_of(struct txn_closing *c, uint64_t table_id) {
    struct participant *p = tc_map_get(&c->participants, tc_map_u64_key(&table_id));
    if (p == NULL) {
        p = calloc(1, sizeof *p);
        TC_ASSERT(p != NULL);
        p->table_id = table_id;
        (void)tc_map_put(&c->participants, tc_map_u64_key(&table_id), p);
    }
    return p;
}

/* Half of the store's queries are left for locks and reads. */
static bool finish_outcome(void *user, struct tc_slice key, const struct txn_outcome *o) {
    struct replica *r = user;
    struct txn_closing *c = r->txn.leader->closing;
    if (o && r->store->txn.query_count + o->part_count > TXN_QUERIES_MAX / 2)
        return false;
    for (size_t i = 0; o && i < o->part_count; i++) {
        if (o->parts[i].table_id == r->desc->partition->table_id)
            continue;
        struct participant *p = participant_of(c, o->parts[i].table_id);
        if (p->failed || p->finished)
            continue;
        struct txn_query *a = store__txn_query_new(r, TXN_QUERY_CLOSE);
        TC_ASSERT(a != NULL);
        a->table_id = p->table_id;
        p->in_flight++;
        c->in_flight++;
        store__txn_query_finish(r, a, key, o, i);
    }
    tc_buf_clear(&c->cursor);
    tc_buf_append_slice(&c->cursor, key);
    return --c->rows_left > 0;
}

static void list_unfinished(struct txn_closing *c) {
    struct tc_slice key;
    void *value;
    TC_ASSERT(c->pass_ended);
    tc_buf_clear(&c->unfinished);
    for (size_t at = 0; tc_map_next(&c->participants, &at, &key, &value);) {
        struct participant *p = value;
        p->finished = p->in_flight == 0 && !p->failed;
        if (!p->finished)
            tc_buf_append(&c->unfinished, &p->table_id, sizeof p->table_id);
    }
}

static void restart_pass(struct txn_closing *c) {
    struct tc_slice key;
    void *value;
    for (size_t at = 0; tc_map_next(&c->participants, &at, &key, &value);)
        ((struct participant *)value)->failed = false;
    tc_buf_clear(&c->cursor);
    c->pass_ended = false;
}

static void continue_pass(struct replica *r, struct txn_closing *c, uint64_t now_ns) {
    if (c->pass_ended && c->in_flight == 0 && now_ns >= c->retry_ns)
        restart_pass(c);
    if (c->pass_ended || r->data.applied.index < c->last_index ||
        store__task_waits(r, STORE_TASK_OUTCOME_SCAN))
        return;
    c->rows_left = TXN_RECOVERY_SCAN_ROWS;
    if (store__txn_visit_outcomes(r, &c->cursor, finish_outcome, r) != TC_EEND)
        return;
    c->pass_ended = c->scanned = true;
    c->retry_ns = now_ns + (uint64_t)TXN_RECOVERY_RETRY_MS * STORE_MS_NS;
    list_unfinished(c);
}

void store__txn_close_tick(struct replica *r, uint64_t now_ns) {
    if (!store__txn_close_has_work(r))
        return;
    store__schedule_touch(r, now_ns); /* an idle replica's report is cached */
    if (closing_of(r) == NULL) {
        struct store_attempt attempt = store__task_begin(r, STORE_TASK_LOCKS);
        struct store_txn *t = store__txn_state(r);
        (void)store__task_end(&attempt);
        if (t->closing && t->closing->in_flight > 0)
            return; /* these belong to a deletion that a recovery has undone */
        store__txn_close_free(t);
        t->closing = calloc(1, sizeof *t->closing);
        TC_ASSERT(t->closing != NULL);
        t->closing->schema_version = r->data.schema->version;
        t->closing->last_index = store__txn_last_proposed(r);
    }
    if (store__group_leads(r)) /* loading the locks may have found damage */
        continue_pass(r, r->txn.leader->closing, now_ns);
}

void store__txn_close_response(struct replica *r, uint64_t table_id, tc_err err) {
    struct txn_closing *c = r->txn.leader->closing;
    struct participant *p = participant_of(c, table_id);
    TC_ASSERT(p->in_flight > 0 && c->in_flight > 0);
    c->in_flight--;
    p->failed = p->failed || err != TC_OK;
    if (--p->in_flight == 0 && c->pass_ended)
        list_unfinished(c);
}

/* ---- the report */

void store__txn_close_fill(const struct replica *r, Tercet__Pb__ReplicaInfo *info) {
    if (!is_closed(r) || r->status.role != PAXOS_LEADER)
        return;
    const struct txn_closing *c = closing_of(r);
    if (c == NULL || !c->scanned) {
        info->txn_scanning = !store__group_leads(r) || may_have_outcomes(r);
        return;
    }
    info->txn_unfinished_tables = (uint64_t *)(void *)c->unfinished.data;
    info->n_txn_unfinished_tables = c->unfinished.len / sizeof(uint64_t);
    /* outcome_index may be the entry that began this term, which is not archived on its own. */
    info->txn_unarchived = store__archive_waits(r) && c->participants.count > 0 &&
                           r->status.archived < r->txn.leader->outcome_index;
}

void store__txn_close_free(struct store_txn *t) {
    if (t->closing == NULL)
        return;
    tc_map_free_all(&t->closing->participants);
    tc_buf_deinit(&t->closing->cursor);
    tc_buf_deinit(&t->closing->unfinished);
    free(t->closing);
    t->closing = NULL;
}
