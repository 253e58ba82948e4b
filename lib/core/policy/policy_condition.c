/* The Condition element. All conditions of a statement must hold, and a condition compares each
 * value in the request with a list of operands, of which one must match. */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/encode.h"
#include "core/number/number.h"
#include "core/policy/policy_private.h"
#include "core/policy/policy_value.h"

enum value_type {
    TYPE_STRING,
    TYPE_BOOL,
    TYPE_BINARY, /* canonical base64, so it can be compared as text */
    TYPE_NULL,
    TYPE_NUMBER,
    TYPE_TIME,
    TYPE_NETWORK,
};

enum {
    LESS = 1,
    EQUAL = 2,
    GREATER = 4,
    EXACT = POLICY__VARIABLES,
    ANY_CASE = POLICY__VARIABLES | POLICY__IGNORE_CASE,
    LIKE = POLICY__VARIABLES | POLICY__WILDCARDS,
};

static const struct comparison {
    const char *name;
    const char *negated_name;
    enum value_type type;
    unsigned flags; /* for numbers and times, the orders that match; otherwise pattern flags */
} comparisons[] = {
    {"StringEquals", "StringNotEquals", TYPE_STRING, EXACT},
    {"StringEqualsIgnoreCase", "StringNotEqualsIgnoreCase", TYPE_STRING, ANY_CASE},
    {"StringLike", "StringNotLike", TYPE_STRING, LIKE},
    {"ArnEquals", "ArnNotEquals", TYPE_STRING, LIKE | POLICY__ARN},
    {"ArnLike", "ArnNotLike", TYPE_STRING, LIKE | POLICY__ARN},
    {"NumericEquals", "NumericNotEquals", TYPE_NUMBER, EQUAL},
    {"NumericLessThan", NULL, TYPE_NUMBER, LESS},
    {"NumericLessThanEquals", NULL, TYPE_NUMBER, LESS | EQUAL},
    {"NumericGreaterThan", NULL, TYPE_NUMBER, GREATER},
    {"NumericGreaterThanEquals", NULL, TYPE_NUMBER, GREATER | EQUAL},
    {"DateEquals", "DateNotEquals", TYPE_TIME, EQUAL},
    {"DateLessThan", NULL, TYPE_TIME, LESS},
    {"DateLessThanEquals", NULL, TYPE_TIME, LESS | EQUAL},
    {"DateGreaterThan", NULL, TYPE_TIME, GREATER},
    {"DateGreaterThanEquals", NULL, TYPE_TIME, GREATER | EQUAL},
    {"IpAddress", "NotIpAddress", TYPE_NETWORK, 0},
    {"Bool", NULL, TYPE_BOOL, ANY_CASE},
    {"BinaryEquals", NULL, TYPE_BINARY, 0},
    {"Null", NULL, TYPE_NULL, POLICY__IGNORE_CASE},
};

enum set_operator {
    SET_NONE,
    SET_ALL, /* ForAllValues */
    SET_ANY, /* ForAnyValue */
};

union value {
    struct policy_pattern pattern; /* a textual operand */
    struct tc_slice text;          /* a textual value of the request */
    struct number number;
    int64_t time_ms;
    struct policy_network network;
};

struct policy_condition {
    const struct comparison *comparison;
    enum set_operator set;
    bool negated;
    bool if_exists;
    struct tc_slice key; /* in lower case */
    union value *operands;
    size_t operand_count;
    struct tc_slice written_operator;
    struct tc_slice written_key;
};

static bool is_textual(enum value_type type) {
    return type != TYPE_NUMBER && type != TYPE_TIME && type != TYPE_NETWORK;
}

static bool parse_value(enum value_type type, struct tc_slice text, union value *ret_value) {
    if (type == TYPE_NUMBER)
        return number_parse(text, &ret_value->number, NULL) == TC_OK;
    if (type == TYPE_TIME)
        return policy_time_parse(text, &ret_value->time_ms);
    if (type == TYPE_NETWORK)
        return policy_network_parse(text, &ret_value->network);
    ret_value->text = text;
    return true;
}

/* ---- compiling */

static bool parse_operator(struct tc_slice name, struct policy_condition *k) {
    if (tc_slice_skip(&name, "ForAllValues:"))
        k->set = SET_ALL;
    else if (tc_slice_skip(&name, "ForAnyValue:"))
        k->set = SET_ANY;
    for (size_t i = 0; i < sizeof comparisons / sizeof comparisons[0]; i++) {
        const struct comparison *row = &comparisons[i];
        struct tc_slice rest = name;
        k->negated = row->negated_name && tc_slice_skip(&rest, row->negated_name);
        if (!k->negated && !tc_slice_skip(&rest, row->name))
            continue;
        k->comparison = row;
        k->if_exists = row->type != TYPE_NULL && tc_slice_skip(&rest, "IfExists");
        if (rest.len == 0)
            return true;
    }
    return false;
}

static bool is_base64(struct tc_slice text) {
    struct tc_buf bytes = {0};
    size_t len;
    const bool valid = tc_base64_decode(text, tc_buf_reserve(&bytes, text.len), &len);
    tc_buf_deinit(&bytes);
    return valid;
}

static bool is_valid_text(enum value_type type, struct tc_slice text) {
    if (type == TYPE_BOOL || type == TYPE_NULL)
        return tc_ascii_eq(text, TC_SLICE_LIT("true")) || tc_ascii_eq(text, TC_SLICE_LIT("false"));
    return type != TYPE_BINARY || is_base64(text);
}

/* An operand that can never match is rejected, because it would silently disable a Deny. */
static bool is_valid_operand(const struct policy_compiler *c, enum value_type type,
                             const struct json_node *operand) {
    struct tc_slice text = operand->text;
    if (operand->type == JSON_OBJECT || operand->type == JSON_ARRAY || operand->type == JSON_NULL)
        return false;
    if (type == TYPE_BOOL && c->has_variables && tc_slice_skip(&text, "${"))
        return true;
    return is_valid_text(type, text);
}

bool policy_value_fits(const char *condition_operator, struct tc_slice text) {
    struct policy_condition k = {0};
    const bool exists = parse_operator(tc_slice_str(condition_operator), &k);
    TC_ASSERT(exists);
    union value value;
    return is_valid_text(k.comparison->type, text) && parse_value(k.comparison->type, text, &value);
}

static tc_err compile_condition(struct policy_compiler *c, const struct json_node *list,
                                struct policy_condition *k) {
    const enum value_type type = k->comparison->type;
    if (!tc_slice_has_byte(list->key, ':'))
        return policy__reject(c->diag, "Conditions must be prefaced by a vendor. Found: %",
                              list->key);
    TC_TRY(policy__copy(c, list->key, &k->written_key));
    TC_TRY(policy__copy_lower(c, list->key, &k->key));
    k->operands = tc_arena_calloc(c->arena, json_node_list_count(list), sizeof *k->operands);
    if (k->operands == NULL)
        return TC_ENOMEM;
    JSON_NODE_EACH(item, list) {
        union value *operand = &k->operands[k->operand_count++];
        if (!is_valid_operand(c, type, item) || !parse_value(type, item->text, operand))
            return policy__reject(c->diag, "The value % is invalid for its condition operator.",
                                  item->raw);
        if (is_textual(type))
            TC_TRY(policy__compile_pattern(c, item->text, k->comparison->flags, &operand->pattern));
    }
    return TC_OK;
}

/* Compile one operator and its keys. */
static tc_err compile_block(struct policy_compiler *c, const struct json_node *block,
                            struct policy_conditions *conditions) {
    struct policy_condition shared = {0};
    if (!parse_operator(block->key, &shared))
        return policy__reject(c->diag, "Syntax errors in policy. Invalid Condition type: %",
                              block->key);
    if (block->type != JSON_OBJECT)
        return policy__reject(c->diag, "Syntax errors in policy. % must be an object.", block->key);
    TC_TRY(policy__copy(c, block->key, &shared.written_operator));
    for (const struct json_node *list = block->first; list; list = list->next) {
        for (const struct json_node *other = block->first; other != list; other = other->next)
            if (tc_ascii_eq(other->key, list->key))
                return policy__reject(c->diag, "Syntax errors in policy. Duplicate key: %",
                                      list->key);
        conditions->items[conditions->count] = shared;
        TC_TRY(compile_condition(c, list, &conditions->items[conditions->count++]));
    }
    return TC_OK;
}

tc_err policy__compile_conditions(struct policy_compiler *c, const struct json_node *element,
                                  struct policy_conditions *conditions) {
    if (element->type != JSON_OBJECT)
        return policy__reject(c->diag, "Syntax errors in policy. % must be an object.",
                              element->key);
    size_t count = 0;
    for (const struct json_node *block = element->first; block; block = block->next)
        count += block->count;
    conditions->items = tc_arena_calloc(c->arena, count, sizeof *conditions->items);
    if (conditions->items == NULL)
        return TC_ENOMEM;
    for (const struct json_node *block = element->first; block; block = block->next)
        TC_TRY(compile_block(c, block, conditions));
    TC_ASSERT(conditions->count == count);
    return TC_OK;
}

/* ---- evaluating */

const struct tc_slice policy_any_value = {0};

static bool operand_matches(const struct comparison *how, const union value *operand,
                            const union value *value, const struct policy_request *request) {
    if (is_textual(how->type))
        return policy__pattern_matches(&operand->pattern, value->text, request);
    if (how->type == TYPE_NETWORK)
        return policy_network_contains(&operand->network, &value->network);
    const int64_t order = how->type == TYPE_TIME ? value->time_ms - operand->time_ms
                                                 : tc_slice_cmp(number_slice(&value->number),
                                                                number_slice(&operand->number));
    return how->flags & (order < 0 ? LESS : order > 0 ? GREATER : EQUAL);
}

/* A value of the wrong type matches no operand. */
static bool value_passes(const struct policy_condition *k, struct tc_slice text,
                         const struct policy_request *request) {
    union value value;
    const bool is_parsed = !is_textual(k->comparison->type);
    if (!policy__spend(request, k->operand_count + (is_parsed ? POLICY__LOOKUP_STEPS : 1),
                       text.len) ||
        !parse_value(k->comparison->type, text, &value))
        return k->negated;
    for (size_t i = 0; i < k->operand_count; i++)
        if (operand_matches(k->comparison, &k->operands[i], &value, request))
            return !k->negated;
    return k->negated;
}

static bool holds_if_absent(const struct policy_condition *k,
                            const struct policy_request *request) {
    if (k->set != SET_NONE)
        return k->set == SET_ALL;
    if (k->comparison->type == TYPE_NULL)
        return value_passes(k, TC_SLICE_LIT("true"), request);
    return k->negated || k->if_exists;
}

static bool holds(const struct policy_condition *k, bool deny,
                  const struct policy_request *request) {
    const struct policy_values values = request->context(request->user, k->key);
    if (values.count == 0)
        return values.items == &policy_any_value ? deny : holds_if_absent(k, request);
    if (k->comparison->type == TYPE_NULL)
        return value_passes(k, TC_SLICE_LIT("false"), request);
    /* IAM does not define several values without a set operator. Choose the reading that permits
     * less, so that a caller gains nothing by adding a key to a batch. */
    const bool one_suffices = k->set == SET_NONE ? deny : k->set == SET_ANY;
    for (size_t i = 0; i < values.count; i++)
        if (value_passes(k, values.items[i], request) == one_suffices)
            return one_suffices;
    return !one_suffices;
}

bool policy__conditions_hold(const struct policy_statement *statement,
                             const struct policy_request *request,
                             struct policy_explanation *explanation) {
    for (size_t i = 0; i < statement->conditions.count; i++) {
        const struct policy_condition *k = &statement->conditions.items[i];
        if (!policy__spend(request, POLICY__LOOKUP_STEPS, k->key.len) ||
            !holds(k, statement->deny, request)) {
            explanation->condition_operator = k->written_operator;
            explanation->condition_key = k->written_key;
            return false;
        }
    }
    return true;
}

/* ---- warnings */

static bool requires_key(const struct policy_conditions *conditions, struct tc_slice key) {
    uint64_t steps = 0;
    const struct policy_request no_request = {.steps = &steps}; /* Null has no variables */
    for (size_t i = 0; i < conditions->count; i++)
        if (tc_slice_eq(conditions->items[i].key, key) &&
            !holds_if_absent(&conditions->items[i], &no_request))
            return true;
    return false;
}

size_t policy_append_warnings(struct tc_buf *out, const struct policy *policy) {
    size_t count = 0;
    for (size_t i = 0; i < policy->count; i++) {
        const struct policy_statement *s = &policy->statements[i];
        for (size_t j = 0; !s->deny && j < s->conditions.count; j++) {
            const struct policy_condition *k = &s->conditions.items[j];
            if (k->set != SET_ALL || requires_key(&s->conditions, k->key))
                continue;
            tc_buf_printf(out,
                          "Statement %zu: ForAllValues also allows requests that lack the key. "
                          "To require it, add the condition \"Null\": {\"",
                          i + 1);
            policy__append_excerpt(out, k->written_key);
            tc_buf_append_str(out, "\": \"false\"}.\n");
            count++;
        }
    }
    return count;
}
