/* Compares SearchVectors with a brute-force search. */
#include "base/probe.h"
#include "sim/suite/lifetime/vectors.h"

#include <math.h>
#include <stdlib.h>

#define SCORE_ERROR 2e-7 /* relative; a score may be rounded to a float */

enum {
    SEARCHES = 3,
    EVERY_ATTRIBUTE = (1 << LIFE_ATTRIBUTES) - 1,
};

enum test {
    TEST_NONE,
    TEST_MISSING,
    TEST_EQUAL,
    TEST_UNEQUAL,
    TEST_BELOW, /* this and the next one need a number */
    TEST_NOT_BELOW,
    TEST_COUNT,
};

struct search {
    unsigned index;
    const struct life_vector_index *def;
    uint32_t key;
    struct life_item sample; /* with `key`, it has the values of the condition */
    uint32_t query_stamp;    /* with `key`, it selects the query's vector */
    uint32_t limit;
    enum test tests[LIFE_ATTRIBUTES]; /* of the filter attributes */
    bool is_disjunction;
    unsigned projection; /* a set of attributes; 0: there is no expression */
};

static struct search draw_search(unsigned index, const struct life_content *table) {
    struct search s = {index, life_vector_index(index), .key = life_vector_below(LIFE_KEYS)};
    s.sample = table->items[s.key];
    for (unsigned i = 0; i < LIFE_INDEXES; i++)
        if (!life_item_is_indexed(&s.sample, i))
            s.sample.attributes[i] = (uint8_t)(1 + life_vector_below(LIFE_STRINGS));
    s.query_stamp = s.sample.stamp + life_vector_below(2);
    s.limit = 1 + life_vector_below(life_vector_below(3) == 0 ? 100 : 4);
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++)
        if (s.def->filters >> i & 1 && life_vector_below(2) == 0)
            s.tests[i] = (enum test)life_vector_below(i < LIFE_INDEXES ? TEST_BELOW : TEST_COUNT);
    s.is_disjunction = life_vector_below(2) == 0;
    if (life_vector_below(2) == 0)
        s.projection = life_vector_below(EVERY_ATTRIBUTE + 1) | 1U << LIFE_SORT_KEY;
    return s;
}

/* ---- the request */

/* Append `text` as a member of the request, unless it is empty, and free it. */
static void finish_member(struct tc_buf *b, const char *name, const char *delimiters,
                          struct tc_buf *text) {
    if (text->len > 0)
        suite_json_append(b, ",'%s':%c%.*s%c", name, delimiters[0],
                          TC_SLICE_ARGS(tc_buf_slice(text)), delimiters[1]);
    tc_buf_deinit(text);
}

static void append_condition(struct tc_buf *b, const struct search *s) {
    struct tc_buf text = {0};
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++) {
        const enum test test = s->tests[i];
        if (test == TEST_NONE)
            continue;
        tc_buf_append_str(&text, text.len == 0 ? "(" : s->is_disjunction ? " OR " : " AND ");
        if (test == TEST_MISSING)
            tc_buf_printf(&text, "attribute_not_exists(#a%u)", i);
        else if (test == TEST_EQUAL || test == TEST_UNEQUAL)
            tc_buf_printf(&text, "#a%u %s :a%u", i, test == TEST_EQUAL ? "=" : "<>", i);
        else
            tc_buf_printf(&text, "%s#a%u < :a%u", test == TEST_BELOW ? "" : "NOT ", i, i);
    }
    tc_buf_append_str(&text, text.len ? ")" : "");
    if (s->def->hash != LIFE_NO_HASH)
        tc_buf_printf(&text, "%s#a%u = :a%u", text.len ? " AND " : "", s->def->hash, s->def->hash);
    finish_member(b, "SearchConditionExpression", "''", &text);
}

static void start_search(struct life_call *c, const char *table, const struct search *s) {
    struct tc_buf b = {0}, names = {0}, values = {0}, projection = {0};
    life_vector_write(&b, s->key, s->query_stamp);
    append_condition(&b, s);
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++) {
        if (s->projection >> i & 1)
            tc_buf_printf(&projection, "%s#a%u", projection.len ? "," : "", i);
        if (s->projection >> i & 1 || i == s->def->hash || s->tests[i] != TEST_NONE)
            tc_buf_printf(&names, "%s'#a%u':%s", names.len ? "," : "", i, life_attribute_json(i));
        if (i == s->def->hash || s->tests[i] > TEST_MISSING) {
            tc_buf_printf(&values, "%s':a%u':", values.len ? "," : "", i);
            (void)life_value_write(&values, i, s->key, &s->sample);
        }
    }
    finish_member(&b, "ProjectionExpression", "''", &projection);
    finish_member(&b, "ExpressionAttributeValues", "{}", &values);
    finish_member(&b, "ExpressionAttributeNames", "{}", &names);
    life_call_start(c, "SearchVectors",
                    "{'TableName':'%s','IndexName':'%s','TopK':%u,'SearchVector':%.*s}", table,
                    life_index_name(s->index), s->limit, TC_SLICE_ARGS(tc_buf_slice(&b)));
    tc_buf_deinit(&b);
}

/* ---- the reference */

static uint64_t value_of(unsigned attribute, uint32_t key, const struct life_item *item) {
    if (attribute < LIFE_INDEXES)
        return item->attributes[attribute];
    if (attribute == LIFE_PARTITION_KEY)
        return life_profile.one_partition_key ? 0 : key % LIFE_PARTITION_KEYS;
    return attribute == LIFE_STAMP ? item->stamp : item->expires_s;
}

static bool passes(const struct search *s, enum test test, unsigned attribute, uint32_t key,
                   const struct life_item *item) {
    const bool exists = life_item_has(item, attribute);
    const uint64_t value = value_of(attribute, key, item);
    const uint64_t operand = value_of(attribute, s->key, &s->sample);
    if (test == TEST_MISSING)
        return !exists;
    if (test == TEST_EQUAL || test == TEST_UNEQUAL)
        return (exists && value == operand) == (test == TEST_EQUAL);
    return (exists && value < operand) == (test == TEST_BELOW);
}

static bool matches(const struct search *s, uint32_t key, const struct life_item *item) {
    unsigned tested = 0, passed = 0;
    if (!life_item_has(item, LIFE_VECTOR) || life_item_violates(item, 1U << s->index) ||
        (s->def->hash != LIFE_NO_HASH && !passes(s, TEST_EQUAL, s->def->hash, key, item)))
        return false;
    for (unsigned i = 0; i < LIFE_ATTRIBUTES; i++)
        if (s->tests[i] != TEST_NONE) {
            tested++;
            passed += passes(s, s->tests[i], i, key, item);
        }
    return passed == tested || (s->is_disjunction && passed > 0);
}

/* A dot product is negated, so that less is always better. */
static double distance_of(const struct search *s, uint32_t key, uint32_t stamp) {
    double qq = 0, qx = 0, xx = 0;
    for (uint32_t i = 0; i < life_profile.dimensions; i++) {
        const double q = life_vector_element(s->key, s->query_stamp, i);
        const double x = life_vector_element(key, stamp, i);
        qq += q * q;
        qx += q * x;
        xx += x * x;
    }
    if (s->def->distance == INDEX_COSINE)
        return qq * xx == 0 ? 1 : 1 - qx / sqrt(qq * xx);
    return s->def->distance == INDEX_EUCLIDEAN ? sqrt(qq - 2 * qx + xx) : -qx;
}

static unsigned returned_attributes(const struct search *s) {
    unsigned stored = 1U << LIFE_PARTITION_KEY | 1U << LIFE_SORT_KEY | 1U << LIFE_VECTOR |
                      life_schema_attributes(1U << s->index);
    if (s->def->projection != INDEX_KEYS_ONLY)
        stored |= s->def->projection == INDEX_ALL ? EVERY_ATTRIBUTE : 1U << LIFE_STAMP;
    return stored & (s->projection ? s->projection : ~(1U << LIFE_VECTOR));
}

/* ---- comparing */

static bool is_near(double value, double expected) {
    return fabs(value - expected) <= fabs(expected) * SCORE_ERROR + 1e-15;
}

static double reported_distance(const struct search *s, struct tc_slice result) {
    char text[64];
    snprintf(text, sizeof text, "%.*s", TC_SLICE_ARGS(suite_json_get(result, "Score")));
    const double score = text[0] ? strtod(text, NULL) : NAN;
    return s->def->distance == INDEX_DOT_PRODUCT ? -score : score;
}

/* Return what is wrong with the results, or NULL. Ties may come in any order. */
static const char *find_difference(const struct search *s, const struct life_content *table,
                                   struct tc_slice results) {
    double distances[LIFE_KEYS]; /* of the matching items that have not been returned yet */
    for (uint32_t key = 0; key < LIFE_KEYS; key++) {
        const struct life_item *item = &table->items[key];
        distances[key] = matches(s, key, item) ? distance_of(s, key, item->stamp) : INFINITY;
    }
    for (uint32_t n = 0;; n++) {
        const struct tc_slice result = suite_json_next(&results);
        double best = INFINITY;
        uint32_t key;
        for (key = 0; key < LIFE_KEYS; key++)
            best = fmin(best, distances[key]);
        if (n == s->limit || isinf(best))
            return result.len > 0 ? "too many items" : NULL;
        if (result.len == 0)
            return "too few items";
        if (!life_item_find(suite_json_get(result, "Item"), table, returned_attributes(s), &key))
            return "an item that differs from the table";
        if (!is_near(distances[key], best))
            return "an item that is not the nearest match";
        if (!is_near(reported_distance(s, result), distances[key]))
            return "a wrong score";
        distances[key] = INFINITY;
        TC_PROBE("lifetime: a search finds an item");
    }
}

/* The index may lag. Each retry waits longer and needs more correct searches in a row, so that
 * retries do not hide one replica that stays wrong. A retry begins with the search that failed. */
void life_check_searches(const char *table, unsigned index) {
    const uint64_t since_ns = life.suite->now_ns;
    struct life_content content;
    struct life_call c = {0};
    struct search s = {0};
    for (uint32_t round = 0; life_scan(table, -1, &content); round++) {
        const uint32_t repeats = round * SEARCHES;
        const char *difference = NULL;
        for (uint32_t n = 0; n < repeats + SEARCHES && difference == NULL; n++) {
            if (n >= repeats)
                s = draw_search(index, &content);
            start_search(&c, table, &s);
            (void)life_call_require(&c, NULL);
            difference = find_difference(&s, &content, life_call_get(&c, "SearchResults"));
        }
        if (difference == NULL || !life_poll(since_ns, "a search returns %s: %.*s gets %.*s",
                                             difference, TC_SLICE_ARGS(tc_buf_slice(&c.request)),
                                             TC_SLICE_ARGS(tc_buf_slice(&c.response))))
            break;
        life_sleep_ms((life.suite->now_ns - since_ns) / SUITE_MS / 2);
    }
    life_call_deinit(&c);
}
