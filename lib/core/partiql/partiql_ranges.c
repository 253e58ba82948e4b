/* Finds the key ranges outside of which a WHERE clause is false.
 *
 * The search takes one key attribute at a time. With the earlier attributes fixed, it computes the
 * intervals of values for which the clause can be true: AND intersects, OR unites, and a condition
 * on anything else allows all values. It then fixes each single value in turn and continues with
 * the next attribute. Unlike a disjunctive normal form, this cannot grow exponentially.
 */
#include "core/partiql/partiql_private.h"

#include "core/expr/expr_sort.h"

enum {
    VISITS_MAX = 2 * PARTIQL_RANGES_MAX, /* passes over the clause, some of which find no range */
};

/* A position between two values. */
struct bound {
    enum {
        FIRST,
        BEFORE,
        AFTER,
        AFTER_PREFIX,
        LAST
    } side;
    struct tc_slice value; /* encoded; empty for FIRST and LAST */
};

struct interval {
    struct bound low, high;
};

static const struct interval everything = {.low.side = FIRST, .high.side = LAST};

struct search {
    struct partiql_planner *planner;
    struct tc_slice fixed[PARTIQL_KEY_ATTRS_MAX];
    struct tc_slice first_fixed[PARTIQL_KEY_ATTRS_MAX]; /* of the first range */
    struct tc_buf ranges;                               /* of struct partiql_range */
    size_t visits, partition_keys;
    bool must_scan;
    /* The current pass has met an equality beside a branch that allows all values; a condition on
     * the attribute that is not a range. */
    bool covers_point, has_other_test;
    struct tc_buf fault; /* the first error, which does not matter to a scan */
};

/* ---- sets of intervals, as sorted arrays in a tc_buf */

static struct interval *intervals_of(const struct tc_buf *set) {
    return (struct interval *)(void *)set->data;
}

static size_t count_of(const struct tc_buf *set) {
    return set->len / sizeof(struct interval);
}

static int compare_bounds(struct bound a, struct bound b) {
    if (a.value.len == 0 || b.value.len == 0 || tc_slice_eq(a.value, b.value))
        return (int)a.side - (int)b.side;
    struct tc_slice x = item_value_at(a.value).body, y = item_value_at(b.value).body;
    if (a.side == AFTER_PREFIX && tc_slice_has_prefix(y, x))
        return 1;
    if (b.side == AFTER_PREFIX && tc_slice_has_prefix(x, y))
        return -1;
    return tc_slice_cmp(x, y);
}

static void add_interval(struct tc_buf *set, struct interval v) {
    if (compare_bounds(v.low, v.high) < 0)
        tc_buf_append(set, &v, sizeof v);
}

static bool is_point(struct interval v) {
    return v.low.side == BEFORE && v.high.side == AFTER && tc_slice_eq(v.low.value, v.high.value);
}

/* Of two intervals with the same start, the longer one comes first. */
static int compare_intervals(const struct interval *x, const struct interval *y) {
    int order = compare_bounds(x->low, y->low);
    return order != 0 ? order : compare_bounds(y->high, x->high);
}

static bool interval_less(const void *base, size_t a, size_t b) {
    const struct interval *at = base;
    return compare_intervals(&at[a], &at[b]) < 0;
}

static void swap_intervals(void *base, size_t a, size_t b) {
    struct interval *at = base;
    struct interval kept = at[a];
    at[a] = at[b];
    at[b] = kept;
}

static void reject_overlap(struct search *s) {
    if (s->fault.len == 0)
        tc_buf_append_str(
            &s->fault, "Overlapping conditions with range keys are not supported in where clause");
}

static bool is_everything(const struct tc_buf *set) {
    return count_of(set) > 0 && compare_intervals(intervals_of(set), &everything) == 0;
}

/* Sort the intervals and drop the redundant ones. Like DynamoDB, reject a partial overlap. */
static void unite(struct search *s, struct tc_buf *set) {
    struct interval *at = intervals_of(set);
    size_t kept = 1;
    if (count_of(set) < 2)
        return;
    expr_sort(at, count_of(set), interval_less, swap_intervals);
    for (size_t i = 1; i < count_of(set); i++) {
        if (is_everything(set))
            s->covers_point = s->covers_point || is_point(at[i]);
        else if (compare_bounds(at[i].low, at[kept - 1].high) >= 0)
            at[kept++] = at[i];
        else if (compare_intervals(&at[i], &at[kept - 1]) != 0)
            reject_overlap(s);
    }
    set->len = kept * sizeof *at;
}

static void intersect(struct tc_buf *set, const struct tc_buf *other) {
    struct tc_buf both = {0};
    for (size_t i = 0, k = 0; i < count_of(set) && k < count_of(other);) {
        struct interval a = intervals_of(set)[i], b = intervals_of(other)[k];
        bool a_ends_first = compare_bounds(a.high, b.high) < 0;
        add_interval(&both, (struct interval){compare_bounds(a.low, b.low) > 0 ? a.low : b.low,
                                              a_ends_first ? a.high : b.high});
        i += a_ends_first;
        k += !a_ends_first;
    }
    tc_buf_deinit(set);
    *set = both;
}

/* ---- the intervals of a condition */

/* Return the key attribute whose range the condition limits, or SIZE_MAX. */
static size_t limited_attr(const struct expr_key_schema *schema, const struct expr_node *node) {
    bool compares = node->op == OP_EQ || (node->op >= OP_LT && node->op <= OP_GE);
    if (!compares && node->op != OP_BETWEEN && node->op != OP_IN && node->op != OP_BEGINS_WITH)
        return SIZE_MAX;
    const struct expr_node *path = compares && node->last->op == OP_PATH ? node->last : node->first;
    for (const struct expr_node *o = node->first; o != NULL; o = o->next)
        if (o != path && o->op != OP_VALUE)
            return SIZE_MAX;
    size_t first = node->op == OP_EQ || node->op == OP_IN ? 0 : schema->hash_count;
    for (size_t at = first; at < partiql__key_count(schema); at++)
        if (partiql__is_attribute(path, partiql__key_attr(schema, at)->name))
            return at;
    return SIZE_MAX;
}

static struct interval interval_of(enum expr_op op, struct tc_slice value) {
    struct bound before = {BEFORE, value}, after = {AFTER, value};
    if (op == OP_LT || op == OP_LE)
        return (struct interval){everything.low, op == OP_LT ? before : after};
    if (op == OP_GT || op == OP_GE)
        return (struct interval){op == OP_GE ? before : after, everything.high};
    return (struct interval){before, {op == OP_BEGINS_WITH ? AFTER_PREFIX : AFTER, value}};
}

static void check_values(struct search *s, const struct expr_node *node, size_t attr) {
    const struct expr_key_schema *schema = s->planner->schema;
    for (const struct expr_node *o = node->first; o != NULL && s->fault.len == 0; o = o->next)
        if (o->op == OP_VALUE &&
            expr_check_key_value(schema, attr, s->fixed, o->text, &s->fault) != TC_OK)
            return;
}

/* Append the intervals of a condition that limited_attr accepts, in any order. */
static void add_comparison(const struct expr_node *node, struct tc_buf *set) {
    const struct expr_node *second = node->first->next;
    if (node->op == OP_BETWEEN)
        add_interval(set, (struct interval){{BEFORE, second->text}, {AFTER, node->last->text}});
    else if (node->first->op == OP_VALUE)
        add_interval(set, interval_of(expr_mirror_operator(node->op), node->first->text));
    else
        for (const struct expr_node *o = second; o != NULL; o = o->next)
            add_interval(set, interval_of(node->op, o->text));
}

static bool holds_for(const struct expr_node *node, struct tc_slice value) {
    struct interval point = interval_of(OP_EQ, value);
    struct tc_buf set = {0};
    bool holds = false;
    add_comparison(node, &set);
    for (size_t i = 0; i < count_of(&set) && !holds; i++)
        holds = compare_bounds(intervals_of(&set)[i].low, point.low) <= 0 &&
                compare_bounds(intervals_of(&set)[i].high, point.high) >= 0;
    tc_buf_deinit(&set);
    return holds;
}

static bool mentions(const struct expr_node *node, struct tc_slice name) {
    for (const struct expr_node *child = node->first; child != NULL; child = child->next)
        if (mentions(child, name))
            return true;
    return partiql__is_attribute(node, name);
}

/* Return the values of `attr` for which the condition can be true. The caller frees the set. */
static struct tc_buf possible_values(struct search *s, const struct expr_node *node, size_t attr) {
    struct tc_buf set = {0};
    if (node->op == OP_AND || node->op == OP_OR) {
        for (const struct expr_node *child = node->first; child != NULL; child = child->next) {
            struct tc_buf part = possible_values(s, child, attr);
            if (node->op == OP_AND && child != node->first)
                intersect(&set, &part);
            else
                tc_buf_append_slice(&set, tc_buf_slice(&part));
            tc_buf_deinit(&part);
        }
    } else {
        size_t limited = limited_attr(s->planner->schema, node);
        if (limited == attr) {
            check_values(s, node, attr);
            if (s->fault.len == 0)
                add_comparison(node, &set);
        } else if (limited > attr || holds_for(node, s->fixed[limited])) {
            add_interval(&set, everything);
            if (mentions(node, partiql__key_attr(s->planner->schema, attr)->name))
                s->has_other_test = true;
        }
    }
    if (node->op != OP_AND)
        unite(s, &set);
    return set;
}

/* ---- ranges */

/* Note what the planner needs to know about a range whose first `fixed` attributes are fixed. */
static void note_variation(struct search *s, size_t fixed) {
    if (s->ranges.len == 0)
        memcpy(s->first_fixed, s->fixed, sizeof s->fixed);
    for (size_t at = 0; at < PARTIQL_KEY_ATTRS_MAX; at++)
        if (at >= fixed || !tc_slice_eq(s->fixed[at], s->first_fixed[at]))
            s->planner->varies[at] = true;
    if (fixed + 1 < s->planner->exact_attrs)
        s->planner->exact_attrs = fixed + 1;
}

/* Add the range in which `attr` is in `v`, and the earlier attributes are fixed. */
static void add_range(struct search *s, size_t attr, struct interval v) {
    static const enum expr_sort_op starts[LAST + 1] = {[BEFORE] = EXPR_SORT_GE,
                                                       [AFTER] = EXPR_SORT_GT};
    static const enum expr_sort_op ends[LAST + 1] = {
        [BEFORE] = EXPR_SORT_LT, [AFTER] = EXPR_SORT_LE, [AFTER_PREFIX] = EXPR_SORT_BEGINS_WITH};
    size_t hash_count = s->planner->schema->hash_count;
    struct partiql_range r = {0};
    memcpy(r.from.hash, s->fixed, hash_count * sizeof *s->fixed);
    for (size_t at = hash_count; at < attr; at++)
        r.from.equal[r.from.equal_count++] = s->fixed[at];
    r.to = r.from;
    if (attr >= hash_count) {
        r.from.op = starts[v.low.side];
        r.from.low = v.low.value;
        r.to.op = ends[v.high.side];
        r.to.low = v.high.value;
    }
    note_variation(s, is_point(v) ? attr + 1 : attr);
    tc_buf_append(&s->ranges, &r, sizeof r);
}

static bool is_too_large(const struct search *s) {
    return s->visits > VISITS_MAX || s->partition_keys > PARTIQL_PARTITION_KEYS_MAX ||
           s->ranges.len > PARTIQL_RANGES_MAX * sizeof(struct partiql_range);
}

static void search_attr(struct search *s, size_t attr) {
    const struct partiql_planner *p = s->planner;
    s->covers_point = s->has_other_test = false;
    struct tc_buf set = possible_values(s, p->statement->where, attr);
    /* DynamoDB does not look for overlaps if a condition on the sort key is not a range. */
    if (attr == p->schema->hash_count && is_everything(&set) && s->covers_point &&
        !s->has_other_test)
        reject_overlap(s);
    size_t count = count_of(&set);
    s->visits++;
    for (size_t i = 0; i < count && !s->must_scan && !is_too_large(s); i++) {
        struct interval v = intervals_of(&set)[p->descending[attr] ? count - 1 - i : i];
        s->fixed[attr] = v.low.value;
        s->partition_keys += attr + 1 == p->schema->hash_count;
        if (!is_point(v) && attr < p->schema->hash_count)
            s->must_scan = true;
        else if (is_point(v) && attr + 1 < partiql__key_count(p->schema))
            search_attr(s, attr + 1);
        else
            add_range(s, attr, v);
    }
    tc_buf_deinit(&set);
}

tc_err partiql__find_ranges(struct partiql_planner *p) {
    struct search s = {.planner = p, .must_scan = p->statement->where == NULL};
    struct tc_slice ranges;
    tc_err err = TC_OK;
    p->exact_attrs = partiql__key_count(p->schema);
    if (!s.must_scan)
        search_attr(&s, 0);
    if (s.must_scan) {
        p->exact_attrs = 0;
        tc_buf_clear(&s.ranges);
    } else if (s.fault.len > 0) {
        tc_buf_append_slice(p->diag, tc_buf_slice(&s.fault));
        err = TC_EINVAL;
    } else if (is_too_large(&s)) {
        err = partiql__fail(p->diag, "Too many decomposed read operations for a given query.");
    }
    tc_buf_deinit(&s.fault);
    TC_TRY(partiql__keep(p->arena, err, &s.ranges, &ranges));
    p->plan->operation = s.must_scan ? PARTIQL_SCAN : PARTIQL_QUERY;
    p->plan->ranges = (const struct partiql_range *)(const void *)ranges.data;
    p->plan->range_count = ranges.len / sizeof(struct partiql_range);
    return TC_OK;
}

bool partiql__ranges_imply(const struct partiql_planner *p, const struct expr_node *conjunct) {
    if (conjunct->op != OP_AND && conjunct->op != OP_OR)
        return limited_attr(p->schema, conjunct) < p->exact_attrs;
    for (const struct expr_node *child = conjunct->first; child != NULL; child = child->next)
        if (!partiql__ranges_imply(p, child))
            return false;
    return true;
}
