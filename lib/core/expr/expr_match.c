#include "core/expr/expr_private.h"

#include "core/expr/expr_slices.h"
#include "core/number/number.h"

/* Evaluates conditions in a single forward pass over the program. Once an AND or OR is decided, its
 * remaining operands are read with live = false, which skips all attribute lookups. */

struct operand {
    bool found;
    struct item_value value;
    struct number number; /* holds the result of size() */
};

struct match {
    struct tc_reader r;
    struct tc_slice item;
    uint32_t depth;                   /* limits recursion even if the program was never validated */
    const struct expr_slices *slices; /* NULL if the evaluation cannot pause here */
    size_t compared;                  /* comparisons that were made or replayed */
    bool has_progress;
    bool paused;
};

/* DynamoDB measures strings in UTF-16 code units, so a four-byte UTF-8 character counts as two. */
static uint64_t utf16_units(struct tc_slice text) {
    uint64_t units = 0;
    for (size_t i = 0; i < text.len; i++)
        units += (uint64_t)((text.data[i] & 0xc0) != 0x80) + (uint64_t)(text.data[i] >= 0xf0);
    return units;
}

static uint64_t size_of(struct item_value v) {
    if (v.type == ITEM_S)
        return utf16_units(v.body);
    if (v.type == ITEM_B)
        return v.body.len;
    return item_value_iter(v).left;
}

static void read_operand(struct match *m, bool live, struct operand *ret_operand);

static bool match_body(struct match *m, bool live, enum expr_op op);

static void read_condition(struct match *m, bool live, enum expr_op op,
                           struct operand *ret_operand) {
    static const uint8_t booleans[] = {0, 1};
    const bool holds = match_body(m, live, op);
    ret_operand->found = live;
    ret_operand->value =
        (struct item_value){.type = ITEM_BOOL, .body = tc_slice(&booleans[holds], 1)};
}

static void read_size(struct match *m, bool live, struct operand *ret_operand) {
    struct operand of;
    read_operand(m, live, &of);
    bool sized = of.found && of.value.type != ITEM_N && of.value.type != ITEM_BOOL &&
                 of.value.type != ITEM_NULL;
    ret_operand->found = sized;
    if (!sized)
        return;
    number_from_u64(size_of(of.value), &ret_operand->number);
    ret_operand->value =
        (struct item_value){.type = ITEM_N, .body = number_slice(&ret_operand->number)};
}

static void read_operand(struct match *m, bool live, struct operand *ret_operand) {
    enum expr_op op = expr__read_op(&m->r);
    ret_operand->found = false;
    if (op == OP_PATH) {
        ret_operand->found = expr__read_path(&m->r, m->item, NULL, live, &ret_operand->value);
    } else if (op == OP_VALUE) {
        struct tc_slice encoded = tc_reader_lenbytes(&m->r);
        ret_operand->found = live && encoded.len > 0;
        if (ret_operand->found)
            ret_operand->value = item_value_at(encoded);
    } else if (m->depth < EXPR_PROGRAM_DEPTH_MAX) {
        m->depth++;
        if (op == OP_SIZE)
            read_size(m, live, ret_operand);
        else if (expr_op_is_condition(op))
            read_condition(m, live, op, ret_operand);
        m->depth--;
    }
}

/* ---- comparisons ----------------------------------------------------------------------------- */

/* The encoding is canonical, so equal values have equal bytes. */
static bool values_equal(const struct item_value *a, const struct item_value *b) {
    return a->type == b->type && tc_slice_eq(a->body, b->body);
}

/* Only strings, numbers and binaries are ordered, and only against values of the same type. */
static bool in_order(const struct operand *a, const struct operand *b, int *ret_order) {
    if (!a->found || !b->found || a->value.type != b->value.type)
        return false;
    enum item_type type = a->value.type;
    if (type != ITEM_S && type != ITEM_N && type != ITEM_B)
        return false;
    *ret_order = tc_slice_cmp(a->value.body, b->value.body);
    return true;
}

static bool compare_operands(enum expr_op op, const struct operand *a, const struct operand *b) {
    int order;
    bool same = a->found && b->found && values_equal(&a->value, &b->value);
    if (op == OP_EQ || op == OP_NE)
        return same == (op == OP_EQ);
    if (!in_order(a, b, &order))
        return false;
    if (op == OP_LT || op == OP_LE)
        return order < 0 || (op == OP_LE && order == 0);
    return order > 0 || (op == OP_GE && order == 0);
}

static bool begins_with(const struct operand *a, const struct operand *b) {
    if (!a->found || !b->found || a->value.type != b->value.type)
        return false;
    enum item_type type = a->value.type;
    return (type == ITEM_S || type == ITEM_B) && tc_slice_has_prefix(a->value.body, b->value.body);
}

static bool has_element(struct item_value container, const struct item_value *wanted) {
    struct item_iter it = item_value_iter(container);
    struct item_value element;
    while (item_next(&it, NULL, &element))
        if (values_equal(&element, wanted))
            return true;
    return false;
}

static bool operand_contains(const struct operand *a, const struct operand *b) {
    if (!a->found || !b->found)
        return false;
    enum item_type type = a->value.type;
    if (type == ITEM_S || type == ITEM_B)
        return b->value.type == type && expr__has_substring(a->value.body, b->value.body);
    if (type != ITEM_L && !expr__is_set(type))
        return false;
    return has_element(a->value, &b->value);
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static bool match_node(struct match *m, bool live);

/* A paused evaluation starts over, and replays the results of the comparisons that it has made. */
struct comparison {
    const struct expr_slices *slices;
    bool counts; /* its result is recorded or replayed */
    bool live;   /* it must be evaluated */
};

static struct comparison begin_comparison(struct match *m, bool live) {
    const struct expr_slices *s = m->slices;
    m->slices = NULL; /* conditions among its operands are part of it */
    if (s == NULL || !live)
        return (struct comparison){.slices = s, .live = live};
    if (m->compared < s->results->len)
        return (struct comparison){.slices = s, .counts = true};
    m->paused = m->has_progress && s->must_pause(s->user);
    return (struct comparison){.slices = s, .counts = !m->paused, .live = !m->paused};
}

static bool end_comparison(struct match *m, struct comparison c, bool result) {
    m->slices = c.slices;
    if (!c.counts)
        return result;
    if (c.live)
        tc_buf_append_u8(c.slices->results, result);
    m->has_progress = m->has_progress || c.live;
    return c.slices->results->data[m->compared++];
}

static bool match_chain(struct match *m, bool live, bool all) {
    uint64_t count = tc_reader_varint(&m->r);
    bool result = all;
    for (uint64_t i = 0; i < count && tc_reader_ok(&m->r) && !m->paused; i++) {
        bool one = match_node(m, live && result == all);
        if (result == all)
            result = one;
    }
    return result;
}

static bool match_pair(struct match *m, bool live, enum expr_op op) {
    struct operand a;
    struct operand b;
    read_operand(m, live, &a);
    read_operand(m, live, &b);
    if (!live)
        return false;
    if (op == OP_BEGINS_WITH)
        return begins_with(&a, &b);
    return op == OP_CONTAINS ? operand_contains(&a, &b) : compare_operands(op, &a, &b);
}

static bool match_between(struct match *m, bool live) {
    struct operand v;
    struct operand low;
    struct operand high;
    read_operand(m, live, &v);
    read_operand(m, live, &low);
    read_operand(m, live, &high);
    return live && compare_operands(OP_GE, &v, &low) && compare_operands(OP_LE, &v, &high);
}

/* Each candidate is a comparison. The left operand is read for the first one that is live. */
static bool match_in(struct match *m, bool live) {
    struct match left = {.r = m->r, .item = m->item, .depth = m->depth};
    struct operand v;
    struct operand one;
    read_operand(m, /* live= */ false, &v);
    uint64_t count = tc_reader_varint(&m->r);
    bool found = false, has_left = false;
    for (uint64_t i = 0; i < count && tc_reader_ok(&m->r) && !m->paused; i++) {
        const struct comparison c = begin_comparison(m, live && !found);
        if (c.live && !has_left)
            read_operand(&left, /* live= */ true, &v);
        has_left = has_left || c.live;
        read_operand(m, c.live, &one);
        found = end_comparison(m, c, c.live && compare_operands(OP_EQ, &v, &one)) || found;
    }
    return found;
}

static bool match_type(struct match *m, bool live) {
    struct operand v;
    read_operand(m, live, &v);
    uint8_t type = tc_reader_u8(&m->r);
    return v.found && v.value.type == type;
}

static bool match_comparison(struct match *m, bool live, enum expr_op op) {
    struct item_value value;
    if (op == OP_BETWEEN)
        return match_between(m, live);
    if (op == OP_TYPE)
        return match_type(m, live);
    if (op == OP_EXISTS || op == OP_NOT_EXISTS)
        return expr__read_path(&m->r, m->item, NULL, live, &value) == (op == OP_EXISTS);
    return match_pair(m, live, op);
}

static bool match_body(struct match *m, bool live, enum expr_op op) {
    if (op == OP_AND || op == OP_OR)
        return match_chain(m, live, op == OP_AND);
    if (op == OP_NOT)
        return !match_node(m, live);
    if (op == OP_IN)
        return match_in(m, live);
    const struct comparison c = begin_comparison(m, live);
    return end_comparison(m, c, match_comparison(m, c.live, op));
}

static bool match_node(struct match *m, bool live) {
    if (m->depth >= EXPR_PROGRAM_DEPTH_MAX)
        return false;
    m->depth++;
    bool result = match_body(m, live, expr__read_op(&m->r));
    m->depth--;
    return result;
}

tc_err expr_match_slice(struct tc_slice program, struct tc_slice item,
                        const struct expr_slices *slices) {
    if (program.len == 0)
        return TC_OK;
    struct match m = {.r = tc_reader(expr__body(program)), .item = item, .slices = slices};
    const bool holds = match_node(&m, /* live= */ true);
    TC_DASSERT(m.paused || tc_reader_at_end(&m.r));
    if (m.paused)
        return TC_EPENDING;
    return holds ? TC_OK : TC_ECONDITION;
}

bool expr_match(struct tc_slice program, struct tc_slice item) {
    return expr_match_slice(program, item, NULL) == TC_OK;
}
