/* Parses the clauses of a statement.
 *
 *    SELECT * | path, ... FROM table[.index] [WHERE c] [ORDER BY name [ASC | DESC], ...]
 *    INSERT INTO table VALUE map
 *    UPDATE table change... WHERE c [RETURNING ALL | MODIFIED OLD | NEW *]
 *    FROM table WHERE c change... [RETURNING ...]
 *    DELETE FROM table WHERE c [RETURNING ALL OLD *]
 *    EXISTS(SELECT ...)
 *
 *    change:  SET path = value, ...  or  REMOVE path
 */
#include "core/partiql/partiql_private.h"

#include "base/utf8.h"

static bool is_resource_name(struct tc_slice name) {
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.data[i];
        bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!letter && !(c >= '0' && c <= '9') && c != '_' && c != '.' && c != '-')
            return false;
    }
    return name.len >= API_NAME_BYTES_MIN && name.len <= API_NAME_BYTES_MAX;
}

static tc_err parse_resource_name(struct partiql_parser *p, struct tc_slice *ret_name) {
    struct tc_slice at = p->token.text;
    if (!partiql__is_name(p->token))
        return partiql__fail_expected(p, "a table or index name");
    TC_TRY(partiql__take_text(p, ret_name));
    if (partiql__is(p->token, "-"))
        return partiql__fail_at(p, PARTIQL_MALFORMED "A name with a hyphen needs double quotes",
                                at);
    if (is_resource_name(*ret_name))
        return TC_OK;
    return partiql__fail_at(
        p, "A table or index name must have 3 to 255 characters and match [a-zA-Z0-9_.-]+", at);
}

tc_err partiql__reject_alias(struct partiql_parser *p) {
    if (partiql__is(p->token, "AS") ||
        (partiql__is_name(p->token) && !partiql__is(p->token, "LIMIT")))
        return partiql__fail(p->diag, "Aliasing is not supported");
    return TC_OK;
}

static tc_err parse_source(struct partiql_parser *p) {
    struct partiql_statement *s = p->statement;
    TC_TRY(parse_resource_name(p, &s->table));
    if (partiql__accept(p, ".")) {
        TC_TRY(parse_resource_name(p, &s->index));
        if (s->verb == PARTIQL_UPDATE || s->verb == PARTIQL_DELETE)
            return partiql__fail(p->diag, "This operation is not supported on an index");
    }
    return partiql__reject_alias(p);
}

static tc_err parse_where(struct partiql_parser *p) {
    return partiql__accept(p, "WHERE") ? partiql__parse_condition(p, &p->statement->where) : TC_OK;
}

static tc_err parse_order(struct partiql_parser *p) {
    struct partiql_statement *s = p->statement;
    TC_TRY(partiql__expect(p, "BY"));
    do {
        struct expr_node *path;
        struct tc_slice at = p->token.text;
        TC_TRY(partiql__parse_path(p, &path));
        if (path->count > 1 || s->order_count == PARTIQL_KEY_ATTRS_MAX)
            return partiql__fail_at(p, "ORDER BY can only list key attributes", at);
        bool descending = !partiql__accept(p, "ASC") && partiql__accept(p, "DESC");
        s->order[s->order_count++] = (struct partiql_order){path->elems->text, descending};
    } while (partiql__accept(p, ","));
    if (s->where == NULL)
        return partiql__fail(p->diag,
                             "Must have WHERE clause in the statement when using ORDER BY clause.");
    return TC_OK;
}

static tc_err parse_select(struct partiql_parser *p) {
    TC_TRY(partiql__parse_columns(p));
    TC_TRY(partiql__expect(p, "FROM"));
    TC_TRY(parse_source(p));
    TC_TRY(parse_where(p));
    if (partiql__accept(p, "ORDER"))
        TC_TRY(parse_order(p));
    if (!partiql__is(p->token, "LIMIT"))
        return TC_OK;
    (void)partiql__fail_at(p, "Unsupported clause: LIMIT", p->token.text);
    return partiql__fail(p->diag, ". Use the Limit parameter of the request.");
}

static tc_err parse_exists(struct partiql_parser *p) {
    TC_TRY(partiql__expect(p, "("));
    TC_TRY(partiql__expect(p, "SELECT"));
    TC_TRY(parse_select(p));
    return partiql__expect(p, ")");
}

static tc_err parse_insert(struct partiql_parser *p) {
    TC_TRY(partiql__expect(p, "INTO"));
    struct tc_slice at = p->token.text;
    TC_TRY(parse_resource_name(p, &p->statement->table));
    if (partiql__is(p->token, "."))
        return partiql__fail_at(
            p, "FROM clause may only contain a single table name in data manipulation statements",
            at);
    TC_TRY(partiql__expect(p, "VALUE"));
    return partiql__parse_item(p, &p->statement->item);
}

static tc_err parse_returning(struct partiql_parser *p) {
    struct partiql_statement *s = p->statement;
    if (!partiql__accept(p, "RETURNING"))
        return TC_OK;
    bool all = partiql__accept(p, "ALL");
    if (!all && !partiql__accept(p, "MODIFIED"))
        return partiql__fail_expected(p, "ALL or MODIFIED");
    bool old = partiql__accept(p, "OLD");
    if (!old && !partiql__accept(p, "NEW"))
        return partiql__fail_expected(p, "OLD or NEW");
    TC_TRY(partiql__expect(p, "*"));
    if (all)
        s->returning = old ? PARTIQL_RETURN_ALL_OLD : PARTIQL_RETURN_ALL_NEW;
    else
        s->returning = old ? PARTIQL_RETURN_MODIFIED_OLD : PARTIQL_RETURN_MODIFIED_NEW;
    if (s->verb == PARTIQL_UPDATE || s->returning == PARTIQL_RETURN_ALL_OLD)
        return TC_OK;
    tc_buf_printf(
        p->diag,
        "Invalid returning clause: RETURNING %s %s *. Only RETURNING ALL OLD * is allowed "
        "in DELETE statements.",
        all ? "ALL" : "MODIFIED", old ? "OLD" : "NEW");
    return TC_EINVAL;
}

static tc_err parse_change(struct partiql_parser *p, struct expr_node *actions) {
    struct expr_node *path, *action;
    if (partiql__accept(p, "REMOVE")) {
        TC_TRY(partiql__parse_path(p, &path));
        TC_TRY(partiql__node(p->arena, OP_REMOVE, path, &action));
        expr_add_child(actions, action);
        return TC_OK;
    }
    if (!partiql__accept(p, "SET"))
        return partiql__fail_expected(p, "SET or REMOVE");
    do {
        TC_TRY(partiql__parse_assignment(p, &action));
        expr_add_child(actions, action);
    } while (partiql__accept(p, ","));
    return TC_OK;
}

static tc_err parse_changes(struct partiql_parser *p) {
    struct expr_node actions = {0};
    do
        TC_TRY(parse_change(p, &actions));
    while (partiql__is(p->token, "SET") || partiql__is(p->token, "REMOVE"));
    p->statement->actions = actions.first;
    return partiql__compile(EXPR_UPDATE, &actions, p->arena, &p->statement->update, p->diag);
}

static tc_err parse_update(struct partiql_parser *p) {
    TC_TRY(parse_source(p));
    TC_TRY(parse_changes(p));
    TC_TRY(parse_where(p));
    return parse_returning(p);
}

static tc_err parse_from(struct partiql_parser *p) {
    TC_TRY(parse_source(p));
    TC_TRY(parse_where(p));
    TC_TRY(parse_changes(p));
    return parse_returning(p);
}

static tc_err parse_delete(struct partiql_parser *p) {
    TC_TRY(partiql__expect(p, "FROM"));
    TC_TRY(parse_source(p));
    TC_TRY(parse_where(p));
    return parse_returning(p);
}

static tc_err parse_statement(struct partiql_parser *p) {
    static const struct {
        const char *keyword;
        enum partiql_verb verb;
        tc_err (*parse)(struct partiql_parser *p);
    } forms[] = {
        {"SELECT", PARTIQL_SELECT, parse_select}, {"INSERT", PARTIQL_INSERT, parse_insert},
        {"UPDATE", PARTIQL_UPDATE, parse_update}, {"FROM", PARTIQL_UPDATE, parse_from},
        {"DELETE", PARTIQL_DELETE, parse_delete}, {"EXISTS", PARTIQL_EXISTS, parse_exists},
    };
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        if (partiql__accept(p, forms[i].keyword)) {
            p->statement->verb = forms[i].verb;
            return forms[i].parse(p);
        }
    }
    return partiql__fail(p->diag, PARTIQL_MALFORMED "Expected data manipulation");
}

/* Each parameter is used once, so these limits also bound the size of the programs. */
static tc_err check_source(const struct partiql_source *source, struct tc_buf *diag) {
    size_t bytes = 0;
    for (size_t i = 0; i < source->parameter_count; i++)
        bytes += source->parameters[i].len;
    if (bytes > EXPR_BINDINGS_BYTES_MAX)
        return partiql__fail(diag, "Parameters have exceeded the maximum allowed size of 2 MB");
    if (partiql__char_count(source->text) > PARTIQL_TEXT_CHARS_MAX)
        return partiql__fail(diag, "The statement is longer than 8192 characters");
    if (!tc_utf8_valid(source->text))
        return partiql__fail(diag, "The statement is not valid UTF-8");
    return TC_OK;
}

tc_err partiql_parse(const struct partiql_source *source, struct tc_arena *arena,
                     struct partiql_statement *ret_statement, struct tc_buf *diag) {
    struct partiql_statement s = {0};
    struct partiql_parser p = {
        .source = source, .statement = &s, .rest = source->text, .arena = arena, .diag = diag};
    TC_TRY(check_source(source, diag));
    partiql__advance(&p);
    TC_TRY(parse_statement(&p));
    if (partiql__accept(&p, ";") && p.token.kind != TOKEN_END)
        return partiql__fail(diag, PARTIQL_MALFORMED
                             "Unexpected token after semicolon. (Only one query is allowed.)");
    if (p.token.kind != TOKEN_END)
        return partiql__fail(diag, PARTIQL_MALFORMED "Unexpected token after expression");
    if (p.parameters_used != source->parameter_count)
        return partiql__fail(diag, PARTIQL_PARAMETER_COUNT);
    *ret_statement = s;
    return TC_OK;
}
