/* Reports what a PartiQL statement would do, with the parser and planner that routers use. */
#include "convert_private.h"
#include "core/json/json.h"
#include "core/partiql/partiql.h"

static const char *const VERBS[] = {
    [PARTIQL_SELECT] = "SELECT", [PARTIQL_INSERT] = "INSERT", [PARTIQL_UPDATE] = "UPDATE",
    [PARTIQL_DELETE] = "DELETE", [PARTIQL_EXISTS] = "EXISTS",
};

static tc_err put_plan(struct conversion *c, const struct partiql_statement *statement) {
    const size_t parts_max = statement->index.data ? EXPR_KEY_PARTS_MAX : 1;
    struct expr_key_schema schema = {0};
    for (size_t i = 0; i < c->key_count; i++) {
        const struct expr_key_attr attribute = {c->keys[i].name, c->keys[i].type};
        if (c->keys[i].key == TRANSFER_KEY_HASH && schema.hash_count < parts_max)
            schema.hash[schema.hash_count++] = attribute;
        else if (c->keys[i].key == TRANSFER_KEY_RANGE && schema.sort_count < parts_max)
            schema.sort[schema.sort_count++] = attribute;
        else
            return convert__fail(c, "The keys are not a valid key schema.");
    }
    struct partiql_plan plan;
    TC_TRY(partiql_plan(statement, &schema, &c->arena, &plan, &c->why));
    json_add_bool(c->out, "scans", plan.operation == PARTIQL_SCAN);
    return TC_OK;
}

tc_err convert__plan(struct conversion *c) {
    const struct partiql_source source = {.text = json_node_string(c->request, "statement")};
    if (source.text.len == 0)
        return convert__fail(c, "The statement is empty.");
    struct partiql_statement statement;
    TC_TRY(partiql_parse(&source, &c->arena, &statement, &c->why));
    json_begin(c->out);
    json_add_text(c->out, "verb", VERBS[statement.verb]);
    json_add_string(c->out, "table", statement.table);
    json_add_string(c->out, "index", statement.index);
    if (c->key_count > 0)
        TC_TRY(put_plan(c, &statement));
    json_close(c->out, "}");
    return TC_OK;
}
