#include "stream/trigger/filter.h"

#include "base/ascii.h"
#include "base/assert.h"
#include "core/json/json_view.h"
#include "core/number/number.h"

/* Checking and matching are the same walk, which visits every part of the pattern. A pattern is
 * checked by matching it against an absent value. */
struct walk {
    struct tc_arena arena;
    const char *problem;
};

/* A scalar in a record. Objects count as absent, because patterns test only leaves. */
struct leaf {
    enum json_type type;
    struct tc_slice text;
    bool is_number;
    struct number number;
};

static bool reject(struct walk *w, const char *problem) {
    if (w->problem == NULL)
        w->problem = problem;
    return false;
}

static bool is(struct tc_slice text, const char *word) {
    return tc_slice_eq(text, tc_slice_str(word));
}

static struct leaf leaf_of(struct walk *w, struct tc_slice name, struct tc_slice value) {
    struct leaf v = {.type = json_view_type(value), .text = value};
    if (v.type == JSON_OBJECT || v.type == JSON_ARRAY)
        v.type = JSON_END;
    if (v.type == JSON_STRING)
        v.text = json_view_text(value, &w->arena);
    if (v.type == JSON_NUMBER || (v.type == JSON_STRING && (is(name, "N") || is(name, "NS"))))
        v.is_number = number_parse(v.text, &v.number, NULL) == TC_OK;
    return v;
}

/* ---- operators */

/* Read the operator and operand of {"operator": operand}. */
static struct json_cursor open_operator(struct walk *w, struct tc_slice object) {
    struct json_cursor c = json_view_open(object, &w->arena);
    bool has_one = json_view_next(&c);
    struct json_cursor rest = c;
    if (!has_one || json_view_next(&rest))
        (void)reject(w, "an object in a list must have exactly one operator");
    return c;
}

static bool match_literal(struct walk *w, struct tc_slice literal, const struct leaf *v) {
    struct leaf wanted = leaf_of(w, TC_SLICE_EMPTY, literal);
    if (wanted.type == JSON_END)
        return reject(w, "expected a string, a number, true, false or null");
    if (wanted.type != JSON_NUMBER)
        return v->type == wanted.type && tc_slice_eq(v->text, wanted.text);
    if (!wanted.is_number)
        return reject(w, "a number is out of range");
    return v->is_number && tc_slice_eq(number_slice(&v->number), number_slice(&wanted.number));
}

static bool match_text(struct walk *w, struct tc_slice op, struct tc_slice operand,
                       const struct leaf *v) {
    bool is_whole = is(op, "equals-ignore-case"), ignores_case = is_whole;
    if (!is_whole && !is(op, "prefix") && !is(op, "suffix"))
        return reject(w, "unknown or misplaced operator; the operators are prefix, suffix, "
                         "equals-ignore-case, anything-but, numeric and exists");
    if (!is_whole && json_view_type(operand) == JSON_OBJECT) {
        struct json_cursor inner = open_operator(w, operand);
        ignores_case = is(inner.name, "equals-ignore-case");
        operand = ignores_case ? inner.value : operand;
    }
    if (json_view_type(operand) != JSON_STRING)
        return reject(w, "prefix, suffix and equals-ignore-case take a string");
    struct tc_slice wanted = json_view_text(operand, &w->arena), part = v->text;
    if (v->type != JSON_STRING || part.len < wanted.len)
        return false;
    if (is(op, "prefix"))
        part.len = wanted.len;
    if (is(op, "suffix"))
        part = tc_slice_from(part, part.len - wanted.len);
    TC_ASSERT(part.data != NULL || part.len == 0);
    return ignores_case ? tc_ascii_eq(part, wanted) : tc_slice_eq(part, wanted);
}

static bool match_numeric(struct walk *w, struct tc_slice operand, const struct leaf *v) {
    static const char usage[] = "numeric takes one or two comparisons, as in [\">\", 0, \"<=\", 5]";
    struct json_cursor c = json_view_open(operand, &w->arena);
    bool matches = v->is_number;
    size_t count = 0;
    for (; !c.is_object && json_view_next(&c); count++) {
        struct tc_slice op = json_view_text(c.value, &w->arena);
        bool below = is(op, "<") || is(op, "<="), above = is(op, ">") || is(op, ">=");
        bool equal = is(op, "=") || is(op, "<=") || is(op, ">=");
        struct number bound;
        if (!(below || above || equal) || !json_view_next(&c) ||
            number_parse(c.value, &bound, NULL) != TC_OK)
            return reject(w, usage);
        int order = matches ? tc_slice_cmp(number_slice(&v->number), number_slice(&bound)) : 0;
        matches &= (below && order < 0) || (above && order > 0) || (equal && order == 0);
    }
    return count == 1 || count == 2 ? matches : reject(w, usage);
}

static bool match_anything_but(struct walk *w, struct tc_slice operand, const struct leaf *v) {
    struct json_cursor inner = {.value = operand};
    if (json_view_type(operand) == JSON_OBJECT)
        inner = open_operator(w, operand);
    struct json_cursor list = {.value = inner.value};
    if (json_view_type(inner.value) == JSON_ARRAY) {
        list = json_view_open(inner.value, &w->arena);
        if (!json_view_next(&list))
            return reject(w, "a list must not be empty");
    }
    bool excluded = false;
    do {
        excluded |= inner.is_object ? match_text(w, inner.name, list.value, v)
                                    : match_literal(w, list.value, v);
    } while (json_view_next(&list));
    return v->type != JSON_END && !excluded;
}

static bool match_rule(struct walk *w, struct tc_slice rule, const struct leaf *v) {
    if (json_view_type(rule) != JSON_OBJECT)
        return match_literal(w, rule, v);
    struct json_cursor op = open_operator(w, rule);
    if (is(op.name, "numeric"))
        return match_numeric(w, op.value, v);
    if (is(op.name, "anything-but"))
        return match_anything_but(w, op.value, v);
    if (!is(op.name, "exists"))
        return match_text(w, op.name, op.value, v);
    if (!is(op.value, "true") && !is(op.value, "false"))
        return reject(w, "exists takes true or false");
    return is(op.value, "true") == (v->type != JSON_END);
}

/* ---- structure */

static bool match_object(struct walk *w, struct tc_slice pattern, struct tc_slice value);

/* Match a list of alternatives, which are patterns under "$or" and rules elsewhere. */
static bool match_list(struct walk *w, struct tc_slice name, struct tc_slice list,
                       struct tc_slice value) {
    struct json_cursor c = json_view_open(list, &w->arena);
    if (c.is_object || !json_view_next(&c))
        return reject(w, "expected a list that is not empty, as in {\"eventName\": [\"INSERT\"]}");
    const struct leaf v = leaf_of(w, name, value);
    bool matches = false;
    do {
        matches |= is(name, "$or") ? match_object(w, c.value, value) : match_rule(w, c.value, &v);
    } while (json_view_next(&c));
    return matches;
}

/* An array in the record matches if one of its elements does. */
static bool match_field(struct walk *w, struct tc_slice name, struct tc_slice pattern,
                        struct tc_slice value) {
    struct json_cursor c = json_view_open(value, &w->arena);
    if (c.is_object || !json_view_next(&c))
        return json_view_type(pattern) == JSON_OBJECT ? match_object(w, pattern, value)
                                                      : match_list(w, name, pattern, value);
    bool matches;
    do {
        struct walk element = {0}; /* so that memory does not grow with the array */
        matches = match_field(&element, name, pattern, c.value);
        tc_arena_deinit(&element.arena);
    } while (!matches && json_view_next(&c));
    return matches;
}

static bool match_object(struct walk *w, struct tc_slice pattern, struct tc_slice value) {
    struct json_cursor c = json_view_open(pattern, &w->arena);
    if (!c.is_object || !json_view_next(&c))
        return reject(w, "a pattern must be an object with at least one field");
    bool matches = true;
    do {
        matches &= is(c.name, "$or")
                       ? match_list(w, c.name, c.value, value)
                       : match_field(w, c.name, c.value, json_view_member(value, c.name));
    } while (json_view_next(&c));
    return matches;
}

const char *trigger_filter_check(struct tc_slice pattern) {
    if (pattern.len > TRIGGER_FILTER_BYTES_MAX)
        return "the pattern is longer than 4096 bytes";
    if (json_view_document(pattern).len == 0)
        return "the pattern is not valid JSON";
    struct walk w = {0};
    (void)match_object(&w, pattern, TC_SLICE_EMPTY);
    tc_arena_deinit(&w.arena);
    return w.problem;
}

#define RECORD_FIELDS                                                                              \
    "awsRegion, dynamodb, eventID, eventName, eventSource, eventVersion, userIdentity"
#define CHANGE_FIELDS                                                                              \
    "ApproximateCreationDateTime, Keys, NewImage, OldImage, SequenceNumber, SizeBytes, "           \
    "StreamViewType"
#define IDENTITY_FIELDS "principalId, type"

static bool is_listed(struct tc_slice name, const char *list) {
    for (struct tc_slice rest = tc_slice_str(list); rest.len > 0; (void)tc_slice_cut(&rest, ' '))
        if (tc_slice_eq(tc_slice_cut(&rest, ','), name))
            return true;
    return false;
}

static void check_fields(struct walk *w, struct tc_slice pattern, const char *fields,
                         const char *problem) {
    struct json_cursor c = json_view_open(pattern, &w->arena);
    while (c.is_object && json_view_next(&c)) {
        if (is(c.name, "$or")) {
            struct json_cursor list = json_view_open(c.value, &w->arena);
            while (json_view_next(&list))
                check_fields(w, list.value, fields, problem);
        } else if (!is_listed(c.name, fields)) {
            (void)reject(w, problem);
        } else if (is(c.name, "dynamodb")) {
            check_fields(w, c.value, CHANGE_FIELDS,
                         "the fields under dynamodb must be among " CHANGE_FIELDS);
        } else if (is(c.name, "userIdentity")) {
            check_fields(w, c.value, IDENTITY_FIELDS,
                         "the fields under userIdentity must be among " IDENTITY_FIELDS);
        }
    }
}

const char *trigger_filter_check_fields(struct tc_slice pattern) {
    struct walk w = {0};
    check_fields(&w, pattern, RECORD_FIELDS, "the top-level fields must be among " RECORD_FIELDS);
    tc_arena_deinit(&w.arena);
    return w.problem;
}

bool trigger_filter_matches(struct tc_slice pattern, struct tc_slice record) {
    struct walk w = {0};
    bool matches = match_object(&w, pattern, record);
    tc_arena_deinit(&w.arena);
    return matches;
}
