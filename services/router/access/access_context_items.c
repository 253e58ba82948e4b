/* Finds the attribute names and the partition key values in a request, with the parsers and the
 * planner that the executor uses. */
#include "router/access/access_private.h"

#include "base/encode.h"
#include "core/expr/expr_vector.h"
#include "core/json/json.h"
#include "core/number/number.h"
#include "proto/bytes.h"
#include "router/api/search/api_search.h"
#include "schema/keys.h"

/* Parsing marks the placeholders as used, as compiling the same expression does afterwards. */
static struct expr_bindings *bindings_of(const struct api_bindings *b) {
    return b && b->set ? (struct expr_bindings *)(uintptr_t)&b->list : NULL;
}

/* Returns NULL if the expression is absent or invalid. */
static const struct expr_node *parse(struct access_context *c, enum expr_kind kind,
                                     struct tc_slice text, const struct api_bindings *names,
                                     const struct api_bindings *values) {
    struct expr_ctx ctx = {bindings_of(names), bindings_of(values), c->a->req->arena};
    const struct expr_node *root;
    return text.data && expr_tree_parse(kind, text, &ctx, &root, &c->scratch) == TC_OK ? root
                                                                                       : NULL;
}

/* Returns NULL if the condition is absent or invalid. */
static const struct expr_node *search_condition(struct access_context *c,
                                                const struct api_search *in) {
    struct expr_ctx ctx = {bindings_of(&in->page.names), bindings_of(&in->page.values),
                           c->a->req->arena};
    const struct expr_node *root;
    const tc_err err =
        expr_parse_search_condition(in->condition_expression, &ctx, &root, &c->scratch);
    return err == TC_OK ? root : NULL;
}

/* A search that names no keys or no attributes may reveal any of them. */
static struct policy_values found_values(const struct access_context *c,
                                         const struct tc_buf *slices) {
    if (c->need->items->search && slices->len == 0)
        return (struct policy_values){&policy_any_value, 0};
    return (struct policy_values){(const void *)slices->data,
                                  slices->len / sizeof(struct tc_slice)};
}

/* Visit each key and each complete item that the request contains. */
static void visit_items(struct access_context *c,
                        void (*visit)(struct access_context *c, struct tc_slice item)) {
    const struct access_items *x = c->need->items;
    if (x->get)
        visit(c, x->get->key);
    if (x->write)
        visit(c, x->write->item.data ? x->write->item : x->write->key);
    if (x->statement && x->statement->verb == PARTIQL_INSERT)
        visit(c, x->statement->item);
    for (size_t i = 0; x->batch_get && i < x->batch_get->keys.count; i++)
        visit(c, x->batch_get->keys.items[i]);
    for (size_t i = 0; x->batch_write && i < x->batch_write->writes.count; i++) {
        const struct api_write_request *w = x->batch_write->writes.items;
        visit(c, w[i].put ? w[i].put->item : w[i].del->key);
    }
}

/* ---- dynamodb:Attributes */

static void add_name(struct access_context *c, struct tc_slice name) {
    tc_buf_append(&c->attributes, &name, sizeof name);
}

static void add_item_names(struct access_context *c, struct tc_slice item) {
    struct item_iter it = item_iter(item);
    struct tc_slice name;
    struct item_value value;
    while (item_next(&it, &name, &value))
        add_name(c, name);
}

/* This includes the right side of SET, which could copy a hidden attribute into a visible one. The
 * parsers limit the depth of the recursion. */
static void add_tree_names(struct access_context *c, const struct expr_node *node) {
    for (; node != NULL; node = node->next) {
        if (node->op == OP_PATH)
            add_name(c, node->elems->text);
        add_tree_names(c, node->first);
    }
}

static void add_projection_names(struct access_context *c, struct tc_slice expression,
                                 const struct api_bindings *names,
                                 const struct api_slices *legacy) {
    add_tree_names(c, parse(c, EXPR_PROJECTION, expression, names, NULL));
    for (size_t i = 0; i < legacy->count; i++)
        add_name(c, legacy->items[i]);
}

static void add_condition_names(struct access_context *c, const struct api_list *legacy) {
    const struct api_condition *conditions = legacy->items;
    for (size_t i = 0; i < legacy->count; i++)
        add_name(c, conditions[i].name);
}

static void add_write_names(struct access_context *c, const struct api_write_item *in) {
    const struct api_attribute_update *updates = in->attribute_updates.items;
    add_tree_names(c, parse(c, EXPR_UPDATE, in->update_expression, &in->names, &in->values));
    add_tree_names(c, parse(c, EXPR_CONDITION, in->condition_expression, &in->names, &in->values));
    add_condition_names(c, &in->expected);
    for (size_t i = 0; i < in->attribute_updates.count; i++)
        add_name(c, updates[i].name);
}

static const struct expr_node *key_condition(struct access_context *c,
                                             const struct api_read_page *in) {
    return parse(c, EXPR_KEY_CONDITION, in->key_condition_expression, &in->names, &in->values);
}

static void add_page_names(struct access_context *c, const struct api_read_page *in) {
    add_tree_names(c, key_condition(c, in));
    add_tree_names(c, parse(c, EXPR_FILTER, in->filter_expression, &in->names, &in->values));
    add_projection_names(c, in->projection_expression, &in->names, &in->attributes_to_get);
    add_condition_names(c, &in->key_conditions);
    add_condition_names(c, &in->filter_conditions);
}

/* The scores of enough searches determine a vector, so its attribute always counts. */
static void add_search_names(struct access_context *c, const struct api_search *in) {
    const Tercet__Pb__IndexDescriptor *index =
        c->descriptor ? schema_live_index(c->descriptor, c->need->index) : NULL;
    if (index == NULL || index->vector == NULL || in->page.projection_expression.data == NULL)
        return;
    add_name(c, proto_slice(index->vector->attribute));
    add_tree_names(c, search_condition(c, in));
    add_page_names(c, &in->page);
}

static void add_table_key_names(struct access_context *c) {
    const struct expr_key_schema key = schema_table_key(c->descriptor);
    add_name(c, key.hash[0].name);
    if (key.sort_count > 0)
        add_name(c, key.sort[0].name);
}

static void add_statement_names(struct access_context *c, const struct partiql_statement *s) {
    if (c->descriptor)
        add_table_key_names(c);
    add_tree_names(c, s->where);
    add_tree_names(c, s->actions);
    for (size_t i = 0; i < s->column_count; i++)
        add_name(c, s->columns[i].path->elems->text);
    for (size_t i = 0; i < s->order_count; i++)
        add_name(c, s->order[i].name);
}

static void find_attributes(struct access_context *c) {
    const struct access_items *x = c->need->items;
    if (c->has_attributes)
        return;
    c->has_attributes = true;
    visit_items(c, add_item_names);
    if (x->get)
        add_projection_names(c, x->get->projection_expression, &x->get->names,
                             &x->get->attributes_to_get);
    if (x->batch_get)
        add_projection_names(c, x->batch_get->projection_expression, &x->batch_get->names,
                             &x->batch_get->attributes_to_get);
    if (x->write)
        add_write_names(c, x->write);
    if (x->page)
        add_page_names(c, x->page);
    if (x->statement)
        add_statement_names(c, x->statement);
    if (x->search)
        add_search_names(c, x->search);
}

struct policy_values access__attributes(struct access_context *c) {
    find_attributes(c);
    return found_values(c, &c->attributes);
}

/* ---- dynamodb:LeadingKeys */

static void add_key(struct access_context *c, size_t part, struct item_value v) {
    struct tc_slice text = v.body;
    tc_buf_clear(&c->scratch);
    if (v.type == ITEM_N) {
        number_append_text(&c->scratch, v.body);
        text = ACCESS_JOIN(c->a, tc_buf_slice(&c->scratch));
    } else if (v.type == ITEM_B) {
        tc_base64_append(&c->scratch, v.body);
        text = ACCESS_JOIN(c->a, tc_buf_slice(&c->scratch));
    } else if (v.type != ITEM_S) {
        return;
    }
    tc_buf_append(&c->keys[part], &text, sizeof text);
}

static void add_item_key(struct access_context *c, struct tc_slice item) {
    struct item_value v;
    if (item_get(item, proto_slice(c->descriptor->keys[0]->name), &v))
        add_key(c, 0, v);
}

static void add_range_keys(struct access_context *c, const struct expr_key_schema *schema,
                           const struct expr_key_range *range) {
    for (size_t part = 0; part < schema->hash_count; part++)
        add_key(c, part, item_value_at(range->hash[part]));
}

static void add_query_keys(struct access_context *c, const struct expr_key_schema *schema,
                           const struct api_read_page *in) {
    const struct api_condition *legacy = in->key_conditions.items;
    const struct expr_node *condition = key_condition(c, in);
    struct expr_key_range range;
    if (condition && expr_match_key_condition(condition, schema, &range, &c->scratch) == TC_OK)
        add_range_keys(c, schema, &range);
    for (size_t i = 0; i < in->key_conditions.count; i++)
        for (size_t part = 0; part < schema->hash_count; part++)
            if (tc_slice_eq(legacy[i].name, schema->hash[part].name) && legacy[i].values.count > 0)
                add_key(c, part, item_value_at(legacy[i].values.items[0]));
}

static void add_search_key(struct access_context *c, const struct expr_key_schema *schema,
                           const struct api_search *in) {
    const struct expr_node *test;
    if (schema->hash_count > 0 &&
        expr_find_search_hash(search_condition(c, in), schema->hash[0].name, &test, &c->scratch) ==
            TC_OK)
        add_key(c, 0, item_value_at(test->last->text));
}

static void add_statement_keys(struct access_context *c, const struct expr_key_schema *schema,
                               const struct partiql_statement *s) {
    struct partiql_plan plan;
    if (partiql_plan(s, schema, c->a->req->arena, &plan, &c->scratch) != TC_OK)
        return;
    if (plan.partition_key.len > 0)
        add_key(c, 0, item_value_at(plan.partition_key));
    for (size_t i = 0; plan.operation == PARTIQL_QUERY && i < plan.range_count; i++)
        add_range_keys(c, schema, &plan.ranges[i].from);
    if (s->verb == PARTIQL_SELECT || s->verb == PARTIQL_EXISTS)
        c->full_scan = plan.operation == PARTIQL_SCAN ? "true" : "false";
}

/* Returns false if the need names an index that does not exist, or that its operation cannot read.
 */
static bool find_schema(const struct access_context *c, struct expr_key_schema *ret_schema) {
    const Tercet__Pb__IndexDescriptor *index = schema_live_index(c->descriptor, c->need->index);
    struct index_schema parsed;
    if (c->need->index.data == NULL)
        *ret_schema = schema_table_key(c->descriptor);
    else if (index && (index->vector != NULL) == (c->need->items->search != NULL) &&
             schema_of_index(c->descriptor, index, &parsed) == TC_OK)
        *ret_schema = schema_index_key(&parsed.defs[0]);
    else
        return false;
    return true;
}

void access__find_keys(struct access_context *c) {
    const struct access_items *x = c->need->items;
    struct expr_key_schema schema;
    if (c->has_keys || c->descriptor == NULL)
        return;
    c->has_keys = true;
    if (x->page == NULL && x->statement == NULL && x->search == NULL)
        visit_items(c, add_item_key);
    else if (x->search && find_schema(c, &schema))
        add_search_key(c, &schema, x->search);
    else if (x->page && find_schema(c, &schema))
        add_query_keys(c, &schema, x->page);
    else if (x->statement && find_schema(c, &schema))
        add_statement_keys(c, &schema, x->statement);
}

/* ---- rounds */

static size_t key_count(const struct access_context *c, size_t part) {
    return c->keys[part].len / sizeof(struct tc_slice);
}

struct policy_values access__partition_keys(struct access_context *c, size_t part) {
    access__find_keys(c);
    const struct tc_slice *keys = (const void *)c->keys[part].data;
    if (c->need->items->statement == NULL)
        return found_values(c, &c->keys[part]);
    return c->round < key_count(c, part) ? (struct policy_values){keys + c->round, 1}
                                         : (struct policy_values){0};
}

bool access__next_round(struct access_context *c) {
    c->round++;
    if (c->lacks_table_tag)
        return c->round == 1;
    return c->has_keys && c->need->items->statement && c->round < key_count(c, 0);
}
