/* Expressions that follow the grammar, with placeholders for every name and value that they use. */
#include "generate.h"

#define COUNT_OF(array) (sizeof(array) / sizeof *(array))

enum {
    TERMS_MAX = 1000, /* of one list: far beyond the 4 KB of an expression */
};

/* In a template, P stands for a path, V for any value, K for a key value, N for a number and C for
 * a condition. Keywords are in lower case. */
static void expand_template(struct generator *g, const char *template, unsigned level);

/* Move what was written since start into a placeholder map, and write its token instead. */
static void bind_placeholder(struct generator *g, struct tc_buf *map, char sigil, size_t start) {
    const size_t id = g->placeholder_count++;
    tc_buf_printf(map, "%s\"%c%zu\":", map->len ? "," : "", sigil, id);
    tc_buf_append(map, g->out.data + start, g->out.len - start);
    g->out.len = start;
    tc_buf_printf(&g->out, "%c%zu", sigil, id);
}

static void write_path(struct generator *g) {
    static const char *const steps[] = {".a", "[0]", ".b", "[1]", "[4294967296]"};
    const size_t start = g->out.len;
    gen_string(g, gen_attribute(g), /* unique= */ true);
    bind_placeholder(g, &g->names, '#', start);
    const size_t depth = gen_chance(g, 4) ? gen_count(g, 1) : 0;
    const char *step = depth ? steps[gen_pick(g, COUNT_OF(steps))] : "";
    for (size_t i = 0; i < depth && i < TERMS_MAX; i++)
        gen_put(g, step);
}

/* A value that is used many times makes a program much larger than its request. */
static void write_operand(struct generator *g, char letter) {
    const size_t start = g->out.len;
    if (g->values.len > 0 && gen_chance(g, 4)) {
        const uint8_t *token = g->values.data + 1, *end = memchr(token, '"', g->values.len - 1);
        tc_buf_append(&g->out, token, (size_t)(end - token));
        return;
    }
    if (letter != 'V')
        gen_key_value(g, letter == 'N' ? "n" : "pk");
    else
        gen_value(g);
    bind_placeholder(g, &g->values, ':', start);
}

/* The same term several times, joined by separator. */
static void join_terms(struct generator *g, const char *template, const char *separator,
                       unsigned level) {
    const size_t count = gen_count(g, 1), first = g->at, outer = g->serial;
    for (size_t i = 0; i < count && i < TERMS_MAX && (i == 0 || gen_has_room(g)); i++) {
        g->at = first;
        g->serial = i;
        gen_put(g, i ? separator : "");
        expand_template(g, template, level);
    }
    g->serial = outer;
}

static void write_condition(struct generator *g, unsigned level) {
    static const char *const forms[] = {"attribute_not_exists(P)",
                                        "P <> V",
                                        "P = V",
                                        "P < K",
                                        "P between K and K",
                                        "begins_with(P, K)",
                                        "contains(P, V)",
                                        "size(P) > V",
                                        "attribute_type(P, K)",
                                        "P = P",
                                        "P in (L)",
                                        "not C",
                                        "(C or C)",
                                        "C and C"};
    expand_template(g, forms[gen_pick(g, COUNT_OF(forms) - (level > 2 ? 3 : 0))], level + 1);
}

/* L stands for a list of values. */
static void expand_template(struct generator *g, const char *template, unsigned level) {
    for (const char *c = template; *c; c++) {
        if (*c == 'P')
            write_path(g);
        else if (*c == 'V' || *c == 'K' || *c == 'N')
            write_operand(g, *c);
        else if (*c == 'C')
            write_condition(g, level);
        else if (*c == 'L')
            join_terms(g, "V", ",", level);
        else
            tc_buf_append_u8(&g->out, (uint8_t)*c);
    }
}

static void write_update(struct generator *g) {
    static const char *const assignments[] = {"P=V",
                                              "P=P",
                                              "P=P+V",
                                              "P=P-V",
                                              "P=list_append(P,V)",
                                              "P=list_append(V,V)",
                                              "P=if_not_exists(P,V)",
                                              "P=list_append(list_append(P,P),list_append(P,P))"};
    static const struct {
        const char *keyword, *action;
    } clauses[] = {{" remove ", "P"}, {" add ", "P V"}, {" delete ", "P V"}};
    if (!gen_chance(g, 4)) {
        gen_put(g, "set ");
        join_terms(g, assignments[gen_pick(g, COUNT_OF(assignments))], ",", 0);
    }
    for (size_t i = 0; i < COUNT_OF(clauses); i++) {
        if (!gen_chance(g, 4))
            continue;
        gen_put(g, clauses[i].keyword);
        join_terms(g, clauses[i].action, ",", 0);
    }
}

static void nested_condition(struct generator *g) {
    const size_t count = gen_count(g, 0), depth = count < TERMS_MAX ? count : TERMS_MAX;
    for (size_t i = 0; i < depth; i++)
        gen_put(g, "not(");
    join_terms(g, "C", " or ", 0);
    for (size_t i = 0; i < depth; i++)
        gen_put(g, ")");
}

static void write_search_condition(struct generator *g) {
    static const char *const tests[] = {"n between N and N",       "N < n", "g <> K", "g in (L)",
                                        "not attribute_exists(n)", "C"};
    expand_template(g, "g = K and (", 0);
    join_terms(g, tests[gen_pick(g, COUNT_OF(tests))], " or ", 0);
    gen_put(g, ")");
}

void gen_expression(struct generator *g, const char *parameter) {
    static const char *const key_conditions[] = {"pk = K",
                                                 "pk = K and sk > K",
                                                 "pk = K and begins_with(sk, K)",
                                                 "pk = K and sk between K and K",
                                                 "g = K",
                                                 "pk = K and g <= K",
                                                 "g = K and sk = K and n < V",
                                                 "C"};
    if (gen_chance(g, 64)) {
        gen_string(g, "", /* unique= */ false);
        return;
    }
    gen_put(g, "\"");
    if (strcmp(parameter, "UpdateExpression") == 0)
        write_update(g);
    else if (strcmp(parameter, "SearchConditionExpression") == 0 && !gen_chance(g, 8))
        write_search_condition(g);
    else if (strcmp(g->op, "SearchVectors") == 0 && !gen_chance(g, 2))
        expand_template(g, gen_chance(g, 2) ? "v[0],P" : "v,P", 0);
    else if (strcmp(parameter, "ProjectionExpression") == 0)
        join_terms(g, "P", ",", 0);
    else if (strcmp(parameter, "KeyConditionExpression") == 0)
        expand_template(g, key_conditions[gen_pick(g, COUNT_OF(key_conditions))], 0);
    else
        nested_condition(g);
    gen_put(g, "\"");
}
