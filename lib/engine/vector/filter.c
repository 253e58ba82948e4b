#include "engine/vector/filter.h"

#include "base/array.h"
#include "base/assert.h"
#include "base/hash.h"
#include "core/expr/expr.h"
#include "core/number/number.h"
#include "proto/bytes.h"

#define OP(name) TERCET__PB__SEARCH_OP__SEARCH_##name
#define SIGN_BIT (UINT64_C(1) << 63)

enum {
    CELL_MISSING = 0,
};

enum step_kind {
    STEP_TEST,
    STEP_NOT,
    STEP_AND,
    STEP_OR,
};

struct vector_filter_step {
    enum step_kind kind;
    size_t level; /* of its result on the stack; a second operand is above it */
    uint32_t attribute;
    uint64_t low, high;         /* the matching cells, both inclusive */
    size_t value_at, value_len; /* the encoded value in `values`, if the cell is a hash */
};

static uint64_t number_cell(struct tc_slice number) {
    uint8_t text[NUMBER_TEXT_BYTES_MAX + 1];
    uint64_t bits;
    *number_put_text(text, number) = '\0';
    const double value = strtod((const char *)text, NULL);
    memcpy(&bits, &value, sizeof bits);
    return bits & SIGN_BIT ? ~bits : bits | SIGN_BIT;
}

uint64_t vector_cell(struct item_value value) {
    if (value.encoded.len == 0)
        return CELL_MISSING;
    if (value.type == ITEM_N)
        return number_cell(value.body);
    return max_u64(tc_hash64(value.encoded, 0), CELL_MISSING + 1);
}

/* ---- compiling */

static size_t depth_of(const struct vector_filter *f) {
    return f->count > 0 ? f->steps[f->count - 1].level + 1 : 0;
}

static tc_err add_step(struct vector_filter *f, struct vector_filter_step step) {
    const size_t operands = step.kind == STEP_TEST ? 0 : step.kind == STEP_NOT ? 1 : 2;
    if (depth_of(f) < operands || depth_of(f) - operands >= VECTOR_FILTER_DEPTH_MAX)
        return TC_EINVAL;
    step.level = depth_of(f) - operands;
    TC_GROW(f->steps, f->count);
    f->steps[f->count++] = step;
    return TC_OK;
}

static tc_err add_operator(struct vector_filter *f, enum step_kind kind) {
    return add_step(f, (struct vector_filter_step){.kind = kind});
}

/* Narrow a test that matches every value to those that compare with `value` as `op` requires. */
static tc_err add_comparison(struct vector_filter *f, struct vector_filter_step test,
                             Tercet__Pb__SearchOp op, struct item_value value) {
    const uint64_t cell = vector_cell(value);
    if (op != OP(LT) && op != OP(LE))
        test.low = cell + (op == OP(GT));
    if (op != OP(GT) && op != OP(GE))
        test.high = cell - (op == OP(LT));
    if (value.type != ITEM_N) {
        test.value_at = f->values.len;
        test.value_len = value.encoded.len;
        tc_buf_append_slice(&f->values, value.encoded);
    }
    return op == OP(IN) || value.type == ITEM_N ? add_step(f, test) : TC_EINVAL;
}

static tc_err add_test(struct vector_filter *f, const struct vector_shape *shape,
                       const Tercet__Pb__SearchStep *from) {
    const struct vector_filter_step exists = {
        .attribute = from->attribute, .low = CELL_MISSING + 1, .high = UINT64_MAX};
    if (from->attribute >= shape->filter_count ||
        (from->n_values == 0) != (from->op == OP(EXISTS)) ||
        from->n_values > (from->op == OP(IN) ? EXPR_IN_OPERANDS_MAX : 1))
        return TC_EINVAL;
    f->tested |= 1u << from->attribute;
    for (size_t i = 0; i < from->n_values; i++) {
        const struct tc_slice value = proto_slice(from->values[i]);
        if (item_value_check(value) != TC_OK ||
            item_value_at(value).type != shape->filters[from->attribute].type)
            return TC_EINVAL;
        TC_TRY(add_comparison(f, exists, from->op, item_value_at(value)));
        if (i > 0)
            TC_TRY(add_operator(f, STEP_OR));
    }
    return from->op == OP(EXISTS) ? add_step(f, exists) : TC_OK;
}

static tc_err compile_step(struct vector_filter *f, const struct vector_shape *shape,
                           const Tercet__Pb__SearchStep *from) {
    switch (from->op) {
    case OP(EXISTS):
    case OP(IN):
    case OP(LT):
    case OP(LE):
    case OP(GT):
    case OP(GE):
        return add_test(f, shape, from);
    case OP(AND):
        return add_operator(f, STEP_AND);
    case OP(OR):
        return add_operator(f, STEP_OR);
    case OP(NOT):
        return add_operator(f, STEP_NOT);
    case _TERCET__PB__SEARCH_OP_IS_INT_SIZE:
        break;
    }
    return TC_EINVAL;
}

tc_err vector_filter_init(struct vector_filter *f, const struct vector_shape *shape,
                          const Tercet__Pb__VectorSearch *request) {
    *f = (struct vector_filter){0};
    if (request->n_filter > INDEX_SEARCH_STEPS_MAX)
        return TC_EINVAL;
    for (size_t i = 0; i < request->n_filter; i++)
        TC_TRY(compile_step(f, shape, request->filter[i]));
    return depth_of(f) <= 1 ? TC_OK : TC_EINVAL;
}

void vector_filter_deinit(struct vector_filter *f) {
    free(f->steps);
    tc_buf_deinit(&f->values);
}

size_t vector_filter_bytes(const struct vector_filter *f) {
    return f->count * sizeof *f->steps + f->values.len;
}

/* ---- evaluating */

/* A bit for each of 64 consecutive rows. */
typedef uint64_t row_mask;
enum {
    MASK_ROWS = 64,
};

static row_mask test_cells(const struct vector_filter_step *test, const uint64_t *cells,
                           size_t count) {
    row_mask mask = 0;
    while (count-- > 0)
        mask = mask * 2 + (cells[count] - test->low <= test->high - test->low);
    return mask;
}

static bool has_value(const struct vector_filter *f, const struct vector_filter_step *test,
                      const struct vector_row *row) {
    return row == NULL || test->value_len == 0 ||
           tc_slice_eq(row->filters[test->attribute].encoded,
                       tc_slice(f->values.data + test->value_at, test->value_len));
}

/* `only` is NULL, or the single row that the columns describe. */
static row_mask evaluate(const struct vector_filter *f, uint64_t *const *columns, size_t from,
                         size_t count, const struct vector_row *only) {
    row_mask stack[VECTOR_FILTER_DEPTH_MAX] = {UINT64_MAX};
    TC_ASSERT(count > 0 && count <= MASK_ROWS);
    for (size_t i = 0; i < f->count; i++) {
        const struct vector_filter_step *step = &f->steps[i];
        row_mask *top = &stack[step->level];
        switch (step->kind) {
        case STEP_TEST:
            *top = test_cells(step, columns[step->attribute] + from, count);
            *top = *top && has_value(f, step, only) ? *top : 0;
            break;
        case STEP_NOT:
            *top = ~*top;
            break;
        case STEP_AND:
            *top &= top[1];
            break;
        case STEP_OR:
            *top |= top[1];
            break;
        }
    }
    return stack[0] & UINT64_MAX >> (MASK_ROWS - count);
}

bool vector_filter_matches(const struct vector_filter *f, const struct vector_row *row) {
    uint64_t cells[INDEX_FILTERS_MAX], *columns[INDEX_FILTERS_MAX];
    for (size_t i = 0; i < INDEX_FILTERS_MAX; i++) {
        cells[i] = f->tested >> i & 1 ? vector_cell(row->filters[i]) : CELL_MISSING;
        columns[i] = &cells[i];
    }
    return evaluate(f, columns, 0, 1, row) != 0;
}

size_t vector_filter_select(const struct vector_filter *f, uint64_t *const *columns, size_t from,
                            size_t to, uint16_t ret_rows[VECTOR_BLOCK_ROWS_MAX]) {
    size_t count = 0;
    TC_ASSERT(to <= VECTOR_BLOCK_ROWS_MAX);
    for (; from < to; from += MASK_ROWS) {
        row_mask mask = evaluate(f, columns, from, min_u64(to - from, MASK_ROWS), /* only= */ NULL);
        for (; mask != 0; mask &= mask - 1)
            ret_rows[count++] = (uint16_t)(from + (size_t)__builtin_ctzll(mask));
    }
    return count;
}
