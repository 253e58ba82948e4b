#include "model_focus.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/sort.h"
#include "core/plan/balance.h"
#include "core/plan/heal.h"
#include "core/plan/usage.h"
#include "model_private.h"

enum {
    TROUBLED_MAX = PLAN_ACTIONS_MAX,
    SEARCH_MAX = 65536,      /* groups that one round searches for suitable ones */
    TRIALS_MAX = 1024,       /* replicas for which one round searches a zone for a target */
    CANDIDATES_MIN = 64,     /* for a choice among leaderships, or among a busy node's replicas */
    PASS_SAVED_S = 4,        /* the pass saves up its rate for at most this long */
    PASSES_AFTER_CHANGE = 2, /* the gauges of a deleted table survive one pass */
};

#define SECOND_NS UINT64_C(1000000000)

/* ---- adding to the focus */

static struct model_focus_table *add_table(struct model_focus *f, struct model_table *t) {
    if (t->focus_at == 0) {
        const struct model_focus_table entry = {.table = t};
        tc_buf_append(&f->table_memory, &entry, sizeof entry);
        f->tables = (void *)f->table_memory.data;
        t->focus_at = (uint32_t)++f->table_count;
    }
    return &f->tables[t->focus_at - 1];
}

static void add_group(const struct model *m, struct model_focus *f, struct model_group *g) {
    if (g == NULL || (g->marks & MODEL_FOCUSED))
        return;
    struct model_table *t = model_table(m, g->table_id);
    g->marks |= MODEL_FOCUSED;
    tc_buf_append(&f->group_memory, (const void *)&g, sizeof(void *));
    f->groups = (void *)f->group_memory.data;
    f->group_count++;
    if (t)
        (void)add_table(f, t);
}

/* Add all groups with the table id, and keep watching them if one of them needs that. */
static void add_owner(struct model *m, struct model_focus *f, uint64_t table_id) {
    const struct model_owner *o = model__owner(m, table_id);
    bool needed = false;
    for (struct model_group *g = o ? model__linked(m, o->first_group) : NULL; g;
         g = model__linked(m, g->next_in_owner)) {
        add_group(m, f, g);
        g->marks |= MODEL_WHOLE;
        needed = needed || model__needs_table(m, g);
    }
    if (needed)
        model_watch(m, table_id);
}

static struct model_focus_table *add_whole_table(struct model *m, struct model_focus *f,
                                                 struct model_table *t) {
    for (uint32_t i = 0; i < t->id_count; i++)
        add_owner(m, f, t->ids[i]);
    if (t->unsettled)
        model_hurry(m, t);
    else if (t->pending)
        model__watch_table(m, t);
    struct model_focus_table *entry = add_table(f, t);
    entry->whole = true;
    return entry;
}

/* ---- queues. An entry that still needs attention goes to the back of its queue. */

static void take_table(struct model *m, struct model_focus *f, struct tc_list *link) {
    struct model_table *t = TC_CONTAINER(link, struct model_table, link);
    t->urgent = false;
    (void)add_whole_table(m, f, t);
}

static void take_stray(struct model *m, struct model_focus *f, struct tc_list *link) {
    add_owner(m, f, TC_CONTAINER(link, struct model_owner, link)->table_id);
}

static void take_queue(struct model *m, struct model_focus *f, struct tc_list *queue,
                       void (*take)(struct model *, struct model_focus *, struct tc_list *)) {
    const struct tc_list *last = queue->prev;
    size_t groups_end = f->group_count + MODEL_FOCUS_GROUPS;
    bool done = tc_list_empty(queue);
    for (size_t n = 0; !done && n < MODEL_FOCUS_TABLES && f->group_count < groups_end; n++) {
        struct tc_list *link = tc_list_pop_front(queue);
        done = link == last;
        take(m, f, link);
    }
}

/* While no further change may start, only placement records can be brought up to date. */
static void take_troubled(struct model *m, const struct plan_snapshot *s, struct model_focus *f) {
    size_t end = m->troubled.len, taken = 0, deferred = 0;
    bool saturated = m->totals.changing >= s->pace.changes_max;
    for (uint64_t id; m->troubled_at < end && taken < TROUBLED_MAX && deferred < SEARCH_MAX;
         m->troubled_at += sizeof id) {
        memcpy(&id, m->troubled.data + m->troubled_at, sizeof id);
        struct model_group *g = model_group(m, id);
        if (g == NULL || !(g->marks & MODEL_TROUBLED))
            continue;
        if (!model__is_troubled(m, g)) {
            model__unmark(g, MODEL_TROUBLED);
            continue;
        }
        tc_buf_append(&m->troubled, &id, sizeof id);
        if (!saturated || model__has_old_record(m, g)) {
            add_group(m, f, g);
            taken++;
        }
        deferred += !(g->marks & MODEL_FOCUSED);
    }
    m->totals.waiting = (uint32_t)(deferred + (end - m->troubled_at) / sizeof(uint64_t));
    if (m->troubled_at <= m->troubled.len / 2)
        return;
    struct tc_buf rest = {0};
    tc_buf_append(&rest, m->troubled.data + m->troubled_at, m->troubled.len - m->troubled_at);
    tc_buf_deinit(&m->troubled);
    m->troubled = rest;
    m->troubled_at = 0;
}

/* ---- the pass */

static void begin_pass(struct model *m, const struct model_focus_request *q,
                       struct model_focus *f) {
    struct model_pass *p = &m->pass;
    p->counting = p->number == 0 || q->now_ns - p->counted_ns >= q->count_interval_ns;
    if (!p->counting && p->due_count == 0)
        return;
    p->counted_ns = p->counting ? q->now_ns : p->counted_ns;
    p->due_count -= p->due_count > 0;
    p->number++;
    p->running = f->pass_began = true;
    add_owner(m, f, SYSTEM_TABLE_ID);
}

static void step_pass(struct model *m, const struct model_focus_request *q, struct model_focus *f) {
    struct model_pass *p = &m->pass;
    int64_t rate = MODEL_PASS_GROUPS_PER_S + m->node_count, most = rate * PASS_SAVED_S;
    uint64_t passed_ns = min_u64(q->now_ns - p->stepped_ns, PASS_SAVED_S * SECOND_NS);
    p->budget += rate * (int64_t)passed_ns / (int64_t)SECOND_NS;
    p->budget = p->budget < most ? p->budget : most;
    p->stepped_ns = q->now_ns;
    p->due_count = m->stirred ? PASSES_AFTER_CHANGE : p->due_count;
    m->stirred = false;
    if (!p->running)
        begin_pass(m, q, f);
    for (size_t n = 0; p->running && p->budget > 0 && n < MODEL_FOCUS_TABLES; n++) {
        struct model_table *t = tc_list_empty(&m->tables)
                                    ? NULL
                                    : TC_CONTAINER(m->tables.next, struct model_table, order);
        f->pass_ended = t == NULL || t->pass == p->number;
        p->running = !f->pass_ended;
        if (f->pass_ended)
            return;
        size_t before = f->group_count;
        struct model_focus_table *entry = add_whole_table(m, f, t);
        entry->passed = true;
        entry->counted = p->counting;
        p->budget -= (int64_t)(f->group_count - before);
        t->pass = p->number;
        tc_list_push_back(&m->tables, tc_list_pop_front(&m->tables));
    }
}

/* ---- balancing */

/* Return the kinds of excess that the group could relieve. */
static unsigned relief_by(const struct model *m, const struct model_group *g,
                          const uint8_t *excess) {
    const struct model_replica *r = model_replicas(g), *leader = model__leader(m, g);
    unsigned relief = 0;
    if (leader == NULL || (leader->state.flags & (CENSUS_RETIRED | CENSUS_CHANGING)))
        return 0;
    if (excess[leader->node] & PLAN_EXCESS_ATTRACTS)
        relief = excess[leader->node] & PLAN_EXCESS_LOAD;
    for (uint32_t i = 0; i < g->replica_count; i++) {
        if (&r[i] == leader)
            continue;
        relief |= excess[r[i].node] & PLAN_EXCESS_LOAD;
        if (excess[r[i].node] & ~excess[leader->node] & PLAN_EXCESS_ATTRACTS)
            relief |= PLAN_EXCESS_LEADERS;
        bool fills =
            (excess[leader->node] & PLAN_EXCESS_SPARE) && (excess[r[i].node] & PLAN_EXCESS_ROOM);
        if ((fills || (excess[leader->node] & PLAN_EXCESS_LEADERS)) &&
            plan_transfer_pays((uint32_t)leader->state.load * CENSUS_LOAD_STEP,
                               m->nodes[leader->node].totals.leader_weight,
                               m->nodes[r[i].node].totals.leader_weight))
            relief |= PLAN_EXCESS_LEADERS;
    }
    return relief;
}

static void take_for_load(struct model *m, const uint8_t *excess, struct model_focus *f) {
    uint32_t share = m->totals.groups / PLAN_TRANSFERS_SHARE;
    uint64_t wanted = min_u64(CANDIDATES_MIN + 2 * share, PLAN_ACTIONS_MAX);
    for (uint32_t n = 0; n < m->group_end && n < SEARCH_MAX && wanted > 0; n++) {
        m->balance_at = (m->balance_at + 1) % m->group_end;
        if (relief_by(m, &m->groups[m->balance_at], excess) == 0)
            continue;
        add_group(m, f, &m->groups[m->balance_at]);
        wanted--;
    }
}

/* Return true if a replica on one of the `sources` has a reason to move. The planner's own rule
 * decides, so that an imbalance that no move can reduce costs few reports. */
static bool could_move(const struct model *m, const struct model_group *g,
                       const struct plan_usage *usage, const bool *sources, uint32_t *trials) {
    const struct model_replica *r = model_replicas(g), *leader = model__leader(m, g);
    if (leader == NULL || (leader->state.flags & (CENSUS_RETIRED | CENSUS_CHANGING)))
        return false;
    for (uint32_t i = 0; i < g->replica_count; i++) {
        if (!sources[r[i].node])
            continue;
        const struct plan_cargo cargo = {r[i].node, model__bytes(leader),
                                         model_provisioned(m, g->table_id),
                                         (uint32_t)leader->state.load * CENSUS_LOAD_STEP};
        ++*trials;
        if (plan_usage_best_reason(usage, &cargo) != PLAN_FOR_NOTHING)
            return true;
    }
    return false;
}

/* Take up to `wanted` groups from the nodes whose most urgent reason is this one. */
static void take_for_reason(struct model *m, const struct plan_usage *usage,
                            enum plan_reason reason, uint32_t wanted, struct model_focus *f) {
    bool sources[PLAN_NODES_MAX], any = false;
    uint32_t *at = &m->move_at[reason], trials = 0;
    for (uint32_t i = 0; i < m->node_count; i++) {
        sources[i] = plan_usage_excess(usage, i) == reason;
        any = any || sources[i];
    }
    const uint64_t end = any ? min_u64(m->group_end, SEARCH_MAX) : 0;
    for (uint32_t n = 0; n < end && wanted > 0 && trials < TRIALS_MAX; n++) {
        *at = (*at + 1) % m->group_end;
        if (!could_move(m, &m->groups[*at], usage, sources, &trials))
            continue;
        add_group(m, f, &m->groups[*at]);
        wanted--;
    }
}

/* Take a few times as many candidates as the planner can use in one round. */
static void take_candidates(struct model *m, const struct plan_snapshot *s, struct model_focus *f) {
    uint8_t excess[PLAN_NODES_MAX];
    struct plan_usage usage;
    const bool balancing = m->totals.waiting == 0 && plan_find_excess(s, excess);
    if (balancing)
        take_for_load(m, excess, f);
    if (m->totals.changing >= s->pace.changes_max)
        return;
    plan_usage_init(&usage, s);
    const enum plan_reason last = balancing ? PLAN_FOR_WEIGHT : PLAN_FOR_FILLING;
    for (enum plan_reason reason = PLAN_FOR_FILLING; reason <= last; reason++)
        take_for_reason(m, &usage, reason, 2 * (s->pace.changes_max - m->totals.changing), f);
}

/* ---- the round */

static int by_group_id(const void *a, const void *b) {
    const struct model_group *const *x = a, *const *y = b;
    return ((*x)->id > (*y)->id) - ((*x)->id < (*y)->id);
}

static void copy_totals(const struct model *m, struct plan_node *nodes) {
    for (uint32_t i = 0; i < m->node_count; i++)
        nodes[i].rest = m->nodes[i].totals;
}

static void copy_holdings(const struct model *m, struct plan_node *nodes) {
    for (uint32_t i = 0; i < m->node_count; i++) {
        nodes[i].holdings = m->nodes[i].holdings;
        nodes[i].holdings.leaving_bytes += m->nodes[i].disk.unfreed_bytes;
    }
}

void model_focus_begin(struct model *m, const struct model_focus_request *q,
                       const struct plan_snapshot *s, struct plan_node *nodes,
                       struct model_focus *f) {
    *f = (struct model_focus){0};
    if (!s->tables_read) { /* the system group may need to be created */
        add_group(m, f, model_group(m, SYSTEM_GID));
        return;
    }
    m->steered = false;
    if (q->system)
        add_group(m, f, model_group(m, SYSTEM_GID));
    take_queue(m, f, &m->urgent, take_table);
    take_troubled(m, s, f);
    for (uint32_t i = 0; i < s->order_count; i++)
        add_group(m, f, model_group(m, s->orders[i].group_id));
    for (uint32_t i = 0; i < s->dropped_count; i++)
        add_owner(m, f, s->dropped_ids[i]);
    if (q->survey) {
        take_queue(m, f, &m->watched, take_table);
        take_queue(m, f, &m->strays, take_stray);
        step_pass(m, q, f);
    }
    copy_totals(m, nodes);
    copy_holdings(m, nodes);
    if (q->survey || q->balance)
        take_candidates(m, s, f);
    tc_sort((void *)f->groups, f->group_count, sizeof(void *), by_group_id);
}

void model_focus_rest(struct model *m, const struct model_focus *f, struct plan_node *nodes,
                      struct plan_rest *ret_rest) {
    copy_holdings(m, nodes);
    for (size_t i = 0; i < f->group_count; i++)
        model__account(m, f->groups[i], -1);
    copy_totals(m, nodes);
    *ret_rest = m->totals;
    for (size_t i = 0; i < f->group_count; i++)
        model__account(m, f->groups[i], 1);
}

void model_focus_end(struct model_focus *f) {
    for (size_t i = 0; i < f->table_count; i++)
        f->tables[i].table->focus_at = 0;
    for (size_t i = 0; i < f->group_count; i++)
        model__unmark(f->groups[i], MODEL_FOCUSED | MODEL_WHOLE);
    tc_buf_deinit(&f->table_memory);
    tc_buf_deinit(&f->group_memory);
    *f = (struct model_focus){0};
}
