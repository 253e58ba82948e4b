/* Chooses the vector indexes of tables, and adds the actions that test their codes. */
#include "base/probe.h"
#include "core/cluster/format_levels.h"
#include "sim/suite/lifetime/vectors.h"

enum {
    INDEXES_MAX = 2,        /* of an ordinary table, because each group costs CPU time */
    LAG_WRITES = 450,       /* enough for the leader of an index to trim its log */
    REQUEST_IDS_MS = 60000, /* until the log is no longer needed for retried requests */
    TRIM_MS = 4000,
    CHECKS = 4, /* enough to search most replicas */
};

bool life_vectors_are_allowed(void) {
    return life_profile.dimensions > 0 && life_lowest_format_level() >= FORMAT_LEVEL_VECTOR_INDEXES;
}

static unsigned draw_index(void) {
    return LIFE_FIRST_VECTOR + life_vector_below(LIFE_VECTOR_INDEXES);
}

unsigned life_draw_vector_indexes(void) {
    return life_vectors_are_allowed() && life_vector_below(3) != 0 ? 1U << draw_index() : 0;
}

static unsigned draw_change(const struct life_table *t) {
    const bool is_full = __builtin_popcount(t->indexes & LIFE_EVERY_VECTOR) >= INDEXES_MAX;
    unsigned index = draw_index();
    while (is_full && !(t->indexes >> index & 1))
        index = draw_index();
    return index;
}

unsigned life_draw_changed_index(const struct life_table *t) {
    const unsigned global = LIFE_LOCAL + 1 + life_below(LIFE_INDEXES - 1);
    return life_vectors_are_allowed() && life_vector_below(3) != 0 ? draw_change(t) : global;
}

unsigned life_importable_indexes(const struct life_table *t) {
    size_t count;
    const struct life_change *all = life_model_changes(t, &count);
    unsigned indexes = t->indexes & LIFE_EVERY_VECTOR;
    for (unsigned i = LIFE_FIRST_VECTOR; i < LIFE_ALL_INDEXES; i++)
        for (size_t k = 0; k < count && indexes >> i & 1; k++)
            if (life_item_violates(&all[k].item, 1U << i))
                indexes &= ~(1U << i);
    return indexes;
}

static void search_table(const struct life_table *t, int checks) {
    while (checks-- > 0)
        life_check_indexes(t->name, t->indexes & LIFE_EVERY_VECTOR, t->ttl_since_ms != 0);
}

static void set_isolated(const struct suite_proc *p, bool is_isolated) {
    struct suite *s = life.suite;
    for (uint32_t i = 0; i < s->proc_count; i++)
        if (i != p->id)
            s->net.cut[i][p->id] = s->net.cut[p->id][i] = is_isolated;
}

/* Unlike a restart, this leaves a replica with its codes when it gets a snapshot. */
static void isolate_node(struct life_table *t) {
    const struct suite_proc *p = life_storage_node(life_below(3));
    suite_trace(life.suite, "---- isolate %s between searches", p->name);
    life_heal();
    life_await_healing();
    search_table(t, CHECKS);
    life.disturbed = true;
    set_isolated(p, true);
    life_skip(REQUEST_IDS_MS); /* its connections close, so it will not get their messages late */
    for (int i = 0; i < LAG_WRITES && life_ok(); i++)
        life_write_keys(t, 1);
    life_skip(REQUEST_IDS_MS);
    life_sleep_ms(TRIM_MS);
    set_isolated(p, false);
    life_sleep_ms(TRIM_MS);
    life_await_healing();
    search_table(t, CHECKS);
    TC_PROBE("lifetime: a node with codes is isolated");
}

static void run_action(struct life_table *t) {
    static bool has_isolated; /* once is enough, because it takes many writes */
    if (!(t->indexes & LIFE_EVERY_VECTOR)) {
        suite_trace(life.suite, "---- add a vector index");
        life_change_index(t, draw_change(t));
    } else if (!has_isolated && life_one_in(6)) {
        has_isolated = true;
        isolate_node(t);
    } else {
        suite_trace(life.suite, "---- write between searches");
        search_table(t, 1);
        life_write_keys(t, 1 + life_below(LIFE_KEYS));
        (void)life_transact(t, -1);
        search_table(t, 1);
    }
}

void life_vectors_step(void) {
    if (!life_ok() || !life_vectors_are_allowed() || life_vector_below(8) != 0)
        return;
    const struct tc_prng shared = life.prng;
    life.prng = tc_prng(life_vector_below(UINT32_MAX));
    run_action(life_any_table());
    life.prng = shared;
}
